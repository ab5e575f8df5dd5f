// Tests the schema registry in the page: the list of schemas, and Avro records.

import assert from "node:assert/strict";
import { test } from "node:test";
import { becomes, withPage } from "./harness.mjs";
import { begun, openTab } from "./terrarium.mjs";

/** @param {string} more Additional fields after `item`. */
const order = (more) => `'{"type":"record","name":"Order","fields":[{"name":"item","type":"string"}${more}]}'`;

const SCRIPT = `cluster --brokers 1 --controllers combined
kafka-topics.sh --create --topic orders
registry
producer old --topic orders --producer-property value.schema=${order(',{"name":"count","type":"int"}')}
send old value='{"item":"tea","count":2}'
run until acked(old) = 1
producer new --topic orders --producer-property value.schema=${order(',{"name":"note","type":["null","string"],"default":null}')}
send new value='{"item":"jam","note":{"string":"a gift"}}'
run until acked(new) = 1
`;

test("the registry's versions are listed, and records are shown decoded", () =>
  withPage(
    async (page) => {
      await begun(page, SCRIPT);
      await openTab(page, "Inspect", "Schemas");
      const changes = () => page.locator(".schemas ins, .schemas del").allTextContents();
      await becomes(changes, ["+ note: null | string = null", "count: int"]);
      assert.match(await page.locator(".schemas h3").innerText(), /orders-value\s+BACKWARD/);
      await openTab(page, "Inspect", "Records");
      const values = () => page.locator(".browser pre:has(.avro)").allTextContents();
      await becomes(values, ['{"item":"jam","note":"a gift"} Avro, ID 2', '{"item":"tea","count":2} Avro, ID 1']);
    },
    { viewport: { width: 1440, height: 900 } },
  ));
