// Tests the Experiments view by clicking through it, and the charts in the Metrics tab.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { becomes, fullTier, withPage } from "./harness.mjs";
import { begun, state } from "./terrarium.mjs";

const home = { path: "?course", viewport: { width: 1440, height: 900 }, permissions: ["clipboard-read", "clipboard-write"] };
const button = (page, name) => page.getByRole("button", { name }).first();
const field = (page, name) => page.getByRole("textbox", { name, exact: true });
const bullets = (page) => page.getByRole("list", { name: "Finding" }).getByRole("listitem");
const finished = (page) => bullets(page).first().waitFor({ timeout: 240_000 });

async function downloaded(page, name) {
  const [download] = await Promise.all([page.waitForEvent("download"), button(page, name).click()]);
  return readFile(await download.path());
}

/** Shrinks the rolling deploy to two short runs. */
async function smallDeploy(page) {
  await button(page, "Run an experiment").click();
  await field(page, "Consumers").fill("2");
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
    await button(page, "Copy link").click();
    await page.getByText("Copied a link").waitFor();
    const link = await page.evaluate(() => navigator.clipboard.readText());
    const native = JSON.parse(execFileSync(process.env.TERRARIUM_BIN, ["experiment", link, "--json"]));
    assert.deepEqual(await bullets(page).allInnerTexts(), native.bullets);
    const csv = String(await downloaded(page, "CSV")).split("\n");
    for (const { settings, runs } of native.variants) {
      for (const [name, value] of Object.entries(runs[0].metrics)) assert.ok(csv.includes(`${settings.strategy},1,${name},,${value ?? ""}`), name);
    }
    assert.equal(String((await downloaded(page, "PNG")).subarray(1, 4)), "PNG");

    await page.locator(".plots figure div").first().hover();
    await becomes(() => page.locator(".plots figcaption b", { hasText: " at " }).count(), 4);
    await button(page, "Watch this run").click();
    await page.locator(".scen", { hasText: "Rolling deploy: Eager" }).waitFor({ timeout: 120_000 });
    await becomes(async () => Math.round((await state(page)).time), 24);
    assert.equal((await state(page)).playing, false);

    await button(page, "Back to results").click();
    assert.deepEqual(await bullets(page).allInnerTexts(), native.bullets, "the results outlive the view");
    await field(page, "Consumers").fill("101");
    await page.getByText("expected a number from 1 to 100").waitFor();
    assert.ok(await button(page, /^Run \d/).isDisabled());
    assert.deepEqual(await page.locator("form label.wrong").allInnerTexts().then((all) => all.map((it) => it.trim())), ["Consumers"]);
    await page.locator(".outcome.stale").waitFor();
    assert.equal(await bullets(page).count(), 0, "a finding about other numbers is hidden");
  }, home));

test("a run can be stopped, and a real cluster's numbers fill in the form", () =>
  withPage(async (page) => {
    await button(page, "Experiments").click();
    await button(page, "Zone outage").click();
    await button(page, "Import from a real cluster").click();
    const partition = (n) => `\tTopic: a\tPartition: ${n}\tLeader: 1\tReplicas: 1,2,${n + 3}\tIsr: 1,2,${n + 3}`;
    await field(page, "Your cluster").fill(["Topic: a\tPartitionCount: 2\tReplicationFactor: 3\tConfigs: ", partition(0), partition(1)].join("\n"));
    await button(page, "Use these numbers").click();
    await becomes(() => Promise.all(["Brokers", "Partitions"].map((name) => field(page, name).inputValue())), ["4", "2"]);
    await page.getByText("topic a, this experiment uses brokers = 4, partitions = 2, replication factor = 3").waitFor();
    const workers = page.workers().length;
    await button(page, "Run 9 simulations").click();
    await page.getByRole("heading", { name: /^Finished [1-8] of 9/ }).waitFor({ timeout: 120_000 });
    await button(page, "Stop and keep results").click();
    await page.getByText(/^Stopped after [1-8] of 9 simulations/).waitFor();
    await becomes(() => page.workers().length <= workers, true);
  }, home));

test("the Metrics tab charts time that was never on screen", () =>
  withPage(
    async (page) => {
      await begun(page, "kafka-topics.sh --create --topic t --partitions 4 --replication-factor 3\nrun 3s\nstop broker 1\nrun 5s\nstart broker 1\nrun 12s");
      await page.getByRole("tab", { name: "Metrics" }).click();
      const chart = page.locator(".plots figure", { hasText: "Under-replicated partitions" });
      await chart.getByText("stop broker 1").waitFor();
      const { width } = await chart.boundingBox();
      await chart.getByRole("img", { name: "Under-replicated partitions" }).click({ position: { x: 46 + 0.35 * (width - 56), y: 40 } });
      await page.mouse.move(0, 0);
      await becomes(() => chart.locator("figcaption b").innerText(), "4");
      await button(page, "Compare runs").click();
      await becomes(() => field(page, "Partitions").inputValue(), "4");
    },
    { viewport: home.viewport },
  ));

const ADVICE = {
  "Rolling deploy": /Killed: Static membership has the lowest peak lag/,
  "Consumer timeouts": /session.timeout.ms = 20 s with max.poll.interval.ms = 60 s/,
  "Zone outage": /^request.timeout.ms = 10 s and 5 s tie for the shortest write delays/,
  "Producer durability": /^Only acks=all with min.insync.replicas=2 lost no acknowledged records/,
  "Broker roll": /^Waiting for the ISR has the shortest write delays/,
  "Scale out": /overloaded.*added consumers = 9 with partitions = 12 has the shortest/,
  "Scale out with a share group": /overloaded.*Share group: Of the rest, added consumers = 9 has the shortest/,
};

for (const [question, advice] of Object.entries(ADVICE)) {
  fullTier(`${question} runs with its defaults, and fits a phone`, () =>
    withPage(
      async (page) => {
        await button(page, "Run an experiment").click();
        await button(page, question).click();
        await page.locator(".questions [aria-pressed=true]", { hasText: question }).waitFor();
        await button(page, /^Run \d/).click();
        await finished(page);
        assert.match((await bullets(page).allInnerTexts()).join(" "), advice);
        assert.ok((await page.getByRole("img", { name: "Winner" }).count()) > 0);
        assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), 390);
      },
      { ...home, viewport: { width: 390, height: 664 } },
    ),
  );
}
