// The worker, which runs the engine. The page downloads and compiles the engine's wasm once, and sends it in a message.
// Under Trunk that message is empty, and `init` downloads the file. The query string is the version of the page's files.

// A request can arrive before the engine has started, such as for a file that's dropped during the download.
const [earlyRequests, starting] = [[], new AbortController()];
const module = new Promise((resolve) => {
  const receive = ({ data }) => (data instanceof Uint8Array ? earlyRequests.push(data) : resolve(data ?? undefined));
  addEventListener("message", receive, { signal: starting.signal });
});

// The page hears about a worker's errors, but not about its rejected promises, such as a trap in an asynchronous task.
addEventListener("unhandledrejection", ({ reason }) => reportError(reason));

const { default: init } = await import(`../engine.js${location.search}`);

// The runtime of the code lab's programs, for src/worker/programs.rs.
globalThis.loadLab = async () => (await import(`../lab/host.js${location.search}`)).open();

await init({ module_or_path: await module });
starting.abort();
for (const data of earlyRequests) dispatchEvent(new MessageEvent("message", { data }));
