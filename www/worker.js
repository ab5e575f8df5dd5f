// The worker, which owns the world: the page's own program, which sees where it runs. Its files are of the version that the
// page asks for in the address.
const { default: init } = await import(`../web.js${location.search}`);

// The runtime of the code lab's programs, for src/web/worker/programs.rs.
globalThis.loadLab = async () => (await import(`../lab/host.js${location.search}`)).open();

await init({ module_or_path: new URL(`../web_bg.wasm${location.search}`, location) });
