// The worker, which runs the engine. The page downloads and compiles the engine's wasm once, and sends it as the first message.
// Under Trunk that message is empty, and `init` downloads the file. The query string is the version of the page's files.
const module = new Promise((resolve) => addEventListener("message", ({ data }) => resolve(data ?? undefined), { once: true }));

// The page hears about a worker's errors, but not about its rejected promises, such as a trap in an asynchronous task.
addEventListener("unhandledrejection", ({ reason }) => reportError(reason));

const { default: init } = await import(`../engine.js${location.search}`);

// The runtime of the code lab's programs, for src/worker/programs.rs.
globalThis.loadLab = async () => (await import(`../lab/host.js${location.search}`)).open();

await init({ module_or_path: await module });
