// Tests ZooKeeper mode in the page: the znode tree, the race for /controller, and the same crash compared to KRaft.

import assert from "node:assert/strict";
import { test } from "node:test";
import { becomes, withPage } from "./harness.mjs";
import { opened, openTab, paused, useClock } from "./terrarium.mjs";

test("a controller crash ends in a race, and recovery takes longer than with KRaft", () =>
  withPage(
    async (page) => {
      await opened(page);
      const { end } = await paused(page);
      await openTab(page, "Inspect", "ZooKeeper");
      const ephemerals = () => page.locator(".znodes tbody th b").count();
      await becomes(ephemerals, 4);
      await page.evaluate((at) => window.terrarium.seek(at), end);
      await page.getByText(/created \/controller first, .* controller epoch 2\. Rejected: broker \d\./).waitFor();
      await becomes(ephemerals, 3);

      await useClock(page, "Compare to KRaft");
      const sentence = await page.getByRole("heading", { name: /new controller/ }).innerText();
      const [zookeeper = 0, kraft = 0] = [...sentence.matchAll(/([\d.]+)\ss/g)].map(([, seconds]) => Number(seconds));
      assert.ok(zookeeper >= 12 && kraft > 0 && kraft < 5, sentence);
    },
    { viewport: { width: 1440, height: 900 }, path: "?scenario=zookeeper-controller-crash" },
  ));
