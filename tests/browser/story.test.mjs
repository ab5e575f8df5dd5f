// Tests the caption above the stage: its sentence, its screen reader announcement, and its causes.

import assert from "node:assert/strict";
import { test } from "node:test";
import { becomes, fullTier, withPage } from "./harness.mjs";
import { begun, flipSwitch, opened, openTab, paused } from "./terrarium.mjs";

const wide = { viewport: { width: 1440, height: 900 } };
const told = (page) => page.locator(".story p").innerText().then((text) => text.replaceAll(/\s+/g, " "));

const ORDERS = `cluster --brokers 3 --controllers 3 --network teaching --set replica.lag.time.max.ms=10000
kafka-topics.sh --create --topic orders --replica-assignment 2:3:1 --config min.insync.replicas=2
producer checkout --topic orders --rate 2/s --producer-property acks=all
producer kiosk --topic orders --producer-property acks=1
run 6s
`;

/**
 * Runs each command and advances by its number of seconds. Then returns the causes that the inspector lists for
 * `thing`.
 */
async function causes(page, lines, thing) {
  for (const [line, seconds] of lines) {
    await page.evaluate((text) => window.terrarium.command(text), line);
    await page.evaluate((span) => window.terrarium.advance(span), seconds);
  }
  await openTab(page, "Inspect", thing ? "Cluster" : "Selection");
  if (thing) await page.getByRole("button", { name: thing, exact: true }).first().click();
  const list = page.locator(".insp .causes");
  await list.locator(".outcome").waitFor();
  return (await list.locator("li").allInnerTexts()).map((text) => text.replace(/^[\d.]+ s /, "").replaceAll(/\s+/g, " "));
}

test("during playback, notable events are captioned and announced, but routine ones aren't", () =>
  withPage(async (page) => {
    await opened(page);
    await paused(page);
    await page.evaluate(() => {
      window.said = [];
      const region = document.querySelector("#narrative");
      const note = () => window.said.push([performance.now(), region.textContent]);
      new MutationObserver(note).observe(region, { childList: true, characterData: true, subtree: true });
      return window.terrarium.command("crash leader(orders-0)");
    });
    await page.getByRole("button", { name: "Play", exact: true }).click();
    await page.waitForFunction(() => window.said.some(([, text]) => text.includes("new leader")), undefined, { timeout: 30_000 });
    const said = await page.evaluate(() => window.said);
    assert.match(said[0][1], /^Broker \d is not responding\. The controller is waiting for broker \d’s heartbeat\. broker\.session\.timeout\.ms is 9 s\.$/);
    assert.equal(said.find(([, text]) => /Fetch|Produce|__/.test(text)), undefined, JSON.stringify(said));
    for (let n = 1; n < said.length; n += 1) assert.ok(said[n][0] - said[n - 1][0] > 1_300, JSON.stringify(said));
    assert.equal(await flipSwitch(page, "Announcements"), false);
    await becomes(() => page.locator("#narrative").textContent(), "");
    await page.reload();
    await opened(page);
    assert.equal(await flipSwitch(page, "Announcements"), true, "it was still off");
  }, wide));

test("a crash shows its causes in order with the setting, and its messages are one click away", () =>
  withPage(async (page) => {
    await begun(page, ORDERS);
    const found = await causes(page, [["crash leader(orders-0)", 16]]);
    assert.equal(found[0], "You crashed broker 2.");
    assert.match(found[1], /^The controller waited for broker 2’s heartbeat \([\d.]+ s\)\. broker\.session\.timeout\.ms=9000$/);
    const election = "Broker 3, the first replica that’s in the ISR, became the leader of orders-0 in epoch 1.";
    assert.ok(found.includes(election), JSON.stringify(found));
    assert.equal(await told(page), "Broker 2 is down. orders-0 has 2 of 3 replicas left.");
    const chain = page.locator(".why details li").first();
    assert.equal(await chain.isVisible(), false);
    await page.getByText("Message chain").click();
    await chain.waitFor();
  }, wide));

fullTier("a follower with a cut link shows the missing fetch and the relevant setting", () =>
  withPage(async (page) => {
    await begun(page, ORDERS);
    const found = await causes(page, [["cut broker 2 broker 3", 20]]);
    assert.equal(found[0], "You cut the link between broker 2 and broker 3.");
    assert.match(found[1], /^Broker 2 waited for broker 3, which was still in the ISR \([\d.]+ s\)\. replica\.lag\.time\.max\.ms=10000$/);
    assert.match(found[2], /^Broker 2 waited for the controller to shrink the ISR \(0\.\d s\)\.$/);
    assert.match(found[3], /^checkout got the acknowledgment for offset \d+, after a stall of [\d.]+ s\. acks=all$/);
  }, wide));

test("a lost record shows the cut links, the acknowledgment, the crash, and the new leader", () =>
  withPage(async (page) => {
    await begun(page, ORDERS);
    const lines = [["cut broker 2 broker 3", 0], ["cut broker 2 broker 1", 0], ["send kiosk value=a", 1], ["crash broker 2", 14]];
    const found = await causes(page, lines);
    const promise = found.find((text) => text.startsWith("kiosk got an acknowledgment"));
    assert.match(promise, /for offset \d+\. acks=1$/, JSON.stringify(found));
    assert.ok(found.includes("You crashed broker 2."), JSON.stringify(found));
    assert.match(found.at(-1), /^1 acknowledged record was lost due to acks=1: leader 3 doesn’t have it\.$/);
  }, wide));

fullTier("a crashed consumer shows the missed heartbeats and its partitions' new owner", () =>
  withPage(async (page) => {
    await begun(
      page,
      `cluster --brokers 3 --controllers 1 --network teaching --set offsets.topic.num.partitions=1
kafka-topics.sh --create --topic orders --partitions 2 --replication-factor 3
producer checkout --topic orders --rate 4/s --keys uniform:7
consumer c1 --topic orders --group billing --consumer-property session.timeout.ms=10000
consumer c2 --topic orders --group billing --consumer-property session.timeout.ms=10000
run 15s
`,
    );
    await page.evaluate(() => window.terrarium.command("crash consumer c2"));
    await page.evaluate(() => window.terrarium.advance(3));
    await openTab(page, "What happened");
    await page.locator(".why-now", { hasText: "c2 is not responding." }).getByRole("button", { name: "Why?" }).click();
    await page.getByRole("heading", { name: /billing/ }).waitFor();

    // The list is already open, so it can still show the unfinished wait for a moment.
    await page.evaluate(() => window.terrarium.advance(17));
    await page.locator(".insp .causes li", { hasText: "is assigned" }).first().waitFor();
    const found = await causes(page, []);
    assert.equal(found[0], "You crashed c2.");
    assert.match(found[1], /^The coordinator waited for c2’s session to expire \([\d.]+ s\)\. session\.timeout\.ms=10000$/);
    assert.equal(found.at(-1), "c1 is assigned orders-0 and orders-1.");
  }, wide));

test("a caption isn't cut off next to the inspector, and a long one doesn't move the stage", () =>
  withPage(async (page) => {
    await begun(page, ORDERS);
    await openTab(page, "Inspect");
    const stage = await page.locator(".glass").boundingBox();

    await causes(page, [["crash leader(orders-0)", 4]]);
    assert.match(await told(page), /waiting for broker 2’s heartbeat\. broker\.session\.timeout\.ms is 9 s\.$/);
    const [strip, sentence] = [await page.locator(".story").boundingBox(), await page.locator(".story p > span").boundingBox()];
    assert.ok(sentence.width > 200 && sentence.x + sentence.width <= strip.x + strip.width, JSON.stringify(sentence));
    assert.ok(sentence.y + sentence.height <= strip.y + strip.height, JSON.stringify(sentence));
    assert.deepEqual(await page.locator(".glass").boundingBox(), stage);
  }, { viewport: { width: 1280, height: 720 } }));
