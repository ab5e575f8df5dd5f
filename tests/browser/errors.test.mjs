// From a log line to its cause: the Logs tab, the error pages, and pasting a log.

import assert from "node:assert/strict";
import { test } from "node:test";
import { becomes, withPage } from "./harness.mjs";
import { drop, openTab, paste, state } from "./terrarium.mjs";

const button = (page, name) => page.getByRole("button", { name });
const link = (page, name) => page.getByRole("link", { name });
const title = (page, name) => page.getByRole("heading", { name, level: 1 });

const LOG = `02:03:22 INFO Sent <img src=secret onerror=alert(1)>
02:03:44 WARN consumer poll timeout has expired.
02:03:51 ERROR Offset commit cannot be completed since the consumer is not part of an active group`;

test("clicking a log line goes to its moment and explains it", () =>
  withPage(async (page) => {
    await page.getByLabel("Process", { exact: true }).selectOption("bill-1");
    await button(page, "Warnings only").click();
    await becomes(() => page.locator(".log-lines [data-level=INFO]").count(), 0);
    const line = page.locator(".log-lines li", { hasText: "consumer poll timeout has expired" }).first();
    assert.equal(await line.getAttribute("class"), "later");
    await line.getByRole("button").press("Enter");
    await becomes(() => line.getAttribute("class"), null);
    const seconds = async (element) => Number.parseFloat(await element.innerText()).toFixed(1);
    await becomes(() => seconds(page.getByRole("timer")), await seconds(line.locator("time")));
    assert.match(await line.innerText(), /Act now/);
    assert.equal(await link(line, "Explain this message").getAttribute("href"), "?error=poll-timeout");
    assert.ok((await page.locator(".scrubber .warning").count()) > 0);
    await page.getByLabel("Filter log lines").fill("giraffe");
    await page.getByText("No log lines match these filters.").waitFor();
    // Reading logs in the past doesn't start a branch.
    await openTab(page, "Terminal");
    await page.locator("#line").fill("logs bill-1 | grep WARN");
    await page.keyboard.press("Enter");
    await page.getByText(/WARN \[Consumer clientId=bill-1/).first().waitFor();
    await page.getByText("The logs end at this moment").first().waitFor();
    assert.equal((await state(page)).branches.length, 1);
    await link(page, "Back to the error message").click();
    await title(page, "Commit cannot be completed").waitFor();
  }, { path: "?cause=slow-batch&tab=logs&from=commit-failed", reducedMotion: "reduce" }));

test("a pasted log stays text, stays in the tab, and survives a visit to its page", () =>
  withPage(async (page) => {
    const sent = [];
    page.context().on("request", (request) => sent.push(request.url(), request.postData()));
    await paste(page, LOG);
    await title(page, "Start with the poll timeout").waitFor();
    assert.deepEqual(await page.locator(".diagnosis h2").allInnerTexts(), ["Likely cause", "Likely effects"]);
    assert.deepEqual(await page.locator(".diagnosis section > samp").allInnerTexts(), LOG.split("\n").slice(1));
    await page.locator(".diagnosis section > button").last().click();
    assert.equal(await page.locator(".hit").getAttribute("data-line"), "3");
    await link(page, "See the causes and the fix").first().click();
    await title(page, "poll timeout has expired").waitFor();
    await page.goBack();
    await button(page, "Show unrecognized lines").click();
    assert.equal(await page.locator(".pasted li").innerText(), LOG.split("\n")[0]);
    const stored = await page.evaluate(() => JSON.stringify([localStorage, sessionStorage, location.href, history.state]));
    assert.doesNotMatch(stored + sent, /secret/);
    await drop(page, "server.log.1", " ");
    await page.getByRole("alert").getByText("the log is empty").waitFor();
    await button(page, "Try an example").click();
    await title(page, "Start with the poll timeout").waitFor();
    await button(page, "Clear").click();
    await page.keyboard.type("Broker: Unknown member");
    await button(page, "Explain this log").click();
    await page.getByText("Where to look").waitFor();
  }, { path: "?oncall" }));

test("a message's page is readable without wasm, keeps its place when the app starts, and plays its scenario", () =>
  withPage(async (page) => {
    await page.locator(".search input").fill("%4|1767225600.1|COMMITFAIL| Offset commit failed: Broker: Unknown member");
    await page.getByRole("option", { name: /not aware of this member/ }).click();
    await page.locator(".error-stage svg").first().waitFor();
    const [text, address] = [await page.locator("article").textContent(), page.url()];
    assert.match(await (await fetch(new URL("sitemap.xml", address))).text(), /\/error-unknown-member\.html<\/loc>/);
    let release;
    const released = new Promise((resolve) => (release = resolve));
    await page.route(/\.wasm/, (route) => released.then(() => route.continue()));
    await page.goto(new URL("error-unknown-member.html", address).href, { waitUntil: "commit" });
    await page.locator(".error-links").last().waitFor();
    assert.equal(await page.title(), "The coordinator is not aware of this member · Kafka Terrarium");
    assert.equal(await page.locator("article").textContent(), text);
    await page.evaluate(() => scrollTo(0, 500));
    const place = await page.locator(".error-stage").first().boundingBox();
    release();
    await page.locator(".arriving").waitFor({ state: "detached" });
    assert.deepEqual([page.url(), await page.locator(".error-stage").first().boundingBox()], [address, place]);
    await link(page, "Play").first().click();
    await page.frameLocator("iframe.ready").locator("canvas").first().waitFor();
    await link(page, "Open in the sandbox").first().click();
    await page.locator(".log-lines li").first().waitFor();
    assert.match(await link(page, "Back to the error message").getAttribute("href"), /\?error=unknown-member$/);
    await page.goBack();
    await becomes(() => page.evaluate(() => scrollY >= 500), true);
  }, { path: "?errors", detail: null }));

test("a lesson shows its log lines as they appear, and links to their pages", () =>
  withPage(async (page) => {
    await button(page, "Make a prediction").click();
    await page.getByRole("radio").first().click();
    await page.locator(".lesson-foot .primary").click();
    await button(page, "Show the logs").click();
    const timeout = page.locator(".log-lines li", { hasText: "poll timeout has expired" });
    assert.equal(await timeout.count(), 0);
    for (let left = await page.locator(".tour-steps .unseen").count(); left > 0; left -= 1) await page.locator(".next-step").click();
    await timeout.first().waitFor();
    await page.locator(".next-step").click();
    await button(page, "Next question").click();
    await page.getByRole("radio").first().click();
    await button(page, "See why").click();
    await page.locator(".real a[href='?error=poll-timeout']").first().waitFor({ state: "attached" });
  }, { path: "?lesson=3.5", detail: null, reducedMotion: "reduce" }));
