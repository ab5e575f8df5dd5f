// Tests the single-file build, opened from an otherwise empty folder with no server.

import assert from "node:assert/strict";
import { copyFile, mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { pathToFileURL } from "node:url";
import { fullTier, withPage } from "./harness.mjs";
import { built } from "./host.mjs";
import { goTo, opened, state, toCheck } from "./terrarium.mjs";

/** Opens a copy of the file with `query`. Passes `check` the page and any other URLs that it requested. */
async function fromAStick(query, check) {
  const folder = await mkdtemp(join(tmpdir(), "stick "));
  try {
    const file = join(folder, "kafka-terrarium.html");
    await copyFile(join(built, "kafka-terrarium.html"), file);
    const asked = [];
    const watched = async (page) => {
      page.on("request", (request) => /^(blob|data):/.test(request.url()) || asked.push(request.url()));
      await check(page);
      assert.deepEqual(asked.filter((url) => !url.startsWith(pathToFileURL(file).href)), [], "it needs nothing else");
    };
    await withPage(watched, { path: `${pathToFileURL(file)}${query}` });
  } finally {
    await rm(folder, { recursive: true });
  }
}

test("the ordinary site, opened from disk, asks for a web server", () =>
  withPage(async (page) => {
    await page.goto(pathToFileURL(join(built, "index.html")).href);
    await page.getByText("This page needs a web server").filter({ visible: true }).waitFor();
  }, { path: "about:blank", front: true, allow: [/file:|Failed to fetch/] }));

test("an experiment opens with its default results", () =>
  fromAStick("?experiments=zone-outage", (page) => page.getByText("These results are for 6 brokers").waitFor()));

fullTier("the sandbox runs, and its session survives a reload", () =>
  fromAStick("?sandbox", async (page) => {
    await opened(page);
    await page.getByText("Saved").first().waitFor();
    await page.evaluate(() => window.terrarium.command("kafka-topics.sh --create --topic mine"));
    assert.equal(await page.evaluate(() => window.terrarium.save()), true);
    await page.keyboard.press("?");
    await page.getByRole("dialog").waitFor();
    await page.keyboard.press("Escape");
    await page.getByRole("dialog").waitFor({ state: "detached" });
    const icon = await page.locator(".topbar .i use").first().evaluate((use) => use.getBoundingClientRect().width);
    assert.ok(icon > 4, "icons are drawn");
    await page.reload();
    assert.ok((await opened(page)).scene.topics.includes("mine"));
    assert.notEqual((await state(page)).seed, "");
  }));

test("a lesson runs, and its progress survives a reload", () =>
  fromAStick("?lesson=1.1", async (page) => {
    await page.getByRole("button", { name: /Make a prediction/ }).click();
    await page.getByRole("radio").nth(1).click();
    await page.locator(".lesson-foot .primary").click();
    await toCheck(page);
    await page.getByRole("radio").nth(1).click();
    await page.getByRole("button", { name: "See why" }).click();
    await goTo(page, "Learn");
    await page.getByText(/^1 of \d+ done$/).first().waitFor();
    await page.reload();
    await page.getByText(/^1 of \d+ done$/).first().waitFor();
  }));

fullTier("the file doesn't use its storage while it's loading, and still gets its saved theme", () =>
  fromAStick("?sandbox", async (page) => {
    await page.getByRole("button", { name: "Dark theme" }).click();
    await page.addInitScript(() => {
      const storage = Object.getOwnPropertyDescriptor(window, "localStorage");
      const get = () => {
        window.firstUse ??= document.readyState;
        return storage.get.call(window);
      };
      Object.defineProperty(window, "localStorage", { get });
    });
    await page.reload();
    await page.getByRole("button", { name: "Dark theme", pressed: true }).waitFor();
    assert.deepEqual(await page.evaluate(() => [window.firstUse, document.documentElement.dataset.theme]), ["interactive", "dark"]);
  }));

test("the page for teachers works from the file, and says that phones can't open its links", () =>
  fromAStick("?teach", async (page) => {
    await page.getByRole("button", { name: "20-minute demo" }).click();
    await page.getByText("Phones can’t open this page").waitFor();
    await page.getByRole("button", { name: "Present", exact: true }).click();
    await page.getByRole("heading", { name: "Kafka in 20 minutes" }).waitFor();
  }));
