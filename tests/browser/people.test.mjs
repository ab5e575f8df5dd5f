// Tests keyboard-only use, phones, all window sizes, and screen readers.

import assert from "node:assert/strict";
import { test } from "node:test";
import { becomes, fullTier, withPage } from "./harness.mjs";
import { flipSwitch, opened, openTab, paused, pausedAfter, pointOf, select, selected, state, until, useClock, useTool } from "./terrarium.mjs";

const overflow = (page) =>
  page.evaluate(() => document.documentElement.scrollWidth - document.documentElement.clientWidth);

test("everything can be done from the keyboard", () =>
  withPage(async (page) => {
    await opened(page);
    await page.keyboard.press("Space");
    await until(page, (s) => !s.playing);
    await page.waitForTimeout(300);
    const before = await paused(page);
    await page.keyboard.press("ArrowRight");
    await until(page, `(s) => s.steps === ${before.steps + 1}`);
    await page.keyboard.press("]");
    await until(page, (s) => s.speed === 4);
    await page.keyboard.press("[");
    await until(page, (s) => s.speed === 1);
    await page.evaluate(() => window.terrarium.advance(1));
    await select(page, "at-broker-2");
    await page.keyboard.press("2");
    await page.getByRole("heading", { name: "Broker 2" }).waitFor();
    await page.keyboard.press("ArrowRight");
    await becomes(async () => (await selected(page)) !== "at-broker-2", true);
    assert.match(await page.locator(".glass [aria-selected=true]").textContent(), /-\d on broker 2, .*high watermark \d+|-\d, led by broker 2/);
    await page.keyboard.press("ArrowUp");
    await page.keyboard.press("ArrowUp");
    await page.waitForFunction(() => /controller \d+, (leader|follower)/.test(document.querySelector('[aria-selected="true"]').textContent));
    await page.keyboard.press("/");
    await page.waitForFunction(() => document.activeElement?.id === "line");
    await page.keyboard.type("kafka-topics.sh --list");
    const { steps } = await state(page);
    await page.keyboard.press("Enter");
    await page.evaluate(() => window.terrarium.advance(1));
    assert.ok((await state(page)).steps > steps);
    await page.locator(".sections").getByRole("button", { name: "Charts" }).press("Enter");
    await page.getByRole("button", { name: "All metrics" }).press("Enter");
    await page.getByRole("group", { name: "All metrics" }).and(page.locator(":focus")).waitFor();
    await page.getByRole("button", { name: "Close the drawer" }).press("Enter");
    await page.locator(".drawer").waitFor({ state: "detached" });
    await becomes(() => page.evaluate(() => document.activeElement === document.body), false);
  }));

test("single-letter shortcuts work and can be disabled", () =>
  withPage(async (page) => {
    await pausedAfter(page, 1);
    await page.keyboard.press("p");
    await until(page, (s) => s.scene.producers.length === 3);
    await flipSwitch(page, "Letter shortcuts");
    await page.locator("canvas[role=listbox]").focus();
    await page.keyboard.press("p");
    await page.waitForTimeout(300);
    assert.equal((await state(page)).scene.producers.length, 3);
  }));

test("Tab reaches every part of the page, and the focus is always visible", () =>
  withPage(async (page) => {
    await pausedAfter(page, 1);
    await openTab(page, "Terminal");
    const seen = new Set();
    const tabThrough = async (stops) => {
      for (let n = 0; n < stops; n += 1) {
        await page.keyboard.press("Tab");
        seen.add(
          await page.evaluate(() => {
            const element = document.activeElement;
            const style = getComputedStyle(element);
            if (element !== document.body && style.outlineStyle === "none") throw new Error(`no focus ring: ${element.outerHTML}`);
            return element.getAttribute("aria-label") ?? (element.id || (element.querySelector("b") ?? element).textContent.trim());
          }),
        );
      }
    };
    await page.locator(".brand").focus();
    await tabThrough(50);
    await select(page, "at-broker-2");
    for (const opener of ["canvas[role=listbox]", ".tempo-button", ".rail [title^='A broker']"]) {
      await page.locator(opener).press("Enter");
      await page.locator(".quick, .popup").waitFor();
      await tabThrough(12);
      await page.keyboard.press("Escape");
      await page.locator(".quick, .popup").waitFor({ state: "detached" });
    }
    const expected = ["Add", "Topic", "Crash", "More", "Play", "Next notable event", "Speed", "Every event", "tab-what-happened", "Close the drawer", "line"];
    for (const name of expected) assert.ok(seen.has(name), `${name} in ${[...seen]}`);
    assert.ok([...seen].some((name) => name.startsWith("Cluster: 3 controllers, 3 brokers")), [...seen].join());
  }));

test("a theme change persists", () =>
  withPage(async (page) => {
    await opened(page);
    const theme = () => page.evaluate(() => document.documentElement.dataset.theme);
    assert.equal(await theme(), "light");
    await page.getByRole("button", { name: "Dark theme" }).click();
    await becomes(theme, "dark");
    await page.reload();
    await opened(page);
    assert.equal(await theme(), "dark");
    assert.equal(await page.getByRole("button", { name: "Dark theme" }).getAttribute("aria-pressed"), "true");
  }));

test("on a phone, a tap selects, there's no horizontal scrolling, and targets are large enough", () =>
  withPage(
    async (page) => {
      await pausedAfter(page, 2);
      assert.equal(await overflow(page), 0);
      const { x, y } = await pointOf(page, "at-broker-1");
      await select(page, "at-broker-2");
      await page.locator(".scroll").evaluate((it) => it.scrollTo(0, 0));
      await page.touchscreen.tap(x, y);
      const assertLarge = async (name) => {
        const box = await page.getByRole("button", { name }).boundingBox();
        assert.ok(box.width >= 44 && box.height >= 44, `${name}: ${box.width} × ${box.height}`);
      };
      for (const name of [/^Play$/, "Tools", "Close the card"]) await assertLarge(name);
      await page.locator(".quick").getByRole("button", { name: "Inspect" }).tap();
      await page.getByRole("heading", { name: "Broker 1" }).waitFor();
      assert.equal(await overflow(page), 0);
      await openTab(page, "Inspect", "Groups and offsets");
      await page.locator(".groups table").first().waitFor();
      assert.equal(await overflow(page), 0);
      await useClock(page, "Every event");
      await assertLarge("Step forward one event");
      await useTool(page, "Add");
      await assertLarge(/^Producer/);
      await page.getByRole("button", { name: "New…" }).tap();
      await page.getByRole("dialog", { name: "Add to the cluster" }).waitFor();
      assert.equal(await overflow(page), 0);
    },
    { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true, deviceScaleFactor: 2 },
  ));

for (const width of [360, 768, 1024, 1440, 1920]) {
  (width === 360 ? test : fullTier)(`there's no horizontal scrolling at ${width} pixels`, () =>
    withPage(
      async (page) => {
        await pausedAfter(page, 1);
        assert.equal(await overflow(page), 0);
        const canvas = await page.locator("canvas[role=listbox]").boundingBox();
        assert.ok(canvas.width > 300 && canvas.height > 200, JSON.stringify(canvas));
      },
      { viewport: { width, height: 800 } },
    ));
}

test("events are announced to screen readers, but not too often", () =>
  withPage(async (page) => {
    await opened(page);
    // Start listening after the opening caption, because the crash is meant to interrupt that one.
    await page.locator("#narrative", { hasText: "checkout and kiosk are writing to orders." }).waitFor({ state: "attached" });
    await page.evaluate(() => {
      window.said = [];
      new MutationObserver(() => window.said.push([performance.now(), document.querySelector("#narrative").textContent])).observe(
        document.querySelector("#narrative"),
        { childList: true, characterData: true, subtree: true },
      );
    });
    // Routine traffic isn't announced, but a broker crash is.
    await page.evaluate(() => void window.terrarium.command("crash broker 2"));
    await page.waitForFunction(() => window.said.length >= 3, undefined, { timeout: 60_000 });
    const said = await page.evaluate(() => window.said);
    // Each sentence gets time to be read out. Only more important news, such as a new leader, interrupts it.
    const isGraver = ([, text]) => /is the new leader|is lost/.test(text);
    for (let n = 1; n < said.length; n += 1) assert.ok(said[n][0] - said[n - 1][0] > 1_300 || isGraver(said[n]), JSON.stringify(said));
    assert.ok(said.some(([, text]) => text.startsWith("Broker 2 is not responding.")), JSON.stringify(said));
  }));
