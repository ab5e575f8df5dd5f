// Tests importing a user's config and exporting a session as code.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { becomes, withPage } from "./harness.mjs";
import { begun, drop, opened, paste, useTool } from "./terrarium.mjs";

/** @typedef {import("playwright-core").Page} Page */

const viewport = { width: 1440, height: 900 };
/** @param {string} name */
const file = (name) => readFileSync(new URL(`../config/files/${name}`, import.meta.url), "utf8");
/** @param {Page} page @param {string} name */
const button = (page, name) => page.getByRole("button", { name, exact: true });

test("a Compose file dropped on the course opens and can be fixed", () =>
  withPage(
    async (page) => {
      await page.getByRole("heading").first().waitFor();
      await drop(page, "docker-compose.yml", file("mistakes.yml"));
      await page.getByRole("heading", { name: "6 warnings" }).waitFor();
      await page.locator(".session-name", { hasText: "docker-compose.yml" }).waitFor();
      assert.equal(await page.getByRole("link", { name: "Why does my consumer group hang in Docker?" }).first().getAttribute("href"), "?lesson=11.1");
      await button(page, "line 12").click();
      const text = page.getByRole("textbox", { name: "File contents" });
      const selected = () => text.evaluate((it) => it.value.slice(it.selectionStart, it.selectionEnd).trim());
      await becomes(selected, "KAFKA_NUM_PARTITION: 3");
      const numbers = Array.from(file("mistakes.yml").split("\n"), (_, index) => `${index + 1}\n`).join("");
      assert.equal(await page.locator(".numbered div").textContent(), numbers);
      await page.keyboard.insertText("      KAFKA_NUM_PARTITIONS: 3");
      await page.getByRole("heading", { name: "5 warnings" }).waitFor();
      await button(page, "Open this cluster").waitFor();
    },
    { viewport, front: true },
  ));

test("a pasted file opens, and a client's properties are checked against its cluster", () =>
  withPage(
    async (page) => {
      await opened(page);
      await paste(page, file("three-brokers.yml"));
      await page.locator(".session-name", { hasText: "Your config" }).waitFor();
      await button(page, "Go to the cluster").click();
      await useTool(page, "Clusters");
      await button(page, "Import a cluster").click();
      await page.getByRole("textbox", { name: "File contents" }).fill("bootstrap.servers=localhost:9092\n");
      await page.getByText("Use localhost:29092.").waitFor();
    },
    { viewport },
  ));

test("edited text survives a reload, and Undo restores it after a dropped file replaces it", () =>
  withPage(
    async (page) => {
      const text = page.getByRole("textbox", { name: "File contents" });
      const edited = `# My notes\n${file("three-brokers.yml")}`;
      const openDialog = async () => {
        await opened(page);
        await useTool(page, "Clusters");
        await button(page, "Import a cluster").click();
      };
      await openDialog();
      await text.fill(edited);
      await button(page, "Open this cluster").waitFor();
      await button(page, "Cancel").click();
      await page.reload();
      await openDialog();
      await becomes(() => text.inputValue(), edited);
      await drop(page, "docker-compose.yml", file("mistakes.yml"));
      await page.getByRole("heading", { name: "6 warnings" }).waitFor();
      await page.locator(".toast").getByRole("button", { name: "Undo" }).click();
      await becomes(() => text.inputValue(), edited);
      await button(page, "Open this cluster").waitFor();
    },
    { viewport },
  ));

test("pasted output of kafka-topics.sh opens as a cluster", () =>
  withPage(
    async (page) => {
      await opened(page);
      const topic = "Topic: orders\tPartitionCount: 1\tReplicationFactor: 2\tConfigs:\n";
      await paste(page, `${topic}\tTopic: orders\tPartition: 0\tLeader: 4\tReplicas: 4,7\tIsr: 4,7\n`);
      await page.locator(".session-name", { hasText: "Your config" }).waitFor();
      await page.getByText("2 brokers, 1 topic, 1 partition.").waitFor();
    },
    { viewport },
  ));

test("an import says what would break, plays the outage, and leads back to the list", () =>
  withPage(
    async (page) => {
      await opened(page);
      const topic = "Topic: orders PartitionCount: 1 ReplicationFactor: 3 Configs: min.insync.replicas=2\n";
      await paste(page, `${topic}Topic: orders Partition: 0 Leader: 4 Replicas: 4,7,8 Isr: 4,7\n`);
      await page.locator(".session-name", { hasText: "Your config" }).waitFor();
      await page.getByText("Only broker 8 is safe to restart.").waitFor();
      await page.getByLabel("Racks or zones").fill("a=4,7 b=8");
      await page.getByText("Rack a Not safe: 1 partition would go offline").click();
      await button(page, "Open on the stage").click();
      await page.locator(".session-name", { hasText: "Rack a fails" }).waitFor();
      await button(page, "Play").click();
      const result = page.getByText("The outage takes 1 partition offline.").first();
      await result.waitFor();
      await button(page, "Play").waitFor();
      assert.ok(await result.isVisible());
      await button(page, "Your import").click();
      assert.equal(await page.getByLabel("Racks or zones").inputValue(), "a=4,7 b=8");
    },
    { viewport },
  ));

test("the restart check keeps its line numbers aligned, survives a reload, and leads back to the experiments", () =>
  withPage(
    async (page) => {
      await page.getByRole("button", { name: "Can I restart a broker" }).click();
      const rows = Array.from({ length: 60 }, (_, n) => `Topic: orders Partition: ${n} Leader: 4 Replicas: 4,7,8 Isr: 4,7\n`);
      await page.getByRole("textbox", { name: "File contents" }).focus();
      await page.keyboard.insertText(`Topic: orders PartitionCount: 60 ReplicationFactor: 3 Configs: min.insync.replicas=2\n${rows.join("")}`);
      const verdict = page.getByText("Only broker 8 is safe to restart.");
      await verdict.waitFor();
      await becomes(() => page.locator(".numbered").evaluate((it) => it.children[1].scrollTop - it.children[0].scrollTop), 0);
      await page.getByRole("button", { name: "Cancel" }).click();
      await page.getByRole("button", { name: "Can I restart a broker" }).click();
      await verdict.waitFor();
      await page.reload();
      await verdict.waitFor();
      await page.goBack();
      await page.getByRole("navigation", { name: "Questions" }).waitFor();
    },
    { viewport, path: "?experiments" },
  ));

test("a session can be exported as code", () =>
  withPage(
    async (page) => {
      await begun(page, "cluster --brokers 2 --controllers 1\nrun 1s\ncrash broker 2\nrun 1s\n");
      await page.locator(".session-name").click();
      await button(page, "Export as code").click();
      await page.getByRole("region", { name: "session.sh" }).getByText("docker compose kill broker-2").waitFor();
      await button(page, "Python").click();
      const [download] = await Promise.all([page.waitForEvent("download"), button(page, "Save test_session.py").click()]);
      assert.equal(download.suggestedFilename(), "test_session.py");
      assert.match(readFileSync(await download.path(), "utf8"), /command\("crash broker 2"\)/);
    },
    { viewport },
  ));
