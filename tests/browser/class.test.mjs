// Tests a teacher's path: prepare a class, write a lesson, present it, and collect the results.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { becomes, fullTier, withPage } from "./harness.mjs";
import { goTo, paste, shown, skipRun, useTool } from "./terrarium.mjs";

const laptop = { viewport: { width: 1280, height: 720 }, reducedMotion: "reduce", detail: null };
const phone = { viewport: { width: 390, height: 664 }, reducedMotion: "reduce", hasTouch: true };

const button = (page, name) => page.getByRole("button", { name, exact: true });
const heading = (page, name) => page.getByRole("heading", { name }).first().waitFor({ timeout: 60_000 });
const linkOf = (page) => page.getByLabel("Playlist link").inputValue();
const titles = (page) => page.locator(".t-item b").allInnerTexts();
const isTooWide = (page) => page.evaluate(() => document.documentElement.scrollWidth > innerWidth);

/** Clicks a button and returns the file that it downloads. */
async function downloaded(page, name) {
  const [download] = await Promise.all([page.waitForEvent("download"), button(page, name).click()]);
  return readFile(await download.path());
}

/** Runs `use` in another browser profile, on a phone. */
async function onPhone(page, link, use) {
  const context = await page.context().browser().newContext(phone);
  try {
    const student = await context.newPage();
    await student.goto(link);
    return await use(student);
  } finally {
    await context.close();
  }
}

/** Takes the open lesson as far as its explanation, and follows the link to what's next. */
async function take(page, option, confidence) {
  await button(page, "Make a prediction").click({ timeout: 60_000 });
  await page.getByRole("radio", { name: option }).click();
  await button(page, confidence).click();
  await page.locator(".lesson-foot .primary").click();
  await skipRun(page);
  await page.getByRole("radio").first().click();
  await button(page, "See why").click();
  await page.getByRole("link", { name: /^Next: / }).click();
}

/** Presses a key until something is on screen. */
async function pressUntil(page, key, locator) {
  for (let presses = 0; presses < 40 && (await locator.count()) === 0; presses += 1) {
    await page.keyboard.press(key);
    await shown(page);
  }
  await locator.waitFor();
}

/** Writes the lesson about a busy consumer, starting on the page for teachers. */
async function writeLesson(page) {
  const sheet = (name) => page.locator(".steps").getByRole("button", { name }).click();
  const write = (label, text, nth = 0) => page.getByLabel(label).nth(nth).fill(text);
  await button(page, "+ Write your own lesson").click();
  await page.getByRole("button", { name: /^A consumer group/ }).click();
  await page.getByLabel("Add an event to the run").selectOption("Keep shipping1 busy for 30 seconds");
  await write("Title, as a question", "What if a consumer is <b>busy</b>?");
  await button(page, "Choose the cast yourself").click();
  await button(page, "+ coordinator").click();

  await button(page, "Share").click();
  await page.getByText("This lesson fails its check").waitFor({ timeout: 60_000 });
  assert.equal(await page.getByLabel("Link", { exact: true }).isVisible(), false, "the link is behind the warning");
  await button(page, "Close").click();

  await sheet("Predict");
  await write("Prediction question", "`shipping1` is busy for 30 seconds. What happens to it?");
  const answers = [["Nothing, it keeps its partition", "It still sends heartbeats."], ["It gets kicked out of the group", "It isn’t polling."]];
  for (const [n, [answer, reason]] of answers.entries()) {
    await write("Answer text", answer, n);
    await write("Why a learner might choose it", reason, n);
  }
  await page.locator("optgroup[label^=True] option", { hasText: "shipping1 left the group" }).first().waitFor({ state: "attached" });
  await button(page, "Mark as the right answer").nth(1).click();
  await becomes(() => page.getByLabel("Correct if").nth(1).locator(":checked").innerText(), "shipping1 left the group parcels");
  await write("Feedback for learners who choose it", "Heartbeats aren’t enough. It has to poll, too.");
  await sheet("Run");
  await write("Button label", "Keep `shipping1` busy");
  await write("What to watch", "`shipping1` stops polling");
  for (const when of ["shipping1 left the group parcels", "shipping2 owns every partition"]) {
    await page.getByLabel("Add a step that pauses when").selectOption(when);
  }
  await page.getByLabel("Step title").nth(1).waitFor();
  await sheet("Result");
  await write("Question after the run", "What happened to `shipping1`?");
  await page.getByText("Learners choose from the answers on the Predict tab again").waitFor();
  await write("Result, as a sentence", "`shipping1` left the group after 10 seconds.");
  await button(page, "Check").click();
  await page.getByText("All checks passed").waitFor({ timeout: 120_000 });
  await button(page, "Add to playlist").click();
}

fullTier("a teacher prepares a class with their own lesson, presents it, and collects results from three phones", () =>
  withPage(
    async (page) => {
      await button(page, "Prepare a class").click();
      await page.getByRole("checkbox", { name: /What if no consumer is running/ }).check();
      await page.getByLabel("Class title").fill("Tuesday <i>class</i>");
      await page.getByLabel("Include each lesson’s challenge").uncheck();
      await writeLesson(page);
      await page.getByRole("button", { name: /^Move “What if a consumer is/ }).press("ArrowUp");
      assert.deepEqual(await titles(page), ["What if a consumer is <b>busy</b>?", "What if no consumer is running?"]);
      assert.equal(await page.getByText("hasn’t passed its check").count(), 0);
      await page.getByRole("img", { name: "QR code for the playlist" }).waitFor();
      await page.getByText("This QR code may be too dense to scan from a projector.").waitFor();
      await button(page, "Save as a file").waitFor();
      const link = await linkOf(page);

      await button(page, "Present").click();
      await heading(page, "Tuesday <i>class</i>");
      await page.getByText("Phones can’t open QR codes from this page").waitFor();
      await page.keyboard.press("PageDown");
      await heading(page, "What if a consumer is <b>busy</b>?");
      await page.keyboard.press("q");
      await page.locator(".code-overlay .qr").waitFor();
      await page.keyboard.press("q");
      await pressUntil(page, "PageDown", page.locator(".slide.bet"));
      await shown(page);
      const atQuestion = await page.getByRole("timer").innerText();
      await page.keyboard.press("h");
      await page.getByLabel("Hands for A").fill("9");
      await page.getByLabel("Hands for B").fill("3");
      await page.keyboard.press("Enter");
      await becomes(() => page.locator(".hands div").allInnerTexts(), ["A: 9 (75%)", "B: 3 (25%)"]);
      await pressUntil(page, "PageDown", page.locator(".slide.why"));
      assert.equal(await page.locator(".hands .right").innerText(), "B ✓: 3 (25%)");
      assert.notEqual(await page.getByRole("timer").innerText(), atQuestion);
      await pressUntil(page, "PageUp", page.locator(".slide.bet"));
      await becomes(() => page.getByRole("timer").innerText(), atQuestion);
      assert.equal(await page.locator(".hands .right").count(), 0, "the outcome is hidden again");
      await pressUntil(page, "PageDown", page.locator(".slide.why"));
      await pressUntil(page, "PageDown", page.locator("main.hall:not(:has(.slide.why))"));
      await heading(page, "What if no consumer is running?");
      await pressUntil(page, "PageDown", page.getByRole("heading", { name: "Hand in your results" }));
      await page.keyboard.press("PageUp");
      await heading(page, "order waited on the broker");
      assert.match(await page.locator(".reason small").innerText(), /^(\d+) of \1$/, "going back lands on the last reason");
      await pressUntil(page, "PageUp", page.locator(".slide.set-up small", { hasText: /^1 of/ }));
      await page.keyboard.press("PageUp");
      await heading(page, "left the group after 10 seconds");
      await page.keyboard.press("PageDown");
      await heading(page, "What if no consumer is running?");
      await pressUntil(page, "PageDown", page.getByRole("heading", { name: "Hand in your results" }));
      await page.keyboard.press("Escape");
      await goTo(page, "Teach");

      const codes = [];
      const students = [["Jörg <u>M</u>", /Nothing/, "Certain"], ["=1+1", /Nothing/, "Guessing"], ["", /kicked out/, "Fairly sure"]];
      for (const [name, option, confidence] of students) {
        await onPhone(page, link, async (student) => {
          await student.getByRole("link", { name: "Start", exact: true }).click();
          await take(student, option, confidence);
          await take(student, /read it late/, "Certain");
          await heading(student, "Playlist complete");
          await student.getByLabel("Your name").fill(name);
          await shown(student);
          assert.equal(await isTooWide(student), false);
          codes.push(await student.locator(".hand-in code").innerText());
        });
      }

      await page.getByLabel("Paste result codes here").focus();
      await paste(page, `10:01 Jörg: done! ${codes[0]}\n10:02 ${codes[1]}, sorry\n${codes[0]}\n10:04 Kim: ${codes[2].slice(0, -3)}`);
      await page.getByText("Added 2 results. Skipped 1 duplicate.").waitFor();
      await page.getByText(/The code on line 4 .* is incomplete or damaged/).waitFor();
      await page.goto(new URL(`?teach#results=${codes[2]}`, page.url()).href);
      await page.getByText("Added 1 result.").waitFor();
      await page.reload();
      await page.getByText("“What if a consumer is <b>busy</b>?” needs another look: only 1 of 3 predicted it correctly.").waitFor();
      assert.deepEqual((await page.locator(".t-lessons td").allInnerTexts()).slice(1, 3), ["Nothing, it keeps its partition", "1"]);
      assert.deepEqual(await page.locator("[data-label='Challenge solved']").allInnerTexts(), ["No challenge", "0 of 3"]);
      await page.getByText("Each student’s results and confidence").click();
      assert.match(await page.locator(".t-students tbody tr").first().innerText(), /^Jörg <u>M<\/u>\s+Wrong\s+Certain\s+Right\s+Certain$/);
      const csv = await downloaded(page, "Save as CSV");
      assert.deepEqual([...csv.subarray(0, 3)], [0xef, 0xbb, 0xbf], "Excel reads UTF-8");
      const rows = csv.toString().trim().split("\r\n");
      assert.equal(rows[2], `"'=1+1","","2","1","0","A","no","no","B","yes","no","Guessing","Certain"`);
      assert.match(rows[3], /^"Anonymous [0-9A-F]{4}",/);
    },
    { ...laptop, front: true },
  ));

test("the ready-made classes have their lengths, and old results files still load", () =>
  withPage(
    async (page) => {
      for (const [name, minutes] of [["20-minute demo", 20], ["Consumer groups, 45 min", 45], ["Replication, 90 min", 90]]) {
        await button(page, name).click();
        assert.match(await page.locator("#t-total").innerText(), new RegExp(` · ${minutes} min$`));
      }
      await button(page, "Undo").click();
      assert.equal(await page.getByLabel("Class title").inputValue(), "Consumer groups");

      await page.getByLabel("Public address").fill("localhost:8080");
      await button(page, "Use it").click();
      await page.getByText("Phones can’t reach that address either.").waitFor();
      await page.getByLabel("Public address").fill("kafka.example/course");
      await button(page, "Use it").click();
      assert.equal(await linkOf(page), "https://kafka.example/course/?playlist=8:1.5,3.1,3.2,3.3,3.4,group-cooperative,3.5,3.7&title=Consumer+groups");
      assert.match(await page.getByLabel("Embed code").innerText(), /src="https:\/\/kafka\.example\/course\/\?embed&amp;playlist=8:1\.5,/);

      const link = await linkOf(page);
      await button(page, "Remove all").click();
      await paste(page, link);
      assert.deepEqual([await linkOf(page), (await titles(page)).length], [link, 8], "a pasted link becomes the playlist");

      await button(page, "Remove all").click();
      const saved = "Kafka Terrarium results 1\nlearner 5f0c2a9be1d3\nname Jörg Müller\nsaved 2026-03-04T10:15:00Z\n" +
        "lesson 1.1 B wrong task\nlesson 1.2 - right\nend 35e38ef8\n";
      const files = [["jörg.txt", saved], ["photo.png", "\x89PNG"]].map(([name, text]) => ({ name, mimeType: "text/plain", buffer: Buffer.from(text) }));
      await page.getByLabel("Choose files").setInputFiles(files);
      await page.getByText("“photo.png” isn’t a Kafka Terrarium results file.").waitFor();
      await page.reload();
      await page.getByText("1 student, saved in this browser").waitFor();
      await page.setViewportSize(phone.viewport);
      assert.equal(await isTooWide(page), false);
    },
    { ...laptop, path: "?class" },
  ));

test("a new cluster that starts from a playlist's scenario opens in the sandbox, and survives a reload", () =>
  withPage(
    async (page) => {
      await page.locator(".session-name", { hasText: "The leader dies" }).waitFor();
      await useTool(page, "Clusters");
      await page.locator(".dialog .scenario", { hasText: "An order is written twice" }).click();
      const title = page.locator(".session-name", { hasText: "An order is written twice" });
      await title.waitFor();
      assert.equal(await page.locator(".playlist-bar").count(), 0);
      await page.evaluate(() => window.terrarium.save());
      await page.reload();
      await title.waitFor();
    },
    { path: "?lesson=leader-crash&playlist=leader-crash,1.1" },
  ));

test("a scenario in a playlist leaves the sandbox alone, and damaged links say so", () =>
  withPage(
    async (page) => {
      await page.getByRole("link", { name: "Start", exact: true }).click();
      await page.locator(".session-name", { hasText: "The leader dies" }).waitFor();
      await page.getByRole("link", { name: /^Next: 2 of 2/ }).click();
      await heading(page, "What if no consumer is running?");
      await page.goBack();
      await page.getByRole("link", { name: "1 of 2 · Kafka class" }).click();
      await goTo(page, "Sandbox");
      await page.locator(".session-name", { hasText: "First light" }).waitFor();

      for (const [query, message] of [
        ["?playlist=3:6.1,6.3", "This link is incomplete or damaged."],
        ["?lesson=6.1&playlist=6.1,6.77", "There’s no lesson or scenario called “6.77.”"],
        ["?playlist=1:own-4f9k2a#lessons=1AAAA", "This link is missing a lesson that your teacher wrote."],
      ]) {
        await page.goto(new URL(query, page.url()).href);
        await page.getByRole("alert").getByText(message).waitFor();
      }
      assert.equal(await page.locator(".toast").innerText(), "Cannot open the lesson: this link is incomplete or damaged. Make sure you copied all of it.");
    },
    { ...laptop, path: "?playlist=leader-crash,1.1" },
  ));

/** Stores lessons as if they had been written in this browser, and makes them the playlist. */
async function withLessons(page, texts) {
  await page.evaluate((all) => {
    const names = all.map((_, n) => `my-${n + 1}`);
    localStorage.setItem("terrarium-lessons /", JSON.stringify(all.map((text, n) => [names[n], text])));
    localStorage.setItem("terrarium-playlist /", JSON.stringify({ title: "Mine", items: names, off: [] }));
  }, texts);
  await page.reload();
  await page.locator(".t-item").first().waitFor();
}

const source = (id) => readFile(new URL(`../../www/lessons/${id}.lesson`, import.meta.url), "utf8");

fullTier("a corrected link replaces the student's copy, and a long playlist is offered as a file", () =>
  withPage(
    async (page) => {
      const text = (await source("1.1")).replace("lesson 1.1", "lesson own-4f9k2a");
      await withLessons(page, [text.replace("--if delivered(billing) = 0", "--if delivered(billing) == 0")]);
      await page.getByText("hasn’t passed its check, so it may not work for students.").waitFor();
      await onPhone(page, await linkOf(page), async (student) => {
        await student.getByRole("link", { name: "Start", exact: true }).click();
        await student.getByText("Ask its author for a corrected link").waitFor();
        await withLessons(page, [text.replace("What if no consumer is running?", "Corrected")]);
        await student.goto(await linkOf(page));
        await student.getByRole("link", { name: "Start", exact: true }).click();
        await button(student, "Make a prediction").waitFor();
        await goTo(student, "Learn");
        assert.deepEqual(await student.locator(".yours li a span").allInnerTexts(), ["Corrected"]);
      });

      await withLessons(page, await Promise.all(["1.1", "3.5", "6.1", "7.4"].map(source)));
      await page.getByText("Your own lessons make this link too long for a QR code.").waitFor();
      const file = (await downloaded(page, "Save as a file")).toString();
      await onPhone(page, "about:blank", async (student) => {
        await student.setContent(file).catch(() => {});
        await student.getByText("4 lessons").waitFor();
      });
    },
    { ...laptop, path: "?teach" },
  ));

fullTier("a playlist's handout can leave out the answers, and one question doesn't answer another", () =>
  withPage(
    async (page) => {
      await page.getByLabel("Search lessons").fill("max.poll.interval.ms");
      await page.getByRole("checkbox", { name: /^What if one order takes minutes/ }).waitFor();
      for (const id of ["4.2", "4.3", "leader-crash"]) {
        await page.getByLabel("Search lessons").fill(id);
        await page.locator(`input[value="${id}"]`).check();
      }
      await button(page, "Preview and print").click();
      await button(page, "Print").and(page.locator(":enabled")).waitFor({ timeout: 60_000 });
      const text = await page.locator("main").innerText();
      assert.match(text, /A teammate rearranged the loop[^]*The leader dies/);
      assert.doesNotMatch(text, /duplicate parcel|got two parcels/);
      await page.getByLabel("Answer key").check();
      await page.getByText("Carol ordered once and got two parcels.").waitFor();
    },
    { ...laptop, path: "?teach" },
  ));
