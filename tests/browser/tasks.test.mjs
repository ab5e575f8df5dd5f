// The open tasks, as a learner takes them. `task-solutions.mjs` and `tests/it/open_tasks.rs` test their verdicts.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { withPage } from "./harness.mjs";
import { deployCode, goTo, runTests, until } from "./terrarium.mjs";

const button = (page, name) => page.getByRole("button", { name });
const still = { detail: null, reducedMotion: "reduce" };

test("a fixed program passes its tests after a reload, and the home page shows that", () =>
  withPage(async (page) => {
    await page.getByRole("link", { name: "Next: the open task" }).click();
    await deployCode(page, readFileSync(new URL("../solutions/task-4/right-await.js", import.meta.url), "utf8"));
    await page.evaluate(() => window.terrarium.save());
    await page.reload();
    await button(page, "Go to the code").waitFor();
    assert.match(await runTests(page), /Test 3 of 3 passed/);
    assert.equal(await page.getByRole("link", { name: "Next: module 5" }).getAttribute("href"), "?lesson=5.1");
    await page.keyboard.press("Escape");
    await goTo(page, "Learn");
    await page.getByRole("link", { name: "Open task: solved" }).waitFor();
  }, { ...still, path: "?summary=4" }));

test("a failed test can be watched, and leaves the learner's cluster alone", () =>
  withPage(async (page) => {
    await button(page, "Go to the cluster").waitFor();
    const before = await page.evaluate(() => window.terrarium.state().traceHash);
    assert.match(await runTests(page), /of 3 failed/);
    await button(page, "Watch this run").click();
    await page.getByText("A failed test, with seed").waitFor();
    await until(page, (it) => it.end > it.time);
    await button(page, "Back to the task").click();
    await button(page, "Instructions").waitFor();
    assert.equal(await page.evaluate(() => window.terrarium.state().traceHash), before);
  }, { ...still, path: "?task=6" }));

test("a failed test's replay starts at the failure, and shows each of a program's groups with its name", () =>
  withPage(async (page) => {
    await deployCode(page, readFileSync(new URL("../solutions/task-3/wrong-no-disconnect.js", import.meta.url), "utf8"));
    assert.match(await runTests(page), /of 3 failed/);
    await button(page, "Watch this run").first().click();
    await until(page, (it) => it.end > it.time && it.scene.groups.length === 2);
    const { time, scene } = await page.evaluate(() => window.terrarium.state());
    assert.ok(time >= 8, `it starts at ${time} s`);
    for (const group of scene.groups) assert.ok(!JSON.stringify(group.members).includes('"kafkajs"'), JSON.stringify(group));
  }, { ...still, path: "?task=3" }));

test("the tests use the code in the editor, even if it hasn't been run", () =>
  withPage(async (page) => {
    await button(page, "Go to the code").click();
    await page.getByText("This program came with the session").waitFor();
    await page.getByRole("textbox", { name: "Code" }).fill(readFileSync(new URL("../solutions/task-4/right-await.js", import.meta.url), "utf8"));
    assert.match(await runTests(page), /Test 3 of 3 passed/);
  }, { ...still, path: "?task=4" }));
