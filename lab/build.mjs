// node build.mjs FOLDER: bundles the lab's files into a folder, with the licences of all packages that are in them.
import { build } from "esbuild";
import { copyFileSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { isBuiltin } from "node:module";
import { join, parse, resolve } from "node:path";
import { fileURLToPath } from "node:url";

const HERE = fileURLToPath(new URL(".", import.meta.url));
const OUT = resolve(process.argv[2] ?? "dist");
const NOTICES = "LICENSES.txt";

/** Libraries ask for these while they load, and never use them here. avsc derives classes from `stream`'s. */
const UNUSED = /^(http|https|stream|url)$/;
const UNUSED_MODULE = "module.exports = new Proxy({}, { get: () => function () {} })";

/**
 * Libraries get Node's modules from the lab, like a program. In `realm.js` itself, two of them are npm packages.
 * @param {RegExp} packages
 * @returns {import("esbuild").Plugin}
 */
const nodeModules = (packages) => ({
  name: "node-modules",
  setup(bundler) {
    bundler.onResolve({ filter: /^[a-z_:]+$/ }, ({ path, resolveDir, kind }) => {
      if (packages.test(path)) return bundler.resolve(`${path}/`, { resolveDir, kind });
      return isBuiltin(path) ? { path, namespace: "lab" } : undefined;
    });
    bundler.onLoad({ filter: /./, namespace: "lab" }, ({ path }) => ({
      contents: UNUSED.test(path) ? UNUSED_MODULE : `module.exports = lab.require(${JSON.stringify(path)})`,
    }));
  },
});

/**
 * KafkaJS 2.2.4 looks at each connection's empty queue every millisecond, for ever. Here each look would be a recorded
 * turn. With this change it looks only while requests wait; what it sends is the same.
 * @type {import("esbuild").Plugin}
 */
const quietQueue = {
  name: "quiet-queue",
  setup(bundler) {
    bundler.onLoad({ filter: /requestQueue.index\.js$/ }, ({ path }) => {
      const [text, line] = [readFileSync(path, "utf8"), "if (!this.throttleCheckTimeoutId) {"];
      if (!text.includes(line)) throw new Error("KafkaJS has changed: see whether it still needs this patch");
      return { contents: text.replace(line, "if (!this.throttleCheckTimeoutId && this.pending.length > 0) {") };
    });
  },
};

/** The files in `examples/` as JSON, by their names without endings. */
function exampleSources() {
  const source = (/** @type {string} */ file) =>
    readFileSync(join(HERE, "examples", file), "utf8").replaceAll("\r", "");
  const files = readdirSync(join(HERE, "examples"));
  return JSON.stringify(Object.fromEntries(files.map((file) => [parse(file).name, source(file)])));
}

/** @type {import("esbuild").BuildOptions} */
const IN_QUICKJS = { format: "iife", platform: "neutral", mainFields: ["main"] };
/** @type {Record<string, import("esbuild").BuildOptions>} */
const BUNDLES = {
  "panel.js": {
    entryPoints: ["panel/main.ts"],
    loader: { ".css": "text" },
    define: { EXAMPLE_SOURCES: exampleSources() },
  },
  "host.js": { entryPoints: ["host/main.ts"] },
  "realm.js": {
    entryPoints: ["realm/main.ts"],
    ...IN_QUICKJS,
    plugins: [nodeModules(/^(buffer|events)$/), quietQueue],
  },
  "avro.js": { entryPoints: ["realm/avro.ts"], ...IN_QUICKJS, plugins: [nodeModules(/^$/)] },
};

/** @param {string} folder A package's folder. */
function notice(folder) {
  const { name, version, license } = JSON.parse(readFileSync(join(HERE, folder, "package.json"), "utf8"));
  const files = readdirSync(join(HERE, folder)).filter((file) => /^(licen[cs]e|notice)/i.test(file));
  const texts = files.map((file) => readFileSync(join(HERE, folder, file), "utf8").trim());
  return [`== ${name} ${version}${license ? ` (${license})` : ""}`, ...texts].join("\n\n");
}

mkdirSync(OUT, { recursive: true });
/** @type {Set<string>} */
const packages = new Set();
for (const [name, options] of Object.entries(BUNDLES)) {
  const { metafile } = await build({
    absWorkingDir: HERE,
    outfile: join(OUT, name),
    bundle: true,
    minify: true,
    format: "esm",
    target: "es2022",
    legalComments: "none",
    banner: { js: `/* Has code of others: see ${NOTICES} beside this file. */` },
    logLevel: "error",
    ...options,
    metafile: true,
  });
  for (const input of Object.keys(metafile.inputs)) {
    const folder = /^.*node_modules\/(@[^/]+\/)?[^/]+/.exec(input)?.[0];
    if (folder) packages.add(folder);
  }
}
const wasm = "node_modules/@jitl/quickjs-wasmfile-release-sync/dist/emscripten-module.wasm";
copyFileSync(join(HERE, wasm), join(OUT, "quickjs.wasm"));
writeFileSync(join(OUT, NOTICES), `${[...packages].toSorted().map(notice).join("\n\n\n")}\n`);
