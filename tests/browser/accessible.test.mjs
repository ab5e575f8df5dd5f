// Runs axe on every page of the drawer, every dialog, the menus, the cards, and a question, in both themes and on a phone.

import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { test } from "node:test";
import { fullTier, withPage } from "./harness.mjs";
import { goTo, openTab, pausedAfter, select, showAllActions, skipRun, state, until, useClock } from "./terrarium.mjs";

const axe = createRequire(import.meta.url).resolve("axe-core/axe.min.js");

/** Fails if axe finds any violations. `where` describes what is open. */
async function check(page, where) {
  if (!(await page.evaluate(() => Boolean(window.axe)))) await page.addScriptTag({ path: axe });
  const { violations } = await page.evaluate(() => window.axe.run({ resultTypes: ["violations"] }));
  assert.deepEqual(violations.map((v) => `${v.id}: ${v.nodes.map((n) => n.html.slice(0, 120)).join(" | ")}`), [], where);
}

test("the code lab", () =>
  withPage(
    async (page) => {
      await pausedAfter(page, 0);
      await page.getByRole("button", { name: /^Run/ }).click();
      await page.getByRole("button", { name: "consumer, line 7" }).waitFor();
      await page.evaluate(() => window.terrarium.pause());
      await check(page, "a program that runs");
    },
    { path: "?lab" },
  ));

test("a pasted log and an error's page, on a phone", () =>
  withPage(async (page) => {
    await check(page, "the paste box");
    for (const [name, part] of [["Try an example", ".diagnosis"], ["See the causes and the fix", ".error-verdict"], ["Error messages", ".error-list"]]) {
      await page.getByText(name, { exact: true }).first().click();
      await page.locator(part).first().waitFor();
      await check(page, name);
      assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 390, name);
    }
  }, { path: "?explain", viewport: { width: 390, height: 664 }, colorScheme: "dark" }));

const TABS = [
  ["What happened"],
  ...["Charts", "All metrics"].map((name) => ["Charts", name]),
  ...["All events", "Event log", "Logs", "Messages"].map((name) => ["Events", name]),
  ["Terminal"],
  ...["Groups and offsets", "Records", "Cluster", "Selection"].map((name) => ["Inspect", name]),
];
const DIALOGS = ["keys", "terms", "sessions", "laws", "judgement", "new", "cluster", "configs:topic:orders", "configs:brokers", "configs:producer:checkout", "configs:consumer:bill-1"];

/** Opens each page of the drawer, and then the clock's menu. */
async function drawerAndClock(page) {
  for (const tab of TABS) {
    await openTab(page, ...tab);
    await check(page, tab.join(" > "));
  }
  await page.locator(".tempo-button").click();
  await page.getByRole("group", { name: "Clock" }).waitFor();
  await check(page, "the clock's menu");
  await page.keyboard.press("Escape");
}

/** Opens the card of a group, which has every kind of control. */
async function groupCard(page) {
  await select(page, "at-group-billing");
  await page.keyboard.press("Enter");
  await page.locator(".quick").getByRole("slider").waitFor();
  await check(page, "a group's card");
  await page.keyboard.press("Escape");
}

/** Opens each dialog through its link, without reloading the page. */
async function dialogs(page) {
  for (const name of DIALOGS) {
    await page.evaluate((name) => {
      history.pushState(null, "", `?dialog=${name}`);
      dispatchEvent(new PopStateEvent("popstate"));
    }, name);
    await page.getByRole("dialog").waitFor();
    await check(page, `the dialog ${name}`);
    await page.keyboard.press("Escape");
    await page.getByRole("dialog").waitFor({ state: "detached" });
  }
}

for (const colorScheme of ["light", "dark"]) {
  (colorScheme === "dark" ? test : fullTier)(`every list and dialog, ${colorScheme}`, () =>
    withPage(
      async (page) => {
        await pausedAfter(page, 2);
        assert.equal(await page.evaluate(() => document.documentElement.dataset.theme), colorScheme);
        await drawerAndClock(page);
        await page.locator(".insp").getByRole("button", { name: "High watermark" }).click();
        await page.locator(".card").waitFor();
        await check(page, "a term's card");
        await page.keyboard.press("Escape");
        await dialogs(page);
        await groupCard(page);
        await select(page, "at-broker-2");
        await page.keyboard.press("Enter");
        await showAllActions(page);
        await check(page, "a menu");
        await page.getByRole("menuitem", { name: /^Crash broker/ }).click();
        await until(page, (s) => s.scene.brokers.some((broker) => broker.process === "down"));
        await page.evaluate(() => window.terrarium.advance(12));
        await openTab(page, "What happened");
        await page.getByRole("listbox", { name: "Sequence of events" }).waitFor();
        await check(page, "a broker that is down, and its episode");
        await openTab(page, "Charts", "Charts");
        const { time } = await state(page);
        await page.keyboard.press("Shift+ArrowLeft");
        await until(page, `(s) => s.time < ${time}`);
        await page.keyboard.press("p");
        await page.getByRole("group", { name: "Branches" }).waitFor();
        await page.keyboard.press("w");
        await page.getByRole("dialog", { name: "What if…?" }).waitFor();
        await check(page, "a what-if");
        await page.getByRole("button", { name: "Cancel" }).click();
        await useClock(page, "Compare");
        await page.getByRole("list", { name: "Differences" }).waitFor();
        await check(page, "a comparison");
      },
      { colorScheme, viewport: { width: 1280, height: 720 } },
    ));

  (colorScheme === "light" ? test : fullTier)(`on a phone, ${colorScheme}`, () =>
    withPage(
      async (page) => {
        await pausedAfter(page, 2);
        await groupCard(page);
        await drawerAndClock(page);
        await dialogs(page);
      },
      { colorScheme, viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true, deviceScaleFactor: 2 },
    ));
}

for (const colorScheme of ["light", "dark"]) {
  (colorScheme === "light" ? test : fullTier)(`the course and every state of a lesson, ${colorScheme}`, () =>
    withPage(
      async (page) => {
        const press = (name) => page.getByRole("button", { name }).click();
        await page.locator(".hero .first-frame").waitFor({ state: "detached" });
        await check(page, "the course");
        await page.getByRole("link", { name: /What if no consumer is running/ }).first().click();
        await page.getByRole("button", { name: /Make a prediction/ }).waitFor();
        await check(page, "the setup");
        await press(/Make a prediction/);
        await page.getByRole("radio", { name: /will drop it/ }).click();
        await check(page, "the prediction");
        await press(/Send Alice's order/);
        await check(page, "the run");
        await skipRun(page);
        await check(page, "the verdict on the prediction");
        await press("Next question");
        await page.getByRole("radio").nth(1).click();
        await check(page, "the check");
        await press("See why");
        await check(page, "the explanation");
        await press("Start the challenge");
        await press("Show a hint");
        await page.locator(".helps").getByRole("button", { name: "More" }).click();
        await press("kafka-topics.sh --describe");
        await page.locator(".typed .out").waitFor();
        await check(page, "the challenge");
        await goTo(page, "Learn");
        await page.getByRole("link", { name: "Summary" }).first().click();
        await page.locator(".quiz button").first().click();
        await check(page, "a summary");
      },
      { colorScheme, front: true },
    ));
}
