// Lessons as a newcomer takes them, with mouse, finger, and keyboard.

import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { LESSON_IDS, becomes, fullTier, withPage } from "./harness.mjs";
import { goTo, makeMoves, movePlayed, select, showAllActions, showHints, showMore, skipRun, SOLVES_1_1, toExplanation } from "./terrarium.mjs";

const button = (page, name) => page.getByRole("button", { name }).filter({ visible: true });
const heading = (page, name) => page.getByRole("heading", { name });
const inState = (page, state) => page.locator(`.lesson[data-state=${state}]`).waitFor();
const isTooWide = (page) => page.evaluate(() => document.documentElement.scrollWidth > innerWidth);

for (const [device, viewport] of [["a laptop", { width: 1280, height: 720 }], ["a phone", { width: 390, height: 664 }]]) {
  (device === "a laptop" ? test : fullTier)(`a newcomer gets a prediction and a move wrong, and then solves the challenge, on ${device}`, () =>
    withPage(
      async (page) => {
        await page.getByRole("link", { name: /What if no consumer is running/ }).first().click();
        await button(page, "Make a prediction").click();
        await page.getByRole("radio", { name: /will drop it/ }).click();
        await page.locator(".lesson-foot .primary").click();
        await skipRun(page);
        assert.equal(await page.title(), "What if no consumer is running? · Kafka Terrarium");
        assert.match(await page.locator(".verdict.wrong").innerText(), /^Not quite[^]*will drop it[^]*read it late[^]*A live broadcast/);

        // The feedback on a wrong Check answer is about that question, and the explanation gives the right one.
        await button(page, "Next question").click();
        await page.getByRole("radio", { name: /When billing started/ }).click();
        assert.match(await page.locator(".verdict.wrong").innerText(), /^Take another look\s+You answered “When billing started\.”\s+\w.{20}/);
        await button(page, "See why").click();
        await heading(page, "Why it happened").waitFor();
        assert.match(await page.locator(".verdict").innerText(), /The answer is “Before billing started/);

        await heading(page, "In real Kafka").click();
        assert.match(await page.getByRole("region", { name: "In real Kafka" }).innerText(), /auto\.offset\.reset[^]*kafka-console-consumer\.sh/);
        await page.locator(".lesson-foot .primary", { hasText: "Start the challenge" }).click();
        await makeMoves(page, "Send Bob's order");
        await page.getByText(/order went straight through/).filter({ visible: true }).first().waitFor();
        if (device === "a phone") await button(page, "Controls").click();
        assert.equal(await page.locator(".offer[aria-current]").innerText(), "Send Bob's order");
        await button(page, "Start over").click();
        await makeMoves(page, ...SOLVES_1_1);
        if (device === "a phone") await button(page, "Continue").click();
        await page.locator(".verdict.right", { hasText: "Solved!" }).waitFor();
        assert.equal(await page.locator(".goals li:not(.done)").count(), 0);
        assert.equal(await isTooWide(page), false);
        await page.getByRole("link", { name: /Next: lesson 3/ }).click();
        await button(page, "Make a prediction").waitFor();
        assert.equal(new URL(page.url()).search, "?lesson=1.2");
      },
      { front: true, viewport },
    ));
}

test("a reload and the Back button return to the same step, with the same names", () =>
  withPage(
    async (page) => {
      await toExplanation(page, /read it late/);
      const isStillThere = async () => {
        await heading(page, "Why it happened").waitFor();
        await page.locator(".lesson-stage [role=option]", { hasText: "billing" }).first().waitFor({ state: "attached" });
        assert.equal(new URL(page.url()).search, "?lesson=1.1&step=why");
      };
      await page.reload();
      await isStillThere();
      await goTo(page, "Learn");
      await page.getByText(/^1 of \d+ done$/).first().waitFor();
      await page.goBack();
      await isStillThere();
      await page.locator(".steps").getByRole("button", { name: "Predict" }).click();
      assert.equal(await page.getByRole("radio", { checked: true, disabled: true }).count(), 1, "the prediction is final");
      await page.locator(".verdict.right", { hasText: "billing will read it late" }).waitFor();
      await page.locator(".steps").getByRole("button", { name: "Explain" }).click();
      await isStillThere();
      // Opening a finished lesson from the course is a retake, which uses different names.
      await goTo(page, "Learn");
      await page.getByRole("link", { name: /What if no consumer is running/ }).last().click();
      await page.locator("[data-state=set-up] .lesson-stage [role=option]", { hasText: "cart" }).waitFor({ state: "attached" });
      assert.doesNotMatch(await page.locator(".lesson").innerText(), /checkout|billing/);
    },
    { path: "?lesson=1.1" },
  ));

test("an ambiguous word opens the card that the lesson means", () =>
  withPage(
    async (page) => {
      const termOf = async (id, word) => {
        await page.goto(new URL(`?lesson=${id}`, page.url()).href);
        return page.locator(".lesson-body .explained", { hasText: word }).first().getAttribute("data-term");
      };
      assert.equal(await termOf("3.3", /^heartbeats?$/), "Consumer heartbeat");
      assert.equal(await termOf("4.2", /^commit(ted)?$/), "Committed offset");
    },
    { path: "?lesson=3.3" },
  ));

test("a lesson leaves the sandbox as it was", () =>
  withPage(async (page) => {
    await page.waitForFunction(() => window.terrarium?.state());
    await page.evaluate(() => window.terrarium.command("kafka-topics.sh --create --topic mine"));
    await page.evaluate(() => {
      history.pushState(null, "", "?lesson=1.1");
      dispatchEvent(new PopStateEvent("popstate"));
    });
    await heading(page, "What if no consumer is running?").waitFor();
    await goTo(page, "Sandbox");
    await page.locator(".frame .glass").waitFor();
    const topics = await page.evaluate(() => window.terrarium.state().scene.topics);
    assert.ok(topics.includes("mine"), `the user's own session is there: ${topics}`);
  }));

test("the keyboard is enough for a lesson", () =>
  withPage(
    async (page) => {
      const press = async (name, role = "button") => {
        const target = page.getByRole(role, { name }).first();
        await target.waitFor();
        for (let n = 0; n < 60; n += 1) {
          await page.keyboard.press("Tab");
          if (await target.evaluate((element) => element === document.activeElement)) return page.keyboard.press("Enter");
        }
        assert.fail(`Tab does not reach ${name}`);
      };
      await press(/Make a prediction/);
      await press(/read it late/, "radio");
      await press(/Send Alice's order/);
      await inState(page, "run");
      for (let n = 0; n < 20 && (await page.locator(".lesson[data-state=run]").count()) > 0; n += 1) await page.keyboard.press("ArrowRight");
      await press("Next question");
      await press(/Before billing started/, "radio");
      await page.getByText("That’s right").waitFor();
      await press("See why");
      await heading(page, "Why it happened").waitFor();
    },
    { path: "?lesson=1.1" },
  ));

test("before a diagnosis, only Kafka's tools show the cause, and their tables fit the terminal", () =>
  withPage(
    async (page) => {
      await button(page, "See the question").click();
      // This includes the list for screen readers, which is inside the canvas.
      const stage = () => page.locator(".lesson-stage").textContent();
      await becomes(async () => /shows only the symptoms[^]*shipping/.test(await stage()), true);
      assert.doesNotMatch(await stage(), /parcels/);
      await button(page, "kafka-consumer-groups.sh --describe").click();
      const table = page.locator(".typed .out", { hasText: /parcels[^]*statistics/ });
      assert.equal(await table.evaluate((it) => it.scrollWidth - it.clientWidth), 0);
      await page.getByRole("radio").first().click();
      await page.locator(".lesson-foot .primary").click();
      await skipRun(page);
      assert.match(await stage(), /parcels/);
    },
    { path: "?lesson=12.4", viewport: { width: 1280, height: 720 } },
  ));

test("with reduced motion, a run is a few still pictures", () =>
  withPage(
    async (page) => {
      const seconds = async () => Number.parseFloat(await page.getByRole("timer").innerText());
      await button(page, "Make a prediction").waitFor();
      const begin = await seconds();
      await page.waitForTimeout(600);
      assert.equal(await seconds(), begin, "nothing plays by itself");
      await page.keyboard.press("Space");
      await heading(page, /How long will he wait/).waitFor();
      await page.keyboard.press("b");
      await becomes(() => page.getByRole("radio").nth(1).getAttribute("aria-checked"), "true");
      await page.keyboard.press("Space");
      const seen = [];
      await page.locator(".tour-steps").waitFor();
      const steps = await page.locator(".tour-steps li").count();
      for (let n = 1; n <= steps; n += 1) {
        await page.locator(`.tour-steps li:nth-child(${n}) [aria-current]`).waitFor();
        await page.waitForTimeout(500);
        seen.push(await seconds());
        await page.keyboard.press("Space");
      }
      assert.deepEqual(seen, seen.toSorted((a, b) => a - b), "each is later than the one before");
      await inState(page, "look");
      await page.keyboard.press("Space");
      await page.getByRole("radio").first().waitFor();
      await page.keyboard.press("b");
      await page.keyboard.press("Space");
      await heading(page, "Why it happened").waitFor();
    },
    { path: "?lesson=6.1", reducedMotion: "reduce" },
  ));

fullTier("the page judges a challenge at the same moments as `lesson check`, whichever frames it draws", () =>
  withPage(
    async (page) => {
      // This goal is false during the shutdown, which is over before the first of those moments in an 80-second wait.
      await page.route(/3\.6\.lesson/, async (route) => {
        const challenge = `task "Move the coordinator." --if state(broker 2) != running and coordinator(parcels) = 3
keep "Keep a coordinator" --if coordinator(parcels) = 2 or state(broker 2) != running
offer "Start broker 3" <<END\nstart broker 3\nrun 10s\nEND
offer "Shut down broker 2" <<END\nstop broker 2\nrun 80s\nEND\n`;
        await route.fulfill({ body: (await (await route.fetch()).text()).replace(/^task [^]*/m, challenge) });
      });
      await page.reload();
      await makeMoves(page, "Start broker 3");
      await button(page, "Shut down broker 2").click();
      assert.match(await page.locator(".verdict").innerText({ timeout: 90_000 }), /^Solved!/);
    },
    { path: "?lesson=3.6&step=task", detail: null, reducedMotion: "reduce" },
  ));

fullTier("a challenge says that it's replaying earlier moves, and takes no command until they're done", () =>
  withPage(async (page) => {
    await makeMoves(page, SOLVES_1_1[0], SOLVES_1_1[1]);
    await page.reload();
    await page.waitForFunction(() => {
      const says = (selector) => document.querySelector(selector)?.textContent === "Replaying your earlier moves…";
      const isAnnounced = says(".lesson-stage .headline") && says("[role=status] > .lesson-hint");
      return isAnnounced && document.querySelector(".offer:not([aria-disabled])") === null;
    });
    await page.locator(".offers[aria-busy=false]").waitFor();
    await becomes(() => page.locator(".goals .done").count(), 2);
    assert.equal(await page.locator("[role=status] > .lesson-hint").count(), 0);
  }, { path: "?lesson=1.1&step=task", detail: null, reducedMotion: "reduce" }));

test("a tool that's typed as a challenge's first move runs without the Play button", () =>
  withPage(async (page) => {
    await showMore(page);
    await page.locator("#line:enabled").fill("kafka-consumer-groups.sh --group parcels --topic orders --reset-offsets --to-earliest --execute");
    await page.keyboard.press("Enter");
    await page.locator(".tscroll").getByText("Assignments can only be reset if the group 'parcels' is inactive").waitFor();
  }, { path: "?lesson=4.2&step=task", detail: null }));

test("a failed attempt doesn't check off the goals that it stopped checking", () =>
  withPage(async (page) => {
    await button(page, "Run the crash test").click();
    await page.locator(".goals .missed").waitFor({ timeout: 120_000 });
    assert.match(await page.locator(".goals .open", { hasText: "leave Ivan waiting" }).textContent(), /Not checked/);
  }, { path: "?lesson=4.2&step=task", detail: null, reducedMotion: "reduce" }));

/** Chooses one of a client's actions on the stage, with the keyboard. */
async function actOn(page, client, action) {
  await select(page, await page.locator("canvas [role=option]", { hasText: new RegExp(`^\\w* ?${client}\\b`) }).getAttribute("id"));
  await page.keyboard.press("Enter");
  await (await showAllActions(page)).getByRole("menuitem", { name: action }).press("Enter");
}

test("the first challenge takes one slider, runs to its verdict, and can be undone", () =>
  withPage(async (page) => {
    await makeMoves(page, "Close checkout");
    await page.locator(".verdict.wrong").waitFor();
    await button(page, "Undo").click();
    await page.locator(".offers[aria-busy=false]").waitFor();
    assert.equal(await page.locator(".verdict, #line").count(), 0);

    await page.getByRole("slider", { name: "Processing time" }).fill("0");
    await page.locator(".verdict.right", { hasText: "Solved!" }).waitFor({ timeout: 90_000 });
  }, { path: "?lesson=1.0&step=task", detail: null, reducedMotion: "reduce" }));

test("dragging a consumer's position makes it seek", () =>
  withPage(async (page) => {
    const handle = page.getByRole("slider", { name: /^Position of shipping/ });
    const box = await handle.boundingBox();
    await page.mouse.move(box.x + box.width - 4, box.y + box.height / 2);
    await page.mouse.down();
    await page.mouse.move(box.x, box.y + box.height / 2, { steps: 4 });
    await page.locator(".positions").getByText("Seek to 0").waitFor();
    await page.mouse.up();
    await movePlayed(page);
    await page.locator(".goals .done").first().waitFor();
  }, { path: "?lesson=1.2&step=task", detail: null, reducedMotion: "reduce" }));

test("a lesson about a wait ends with its bar, and Try reruns it with another value", () =>
  withPage(async (page) => {
    await toExplanation(page);
    await page.getByRole("button", { name: /^Try \d/ }).first().click();
    await heading(page, /checkout waited [\d.]+ s instead of/).waitFor({ timeout: 60_000 });
  }, { path: "?lesson=6.1", detail: null, reducedMotion: "reduce" }));

test("a challenge is solved on the stage, with a value that no prepared move has", () =>
  withPage(async (page) => {
    await actOn(page, "email", "Configs…");
    const first = page.locator(".configs li").first();
    await becomes(() => first.locator("code").innerText(), "--work");
    for (const width of [390, 1280]) {
      await page.setViewportSize({ width, height: 720 });
      await becomes(() => page.locator(".dialog .body").evaluate((it) => it.scrollWidth > it.clientWidth), false);
    }
    await first.locator("input").fill("20ms");
    await page.keyboard.press("Enter");
    await page.getByRole("dialog").waitFor({ state: "detached" });

    await page.locator(".verdict.right").waitFor({ timeout: 90_000 });
  }, { path: "?lesson=1.0&step=task", detail: null, reducedMotion: "reduce" }));

fullTier("a verdict waits until a consumer has committed the backlog that it read", () =>
  withPage(async (page) => {
    // The last move ends after `billing` has read the orders, but before its next commit.
    const restart = (policy) => ["auto.offset.reset", policy];
    await makeMoves(page, restart("earliest"), "Deploy shipping in a new group", "Stop billing", "Reset the offset of bills to 0", restart("latest"));
    await page.locator(".verdict.right", { hasText: "Solved!" }).waitFor();
    assert.match(await page.locator("canvas [role=option]", { hasText: /^group bills\b/i }).textContent(), /\blag 0\b/);
  }, { path: "?lesson=1.5&step=task", detail: null, reducedMotion: "reduce" }));

test("a learner sends a record and adds a consumer on the stage", () =>
  withPage(async (page) => {
    await actOn(page, "checkout", "Send a record…");
    await page.getByLabel("Value").fill("green tea");
    await page.keyboard.press("Enter");
    await page.locator(".verdict.wrong", { hasText: "a seventh record" }).waitFor();
    await page.goto(new URL("?lesson=3.3&step=task", page.url()).href);
    await actOn(page, "shipping2", "Add a consumer");
    await page.locator("canvas [role=option]", { hasText: "shipping3" }).first().waitFor({ state: "attached" });
  }, { path: "?lesson=1.2&step=task", detail: null, reducedMotion: "reduce" }));

fullTier("a prepared move with a long JSON config leaves the terminal folded, and a typed question opens it", () =>
  withPage(async (page) => {
    await showMore(page);
    await makeMoves(page, "Start a connector for the outbox");
    const output = page.getByRole("region", { name: "Terminal" }).locator("[role=log]");
    await output.getByText(/^\$ curl/).waitFor({ state: "attached" });
    assert.equal(await output.isVisible(), false);
    await button(page, "kafka-topics.sh --describe").click();
    await output.getByText(/PartitionCount/).waitFor();
  }, { path: "?lesson=10.5&step=task", detail: null, reducedMotion: "reduce" }));

test("one switch gives the samples the flags of an older Kafka, and is remembered", () =>
  withPage(async (page) => {
    const hasNewFlags = async () => (await page.locator(".sample pre").textContent()).includes("--reader-property");
    await toExplanation(page);
    await heading(page, "In real Kafka").click();
    assert.equal(await hasNewFlags(), true);
    await button(page, "4.1 or earlier").click();
    await becomes(hasNewFlags, false);
    await page.reload();
    assert.match(await page.locator(".sample pre").textContent(), /--property parse\.key/);
  }, { path: "?lesson=2.2", reducedMotion: "reduce" }));

const titleOf = (id) => readFileSync(new URL(`../../www/lessons/${id}.lesson`, import.meta.url), "utf8").split('"')[1].replaceAll("`", "");

/** Runs in the page. Makes playback six times as fast, by reporting the frame times of a device that draws ten per second. */
function speedUpClocks() {
  const [request, now, start] = [requestAnimationFrame, Date.now, Date.now()];
  window.requestAnimationFrame = (callback) => request((time) => callback(time * 6));
  Date.now = () => start + (now() - start) * 6;
}

test("every lesson works on small phones, and its solution solves its challenge on the page", (context) =>
  withPage(
    async (page) => {
      await page.evaluate(speedUpClocks);
      for (const [n, id] of LESSON_IDS.entries()) {
        const viewport = n % 2 === 0 ? { width: 360, height: 640 } : { width: 390, height: 664 };
        await page.setViewportSize(viewport);
        await page.evaluate((id) => {
          history.pushState(null, "", `?lesson=${id}`);
          dispatchEvent(new PopStateEvent("popstate"));
        }, id);
        const hasRoom = async (selector) => {
          const { height } = await page.locator(selector).boundingBox();
          assert.ok(height > viewport.height * 0.5 && !(await isTooWide(page)), `${selector} has ${height} px`);
        };
        await context.test(`lesson ${id} works on a small phone`, async () => {
          await heading(page, titleOf(id)).waitFor();

          // The lesson replaces its preview once the engine has arrived, which could interrupt a key press.
          await page.locator(".lesson canvas[role=listbox]").waitFor({ state: "attached" });
          await toExplanation(page);
          await hasRoom(".lesson-body");
          await button(page, "Start the challenge").click();
          await button(page, "Show a hint").waitFor();
          await showHints(page, (hint) => hint.click());
          await button(page, "Show solution").click();
          await hasRoom(".glass");
          await button(page, "Continue").waitFor({ timeout: 90_000 });
        });
      }
    },
    { path: "?class", detail: null, everyFrame: true, reducedMotion: "reduce" },
  ));

fullTier("at any width, “In real Kafka” keeps flags whole, and punctuation with its word", () =>
  withPage(async (page) => {
    await toExplanation(page);
    await heading(page, "In real Kafka").click();
    const badBreaks = await page.locator(".real dl").evaluate((list) => {
      const found = new Set();
      const top = ([node, at]) => {
        const range = new Range();
        range.setStart(node, at);
        range.setEnd(node, at + 1);
        return range.getBoundingClientRect().top;
      };
      for (let width = 320; width < 560; width += 6) {
        list.style.width = `${width}px`;
        for (const paragraph of list.querySelectorAll("p")) {
          const [walker, places] = [document.createTreeWalker(paragraph, NodeFilter.SHOW_TEXT), []];
          while (walker.nextNode()) places.push(...walker.currentNode.data.split("").map((_, at) => [walker.currentNode, at]));
          for (const { 0: text, index } of paragraph.textContent.matchAll(/\(\w|\w[,):](?= )|--[\w-]+/g)) {
            if (top(places[index + text.length - 1]) > top(places[index]) + 8) found.add(text);
          }
        }
      }
      return [...found];
    });
    assert.deepEqual(badBreaks, []);
  }, { path: "?lesson=3.4", reducedMotion: "reduce" }));
