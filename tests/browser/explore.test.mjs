// Tests breakpoints, the search for faults that break a setup, and incidents.

import assert from "node:assert/strict";
import { test } from "node:test";
import { becomes, withPage } from "./harness.mjs";
import { opened, openEpisodeList, paused, state, until, useClock } from "./terrarium.mjs";

const viewport = { width: 1440, height: 900 };
const button = (page, name) => page.getByRole("button", { name, exact: true });
const command = (page, line) => page.evaluate((text) => window.terrarium.command(text), line);

/** Starts a paused session with one partition and a producer that uses `acks`. */
async function begun(page, acks) {
  await opened(page);
  await paused(page);
  const script = `> # Under test
cluster --brokers 3 --controllers 1
kafka-topics.sh --create --topic t --replica-assignment 1:2:3 --config min.insync.replicas=2
producer p --topic t --rate 5/s --producer-property acks=${acks}
run 2s
`;
  await page.evaluate((text) => window.terrarium.restart(text), script);
  await page.locator(".session-name", { hasText: "Under test" }).waitFor();
}

test("a breakpoint stops time, both during playback and when skipping ahead", () =>
  withPage(
    async (page) => {
      await begun(page, "all");
      const before = await state(page);
      await useClock(page, "Breakpoints");
      await page.getByRole("checkbox", { name: "a leader changes" }).click();
      await page.getByLabel("Another condition").fill("acked(p) >");
      await button(page.getByRole("dialog"), "Add").click();
      await page.getByRole("dialog").getByRole("alert").waitFor();
      await page.getByLabel("Another condition").fill("acked(p) >= 30");
      await button(page.getByRole("dialog"), "Add").click();
      await becomes(() => page.getByRole("checkbox", { checked: true }).count(), 2);
      await button(page, "Close").click();
      assert.equal((await state(page)).hash, before.hash, "breakpoints change no history");

      await command(page, "run 10m");
      await page.locator(".hit", { hasText: "acked(p)" }).waitFor();
      assert.equal(await command(page, "show acked(p)"), "30");

      await command(page, "crash broker 1");
      await button(page, "Continue").click();
      await page.locator(".hit", { hasText: "t-0" }).waitFor({ timeout: 60_000 });
      assert.equal((await state(page)).playing, false);
      assert.equal(await command(page, "show leader(t-0)"), "2");
    },
    { viewport },
  ));

test("the explorer finds how acks=1 loses records, and plays it", () =>
  withPage(
    async (page) => {
      await begun(page, "1");
      await openEpisodeList(page);
      await button(page, "Find what breaks it").click();
      await button(page, "t loses no records").click();
      await button(page, "Search").click();
      await button(page, "Play it").waitFor({ timeout: 120_000 });
      assert.ok((await page.locator(".script li").count()) <= 8);
      await button(page, "Play it").click();
      await until(page, (now) => now.playing);
      await page.locator(".laws-chip").waitFor({ state: "detached" });
      await page.evaluate(() => window.terrarium.advance(90));
      assert.ok(Number(await command(page, "show lost()")) > 0);
      // The explanation continues on the title's line, instead of squeezing the title into a column.
      await page.setViewportSize({ width: 1280, height: 600 });
      await page.locator(".laws-chip:visible").click();
      const title = page.locator(".dialog .laws-list .broken .explained").first();
      assert.equal(await title.evaluate((element) => element.getClientRects().length), 1);
      assert.match(await page.locator(".dialog .laws-list .broken").first().innerText(), /lost \(broken\): /);
    },
    { viewport },
  ));

test("a search can be stopped, and reports what it tried", () =>
  withPage(
    async (page) => {
      await begun(page, "all");
      await openEpisodeList(page);
      await button(page, "Find what breaks it").click();
      await button(page, "t loses no records").waitFor();
      await page.getByLabel("It’s broken if").fill("acked(p) < 0");
      await button(page, "Search").click();
      await page.waitForFunction(() => document.querySelector(".inquiry progress")?.value >= 2);
      await button(page, "Stop").click();
      await button(page, "Back").waitFor();
      assert.match(await page.locator(".inquiry").innerText(), /\d+ (fault )?(schedules|tries)/);
    },
    { viewport },
  ));

test("an incident can only be investigated with Kafka's tools, and each use is counted", () =>
  withPage(
    async (page) => {
      await page.getByText(/A customer calls/).waitFor({ timeout: 60_000 });
      await page.getByRole("button", { name: /See the question/ }).click();
      await page.getByLabel("Command line").fill("status");
      await page.keyboard.press("Enter");
      await page.getByText(/you can only use Kafka's tools/).first().waitFor();
      await page.getByRole("button", { name: "kafka-topics.sh --describe" }).click();
      await page.getByText(/PartitionCount/).first().waitFor();
      assert.match(await page.locator(".par").innerText(), /^Commands used: 1\. Par: \d\.$/);
    },
    { viewport, path: "?lesson=sick-7" },
  ));

test("the diagnosis quiz has logs, gives its verdict immediately, and rejects a fix that gives up durability", () =>
  withPage(
    async (page) => {
      await page.getByRole("button", { name: /See the question/ }).click({ timeout: 60_000 });
      await page.getByRole("button", { name: "logs", exact: true }).click();
      await page.getByText(/NOT_ENOUGH_REPLICAS/).first().waitFor();
      await page.getByRole("radio", { name: /too few replicas/ }).click();
      await page.getByRole("button", { name: /Check my answer/ }).click();
      await page.getByText("You called it").waitFor();
      await page.getByRole("button", { name: /Start the challenge/ }).click();
      await page.getByLabel("Command line").fill("kafka-configs.sh --alter --topic payments --add-config min.insync.replicas=1");
      await page.keyboard.press("Enter");
      await page.locator(".verdict.wrong", { hasText: "That gave up durability" }).waitFor();
    },
    { viewport, path: "?lesson=sick-11" },
  ));
