// Tests presentation mode: what the audience sees, how large the text is, and what a clicker does.

import assert from "node:assert/strict";
import { test } from "node:test";
import { fullTier, withPage } from "./harness.mjs";
import { begun, goTo, hardToRead, pausedAfter, pointOf, readSetup, shown, state, until } from "./terrarium.mjs";

const hall = { viewport: { width: 1280, height: 720 } };
const headline = (page) => page.locator(".caption h1").innerText();

const ORDERS = `cluster --brokers 3 --controllers 3 --network teaching --set replica.lag.time.max.ms=10000
kafka-topics.sh --create --topic orders --replica-assignment 2:3:1 --config min.insync.replicas=2
producer checkout --topic orders --rate 2/s --producer-property acks=all
run 6s
`;

const BILLING = `cluster --brokers 3 --controllers 1 --network teaching --set offsets.topic.num.partitions=1
kafka-topics.sh --create --topic orders --partitions 2 --replication-factor 3
producer checkout --topic orders --rate 4/s --keys uniform:7
consumer c1 --topic orders --group billing --consumer-property session.timeout.ms=10000
consumer c2 --topic orders --group billing --consumer-property session.timeout.ms=10000
run 15s
`;

/** Waits until the stage's list for screen readers has this entry. */
const onStage = (page, hasText) => page.locator(".glass [role=option]", { hasText }).waitFor({ state: "attached" });

/** Runs a command, then advances the simulation by `seconds`. */
async function does(page, line, seconds) {
  await page.evaluate((text) => window.terrarium.command(text), line);
  await page.evaluate((span) => window.terrarium.advance(span), seconds);
}

/** Starts presentation mode. */
async function present(page) {
  await page.keyboard.press("f");
  await page.locator(".caption").waitFor();
}

/** Presses a clicker key and waits for the expected caption. */
async function click(page, key, said) {
  await page.keyboard.press(key);
  await page.locator(".caption h1", { hasText: said }).waitFor().catch(async () => {
    assert.fail(`after ${key} the caption is “${await headline(page)}”, not “${said}”`);
  });
  assert.deepEqual(await hardToRead(page), [], said);
}

for (const colorScheme of ["light", "dark"]) {
  (colorScheme === "light" ? test : fullTier)(`a crash is narrated from start to finish, and the clicker stops there (${colorScheme})`, () =>
    withPage(
      async (page) => {
        await begun(page, ORDERS);
        await does(page, "crash leader(orders-0)", 16);
        const { time } = await state(page);
        await present(page);
        await click(page, "Home", "checkout is writing to orders.");
        await click(page, "PageDown", "Broker 2 is not responding.");
        await onStage(page, /^broker 2, down, leader count/);
        await click(page, "PageDown", "Broker 3 is the new leader of orders-0.");
        await onStage(page, /^orders-0 on broker 3, leader/);
        await click(page, "PageDown", "Writes from checkout have resumed.");
        assert.match(await page.locator(".caption p").innerText(), /^For \d+(\.\d)? s, it couldn’t write to orders-0\.$/);
        const last = await state(page);
        await page.keyboard.press("PageDown");
        await page.waitForTimeout(600);
        assert.equal((await state(page)).time, last.time, "there is nothing after the last event");
        assert.ok(last.time < time);
        await click(page, "PageUp", "Broker 3 is the new leader of orders-0.");
      },
      { ...hall, colorScheme },
    ));
}

test("a lost record shows the violated guarantee", () =>
  withPage(async (page) => {
    await begun(page, `${ORDERS}producer kiosk --topic orders --producer-property acks=1\nrun 2s\n`);
    await does(page, "cut broker 2 broker 3", 0);
    await does(page, "cut broker 2 broker 1", 0);
    await does(page, "send kiosk value=a", 1);
    await does(page, "crash broker 2", 14);
    await present(page);
    await page.locator(".broken", { hasText: "No acknowledged record lost" }).waitFor();
    // A step can take two presses: one to play it, and one to skip to its end.
    for (let n = 0; n < 16 && !(await headline(page)).includes("lost"); n += 1) {
      const { time } = await state(page);
      await page.keyboard.press(n === 0 ? "Home" : "PageDown");
      await until(page, `(s) => s.time !== ${time}`);
      await page.waitForTimeout(500);
      await shown(page);
    }
    assert.equal(await headline(page), "1 acknowledged record was lost from orders-0.");
    assert.deepEqual(await hardToRead(page), []);
  }, hall));

fullTier("a consumer crash shows which member reads each partition", () =>
  withPage(async (page) => {
    await begun(page, BILLING);
    await does(page, "crash consumer c2", 20);
    await present(page);
    const { time } = await state(page);
    await page.keyboard.press("Home");
    await until(page, `(s) => s.time < ${time - 15}`);
    await click(page, "PageDown", "c2 is not responding.");
    await onStage(page, /^consumer c1, in group billing, owns orders-\d$/);
    await click(page, "PageDown", "Group billing is rebalancing its partitions.");
    await click(page, "PageDown", "c1 took over.");
    // The consumer learns about its assignment a moment after the coordinator does.
    await page.evaluate(() => window.terrarium.advance(1));
    await onStage(page, "consumer c1, in group billing, owns orders-0, orders-1");
  }, hall));

test("a broker can be crashed from its card during a presentation", () =>
  withPage(async (page) => {
    await begun(page, ORDERS);
    await present(page);
    const { x, y } = await pointOf(page, "at-broker-2");
    await page.mouse.click(x, y);
    await page.locator(".quick").getByRole("button", { name: "Crash" }).click();
    await page.locator(".caption h1", { hasText: "Broker 2 is not responding." }).waitFor();
    await until(page, (s) => s.playing);
    await page.locator(".caption h1", { hasText: "Broker 3 is the new leader" }).waitFor({ timeout: 30_000 });
    await page.keyboard.press("b");
    await page.locator(".blank").waitFor();
    await page.keyboard.press("b");
    await page.keyboard.press("Escape");
    await page.locator(".topbar").waitFor();
  }, hall));

test("an episode is presented on request, in large text, and a clicker steps through its diagram", () =>
  withPage(async (page) => {
    await begun(page, ORDERS);
    await present(page);
    await page.locator(".stage-buttons").getByRole("button", { name: "Crash broker 2" }).click();
    await until(page, (s) => s.playing);
    await pausedAfter(page, 15);
    const episode = page.locator(".episode.presented");
    assert.equal(await episode.count(), 0);

    await page.getByRole("button", { name: "Why?" }).click();
    await episode.getByRole("heading", { name: /^checkout couldn’t write to P.+ for/ }).waitFor();
    const row = () => page.locator(".sequence [aria-selected=true]").textContent();
    for (const [key, direction] of [["PageUp", -1], ["ArrowLeft", -1], ["PageDown", 1]]) {
      const { time } = await state(page);
      await page.keyboard.press(key);
      await until(page, `(s) => Math.sign(s.time - ${time}) === ${direction}`);
      await shown(page);
      assert.equal(Number.parseFloat(await row()).toFixed(1), (await state(page)).time.toFixed(1), key);
      assert.deepEqual(await hardToRead(page), [], key);
    }
    await page.keyboard.press("Escape");
    await page.locator("main.hall .caption").waitFor();
  }, hall));

/** Presses a key, waits for the heading of the lesson's next slide, and checks that an audience can read it. */
async function turn(page, key, heading) {
  await page.keyboard.press(key);
  await page.locator(".slide h1", { hasText: heading }).waitFor();
  assert.deepEqual(await hardToRead(page), [], String(heading));
}

const called = (page) => page.locator(".call[aria-pressed=true] kbd").allInnerTexts();
const seconds = async (page) => Number.parseFloat(await page.getByRole("timer").innerText());

test("a clicker steps through a lesson, and the audience predicts by a show of hands", () =>
  withPage(
    async (page) => {
      await page.locator(".slide h1", { hasText: "What if no consumer is running?" }).waitFor();
      const question = "Alice orders tea now";
      await readSetup(page);
      await turn(page, "PageDown", question);
      const right = await page.locator(".call", { hasText: "will read it late" }).locator("kbd").innerText();
      const calls = [];
      for (const key of ["1", "2", "2", "3"]) {
        await page.keyboard.press(key);
        await shown(page);
        calls.push((await called(page)).join());
      }
      assert.deepEqual(calls, ["A", "B", "", "C"], "calling a letter again takes it back");
      await page.keyboard.press("PageDown");
      await page.locator(".caption").waitFor();
      await page.locator(".play[aria-label=Pause]").waitFor();
      await page.locator(".play[aria-label=Play]").waitFor();
      // The first press goes back to the start of the run.
      await page.keyboard.press("PageUp");
      await turn(page, "PageUp", question);
      await page.keyboard.press("1");
      await page.keyboard.press("PageUp");
      await page.keyboard.press("PageDown");
      await page.locator(".slide h1", { hasText: question }).waitFor();
      assert.deepEqual(await called(page), ["C"], "the bet stands once it runs");
      // Going back to the question rewound the run, so it starts over and pauses at its first step.
      await page.keyboard.press("PageDown");
      await page.locator(".play[aria-label=Pause]").waitFor();
      await page.locator(".play[aria-label=Play]").waitFor();
      await page.keyboard.press("Space");
      await page.locator(".slide h1", { hasText: "get its acknowledgment?" }).waitFor({ timeout: 60_000 });
      assert.deepEqual(await hardToRead(page), []);
      assert.equal(await page.locator(".call.right").count(), 0);
      await turn(page, "PageDown", "get its acknowledgment?");
      assert.equal(await page.locator(".call.right b").innerText(), "Before billing started", "the question gets its own answer");
      await page.keyboard.press("PageUp");
      await page.locator(".slide.look:not(:has(.right))").waitFor();
      await page.keyboard.press("PageDown");
      await turn(page, "PageDown", "order waited on the broker");
      assert.match(await page.locator(".recalled").innerText(), /^Earlier question: Alice orders tea now/);
      assert.equal(await page.locator(".held").innerText(), `${right}\nbilling will read it late`);
      await turn(page, "PageDown", "order waited on the broker");
      await page.locator(".reason", { hasText: /^1 of \d/ }).waitFor();
      await page.keyboard.press("Escape");
      await page.getByRole("heading", { name: "Why it happened" }).waitFor();
      await page.keyboard.press("f");
      await page.locator(".reason").waitFor();
    },
    { ...hall, path: "?lesson=1.1&present" },
  ));

test("the audience can skip the prediction, and reduced motion is respected", () =>
  withPage(
    async (page) => {
      await page.getByRole("heading", { name: "What happens to writes when a broker crashes?" }).waitFor();
      await page.keyboard.press("f");
      await page.locator(".slide.set-up").waitFor();
      await readSetup(page);
      await turn(page, "PageDown", /How long will he wait/);
      const seen = [];
      for (let n = 0; n < 7; n += 1) {
        await page.keyboard.press("PageDown");
        await page.waitForTimeout(500);
        seen.push(await seconds(page));
      }
      assert.deepEqual(seen, seen.toSorted((a, b) => a - b), "each picture is later than the one before");
      assert.ok(seen[3] > seen[0]);
      await page.keyboard.press("PageDown");
      await page.locator(".slide.look").waitFor();
      await page.keyboard.press("PageDown");
      await page.locator(".call.right").waitFor();
      await turn(page, "PageDown", "");
      await page.keyboard.press("f");
      await page.getByRole("heading", { name: "Why it happened" }).waitFor();
      await goTo(page, "Learn");
      await page.getByRole("link", { name: "Start with lesson 1" }).first().waitFor();
    },
    { ...hall, path: "?lesson=6.1", reducedMotion: "reduce" },
  ));
