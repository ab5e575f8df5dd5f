// Only `cargo xtask serve` adds this script. It reloads the page after a build, or shows why the build failed.
// xtask/src/server.rs fills in the version.
(async () => {
  /** @param {string} text */
  function show(text) {
    // The app replaces everything in the body.
    const bar = document.documentElement.appendChild(document.createElement("pre"));
    bar.setAttribute("role", "alert");
    bar.style.cssText =
      "position:fixed;right:0;bottom:0;z-index:9999;max-height:60vh;overflow:auto;margin:0;padding:1em;" +
      "color:#fff;font:13px/1.4 monospace;white-space:pre-wrap;left:0;background:#300";
    bar.textContent = text;
    return bar;
  }

  let notice = null;
  // A service worker left over from an earlier server on this port would serve stale files. In a cross-origin frame,
  // the lookup isn't allowed, but there's no service worker either.
  for (const old of (await navigator.serviceWorker?.getRegistrations().catch(() => [])) ?? []) await old.unregister();
  let seen = "VERSION";
  for (;;) {
    try {
      const answer = await (await fetch("/-/changed?seen=" + seen)).text();
      const line = answer.indexOf("\n");
      const [version, error] = [answer.slice(0, line), answer.slice(line + 1)];
      if (version !== seen && !error) return location.reload();
      seen = version;
      if (error) {
        notice?.remove();
        notice = show("The build failed. This page is from the previous build.\n\n" + error);
      }
    } catch {
      // The server is down, but it may come back.
      await new Promise((again) => setTimeout(again, 1000));
    }
  }
})();
