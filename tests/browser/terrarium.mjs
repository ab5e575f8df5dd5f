// Shared helpers for the browser tests. They drive the session through `window.terrarium` and wait for the page.

import assert from "node:assert/strict";

/** Waits until the session is ready and returns the page's state. */
export async function opened(page) {
  await page.waitForFunction(() => window.terrarium?.state());
  return state(page);
}

export const state = (page) => page.evaluate(() => window.terrarium.state());

/** Waits until `holds` returns true for the state. `holds` runs in the page, so it can't capture variables. */
export const until = (page, holds) =>
  page.waitForFunction(`((it) => it && (${holds})(it))(window.terrarium.state())`, undefined, { timeout: 30_000, polling: 50 });

/**
 * Waits until the page has stopped changing for a few frames. Rendering follows the key or click that triggers it, and
 * can lag on a busy machine, so an immediate check may see stale content. Only use this while playback is paused.
 */
export const shown = (page) =>
  page.evaluate(
    () =>
      new Promise((done) => {
        let quiet = 0;
        const observer = new MutationObserver(() => (quiet = 0));
        observer.observe(document, { subtree: true, childList: true, attributes: true, characterData: true });
        const frame = () => {
          quiet += 1;
          if (quiet < 5) return requestAnimationFrame(frame);
          observer.disconnect();
          return done();
        };
        requestAnimationFrame(frame);
      }),
  );

/** Pauses the simulation and returns the state once the clock has stopped. */
export async function paused(page) {
  await page.evaluate(() => window.terrarium.pause());
  let before = await state(page);
  for (let tries = 0; tries < 40; tries += 1) {
    await page.waitForTimeout(150);
    const now = await state(page);
    if (now.time === before.time) return now;
    before = now;
  }
  return assert.fail("the clock does not stand still after a pause");
}

/** Pauses the session, advances it by `seconds`, and returns the state. */
export async function pausedAfter(page, seconds) {
  await opened(page);
  await paused(page);
  await page.evaluate((span) => window.terrarium.advance(span), seconds);
  await shown(page);
  return state(page);
}

/** The sum of all log end offsets. */
export const written = (it) => it.scene.partitions.reduce((sum, p) => sum + p.logEndOffset, 0);

/** Starts a new session with its own script and seed, paused at the end of the script. */
export async function begun(page, script) {
  await opened(page);
  await paused(page);
  const begin = (text) =>
    new Promise((done) => {
      window.terrarium.on("opened", () => done());
      window.terrarium.restart(text, 1);
    });
  await page.evaluate(begin, script);
  return paused(page);
}

/** Drops a file on the page. `content` is text or bytes. */
export const drop = (page, name, content) =>
  page.evaluate(
    ([named, base64]) => {
      const bytes = Uint8Array.from(atob(base64), (letter) => letter.charCodeAt(0));
      const dataTransfer = new DataTransfer();
      dataTransfer.items.add(new File([bytes], named));
      document.body.dispatchEvent(new DragEvent("drop", { dataTransfer, bubbles: true, cancelable: true }));
    },
    [name, Buffer.from(content).toString("base64")],
  );

/** Pastes text into whatever has the focus. */
export const paste = (page, text) =>
  page.evaluate((content) => {
    const clipboardData = new DataTransfer();
    clipboardData.setData("text/plain", content);
    document.activeElement.dispatchEvent(new ClipboardEvent("paste", { clipboardData, bubbles: true, cancelable: true }));
  }, text);

/** Runs `lines` of JavaScript in every worker that starts from now on, before the engine does. */
export const workerWith = (page, lines) =>
  page.route("**/www/worker.js", async (route) => {
    const body = `${lines};\n${await (await route.fetch()).text()}`;
    await route.fulfill({ contentType: "text/javascript", body });
  });

/** The ID of what is selected on the stage. */
export const selected = (page) => page.locator("canvas[role=listbox]").getAttribute("aria-activedescendant");

/** Selects something on the stage by its ID, using only the arrow keys. */
export async function select(page, id) {
  const press = async (key) => {
    const before = await selected(page);
    await page.locator("canvas[role=listbox]").press(key);
    await page.evaluate(() => new Promise(requestAnimationFrame));
    return (await selected(page)) !== before;
  };
  while (await press("ArrowUp"));
  do {
    await press("Home");
    do if ((await selected(page)) === id) return;
    while (await press("ArrowRight"));
  } while (await press("ArrowDown"));
  assert.fail(`the arrow keys don't reach ${id}`);
}

/** Finds a point in the window where a click selects the item with this ID. The search changes the selection. */
export async function pointOf(page, id) {
  const point = await page.locator("canvas[role=listbox]").evaluate(async (canvas, id) => {
    const box = canvas.getBoundingClientRect();
    for (let x = box.left + 10; x < box.right; x += 30) {
      for (let y = box.top + 10; y < box.bottom; y += 20) {
        canvas.dispatchEvent(new PointerEvent("pointerdown", { clientX: x, clientY: y, bubbles: true }));
        await new Promise((done) => setTimeout(done));
        if (canvas.getAttribute("aria-activedescendant") === id) return { x: x + 2, y: y + 2 };
      }
    }
    return null;
  }, id);
  return point ?? assert.fail(`${id} isn't on the stage`);
}

/** Clicks through a lesson's run, up to the question that follows it. `lesson` is a page or a frame. */
export async function skipRun(lesson) {
  await lesson.locator(".lesson[data-state=run]").waitFor();
  // The number of clicks varies, and the run can end between a check and a click unless both happen in the page.
  await lesson.locator("body").evaluate(async (body) => {
    const deadline = performance.now() + 30_000;
    while (performance.now() < deadline && body.querySelector(".lesson[data-state=run]")) {
      body.querySelector(".lesson[data-state=run] .next-step")?.dispatchEvent(new MouseEvent("click", { bubbles: true }));
      await new Promise((resolve) => setTimeout(resolve, 50));
    }
  });
  await lesson.locator(".lesson:not([data-state=run])").waitFor();
}

/** Clicks through a lesson's run and the verdict on the prediction, up to the Check question. */
export async function toCheck(lesson) {
  await skipRun(lesson);
  await lesson.getByRole("button", { name: "Next question" }).press("Enter");
  await lesson.getByRole("radio").first().waitFor();
}

/** Takes the open lesson as far as the verdict on the prediction that `option` matches. */
export async function toVerdict(lesson, option = /./) {
  // These use keys, because an embedded lesson changes height at each step, and a click could miss.
  await lesson.locator("[data-state=set-up] .lesson-foot .primary").press("Enter");
  await lesson.getByRole("radio", { name: option }).first().press("Space");
  await lesson.locator(".lesson-foot .primary:enabled").press("Enter");
  await skipRun(lesson);
}

/** Takes the open lesson as far as its explanation. `option` matches the prediction. */
export async function toExplanation(lesson, option = /./) {
  await toVerdict(lesson, option);
  await lesson.getByRole("button", { name: "Next question" }).press("Enter");
  await lesson.getByRole("radio").first().press("Space");
  await lesson.locator(".lesson-foot .primary:enabled").press("Enter");
  await lesson.getByRole("heading", { name: "Why it happened" }).waitFor();
}

/** Makes moves in a challenge, and waits until each one has played. A move is a button's name, or a control's and its value's. */
export async function makeMoves(lesson, ...moves) {
  for (const move of moves) {
    const back = lesson.locator(".stage-turn .lesson-stage .flip");
    if ((await back.count()) > 0) await back.press("Enter");

    const [name, control] = [move].flat().reverse();
    const all = lesson.locator(".offers[aria-busy=false]");
    await (control ? all.getByRole("group", { name: control, exact: true }) : all).getByRole("button", { name, exact: true }).press("Enter");
    await movePlayed(lesson);
  }
}

/** Waits until the move that was just made has played. */
export async function movePlayed(lesson) {
  await lesson.locator(".offers[aria-busy=true]").waitFor({ state: "attached" });
  await lesson.locator(".offers[aria-busy=true]").waitFor({ state: "detached", timeout: 90_000 });
}

/** Asks for every hint, after which the solution is offered. */
export async function showHints(lesson, press) {
  await lesson.locator(".helps").waitFor();
  const hint = lesson.getByRole("button", { name: "Show a hint" });
  const hints = lesson.locator(".lesson-hint", { hasText: /^Hint \d/ });
  while ((await hint.count()) > 0) {
    const shown = await hints.count();
    await press(hint);
    // On a busy machine, Yew renders in a later task, so the button can outlive its last click.
    await hints.nth(shown).waitFor({ state: "attached" });
  }
}

/** The moves that solve lesson 1.1. */
export const SOLVES_1_1 = ["Stop the broker", "Send Bob's order", "Start the broker and wait"];

/** Goes to a view from the top bar, through its menu on a phone. */
export async function goTo(page, name) {
  await page.locator(".shell:not(.arriving) > .topbar").waitFor();
  const menu = page.locator(".views-toggle");
  if (await menu.isVisible()) await menu.click();
  await page.getByRole("navigation", { name: "Views" }).getByRole("link", { name }).click();
}

/** Clicks a tool in the rail, and then a choice in its menu. On a phone, this opens the sheet first. */
export async function useTool(page, ...names) {
  const isSheet = page.viewportSize().width < 900;
  if (isSheet) await page.locator(".to-tools:visible").first().click();
  for (const name of names.filter((it) => !isSheet || it !== "Detail")) {
    await page.locator(".rail").getByRole("button").getByText(name, { exact: true }).click();
  }
}

/** Opens one of the drawer's five tabs unless it's open, and then one of its pages. On a phone, the five are in Tools. */
export async function openTab(page, section, subTab) {
  const drawer = page.locator(`.drawer[aria-label="${section}"]`);
  await page.locator(".sections").waitFor({ state: "attached" });
  if ((await drawer.count()) === 0) {
    if (page.viewportSize().width < 900) await useTool(page, section);
    else await page.locator(".sections").getByRole("button", { name: section }).click();
  }
  await drawer.waitFor();
  if (!subTab) return;
  if (section === "Events") return void (await drawer.getByRole("combobox", { name: "Source" }).selectOption(subTab));

  // The other pages are reached from the first one.
  const isOpen = () => drawer.getByRole("group", { name: subTab, exact: true }).and(page.locator("#panel")).count();
  if (!(await isOpen()) && !(await drawer.locator(".more-pages").count())) await drawer.locator(".crumbs button").click();
  if (!(await isOpen())) await drawer.locator(".more-pages, .crumbs").getByRole("button", { name: subTab, exact: true }).click();
}

/** Opens the list of episodes, which also has the guarantees and Try another change. */
export async function openEpisodeList(page) {
  await openTab(page, "What happened");
  await shown(page);
  const all = page.getByRole("button", { name: "All episodes" });
  if ((await all.count()) > 0) await all.click();
  await page.getByRole("region", { name: "Guarantees" }).waitFor();
}

/** Clicks a button in the clock's menu, and leaves the menu closed. */
export async function useClock(page, name) {
  const menu = page.getByRole("group", { name: "Clock" });
  await page.locator(".tempo-button").click();
  const button = menu.getByRole("button", { name, exact: true });
  // Only the footer's buttons close the menu.
  const staysOpen = await button.evaluate((it) => !it.closest("footer"));
  await button.click();
  if (staysOpen) await page.keyboard.press("Escape");
  await menu.waitFor({ state: "detached" });
}

/** Opens the menu of the branch that's named next to the caption, and returns that menu. */
export async function openBranchMenu(page) {
  await page.getByRole("button", { name: /^Branch: / }).click();
  return page.getByRole("group", { name: "Branch", exact: true });
}

/** Replaces the open card with the menu of all actions, and returns that menu. */
export async function showAllActions(page) {
  await page.locator(".quick").getByRole("button", { name: "More" }).click();
  const menu = page.getByRole("menu");
  await menu.waitFor();
  return menu;
}

/** Flips a switch in the Help menu, and returns whether it's on now. */
export async function flipSwitch(page, name) {
  await page.getByRole("button", { name: "Help", exact: true }).click();
  const toggle = page.getByRole("group", { name: "Help" }).getByRole("button", { name });
  await toggle.click();
  const isOn = (await toggle.getAttribute("aria-pressed")) === "true";
  await page.keyboard.press("Escape");
  return isOn;
}

/** Returns all text around the stage that is smaller than 22 pixels or doesn't fit in the window. */
export const hardToRead = (page) =>
  page.evaluate(() => {
    const found = [];
    const walker = document.createTreeWalker(document.querySelector("main"), NodeFilter.SHOW_TEXT);
    while (walker.nextNode()) {
      const text = walker.currentNode.data.trim();
      const element = walker.currentNode.parentElement;
      if (!text || !element.checkVisibility({ opacityProperty: true, visibilityProperty: true }) || element.closest(".vh, canvas")) continue;
      const scale = element instanceof SVGTextElement ? element.getScreenCTM().a : element.currentCSSZoom;
      const size = parseFloat(getComputedStyle(element).fontSize) * scale;
      const range = document.createRange();
      range.selectNodeContents(walker.currentNode);
      const box = range.getBoundingClientRect();
      const isOutside = box.left < 0 || box.top < 0 || box.right > innerWidth || box.bottom > innerHeight;
      if (size < 21.99 || isOutside) found.push(`${text}: ${size.toFixed(1)} px at ${box.left.toFixed(0)}–${box.right.toFixed(0)}, ${box.top.toFixed(0)}`);
    }
    return found;
  });

/** Turns a presented lesson's setup to its last paragraph. */
export async function readSetup(page) {
  const counter = page.locator(".slide.set-up .reason small");
  const [first, last] = (await counter.innerText()).split(" of ").map(Number);
  for (let n = first + 1; n <= last; n += 1) {
    await page.keyboard.press("PageDown");
    await counter.filter({ hasText: `${n} of` }).waitFor();
  }
}

/** In an open task whose instructions are showing, replaces the program and runs it. */
export async function deployCode(page, source) {
  await page.getByRole("button", { name: "Go to the code" }).click();
  await page.getByText("This program came with the session").or(page.getByRole("button", { name: /^Kill and restart/ })).first().waitFor();
  await page.getByRole("textbox", { name: "Code" }).fill(source);
  await page.getByRole("button", { name: /^(Run Ctrl|Kill and restart)/ }).click();
  await page.locator(".deploy .primary[aria-disabled=false]").waitFor();
  assert.deepEqual(await page.locator(".code .note .bad").allTextContents(), []);
}

/** Runs an open task's tests, and returns their results as text. */
export async function runTests(page) {
  await page.getByRole("button", { name: "Run the tests" }).last().click();
  const status = page.locator(".open-task [role=status]");
  await status.getByText(/^Test (3 of 3 passed|\d of 3 failed)$/).waitFor({ timeout: 400_000 });
  return (await status.innerText()).replaceAll(/\s+/g, " ");
}

/** Opens the rest of a challenge's controls, including its terminal. */
export const showMore = (page) => page.locator(".helps").getByRole("button", { name: "More" }).click();
