// Tests what leads a beginner through the sandbox: episodes, ready questions, marks, filters, and the gallery.

import assert from "node:assert/strict";
import { test } from "node:test";
import { becomes, withPage } from "./harness.mjs";
import { opened, openTab, paused, state, until, useTool } from "./terrarium.mjs";

const beginner = { detail: null, reducedMotion: "reduce", viewport: { width: 1280, height: 720 }, path: "?sandbox&seed=1" };
const button = (page, name) => page.getByRole("button", { name });
const advance = (page, seconds) => page.evaluate((span) => window.terrarium.advance(span), seconds);
const command = (page, line) => page.evaluate((text) => window.terrarium.command(text), line);
const answer = (page, text) => page.locator(".drawer .episode").getByText(text).first().waitFor();

test("a crash gets its answer, its causes, a mark, and a what-if without it", () =>
  withPage(async (page) => {
    await opened(page);
    const { time, scene } = await paused(page);
    const leaderIn = ({ partitions }) => partitions.find(({ name }) => name === "orders-0").leader;
    const old = leaderIn(scene);
    await button(page, /^Crash a leader/).click();
    await page.locator(".drawer > header", { hasText: `You crashed broker ${old}` }).waitFor();
    await answer(page, "Click Play to see what happens.");
    await advance(page, 14);
    await answer(page, `Broker ${leaderIn((await state(page)).scene)} took over orders-0`);

    await button(page, "Why?").click();
    await becomes(() => page.locator(".insp h3").first().textContent(), "What led to it");
    assert.match(await page.locator(".insp .causes li").first().textContent(), new RegExp(`You crashed broker ${old}`));
    await page.locator(".scrubber").getByRole("button", { name: `You crashed broker ${old}` }).click();
    await becomes(async () => (await state(page)).time, time);

    await button(page, "Try another change").click();
    await button(page, `What if broker ${old} hadn’t crashed?`).click();
    const heading = page.getByRole("heading", { name: new RegExp(`with broker ${old}’s crash and .* without it`) });
    const sentence = await heading.textContent();
    await page.reload();
    assert.equal(await heading.textContent(), sentence);
  }, beginner));

test("Why? still blames the crash after a consumer joins, and scrolls to its answer", () =>
  withPage(async (page) => {
    await opened(page);
    await paused(page);
    await command(page, "crash broker 2");
    await advance(page, 20);
    await button(page, /^Add a consumer/).click();
    await advance(page, 15);
    const why = page.locator(".why-now", { hasText: "Broker 2 is down." }).getByRole("button", { name: "Why?" });
    await why.click();
    await page.locator(".insp .causes li", { hasText: "You crashed broker 2" }).waitFor();
    assert.doesNotMatch(await page.locator(".insp .causes").textContent(), /bill-3/);

    const inspector = page.locator(".insp");
    const scrollTop = () => inspector.evaluate((element) => element.scrollTop);
    await inspector.evaluate((element) => element.scrollTo(0, 100));
    await becomes(scrollTop, 100);
    await openTab(page, "What happened");
    await why.click();
    await becomes(scrollTop, 0);
  }, beginner));

test("the answer about acks=1 comes from a detour, and the one about a new consumer is still there afterward", () =>
  withPage(async (page) => {
    await opened(page);
    await button(page, /^Add a consumer/).click();
    await page.getByRole("region", { name: "Caption" }).getByText("bill-3 is joining group billing.").waitFor();
    await advance(page, 5);
    await button(page, "Close the drawer").click();
    await button(page, /^Lose a record/).click();
    await page.getByRole("region", { name: "Detour" }).waitFor();
    await page.locator(".drawer .episode").waitFor();
    await page.getByRole("slider", { name: "Time" }).fill("7000");
    await answer(page, /\d+ acknowledged records were lost/);
    await answer(page, "hasty didn’t wait for the followers");
    assert.doesNotMatch(await page.locator(".hasty").innerText(), /careful/);
    await button(page, "Back to the sandbox").click();
    await page.getByRole("region", { name: "Detour" }).waitFor({ state: "detached" });
    await openTab(page, "What happened");
    await answer(page, /bill-1 and bill-2 stopped reading for up to .* bill-3 got orders-2\./);
  }, beginner));

test("the suggestions make room for an answer, and come back when the drawer closes", () =>
  withPage(async (page) => {
    await opened(page);
    await button(page, /^Crash a leader/).click();
    await page.getByRole("region", { name: "Try this" }).waitFor({ state: "detached" });
    await advance(page, 14);
    await answer(page, "took over orders-0");
    await button(page, "Close the drawer").click();
    await button(page, /^Crash a leader/).waitFor();
  }, beginner));

test("the partitions table shows the leader, or says that there is none", () =>
  withPage(async (page) => {
    await opened(page);
    const { scene } = await paused(page);
    await openTab(page, "Inspect", "Cluster");
    const row = page.getByRole("table", { name: "Partitions" }).getByRole("row", { name: /^orders-0/ });
    const leader = () => row.getByRole("cell").first().textContent();
    await becomes(leader, String(scene.partitions.find(({ name }) => name === "orders-0").leader));
    for (const id of [1, 2, 3]) await command(page, `crash broker ${id}`);
    await advance(page, 14);
    await becomes(leader, "none");
  }, beginner));

test("tables and messages have filters, and their links open the inspector", () =>
  withPage(async (page) => {
    await opened(page);
    await advance(page, 8);
    await command(page, "consumer late --topic orders --group billing");
    await advance(page, 0.6);
    await openTab(page, "Inspect", "Cluster");
    const rows = () => page.locator(".panel tbody th").allTextContents();
    await becomes(async () => (await rows())[0], "orders-0");
    await page.getByLabel("Filter tables").fill("billing");
    await becomes(rows, ["bill-1", "bill-2", "late"]);
    await page.getByLabel("Filter tables").fill("ordres");
    await page.getByText("No rows contain “ordres”").waitFor();
    await button(page, "Clear the filter").click();
    await becomes(async () => (await rows())[0], "orders-0");

    await openTab(page, "Events", "Messages");
    const topics = page.getByLabel("Filter by topic");
    await becomes(() => topics.getByRole("option").allTextContents(), ["All topics", "orders", "__consumer_offsets"]);
    await topics.selectOption("orders");
    await becomes(() => page.getByLabel("Filter messages").inputValue(), "orders");
    await page.getByRole("row", { name: "MEMBER_ID_REQUIRED" }).waitFor({ state: "detached" });
    await page.getByRole("row", { name: "Produce" }).first().waitFor();
    await page.getByLabel("Filter messages").fill("member_id");
    await becomes(() => topics.inputValue(), "");
    await page.getByRole("row", { name: "MEMBER_ID_REQUIRED" }).getByRole("button").click();
    await page.getByRole("heading", { name: "JoinGroup response" }).waitFor();
    await openTab(page, "Events", "Messages");
    await becomes(() => page.locator(".panel tbody tr").count(), 1);

    await openTab(page, "Terminal");
    await page.locator(".tm").waitFor();
    assert.ok(await page.locator(".sections").evaluate((it) => it.scrollWidth <= it.clientWidth), "every tab fits");

    // After a reload, the page has played none of the history.
    await openTab(page, "Charts");
    await page.evaluate(() => window.terrarium.save());
    await page.reload();
    await opened(page);
    await becomes(async () => {
      const [from, to] = (await page.locator(".lagchart").first().locator("text").allTextContents()).slice(2).map(parseFloat);
      return to - from >= 4;
    }, true);
  }, beginner));

test("the gallery has a search, keeps every replaced session, and marks an import's faulty lines", () =>
  withPage(async (page) => {
    await opened(page);
    for (const [query, brokers] of [["one-broker", 1], ["three-brokers", 3]]) {
      await command(page, "crash broker 1");
      await useTool(page, "Clusters");
      await page.getByLabel("Search scenarios").fill("giraffe");
      await page.getByText("No scenarios contain “giraffe”").waitFor();
      await page.getByLabel("Search scenarios").fill(query);
      await page.locator(".scenario").click();
      await until(page, `(it) => it?.scene.brokers.length === ${brokers}`);
    }
    await page.evaluate(() => window.terrarium.save());
    await page.locator(".session-name").click();
    await page.getByText("2 sessions saved").waitFor();
    await page.keyboard.press("Escape");

    await useTool(page, "Clusters");
    await button(page, "Import a cluster").click();
    const marked = () => page.locator(".numbered mark").allTextContents();
    await page.getByLabel("File contents").fill("services:\n  kafka:\n    image: a: b\n");
    await becomes(marked, ["3"]);
    await page.getByLabel("File contents").fill("acks=all\nlinger.sm=5\nretries=5\nbatch.sise=1\nbootstrap.servers=a:9092,b:9092\n");
    await becomes(marked, ["2", "4", "5"]);
  }, beginner));

test("a long press opens a card without a contextmenu event", () =>
  withPage(async (page) => {
    await opened(page);
    const canvas = page.locator("canvas[role=listbox]");
    const box = await canvas.boundingBox();
    const finger = { pointerType: "touch", isPrimary: true, clientX: box.x + box.width / 2, clientY: box.y + box.height / 2 };
    await canvas.evaluate((it, init) => {
      for (const type of ["pointerdown", "pointerup"]) it.dispatchEvent(new PointerEvent(type, { ...init, bubbles: true }));
    }, finger);
    await page.waitForTimeout(700);
    assert.equal(await page.locator(".quick").count(), 0, "a short press only selects");
    await canvas.dispatchEvent("pointerdown", finger);
    await page.locator(".quick").waitFor();
  }, { ...beginner, detail: "Expert" }));
