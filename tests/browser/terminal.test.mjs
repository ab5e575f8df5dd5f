// Tests the terminal the way someone following a tutorial would use it.

import assert from "node:assert/strict";
import { test } from "node:test";
import { becomes, withPage } from "./harness.mjs";
import { opened, paste, pausedAfter, shown, state, until } from "./terrarium.mjs";

const wide = { viewport: { width: 1440, height: 900 }, path: "?tab=terminal" };
const phone = { viewport: { width: 390, height: 844 }, isMobile: true, hasTouch: true, path: "?tab=terminal" };
const line = (page) => page.getByLabel("Command line");
const drawer = (page) => page.getByRole("complementary", { name: "Terminal" });
const blocks = (page) => page.locator(".term > li");

async function type(page, text) {
  await line(page).fill(text);
  await line(page).press("Enter");
}

/** Waits for the output of the latest command and returns it. */
async function answer(page, command) {
  const block = blocks(page).last();
  await block.locator(".cmd", { hasText: command }).waitFor();
  const out = block.locator(".out:not(.q)");
  await out.waitFor();
  return out.textContent();
}

/** Measures the playback time, in seconds, from typing `text` into the first tool until the second tool prints it. */
function secondsBetween(text) {
  const there = (n) => document.querySelectorAll(".term > li")[n].textContent.includes(text);
  const first = (n) =>
    new Promise((done) => {
      const look = () => (there(n) ? done(window.terrarium.state().played) : requestAnimationFrame(look));
      look();
    });
  return first(0).then((typed) => first(1).then((printed) => printed - typed));
}

test("while paused, a tool responds within a second, and playback pauses again", () =>
  withPage(async (page) => {
    const before = await pausedAfter(page, 1);
    await type(page, "bin/kafka-topics.sh --list --bootstrap-server localhost:9092");
    assert.match(await answer(page, "--list"), /^orders$/m);
    await until(page, (it) => !it.playing);
    const after = await state(page);
    assert.ok(after.played - before.played < 1, `${after.played - before.played} s`);
    assert.ok(after.time > before.time && after.time < before.time + 3, `${before.time} to ${after.time}`);
  }, wide));

test("`why` explains a crash", () =>
  withPage(async (page) => {
    await pausedAfter(page, 1);
    await type(page, "crash broker 1");
    await type(page, "why");
    assert.match(await answer(page, "why"), /(Cause|Command) at .*: crash broker 1/);
  }, wide));

test("repeating a command highlights what changed in its output", () =>
  withPage(async (page) => {
    await pausedAfter(page, 1);
    const describe = "kafka-topics.sh --describe --topic orders";
    await type(page, describe);
    await answer(page, describe);
    await type(page, "crash broker 2");
    await page.evaluate(() => window.terrarium.advance(15));
    await type(page, describe);
    await answer(page, describe);
    const marks = await blocks(page).last().locator("mark").allTextContents();
    assert.ok(marks.length >= 3 && marks.every((text) => /^[13](,[13])*$/.test(text)), marks.join(" "));
    await page.getByText(/^Changes since \d+\.\d s are highlighted\.$/).waitFor();
  }, wide));

test("Tab completes tools, flags and names", () =>
  withPage(async (page) => {
    await pausedAfter(page, 1);
    await line(page).pressSequentially("bin/kafka-consumer-g");
    await line(page).press("Tab");
    await becomes(() => line(page).inputValue(), "bin/kafka-consumer-groups.sh ");
    await line(page).pressSequentially("--desc");
    await line(page).press("Tab");
    await line(page).pressSequentially("--group ");
    await page.getByRole("option", { name: /^billing/ }).click();
    await becomes(() => line(page).inputValue(), "bin/kafka-consumer-groups.sh --describe --group billing ");
    await line(page).press("Enter");
    assert.match(await answer(page, "billing"), /bill-1/);
  }, wide));

test("a reload doesn't show the last command's error again, except in the terminal", () =>
  withPage(async (page) => {
    await opened(page);
    await type(page, "kafka-topics.sh --describe --topic missing");
    await answer(page, "--topic missing");
    await page.getByLabel("Close the drawer").click();
    await page.locator(".refusal").waitFor();

    await page.evaluate(() => window.terrarium.save());
    await page.reload();
    await opened(page);
    await page.getByRole("button", { name: "Terminal" }).click();
    assert.match(await answer(page, "--topic missing"), /does not exist/);
    await page.getByLabel("Close the drawer").click();
    await drawer(page).waitFor({ state: "hidden" });
    assert.equal(await page.locator(".refusal").count(), 0);
  }, wide));

test("command history works with the arrow keys and search, even after a reload", () =>
  withPage(async (page) => {
    await opened(page);
    await type(page, "show hw(orders-0)");
    await answer(page, "show hw");
    await type(page, "status");
    await answer(page, "status");
    await page.reload();
    await opened(page);
    await line(page).press("ArrowUp");
    await becomes(() => line(page).inputValue(), "status");
    await line(page).press("ArrowUp");
    await becomes(() => line(page).inputValue(), "show hw(orders-0)");
    await line(page).press("ArrowDown");
    await line(page).press("ArrowDown");
    await becomes(() => line(page).inputValue(), "");
    await line(page).press("Control+r");
    await line(page).pressSequentially("hw(");
    await page.getByRole("option", { name: "show hw(orders-0)" }).waitFor();
    await line(page).press("Enter");
    assert.match(await answer(page, "show hw"), /^\d+$/);
  }, wide));

test("pasted lines run in order, and the last one waits for review", () =>
  withPage(async (page) => {
    await pausedAfter(page, 1);
    const text = "# a tutorial\n$ bin/kafka-topics.sh --create --topic quickstart \\\n    --partitions 2\n\n$ bin/kafka-topics.sh --describe --topic quickstart\nstatus";
    await line(page).focus();
    await paste(page, text);
    assert.match(await answer(page, "--describe --topic quickstart"), /PartitionCount: 2/);
    assert.equal(await blocks(page).count(), 2);
    await becomes(() => line(page).inputValue(), "status");
  }, wide));

test("a console producer sends what is typed, and a console consumer prints it, until they are stopped", () =>
  withPage(async (page) => {
    await pausedAfter(page, 1);
    await type(page, "bin/kafka-console-producer.sh --topic orders --bootstrap-server localhost:9092");
    await page.getByRole("button", { name: /end input/ }).waitFor();
    const producer = blocks(page).first();
    await type(page, "My first event");
    await producer.getByText("> My first event").waitFor();
    await type(page, "bin/kafka-console-consumer.sh --topic orders --from-beginning --bootstrap-server localhost:9092");
    const consumer = blocks(page).nth(1);
    await consumer.getByText("My first event").waitFor();
    const took = page.evaluate(secondsBetween, "My second event");
    await type(page, "My second event");
    assert.ok((await took) < 1, `the record is there after ${await took} s`);
    await line(page).press("Control+c");
    await consumer.getByText(/^Processed a total of \d+ messages$/m).waitFor();
    await line(page).press("Control+d");
    await page.getByRole("button", { name: /end input/ }).waitFor({ state: "detached" });
    await until(page, (it) => !it.playing);
    assert.equal(await blocks(page).count(), 2);
  }, wide));

test("a command that advances time plays visibly and can be interrupted", () =>
  withPage(async (page) => {
    const { time } = await pausedAfter(page, 1);
    await type(page, "run 100h");
    await page.getByRole("progressbar").waitFor();
    await page.getByRole("button", { name: "Stop", exact: true }).click();
    await page.getByText(/^stopped at \d+\.\d s$/).waitFor();
    await shown(page);
    const stopped = await state(page);
    assert.ok(stopped.time > time && stopped.time < 360_000, `${stopped.time}`);
    await page.waitForTimeout(300);
    assert.equal((await state(page)).time, stopped.time);
  }, wide));

test("help isn't shown as an error, errors explain the problem, and clear empties the terminal", () =>
  withPage(async (page) => {
    await pausedAfter(page, 1);
    await type(page, "kafka-topics.sh --help");
    assert.match(await answer(page, "--help"), /--partitions/);
    assert.equal(await page.locator(".term .bad").count(), 0);
    await type(page, "kafka-topics.sh --bogus");
    assert.match(await answer(page, "--bogus"), /bogus is not a recognized option/);
    assert.equal(await page.locator(".term .bad").textContent(), "bogus is not a recognized option");
    await type(page, "help");
    assert.match(await answer(page, "help"), /kafka-consumer-groups\.sh/);
    await type(page, "clear");
    await blocks(page).first().waitFor({ state: "detached" });
  }, wide));

test("the latest output and the prompt stay in view", () =>
  withPage(async (page) => {
    await pausedAfter(page, 1);
    for (let n = 0; n < 3; n += 1) await type(page, "kafka-topics.sh --help");
    await answer(page, "--help");
    await shown(page);
    const panel = await page.locator(".tscroll").boundingBox();
    const prompt = await line(page).boundingBox();
    assert.ok(prompt.y > panel.y && prompt.y + prompt.height <= panel.y + panel.height, JSON.stringify([panel, prompt]));
    assert.ok(prompt.y > panel.y + panel.height - 100, "below a long output it stands at the lower end");
  }, wide));

test("the terminal opens wide enough for a group's offsets, and expands", () =>
  withPage(async (page) => {
    await pausedAfter(page, 1);
    await type(page, "kafka-consumer-groups.sh --describe --group billing");
    assert.match(await answer(page, "billing"), /CURRENT-OFFSET/);
    const box = await drawer(page).boundingBox();
    assert.ok(box.x > 400 && box.height > 750, JSON.stringify(box));
    const lagEnd = await page.locator(".term .out").last().evaluate((out) => {
      const walker = document.createTreeWalker(out, NodeFilter.SHOW_TEXT);
      while (walker.nextNode() && !walker.currentNode.data.includes("LAG"));
      const range = document.createRange();
      range.setStart(walker.currentNode, walker.currentNode.data.indexOf("LAG") + 3);
      return range.getBoundingClientRect().right;
    });
    assert.ok(lagEnd < box.x + box.width, `the LAG column ends at ${lagEnd}`);
    await page.getByRole("button", { name: "Expand the drawer" }).click();
    await becomes(async () => (await drawer(page).boundingBox()).width > box.width, true);
  }, wide));

test("on a phone, the terminal fills the page, and a tap accepts a completion", () =>
  withPage(async (page) => {
    await opened(page);
    await line(page).pressSequentially("kafka-topics.sh --li");
    await page.getByRole("option", { name: /^--list/ }).tap();
    await page.getByRole("button", { name: "Run" }).tap();
    assert.match(await answer(page, "--list"), /^orders$/m);
    const [top, panel, bar] = await Promise.all([page.locator(".topbar"), drawer(page), page.locator(".bottom")].map((it) => it.boundingBox()));
    assert.deepEqual([panel.y, panel.y + panel.height, bar.y + bar.height], [top.height, bar.y, 844]);
    const width = await page.evaluate(() => document.documentElement.scrollWidth);
    assert.equal(width, 390);
    await page.getByRole("button", { name: "Close the drawer" }).tap();
    await page.locator("canvas[role=listbox]").waitFor();
  }, phone));

test("a heredoc and a continued line can be typed one line at a time", () =>
  withPage(async (page) => {
    for (const text of ["grep \\", "ell <<END", "hello", "bye"]) await type(page, text);
    await page.locator(".unfinished", { hasText: "bye" }).waitFor();
    await type(page, "END");
    assert.equal((await answer(page, "grep")).trim(), "hello");
  }, wide));
