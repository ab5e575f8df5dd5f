// On call: an incident from the alert to the review, on a laptop, a phone, and a projector.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { test } from "node:test";
import { becomes, withPage } from "./harness.mjs";
import { drop, goTo, useTool } from "./terrarium.mjs";

const EXAMPLE = readFileSync(new URL("../../docs/teach/writing-incidents.md", import.meta.url), "utf8").split(/```(?:text\n)?/)[1];
const axe = createRequire(import.meta.url).resolve("axe-core/axe.min.js");

const button = (page, name) => page.getByRole("button", { name, exact: true }).filter({ visible: true }).first();
const title = (page, name) => page.getByRole("heading", { name, level: 1 }).waitFor();
const elapsed = (page) => page.locator(".alert-banner li:last-child b").innerText();

async function type(page, command, output) {
  await page.getByLabel("Command", { exact: true }).fill(command);
  await page.keyboard.press("Enter");
  await page.locator(".transcript > :last-child", { hasText: output }).waitFor();
}

async function isAccessible(page) {
  if (!(await page.evaluate(() => Boolean(window.axe)))) await page.addScriptTag({ path: axe });
  const { violations } = await page.evaluate(() => window.axe.run({ resultTypes: ["violations"] }));
  assert.deepEqual(violations.map((it) => `${it.id}: ${it.nodes[0].html}`), []);
  assert.equal(await page.locator(".incident").evaluate((it) => it.scrollWidth > it.clientWidth), false);
}

test("an incident survives a reload, is fixed from a menu, and ends with a review", () =>
  withPage(async (page) => {
    await page.getByRole("link", { name: "Invoices aren't going out" }).click();
    await page.locator(".alert-banner li", { hasText: /^0:(?!00)/ }).waitFor();
    assert.equal(await page.locator("canvas").count(), 0);
    await button(page, "Pause").click();
    await type(page, "status", "only a simulator");
    await type(page, "ps", "RESTARTS");
    const state = () => page.locator(".alert-banner, .incident-charts, .transcript").allInnerTexts();
    const before = await state();
    await goTo(page, "On call");
    await page.reload();
    await page.getByRole("link", { name: "Resume" }).click();
    await button(page, "Resume").waitFor();
    await becomes(state, before);
    await page.locator(".dashboard > div").first().click();
    await page.locator(".log-lines .moment").waitFor();
    await isAccessible(page);
    await button(page, "Roll back").click();
    await button(page, /^Roll back a group/).click();
    await page.locator("textarea:focus").press("Enter");
    await page.locator(".changes", { hasText: "rollback group" }).waitFor();
    await page.getByLabel("Command", { exact: true }).fill("run 5m");
    await page.keyboard.press("Enter");
    await button(page, "Consumers").click();
    await button(page, "A batch takes longer than the poll interval").click();
    await button(page, "Check my answer").click();
    await page.locator(".verdict.right").waitFor();
    await page.locator(".telling", { hasText: "falling behind" }).waitFor();
    await button(page, "Next step").click();
    await page.locator(".telling", { hasText: "leaves the group" }).waitFor();
    await button(page, "Your run").click();
    await page.locator(".telling", { hasText: "Action 1 helped fix the cause" }).waitFor();
    await button(page, "Share").click();
    await becomes(async () => /#session=/.test(await page.getByLabel("Link", { exact: true }).inputValue()), true);
    await button(page, "Close").click();
    await button(page, "Skip to the review").click();
    await title(page, /^You cleared the alert in [\d:]+ ?\. Diagnosis took/);
    assert.match(await page.locator(".events").innerText(), /The trigger: Each invoice[^]*rollback group \w+\s+The fix/);
    await isAccessible(page);
    await page.reload();
    await page.getByRole("row", { name: /^Doing nothing Still firing/ }).waitFor();
    await goTo(page, "On call");
    await page.getByRole("link", { name: /going out Solved in [\d:]+, without hints$/ }).waitFor();
    const outcome = JSON.stringify({ missed_cause: true, is_costly: true, hints: 0, seconds: 47 });
    await page.evaluate((it) => localStorage.setItem("terrarium-incident-result 2", it), outcome);
    await page.reload();
    await page.getByRole("link", { name: /check out Fixed at a cost, and you haven’t named the right cause$/ }).waitFor();
  }, { path: "?oncall", detail: null, reducedMotion: "reduce" }));

test("a file's error has its line, and its link opens on a phone", async () => {
  let link;
  await withPage(async (page) => {
    await drop(page, "outage.incident", EXAMPLE.replace("--above 100", "--above lots"));
    await page.getByRole("alert").getByText(/^Line 17: invalid threshold/).waitFor();
    await drop(page, "outage.incident", EXAMPLE.replaceAll("\n", "\r\n"));
    await title(page, "Orders are piling up");
    await useTool(page, "Share");
    link = await page.getByLabel("Link", { exact: true }).inputValue();
    await button(page, "Close").click();
    await goTo(page, "On call");
    await becomes(() => page.locator(".on-call li", { hasText: "Orders are piling up" }).count(), 1);
  }, { path: "?oncall" });
  await withPage(async (page) => {
    await button(page, "Hint").click();
    await button(page, "Show the fix").click();
    await page.getByText("Is every partition behind?").waitFor();
    await button(page, "Close").click();
    await button(page, "Terminal").click();
    await type(page, "kafka-consumer-groups.sh --describe --group billing --state", "STATE: Stable");
    await isAccessible(page);
    await useTool(page, "Give up");
    await title(page, "What caused it?");
    await button(page, "Keep trying").click();
    await button(page, "Terminal").click();
    await page.getByText("STATE: Stable").waitFor();
  }, { path: link, viewport: { width: 390, height: 664 }, colorScheme: "dark" });
});

test("a class votes on what to try, and continues with its playlist", () =>
  withPage(async (page) => {
    await button(page, "Start").click();
    await title(page, "Invoices aren't going out");
    await page.keyboard.press("h");
    await page.getByLabel("Suggestion A").fill("restart broker 1");
    await page.getByLabel("Suggestion B").fill("Processes");
    await page.getByLabel("Hands B").fill("9");
    await button(page, "Try B").waitFor();
    await becomes(() => page.getByRole("button", { name: /^Try/ }).count(), 1);
    await page.reload();
    await button(page, /Vote$/).click();
    // Every student gets this variant too.
    await page.getByText("shop writes orders to orders, and the billing group").waitFor();
    const sizes = await page.locator(".incident *").evaluateAll((all) =>
      all.filter((it) => it.checkVisibility() && it.textContent).map((it) => Number.parseFloat(getComputedStyle(it).fontSize)));
    assert.ok(Math.min(...sizes) >= 22);
    await button(page, "Try B").click();
    await page.locator("textarea:focus").press("Enter");
    await page.getByRole("log").getByText("RESTARTS").waitFor();
    assert.equal(await elapsed(page), "0:00");
    await button(page, "Skip 1 minute").click();
    await page.locator(".alert-banner li", { hasText: "1:00" }).waitFor();
    await button(page, "Give up").click();
    await title(page, "What caused it?");
    // A clicker shows every cause before the answer.
    await becomes(async () => {
      await page.keyboard.press("PageDown");
      return button(page, "Producers").getAttribute("aria-pressed");
    }, "false");
    await button(page, "Next item").click();
    await page.waitForURL(/lesson=1\.1/);
  }, { path: "?playlist=incident-7,1.1&present", viewport: { width: 1280, height: 720 } }));
