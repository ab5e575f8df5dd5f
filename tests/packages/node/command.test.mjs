import assert from "node:assert/strict";
import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { test } from "node:test";
import { WebSocket } from "ws";
import { accepts, COMMAND, eventually, gateway, IS_WINDOWS, portOf, producer, start } from "./common.mjs";

test("serve serves the page", async (t) => {
  const [url] = /http:\S+/.exec(await start(t, COMMAND, ["serve", "--port", "0"]).line());
  assert.match(await (await fetch(`${url}?sandbox`)).text(), /<title>.*Kafka Terrarium/);
  for (const name of ["page_bg.wasm", "engine_bg.wasm"]) {
    const response = await fetch(url + name);
    assert.equal(response.headers.get("content-type"), "application/wasm");
    assert.ok(WebAssembly.validate(await response.arrayBuffer()), name);
  }
  assert.equal((await fetch(`${url}www/icons.svg`)).headers.get("cache-control"), "no-cache");
  assert.equal((await fetch(`${url}cli.cjs`)).status, 404);
  assert.equal((await fetch(url, { method: "POST" })).status, 405);
  const second = await start(t, COMMAND, ["serve", "--port", new URL(url).port]).exited();
  assert.deepEqual([second.status, /already in use.*--port/.test(second.stderr)], [2, true]);
});

test("open serves one file, and rejects one that the page can't read", async (t) => {
  const script = "kafka-topics.sh --create --topic orders\n";
  writeFileSync("shop.terra", script);
  const [, url, file] = /(http:\S+)\?sandbox#file=(\S+)/.exec(await start(t, COMMAND, ["open", "shop.terra", "--no-browser"]).line());
  assert.equal(await (await fetch(`${url}file/${file}`)).text(), script);
  assert.equal((await fetch(`${url}shop.terra`)).status, 404);

  writeFileSync("cut.save", "KTERRASV");
  writeFileSync("typo.terra", "statsu\n");
  for (const name of ["missing.save", "cut.save", "typo.terra"]) {
    const { status, stderr } = await start(t, COMMAND, ["open", name, "--no-browser"]).exited();
    assert.deepEqual([status, stderr.includes(`cannot open ${name}: `)], [2, true], stderr);
  }
});

test("gateway takes commands from stdin and the control port, and records the run", async (t) => {
  writeFileSync("orders.terra", "kafka-topics.sh --create --topic orders --replication-factor 3\n");
  const { ready, child, line, exited } = await gateway(t, "orders.terra", "--record", "run.save", "--seed=7");
  assert.deepEqual(Object.keys(ready), ["bootstrap", "control", "brokers"]);
  const checkout = await producer(t, ready.bootstrap.split(","));
  await checkout.send({ topic: "orders", messages: [{ value: "tea" }] });

  const control = connect(portOf(ready.control), "127.0.0.1").end("show hw(orders-0)\n");
  assert.equal(JSON.parse((await control.toArray()).join("")).ok.value, 1);
  child.stdin.write("crash broker 2\n");
  assert.ok(JSON.parse(await line()).ok);
  await eventually(async () => !(await accepts(ready.bootstrap.split(",")[1])));
  child.stdin.end("expect 1 = 2");
  assert.ok(JSON.parse(await line()).error);
  const { stopped } = JSON.parse(await line());
  assert.deepEqual([stopped.seed, stopped.expectations], [7, { met: 0, failed: 1 }]);
  const { status, stderr } = await exited();
  assert.deepEqual([status, /broker 2/i.test(stderr)], [1, true]);
  assert.ok(readFileSync("run.save").length > 100);
});

test("gateway stops on quit and on SIGTERM", async (t) => {
  const stops = [(child) => child.stdin.write("quit\n")];
  if (!IS_WINDOWS) stops.push((child) => child.kill("SIGTERM"));
  for (const stop of stops) {
    const { child, line, exited } = await gateway(t, "--quiet");
    stop(child);
    await eventually(async () => JSON.parse(await line()).stopped);
    assert.deepEqual(await exited(), { status: 0, stderr: "" });
  }
});

test("the live link needs its token and its own origin", async (t) => {
  const { ready } = await gateway(t, "--live");
  const { host, port, searchParams } = new URL(ready.live);
  assert.equal((await fetch(ready.live)).status, 200);
  const token = searchParams.get("live");
  const open = (token, headers) => new WebSocket(`ws://${host}/live?token=${token}`, { headers });
  const own = { Origin: `http://${host}` };
  const wrong = [
    [[...token].toReversed().join(""), own],
    ["", own],
    [token, {}],
    [token, { Origin: "http://example.test" }],
    [token, { Origin: `http://example.test:${port}`, Host: `example.test:${port}` }],
  ];
  for (const [token, headers] of wrong) await assert.rejects(once(open(token, headers), "open"), /403/);

  const viewer = open(token, own);
  t.after(() => viewer.terminate());
  const [update, isBinary] = await once(viewer, "message");
  assert.ok(isBinary && update.length > 0);
  viewer.send("crash broker 1");
  await eventually(async () => !(await accepts(ready.bootstrap.split(",")[0])));
  viewer.send("#".repeat((1 << 20) + 1));
  assert.equal((await once(viewer, "close"))[0], 1009);
});

test("an invalid command line gets a clear message", async (t) => {
  writeFileSync("wrong.terra", "status\ncrahs broker 1\n");
  const cases = [
    ["run wrong.terra", /doesn't have `run`: use the native `terrarium` command/],
    ["gateway docker-compose.yml", /can't read Compose .* Python wheel/],
    ["gateway --wire out.jsonl", /doesn't support `--wire`/],
    ["serve --lan", /doesn't support `--lan`: use the native `terrarium` command/],
    ["risk prod.txt", /doesn't have `risk`/],
    ["gateway --lsiten x", /unknown flag `--lsiten`: `gateway` takes --open/],
    ["gateway --listen 9092", /invalid address `9092`/],
    ["gateway --seed", /missing value for `--seed`/],
    ["gateway missing.terra", /cannot read missing.terra/],
    ["gateway wrong.terra", /^wrong.terra:2:1: .*crahs/],
  ];
  for (const [line, message] of cases) {
    const { status, stderr } = await start(t, COMMAND, line.split(" ")).exited();
    assert.match(stderr, message);
    assert.equal(status, 2, line);
  }
});
