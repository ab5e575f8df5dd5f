// Opening a .terra script: from a file, by drag and drop, and by pasting.

import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { becomes, withPage } from "./harness.mjs";
import { drop, opened, openTab, paste, state, until } from "./terrarium.mjs";

const still = { viewport: { width: 1440, height: 900 }, reducedMotion: "reduce" };
const SCRIPT = "cluster --brokers 2 --controllers 1\nkafka-topics.sh --create --topic mine\nrun 2s\nshow leo(mine-0)\n";

const button = (page, name) => page.getByRole("button", { name, exact: true });
const isOpen = (page) => until(page, (it) => it.scene.topics.includes("mine") && it.scene.brokers.length === 2);

/** The trace hash that `terrarium run` prints for a script. */
function nativeHash(script) {
  const folder = mkdtempSync(join(tmpdir(), "terrarium-"));
  try {
    writeFileSync(join(folder, "a.terra"), script);
    return /^trace (\w+)$/m.exec(execFileSync(process.env.TERRARIUM_BIN, ["run", join(folder, "a.terra")], { encoding: "utf8" }))[1];
  } finally {
    rmSync(folder, { recursive: true });
  }
}

test("a dropped script opens as the run that the CLI makes, with its output in the terminal", () =>
  withPage(
    async (page) => {
      await opened(page);
      await drop(page, "mine.terra", SCRIPT);
      await isOpen(page);
      await page.locator(".session-name", { hasText: "mine.terra" }).waitFor();
      await page.getByText("The script ran with seed 1. Its output is in the terminal.").waitFor();
      assert.equal((await state(page)).traceHash, nativeHash(SCRIPT));
      await openTab(page, "Terminal");
      await becomes(() => page.locator(".term .out").allTextContents(), ["Created topic mine.", "0"]);
      await button(page, "Undo the last command").click();
      await page.locator(".session-name", { hasText: "First light" }).waitFor({ state: "attached" });
    },
    { ...still, front: true },
  ));

test("an imported script may come from Windows, names its seed, and reports failed lines", () =>
  withPage(async (page) => {
    await opened(page);
    await page.locator(".session-name").click();
    const buffer = Buffer.from(`\ufeff${SCRIPT}expect leo(mine-0) = 9\n# seed 42\n`.replaceAll("\n", "\r\n"), "utf16le");
    await page.getByLabel("Import a file").setInputFiles({ name: "Mine.TERRA", mimeType: "text/plain", buffer });
    await isOpen(page);
    await page.getByText("The script ran with seed 42. Line 5 failed.").waitFor();
  }, still));

test("a whole script can be pasted on the page or into the terminal", () =>
  withPage(async (page) => {
    await opened(page);
    await paste(page, `> # Pasted\n${SCRIPT}`);
    await page.locator(".session-name", { hasText: "Pasted" }).waitFor();
    await openTab(page, "Terminal");
    await becomes(() => page.evaluate(() => document.activeElement.id), "line");
    await paste(page, `# a comment\n${SCRIPT.replace("--brokers 2", "--brokers 4")}`);
    await until(page, (it) => it.scene.brokers.length === 4);
  }, still));

test("a pasted tutorial runs past a command that isn't Kafka's", () =>
  withPage(async (page) => {
    await opened(page);
    const commands = "make cluster\nkafka-topics.sh --bootstrap-server localhost:9092 --create --topic t\ndocker stop kafka3";
    await paste(page, ["Bring up the lab.", "```bash", commands, "```"].join("\n"));
    await until(page, (it) => it.scene.brokers[2]?.process === "stopped");
  }, still));

test("an invalid script shows its line and leaves the session alone until it's fixed", () =>
  withPage(async (page) => {
    const { seed } = await opened(page);
    await drop(page, "typo.terra", SCRIPT.replace("run 2s", "run 2"));
    await page.getByRole("alert").filter({ hasText: /^Line 3: / }).waitFor();
    assert.equal(await button(page, "Run the script").isDisabled(), true);
    assert.equal((await state(page)).seed, seed);
    await page.getByLabel("Script", { exact: true }).fill(SCRIPT);
    await page.getByLabel("Seed").fill("7");
    await button(page, "Run the script").click();
    await isOpen(page);
    assert.equal((await state(page)).seed, "7");
  }, still));

test("a script that takes too long can be canceled", () =>
  withPage(async (page) => {
    const { seed } = await opened(page);
    await page.evaluate(() => window.terrarium.save());
    await drop(page, "long.terra", `${SCRIPT}run 1000h\n`);
    await page.locator(".notice", { hasText: "Running the new session’s script…" }).getByRole("button", { name: "Cancel" }).click();
    await page.getByText("Canceled. The session continues").waitFor();
    await page.evaluate(() => window.terrarium.step());
    assert.equal((await state(page)).seed, seed);
  }, still));

test("pasted commands stop at the first one that fails", async () => {
  for (const failing of ["crash broker 9", "kafka-topics.sh --create --topic orders"]) {
    await withPage(async (page) => {
      await opened(page);
      await openTab(page, "Terminal");
      await becomes(() => page.evaluate(() => document.activeElement.id), "line");
      await paste(page, `status\n${failing}\ncrash broker 1\ncrash broker 2\n`);
      await page.getByText("The paste stopped here, so 2 more commands didn’t run.").waitFor();
      await paste(page, "kafka-topics.sh --help\ncrash broker 3\n");
      await until(page, (it) => it.scene.brokers[2].process === "down");
      assert.deepEqual((await state(page)).scene.brokers.map((it) => it.process), ["running", "running", "down"]);
    }, still);
  }
});

test("a dropped file of an unknown kind gets a message", () =>
  withPage(async (page) => {
    await opened(page);
    await drop(page, "notes.pdf", "text");
    assert.match(await page.getByRole("alert").innerText(), /^Cannot open notes\.pdf: expected a script \(\.terra\)/);
  }, still));
