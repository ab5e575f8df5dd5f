// The pages around the lessons: the home page, stored progress, summaries, and assessments.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { fullTier, withPage } from "./harness.mjs";
import { goTo, makeMoves, skipRun } from "./terrarium.mjs";

const button = (page, name) => page.getByRole("button", { name });
const link = (page, name) => page.getByRole("link", { name });
const file = (path) => readFileSync(new URL(`../../${path}`, import.meta.url), "utf8");

test("the home page shows a frame until the engine has loaded, and then plays a failover", () =>
  withPage(
    async (page) => {
      let release;
      const released = new Promise((resolve) => (release = resolve));
      await page.route(/engine_bg/, (route) => released.then(() => route.continue()));
      await page.reload();
      await page.locator(".hero .first-frame svg:visible").waitFor();
      await button(page, "Crash the leader").click();
      await page.getByText("Loading the simulator…").waitFor();
      release();
      await page.getByText("Broker 1 crashed.").waitFor();
      assert.equal(await page.locator(".first-frame").count(), 0);
      await page.getByText(/Broker 2 took over, and no order was lost/).waitFor({ timeout: 90_000 });
      await button(page, "Find out why").click();
      await page.locator(".lesson[data-state=run]").waitFor();
      await skipRun(page);
      await page.getByRole("radio").first().click();
      await button(page, "See why").click();
      await page.getByRole("heading", { name: "Why it happened" }).waitFor();
      assert.equal(await page.locator(".verdict", { hasText: "You predicted" }).count(), 0, "there was no prediction to judge");
    },
    { front: true },
  ));

test("progress from the first release still counts, and a merged lesson's link opens its replacement", () =>
  withPage(
    async (page) => {
      await page.evaluate((text) => localStorage.setItem("terrarium-course /", text), file("tests/released/progress-1.json"));
      await page.reload();
      await page.locator(".modules li", { hasText: /^2 What if no consumer.*Solved$/ }).waitFor();
      await link(page, "Hand in my results").click();
      const code = await page.locator(".hand-in code").innerText();
      await goTo(page, "Teach");
      await page.getByLabel("Paste result codes here").fill(code);
      await button(page, "Add codes").click();
      const [download] = await Promise.all([page.waitForEvent("download"), button(page, "Save as CSV").click()]);
      const [heads, row] = readFileSync(await download.path(), "utf8").replaceAll('"', "").split("\r\n");
      assert.equal(heads.match(/\(prediction\)/g).length, 3);
      assert.match(row, /,billing will read it late,yes,,yes,It goes back, too,no,,no,Earlier version: They fail,no,,no,KT1-[\w-]+$/);
      await goTo(page, "Learn");
      await link(page, "Summary").first().click();
      await page.locator(".results li", { hasText: /^What if no consumer.*Correct · Challenge solved$/ }).waitFor();
      await page.goto(new URL("lesson-1.4.html", page.url()).href);
      await page.locator(".crumb", { hasText: "Records and topics · Lesson 3 of 5" }).waitFor();
    },
    { front: true },
  ));

/** Answers the open question with the option at a position in its file. */
async function answer(page, id, position) {
  await button(page, "See the question").click();
  const reason = [...file(`www/lessons/${id}.lesson`).matchAll(/^option .*--reason "([^"]*)"/gm)][position][1];
  await page.getByRole("radio", { name: reason.replaceAll("`", "") }).click();
  assert.equal(await page.locator(".verdict").count(), 0);
  await button(page, "Submit answer").click();
}

test("the final assessment holds its feedback until the end, survives a reload, and changes on a retake", () =>
  withPage(
    async (page) => {
      const question = (n) => page.getByText(`Question ${n} of 11`).waitFor();
      await page.evaluate(() => localStorage.setItem("terrarium-exam-salt /", "0"));
      await page.reload();
      await link(page, "Take the final assessment").click();
      await link(page, "Start the assessment").click();
      await button(page, "See the question").waitFor();
      const firstSetup = await page.locator(".lesson-body").innerText();
      for (const [index, id] of [21, 11, 13, 14, 16, 17, 7, 8, 15, 10].entries()) {
        const n = index + 1;
        await question(n);
        if (n === 5) await page.reload();
        await answer(page, `final-${id}`, 0);
        if (n < 9) continue;
        await makeMoves(page, await page.locator(".offer").first().innerText());
        assert.equal(await page.locator(".verdict, .goals, .helps button").count(), 0);
        await button(page, "Submit my fix").click();
      }
      await question(11);
      await button(page, "See the question").click();
      for (const [field, index] of [2, 1, 2, 1, 2, 3].entries()) await page.locator(".design select").nth(field).selectOption({ index });
      await button(page, "Submit and run").click();
      await skipRun(page);
      assert.equal(await page.locator(".goals .done").count(), 6);
      await link(page, "Back to the assessment").click();
      const points = (await page.locator(".results small").allInnerTexts()).map((text) => Number.parseInt(text, 10));
      assert.deepEqual([points.length, points.at(-1)], [11, 6]);
      await page.getByText(`You earned ${points.reduce((sum, n) => sum + n)} of 20 points`).waitFor();
      await page.locator(".checklist > p").first().waitFor();
      assert.equal((await page.pdf({ format: "Letter" })).toString("latin1").match(/\/Type\s*\/Page\b/g).length, 1);
      await link(page, "Replay").first().click();
      await skipRun(page);
      await page.locator(points[0] === 1 ? ".verdict.right" : ".verdict.wrong").waitFor();
      await link(page, "Back to the assessment").click();
      await page.goto(new URL("?course", page.url()).href);
      await link(page, `${points.reduce((sum, n) => sum + n)} of 20 points`).click();
      await button(page, "Retake with different settings").click();
      await button(page, "See the question").waitFor();
      assert.notEqual(await page.locator(".lesson-body").innerText(), firstSetup);
    },
    { front: true, viewport: { width: 1280, height: 720 } },
  ));

test("the home page and the sandbox link to the manual", () =>
  withPage(async (page) => {
    await page.getByRole("link", { name: "Manual" }).click();
    await page.getByRole("main").getByRole("link", { name: /first ten minutes/i }).first().click();
    await page.getByRole("heading", { name: "Your first ten minutes" }).waitFor();
    await page.goto(new URL("../../?sandbox", page.url()).href);
    await button(page, "Help").click();
    assert.equal(await page.getByRole("link", { name: "Manual" }).getAttribute("href"), "manual/index.html");
  }, { front: true }));

fullTier("a fix that isn't a prepared move gets time to work before it's graded", () =>
  withPage(
    async (page) => {
      // An attempt that an older version stored continues with that version's questions.
      const answers = [1, 2, 3, 4, 5, 6, 7, 8].map((n) => ({ id: `final-${n}`, picks: [0], points: 0 }));
      await page.evaluate((exam) => localStorage.setItem("terrarium-exams /", JSON.stringify([exam])), { kind: "Final", attempt: 0, answers });
      await page.goto(new URL("?exam=final", page.url()).href);
      await link(page, "Continue with question 9").click();
      await page.getByText("Question 9 of 11").waitFor();
      await answer(page, "final-9", 0);
      // Together, these fix every variant of the incident.
      const fixes = ["start all", "restart consumer analytics --group other", "restart consumer fares1 --work 10ms"];
      await button(page, "Submit my fix").waitFor();
      for (const fix of fixes) {
        await page.locator("#line").fill(fix);
        await page.keyboard.press("Enter");
      }
      await button(page, "Submit my fix").click();
      await page.getByText("Question 10 of 11").waitFor();
      assert.match(await page.evaluate(() => Object.values(localStorage).join()), /"final-9"[^}]*"points":[23]/);
    },
    { front: true },
  ));
