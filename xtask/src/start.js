// Downloads the page's wasm and starts it. The engine's wasm follows as soon as the page's has arrived, so the two don't compete
// for bandwidth. src/page/desk/host/engine.rs hands the compiled engine to the workers, and register.js hands both files to the
// service worker. xtask/src/html.rs fills in the constants.
const PAGE = { script: "", url: "", bytes: 0 };
const ENGINE = { url: "", bytes: 0 };

/**
 * @param {{ url: string, bytes: number }} file
 * @param {(fraction: number) => void} report Gets the progress, from 0 to 1.
 * @returns {{ blob: Promise<Blob>, module: Promise<WebAssembly.Module> }}
 */
function download({ url, bytes }, report) {
  const response = fetch(url).then((it) => (it.ok ? it : Promise.reject(new Error(`HTTP ${it.status}`))));
  const blob = response.then(async (it) => {
    let received = 0;
    // The stream is already decompressed, so Content-Length can't be the total.
    const counter = new TransformStream({
      transform(chunk, controller) {
        received += chunk.length;
        report(Math.min(received / bytes, 1));
        controller.enqueue(chunk);
      },
    });
    const counted = new Response(it.clone().body?.pipeThrough(counter), { headers: { "Content-Type": "application/wasm" } });
    return counted.blob().finally(() => report(1));
  });
  // Browsers compile during the download only if the server sends the right type.
  const compiled = response.then(async (it) =>
    it.headers.get("Content-Type") === "application/wasm"
      ? WebAssembly.compileStreaming(it)
      : WebAssembly.compile(await (await blob).arrayBuffer()),
  );
  return { blob, module: Promise.all([compiled, blob]).then(([module]) => module) };
}

const status = /** @type {HTMLElement} */ (document.querySelector(".arriving [role=status]"));
const bar = /** @type {HTMLProgressElement} */ (document.querySelector(".arriving progress"));
/** @returns {Promise<unknown>} Resolves when the style sheets that only the app needs have loaded or failed. */
function enableStyles() {
  const loads = [...document.querySelectorAll("link[disabled]")].map(
    (link) =>
      new Promise((resolve) => {
        link.addEventListener("load", resolve);
        link.addEventListener("error", resolve);
        link.removeAttribute("disabled");
      }),
  );
  return Promise.all(loads);
}

/** @type {Promise<unknown> | undefined} */
let styles;
const page = download(PAGE, (fraction) => {
  styles ??= enableStyles();
  Object.assign(bar, { value: fraction, hidden: false });
  /** @type {Element} */ (bar.nextElementSibling).textContent = `${Math.floor(fraction * 100)}%`;
});

let reportedAt = -Infinity;
const engine = page.blob.then(() => {
  return download(ENGINE, (fraction) => {
    Object.assign(window, { "terrarium-engine-progress": fraction });
    // Each report redraws the page.
    if (fraction < 1 && performance.now() - reportedAt < 200) return;
    reportedAt = performance.now();
    dispatchEvent(new Event("terrarium-engine-progress"));
  });
});
const engineModule = engine.then((it) => it.module);
const downloads = Promise.all([page.blob, engine.then((it) => it.blob)]).then(([first, second]) => [
  [PAGE.url, first],
  [ENGINE.url, second],
]);
// The code that uses these promises reports their failure.
for (const promise of [engineModule, downloads]) promise.catch(() => {});
Object.assign(window, { "terrarium-engine": engineModule, "terrarium-downloads": downloads });

try {
  const [{ default: init }, module] = await Promise.all([import(PAGE.script), page.module]);
  await styles;
  await init({ module_or_path: module });
} catch (error) {
  /** @type {HTMLElement} */ (bar.parentElement).hidden = true;
  const reason = error instanceof Error ? error.message : String(error);
  status.textContent = `Cannot load the page (${reason}). Check your connection and reload it.`;
  throw error;
}
