// Tests a lesson from the SCORM package inside a mock learning platform that implements SCORM 1.2.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { inflateRawSync } from "node:zlib";
import { runInNewContext } from "node:vm";
import { withPage } from "./harness.mjs";
import { SOLVES_1_1, makeMoves, toExplanation } from "./terrarium.mjs";
import { host } from "./host.mjs";

/** A mock platform. It stores values, rejects what SCORM 1.2 doesn't allow, and shows the lesson in a nested frame. */
const platform = (lesson) => `<!doctype html><title>Platform</title><link rel="icon" href="data:,"><script>
  const kept = JSON.parse(sessionStorage.kept ?? "{}");
  const calls = [];
  const allowed = {
    "cmi.suspend_data": (text) => text.length <= 4096,
    "cmi.core.lesson_status": (text) => ["passed", "completed", "failed", "incomplete", "browsed"].includes(text),
    "cmi.core.score.raw": (text) => text >= 0 && text <= 100,
    "cmi.core.session_time": (text) => /^\\d{4}:\\d\\d:\\d\\d$/.test(text),
    "cmi.core.exit": (text) => ["", "suspend"].includes(text),
    "cmi.interactions.0.student_response": (text) => /^[a-z]$/.test(text),
  };
  window.API = {
    LMSInitialize: () => (calls.push("initialize"), "true"),
    LMSGetValue: (name) => kept[name] ?? (name === "cmi.interactions._count" ? "0" : ""),
    LMSSetValue: (name, text) => {
      if (typeof text !== "string" || (allowed[name] && !allowed[name](text))) calls.push("refused " + name + " " + text);
      kept[name] = text;
      return "true";
    },
    LMSCommit: () => ((sessionStorage.kept = JSON.stringify(kept)), "true"),
    LMSFinish: () => (calls.push("finish"), API.LMSCommit()),
  };
</script><iframe srcdoc="<iframe src='/scorm/lesson.html?lesson=${lesson}' style='width:1100px;height:640px'></iframe>" style="width:1150px;height:680px"></iframe>`;

test("the platform records a completed lesson, and a second visit resumes where the first ended", async () => {
  const server = await host();
  try {
    await withPage(
      async (page) => {
        await page.route("**/platform", (route) => route.fulfill({ contentType: "text/html", body: platform("1.1") }));
        await page.goto(`${server.url}/platform`);
        const kept = (name) => page.evaluate((name) => kept[`cmi.${name}`], name);
        const until = (name, value) => page.waitForFunction(([name, value]) => kept[`cmi.${name}`] === value, [name, value], { timeout: 60_000 });
        const lesson = page.frameLocator("iframe").frameLocator("iframe").frameLocator("iframe");
        await lesson.getByRole("button", { name: /Make a prediction/ }).waitFor();
        assert.equal(await kept("core.lesson_status"), "incomplete");
        await toExplanation(lesson, /read it late/);
        await until("core.lesson_status", "completed");
        await until("core.score.raw", "50");
        assert.equal(await kept("interactions.0.student_response"), "b");
        assert.equal(await kept("interactions.0.result"), "correct");
        await page.reload();
        await lesson.locator(".lesson[data-state=task]").waitFor();
        assert.equal(await kept("core.lesson_status"), "completed");
        assert.match(await kept("core.session_time"), /^0000:/);
        await makeMoves(lesson, ...SOLVES_1_1);
        await until("core.score.raw", "100");
        assert.deepEqual(await page.evaluate(() => calls), ["initialize"], "nothing was refused");
      },
      { path: "about:blank", front: true, viewport: { width: 1200, height: 720 } },
    );
  } finally {
    await server.close();
  }
});

/** Returns the text of each file in a ZIP archive. */
function unzipped(zip) {
  const files = {};
  for (let at = 0; zip.readUInt32LE(at) === 0x04034b50; ) {
    const [start, size] = [at + 30 + zip.readUInt16LE(at + 26), zip.readUInt32LE(at + 18)];
    files[zip.toString("utf8", at + 30, start)] = inflateRawSync(zip.subarray(start, start + size)).toString();
    at = start + size;
  }
  return files;
}

test("a playlist's package has its items, and reports the teacher's own lesson", async () => {
  const server = await host();
  try {
    await withPage(
      async (page) => {
        const own = readFileSync(new URL("../../www/lessons/1.1.lesson", import.meta.url), "utf8");
        await page.evaluate((text) => {
          localStorage.setItem("terrarium-lessons /", JSON.stringify([["my-1", text]]));
          localStorage.setItem("terrarium-classes /", JSON.stringify([{ items: ["leader-crash", "my-1"], off: ["challenges"] }]));
        }, own);
        await page.reload();
        await page.getByRole("button", { name: "Enter a public address first" }).waitFor();
        // A site that offers the single-file page has this link.
        await page.evaluate(() => document.head.insertAdjacentHTML("beforeend", `<link rel="alternate" href="kafka-terrarium.html">`));
        await page.getByLabel("Class title").fill("A & <B>\u0007");
        const [download] = await Promise.all([page.waitForEvent("download"), page.getByRole("button", { name: "Download the package" }).click()]);
        const files = unzipped(readFileSync(await download.path()));
        assert.deepEqual(Object.keys(files), ["playlist.html", "imsmanifest.xml", "lesson.html", "kafka-terrarium.html"]);
        const titles = await page.evaluate((xml) => {
          return [...new DOMParser().parseFromString(xml, "text/xml").querySelectorAll("title")].map((title) => title.textContent);
        }, files["imsmanifest.xml"]);
        assert.deepEqual(titles, ["A & <B>", "The leader dies", "What if no consumer is running?"]);

        // A browser that has lost the class gets it back from the package.
        await page.evaluate(() => localStorage.clear());
        await page.reload();
        const buffer = readFileSync(await download.path());
        await page.locator(".t-classes input[type=file]").setInputFiles({ name: download.suggestedFilename(), mimeType: "application/zip", buffer });
        await page.locator(".t-item b", { hasText: "What if no consumer is running?" }).waitFor();
        assert.deepEqual(await page.locator(".t-item b").allInnerTexts(), titles.slice(1));

        await page.route("**/scorm/lesson.html*", (route) => route.fulfill({ contentType: "text/html", body: files["lesson.html"] }));
        await page.route("**/platform", (route) => route.fulfill({ contentType: "text/html", body: platform("my-1") }));
        await page.goto(`${server.url}/platform`);
        await toExplanation(page.frameLocator("iframe").frameLocator("iframe").frameLocator("iframe"), /read it late/);
        await page.waitForFunction(() => kept["cmi.core.score.raw"] === "100");
      },
      { path: `${server.url}/?teach`, viewport: { width: 1200, height: 720 } },
    );
  } finally {
    await server.close();
  }
});

/** Runs the wrapper's script against a platform that has these values, and returns the values after the lesson's events. */
const visit = (before, ...events) => {
  const kept = { ...before };
  const listeners = {};
  const frame = { contentWindow: {} };
  const API = {
    LMSInitialize: () => "true",
    LMSGetValue: (name) => kept[name.slice("cmi.".length)] ?? "",
    LMSSetValue: (name, text) => (kept[name.slice("cmi.".length)] = text),
    LMSCommit: () => "true",
    LMSFinish: () => "true",
  };
  const html = readFileSync(new URL("../../www/teach/scorm.html", import.meta.url), "utf8");
  runInNewContext(html.split(/<\/?script>/)[1], {
    window: { API },
    document: { querySelector: () => frame },
    location: { search: "?lesson=1.1" },
    addEventListener: (name, listener) => (listeners[name] = listener),
    URLSearchParams,
  });
  for (const event of events) listeners.message({ source: frame.contentWindow, data: { name: "kafka-terrarium", ...event } });
  listeners.pagehide();
  return [kept["core.lesson_status"], kept["core.score.raw"], frame.src.endsWith("&step=task")];
};

test("a visit never lowers the status or the score", () => {
  const had = (status, score, data = "") => ({ "core.lesson_status": status, "core.score.raw": score, suspend_data: data });
  const why = { event: "step", step: "why" };
  assert.deepEqual(visit(had("completed", "100")), ["completed", "100", true]);
  assert.deepEqual(visit(had("completed", "100"), { event: "step", step: "task" }, why), ["completed", "100", true]);
  assert.deepEqual(visit(had("passed", "100", '{"step":"why","solved":true}')), ["passed", "100", true]);
  assert.deepEqual(visit(had("completed", "")), ["completed", "", true]);
  assert.deepEqual(visit(had("completed", "50"), { event: "solved" }), ["completed", "100", true]);
  assert.deepEqual(visit(had("incomplete", "70"), why), ["completed", "70", false]);
  assert.deepEqual(visit(had("not attempted", "")), ["incomplete", "0", false]);
  assert.deepEqual(visit(had("not attempted", ""), why, { event: "step", step: "task" }), ["completed", "50", false]);
});
