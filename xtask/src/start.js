// Downloads the wasm module once, shows the progress, and starts the page. The page hands the compiled module to its
// workers, and register.js hands the bytes to the service worker.
{
  const status = document.querySelector(".arriving [role=status]");
  const bar = document.querySelector(".arriving progress");

  /**
   * @param {Response} response
   * @returns {Promise<Blob>}
   */
  const read = async (response) => {
    const reader = response.body.getReader();
    const chunks = [];
    // The stream is already decompressed, so Content-Length can't be the total.
    Object.assign(bar, { max: WASM_BYTES, value: 0, hidden: false });
    status.textContent = "Downloading the simulator…";
    for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
      chunks.push(chunk.value);
      bar.value += chunk.value.length;
      bar.nextElementSibling.textContent = `${Math.floor(bar.position * 100)}%`;
    }
    status.textContent = "Starting the simulator…";
    return new Blob(chunks, { type: "application/wasm" });
  };

  const response = fetch("./BIN_bg.wasm").then((it) => (it.ok ? it : Promise.reject(new Error(`HTTP ${it.status}`))));
  const bytes = response.then((it) => read(it.clone()));
  window["terrarium-download"] = bytes;
  // Browsers compile during the download only if the server sends the right type.
  const module = response.then(async (it) =>
    it.headers.get("Content-Type") === "application/wasm"
      ? WebAssembly.compileStreaming(it)
      : WebAssembly.compile(await (await bytes).arrayBuffer()),
  );
  Promise.all([import("./BIN.js"), module, bytes])
    .then(([{ default: init }, compiled]) => init({ module_or_path: compiled }))
    .catch((error) => {
      bar.parentElement.hidden = true;
      status.textContent = `Cannot load the simulator (${error.message}). Check your connection and reload the page.`;
      throw error;
    });
}
