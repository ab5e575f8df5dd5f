// What `lesson check` can't see of the pictures: their size on the page, the legend, and the narration.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { LESSON_IDS, becomes, fullTier, withPage } from "./harness.mjs";
import { hardToRead, makeMoves, shown, skipRun, toExplanation, toVerdict, useClock, useTool } from "./terrarium.mjs";

/** The size of the smallest text, in the picture's units. */
const TEXT = 13;
const laptop = { viewport: { width: 1280, height: 720 }, detail: null, reducedMotion: "reduce" };

const textSize = (canvas) => canvas.evaluate((it) => parseFloat(it.style.fontSize));

/** The size that `Screen::stage` assumes for a kind of stop on the nth screen. */
function assumedSize(kind, n) {
  const source = readFileSync(new URL("../../crates/teach/src/lesson/stops.rs", import.meta.url), "utf8");
  const sizes = source.match(new RegExp(`StopKind::${kind}.* => \\[(.*)\\]`))[1].match(/\d+/g);
  return sizes.slice(2 * n, 2 * n + 2).map(Number);
}

for (const [n, width, height] of [[0, 1440, 900], [1, 1280, 720], [3, 390, 664]]) {
  (width === 1280 ? test : fullTier)(`at ${width}x${height}, the stage has the room that lesson check assumes`, () =>
    withPage(async (page) => {
      const check = (kind) => becomes(async () => {
        const canvas = page.locator(".glass canvas");
        const [box, unit] = [await canvas.boundingBox(), (await textSize(canvas)) / TEXT];
        const size = [box.width / unit, box.height / unit];
        return assumedSize(kind, n).every((least, axis) => size[axis] > least - 1) || `${kind}: ${size}`;
      }, true);
      const next = page.locator(".lesson-foot .primary:enabled");
      await next.click();
      await page.getByRole("radio").first().click();
      await check("Setup");
      await next.click();
      await page.locator(".lesson[data-state=run]").waitFor();
      await check("Step");
      await skipRun(page);
      await check("Check");
      await next.click();
      await page.getByRole("radio").first().click();
      await next.click();
      await page.getByRole("button", { name: "Start the challenge" }).click();
      await makeMoves(page, "Send Bob's order");
      await check("Failed");
    }, { ...laptop, viewport: { width, height }, path: "?lesson=1.1" }));
}

test("a presented challenge leaves the stage the room that lesson check assumes, even next to a long verdict", () =>
  withPage(async (page) => {
    const check = (kind) => becomes(async () => {
      const room = (await page.locator(".glass").evaluate((it) => it.querySelector("canvas").parentElement.clientHeight) * TEXT) / 22;
      return room > assumedSize(kind, 2)[1] - 1 || `${kind}: ${room}`;
    }, true);
    const moves = page.getByRole("group", { name: "Moves" });
    await moves.waitFor();
    await check("Solved");
    await page.getByRole("button", { name: "Hide moves" }).click();
    await moves.waitFor({ state: "hidden" });
    await page.locator(".legend").getByText("Record").first().click();
    await page.getByRole("button", { name: "Show moves" }).click();
    await moves.getByRole("button", { name: "Create __consumer_offsets by hand" }).click();
    await page.getByRole("heading", { name: "Solved!" }).waitFor();
    // A lesson's paragraph can have up to 260 characters.
    await page.locator(".caption.long p").evaluate((it) => it.append(it.textContent.slice(0, 260 - it.textContent.length)));
    assert.equal(await moves.isVisible(), false);
    await check("Solved");
    assert.deepEqual(await hardToRead(page), []);
  }, { ...laptop, path: "?lesson=11.1&present&step=task" }));

test("no slide of any lesson has text under 22 pixels", () =>
  withPage(async (page) => {
    const found = new Set();
    for (const id of LESSON_IDS) {
      await page.evaluate((to) => history.pushState(0, "", to) ?? dispatchEvent(new PopStateEvent("popstate")), `?lesson=${id}&present`);
      await page.locator(".slide.set-up").waitFor();
      const check = async (slide) => {
        await shown(page);
        const size = await textSize(page.locator(".glass canvas"));
        if (size < 21.99) found.add(`${id}, slide ${slide}: the stage has ${size} px`);
        for (const text of await hardToRead(page)) found.add(`${id}: ${text}`);
      };
      for (let slide = 1; (await page.locator(".slide.why .reason").count()) === 0; slide += 1) {
        assert.ok(slide < 30, `${id} never reaches its explanation`);
        await check(slide);
        await page.keyboard.press("PageDown");
      }
      for (let presses = 0; (await page.locator(".slide.task").count()) === 0; presses += 1) {
        assert.ok(presses < 30, `${id} never reaches its challenge`);
        await page.keyboard.press("PageDown");
      }
      await check("Your turn");
    }
    assert.deepEqual([...found], []);
  }, { ...laptop, path: "?course" }));

test("a presented comparison is readable, and a lesson's two runs take turns", () =>
  withPage(async (page) => {
    const check = async (sides) => {
      await becomes(() => page.locator(".presented .future h2:visible").count(), sides);
      for (const canvas of await page.locator(".its-cluster canvas").all()) await becomes(() => textSize(canvas), 22);
    };
    await toVerdict(page, /read all five/);
    await page.getByRole("button", { name: "See when you’d be right" }).click();
    await page.locator(".futures").waitFor();
    await page.keyboard.press("f");
    await check(1);
    assert.deepEqual(await hardToRead(page), []);
    assert.equal(await page.locator(".ending:visible").innerText(), "It will read all five");
    await page.keyboard.press("PageDown");
    await becomes(() => page.locator(".ending:visible").innerText(), "It will skip all five");

    await page.goto(new URL("?sandbox", page.url()).href);
    await useTool(page, "Clusters");
    await page.getByText("With ZooKeeper: a leader dies", { exact: true }).click();
    await page.locator(".session-name", { hasText: "ZooKeeper" }).waitFor();
    await useClock(page, "Compare to KRaft");
    await page.locator(".futures").waitFor();
    await page.keyboard.press("f");
    await check(2);
  }, { ...laptop, path: "?lesson=1.5" }));

test("a phone can show both clusters of a comparison together", () =>
  withPage(async (page) => {
    await toVerdict(page, /read all five/);
    await page.getByRole("button", { name: "See when you’d be right" }).click();
    await page.getByRole("button", { name: "Show side by side" }).click();
    await shown(page);
    const { y: controls } = await page.locator(".both-times .controls").boundingBox();
    const [left, right] = await Promise.all([0, 1].map((n) => page.locator(".its-cluster canvas").nth(n).boundingBox()));
    assert.ok(left.x + left.width <= right.x && right.x + right.width <= 390);
    for (const { y, height } of [left, right]) assert.ok(y > 0 && y + height <= controls, `${y} + ${height}`);
    await page.getByRole("button", { name: "Show at full size" }).click();
    await becomes(() => textSize(page.locator(".its-cluster canvas").first()), 12);
  }, { ...laptop, viewport: { width: 390, height: 664 }, path: "?lesson=1.5" }));

test("a challenge is narrated, and the legend follows its picture", () =>
  withPage(async (page) => {
    await toExplanation(page);
    await page.getByRole("button", { name: "Start the challenge" }).click();
    const duplicate = page.getByRole("list", { name: "Legend" }).getByText("Duplicate");
    await page.getByRole("list", { name: "Legend" }).getByText("Committed offset").waitFor();
    await duplicate.waitFor({ state: "detached" });
    await makeMoves(page, "Auto-commit every 100 ms");
    await page.getByRole("group", { name: "Moves" }).getByRole("button", { name: /test/i }).click();
    await page.locator(".telling", { hasText: /processed offset \d/ }).waitFor();
    await page.locator(".verdict.wrong", { hasText: "Three duplicates" }).waitFor({ timeout: 90_000 });
    await duplicate.waitFor();
  }, { ...laptop, reducedMotion: "no-preference", path: "?lesson=4.2" }));
