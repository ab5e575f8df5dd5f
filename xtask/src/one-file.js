// Starts the page where all of it is one file. A browser lets such a page load nothing, and start a worker only from what it
// has itself: the worker gets the same script, and the compiled program as its first message.
(async () => {
  const take = (id) => {
    const element = document.getElementById(id);
    element.remove();
    return element;
  };
  // The program takes the body over.
  document.head.append(take("icons"));
  const glue = take("glue").textContent;
  const start = "onmessage = ({ data }) => { onmessage = null; wasm_bindgen({ module_or_path: data }); };";
  const source = URL.createObjectURL(new Blob([glue, "\n", start], { type: "text/javascript" }));
  try {
    const packed = Uint8Array.from(atob(take("program").textContent), (letter) => letter.charCodeAt(0));
    const unpacked = new Blob([packed]).stream().pipeThrough(new DecompressionStream("gzip"));
    const module = await WebAssembly.compile(await new Response(unpacked).arrayBuffer());
    const { Worker } = window;
    window.Worker = function (_, { name }) {
      return new Worker(source, { name });
    };
    await wasm_bindgen({ module_or_path: module });
  } catch (error) {
    const said = document.querySelector("[role=status]");
    if (said) said.textContent = `This browser cannot open the page as one file. A newer one can. (${error})`;
    throw error;
  }
})();
