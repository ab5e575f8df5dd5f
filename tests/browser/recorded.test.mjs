// Tests that a gateway run recorded with `--record` opens in the page and can be scrubbed, and tests `terrarium open`.

import assert from "node:assert/strict";
import { execFileSync, spawn } from "node:child_process";
import { once } from "node:events";
import { copyFile, mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { connect } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createInterface } from "node:readline";
import { test } from "node:test";
import { withPage } from "./harness.mjs";
import { opened, openTab, paused, state, until } from "./terrarium.mjs";

const { TERRARIUM_BIN: program, TERRARIUM_BUILT: built } = process.env;
const withProgram = { skip: !(program && built) && "no terrarium" };

/** Builds a length-prefixed ApiVersions v0 request, the first thing that a client sends on a socket. */
function apiVersions(client) {
  const body = Buffer.alloc(10 + client.length);
  body.writeInt16BE(18, 0);
  body.writeInt16BE(0, 2);
  body.writeInt32BE(7, 4);
  body.writeInt16BE(client.length, 8);
  body.write(client, 10);
  const length = Buffer.alloc(4);
  length.writeInt32BE(body.length);
  return Buffer.concat([length, body]);
}

/** Records a session with an external client and returns the saved bytes. */
async function record(folder) {
  const file = join(folder, "recorded.save");
  const gateway = spawn(program, ["gateway", "--record", file, "--listen", "127.0.0.1:0", "--seed", "5", "--quiet"]);
  const lines = createInterface({ input: gateway.stdout })[Symbol.asyncIterator]();
  const { ready } = JSON.parse((await lines.next()).value);
  const [host, port] = ready.bootstrap.split(",")[0].split(":");
  const socket = connect(Number(port), host);
  socket.write(apiVersions("somebody"));
  const [answer] = await once(socket, "data");
  assert.equal(answer.readInt32BE(4), 7, "the answer's correlation id");
  socket.destroy();
  gateway.stdin.write("kafka-topics.sh --create --topic from-outside --partitions 2\n");
  await lines.next();
  gateway.stdin.write("run 3s\n");
  await lines.next();
  gateway.stdin.end("quit\n");
  await once(gateway, "exit");
  return readFile(file);
}

test("a recorded gateway run can be opened and scrubbed", { skip: !program && "no terrarium" }, async () => {
  const folder = await mkdtemp(join(tmpdir(), "terrarium-"));
  try {
    const bytes = await record(folder);
    await withPage(async (page) => {
      await opened(page);
      await paused(page);
      await page.keyboard.press("s");
      const dialog = page.getByRole("dialog", { name: "Sessions" });
      const file = { name: "recorded.save", mimeType: "application/octet-stream", buffer: bytes };
      await dialog.locator("input[type=file]").setInputFiles(file);
      await dialog.getByRole("button", { name: /^Open / }).first().click();
      await until(page, (s) => s?.seed === "5");
      await paused(page);
      const end = await state(page);
      assert.deepEqual(end.scene.topics, ["from-outside"]);
      await openTab(page, "Events", "Event log");
      await page.locator(".log", { hasText: "External clients can now connect" }).waitFor();
      await page.evaluate((to) => window.terrarium.seek(to), end.time - 2.9);
      const before = await state(page);
      assert.ok(before.time < end.time - 2, `${before.time} before ${end.time}`);
      await page.evaluate((to) => window.terrarium.seek(to), end.time);
      assert.equal((await state(page)).traceHash, end.traceHash, "the same history again");
    }, { viewport: { width: 1440, height: 900 } });
  } finally {
    await rm(folder, { recursive: true });
  }
});

/** Runs `check` in the page that `terrarium open` serves for the file that `write` creates. */
async function withOpenedFile(name, write, check) {
  const folder = await mkdtemp(join(tmpdir(), "terrarium-"));
  const file = join(folder, name);
  await write(file);
  const server = spawn(program, ["open", file, "--no-browser"], { env: { ...process.env, TERRARIUM_PAGE: built } });
  try {
    const [line] = await once(createInterface({ input: server.stdout }), "line");
    await withPage(check, { path: /http:\S+/.exec(line)[0], viewport: { width: 1440, height: 900 }, reducedMotion: "reduce" });
  } finally {
    server.kill();
    await rm(folder, { recursive: true });
  }
}

test("a failed test's recording opens with its message, and marks the duplicate", withProgram, () => {
  const write = async (file) => {
    await copyFile(new URL("lost-ack.save", import.meta.url), file);
    execFileSync(program, ["explain-failure", file], { input: "test_retry: assert 2 == 1" });
  };
  return withOpenedFile("test_retry.save", write, async (page) => {
    await page.getByText("The test failed: test_retry: assert 2 == 1").first().waitFor();
    await page.getByText(/1 record was written twice/).first().waitFor();
    await page.getByRole("button", { name: "Dismiss this notice" }).last().click();
    await page.getByRole("button", { name: "Legend" }).click();
    await page.getByRole("list", { name: "Legend" }).getByText(/duplicate/i).first().waitFor();
  });
});

test("a script opens in the sandbox", withProgram, () => {
  const write = (file) => writeFile(file, "cluster --brokers 2\nkafka-topics.sh --create --topic opened\n");
  return withOpenedFile("shop.terra", write, (page) => until(page, (it) => it.scene.topics.join() === "opened"));
});
