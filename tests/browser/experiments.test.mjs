// Tests the Experiments view by clicking through it, and the charts in the Metrics tab.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { deflateRawSync } from "node:zlib";
import { becomes, withPage } from "./harness.mjs";
import { begun, goTo, openTab, state, until, useTool } from "./terrarium.mjs";

const home = { path: "?experiments", viewport: { width: 1440, height: 900 }, permissions: ["clipboard-read", "clipboard-write"] };
const button = (page, name) => page.getByRole("button", { name }).first();
const field = (page, name) => page.getByRole("textbox", { name, exact: true });
const bullets = (page) => page.getByRole("list", { name: "Finding" }).getByRole("listitem");
const finished = (page) => bullets(page).first().waitFor({ timeout: 240_000 });
const ownNumbers = (page) => button(page, "Use your own numbers").click();
const hasValue = (page, name, value) => becomes(() => field(page, name).inputValue(), value);

async function choose(page, title) {
  await page.locator(".questions").getByText(title, { exact: true }).click();
  await page.locator(".questions [aria-pressed=true]").getByText(title, { exact: true }).waitFor();
}

async function downloaded(page, name) {
  const [download] = await Promise.all([page.waitForEvent("download"), useTool(page, "Export", name)]);
  return readFile(await download.path());
}

/** Shrinks the rolling deploy to two short runs. */
async function smallDeploy(page) {
  await button(page, "Run an experiment").click();
  await ownNumbers(page);
  await field(page, "Consumers").fill("2");
  await page.getByText("The faded results are for 6 consumers.").waitFor();
  await field(page, "Partitions").fill("4");
  await field(page, "Traffic").fill("5");
  await button(page, "Cooperative").click();
  await button(page, "KIP-848").click();
  await page.getByLabel("Second setting to vary").selectOption("");
  await page.getByRole("group", { name: "Seeds" }).getByRole("button", { name: "1", exact: true }).click();
  await button(page, "Run 2 simulations").click();
  await finished(page);
}

test("an experiment gives the command line's numbers, and its runs open on the stage", () =>
  withPage(async (page) => {
    await smallDeploy(page);
    await useTool(page, "Share");
    await page.getByText("Copied a link").waitFor();
    const link = await page.evaluate(() => navigator.clipboard.readText());
    const native = JSON.parse(execFileSync(process.env.TERRARIUM_BIN, ["experiment", link, "--json"]));
    assert.deepEqual(await bullets(page).allInnerTexts(), native.bullets);
    assert.deepEqual(await page.locator(".finding-answer, .finding-depends").allInnerTexts(), [native.answer, native.depends_on]);
    const csv = String(await downloaded(page, "CSV")).split("\n");
    for (const { settings, runs } of native.variants) {
      for (const [name, value] of Object.entries(runs[0].metrics)) assert.ok(csv.includes(`${settings.strategy},1,${name},,${value ?? ""}`), name);
    }
    assert.equal(String((await downloaded(page, "PNG")).subarray(1, 4)), "PNG");

    await page.locator(".plots figure div").first().hover();
    await becomes(() => page.locator(".plots figcaption b", { hasText: " at " }).count(), 4);
    await button(page, "Watch this run").click();
    await page.locator(".detour", { hasText: "Rolling deploy: Eager" }).waitFor({ timeout: 120_000 });
    await until(page, (it) => it?.time > 20);
    await becomes(async () => Math.round((await state(page)).time), 24);
    assert.equal((await state(page)).playing, false);

    await button(page, "Back to the results").click();
    await becomes(() => bullets(page).allInnerTexts(), native.bullets);
    for (const leave of [() => page.keyboard.press("Escape"), () => page.goBack()]) {
      await page.goForward();
      await page.locator(".detour", { hasText: "Rolling deploy: Eager" }).waitFor();
      await leave();
      await page.locator(".detour").waitFor({ state: "detached" });
      await becomes(() => bullets(page).allInnerTexts(), native.bullets);
    }

    await button(page, "Questions").click();
    await choose(page, "Broker roll");
    await page.goBack();
    await ownNumbers(page);
    await page.reload();
    await hasValue(page, "Consumers", "2");
    await becomes(() => bullets(page).allInnerTexts(), native.bullets);
    await button(page, "Reset to defaults").click();
    await page.getByText("These results are for 6 consumers, 24 partitions, 100 records per second, restart time = 10 s, and time between restarts = 10 s.").waitFor();
    await button(page, "Undo").click();
    await becomes(() => bullets(page).allInnerTexts(), native.bullets);

    await field(page, "Consumers").fill("101");
    await field(page, "Traffic").fill("fast");
    await field(page, "Restart time").fill("77");
    await page.getByText("All assumptions").click();
    await page.getByText("It’s down for 77 s").waitFor();
    await page.getByText("expected a number from 1 to 100.").waitFor();
    assert.ok(await button(page, /^Run \d/).isDisabled());
    assert.deepEqual(await page.locator("label.wrong [aria-invalid]").evaluateAll((all) => all.map((it) => it.title)), ["Consumers", "Traffic"]);
    await page.locator(".outcome.stale").waitFor();
    assert.equal(await bullets(page).count(), 0, "a finding about other numbers is hidden");
  }, { ...home, path: "?course" }));

test("a run can be stopped, and a real cluster's numbers fill in the form", () =>
  withPage(async (page) => {
    await goTo(page, "Experiments");
    await choose(page, "Zone outage");
    await ownNumbers(page);
    await field(page, "Brokers").fill("9");
    await button(page, "Import from a real cluster").click();
    const partition = (n) => `\tTopic: a\tPartition: ${n}\tLeader: 1\tReplicas: 1,2,${n + 3}\tIsr: 1,2,${n + 3}`;
    await field(page, "Your cluster").fill(["Topic: a\tPartitionCount: 2\tReplicationFactor: 3\tConfigs: ", partition(0), partition(1)].join("\n"));
    await button(page, "Use these numbers").click();
    await becomes(() => Promise.all(["Brokers", "Partitions"].map((name) => field(page, name).inputValue())), ["4", "2"]);
    await page.getByText("topic a, this experiment uses brokers = 4, partitions = 2, replication factor = 3").waitFor();
    await button(page, "Undo").click();
    await hasValue(page, "Brokers", "9");
    await button(page, "Switch back").click();
    const workers = page.workers().length;
    await button(page, "Run 9 simulations").click();
    await page.getByRole("heading", { name: /^Running simulation [2-9] of 9 with 4 brokers, 2 partitions, and min.insync.replicas = 1/ }).waitFor({ timeout: 120_000 });
    await button(page, "Stop").click();
    const stopped = await page.getByText(/^Stopped after [1-8] of 9 simulations/).innerText();
    await becomes(() => page.workers().length <= workers, true);
    await page.reload();
    await page.getByText(stopped).waitFor();
    await button(page, /^Run \d/).click();
    assert.match(await page.getByRole("heading", { name: /^Running/ }).innerText(), /simulation [2-9] of 9/);
  }, { ...home, path: "?course" }));

test("a late response doesn't change the question, and missing default results can be run", () =>
  withPage(async (page) => {
    const held = [];
    await page.route("**/results/broker-roll.txt", (route) => held.push(route));
    await page.route("**/results/producer-durability.txt", (route) => route.fulfill({ body: "<h1>Sign in to the network</h1>" }));
    await finished(page);
    await choose(page, "Broker roll");
    await page.getByRole("heading", { name: "Loading the results…" }).waitFor();
    assert.equal(await page.locator("#results :is(table, .btn)").count(), 0, "nothing of the last question is left to read or run");
    await choose(page, "Producer durability");
    await Promise.all([page.waitForResponse("**/broker-roll.txt"), held[0].continue()]);
    await page.getByRole("heading", { name: "Cannot load the default results" }).waitFor();
    await button(page, "Run 12 simulations").click();
    await page.getByRole("heading", { name: /^Running simulation \d+ of 12/ }).waitFor();
    await page.getByRole("rowheader", { name: "acks=all" }).waitFor();
  }, home));

test("a link keeps the user's numbers, and replacing an earlier link or typed text can be undone", () =>
  withPage(async (page) => {
    const follow = (script) => page.evaluate((hash) => (location.hash = hash), `#experiment=1${deflateRawSync(script).toString("base64url")}`);
    const script = (question) => `param length 1\nexperiment --seeds 1\n> # Tiny\n> ${question}\ncluster --brokers 1\nrun \${length}s\n`;
    const heading = (name) => page.getByRole("heading", { name }).waitFor();
    await ownNumbers(page);
    await field(page, "Brokers").fill("5");
    await follow(script("First?"));
    await heading("First?");
    await finished(page);
    await follow("nonsense");
    await heading("Cannot open this experiment");
    await follow(script("Second?"));
    await heading("Second?");
    await button(page, "Undo").click();
    await heading("First?");
    await useTool(page, "Script");
    await field(page, "Script").fill("# unfinished");
    await page.reload();
    await button(page, "Cancel").click();
    await heading("First?");
    await finished(page);
    await button(page, "Undo").click();
    await hasValue(page, "Script", "# unfinished");
    await choose(page, "Broker roll");
    await ownNumbers(page);
    await hasValue(page, "Brokers", "5");
  }, { ...home, path: "?experiments=broker-roll" }));

test("the Metrics tab charts time that was never on screen", () =>
  withPage(
    async (page) => {
      await begun(page, "kafka-topics.sh --create --topic t --partitions 4 --replication-factor 3\nrun 3s\nstop broker 1\nrun 5s\nstart broker 1\nrun 12s");
      await openTab(page, "Charts", "All metrics");
      const chart = page.locator(".plots figure", { hasText: "Under-replicated partitions" });
      await chart.getByText("stop broker 1").waitFor();
      const { width } = await chart.boundingBox();
      await chart.getByRole("img", { name: "Under-replicated partitions" }).click({ position: { x: 46 + 0.35 * (width - 56), y: 40 } });
      await page.mouse.move(0, 0);
      await becomes(() => chart.locator("figcaption b").innerText(), "4");
      await button(page, "Compare runs").click();
      await hasValue(page, "Partitions", "4");
      await page.getByText("The faded results are for 24 partitions.").waitFor();
      assert.equal(await bullets(page).count(), 0, "the default finding isn't about this cluster");
    },
    { viewport: home.viewport },
  ));

const ADVICE = {
  "Rolling deploy": /Killed: Static membership has the lowest peak lag/,
  "Consumer timeouts": /session.timeout.ms = 20 s with max.poll.interval.ms = 60 s/,
  "Zone outage": /^request.timeout.ms = 10 s and 5 s tie for the shortest write delays/,
  "Producer durability": /^Only acks=all with min.insync.replicas=2 lost no acknowledged records/,
  "Broker roll": /^Waiting for the ISR has the shortest write delays/,
  "Scale out": /overloaded.*9 added consumers with 12 partitions has the shortest/,
  "Scale out with a share group": /overloaded.*Share group: Among the healthy variants, 9 added consumers has the shortest/,
};

test("every question shows its default results without the engine, and fits a laptop and a phone", () =>
  withPage(async (page) => {
    await page.route("**/engine_bg.wasm", () => {});
    await page.reload();
    for (const width of [1440, 390]) {
      await page.setViewportSize({ width, height: 664 });
      for (const [question, advice] of Object.entries(ADVICE)) {
        await choose(page, question);
        await finished(page);
        assert.match((await bullets(page).allInnerTexts()).join(" "), advice);
        assert.ok((await page.getByRole("img", { name: "Winner" }).count()) > 0);
        assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), width);
      }
      const overflowing = (all) => all.filter((it) => it.scrollWidth > it.clientWidth).map((it) => it.textContent);
      assert.deepEqual(await page.locator(".questions button").evaluateAll(overflowing), []);
    }
  }, home));

test("the table has units and ranges", () =>
  withPage(async (page) => {
    await finished(page);
    const table = page.locator(".outcome .variants").first();
    assert.match(await table.locator("thead").innerText(), /Peak lag\s+\(records\)/);
    assert.match(await table.locator("tbody").innerText(), /\d–\d/);
  }, home));
