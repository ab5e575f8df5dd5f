// The top bar, the rail, and the search.

import assert from "node:assert/strict";
import { test } from "node:test";
import { becomes, fullTier, withPage } from "./harness.mjs";
import { goTo, opened, openTab, shown, state, until, useTool } from "./terrarium.mjs";

const current = (page) => page.locator(".views [aria-current] b").textContent();

/** The names of the shell's visible controls that are cut off, outside the window, or unlabeled. */
const unreadable = (page) =>
  page.locator(":is(.shell > .topbar, .rail) :is(a, button):visible, .session-name cite:visible").evaluateAll((all) =>
    all
      .filter((it) => !it.textContent.trim() || it.scrollWidth > it.clientWidth + 1 || it.getBoundingClientRect().right > innerWidth)
      .map((it) => it.outerHTML),
  );

for (const viewport of [{ width: 1280, height: 720 }, { width: 390, height: 664 }]) {
  (viewport.width === 390 ? test : fullTier)(`every view has the same readable top bar, which marks it, at ${viewport.width} px`, () =>
    withPage(async (page) => {
      const bar = () => page.locator(".shell > .topbar :is(.views, .search, .utilities)").allTextContents();
      const expected = await bar();
      const visits = [
        ["Sandbox", ".try-this", () => opened(page)],
        ["Sandbox", ".with-code", () => useTool(page, "Your app", "Code lab")],
        ["Sandbox", ".live-view", () => useTool(page, "Your app", "Live")],
        ["Experiments", ".experiments"],
        ["Teach", "#t-share"],
        ["On call", ".on-call"],
        ["On call", ".alert-banner", () => page.getByRole("link", { name: "Start the incident" }).click()],
        ["Learn", ".modules"],
        ["Learn", ".lesson-foot", () => page.locator(".tube a").first().click()],
      ];
      for (const [name, content, go = () => goTo(page, name)] of visits) {
        await go();
        await page.locator(content).waitFor({ state: "attached" });
        const overflows = await page.evaluate(() => document.documentElement.scrollWidth > innerWidth);
        assert.deepEqual([await current(page), await bar(), await unreadable(page), overflows], [name, expected, [], false], content);
      }
    }, { viewport, detail: null, reducedMotion: "reduce" }));
}

test("one search finds terms, lessons, and scenarios, and leaves the sandbox as it was", () =>
  withPage(async (page) => {
    const { seed, traceHash } = await opened(page);
    const search = page.getByRole("search").getByRole("combobox");
    await search.pressSequentially("group coordinator");
    await search.press("Enter");
    await page.getByRole("dialog", { name: "group coordinator" }).waitFor();
    await page.keyboard.press("Escape");
    await page.getByRole("option", { name: /^What if the group coordinator crashes/ }).click();
    await page.waitForURL(/lesson=3\.6/);
    await search.fill("zombie giraffe");
    await page.getByText("No results for “zombie giraffe”").waitFor();
    await search.fill("the leader dies");
    await page.getByRole("option", { name: /^The leader dies/ }).click();
    await page.locator(".session-name", { hasText: "The leader dies" }).waitFor();
    await goTo(page, "Sandbox");
    const after = await opened(page);
    assert.deepEqual([after.seed, after.traceHash], [seed, traceHash]);
    await becomes(() => page.locator(".crumbs b").textContent(), "Cluster");
  }, { path: "?sandbox&tab=tables", reducedMotion: "reduce" }));

/** The controls in `within` that a click would miss, even after scrolling to them. */
const unreachable = (page, within) =>
  page.locator(`${within} :is(button, input, select, textarea):visible:not(.vh)`).evaluateAll((all) =>
    all
      .filter((control) => {
        control.scrollIntoView({ block: "center", inline: "center" });
        const { x, y, width, height } = control.getClientRects()[0];
        return [0.25, 0.75].some((part) => !control.contains(document.elementFromPoint(x + width / 2, y + height * part)));
      })
      .map((control) => control.outerHTML),
  );

test("on a phone, every dialog's controls can be tapped", () =>
  withPage(async (page) => {
    await opened(page);
    for (const name of "cluster sessions share what-if new branches breakpoints laws explorer configs:brokers keys terms".split(" ")) {
      await page.evaluate((to) => history.pushState(0, "", to) ?? dispatchEvent(new PopStateEvent("popstate")), `?sandbox&dialog=${name}`);
      await page.locator(".dialog").waitFor();
      await shown(page);
      assert.deepEqual(await unreachable(page, ".dialog"), [], name);
    }
  }, { viewport: { width: 390, height: 664 }, detail: null, reducedMotion: "reduce" }));

test("the playback controls fit next to the terminal, and the speed slider follows the keys", () =>
  withPage(async (page) => {
    await opened(page);
    for (const name of ["Charts", "Terminal"]) {
      await openTab(page, name);
      for (const width of [1920, 1440, 1280, 900]) {
        await page.setViewportSize({ width, height: 720 });
        await becomes(() => page.locator(".playbar").evaluate((bar) => [innerWidth, bar.scrollWidth - bar.clientWidth]), [width, 0]);
      }
    }
    const slider = page.getByRole("slider", { name: "Speed" });
    await page.locator(".tempo-button").click();
    const normal = Number(await slider.inputValue());
    await slider.press("ArrowRight");
    await until(page, (it) => it.speed === 4);
    for (const [key, speed, stop] of [["]", 16, normal + 2], ["[", 4, normal + 1]]) {
      await page.locator("canvas[role=listbox]").press(key);
      await becomes(async () => [(await state(page)).speed, Number(await slider.inputValue())], [speed, stop]);
    }
  }, { reducedMotion: "reduce" }));

test("the theme follows the system's until the user chooses one", () =>
  withPage(async (page) => {
    const theme = () => page.evaluate(() => document.documentElement.dataset.theme);
    const toggle = page.getByRole("button", { name: "Dark theme" });
    await opened(page);
    await page.emulateMedia({ colorScheme: "dark" });
    await becomes(() => toggle.getAttribute("aria-pressed"), "true");
    assert.equal(await theme(), "dark");

    await toggle.click();
    for (const colorScheme of ["light", "dark"]) {
      await page.emulateMedia({ colorScheme });
      await shown(page);
    }
    assert.equal(await theme(), "light");
  }, { colorScheme: "light" }));
