// Usage: node build.mjs OUT VERSION release|development WASM PAGE
// Assembles the npm package in the directory OUT. WASM is the directory with wasm-bindgen's output for the gateway, and
// PAGE is the built page. `cargo xtask dist` runs this.
import { build } from "esbuild";
import { execFileSync } from "node:child_process";
import { copyFileSync, mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { promisify } from "node:util";
import { brotliCompress, constants } from "node:zlib";

const HERE = fileURLToPath(new URL(".", import.meta.url));
const [OUT, VERSION, FLAVOR, WASM, PAGE] = process.argv.slice(2);
const require = createRequire(import.meta.url);

/** @type {(name: string, content: string | Uint8Array) => void} */
const write = (name, content) => writeFileSync(join(OUT, name), content);

/**
 * Writes a compressed file, so that the package stays small after it's installed.
 * @param {string} name
 * @param {Buffer} bytes
 */
async function writeCompressed(name, bytes) {
  const params = {
    [constants.BROTLI_PARAM_QUALITY]: FLAVOR === "release" ? 11 : 1,
    [constants.BROTLI_PARAM_LGWIN]: 24,
  };
  write(name, await promisify(brotliCompress)(bytes, { params }));
}

/** Returns a line of JSON with each file's name and size, followed by the files. `src/page.ts` reads this format. */
function pageArchive() {
  const all = readdirSync(PAGE, { recursive: true, encoding: "utf8" }).toSorted();
  const names = all.filter((name) => statSync(join(PAGE, name)).isFile());
  const files = names.map((name) => readFileSync(join(PAGE, name)));
  const index = names.map((name, at) => [name.replaceAll("\\", "/"), files[at].length]);
  return Buffer.concat([Buffer.from(`${JSON.stringify(index)}\n`), ...files]);
}

/**
 * @param {string[]} names
 * @param {"cjs" | "esm"} format
 */
function bundle(names, format) {
  return build({
    entryPoints: names.map((name) => join(HERE, "src", `${name}.ts`)),
    absWorkingDir: HERE,
    outdir: resolve(OUT),
    outExtension: { ".js": format === "cjs" ? ".cjs" : ".mjs" },
    bundle: true,
    format,
    platform: "node",
    target: "node26",
    alias: { "gateway-wasm": resolve(WASM, "gateway.js") },
    external: ["vitest"],
    define: {
      // Only wasm-bindgen's default loader uses this, and we don't call it.
      "import.meta.url": "undefined",
      // Keep `ws` from loading its optional native add-ons.
      "process.env.WS_NO_BUFFER_UTIL": "true",
      "process.env.WS_NO_UTF_8_VALIDATE": "true",
      VERSION: JSON.stringify(VERSION),
    },
    logLevel: "warning",
  });
}

mkdirSync(OUT, { recursive: true });
await Promise.all([
  writeCompressed("gateway.wasm.br", readFileSync(join(WASM, "gateway_bg.wasm"))),
  writeCompressed("page.br", pageArchive()),
  bundle(["index", "worker", "cli", "jest"], "cjs"),
  bundle(["vitest"], "esm"),
]);

// The ES module wraps the CommonJS one, so that a program that loads both still has one `TerrariumError` class.
const exported = Object.keys(require(resolve(OUT, "index.cjs"))).join(", ");
write("index.mjs", `import all from "./index.cjs";\nexport const { ${exported} } = all;\n`);
write("index.d.mts", `export * from "./types/index.js";\n`);
write("vitest.d.mts", "export {};\n");
const declarations = ["--declaration", "--emitDeclarationOnly", "--stripInternal", "--noCheck", "--strict"];
const language = ["--target", "es2023", "--module", "preserve", "--lib", "es2023,esnext.disposable", "--types", "node"];
const folders = ["--rootDir", "src", "--outDir", resolve(OUT, "types")];
const compiler = resolve(require.resolve("typescript/package.json"), "../bin/tsc");
const tsc = [compiler, "--ignoreConfig", ...declarations, ...language, ...folders];
execFileSync(process.execPath, [...tsc, "src/index.ts", "src/jest.ts"], { cwd: HERE, stdio: "inherit" });

const { name, ...manifest } = JSON.parse(readFileSync(join(HERE, "package.json"), "utf8"));
write("package.json", `${JSON.stringify({ name, version: VERSION, ...manifest }, null, 2)}\n`);
copyFileSync(join(HERE, "README.md"), join(OUT, "README.md"));
copyFileSync(join(HERE, "../../LICENSE"), join(OUT, "LICENSE"));
const notice = readFileSync(join(HERE, "../../NOTICE"), "utf8");
const ws = readFileSync(join(dirname(require.resolve("ws/package.json")), "LICENSE"), "utf8");
write("NOTICE", `${notice}\ncli.cjs includes the npm package ws, under this license:\n\n${ws}`);
