// Tests the controls on the stage, the cards, and What happened: episodes, their diagrams, and their reruns.

import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { test } from "node:test";
import { becomes, withPage } from "./harness.mjs";
import { begun, opened, openTab, select, shown, state, until, useTool } from "./terrarium.mjs";

const still = { viewport: { width: 1440, height: 900 }, reducedMotion: "reduce", detail: "Simple", path: "?sandbox&seed=1" };
const phone = { ...still, viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true };

const button = (within, name) => within.getByRole("button", { name, exact: typeof name === "string" });
const onStage = (page, name) => button(page.locator(".stage-buttons"), name);
const drawer = (page) => page.getByRole("complementary", { name: "What happened" });
const headline = (page) => drawer(page).getByRole("heading", { level: 2 });
const advance = (page, seconds) => page.evaluate((span) => window.terrarium.advance(span), seconds);
const command = (page, line) => page.evaluate((text) => window.terrarium.command(text), line);
const time = async (page) => (await state(page)).time;
const down = async (page) => (await state(page)).scene.brokers.filter(({ process }) => process === "down").map(({ id }) => id);

/** Broker 2 leads the only partition. */
const ORDERS = `cluster --brokers 3 --controllers 1 --network teaching
kafka-topics.sh --create --topic orders --replica-assignment 2:3:1 --config min.insync.replicas=2
producer checkout --topic orders --rate 2/s
run 6s
`;

/** Waits for an episode to open automatically, and until the stage takes clicks again. */
async function episodeOpened(page) {
  await drawer(page).waitFor();
  await page.waitForTimeout(350);
}

/** Crashes the leader with its power button, and runs until the outage is over. */
async function failOver(page) {
  await begun(page, ORDERS);
  await onStage(page, "Crash broker 2").click();
  await episodeOpened(page);
  await advance(page, 15);
  await drawer(page).getByText("Broker 3 took over orders-0").waitFor();
}

test("a power button crashes and starts a broker, paused or playing, and Undo takes that back", () =>
  withPage(async (page) => {
    const before = await opened(page);
    await onStage(page, "Crash broker 2").click();
    await becomes(() => down(page), [2]);
    await episodeOpened(page);
    await onStage(page, "Start broker 2").click();
    await becomes(() => down(page), []);
    assert.deepEqual([await time(page), (await state(page)).playing], [before.time, false]);

    for (const expected of [[2], []]) {
      await button(page, "Undo the last command").click();
      await becomes(() => down(page), expected);
    }
    assert.equal((await state(page)).traceHash, before.traceHash);

    await button(page, "Play").click();
    await onStage(page, "Crash broker 3").click();
    await becomes(() => down(page), [3]);
    await onStage(page, "Start broker 3").waitFor();
    assert.equal((await state(page)).playing, true);
  }, still));

test("plus clones a group's member, and minus shuts down the newest one", () =>
  withPage(async (page) => {
    const members = async () => (await state(page)).scene.groups[0].members;
    await opened(page);
    await onStage(page, "Add a member to billing").click();
    await becomes(() => page.locator(".stepper b").textContent(), "3");
    await advance(page, 8);
    assert.deepEqual(await members(), ["bill-1", "bill-2", "bill-3"]);

    await episodeOpened(page);
    await onStage(page, "Shut down bill-3").click();
    await becomes(() => page.locator(".stepper b").textContent(), "2");
    await onStage(page, "Shut down bill-2").waitFor();
    await advance(page, 8);
    assert.deepEqual(await members(), ["bill-1", "bill-2"]);

    await page.locator("canvas[role=listbox]").press("Shift+C");
    await becomes(() => page.locator(".stepper b").textContent(), "1");
  }, still));

test("a card's slider and segments run commands, by mouse and by keyboard, and the card stays open", () =>
  withPage(async (page) => {
    await begun(page, ORDERS);
    await select(page, await page.locator(".glass [role=option]", { hasText: /^producer checkout/ }).getAttribute("id"));
    await page.keyboard.press("Enter");
    const card = page.getByRole("region", { name: "Card for checkout" });
    const [rate, acks] = [card.getByRole("slider", { name: "Rate" }), card.getByRole("group", { name: "acks" })];
    const ran = (line) => page.locator(`.undo[title*="${line}"]`).waitFor();

    await rate.press("ArrowRight");
    await ran("tune producer checkout --rate 4/s");
    const { width, height } = await rate.boundingBox();
    await rate.click({ position: { x: width - 2, y: height / 2 } });
    await ran("tune producer checkout --rate 200/s");
    await becomes(() => rate.getAttribute("aria-valuetext"), "200 records/s");

    for (const [value, choose] of [["1", (it) => it.click()], ["0", (it) => it.press("Enter")]]) {
      await choose(button(acks, value));
      await ran(`acks=${value}`);
      await becomes(() => acks.getByRole("button", { pressed: true }).textContent(), value);
    }
    await page.keyboard.press("Escape");
    await card.waitFor({ state: "detached" });
    await page.locator("canvas:focus").waitFor();
  }, still));

test("scissors cut and heal the selection's links", () =>
  withPage(async (page) => {
    await begun(page, ORDERS);
    assert.equal(await page.locator(".scissors").count(), 0);
    await select(page, "at-broker-2");
    await onStage(page, "Cut the link to broker 3").click();
    await episodeOpened(page);
    await advance(page, 50);
    assert.deepEqual((await state(page)).scene.partitions[0].isr.toSorted(), [1, 2]);

    await onStage(page, "Heal the link to broker 3").click();
    await onStage(page, "Cut the link to broker 3").waitFor();
    await advance(page, 35);
    assert.deepEqual((await state(page)).scene.partitions[0].isr.toSorted(), [1, 2, 3]);
  }, still));

test("an episode opens automatically until the drawer is closed, and Skip ahead ends its wait", () =>
  withPage(async (page) => {
    await begun(page, ORDERS);
    await onStage(page, "Crash broker 2").click();
    await drawer(page).locator("header", { hasText: "You crashed broker 2" }).waitFor();
    await advance(page, 2);
    await button(drawer(page), /^Skip ahead/).click();
    await until(page, (it) => it.scene.partitions[0].leader === 3);
    await button(drawer(page), /^Skip ahead/).waitFor({ state: "detached" });
    assert.match(await headline(page).innerText(), /checkout.* \d+\.\d\ss/);

    await button(page, "Close the drawer").click();
    await advance(page, 10);
    await onStage(page, "Crash broker 3").click();
    await becomes(() => down(page), [2, 3]);
    await advance(page, 1);
    await shown(page);
    assert.equal(await page.locator(".drawer").count(), 0);

    await button(page.locator(".scrubber"), /You crashed broker 3/).click();
    await drawer(page).locator("header", { hasText: "You crashed broker 3" }).waitFor();
    await button(page, "All episodes").click();
    await becomes(() => page.locator(".entries li").count(), 2);
  }, still));

test("a diagram's rows move the playhead, by click and by arrow keys, and its arrows open their messages", () =>
  withPage(async (page) => {
    await failOver(page);
    const diagram = page.getByRole("listbox", { name: "Sequence of events" });
    const times = (await diagram.getByRole("option").allTextContents()).map(Number.parseFloat);
    const isAt = (seconds) => becomes(async () => Math.abs((await time(page)) - seconds) < 0.011, true);

    await diagram.locator("[data-row] .time").last().click();
    await isAt(times.at(-1));
    await diagram.locator("[data-row] .time").first().click();
    await isAt(times[0]);
    const active = () => diagram.getAttribute("aria-activedescendant");
    const first = await active();
    await page.keyboard.press("ArrowDown");
    await isAt(times[Number(first.slice("step-".length)) + 1]);
    await becomes(async () => (await active()) === first, false);
    await page.keyboard.press("ArrowUp");
    await isAt(times[0]);
    await becomes(active, first);

    await diagram.locator("[data-arrow]").last().click();
    await page.locator(".insp").getByRole("heading", { name: /^\w+ (request|response)/ }).first().waitFor();
  }, still));

test("Try reruns an episode in a branch, Back returns to the original, and Keep stays", () =>
  withPage(async (page) => {
    await failOver(page);
    const [before, original] = [await state(page), await headline(page).innerText()];
    const rerun = async () => {
      await button(drawer(page), /^Try \d/).first().click();
      await drawer(page).getByText("Trade-off:").waitFor();
    };

    await rerun();
    const [slow, fast] = (await page.locator(".both > b").allTextContents()).map(Number.parseFloat);
    assert.ok(fast < slow - 2, `${slow} s, then ${fast} s`);
    await button(drawer(page), "Back to 9 s").click();
    await until(page, `(it) => it.branch === "main" && it.time === ${before.time} && it.traceHash === "${before.traceHash}"`);
    await becomes(() => headline(page).innerText(), original);

    await rerun();
    await button(drawer(page), /^Keep /).click();
    await page.locator(".branch-chip", { hasText: "broker.session.timeout.ms" }).waitFor();
    assert.match((await state(page)).branch, /^broker\.session\.timeout\.ms: /);
    await headline(page).filter({ hasText: fast.toFixed(1) }).waitFor();
  }, still));

test("Compare protocols reruns a rebalance with each of them, and any rerun can go on the stage", () =>
  withPage(async (page) => {
    await opened(page);
    await onStage(page, "Add a member to billing").click();
    await episodeOpened(page);
    await advance(page, 12);
    await button(drawer(page), "Compare protocols").click();
    await headline(page).filter({ hasText: "Eager paused all 3 partitions." }).waitFor();
    assert.deepEqual(await page.locator(".protocol h3").allTextContents(), ["Eager", "Cooperative", "KIP-848"]);
    await until(page, (it) => it.branch === "Protocol: KIP-848");

    await button(drawer(page), "Show Cooperative on the stage").click();
    await page.locator(".protocol.open", { hasText: "Cooperative" }).getByText("heartbeat.interval.ms").waitFor();
    await button(drawer(page), "Keep Cooperative").click();
    await button(page, "Branch: Protocol: Cooperative").waitFor();
  }, still));

test("a released link to the rebalance dialog offers a change, and compares it with static membership too", () =>
  withPage(
    async (page) => {
      await opened(page);
      await button(drawer(page), "A member restarts").click();
      await button(drawer(page), "Add static membership").click({ timeout: 60_000 });
      await page.locator(".protocol.open", { hasText: "Static membership" }).waitFor();
      assert.equal(await page.locator(".protocol").count(), 4);
    },
    { ...still, path: "?sandbox&seed=1&dialog=rebalancing:restarts" },
  ));

test("Charts adds and removes a chart, and a reload keeps the terminal's commands", () =>
  withPage(async (page) => {
    await failOver(page);
    await openTab(page, "Charts");
    await button(page, "Remove the chart: Records acknowledged per second").click();
    await page.getByRole("combobox", { name: "Add a chart" }).selectOption("Offline partitions");
    await becomes(() => page.locator(".track figcaption span").allTextContents(), ["Offline partitions"]);
    await page.getByRole("combobox", { name: "Period" }).selectOption("This episode");
    await page.locator(".scrub input:not([min='0'])").waitFor();

    await command(page, "start broker 2");
    await page.evaluate(() => window.terrarium.save());
    await page.reload();
    await opened(page);
    await openTab(page, "Terminal");
    await page.locator(".term li", { hasText: "start broker 2" }).waitFor();
  }, still));

test("a card's tool takes effect while paused, and a new partition's wait can be skipped", () =>
  withPage(async (page) => {
    await begun(page, ORDERS);
    await select(page, "at-orders-0");
    await page.keyboard.press("Enter");
    await button(page.locator(".quick"), "Add a partition").click();
    await until(page, (it) => it.scene.partitions.some(({ name }) => name === "orders-1") && !it.playing);

    await advance(page, 2);
    await openTab(page, "What happened");
    await headline(page).filter({ hasText: "checkout still hasn’t found the new partition" }).waitFor();
    await button(drawer(page), /^Skip ahead/).click();
    await headline(page).filter({ hasText: /^checkout took 29\d\.\d\ss to find/ }).waitFor();
  }, still));

test("a restarted consumer's group can be inspected while its old member is still in it", () =>
  withPage(async (page) => {
    await opened(page);
    for (const [label, seconds] of [["Crash bill-1", 5], ["Start bill-1", 10]]) {
      await onStage(page, label).click();
      await episodeOpened(page);
      await advance(page, seconds);
    }
    await button(drawer(page), "Why?").click();
    await becomes(() => page.locator(".insp").getByRole("rowheader", { name: "bill-1" }).count(), 2);
  }, still));

test("a broker that's started again shows how long it will lead nothing", () =>
  withPage(async (page) => {
    await failOver(page);
    await onStage(page, "Start broker 2").click();
    await advance(page, 10);
    await headline(page).filter({ hasText: "Broker 2 is in sync, but has led nothing for" }).waitFor();
    await button(drawer(page), "Elect preferred leaders now").click();
    await until(page, (it) => it.scene.partitions[0].leader === 2);
  }, still));

test("Events lists changes and log lines together, and the stage has a legend", () =>
  withPage(async (page) => {
    await failOver(page);
    await openTab(page, "Events");
    await page.locator(".log li", { hasText: "WARN [checkout]" }).first().waitFor();
    await button(page, "Logs").click();
    await page.locator(".log code").first().waitFor({ state: "detached" });
    await page.getByRole("searchbox", { name: "Filter events" }).fill("Produce v");
    await page.getByText("No events contain").waitFor();
    await button(page, "Show routine").click();
    await button(page.locator(".log"), "Produce request").first().click();
    await page.locator(".insp").getByRole("heading", { name: /^Produce request/ }).first().waitFor();

    await button(page, "Legend").click();
    await page.getByRole("list", { name: "Legend" }).getByText("Earlier records").waitFor();
  }, still));

test("an episode can be saved as an image, and its link opens it even if there's a later one", () =>
  withPage(async (page) => {
    await failOver(page);
    const sentence = await headline(page).innerText();
    const [file] = await Promise.all([page.waitForEvent("download"), button(page, "Save as an image").click()]);
    assert.equal(file.suggestedFilename(), "kafka-terrarium-episode.svg");
    const readImage = (svg) => new DOMParser().parseFromString(svg, "image/svg+xml").querySelector(":root:not(:has(parsererror)) > .headline")?.textContent;
    assert.equal(await page.evaluate(readImage, await readFile(await file.path(), "utf8")), sentence);

    for (const line of ["start broker 2", "crash broker 3"]) {
      await command(page, line);
      await advance(page, 15);
    }
    await button(page, "All episodes").click();
    await button(page.locator(".entries"), /You crashed broker 2/).click();
    await button(page, "Link to this episode").click();
    const link = await page.getByRole("dialog").getByRole("textbox").inputValue();
    const other = await page.context().newPage();
    await other.goto(link);
    await drawer(other).locator("header", { hasText: "You crashed broker 2" }).waitFor();
    await becomes(() => headline(other).innerText(), sentence);
  }, still));

test("a loss shows the old leader's log next to the new leader's", () =>
  withPage(async (page) => {
    const faults = "cut broker 2 broker 3\ncut broker 2 broker 1\nsend kiosk value=tea\nrun 1s\ncrash broker 2\nrun 14s\n";
    await begun(page, `${ORDERS}producer kiosk --topic orders --producer-property acks=1\nrun 2s\n${faults}`);
    await openTab(page, "What happened");
    await headline(page).filter({ hasText: "1 acknowledged record was lost." }).waitFor();
    const logs = drawer(page).getByRole("table");
    await becomes(() => logs.getByRole("columnheader").allTextContents(), ["Offset", "Broker 2 old leader", "Broker 3 new leader"]);
    await logs.getByText("The logs diverge here").waitFor();
    await logs.locator(".lost", { hasText: "tea" }).waitFor();
    await button(drawer(page), "Try acks=all").waitFor();
    await button(page, "1 guarantee broken").waitFor();
  }, still));

test("a large cluster is a grid, with power buttons and a card for each column", () =>
  withPage(async (page) => {
    await opened(page);
    await page.locator(".glass.is-grid").waitFor();
    await select(page, "at-orders-1");
    await page.keyboard.press("Enter");
    const { leader } = (await state(page)).scene.partitions.find(({ name }) => name === "orders-1");
    await button(page.getByRole("region", { name: "Card for orders-1" }), "Crash its leader").click();
    await becomes(() => down(page), [leader]);
    await episodeOpened(page);
    await onStage(page, `Start broker ${leader}`).click();
    await becomes(() => down(page), []);
    assert.equal(await page.locator(".glass.is-grid").count(), 1);

    await onStage(page, "Rack b").click({ position: { x: 4, y: 4 } });
    await button(page.getByRole("region", { name: "Card for Rack b" }), "Cut power").click();
    await becomes(async () => (await down(page)).length, 2);
  }, { ...still, path: "?scenario=three-racks" }));

test("on a phone, a tap on a power button opens its episode below the stage, and Tools has Undo", () =>
  withPage(async (page) => {
    await begun(page, ORDERS);
    await onStage(page, "Crash broker 2").tap();
    await episodeOpened(page);
    await advance(page, 15);
    await drawer(page).getByText("Broker 3 took over orders-0").waitFor();
    const [stage, sheet] = [await page.locator(".glass").boundingBox(), await drawer(page).boundingBox()];
    assert.ok(stage.height > 150 && sheet.y >= stage.y + stage.height - 1 && sheet.width === 390, JSON.stringify([stage, sheet]));
    assert.equal(await page.locator(".panel").evaluate((it) => it.scrollWidth - it.clientWidth), 0);

    await useTool(page, "Undo");
    await becomes(() => down(page), []);
    await button(page, "Close the drawer").tap();
    await drawer(page).waitFor({ state: "detached" });
  }, phone));
