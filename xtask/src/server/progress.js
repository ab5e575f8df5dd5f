// Keeps the first build's progress current, and loads the real page when the build is done.

const STOPPED = "<p>The server has stopped. Run <code>cargo xtask serve</code> to continue the build.</p>";

let shown = "";

/** @returns {Promise<void>} */
async function poll() {
  let html = STOPPED;
  try {
    const response = await fetch("/-/progress");
    if (response.status === 404) return location.reload();
    html = await response.text();
  } catch {
    // Keep polling, because the server may come back.
  }

  // Leave unchanged text alone, so that an error can be selected and copied.
  const element = document.getElementById("status");
  if (element && html !== shown) element.innerHTML = html;
  shown = html;
  setTimeout(poll, 1000);
}

poll();
