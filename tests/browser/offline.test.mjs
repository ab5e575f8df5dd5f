// Tests the production build: it can be installed, works offline after the first load, and delivers updates to existing
// users. All of this must work from any folder of any web server.

import assert from "node:assert/strict";
import { test } from "node:test";
import { fullTier, withPage } from "./harness.mjs";
import { built, host } from "./host.mjs";
import { opened, paused, state, useTool } from "./terrarium.mjs";

const options = { skip: !built && "no built page: `cargo xtask build`, then TERRARIUM_BUILT=dist" };

/** Serves the built page and opens it. */
async function withHost(check, { folders = ["/"], caching, ...more } = {}) {
  const server = await host({ folders, caching });
  try {
    await withPage((page) => check(page, server), { path: server.url + folders[0], ...more });
  } finally {
    await server.close();
  }
}

const version = (page) => page.evaluate(() => document.querySelector("meta[name=version]").content);
const ready = (page) => page.evaluate(() => navigator.serviceWorker.ready.then(() => true));
const command = (page, line) => page.evaluate((line) => window.terrarium.command(line), line);
const producers = async (page) => (await state(page)).scene.producers.map((p) => p.name);
/** Fetches `page.js` from within the page and returns its last characters, which identify the version. */
const remark = (page) => page.evaluate(async () => (await (await fetch("page.js")).text()).slice(-40));

/** Checks for an update and returns the state that the new service worker settles in. */
const update = (page) =>
  page.evaluate(async () => {
    const registration = await navigator.serviceWorker.getRegistration();
    await registration.update().catch(() => {});
    const worker = registration.installing ?? registration.waiting;
    while (worker && !["installed", "activated", "redundant"].includes(worker.state)) {
      await new Promise((changed) => worker.addEventListener("statechange", changed, { once: true }));
    }
    return worker?.state;
  });

test("after the first load, the page opens offline with its session", options, () =>
  withHost(
    async (page) => {
      await opened(page);
      await ready(page);
      await paused(page);
      await command(page, "producer late --topic orders --rate 3/s");
      await page.evaluate(() => window.terrarium.save());
      const before = await state(page);
      await page.context().setOffline(true);
      for (const address of ["", "?embed", "index.html"]) {
        await page.goto(new URL(address, page.url()).href);
        assert.equal((await opened(page)).traceHash, before.traceHash);
      }
      await page.evaluate(() => window.terrarium.advance(1));
      assert.ok((await state(page)).steps > before.steps);
      await page.goto(new URL("?experiments=zone-outage", page.url()).href);
      await page.getByText("These results are for 6 brokers").waitFor();
    },
    // The browser may request these at any time, bypassing the service worker.
    { allow: [/ERR_INTERNET_DISCONNECTED \(\S*(webmanifest|icon\S*|sw\.js)/] },
  ));

for (const caching of ["max-age", "last-modified"]) {
  (caching === "max-age" ? test : fullTier)(`a new version reaches users who have the old one open, from a server with ${caching}`, options, () =>
    withHost(
      async (page, server) => {
        await opened(page);
        await ready(page);
        await page.reload();
        await opened(page);
        await paused(page);
        const old = await version(page);
        server.release("second");
        assert.equal(await update(page), "installed");
        await command(page, "producer late --topic orders --rate 3/s");
        const before = await state(page);
        await page.getByText("A new version of Kafka Terrarium is ready.").waitFor();
        await Promise.all([page.waitForEvent("load"), page.getByRole("button", { name: "Reload to update" }).click()]);
        const after = await opened(page);
        assert.notEqual(await version(page), old);
        assert.match(await remark(page), /second/);
        assert.equal(after.traceHash, before.traceHash, "the session was saved first");
        assert.equal((await page.evaluate(() => caches.keys())).length, 1, "the old version's files are gone");
        await page.context().setOffline(true);
        await page.reload();
        await opened(page);
      },
      { caching, allow: [/ERR_INTERNET_DISCONNECTED \(\S*(webmanifest|icon\S*|sw\.js)/] },
    ));
}

for (const caching of ["max-age", "last-modified", "no-store"]) {
  (caching === "max-age" ? test : fullTier)(`a first visit downloads each file once, from a server with ${caching}`, options, () =>
    withHost(
      async (page, server) => {
        await opened(page);
        await ready(page);
        // A lesson starts a second worker.
        await page.getByRole("link", { name: "Start with lesson 1" }).first().click();
        await page.locator(".lesson-stage canvas").waitFor();
        const repeated = server.sent.filter((name, at) => server.sent.indexOf(name) !== at);
        // Only the wasm file is handed over directly. The small files go through the HTTP cache, if the server allows it.
        assert.deepEqual(caching === "no-store" ? repeated.filter((name) => name.endsWith(".wasm")) : repeated, []);
        assert.equal((await page.evaluate(() => caches.keys())).length, 1, "the handed-over copy is gone");
        await page.context().setOffline(true);
        await page.reload();
        await page.locator(".lesson-stage canvas").waitFor();
      },
      { caching, front: true, allow: [/ERR_INTERNET_DISCONNECTED \(\S*(webmanifest|icon\S*|sw\.js)/] },
    ));
}

fullTier("a handed-over wasm file that doesn't match the build is not cached", options, () =>
  withHost(async (page, server) => {
    await opened(page);
    await ready(page);
    server.release("second");
    const next = await page.evaluate(async () => /const VERSION = "(\w+)"/.exec(await (await fetch("sw.js", { cache: "reload" })).text())[1]);
    const name = `terrarium / ${next}`;
    await page.evaluate(async (it) => (await caches.open(`${it} downloaded`)).put("./engine_bg.wasm", new Response("damaged")), name);
    assert.equal(await update(page), "installed");
    const isValid = async (cacheName) => WebAssembly.validate(await (await caches.match("./engine_bg.wasm", { cacheName })).arrayBuffer());
    assert.equal(await page.evaluate(isValid, name), true);
  }));

test("the page shows how much is downloaded, and says so if the download fails", options, () =>
  withHost(
    async (page, server) => {
      await opened(page);
      let resume = server.stall("page_bg.wasm");
      await page.reload({ waitUntil: "commit" });
      await page.locator(".splash").getByText(/^(49|50)%$/).waitFor();
      resume();
      await opened(page);

      resume = server.stall("engine_bg.wasm");
      // The app starts only after the download has stalled, so it misses every progress event.
      const hasStalled = () => page.waitForFunction(() => window["terrarium-engine-progress"] > 0.49);
      await page.route(/\/page\.js/, (route) => hasStalled().then(() => route.continue()), { times: 1 });
      await page.reload({ waitUntil: "commit" });
      await page.getByText("Downloading the simulator…").waitFor();
      await useTool(page, "Add", "Broker");
      await page.getByText("The cluster is still starting.").waitFor();
      resume();
      await opened(page);

      server.breaks("engine_bg.wasm");
      await page.reload();
      await page.getByRole("alert").filter({ hasText: /Cannot start the simulator.*download failed \(HTTP 503\).*Reload/ }).waitFor();
      server.breaks("page_bg.wasm");
      await page.reload();
      await page.getByRole("alert").filter({ hasText: /Cannot start the simulator.*HTTP 503/ }).waitFor();
    },
    { caching: "no-store", serviceWorkers: "block", allow: [/503/] },
  ));

fullTier("a partially deployed version isn't installed, and the old one stays intact", options, () =>
  withHost(
    async (page, server) => {
      await opened(page);
      await ready(page);
      const old = await version(page);
      const kept = () => page.evaluate(async () => (await (await caches.open((await caches.keys())[0])).keys()).length);
      const files = await kept();
      server.release("second", ["page.js"]);
      assert.equal(await update(page), "redundant", "a file is still the old one");
      server.release("third");
      server.breaks("www/page.css");
      assert.equal(await update(page), "redundant", "a file cannot be had");
      assert.deepEqual([await page.evaluate(() => caches.keys().then((all) => all.length)), await kept()], [1, files]);
      await page.reload();
      await opened(page);
      assert.equal(await version(page), old);
      server.breaks();
      assert.equal(await update(page), "installed");
      await Promise.all([page.waitForEvent("load"), page.getByRole("button", { name: "Reload to update" }).click()]);
      await opened(page);
      assert.match(await remark(page), /third/);
    },
    { allow: [/503/] },
  ));

test("a different version in a subfolder opens on the first visit and stays separate", options, () =>
  withHost(
    async (page, server) => {
      await opened(page);
      await ready(page);
      server.release("second");
      const below = await page.context().newPage();
      await below.goto(`${server.url}/next/`);
      await opened(below);
      assert.match(await remark(below), /second/);
      await ready(below);
      await page.reload();
      await opened(page);
      assert.doesNotMatch(await remark(page), /second/, "nobody has asked for the new version here");
    },
    { folders: ["/", "/next/"] },
  ));

/**
 * Copies a page's sessions to the shared database that earlier versions used for all pages. Runs in a page without the
 * app.
 */
const asBefore = (from) =>
  new Promise((done, failed) => {
    const ask = (request, then) => Object.assign(request, { onerror: () => failed(request.error), onsuccess: () => then(request.result) });
    ask(indexedDB.open(from), (database) =>
      ask(database.transaction("saves").objectStore("saves").get("session"), (save) => {
        const old = indexedDB.open("terrarium", 1);
        old.onupgradeneeded = () => old.result.createObjectStore("saves");
        ask(old, (shared) => {
          const transaction = shared.transaction("saves", "readwrite");
          transaction.objectStore("saves").put(save, "session");
          transaction.objectStore("saves").put(save, "save-1");
          transaction.oncomplete = () => done([database, shared].forEach((it) => it.close()));
        });
      }),
    );
  });

test("two copies of the page on one host share nothing, and each migrates the old sessions", options, () =>
  withHost(
    async (page, { url }) => {
      await opened(page);
      await paused(page);
      await command(page, "producer before --topic orders --rate 3/s");
      await page.evaluate(() => window.terrarium.save());
      // The browser requests a favicon when it opens an image as a page.
      await page.route("**/favicon.ico", (route) => route.fulfill({ status: 204 }));
      await page.goto(`${url}/old/www/icon.svg`);
      await page.evaluate(asBefore, "terrarium /old/");
      await page.evaluate(() => localStorage.setItem("terrarium-theme", '"dark"'));
      const identities = [];
      const pages = [];
      for (const name of ["a", "b"]) {
        const copy = await page.context().newPage();
        await copy.goto(`${url}/${name}/`);
        await opened(copy);
        await ready(copy);
        assert.ok((await producers(copy)).includes("before"));
        assert.equal(await copy.evaluate(() => document.documentElement.dataset.theme), "dark");
        await command(copy, `producer ${name} --topic orders --rate 3/s`);
        assert.equal(await copy.evaluate(() => window.terrarium.save()), true, "it is saved beside the other");
        const devtools = await page.context().newCDPSession(copy);
        identities.push((await devtools.send("Page.getAppManifest")).manifest.id);
        pages.push(copy);
      }
      assert.equal(new Set(identities).size, 2, `${identities}`);
      await pages[0].getByRole("button", { name: "Dark theme" }).click();
      for (const [n, copy] of pages.entries()) {
        await copy.reload();
        await opened(copy);
        const names = (await producers(copy)).filter((name) => ["a", "b", "before"].includes(name));
        assert.deepEqual(names.sort(), ["ab"[n], "before"]);
        assert.equal(await copy.evaluate(() => document.documentElement.dataset.theme), ["light", "dark"][n]);
        await copy.getByRole("button", { name: "Open the sandbox" }).click();
        await copy.locator(".session-name").click();
        await copy.getByText("1 session saved").waitFor();
      }
      const caches = await page.evaluate(() => caches.keys());
      assert.equal(caches.filter((name) => name.includes(" /a/ ")).length, 1);
      assert.equal(caches.filter((name) => name.includes(" /b/ ")).length, 1);
      const left = await page.evaluate(
        () => new Promise((done) => (indexedDB.open("terrarium").onsuccess = ({ target }) => (target.result.transaction("saves").objectStore("saves").getAllKeys().onsuccess = (it) => done(it.target.result)))),
      );
      assert.deepEqual(left, ["save-1", "session"], "the originals stay");
    },
    { folders: ["/old/", "/a/", "/b/"] },
  ));

test("the manifest describes the app and points to an icon that exists", () =>
  withPage(async (page) => {
    const { manifest, icons, scope } = await page.evaluate(async () => {
      const address = document.querySelector("link[rel=manifest]").href;
      const manifest = await (await fetch(address)).json();
      const icons = await Promise.all(manifest.icons.map(async (icon) => (await fetch(new URL(icon.src, address))).status));
      return { manifest, icons, scope: new URL(manifest.scope, address).href };
    });
    assert.equal(manifest.name, "Kafka Terrarium");
    assert.equal(manifest.display, "standalone");
    assert.deepEqual(icons, [200]);
    assert.equal(new URL(scope).pathname, new URL(page.url()).pathname);
  }));

test("a shared lesson has a static page, which also opens offline", options, () =>
  withHost(
    async (page, server) => {
      await page.getByRole("link", { name: "Start with lesson 1" }).first().click();
      await page.locator(".lesson-stage canvas").waitFor();
      await page.getByRole("button", { name: "Share" }).click();
      const link = await page.getByRole("dialog").getByRole("textbox").inputValue();
      assert.equal(link, `${server.url}/lesson-1.0.html`);
      await ready(page);
      await page.context().setOffline(true);
      await page.goto(link);
      await page.locator(".lesson-stage canvas").waitFor();
    },
    { front: true, allow: [/ERR_INTERNET_DISCONNECTED \(\S*(webmanifest|icon\S*|sw\.js)/] },
  ));
