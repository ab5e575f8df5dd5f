// Downloads the page's wasm and starts it. The engine's wasm follows as soon as the page's has arrived, so the two don't compete
// for bandwidth. src/page/session/host/engine.rs hands the compiled engine to the workers, and register.js hands both files to the
// service worker. xtask/src/html.rs fills in the constants, and inlines the import.
import { showPreview } from "./preview.js";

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

/** @param {number} fraction */
function showProgress(fraction) {
  for (const bar of document.querySelectorAll(".startup progress")) {
    Object.assign(bar, { value: fraction, hidden: false });
    bar.nextElementSibling?.replaceChildren(`${Math.floor(fraction * 100)}%`);
  }
}

/** @param {unknown} error */
function adviceFor(error) {
  if (location.protocol === "file:") {
    return "This page needs a web server. Run <code>python3 -m http.server --bind 127.0.0.1</code> in its folder, and open the address that it prints.";
  }
  const isUnsupported = typeof WebAssembly === "undefined" || error instanceof WebAssembly.CompileError;
  return isUnsupported
    ? "The download is damaged, or this browser can’t run it. Try again, or use a newer browser."
    : "The download failed. Check your connection and try again.";
}

/** @param {unknown} error */
function showFailure(error) {
  const advice = adviceFor(error);
  for (const part of document.querySelectorAll(".startup-progress, .setup-picture")) part.setAttribute("hidden", "");
  for (const card of document.querySelectorAll(".startup-failure")) {
    card.removeAttribute("hidden");
    card.innerHTML = `<h2>Cannot start the simulator</h2><p>${advice}</p><small></small><button class="btn line">Reload</button>`;
    card.querySelector("small")?.append(error instanceof Error ? error.message : String(error));
    card.querySelector("button")?.addEventListener("click", () => location.reload());
  }
}

/** Marks the view that the URL opens in the top bar. */
function markView() {
  const query = new URLSearchParams(location.search);
  const link = [...document.querySelectorAll(".views a")].find((it) => query.has(it.getAttribute("href")?.slice(1) ?? ""));
  if (!link) return;
  document.querySelector(".views [aria-current]")?.removeAttribute("aria-current");
  link.setAttribute("aria-current", "page");
  document.querySelector(".views-toggle")?.firstChild?.replaceWith(link.textContent ?? "");
}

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

/**
 * Chromium delays the load event until the icons are laid out, but it doesn't lay out a frame that's off screen. So
 * without this, a page that embeds ours might not finish loading until the user scrolls.
 */
function layOutUntilLoaded() {
  if (window === parent || document.readyState === "complete") return;
  document.body.getBoundingClientRect();
  setTimeout(layOutUntilLoaded, 50);
}

layOutUntilLoaded();
markView();
const preview = showPreview();
// The part of the progress bar that stands for the page's wasm.
let pageShare = 1;

/** @type {Promise<unknown> | undefined} */
let styles;
const page = download(PAGE, (fraction) => {
  styles ??= enableStyles();
  showProgress(fraction * pageShare);
});

let reportedAt = -Infinity;
const engine = page.blob.then(() => {
  return download(ENGINE, (fraction) => {
    Object.assign(window, { "terrarium-engine-progress": fraction });
    showProgress(pageShare + fraction * (1 - pageShare));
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
for (const promise of [page.module, engineModule, downloads]) promise.catch(() => {});
Object.assign(window, { "terrarium-engine": engineModule, "terrarium-downloads": downloads });

try {
  // A page that takes predictions stays until the app can run the lesson, so that the learner isn't interrupted.
  const waitsForEngine = await preview;
  if (waitsForEngine) pageShare = PAGE.bytes / (PAGE.bytes + ENGINE.bytes);
  const [{ default: init }, module] = await Promise.all([import(PAGE.script), page.module, waitsForEngine && engineModule]);
  await styles;
  // The app continues with the error page that the visitor is reading.
  const route = document.querySelector("meta[name=route]")?.getAttribute("content");
  if (route) history.replaceState(null, "", `./?${route}${location.search.replace("?", "&")}`);
  Object.assign(window, { "terrarium-article": document.querySelector(".errors article") });
  await init({ module_or_path: module });
} catch (error) {
  showFailure(error);
  throw error;
}
