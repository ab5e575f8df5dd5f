// Registers the service worker, and announces when a new version of the page is ready. `window["terrarium-release"]`
// then loads that version. The page calls it when the user asks to update, after saving the session.
{
  const offer = (load) => {
    window["terrarium-release"] = load;
    dispatchEvent(new Event("terrarium-release"));
  };
  const look = ({ active, waiting }) => {
    if (!active || !waiting) return;
    offer(() => {
      waiting.addEventListener("statechange", () => waiting.state === "activated" && location.reload());
      waiting.postMessage("take over");
    });
  };
  /** Waits for the page's downloads of the wasm files, and leaves them where the service worker's install looks first. */
  const handOver = async () => {
    const files = await window["terrarium-downloads"];
    const version = document.querySelector("meta[name=version]").content;
    const name = `terrarium ${new URL("./", location).pathname} ${version}`;
    if (await caches.has(name)) return;
    const cache = await caches.open(`${name} downloaded`);
    for (const [url, wasm] of files) await cache.put(url.split("?")[0], new Response(wasm));
  };
  const start = async () => {
    // If that fails, the service worker downloads the files itself.
    await handOver().catch(() => {});
    const registration = await navigator.serviceWorker.register("./sw.js");
    const follow = () => registration.installing?.addEventListener("statechange", () => look(registration));
    registration.addEventListener("updatefound", follow);
    // The browser may have found an update while this page was loading.
    follow();
    look(registration);
    // Browsers only check for updates on page load, so a tab that stays open has to check for itself.
    const again = () => document.hidden || registration.update().catch(() => {});
    document.addEventListener("visibilitychange", again);
    setInterval(again, 3_600_000);
  };
  // A live view has a new port every time, so an offline copy would never be used again.
  if ("serviceWorker" in navigator && !new URLSearchParams(location.search).get("live")) {
    // Another tab switched to a new version.
    navigator.serviceWorker.addEventListener("controllerchange", () => offer(() => location.reload()));
    addEventListener("load", () => start().catch(() => {}));
  }
}
