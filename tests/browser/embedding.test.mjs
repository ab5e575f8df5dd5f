// Tests the page when it's embedded in another page, using examples/embedding.html.

import assert from "node:assert/strict";
import { test } from "node:test";
import { fullTier, withPage } from "./harness.mjs";
import { SOLVES_1_1, makeMoves, toExplanation } from "./terrarium.mjs";

const example = new URL("../../examples/embedding.html", import.meta.url);
example.searchParams.set("page", process.env.TERRARIUM_URL);

/** Returns the events that the host page has received from a frame, as `event {…}`. */
const said = async (page, frame) => {
  const lines = await page.locator("#said li").allTextContents();
  return lines.filter((line) => line.startsWith(`${frame}: `)).map((line) => line.slice(frame.length + 2));
};
/** Scrolls a frame into view, because browsers throttle cross-origin frames that are off screen. */
const seen = (page, frame) => page.locator(`#${frame}`).evaluate((frame) => frame.scrollIntoView({ block: "center" }));
const hears = (page, text) => page.locator("#said li", { hasText: text }).first().waitFor({ timeout: 60_000 });

test("the example embeds a lesson and a scenario, and receives their events", () =>
  withPage(
    async (page) => {
      const lesson = page.frameLocator("#lesson");
      await hears(page, "lesson: ready");
      assert.equal(await lesson.locator(".topbar").count(), 0);
      // The event has the option's position in the file, wherever the page shows it.
      await toExplanation(lesson, /will drop it/);
      await hears(page, 'lesson: bet {"lesson":"1.1","answer":"A","held":false}');
      await lesson.getByRole("button", { name: "Start the challenge", disabled: false }).press("Enter");
      await makeMoves(lesson, ...SOLVES_1_1);
      await hears(page, "lesson: solved");
      const steps = (await said(page, "lesson")).filter((line) => line.startsWith("step"));
      const words = steps.map((line) => JSON.parse(line.slice(5)).step);
      assert.deepEqual(words, ["set-up", "bet", "run", "look", "why", "task"]);
      await lesson.getByRole("button", { name: "Continue" }).press("Enter");
      await lesson.locator(".verdict.right").waitFor();
      await page.waitForTimeout(500);
      const scrolls = await lesson.locator(".lesson-body").evaluate((body) => body.scrollHeight - body.clientHeight);
      assert.ok(scrolls <= 1, "the frame is as high as the lesson wants it");
      await seen(page, "scenario");
      await hears(page, "scenario: height");
      const stage = await page.frameLocator("#scenario").locator(".glass").boundingBox();
      assert.ok(stage.width > 900, `the stage has the whole frame: ${stage.width}`);
    },
    { viewport: { width: 1280, height: 720 }, path: example.href },
  ));

test("only the host page can pause a frame and open another lesson in it", () =>
  withPage(
    async (page) => {
      await seen(page, "scenario");
      await hears(page, "scenario: ready");
      const frame = page.frames().find((frame) => frame.url().includes("scenario="));
      const playing = (is) => frame.waitForFunction((is) => window.terrarium.state()?.playing === is, is);
      await playing(true);
      await page.getByRole("button", { name: "Pause" }).click();
      await playing(false);
      await frame.evaluate(() => postMessage({ name: "kafka-terrarium", do: "play" }, "*"));
      await page.evaluate(() => {
        const { contentWindow } = document.getElementById("scenario");
        for (const message of [null, "play", { do: "play" }, { name: "kafka-terrarium", do: "open", lesson: "<b>" }]) contentWindow.postMessage(message, "*");
      });
      await page.waitForTimeout(300);
      await playing(false);
      await page.evaluate(() => document.getElementById("scenario").contentWindow.postMessage({ name: "kafka-terrarium", do: "open", lesson: "1.2" }, "*"));
      await hears(page, 'scenario: ready {"lesson":"1.2"}');
    },
    { path: example.href },
  ));

fullTier("a frame that's off screen doesn't keep its host page from loading", () =>
  withPage(async (page) => {
    // It depends on a race, so try several times.
    for (let loads = 0; loads < 8; loads += 1) {
      const host = await page.context().browser().newPage();
      await assert.doesNotReject(host.goto(example.href).finally(() => host.close()));
    }
  }, { path: "www/icon.svg", allow: [/favicon/] }));
