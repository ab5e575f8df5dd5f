// Tests the stable API of `window.terrarium`, which host pages and teachers' scripts rely on (docs/reference/compatibility.md).

import assert from "node:assert/strict";
import { test } from "node:test";
import { fullTier, withPage as withPageAt } from "./harness.mjs";
import { opened, paused, state, until } from "./terrarium.mjs";

/** Scripts that predate the course open the page without `?sandbox`. */
const withPage = (check) => withPageAt(check, { front: true });

const SCRIPT = `cluster --brokers 3 --controllers 3 --racks a,b,c
kafka-topics.sh --create --topic orders --partitions 3 --replication-factor 3
producer p1 --topic orders --rate 5/s
consumer c1 --topic orders --group billing
run until delivered(c1) > 3 within 30s
`;

const STATE = [
  "time", "end", "playing", "speed", "autoTempo", "marks", "inFlight", "seed", "steps", "events", "traceHash", "scene",
];

const SCENE = {
  brokers: ["id", "rack", "process", "fenced", "leads"],
  controllers: ["id", "process", "role", "active", "epoch"],
  partitions: [
    "name", "leader", "leaderEpoch", "highWatermark", "logEndOffset", "logStartOffset", "replicas", "isr", "elr",
  ],
  producers: ["name", "acks", "acked", "pending", "failed"],
  consumers: ["name", "delivered", "group", "assigned"],
  groups: ["name", "state", "coordinator", "generation", "members", "committed", "lag"],
  laws: ["name", "holds"],
};

/** Starts a paused session of `SCRIPT` with seed 7. */
async function restarted(page) {
  await opened(page);
  await page.evaluate((script) => window.terrarium.restart(script, 7), SCRIPT);
  await until(page, (s) => s?.seed === "7" && s.scene.consumers.some((c) => c.delivered > 3));
  return paused(page);
}

/** Calls a function of `window.terrarium` and awaits its result. */
const call = (page, name, ...given) => page.evaluate(([name, given]) => window.terrarium[name](...given), [name, given]);

test("window.terrarium keeps the shape of its state", () =>
  withPage(async (page) => {
    const now = await restarted(page);
    for (const name of STATE) assert.ok(name in now, name);
    assert.deepEqual(now.scene.topics.filter((name) => !name.startsWith("__")), ["orders"]);
    for (const [list, fields] of Object.entries(SCENE)) {
      for (const field of fields) assert.ok(field in now.scene[list][0], `${list}: ${field}`);
    }
    assert.deepEqual(now.scene.brokers.map(({ id, rack, process }) => [id, rack, process]), [
      [1, "a", "running"],
      [2, "b", "running"],
      [3, "c", "running"],
    ]);
    const [group] = now.scene.groups;
    assert.deepEqual([group.name, group.state, group.members], ["billing", "Stable", ["c1"]]);
    assert.ok(group.committed.every(({ partition, offset }) => partition.startsWith("orders-") && offset >= 0));
  }));

test("window.terrarium's time controls stay compatible", () =>
  withPage(async (page) => {
    const { steps } = await restarted(page);
    await call(page, "step");
    assert.equal((await state(page)).steps, steps + 1);
    await call(page, "stepBack");
    // Stepping back lands on an event, and the clock may have been past that event before.
    const { time, steps: back } = await state(page);
    assert.equal(back, steps);
    await call(page, "advance", 2);
    const there = await state(page);
    assert.ok(Math.abs(there.time - time - 2) < 0.001, `${time} and 2 s later ${there.time}`);
    await call(page, "seek", time);
    assert.ok(Math.abs((await state(page)).time - time) < 0.001);
    await call(page, "seekMark", false);
    const before = await state(page);
    assert.ok(before.time < time && before.end === there.end);
    await call(page, "seekMark", true);
    assert.ok((await state(page)).time > before.time);
    await call(page, "autoTempo", false);
    await call(page, "speed", 4);
    const { autoTempo, speed } = await state(page);
    assert.deepEqual([autoTempo, speed], [false, 4]);
    assert.match(await call(page, "speed", 5).catch((error) => error.message), /invalid speed/);
    await call(page, "play");
    await until(page, (s) => s.playing);
    await call(page, "pause");
    await until(page, (s) => !s.playing);
  }));

for (const { name, front, script } of [
  { name: "on the home page", front: true },
  { name: "in the sandbox", front: false },
  { name: "after an early restart", front: false, script: `${SCRIPT}run 20s` },
]) {
  test(`advance waits for the session to open ${name}`, () =>
    withPageAt(async (page) => {
      await page.addInitScript((text) => {
        const advanceEarly = async () => {
          // Let the page finish installing the API.
          await Promise.resolve();
          let start;
          window.terrarium.on("opened", () => (start = window.terrarium.state().time));
          if (text) window.terrarium.restart(text, 7);
          await window.terrarium.advance(5);
          const { time, playing } = window.terrarium.state();
          window.result = { elapsed: (time - start).toFixed(3), playing };
        };
        const set = (value) => {
          Object.defineProperty(window, "terrarium", { value });
          advanceEarly();
        };
        Object.defineProperty(window, "terrarium", { configurable: true, set });
      }, script);
      await page.reload();
      const result = await page.waitForFunction(() => window.result);
      assert.deepEqual(await result.jsonValue(), { elapsed: "5.000", playing: false });
    }, { front }));
}

test("advance right after restart uses the new session's clock, or the old session's if the script is invalid", () =>
  withPage(async (page) => {
    await restarted(page);
    const restartAndAdvance = (script) =>
      page.evaluate(async (text) => {
        window.terrarium.restart(text, 7);
        await window.terrarium.advance(5);
        return window.terrarium.state().time.toFixed(3);
      }, script);
    await page.evaluate(() => window.terrarium.on("opened", () => (window.start = window.terrarium.state().time)));
    await call(page, "advance", 20);
    await call(page, "play");
    const time = await restartAndAdvance(SCRIPT);
    const start = await page.evaluate(() => window.start);
    assert.equal(time, (start + 5).toFixed(3));
    assert.equal(await restartAndAdvance("not a command"), (start + 10).toFixed(3));
  }));

fullTier("advance waits for a detour that starts playing automatically", () =>
  withPageAt(async (page) => {
    await opened(page);
    await page.getByRole("button", { name: /^Lose a record/ }).evaluate((button) => {
      let start;
      window.terrarium.on("opened", () => (start = window.terrarium.state().time));
      const timer = setInterval(async () => {
        if (window.terrarium.state()) return;
        clearInterval(timer);
        await window.terrarium.advance(5);
        const { time, playing } = window.terrarium.state();
        window.result = { elapsed: (time - start).toFixed(3), playing };
      });
      button.click();
    });
    const result = await page.waitForFunction(() => window.result);
    assert.deepEqual(await result.jsonValue(), { elapsed: "5.000", playing: false });
  }, { detail: null }));

test("calls that aren't awaited stay in order while a session opens", () =>
  withPage(async (page) => {
    await restarted(page);
    await page.evaluate((script) => {
      window.terrarium.restart(script, 8);
      window.terrarium.step();
      window.terrarium.play();
      window.terrarium.speed(16);
    }, SCRIPT);
    await until(page, (s) => s.seed === "8" && s.playing && s.time > 11);
  }));

test("window.terrarium runs and undoes commands, saves, and emits events", () =>
  withPage(async (page) => {
    await restarted(page);
    await page.evaluate(() => {
      window.told = [];
      for (const name of ["opened", "advanced", "notice"]) window.terrarium.on(name, () => window.told.push(name));
    });
    const list = call(page, "command", "kafka-topics.sh --list");
    await call(page, "advance", 3);
    assert.match(await list, /orders/);
    const refused = await call(page, "command", "crash broker 99").catch((error) => error.message);
    assert.match(refused, /99/);
    assert.match(refused, /column 14/);
    await call(page, "command", "crash broker 2");
    const process = async () => (await state(page)).scene.brokers[1].process;
    assert.equal(await process(), "down");
    await call(page, "undo");
    assert.equal(await process(), "running");
    await call(page, "redo");
    assert.equal(await process(), "down");
    await call(page, "stepBack");
    assert.equal(typeof (await call(page, "command", "crash broker 3").catch((error) => error.message)), "string");
    await call(page, "command", "crash broker 3", true);
    assert.equal((await state(page)).scene.brokers[2].process, "down");
    assert.equal(await call(page, "save"), true);
    assert.ok((await page.evaluate(() => window.told)).includes("advanced"));
  }));
