// Runs failing tests under Vitest and Jest, and type-checks a program that uses the package.

import assert from "node:assert/strict";
import { spawnSync } from "node:child_process";
import { mkdirSync, readdirSync, statSync, writeFileSync } from "node:fs";
import { basename, resolve } from "node:path";
import { test } from "node:test";

/** Writes files to a new directory, and runs one of the project's programs there. */
function run(name, files, program, ...args) {
  mkdirSync(name);
  for (const [file, text] of Object.entries(files)) writeFileSync(`${name}/${file}`, text);
  const env = { ...process.env, NO_COLOR: "1", TERRARIUM_RECORDINGS: resolve(name, "recordings") };
  const options = { cwd: name, env, encoding: "utf8", timeout: 180_000 };
  const { status, stdout, stderr } = spawnSync(resolve("node_modules/.bin", program), args, options);
  return { status, output: stdout + stderr };
}

const FAILING = `
test("no cluster", () => expect(1).toBe(2));
test("passes", async () => expect(await (await startKafka()).stop()).toMatchObject({ ok: true }));
describe("shared", () => {
  let kafka;
  beforeAll(async () => void (kafka = await startKafka()));
  afterAll(() => kafka.stop());
  test("bad command", () => kafka.command("crash broker 9"));
});
describe("each", () => {
  let kafka;
  beforeEach(async () => void (kafka = await startKafka()));
  afterEach(() => kafka.stop());
  test("wrong value", () => expect(1).toBe(2));
  test("times out", () => kafka.waitForGroup("billing").catch(() => {}), 200);
  test("skips too far", () => kafka.advance("365d").catch(() => {}), 200);
});`;

const PASSING = `
test("fake timers", async () => {
  runner.useFakeTimers();
  const kafka = await startKafka({ topics: { orders: {} } });
  expect(await kafka.produce("orders", [Buffer.from("tea")])).toStrictEqual([{ partition: 0, offset: 0 }]);
  expect((await kafka.command("show isr(orders-0)")).value.toSorted()).toStrictEqual([1, 2, 3]);
  await expect(kafka.waitForGroup("billing", { timeout: 50 })).rejects.toThrow("didn't catch up");
});`;

const tests = (header) => ({ "failing.test.js": header + FAILING, "passing.test.js": header + PASSING });

function assertRecordings(name, { status, output }) {
  assert.match(output, /Tests:? +5 failed.*2 passed/);
  assert.match(output, /To watch it, run: npx kafka-terrarium open \S+wrong-value.save/);
  assert.match(output, /no client stalled/);
  const paths = [...new Set(output.match(/(?<=Kafka recording: )\S+/g))];
  assert.deepEqual(
    paths.map((path) => basename(path)),
    ["bad-command.save", "wrong-value.save", "times-out.save", "skips-too-far.save"],
    output,
  );
  assert.ok(paths.every((path) => statSync(path).size > 100));
  assert.equal(readdirSync(`${name}/recordings`).length, 4);
  assert.doesNotMatch(output, /did not exit|failed to exit|unhandled/i);
  assert.equal(status, 1);
}

for (const [pool, setupFiles] of [["forks", ["kafka-terrarium/vitest"]], ["threads", ["kafka-terrarium/vitest"]], ["forks", []]]) {
  const name = `${pool}-${setupFiles.length > 0 ? "with" : "without"}-setup`;
  test(`Vitest prints the recordings of failed tests, in parallel (${name})`, () => {
    const config = { globals: true, setupFiles, testTimeout: 60_000, pool, maxWorkers: 2 };
    const files = tests('import { startKafka } from "kafka-terrarium"; const runner = vi;');
    files["vitest.config.mjs"] = `export default ${JSON.stringify({ test: { ...config, hookTimeout: 60_000 } })}`;
    assertRecordings(name, run(name, files, "vitest", "run"));
  });
}

for (const [name, testEnvironment] of [["jest", "node"], ["jest-with-setup", "kafka-terrarium/jest"]]) {
  test(`Jest prints the recordings of failed tests, in parallel (${name})`, () => {
    const files = tests('const { startKafka } = require("kafka-terrarium"); const runner = jest;');
    files["package.json"] = JSON.stringify({ jest: { testEnvironment, testTimeout: 60_000 } });
    assertRecordings(name, run(name, files, "jest", "--maxWorkers=2"));
  });
}

test("the types work in ES modules and CommonJS", () => {
  const program = `
    import { type KafkaCluster, startKafka, TerrariumError } from "kafka-terrarium";
    export { default as KafkaEnvironment } from "kafka-terrarium/jest";
    export async function main(): Promise<unknown> {
      await using kafka: KafkaCluster = await startKafka({ topics: { orders: { partitions: 3 } } });
      const text: string | null = (await kafka.records("orders"))[0].value;
      const bytes: Buffer | null = (await kafka.records("orders", { raw: true }))[0].value;
      // @ts-expect-error
      await startKafka({ broker: 3 });
      return [text, bytes, new TerrariumError(kafka.brokers[0])];
    }`;
  const compilerOptions = {
    strict: true,
    noEmit: true,
    module: "node16",
    target: "es2022",
    lib: ["es2022"],
    types: [],
  };
  const files = { "a.mts": program, "b.cts": program, "tsconfig.json": JSON.stringify({ compilerOptions }) };
  assert.deepEqual(run("types", files, "tsc"), { status: 0, output: "" });
});
