// Detours, what-ifs, branches, and reloads all lead back to where the user was.

import assert from "node:assert/strict";
import { test } from "node:test";
import { becomes, fullTier, withPage } from "./harness.mjs";
import { goTo, makeMoves, openBranchMenu, opened, openEpisodeList, pausedAfter, showMore, shown, SOLVES_1_1, state, toExplanation, until, useTool } from "./terrarium.mjs";

const still = { viewport: { width: 1280, height: 720 }, reducedMotion: "reduce", detail: "Simple" };
const button = (page, name) => page.getByRole("button", { name, exact: true });
const advance = (page, seconds) => page.evaluate((span) => window.terrarium.advance(span), seconds);
const down = (it) => it.scene.brokers.filter(({ process }) => process === "down").map(({ id }) => id);

/** Everything that tells the user where they are. */
async function place(page) {
  await page.locator(".glass [role=option][id]").first().waitFor({ state: "attached" });
  await shown(page);
  const texts = await page.locator("[role=timer], .story p, .caption, .slide, .headline, .lesson-body, .detour p").allTextContents();
  return [new URL(page.url()).search, ...texts];
}

async function inDetour(page) {
  await page.getByRole("region", { name: "Detour" }).waitFor();
  return opened(page);
}

/** Presses PageDown until the run is at this step. */
async function turnTo(page, step) {
  for (let turns = 0; (await page.locator(`[aria-valuetext^="Step ${step} of"]`).count()) === 0; turns += 1) {
    assert.ok(turns < 8, `never reached step ${step}`);
    const before = String(await place(page));
    await page.keyboard.press("PageDown");
    await becomes(async () => String(await place(page)) === before, false);
  }
  await page.waitForTimeout(500);
  return place(page);
}

test("the button, Escape, and Back all return from a lesson's detour, which survives a reload and can be kept", () =>
  withPage(async (page) => {
    await page.getByRole("radio").nth(1).click();
    await page.locator(".lesson-foot .primary").click();
    const before = await turnTo(page, 2);
    const time = await page.getByRole("timer").textContent();
    for (const leave of [() => page.keyboard.press("Escape"), () => page.goBack(), () => button(page, "Back to the lesson").click()]) {
      await useTool(page, "Try it here");
      const copy = await inDetour(page);
      assert.deepEqual([`${copy.time.toFixed(2)} s`, down(copy), copy.scene.brokers.length], [time, [1], 3]);
      await page.keyboard.press("b");
      await until(page, (it) => it.scene.brokers.length === 4);
      await page.evaluate(() => window.terrarium.save());
      await leave();
      await becomes(() => place(page), before);
    }
    await button(page, "Reopen it").click();
    await inDetour(page);
    await page.reload();
    assert.equal((await inDetour(page)).scene.brokers.length, 4);
    await button(page, "Detour").click();
    await button(page, "Keep as a session").click();
    await page.getByText(/Saved “Detour from .?What happens to writes when a broker crashes.*” with your sessions/).waitFor();
    await page.keyboard.press("Escape");
    await becomes(() => place(page), before);

    await goTo(page, "Sandbox");
    await page.locator(".session-name", { hasText: "First light" }).click();
    await button(page, /Open Detour from .?What happens to writes/).click();
    await until(page, (it) => it.scene.brokers.length === 4);
  }, { ...still, path: "?lesson=6.1&step=bet" }));

test("the lesson's crash doesn't happen in a branch that starts before it", () =>
  withPage(async (page) => {
    await page.getByRole("radio").nth(1).click();
    await page.locator(".lesson-foot .primary").click();
    await turnTo(page, 2);
    await useTool(page, "Try it here");
    assert.deepEqual(down(await inDetour(page)), [1]);

    await page.evaluate(() => window.terrarium.seek(9));
    await page.evaluate(() => window.terrarium.command("crash broker 3", true));
    await advance(page, 5);
    assert.deepEqual(down(await state(page)), [3]);
  }, { ...still, path: "?lesson=6.1&step=bet" }));

test("a detour that another one replaces can be brought back, even from a presented challenge", () =>
  withPage(async (page) => {
    const addConsumers = async (count) => {
      for (let added = 1; added <= count; added += 1) {
        await page.keyboard.press("c");
        await page.waitForFunction((total) => window.terrarium.state().scene.consumers.length === total, consumers + added);
      }
      await page.evaluate(() => window.terrarium.save());
    };
    const tryItHere = async () => {
      await button(page, "Try it here").click();
      return inDetour(page);
    };
    await toExplanation(page);
    await page.locator(".lesson-foot .primary").click();
    await page.keyboard.press("f");
    await page.locator("main.hall").waitFor();
    const before = await place(page);
    const consumers = (await tryItHere()).scene.consumers.length;
    await page.keyboard.press("Escape");
    await becomes(() => place(page), before);

    await tryItHere();
    assert.equal(await button(page, "Undo").count(), 0, "an unchanged detour isn't worth a notice");
    await addConsumers(2);
    await page.keyboard.press("Escape");
    await becomes(() => place(page), before);

    await tryItHere();
    await addConsumers(1);
    for (const added of [2, 1]) {
      await page.locator(".toast", { hasText: "This detour replaced your previous one." }).getByRole("button", { name: "Undo" }).click();
      await page.waitForFunction((total) => window.terrarium.state()?.scene.consumers.length === total, consumers + added);
    }
    await page.reload();
    assert.equal((await inDetour(page)).scene.consumers.length, consumers + 1);
  }, { ...still, path: "?lesson=1.1" }));

test("a question during a presented lesson keeps its step and its hand counts, and so does a reload", () =>
  withPage(async (page) => {
    await button(page, "Count hands").click();
    await page.getByLabel("Hands for A").fill("7");
    await page.keyboard.press("Enter");
    const before = await turnTo(page, 3);
    const effects = {
      c: () => page.waitForFunction(() => window.terrarium.state().scene.consumers.some(({ delivered }) => delivered === 0)),
      w: () => page.getByRole("dialog", { name: "What if…?" }).getByRole("button", { name: "Cancel" }).click(),
      "/": () => page.locator("#line:focus").waitFor(),
    };
    for (const [key, effect] of Object.entries(effects)) {
      await page.keyboard.press(key);
      await inDetour(page);
      await effect();
      await button(page, "Back to the presentation").click();
      await becomes(() => place(page), before);
    }
    await page.reload();
    await becomes(() => place(page), before);
    await becomes(async () => {
      await page.keyboard.press("PageDown");
      await shown(page);
      return page.locator(".hands").getByText(/^A.*: 7 \(100%\)$/).count();
    }, 1);
  }, { ...still, path: "?lesson=3.3&step=bet&present" }));

fullTier("a what-if or a crash during a presented scenario leaves the rest of it intact", () =>
  withPage(async (page) => {
    const before = await turnTo(page, 3);
    for (const leave of [() => page.keyboard.press("Escape"), () => page.goBack()]) {
      await button(page, "What if acks=1?").click();
      await page.getByRole("heading", { name: /^In this run/ }).waitFor();
      await leave();
      await becomes(() => place(page), before);
      assert.deepEqual(down(await state(page)), [1]);
    }

    await button(page, "Crash a leader").click();
    await inDetour(page);
    await advance(page, 60);
    assert.ok(down(await state(page)).includes(1), "the script doesn't restart broker 1 in the copy");
    await page.keyboard.press("Escape");
    await becomes(() => place(page), before);
    await page.reload();
    await becomes(() => place(page), before);
    await turnTo(page, 4);
  }, { ...still, path: "?lesson=leader-crash&playlist=leader-crash,1.1&present" }));

test("a change to a playlist's scenario is announced, can stop the script, and survives a reload", () =>
  withPage(async (page) => {
    await turnTo(page, 2);
    await page.keyboard.press("b");
    const warning = page.getByText("The scenario’s remaining faults and restarts will still happen.");
    await openBranchMenu(page);
    await warning.waitFor();
    await page.evaluate(() => window.terrarium.save());
    await page.reload();
    await openBranchMenu(page);
    await warning.waitFor();
    await button(page, "Stop the scenario").click();
    await (await openBranchMenu(page)).getByText("It split from main").waitFor();
    await page.keyboard.press("Escape");
    await advance(page, 60);
    assert.equal(await page.evaluate(() => window.terrarium.save()), true);
    await page.reload();
    const after = await opened(page);
    assert.deepEqual([after.scene.brokers.length, down(after)], [4, [1]]);
    await button(page, "Branch: what if").waitFor();
    await useTool(page, "Reset");
    await until(page, (it) => it.branches.length === 1);
    await button(page, "Undo").click();
    await until(page, (it) => it.scene.brokers.length === 4);
    await button(await openBranchMenu(page), "Back to main").click();
    await until(page, (it) => it.branch === "main" && it.scene.brokers.length === 3);

    // The class gets the scenario's steps, whichever branch its teacher left open.
    await page.evaluate(() => window.terrarium.openBranch("what if").then(window.terrarium.save));
    await page.goto(new URL("?playlist=leader-crash,1.1&present", page.url()).href);
    await button(page, "Start").click();
    await button(page, "Next slide").click();
    await page.locator(".next-step").waitFor();
    await becomes(async () => down(await state(page)), []);
    await turnTo(page, 2);
  }, { ...still, path: "?lesson=leader-crash&playlist=leader-crash,1.1" }));

test("a what-if in the sandbox returns to main at the same time, even after a reload", () =>
  withPage(async (page) => {
    await pausedAfter(page, 2);
    await page.evaluate(() => window.terrarium.command("crash broker 2"));
    const { time, traceHash } = await pausedAfter(page, 5);
    await openEpisodeList(page);
    await button(page, "Try another change").click();
    await page.getByLabel("New value").fill("3");
    await button(page, "Run and compare").click();
    await page.getByRole("heading", { name: /^In this run/ }).waitFor();
    await page.evaluate(() => window.terrarium.save());
    await page.reload();
    await button(page, "Back to the sandbox").click();
    const after = await state(page);
    assert.deepEqual([after.branch, after.branches.length, after.time, after.traceHash], ["main", 2, time, traceHash]);
  }, still));

test("a challenge resumes with its moves, and without the sandbox's zoom", () =>
  withPage(async (page) => {
    await toExplanation(page);
    await button(page, "Start the challenge").click();
    await makeMoves(page, ...SOLVES_1_1.slice(0, 2));
    const visit = (name) => page.locator(".steps").getByRole("button", { name }).click();
    await visit("Explain");
    await page.reload();
    await page.getByRole("heading", { name: "Why it happened" }).waitFor();
    await visit("Challenge");
    await page.locator(".goals .done").nth(1).waitFor();
    await goTo(page, "Sandbox");
    await opened(page);
    await button(page, "Zoom in").click();
    await goTo(page, "Learn");
    await page.getByRole("link", { name: "Continue with “What if no consumer is running?”" }).first().click();
    await makeMoves(page, SOLVES_1_1[2]);
    await page.locator(".verdict").getByText("Solved!").waitFor();
    assert.equal(await page.getByRole("group", { name: "Zoom" }).count(), 0);
  }, { ...still, path: "?lesson=1.1" }));

fullTier("a reload repeats a challenge's typed commands at their times, except for one that was undone", () =>
  withPage(async (page) => {
    const commands = () => page.locator(".typed .cmd:not(.now)").allTextContents();
    const type = async (line) => {
      await page.locator("#line").fill(line);
      await page.keyboard.press("Enter");
      await page.waitForTimeout(500);
      await button(page, "Pause").click();
    };
    await makeMoves(page, SOLVES_1_1[0]);
    await showMore(page);
    await type("send checkout key=bob value=tea");
    const kept = await commands();
    await shown(page);
    const time = await page.getByRole("timer").textContent();
    await type("crash producer checkout");
    await page.keyboard.press("Control+z");
    await becomes(commands, kept);
    await page.getByRole("timer").filter({ hasText: time }).waitFor();
    await page.waitForTimeout(1_000);
    // The second reload checks that repeating the commands logs them again.
    for (let reloads = 0; reloads < 2; reloads += 1) {
      await page.reload();
      await page.getByRole("timer").filter({ hasText: time }).waitFor();
      await showMore(page);
      await becomes(commands, kept);
    }
    await makeMoves(page, SOLVES_1_1[2]);
    await page.locator(".verdict").getByText("Solved!").waitFor();
  }, { ...still, path: "?lesson=1.1&step=task" }));

fullTier("a challenge keeps a half-typed command, and has its terminal and Start over when it's presented", () =>
  withPage(async (page) => {
    await makeMoves(page, SOLVES_1_1[0]);
    await showMore(page);
    await page.locator("#line").fill("send checkout");
    await page.setViewportSize({ width: 390, height: 664 });
    await page.locator(".stage-turn").waitFor();
    await page.setViewportSize(still.viewport);
    await becomes(() => page.locator("#line").inputValue(), "send checkout");
    await useTool(page, "Present");
    await page.locator(".hall").waitFor();
    await page.keyboard.press("/");
    await page.locator(".hall #line").waitFor();
    await button(page, "Start over").click();
    await becomes(() => page.locator(".typed .cmd:not(.now)").count(), 0);
  }, { ...still, path: "?lesson=1.1&step=task" }));

fullTier("a detour shows the internal topic that its lesson is about", () =>
  withPage(async (page) => {
    await useTool(page, "Try it here");
    await inDetour(page);
    await page.reload();
    await page.locator(".frame .glass [role=option]", { hasText: "__consumer_offsets-0" }).first().waitFor({ state: "attached" });
  }, { ...still, path: "?lesson=3.6" }));

test("a draft's detour has the draft's cluster, and replacing its commands can be undone", () =>
  withPage(async (page) => {
    await page.locator(".session-name", { hasText: "The leader dies" }).click();
    await button(page, "Turn into a lesson").click();
    const commands = () => page.locator(".done-list ol").innerText();
    const before = await commands();
    await useTool(page, "Try it here");
    assert.deepEqual(down(await inDetour(page)), [1], "the draft's run starts with the restart");
    await page.evaluate(() => window.terrarium.command("pause broker 3"));
    await advance(page, 3);
    await button(page, "Use in the lesson").click();
    await page.locator(".toast").waitFor();
    await button(page, "Source").click();
    const source = await page.getByLabel("Lesson source").inputValue();
    assert.match(source, /^pause broker 3$/m);
    assert.doesNotMatch(source, /^(start|cancel) /m);
    await page.locator(".toast").getByRole("button", { name: "Undo" }).click();
    await becomes(async () => /^start /m.test(await page.getByLabel("Lesson source").inputValue()), true);
    await page.locator(".steps button").first().click();
    await page.reload();
    assert.equal(await commands(), before);
  }, { ...still, path: "?scenario=leader-crash" }));

test("a link to another tab's detour opens the view itself, and a diagnosis offers no detour", () =>
  withPage(async (page) => {
    await page.locator(".lesson-stage canvas").waitFor();
    assert.doesNotMatch(page.url(), /detour/);
    assert.equal(await button(page, "Try it here").count(), 0);
  }, { ...still, path: "?lesson=sick-3&detour" }));

test("a half-typed script survives its dialog, and removing a lesson can be undone", () =>
  withPage(async (page) => {
    await button(page, "Open a script").click();
    await page.getByLabel("Script", { exact: true }).fill("cluster --brok");
    await page.keyboard.press("Escape");
    await useTool(page, "Clusters");
    await button(page, "Open a script").click();
    await becomes(() => page.getByLabel("Script", { exact: true }).inputValue(), "cluster --brok");
    await page.keyboard.press("Escape");

    await page.locator(".session-name").click();
    await button(page, "Turn into a lesson").click();
    await page.waitForURL(/make=/);
    await goTo(page, "Learn");
    await button(page, "Remove First light").click();
    await button(page, "Edit First light").waitFor({ state: "detached" });
    await button(page, "Undo").click();
    await page.reload();
    await button(page, "Edit First light").waitFor();
  }, { ...still, path: "?sandbox&dialog=cluster" }));
