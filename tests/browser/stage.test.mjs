// The stage as a newcomer meets it: the simple sandbox, actions, steps, presenter mode, phones, and export.

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { readFile } from "node:fs/promises";
import { createRequire } from "node:module";
import { test } from "node:test";
import { becomes, fullTier, withPage } from "./harness.mjs";
import { goTo, opened, paused, pointOf, showAllActions, showHints, shown, state, until, useTool } from "./terrarium.mjs";

const axe = createRequire(import.meta.url).resolve("axe-core/axe.min.js");
const RAIL = 64;
const visitor = { detail: null, viewport: { width: 1280, height: 720 } };
const button = (page, name) => page.getByRole("button", { name, exact: typeof name === "string" }).filter({ visible: true }).first();
const playLabel = (page) => page.locator(".play").getAttribute("aria-label");
const resting = (page) => page.locator(".play[aria-label=Play]").waitFor({ state: "attached", timeout: 60_000 });
const stepOf = async (page) => Number((await page.locator(".scrubber input").getAttribute("aria-valuetext")).match(/^Step (\d)/)?.[1] ?? 0);
const pixels = async (page) => createHash("sha1").update(await page.locator(".glass canvas").evaluate((it) => it.toDataURL())).digest("hex");
const isCropped = (page) => page.locator(".glass .scroll").evaluate((it) => it.scrollHeight > it.clientHeight || it.scrollWidth > it.clientWidth);

async function accessible(page, where) {
  if (!(await page.evaluate(() => Boolean(window.axe)))) await page.addScriptTag({ path: axe });
  const { violations } = await page.evaluate(() => window.axe.run({ resultTypes: ["violations"] }));
  assert.deepEqual(violations.map((it) => `${it.id}: ${it.nodes.map((node) => node.html.slice(0, 120)).join(" | ")}`), [], where);
}

/** Calls `visit` with points down a vertical line of the stage, until it returns true. `across` is from 0 to 1. */
async function scan(page, across, visit) {
  const box = await page.locator(".glass canvas").boundingBox();
  for (let y = box.y + box.height * 0.2; y < box.y + box.height; y += 14) {
    for (const part of across) if (await visit(box.x + box.width * part, y)) return;
  }
  assert.fail("nothing on the stage responded");
}

test("a first visit gives the stage 80% of the height, and the drawer's tabs open one at a time", () =>
  withPage(async (page) => {
    await opened(page);
    await paused(page);
    for (const viewport of [{ width: 1280, height: 720 }, { width: 1440, height: 900 }]) {
      await page.setViewportSize(viewport);
      await shown(page);
      const { width, height } = await page.locator(".glass canvas").boundingBox();
      assert.ok(height >= viewport.height * 0.8 && width === viewport.width - RAIL, `${width} by ${height}`);
      assert.equal(await isCropped(page), false);
    }
    await useTool(page, "Detail");
    assert.equal(await button(page, /^Simple/).getAttribute("aria-pressed"), "true");
    await page.keyboard.press("Escape");
    await accessible(page, "a first visit");
    const open = () => page.locator(".drawer, .sections [aria-expanded=true]").evaluateAll((all) => all.map((it) => it.ariaLabel ?? it.textContent));
    assert.deepEqual(await open(), []);
    for (const name of ["Events", "Charts"]) {
      await button(page, name).click();
      await becomes(open, [name, name]);
      await becomes(() => isCropped(page), false);
    }
    await button(page, "Charts").click();
    await becomes(open, []);
    await button(page, "Inspect").click();
    await button(page, "Close the drawer").click();
    await becomes(open, []);
    await useTool(page, "Detail", "Expert");
    await page.reload();
    await opened(page);
    await useTool(page, "Detail");
    assert.deepEqual([await button(page, /^Expert/).getAttribute("aria-pressed"), await open()], ["true", []]);
    await page.keyboard.press("Escape");
    await goTo(page, "Learn");
    await page.locator(".modules").waitFor();
  }, visitor));

test("three suggestions stay until they're dismissed", () =>
  withPage(async (page) => {
    await opened(page);
    await becomes(() => page.locator(".try-this b").allTextContents(), ["Crash a leader", "Add a consumer", "Lose a record"]);
    const { leader } = (await paused(page)).scene.partitions.find(({ name }) => name === "orders-0");
    await button(page, /^Crash a leader/).click();
    await until(page, `(it) => it.playing && it.scene.brokers.find(({ id }) => id === ${leader}).process === "down"`);
    await button(page, "Close the drawer").click();
    await button(page, /^Add a consumer/).waitFor();
    await button(page, "Hide suggestions").click();
    await page.locator(".try-this").waitFor({ state: "detached" });
    await page.reload();
    await opened(page);
    await paused(page);
    await shown(page);
    assert.equal(await page.locator(".try-this").count(), 0);
  }, visitor));

test("clicking an actor opens its card, and pointing at a record shows its contents", () =>
  withPage(async (page) => {
    await opened(page);
    await paused(page);
    await page.evaluate(() => window.terrarium.advance(3));
    await shown(page);
    await scan(page, [0.33, 0.345, 0.36], async (x, y) => {
      await page.mouse.move(x, y);
      await shown(page);
      return (await page.getByRole("tooltip").count()) > 0;
    });
    await becomes(async () => (await page.locator(".record-tip dt").allTextContents()).sort(), ["Headers", "Key", "Timestamp", "Value"]);
    await page.mouse.down();
    await page.mouse.up();
    await shown(page);
    assert.deepEqual([await page.getByRole("tooltip").count(), await page.locator(".quick, .menu").count()], [1, 0], "a click on a record opens no card");
    const { x, y } = await pointOf(page, "at-broker-1");
    await page.keyboard.press("Escape");
    await page.mouse.click(x, y);
    const card = page.getByRole("region", { name: "Card for Broker 1" });
    const first = card.locator("footer button").first();
    assert.equal(await first.textContent(), "Crash");
    await card.getByRole("button", { name: "Inspect" }).click();
    await page.locator(".insp").getByRole("button", { name: "Crash broker 1" }).click();
    await until(page, (it) => it.scene.brokers[0].process === "down");
    await button(page, "Close the drawer").click();
    await page.locator(".glass canvas").press("Enter");
    assert.equal(await first.textContent(), "Start");
    assert.match(await (await showAllActions(page)).getByRole("menuitem").first().textContent(), /^Start it again/);
  }, visitor));

test("playing to a time and scrubbing to it give identical pixels", () =>
  withPage(async (page) => {
    await opened(page);
    await page.evaluate(() => window.terrarium.autoTempo(false));
    for (let round = 0; round < 3; round += 1) {
      await page.evaluate(() => window.terrarium.play());
      await page.waitForTimeout(1_300);
      // During playback only the changed parts are repainted. That must not leave anything behind.
      const wrong = await page.locator(".glass canvas").evaluate(async (canvas) => {
        const read = () => canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height).data;
        // Pausing would move messages off the labels, so this stops the clock instead.
        const [request, now, ratio] = [requestAnimationFrame, await new Promise(requestAnimationFrame), devicePixelRatio];
        window.requestAnimationFrame = (callback) => request(() => callback(now));
        const readAt = async (pixelRatio) => {
          window.devicePixelRatio = pixelRatio;
          for (let frame = 0; frame < 3; frame += 1) await new Promise(request);
          return read();
        };
        const [patched, resized, whole] = [await readAt(ratio), await readAt(2 * ratio), await readAt(ratio)];
        window.requestAnimationFrame = request;
        if (resized.length === whole.length) throw new Error("the canvas wasn't repainted");
        return whole.filter((value, at) => Math.abs(value - patched[at]) > 64).length;
      });
      assert.ok(wrong < 30, `${wrong} color values differ from a full repaint`);
      const { time } = await paused(page);
      await shown(page);
      const played = await pixels(page);
      await page.evaluate((at) => window.terrarium.seek(at - 0.5), time);
      await shown(page);
      assert.notEqual(await pixels(page), played);
      await page.evaluate((at) => window.terrarium.seek(at + 1e-7), time);
      await becomes(() => pixels(page), played);
    }
  }, visitor));

test("a scenario's steps work by keyboard, clicker, and mouse, and Pause shows only while time advances", () =>
  withPage(async (page) => {
    await opened(page);
    await paused(page);
    await page.keyboard.press("PageUp");
    const before = await paused(page);
    await page.keyboard.press("ArrowRight");
    await until(page, `(it) => it.time > ${before.time} && !it.playing`);
    await becomes(() => playLabel(page), "Play");
    const [first, caption] = [await paused(page), await page.locator(".story b").textContent()];
    assert.equal(await stepOf(page), 1);
    assert.ok((await page.locator("#narrative").textContent()).startsWith(caption));
    await page.keyboard.press("PageDown");
    await becomes(() => playLabel(page), "Pause");
    await resting(page);
    await becomes(() => stepOf(page), 2);
    assert.notEqual(await page.locator(".story b").textContent(), caption);
    await button(page, "Previous step").click();
    await becomes(async () => (await state(page)).time, first.time);
    await page.locator(".scrubber input").press(" ");
    await becomes(() => playLabel(page), "Pause");
    await until(page, `(it) => it.time > ${first.time}`);
    await page.keyboard.press(" ");
    await becomes(() => playLabel(page), "Play");
    assert.equal((await paused(page)).playing, false);
  }, { ...visitor, path: "?scenario=leader-crash" }));

/** Opens a lesson's run by making any prediction. */
async function predict(page) {
  await page.locator("[data-state=set-up] .lesson-foot .primary").click();
  await page.getByRole("radio").first().click();
  await page.locator(".lesson-foot .primary").click();
  await page.locator("[data-state=run]").waitFor();
}

test("a lesson pauses after its first step, hides later steps, and plays straight through on request", () =>
  withPage(async (page) => {
    await predict(page);
    await page.locator(".play[aria-label=Pause]").waitFor();
    await resting(page);
    const steps = await page.locator(".tour-steps li").count();
    assert.ok(steps > 1);
    assert.equal(await page.locator(".tour-steps .unseen").count(), steps - 1);
    assert.ok((await page.locator(".legend svg").count()) > 0);
    const clock = await page.getByRole("timer").textContent();
    await page.waitForTimeout(400);
    assert.equal(await page.getByRole("timer").textContent(), clock);
    await accessible(page, "the run");
    await page.keyboard.press(" ");
    await page.locator("[data-state=look]").waitFor({ timeout: 90_000 });
    await becomes(() => playLabel(page), "Play");
  }, { ...visitor, path: "?lesson=1.1" }));

const SMALL = [
  ["a 390 by 664 phone", { width: 390, height: 664 }, test],
  ["a 360 by 640 phone", { width: 360, height: 640 }, fullTier],
  ["a laptop at 200% zoom", { width: 640, height: 360 }, fullTier],
];

for (const [name, viewport, tier] of SMALL) {
  tier(`on ${name}, text and stage take turns, with one still per step`, () =>
    withPage(async (page) => {
      const check = async (where, isStage) => {
        await page.locator(isStage ? ".stage-turn" : ".text-turn").waitFor();
        const { height } = await page.locator(isStage ? ".glass" : ".inline-picture, .lesson-body").first().boundingBox();
        assert.ok(height > viewport.height * 0.5, `${where} has ${height} px`);
        assert.ok(await page.evaluate(() => document.documentElement.scrollWidth <= innerWidth), where);
        await accessible(page, where);
      };
      const next = page.locator(".lesson-foot .primary");
      await next.tap();
      await page.getByRole("radio").first().tap();
      await check("the question", false);
      await page.locator(".inline-picture .glass canvas").waitFor();
      await next.tap();
      await check("the run", true);
      const steps = await page.locator(".scrubber i").count();
      for (let step = 1; step <= steps; step += 1) {
        await becomes(() => stepOf(page), step);
        assert.equal(await playLabel(page), "Play");
        await button(page, "Next step").tap();
      }
      await check("the verdict on the prediction", false);
      await next.tap();
      await check("the question after the run", false);
      await page.getByRole("radio").first().tap();
      await next.tap();
      await check("the explanation", false);
      await button(page, "Cluster").tap();
      await check("the stage after the run", true);
      await button(page, "Text").tap();
      await button(page, "Start the challenge").tap();
      await check("the task", false);
      await showHints(page, (hint) => hint.tap());
      await button(page, "Show solution").tap();
      await check("the task's stage", true);
      await button(page, "Continue").waitFor({ timeout: 60_000 });
      await page.locator(".views-toggle").tap();
      await accessible(page, "the top bar's menu");
      await page.getByRole("link", { name: "Sandbox" }).tap();
      await page.locator(".try-this").waitFor();
      await accessible(page, "the sandbox");
    }, { detail: null, viewport, hasTouch: true, reducedMotion: "reduce", path: "?lesson=3.1" }));
}

test("a teacher adds a consumer, crashes a leader, and asks what if acks=1", () =>
  withPage(async (page) => {
    await opened(page);
    await paused(page);
    // It's only offered until there's an episode.
    assert.ok(await button(page, "Lose a record").isVisible());
    await button(page, "Add a consumer").click();
    await until(page, (it) => it.scene.groups[0].members.length === 3);
    await button(page, "Crash a leader").click();
    await page.locator(".caption", { hasText: /broker \d/i }).waitFor();
    await until(page, (it) => it.scene.brokers.some(({ fenced }) => fenced));
    await button(page, "What if acks=1?").click();
    await page.locator(".futures").waitFor();
    assert.deepEqual(await page.locator(".future header > b").allTextContents(), ["all", "1"]);
    await page.keyboard.press("Escape");
    await page.locator("main.hall canvas").waitFor();
  }, { ...visitor, path: "?sandbox&present&seed=1" }));

test("when acks=1 happens to lose nothing, the comparison says so and offers a run that loses records", () =>
  withPage(async (page) => {
    await button(page, "Try it here").waitFor();
    await button(page, "What if acks=1?").click();
    await page.getByText("acks=1 can lose orders if the leader fails before its followers fetch them.").waitFor();
    assert.equal(await page.locator(".ending.better").count(), 0);
    await button(page, "See a run that loses records").click();
    await page.locator("main.hall canvas").waitFor();
    await until(page, (it) => it.scene.producers.some(({ name }) => name === "hasty"));
    await page.evaluate(() => window.terrarium.seek(window.terrarium.state().end));
    await page.getByText("Broken guarantee: No acknowledged record lost").waitFor();
  }, { ...visitor, path: "?scenario=leader-crash&present" }));

async function download(page, name) {
  const [file] = await Promise.all([page.waitForEvent("download", { timeout: 120_000 }), button(page, name).click()]);
  return [file.suggestedFilename(), await readFile(await file.path())];
}

test("Share saves the frame as a PNG, and explains when video isn't supported", () =>
  withPage(async (page) => {
    await opened(page);
    await page.evaluate(() => delete window.MediaRecorder);
    await button(page, "Share").click();
    const [name, bytes] = await download(page, "Save image");
    assert.equal(name, "kafka-terrarium-first-light.png");
    assert.deepEqual([bytes.toString("latin1", 1, 4), bytes.readUInt32BE(16), bytes.readUInt32BE(20)], ["PNG", 1920, 1080]);
    // A blank frame of this size takes about 10 kB.
    assert.ok(bytes.length > 60_000, `${bytes.length} bytes`);
    assert.ok(await button(page, "Save video").isDisabled());
    await page.getByText("This browser can't record video.").waitFor();
  }, visitor));

test("Share saves a lesson's steps as a video that plays", () =>
  withPage(async (page) => {
    await predict(page);
    await button(page, "Share").click();
    const [name, bytes] = await download(page, "Save video");
    assert.match(name, /^kafka-terrarium-lesson-1-1\.(mp4|webm)$/);
    const video = await page.evaluate(async (base64) => {
      const element = document.createElement("video");
      element.src = URL.createObjectURL(new Blob([Uint8Array.from(atob(base64), (c) => c.charCodeAt(0))]));
      Object.assign(element, { muted: true, defaultPlaybackRate: 8, playbackRate: 8 });
      await element.play();
      await new Promise((done) => element.addEventListener("ended", done));
      return { size: [element.videoWidth, element.videoHeight], seconds: element.currentTime };
    }, bytes.toString("base64"));
    assert.deepEqual(video.size, [1280, 720]);
    assert.ok(video.seconds > 3, `${video.seconds} s`);
    assert.equal(await page.locator(".tour-steps .unseen").count(), 0);
  }, { ...visitor, path: "?lesson=1.1" }));
