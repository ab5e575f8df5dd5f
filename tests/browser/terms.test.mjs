// Tests the cards that explain Kafka terms, with pointer, touch, and keyboard: in text, on the stage, for guarantees,
// and in dialogs.

import assert from "node:assert/strict";
import { test } from "node:test";
import { isCiTier, withPage } from "./harness.mjs";
import { openEpisodeList, openTab, pausedAfter } from "./terrarium.mjs";

const wide = { viewport: { width: 1440, height: 900 } };
const card = (page, name) => page.locator(".card").and(page.getByRole("dialog", { name, exact: true }));
const box = (locator) => locator.boundingBox();

/** Returns whether two boxes overlap by more than an edge. */
const overlap = (a, b) =>
  a.x < b.x + b.width && b.x < a.x + a.width && a.y < b.y + b.height && b.y < a.y + a.height;

test("every term that the page marks has a card", () =>
  withPage(async (page) => {
    await pausedAfter(page, 2);
    const marked = new Set();
    const inspect = ["Selection", "Groups and offsets", "Records", "Cluster"].map((name) => ["Inspect", name]);
    for (const tab of [["What happened"], ["Events", "Event log"], ["Events", "Messages"], ["Charts", "All metrics"], ...inspect]) {
      await openTab(page, ...tab);
      for (const term of await page.$$eval("[data-term]", (all) => all.map((it) => it.dataset.term))) marked.add(term);
    }
    assert.ok(marked.size > 25, [...marked].join());
    // Each term is also in the list of all terms and opens from there.
    await page.getByRole("search").getByRole("combobox").click();
    await page.getByRole("button", { name: "Browse all terms" }).click();
    const list = page.getByRole("dialog", { name: "Kafka glossary" });
    const listed = await list.locator("[data-term]").evaluateAll((all) => all.map((it) => it.dataset.term));
    for (const name of marked) assert.ok(listed.includes(name), name);
    for (const name of listed.filter((_, n) => !isCiTier || n % 10 === 0)) {
      await list.locator(`dt [data-term="${name}"]`).click();
      await card(page, name).waitFor();
      for (const text of await card(page, name).locator(".what, .now").allTextContents()) assert.ok(text.length > 5, name);
      // The card may cover the next term.
      await page.keyboard.press("Escape");
      await card(page, name).waitFor({ state: "detached" });
    }
  }, wide));

test("hovering over a term opens its card next to it, and moving away closes it", () =>
  withPage(async (page) => {
    await pausedAfter(page, 2);
    await openTab(page, "Inspect", "Selection");
    const term = page.locator(".insp").getByRole("button", { name: "High watermark" });
    await term.hover();
    await card(page, "High watermark").waitFor();
    assert.ok(!overlap(await box(term), await box(card(page, "High watermark"))));
    assert.match(await card(page, "High watermark").locator(".now").textContent(), /^NowThe high watermark of orders-0 is \d+,/);
    await card(page, "High watermark").getByText("min.insync.replicas").waitFor();
    assert.equal(await card(page, "High watermark").locator(".setting b").textContent(), "2");
    // Moving the pointer onto the card doesn't close it.
    await card(page, "High watermark").hover();
    await page.waitForTimeout(600);
    await card(page, "High watermark").waitFor();
    await page.locator(".brand").hover();
    await card(page, "High watermark").waitFor({ state: "detached" });
  }, wide));

test("the card for a term on the stage covers neither the term nor what it describes", () =>
  withPage(async (page) => {
    await pausedAfter(page, 2);
    const stage = await box(page.locator("canvas[role=listbox]"));
    // Scan the stage until the cursor changes to the help cursor.
    const found = [];
    for (let y = stage.y + 30; y < stage.y + 200 && !found.length; y += 6) {
      for (let x = stage.x + 180; x < stage.x + stage.width - 200; x += 25) {
        await page.mouse.move(x, y);
        if ((await page.locator("canvas[role=listbox]").evaluate((it) => it.style.cursor)) === "help") {
          found.push([x, y]);
          break;
        }
      }
    }
    assert.equal(found.length, 1);
    await page.locator(".card").waitFor();
    const [[x, y]] = found;
    assert.ok(!overlap({ x, y, width: 1, height: 1 }, await box(page.locator(".card"))));
  }, wide));

test("E explains the focused item, Tab moves into the card, and Escape returns", () =>
  withPage(async (page) => {
    await pausedAfter(page, 2);
    const stage = page.locator("canvas[role=listbox]");
    await stage.focus();
    await page.keyboard.press("e");
    await card(page, "Partition").waitFor();
    await page.keyboard.press("Tab");
    await page.waitForFunction(() => document.activeElement.closest(".card"));
    await page.keyboard.press("Escape");
    await card(page, "Partition").waitFor({ state: "detached" });
    assert.equal(await page.evaluate(() => document.activeElement.getAttribute("role")), "listbox");
    await openTab(page, "Inspect", "Selection");
    const term = page.locator(".insp").getByRole("button", { name: "Leader epoch" });
    await term.focus();
    await page.keyboard.press("Enter");
    await card(page, "Leader epoch").waitFor();
    await page.keyboard.press("Escape");
    await card(page, "Leader epoch").waitFor({ state: "detached" });
    assert.ok(await term.evaluate((it) => it === document.activeElement));
  }, wide));

test("guarantees have cards, too", () =>
  withPage(async (page) => {
    await pausedAfter(page, 1);
    await openEpisodeList(page);
    await page.getByText(/^All \d+ guarantees hold$/).click();
    await page.locator(".laws-list").getByRole("button", { name: "No acknowledged record lost" }).click();
    await card(page, "No acknowledged record lost").getByText("No violations so far.").waitFor();
  }, wide));

test("on a touch screen, the card is a bottom sheet", () =>
  withPage(
    async (page) => {
      await pausedAfter(page, 2);
      await openTab(page, "Inspect", "Selection");
      await page.locator(".panel").getByRole("button", { name: "ISR", exact: true }).first().tap();
      await card(page, "In-sync replicas").waitFor();
      const sheet = await box(card(page, "In-sync replicas"));
      assert.deepEqual([sheet.x, Math.round(sheet.width), Math.round(sheet.y + sheet.height)], [0, 390, 844]);
      await page.getByRole("button", { name: "Close", exact: true }).tap();
      await card(page, "In-sync replicas").waitFor({ state: "detached" });
    },
    { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true, deviceScaleFactor: 2 },
  ));
