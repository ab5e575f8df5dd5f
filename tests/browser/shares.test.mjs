// Tests adding a share group by clicking, and following its records in the Groups tab.

import assert from "node:assert/strict";
import { test } from "node:test";
import { withPage } from "./harness.mjs";
import { openTab, pausedAfter, state } from "./terrarium.mjs";

test("the add dialog starts a share group, and the Groups tab shows its locks", () =>
  withPage(
    async (page) => {
      await pausedAfter(page, 1);
      await page.keyboard.press("n");
      const dialog = page.getByRole("dialog", { name: "Add to the cluster" });
      await dialog.getByRole("button", { name: "Share group", exact: true }).click();
      await dialog.getByLabel("first member").fill("packer");
      await dialog.getByLabel("processing time per record").fill("20s");
      await dialog.getByRole("button", { name: "Add share group" }).click();
      await dialog.waitFor({ state: "detached" });
      await page.evaluate(() => window.terrarium.advance(15));
      assert.deepEqual((await state(page)).scene.groups.find((group) => group.name === "share-1").members, ["packer"]);
      await page.locator("[role=option]", { hasText: "in share group share-1, holds 1 record" }).waitFor({ state: "attached" });
      await openTab(page, "Inspect", "Groups and offsets");
      await page.locator(".groups").getByRole("button", { name: "share-1" }).click();
      await page.locator(".groups td", { hasText: /^acquired by packer, \d+ s left$/ }).waitFor();
    },
    { viewport: { width: 1440, height: 900 } },
  ));
