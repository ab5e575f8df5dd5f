// The worker, which owns the world. It runs the page's own wasm module, which arrives as the first message. Its other files
// come from the version that the page requests in the URL.
const module = new Promise((resolve) => addEventListener("message", ({ data }) => resolve(data), { once: true }));
const { default: init } = await import(`../web.js${location.search}`);

// The runtime of the code lab's programs, for src/web/worker/programs.rs.
globalThis.loadLab = async () => (await import(`../lab/host.js${location.search}`)).open();

await init({ module_or_path: await module });
