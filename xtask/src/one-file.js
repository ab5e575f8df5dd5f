// Starts the single-file page. Browsers don't let such a page load other files, even for a worker. So the worker is
// created from the embedded engine script, and gets the compiled engine in a message.
(async () => {
  const take = (id) => {
    const element = document.getElementById(id);
    element.remove();
    return element;
  };
  // Move the icons out of the body, which the app replaces.
  document.head.append(take("icons"));
  const glue = take("engine-script").textContent;
  // Requests that arrive before the engine has started wait for it.
  const start = `onunhandledrejection = ({ reason }) => reportError(reason);
    const earlyRequests = [];
    onmessage = async ({ data }) => {
      if (data instanceof Uint8Array) return earlyRequests.push(data);
      await wasm_bindgen({ module_or_path: data });
      for (const request of earlyRequests) dispatchEvent(new MessageEvent("message", { data: request }));
    };`;
  const source = URL.createObjectURL(new Blob([glue, "\n", start], { type: "text/javascript" }));
  const unpack = (id) => {
    const packed = Uint8Array.from(atob(take(id).textContent), (letter) => letter.charCodeAt(0));
    return new Response(new Blob([packed]).stream().pipeThrough(new DecompressionStream("gzip")));
  };
  const compile = async (id) => WebAssembly.compile(await unpack(id).arrayBuffer());
  try {
    // The page fetches only text files, such as lessons and thumbnails.
    const lessons = (await unpack("lessons").text()).split("\0");
    window.fetch = async (name) => {
      const at = lessons.indexOf(name);
      return at < 0 ? new Response("", { status: 404 }) : new Response(lessons[at + 1]);
    };
    const [module, engine] = await Promise.all([compile("page-wasm"), compile("engine-wasm")]);
    window["terrarium-engine"] = engine;
    const { Worker } = window;
    window.Worker = function (_, { name }) {
      return new Worker(source, { name });
    };
    await wasm_bindgen({ module_or_path: module });
  } catch (error) {
    const said = document.querySelector("[role=status]");
    if (said) said.textContent = `This browser can't open the offline page. Try a newer browser. (${error})`;
    throw error;
  }
})();
