// Tests a teacher's path: prepare a class, write a lesson, present it, and collect the results.

import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { INSECURE_HOST, becomes, fullTier, withPage } from "./harness.mjs";
import { goTo, makeMoves, paste, shown, SOLVES_1_1, toCheck, useTool } from "./terrarium.mjs";

const laptop = { viewport: { width: 1280, height: 720 }, reducedMotion: "reduce", detail: null };
const phone = { viewport: { width: 390, height: 664 }, reducedMotion: "reduce", hasTouch: true };

const button = (page, name) => page.getByRole("button", { name, exact: true });
const heading = (page, name) => page.getByRole("heading", { name }).first().waitFor({ timeout: 60_000 });
const linkOf = (page) => page.getByLabel("Playlist link").inputValue();
const titles = (page) => page.locator(".t-item b").allInnerTexts();
const classNames = (page) => page.getByLabel("Open class").locator("option").allInnerTexts();
const rowsOf = async (page, name) => (await page.getByRole("group", { name }).locator("tbody tr").allInnerTexts()).map((row) => row.trim().replace(/\s+/g, " "));
const isTooWide = (page) => page.evaluate(() => document.documentElement.scrollWidth > innerWidth);

/** Clicks a button and returns the file that it downloads. */
async function downloaded(page, name) {
  const [download] = await Promise.all([page.waitForEvent("download"), button(page, name).first().click()]);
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

/** A wrong answer to lesson 1.1's Check question, in any variant. */
const WRONG_CHECK = /When \w+ started/;

/** Takes the open lesson as far as its explanation. */
async function take(page, option, confidence, check) {
  await button(page, "Make a prediction").click({ timeout: 60_000 });
  await page.getByRole("radio", { name: option }).click();
  if (confidence) await button(page, confidence).click();
  await page.locator(".lesson-foot .primary").click();
  await toCheck(page);
  await page.getByRole("radio", { name: check }).click();
  if (page.url().includes("homework=")) {
    assert.equal(await page.locator(".verdict, .mistaken").count(), 0, "homework has no feedback before it's submitted");
    await button(page, "Submit answer").click();
    await page.getByRole("radio").first().click();
  }
  await button(page, "See why").click();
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
  await page.locator(".done-list input:focus").waitFor();
  await write("Title, as a question", "What if a consumer is <b>busy</b>?");
  await button(page, "Choose the cast yourself").click();
  await button(page, "+ coordinator").click();

  await button(page, "Share").click();
  await page.getByText("This lesson fails its check").waitFor({ timeout: 60_000 });
  assert.equal(await page.getByLabel("Link", { exact: true }).isVisible(), false, "the link is behind the warning");
  await button(page, "Close").click();

  await sheet("Predict");
  await write("Prediction question", "`shipping1` is busy for 30 seconds. What happens to it?");
  const answers = [["Nothing, it stays in the group", "It still sends heartbeats."], ["It gets kicked out of the group", "It isn’t polling."]];
  for (const [n, [answer, reason]] of answers.entries()) {
    await write("Answer text", answer, n);
    await write("Why a learner might choose it", reason, n);
  }
  await page.locator("optgroup[label^=True] option", { hasText: "shipping1 left the group" }).first().waitFor({ state: "attached" });
  const [wrong, right] = [0, 1].map((n) => page.locator("fieldset").nth(n));
  await button(wrong, "Mark as the right answer").click();
  assert.equal(await wrong.getByLabel("Correct if").inputValue(), "", "marking an answer chooses no condition");
  await button(wrong, "shipping1 stayed the whole time in the group parcels").click();
  await page.getByText("The run contradicts A, which you marked as right.").waitFor();
  await button(wrong, "Unmark it").click();
  await button(right, "shipping1 left the group parcels").click();
  await page.reload();
  await useTool(page, "Undo");
  await becomes(() => right.getByLabel("Correct if").inputValue(), "");
  await useTool(page, "Redo");
  await right.getByText("True in this run, so this is the right answer").waitFor();
  await write("Feedback for learners who choose it", "Heartbeats aren’t enough. It has to poll, too.");
  await sheet("Run");
  await write("Button label", "Keep `shipping1` busy");
  await write("What to watch", "`shipping1` stops polling");
  for (const when of ["shipping1 left the group parcels", "parcels rebalanced"]) {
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

test("a teacher prepares two classes, writes a lesson, presents it, and grades three students' homework", () =>
  withPage(
    async (page) => {
      await button(page, "Prepare a class").click();
      await button(page, "20-minute demo").click();
      await button(page, "New class").click();
      await page.getByRole("checkbox", { name: /What if no consumer is running/ }).check();
      await page.getByLabel("Class title").fill("Tuesday <i>class</i>");
      await page.getByLabel("Include each lesson’s challenge").uncheck();
      await writeLesson(page);
      await page.getByRole("button", { name: /^Move “What if a consumer is/ }).press("ArrowUp");
      assert.deepEqual(await titles(page), ["What if a consumer is <b>busy</b>?", "What if no consumer is running?"]);
      assert.equal(await page.getByText("hasn’t passed its check").count(), 0);
      await page.getByRole("img", { name: "QR code for the playlist" }).waitFor();
      const link = await linkOf(page);

      await button(page, "Present").click();
      await heading(page, "Tuesday <i>class</i>");
      await page.getByText("Phones can’t open QR codes from this page").waitFor();
      page.once("dialog", (prompt) => prompt.accept("localhost:8080"));
      await button(page, "Enter a public address").click();
      await page.locator(".local-warning [role=alert]", { hasText: "Phones can’t reach that address either." }).waitFor();
      const modules = await page.locator(".join .qr").evaluate((svg) => svg.viewBox.baseVal.width);
      assert.ok(modules <= 57, `the first code has ${modules} modules per side`);
      await page.keyboard.press("PageDown");
      await page.getByText("Scan this code to follow along").waitFor();
      await page.keyboard.press("PageDown");
      await page.locator(".slide.set-up").waitFor();
      await page.keyboard.press("q");
      await page.locator(".code-overlay .qr").waitFor();
      await page.keyboard.press("q");
      await pressUntil(page, "PageDown", page.locator(".slide.bet"));
      await shown(page);
      const atQuestion = await page.getByRole("timer").innerText();
      await page.keyboard.press("h");
      await page.locator(".hands input:focus").waitFor();
      await page.keyboard.type("9\n3\n");
      await becomes(() => page.locator(".hands div").allInnerTexts(), ["A: 9 (75%)", "B: 3 (25%)"]);
      await button(page, "Vote again").click();
      await page.locator(".hands input:focus").waitFor();
      await page.keyboard.type("6\n6\n");
      for (const leave of [() => page.keyboard.press("Escape"), () => page.goBack(), () => button(page, "Back to the presentation").click()]) {
        await button(page, "Try it here").click();
        await button(page, "Keep as a session").and(page.locator(":enabled")).waitFor();
        await leave();
        await page.locator(".slide.bet").waitFor();
      }
      await page.reload();
      await page.getByText("2nd · B: 6 (50%)").waitFor();
      await pressUntil(page, "PageDown", page.locator(".slide.why"));
      assert.deepEqual(await page.locator(".hands .right").allInnerTexts(), ["1st · B ✓: 3 (25%)", "2nd · B ✓: 6 (50%)"]);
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

      assert.match((await rowsOf(page, "Shows of hands")).join(), /A: Nothing, it stays in the group 9 6,B: .* \(right\) 3 6$/);
      await page.getByLabel("Include each lesson’s challenge").check();
      const homework = await page.getByLabel("Homework link").inputValue();
      await page.getByLabel("Homework link").dispatchEvent("copy");
      await page.getByLabel("Include each lesson’s challenge").uncheck();
      await page.getByText("since you assigned it").waitFor();
      await page.getByLabel("Include each lesson’s challenge").check();

      const codes = [];
      let inClass;
      const students = [["Jörg <u>M</u>", /Nothing/, "Certain"], ["=1+1", /Nothing/], ["Kim", /kicked out/, "Guessing"]];
      for (const [name, option, confidence] of students) {
        await onPhone(page, name === "Kim" ? link : homework, async (student) => {
          if (name === "Kim") {
            await student.getByRole("link", { name: "Start", exact: true }).click();
            await onPhone(page, student.url(), (friend) => button(friend, "Make a prediction").waitFor());
            await take(student, /Nothing/, "Certain", /Nothing/);
            await student.getByRole("link", { name: /^1 of 2/ }).click();
            inClass = await student.locator(".hand-in code").innerText();
            await student.goto(homework);
          }
          await student.getByRole("link", { name: "Start", exact: true }).click();
          await take(student, option, confidence, /kicked out/);
          await student.getByRole("link", { name: /^Next: / }).click();
          await take(student, /read it late/, "Certain", WRONG_CHECK);
          if (name === "Kim") {
            await button(student, "Start the challenge").click();
            await makeMoves(student, ...SOLVES_1_1);
            await button(student, "Continue").click();
          }
          await student.getByRole("link", { name: /^(Next: |Skip)/ }).click();
          await heading(student, "Ready to hand in");
          await student.getByLabel("Your name").fill(name);
          codes.push(await student.locator(".hand-in code").innerText());
          assert.equal(await isTooWide(student), false);
        });
      }

      await page.getByLabel("Open class").selectOption("Kafka in 20 minutes");
      await page.getByLabel("Paste result codes here").focus();
      await paste(page, `10:01 Jörg: done! ${codes[0]}\n10:02 ${codes[1]}, sorry\n${codes[0]}\n10:04 Kim: ${codes[2].slice(0, -3)}`);
      await page.getByText("Added 2 students to “Tuesday <i>class</i>”. Skipped 1 duplicate.").waitFor();
      await page.getByText(/The code on line 4 .* is incomplete or damaged/).waitFor();
      await page.goto(new URL(`?teach#results=${codes[2]}`, page.url()).href);
      await page.getByText("Added 1 student").waitFor();
      await Promise.all([page.waitForResponse(/1\.1\.lesson/), page.reload()]);
      await page.getByText("“What if no consumer is running?” needs another look: 0 of 3 passed its Check, and 1 solved its challenge.").waitFor();
      assert.match((await rowsOf(page, "Results by lesson")).join(), /Nothing, it stays in the group \(2\) 1 3 right No challenge,.* 3 missed 1 solved 2 unsolved$/);
      assert.deepEqual(await page.locator(".t-points").allInnerTexts(), ["2 of 5", "2 of 5", "4 of 5"]);
      await page.getByLabel("Include each lesson’s challenge").uncheck();
      await page.locator("[value='1.0']").check();
      assert.deepEqual(await page.locator(".t-points").allInnerTexts(), ["2 of 5", "2 of 5", "4 of 5"], "editing the class changes no points");
      assert.equal(await page.getByLabel("Homework link").count(), 0, "one class never has two different homework links");
      await button(page, "Replace the assignment and regrade").click();
      assert.deepEqual(await page.locator(".t-points").allInnerTexts(), ["2 of 6", "2 of 6", "3 of 6"]);
      await button(page, "Undo").last().click();
      await page.getByLabel("Include each lesson’s challenge").check();
      await page.locator("[value='1.0']").uncheck();
      const csv = await downloaded(page, "Save as CSV");
      assert.deepEqual([...csv.subarray(0, 3)], [0xef, 0xbb, 0xbf], "Excel reads UTF-8");
      assert.deepEqual(JSON.parse(`[${csv.toString().split("\r\n")[2]}]`), [
        ["'=1+1", "2", "5", "2", "1", "0"],
        ["Nothing, it stays in the group", "no", "", "It gets kicked out of the group", "yes", ""],
        ["billing will read it late", "yes", "Certain", "When billing started", "no", "no"],
        [codes[1]],
      ].flat());
      await paste(page, inClass);
      await button(page, "Each student’s results and confidence").click();
      assert.match((await rowsOf(page, "Results by student")).join(), /^Anonymous [0-9A-F]{4} ✗ Prediction \(Certain\) Not taken$/);

      const [results, buffer] = [await rowsOf(page, "Points by student"), await downloaded(page, "Export")];
      await onPhone(page, page.url(), async (colleague) => {
        await colleague.getByLabel("Import").setInputFiles({ name: "tuesday.json", mimeType: "application/json", buffer });
        await becomes(() => rowsOf(colleague, "Points by student"), results);
        assert.equal(await colleague.getByLabel("Homework link").inputValue(), homework);
        assert.equal(await isTooWide(colleague), false);
      });
      await page.evaluate(() => (localStorage["terrarium-lessons /"] = localStorage["terrarium-lessons /"].replace("Nothing, it stays", "It stays")));
      await page.reload();
      await page.getByText("since you assigned it").waitFor();
      assert.match((await rowsOf(page, "Results by lesson"))[0], /Nothing, it stays in the group \(2\)/, "homework keeps the assigned lesson");
      await page.getByLabel("Open class").selectOption("Kafka in 20 minutes");
      assert.deepEqual([(await titles(page)).length, await page.locator(".t-table").count()], [4, 0]);
    },
    { ...laptop, front: true },
  ));

test("a new lesson's run outlasts a crash, and typing that starts with a space can be undone", () =>
  withPage(
    async (page) => {
      await button(page, "Prepare a class").click();
      assert.match(await page.getByRole("link", { name: /^Read about hosting/ }).getAttribute("href"), /^manual\/teach\/hosting\.html/);
      await button(page, "+ Write your own lesson").click();
      await page.getByRole("button", { name: /^A consumer group/ }).click();
      await page.getByLabel("Add an event to the run").selectOption("Crash shipping1");
      await page.locator(".done-list").getByText("run 60s").waitFor();
      const background = page.getByLabel("Background for the learner");
      await background.fill("Two consumers.");
      await background.blur();
      await background.press("End");
      await background.pressSequentially(" One crashes.");
      await useTool(page, "Undo");
      await becomes(() => background.inputValue(), "Two consumers.");
    },
    { ...laptop, front: true },
  ));

for (const starter of ["A consumer group", "A replicated partition"]) {
  test(`every event that the maker offers for "${starter}" runs`, () =>
    withPage(
      async (page) => {
        await button(page, "Prepare a class").click();
        await button(page, "+ Write your own lesson").click();
        await page.getByRole("button", { name: new RegExp(`^${starter}`) }).click();
        await page.locator(".done-list").getByText(/^cluster/).waitFor();
        const setup = await page.locator(".done-list code").allTextContents();
        const events = await page.getByLabel("Add an event to the run").evaluate((menu) => [...menu.options].slice(1).map((it) => it.value));
        assert.ok(events.length >= 4, events.join());
        // This throws if a command fails.
        for (const event of events) execFileSync(process.env.TERRARIUM_BIN, ["run", "-"], { input: [...setup, event].join("\n") });
      },
      { ...laptop, front: true },
    ));
}

test("the released playlist and results become the first class, which nothing replaces", () =>
  withPage(
    async (page) => {
      const released = JSON.parse(await readFile(new URL("../released/teach-1.json", import.meta.url)));
      await page.evaluate((storage) => Object.assign(localStorage, storage), released.storage);
      await page.goto(new URL("?teach", page.url()).href);
      await heading(page, "In class: 2 students");
      assert.deepEqual([await titles(page), await linkOf(page)], [released.titles, new URL(released.link, page.url()).href]);
      assert.equal(await page.getByLabel("QR code for each lesson").isChecked(), false);

      await button(page, "Duplicate").click();
      assert.deepEqual([await titles(page), await page.locator(".t-table").count()], [released.titles, 0]);
      await page.evaluate(() => (localStorage["terrarium-lessons /"] = localStorage["terrarium-lessons /"].replace("Why did", "So why did")));
      await page.reload();
      await page.getByLabel("Paste result codes here").focus();
      await paste(page, released.link);
      await heading(page, "In class: 2 students");
      assert.equal(await page.locator(".t-entry [value^=my-], .t-entry [value^=own-]").count(), 1, "an old link adds no lesson");

      page.once("dialog", (dialog) => dialog.accept());
      await button(page, "Delete").click();
      await becomes(() => classNames(page), ["Failover & more (2)"]);
      await button(page, "Undo").click();
      await heading(page, "In class: 2 students");
    },
    { ...laptop, front: true },
  ));

test("a presentation has the teacher's short link, slides, and notes, a scenario's title, and each challenge", () =>
  withPage(
    async (page) => {
      await page.locator("[value='1.1']").check();
      await button(page, "+ Add a text slide").click();
      await page.getByLabel("Slide text").fill("Discuss\nWho lost an order last year?");
      await page.getByLabel("Speaker notes").fill("Two minutes, in pairs");
      await page.getByLabel("Search lessons").fill("failover");
      await page.locator("[value='6.1']").waitFor();
      await page.getByRole("checkbox", { name: "The leader dies", exact: true }).check();
      await page.getByLabel("Short link").fill("go.example/Kafka");
      const [notes] = await Promise.all([page.context().waitForEvent("page"), page.getByText("Open speaker notes").click()]);
      await button(page, "Present").click();
      assert.equal(await page.locator(".join code").innerText(), "go.example/Kafka");
      await page.keyboard.press("PageDown");
      await page.locator(".slide.set-up").waitFor();
      await pressUntil(page, "PageDown", page.getByRole("heading", { name: /^Your turn: / }));
      for (const move of SOLVES_1_1) await button(page, move).click();
      await heading(page, "Solved!");
      await page.keyboard.press("PageUp");
      await page.locator(".slide.why .reason").waitFor();
      await pressUntil(page, "PageDown", page.getByText("Who lost an order last year?"));
      await notes.getByText("Two minutes, in pairs").waitFor();
      await page.keyboard.press("PageDown");
      await page.reload();
      await heading(page, "The leader dies");
      assert.equal(await page.locator(".position").innerText(), "Part 3 of 3");
      await notes.getByText("of 3 minutes").waitFor();
    },
    { ...laptop, path: "?teach" },
  ));

test("without HTTPS, a student takes a lesson from `serve --lan`, sees no answers early, and copies their code", async () => {
  const env = { ...process.env, TERRARIUM_PAGE: process.env.TERRARIUM_BUILT };
  const server = spawn(process.env.TERRARIUM_BIN, ["serve", "--lan", "127.0.0.1", "--port", "0"], { env, timeout: 180_000 });
  try {
    const [, port] = /open the page at http:..127.0.0.1:(\d+)\/[^]*█▀▀▀▀▀█/.exec(await once(server.stdout, "data"));
    assert.equal((await fetch(`http://127.0.0.1:${port}/page.js`)).headers.get("content-encoding"), "gzip");
    assert.equal((await fetch(`http://127.0.0.1:${port}/Cargo.toml`)).status, 404);
    await withPage(
      async (page) => {
        assert.deepEqual(await page.evaluate(() => [isSecureContext, "clipboard" in navigator, "locks" in navigator]), [false, false, false]);
        await page.getByText("This link is missing a lesson that your teacher wrote.").waitFor();
        await page.getByRole("link", { name: "Start", exact: true }).click();
        await button(page, "Make a prediction").waitFor();
        await page.keyboard.press("f");
        assert.equal(await button(page, "Present").count(), 0);
        await take(page, /read it late/, "Certain", WRONG_CHECK);
        await page.getByRole("link", { name: /^Skip/ }).click();
        const code = await page.locator(".hand-in code").innerText();
        await button(page, "Copy code").click();
        await button(page, "Copied").waitFor();
        await page.getByLabel("Your name").press("Control+V");
        assert.equal(await page.getByLabel("Your name").inputValue(), code);
      },
      { ...laptop, path: `http://${INSECURE_HOST}:${port}/?playlist=1.1,own-4f9k2a` },
    );
  } finally {
    server.kill();
  }
});

test("the ready-made classes have their lengths, and old results files still load", () =>
  withPage(
    async (page) => {
      for (const [name, minutes] of [["20-minute demo", 20], ["Consumer groups, 45 min", 45], ["Replication, 90 min", 90]]) {
        await button(page, name).click();
        assert.match(await page.locator("#t-order h2 small").innerText(), new RegExp(` · ${minutes} min$`));
      }
      await button(page, "Go back to it").click();
      assert.equal(await page.getByLabel("Class title").inputValue(), "Consumer groups");

      await page.getByLabel("Public address").fill("localhost:8080");
      await button(page, "Use it").click();
      await page.getByText("Phones can’t reach that address either.").waitFor();
      await page.getByLabel("Public address").fill("kafka.example/course");
      await button(page, "Use it").click();
      assert.equal(await linkOf(page), "https://kafka.example/course/?playlist=8:1.5,3.1,3.2,3.3,3.4,group-cooperative,3.5,3.7&title=Consumer+groups");
      assert.match(await page.getByLabel("Embed code").inputValue(), /src="https:\/\/kafka\.example\/course\/\?embed&amp;playlist=8:1\.5,/);

      const link = await linkOf(page);
      await button(page, "Remove all").click();
      await page.getByLabel("Class title").fill("Emptied");
      await page.getByLabel("Playlist link").focus();
      await paste(page, link);
      assert.deepEqual([await linkOf(page), (await classNames(page)).length], [link, 4], "a pasted link becomes a class");

      await button(page, "Remove all").click();
      const saved = "Kafka Terrarium results 1\nlearner 5f0c2a9be1d3\nname Jörg Müller\nsaved 2026-03-04T10:15:00Z\n" +
        "lesson 1.1 B wrong task\nlesson 1.2 - right\nend 35e38ef8\n";
      const files = [["jörg.txt", saved], ["photo.png", "\x89PNG"]].map(([name, text]) => ({ name, mimeType: "text/plain", buffer: Buffer.from(text) }));
      await page.getByLabel("Choose files").setInputFiles(files);
      await page.getByText("“photo.png” isn’t a Kafka Terrarium results file.").waitFor();
      await page.reload();
      await page.getByText("In class: 1 student").waitFor();
      await page.setViewportSize(phone.viewport);
      assert.equal(await isTooWide(page), false);
    },
    { ...laptop, path: "?class" },
  ));

fullTier("a new cluster that starts from a playlist's scenario opens in the sandbox, and survives a reload", () =>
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
    localStorage.setItem("terrarium-classes /", JSON.stringify([{ title: "Mine", items: names }]));
  }, texts);
  await page.reload();
  await page.locator(".t-item").first().waitFor();
}

const source = (id) => readFile(new URL(`../../www/lessons/${id}.lesson`, import.meta.url), "utf8");

test("a corrected link replaces the student's copy, and a long playlist is offered as a file", () =>
  withPage(
    async (page) => {
      const text = (await source("1.1")).replace("lesson 1.1", "lesson own-4f9k2a");
      await withLessons(page, [text.replace("--if delivered(billing) = 0", "--if delivered(billing) == 0")]);
      await page.getByText("hasn’t passed its check, so it may not work for students.").waitFor();
      await onPhone(page, await linkOf(page), async (student) => {
        await student.getByRole("link", { name: "Start", exact: true }).click();
        await student.getByText("Ask its author for a corrected link").waitFor();
        const earlier = student.url();
        await withLessons(page, [text.replace("What if no consumer is running?", "Corrected")]);
        await student.goto(await linkOf(page));
        await student.getByRole("link", { name: "Start", exact: true }).click();
        await button(student, "Make a prediction").waitFor();
        // Leaving the page during `evaluate` would make that call fail.
        await student.evaluate(() => void setTimeout(() => history.go(-2)));
        await student.waitForURL(earlier);
        await heading(student, "Corrected");
        await goTo(student, "Learn");
        assert.deepEqual(await student.locator(".yours li a span").allInnerTexts(), ["Corrected"]);
      });

      await withLessons(page, await Promise.all(["1.1", "3.5", "6.1", "7.4"].map(source)));
      await page.getByText("Chat and email apps will cut off a link this long").first().waitFor();
      const file = (await downloaded(page, "Save as a file")).toString();
      await onPhone(page, "about:blank", async (student) => {
        await student.setContent(file).catch(() => {});
        await student.getByText("4 lessons").waitFor();
      });
    },
    { ...laptop, path: "?teach" },
  ));

fullTier("a typo keeps a count of hands, and the next presentation starts without it", () =>
  withPage(
    async (page) => {
      const presentQuestion = async () => {
        await button(page, "Present").click();
        await button(page, "Start").click();
        await page.locator(".slide.set-up").waitFor();
        await pressUntil(page, "PageDown", page.locator(".slide.bet"));
        await button(page, "Count hands").waitFor();
      };
      await page.locator("[value='1.1']").check();
      await presentQuestion();
      await page.keyboard.press("h");
      await page.locator(".hands input:focus").waitFor();
      await page.keyboard.type("10 30x");
      await button(page, "Show the bars").click();
      await becomes(async () => (await page.locator(".hands div").allInnerTexts()).slice(0, 2), ["A: 10 (25%)", "B: 30 (75%)"]);
      await page.goto(new URL("?teach", page.url()).href);
      await page.getByRole("group", { name: "Shows of hands" }).getByText("30", { exact: true }).waitFor();
      await presentQuestion();
      assert.equal(await page.locator(".hands").count(), 0);
    },
    { ...laptop, path: "?teach" },
  ));

test("if the browser may delete a class, the Teach page offers a backup, which Import accepts", () =>
  withPage(
    async (page) => {
      await page.locator("[value='1.1']").waitFor();
      await page.evaluate(() => Object.assign(navigator.storage, { persist: async () => false, persisted: async () => false }));
      await page.locator("[value='1.1']").check();
      await page.getByText("This browser may delete your classes").waitFor();
      const buffer = await downloaded(page, "Export a backup");

      await page.evaluate(() => localStorage.clear());
      await page.reload();
      const file = page.locator(".t-classes input[type=file]");
      await file.setInputFiles({ name: "backup.class.json", mimeType: "application/json", buffer });
      await becomes(() => titles(page), ["What if no consumer is running?"]);

      const lesson = await readFile(new URL("../../www/lessons/6.1.lesson", import.meta.url), "utf8");
      const own = lesson.replace(/^lesson 6\.1 "[^"]+"/, 'lesson 90.1 "My failover"');
      await file.setInputFiles({ name: "mine.lesson", mimeType: "text/plain", buffer: Buffer.from(own) });
      await becomes(() => titles(page), ["What if no consumer is running?", "My failover"]);
    },
    { ...laptop, path: "?teach" },
  ));

test("new homework changes a core lesson's timeout, and released homework doesn't", () =>
  withPage(
    async (page) => {
      await page.getByText(/In this cluster, a broker.s session expires after (15|20) seconds/).waitFor();
      await page.goto(page.url().replace("&v=2", "").replace("homework=7", "homework=8"));
      await page.getByText(/By default, a broker.s session expires after 9 seconds/).waitFor();
    },
    { ...laptop, path: "?lesson=6.1&playlist=6.1&homework=7&v=2" },
  ));

test("one click on a lesson's slide says why the wait took so long", () =>
  withPage(
    async (page) => {
      await page.locator(".slide.set-up").waitFor();
      await pressUntil(page, "PageDown", page.locator(".slide.why"));
      await page.keyboard.press("PageUp");
      await pressUntil(page, "PageUp", button(page, "Why?"));
      await button(page, "Why?").click();
      await heading(page, /couldn.t write.* for [\d.]+ s/);
      await page.getByText("broker.session.timeout.ms").first().waitFor();
    },
    { ...laptop, path: "?lesson=6.1&present" },
  ));

test("a presented challenge's buttons fit on one line, and its terminal is in large type", () =>
  withPage(
    async (page) => {
      await button(page, "Hide moves").waitFor({ timeout: 60_000 });
      assert.ok((await page.locator(".playbar").boundingBox()).height < 60);
      await button(page, "Try it here").click();
      await button(page, "Keep as a session").and(page.locator(":enabled")).waitFor();
      await button(page, "Terminal").click();
      await page.locator(".cmd.now input").fill("crash broker 1");
      await page.keyboard.press("Enter");
      const output = page.locator(".typed .out", { hasText: "Crashed broker 1" });
      assert.equal(await output.evaluate((it) => getComputedStyle(it).fontSize), "22px");
    },
    { ...laptop, path: "?lesson=7.4&playlist=6.1,7.4&present&step=task" },
  ));

test("notes take the focus, and a handout with a custom lesson explains its QR code and fits a phone", () =>
  withPage(
    async (page) => {
      await withLessons(page, [await readFile(new URL("../../www/teach/replicas.lesson", import.meta.url), "utf8")]);
      await button(page, "Add notes").click();
      await page.locator("[aria-label='Speaker notes']:focus").waitFor();
      await page.getByText("Your own lessons don’t fit in a small QR code.").waitFor();
      await button(page, "Preview and print").click();

      // The handout keeps changing until its lessons are drawn.
      await button(page, "Print").and(page.locator(":enabled")).waitFor({ timeout: 60_000 });
      await page.setViewportSize(phone.viewport);
      const [title, code] = await Promise.all(["h1", ".qr"].map((part) => page.locator(`.side header ${part}`).first().boundingBox()));
      assert.ok(title.width > 250, `the title is ${title.width} px wide`);
      assert.ok(code.x + code.width <= phone.viewport.width);
    },
    { ...laptop, path: "?teach" },
  ));

test("a handout's QR code has the teacher's short link", () =>
  withPage(
    async (page) => {
      const codeIn = (parent) => page.locator(parent).getByRole("img", { name: /^QR code/ }).first().locator("path").last().getAttribute("d");
      await page.locator("[value='1.1']").check();
      await page.getByLabel("Short link").fill("go.example/Kafka");
      await button(page, "Present").click();
      assert.equal(await page.locator(".join code").innerText(), "go.example/Kafka");
      const presented = await codeIn(".join");
      await page.goBack();
      await button(page, "Preview and print").click();
      assert.equal(await codeIn(".handout"), presented);
    },
    { ...laptop, path: "?teach" },
  ));

test("a playlist's handout can leave out the answers, and one question doesn't answer another", () =>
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
      await page.locator(".thumbnail svg").first().waitFor();
      await page.locator(".thumbnail text", { hasText: /^shop$/ }).first().waitFor();
      await page.getByLabel("Answer key").check();
      await page.getByText(/^The run: .*commit/).first().waitFor();
      await page.getByText("Carol ordered once and got two parcels.").waitFor();
    },
    { ...laptop, path: "?teach" },
  ));
