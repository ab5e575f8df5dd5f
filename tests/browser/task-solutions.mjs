// Submits each open task's right and wrong programs. Set SOLUTIONS to a regular expression, such as `task-4/wrong`, to
// run only some of them.

import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";
import { withPage } from "./harness.mjs";
import { deployCode, runTests } from "./terrarium.mjs";

const FOLDER = new URL("../solutions/", import.meta.url);
const files = readdirSync(FOLDER, { recursive: true }).filter((name) => name.endsWith(".js") && new RegExp(process.env.SOLUTIONS ?? "").test(name));

for (const name of files) {
  test(name, (context) =>
    withPage(async (page) => {
      const source = readFileSync(new URL(name, FOLDER), "utf8");
      const expected = name.includes("right") ? "Test 3 of 3 passed" : /^\/\/ Fails: (.+)/.exec(source)[1].replaceAll("`", "");
      await deployCode(page, source);
      const results = await runTests(page);
      context.diagnostic(results);
      assert.ok(results.includes(expected), results);
    }, { path: `?task=${/\d+/.exec(name)[0]}`, detail: null, reducedMotion: "reduce" }));
}
