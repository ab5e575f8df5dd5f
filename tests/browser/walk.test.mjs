// A seeded random walk through every view, tab, dialog, stage control, and way to switch sessions, by clicking. After each click, the stage
// must be drawn and must match a fresh load of the same state. Leaving a view and returning must restore it too.
// To try another walk, set WALK_SEED.

import assert from "node:assert/strict";
import { once } from "node:events";
import { test } from "node:test";
import { isDeepStrictEqual } from "node:util";
import { becomes, isCiTier, keepCompiled, withPage } from "./harness.mjs";
import { opened, paused, select, shown } from "./terrarium.mjs";

const SEED = Number(process.env.WALK_SEED ?? 1);
const MOST_CLICKS = 300;
const CLICK_TIMEOUT_MS = 180_000;
const MOST_ZOOM_STEPS = 5;
// With reduced motion, nothing plays until it's asked to, so every picture is a function of the state.
const options = { viewport: { width: 1280, height: 720 }, reducedMotion: "reduce" };

const MANY_PARTITIONS = `cluster --brokers 3
kafka-topics.sh --create --topic orders --partitions 48 --replication-factor 3
registry
run 2s
`;

// Every move is looked up after every click, and lookups by role are too slow for that.
const css = (selector, hasText) => Object.assign((page) => page.locator(selector, { hasText }), { selector });
const button = (name) => css(`button[aria-label="${name}"], button:text-is("${name}"), button:has(> :is(span, b):text-is("${name}"))`);
const view = (name) => css(`.views b:text-is("${name}")`);
const tool = (name, within = "*") => css(`${within} ~ .rail .item:has(> b:text-is("${name}"))`);
const tab = (name) => css(`.drawer [data-page="${name}"]`);
const section = (name) => css(`.sections button[aria-expanded=false]:text-is("${name}")`);
const onStage = (label) => css(`.stage-buttons button[aria-label^="${label}"]`);
const inDrawer = (name) => css(".episode button", name);
const CLOCK = css(".frame .tempo-button");
const scenario = (title) => css(".dialog .scenario b", new RegExp(`^${title}$`));

/**
 * Everything the walk can click: a name, a locator, and these options.
 *
 * - `via`: the move that leads to it, or several that do, in order. The default is the sandbox.
 * - `any`: click any of the matches instead of the first.
 * - `act`: what to do instead of a plain click.
 */
const MOVES = [
  // Views.
  ["sandbox", view("Sandbox"), { via: "back" }],
  ["course", view("Learn"), { via: "back" }],
  ["on call", view("On call")],
  ["incident", css(".up-next a"), { via: "on call" }],
  ["error messages", css(".subtabs a", "Error messages"), { via: "on call" }],
  ["paste a log", css(".subtabs a", "Paste a log"), { via: "on call" }],
  ["search", css(".search input"), { act: search }],
  ["back", css("body"), { via: null, act: (page) => page.goBack() }],
  ["code lab", tool("Your app"), { act: choose("Code lab") }],
  ["lesson", css(".tube a"), { via: "course", any: true }],
  ["lesson: next", css(".lesson:is([data-state=set-up], [data-state=bet]) .big.primary"), { via: "lesson" }],
  ["lesson: predict", css(".lesson[data-state=bet] [role=radio]"), { via: "lesson: next" }],
  ["lesson: next step", css(".lesson[data-state=run] .next-step"), { via: ["lesson: predict", "lesson: next"] }],
  ["handout", button("Handout for module 1"), { via: "course" }],
  ["summary", css(".modules a", "Summary"), { via: "course" }],
  ["assessment", css(".course .after a"), { via: "course" }],
  ["live view", tool("Your app"), { act: choose("Live") }],
  ["experiments", view("Experiments")],
  ["another question", css(".questions [aria-pressed=false]"), { via: "experiments", any: true }],
  ["teach", view("Teach")],
  ["ready-made class", button("20-minute demo"), { via: "teach" }],
  ["present a playlist", css("#t-share .primary"), { via: "ready-made class" }],
  ["playlist", css("main.hall:has(.join) [aria-label^=Exit]"), { via: "present a playlist" }],
  ["playlist: scenario", css(".playlist li a", "The leader dies"), { via: "playlist" }],
  ["lesson maker", button("Turn into a lesson"), { via: "sessions", act: makeLesson }],
  ["presentation", tool("Present")],
  ["comparison", css(".frame:has([id^=at-zookeeper]) .tempo-button"), { via: "ZooKeeper scenario", act: choose("Compare to KRaft") }],
  ["theme", css(".topbar button", "Theme")],
  // Detours.
  ["lesson: detour", tool("Try it here", ".lesson"), { via: "lesson", act: takeDetour }],
  ["scenario: detour", tool("Try it here", ".frame"), { via: "failover scenario", act: takeDetour }],
  ["leave the detour", css(".detour .primary"), { via: "scenario: detour" }],
  // Levels and steps.
  ...["Simple", "Standard", "Expert"].map((name) => [name, tool("Detail"), { act: choose(name) }]),
  ["next step", css(".frame .next-step:not([aria-disabled])"), { via: "failover scenario" }],
  ["previous step", css(".frame .previous-step:not([aria-disabled])"), { via: "next step" }],
  ["presenter: crash a leader", css("main.hall .btn", "Crash a leader"), { via: "presentation" }],
  ["presenter: episode", css("main.hall .btn", "Why?"), { via: "presenter: crash a leader" }],
  ["save image", button("Save image"), { via: "share" }],
  // The drawer. An open tab may be on any of its pages, so the way to its first page is to close it.
  ...["What happened", "Inspect", "Events", "Charts", "Terminal"].map((name) => [name, section(name), { via: ["sandbox", "close the drawer"] }]),
  ...["records", "groups"].map((name) => [name, tab(name), { via: "Inspect" }]),
  ["tables", tab("tables"), { via: "Selection" }],
  ["Selection", tab("inspector"), { via: "Inspect" }],
  ...["All events", "Event log", "Logs", "Messages"].map((name) => [name, css(".crumbs select[aria-label=Source]"), { via: "Events", act: (_, menu) => menu.selectOption(name) }]),
  ["metrics", tab("metrics"), { via: "Charts" }],
  ["add a chart", css("[aria-label='Add a chart']:has(option + option)"), { via: "Charts", act: (_, menu) => menu.selectOption({ index: 1 }) }],
  ["remove a chart", css(".track .tbtn"), { via: "add a chart" }],
  ["ZooKeeper", tab("zookeeper"), { via: ["ZooKeeper scenario", "Inspect"] }],
  ["Applications", tab("applications"), { via: ["Streams scenario", "Inspect"] }],
  ["Schemas", tab("schemas"), { via: ["run script", "Inspect"] }],
  ["expand the drawer", button("Expand the drawer"), { via: "Inspect", act: andBack(button("Expand the drawer")) }],
  ["close the drawer", button("Close the drawer"), { via: "Inspect" }],
  // Episodes.
  ["episode on the scrubber", css(".episode-span button"), { via: "failover scenario", any: true }],
  ["all episodes", button("All episodes"), { via: "What happened" }],
  ["episode", css(".entries button"), { via: ["episode on the scrubber", "all episodes"], any: true }],
  ["diagram row", css(".sequence [data-row] .time"), { via: "episode on the scrubber", any: true }],
  ["rerun", inDrawer(/^Try \d/), { via: "episode on the scrubber", act: rerunAndKeep }],
  // Dialogs.
  ["sessions", css("button.session-name"), { via: "close the drawer" }],
  ["new cluster", tool("Clusters")],
  ["share", tool("Share", ".frame")],
  ["terms", css(".search input"), { act: browseTerms }],
  ["keys", css(".topbar button", "Help"), { act: choose("Keyboard shortcuts") }],
  ["history check", inDrawer("Check the history"), { via: "all episodes" }],
  ["explorer", inDrawer("Find what breaks it"), { via: "all episodes" }],
  ["breakpoints", CLOCK, { act: choose("Breakpoints") }],
  ["protocols", css(".groups button", "Compare protocols"), { via: ["first scenario", "groups"] }],
  ["protocols: a member joins", inDrawer("A member joins"), { via: ["first scenario", "protocols"], act: compareProtocols }],
  ["what-if", inDrawer("Try another change"), { via: "What happened" }],
  ["branches", css(".frame:has(.branch-chip) .tempo-button"), { via: "branch", act: choose("Branches") }],
  ["new", tool("Add"), { act: choose("New…") }],
  ["configs", css(".more-pages [aria-label=Configs]"), { via: "Inspect", act: choose("All brokers") }],
  ["import", button("Import a cluster"), { via: "new cluster" }],
  ["export", button("Export as code"), { via: "sessions" }],
  ["script", button("Open a script"), { via: "new cluster" }],
  ["close dialog", css(".dialog .acts button", /^(Close|Cancel)$/)],
  // Session switches.
  ["failover scenario", scenario("The leader dies"), { via: "new cluster", act: switchSession }],
  ["first scenario", scenario("First light"), { via: "new cluster", act: switchSession }],
  ["ZooKeeper scenario", scenario("With ZooKeeper: a leader dies"), { via: "new cluster", act: switchSession }],
  ["Streams scenario", scenario("A word count survives a crash"), { via: "new cluster", act: switchSession }],
  ["share group scenario", scenario("A share group's lock expires"), { via: "new cluster", act: switchSession }],
  ["run script", css(".dialog textarea[aria-label=Script]"), { via: "script", act: runScript }],
  ["keep a copy", button("Save a copy"), { via: "sessions" }],
  ["open a copy", css(".dialog button[aria-label^='Open ']"), { via: "keep a copy", act: switchSession }],
  ["undo", button("Undo the last command"), { via: "crash", act: undo }],
  // Time and the cluster.
  ["play", css(".frame .playbar [aria-label=Play]"), { act: playAMoment }],
  ["go to now", CLOCK, { act: choose("Go to now") }],
  ["previous event", button("Previous notable event"), { via: "first scenario" }],
  ["next event", button("Next notable event"), { via: "first scenario" }],
  ["branch", button("Previous notable event"), { via: "first scenario", act: addInThePast }],
  ["crash", onStage("Crash"), { any: true }],
  ["start", onStage("Start"), { via: "crash" }],
  ["plus", onStage("Add a member"), { via: "first scenario" }],
  ["minus", onStage("Shut down"), { via: "first scenario" }],
  ["card", css(".frame canvas.has-actions"), { act: (_, canvas) => canvas.press("Enter") }],
  ["card: setting", css(".quick .segments [aria-pressed=false]"), { via: "card", any: true }],
  ["close the card", button("Close the card"), { via: "card" }],
  ["menu", css(".quick [aria-haspopup=menu]"), { via: "card" }],
  ["menu entry", css(".menu .entry"), { via: "menu", any: true }],
  ["rack card", css(".frame canvas.has-actions:has(#at-broker-1)"), { via: "first scenario", act: openRackCard }],
  ["legend", css(".legend-button"), { act: openAndClose }],
  ["branch menu", css(".story > .branch-chip .name"), { via: "branch", act: openAndClose }],
  ["zoom in", button("Zoom in")],
  ["zoom out", button("Zoom out"), { via: "zoom in" }],
].map(([name, find, more]) => ({ name, find, via: "sandbox", ...more }));

/** Opens a menu, and clicks one of its choices. */
function choose(name) {
  return async (page, menu) => {
    await menu.click();
    await button(name)(page.locator(".popup")).click();
  };
}

/** Opens a broker's card, and its rack's if it has one. A fresh load has no selection, so this ends with a reload. */
async function openRackCard(page, canvas) {
  await select(page, "at-broker-1");
  await canvas.press("Enter");
  await page.locator(".quick").waitFor();
  for (const rack of await page.locator(".quick header .link", { hasText: /^Rack / }).all()) {
    await rack.click();
    await page.locator(".quick h2", { hasText: /^Rack / }).waitFor();
  }
  await page.evaluate(() => window.terrarium.save());
  await page.reload();
}

async function openAndClose(page, menu) {
  await menu.click();
  await page.locator(".popup").waitFor();
  await page.keyboard.press("Escape");
}

async function compareProtocols(page, change) {
  await change.click();
  await page.locator(".protocol").first().waitFor({ timeout: 120_000 });
  await page.locator(".trade-off .btn.line").click();
}

async function search(page, field) {
  await field.fill("poison");
  await page.getByRole("group", { name: "Scenarios" }).getByRole("option").first().click();
}

async function browseTerms(page, field) {
  await field.click();
  await button("Browse all terms")(page).click();
}

/** Takes a detour, checks that going back restores the view, and then continues in the detour. */
async function takeDetour(page, target) {
  const before = [page.url(), await drawn(page)];
  await target.click();
  await page.locator(".detour").waitFor();
  await opened(page);
  await page.goBack();
  await becomes(async () => [page.url(), await drawn(page)], before);
  await page.goForward();
  await page.locator(".detour").waitFor();
}

/** The drawer's size isn't stored, so a move that changes it undoes that with `back` once the stage has followed. */
function andBack(back) {
  return async (page, target) => {
    const before = await drawn(page);
    await target.click();
    const after = await drawn(page);

    // A picture that can't get any smaller scrolls instead.
    const [canvas, stageArea] = await Promise.all([".glass canvas", ".frame .center"].map((it) => page.locator(it).first().boundingBox()));
    if (canvas.height <= stageArea.height) assert.notDeepEqual(after, before, "the drawer resizes the stage");
    await back(page).click();
  };
}

async function switchSession(page, target) {
  await page.evaluate(() => {
    window.hasSwitched = false;
    window.terrarium.on("opened", () => (window.hasSwitched = true));
  });
  await target.click();
  await page.waitForFunction(() => window.hasSwitched, undefined, { timeout: CLICK_TIMEOUT_MS / 2 });
}

async function undo(page, target) {
  await ((await target.getAttribute("title")).includes("new cluster") ? switchSession(page, target) : target.click());
}

async function makeLesson(page, make) {
  await make.click();
  await page.waitForURL(/make=/);
}

async function addInThePast(page, previous) {
  await previous.click();
  await paused(page);
  await page.locator(".glass canvas").press("b");
}

/** A comparison isn't stored, and it hides the branch's bar, so this ends it. */
async function rerunAndKeep(page, tryIt) {
  await tryIt.click();
  await inDrawer(/^Keep /)(page).click();
}

async function runScript(page, field) {
  await field.fill(MANY_PARTITIONS);
  await switchSession(page, button("Run the script")(page));
  await page.getByText("The script ran with seed 1.").waitFor();
}

async function playAMoment(page, play) {
  await play.click();
  await page.waitForTimeout(300);
  await page.locator(".playbar [aria-label=Pause]").click();
}

/** Returns a function that draws whole numbers below its argument (mulberry32). */
function generator(seed) {
  let state = seed;
  return (below) => {
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), 1 | state);
    mixed = (mixed + Math.imul(mixed ^ (mixed >>> 7), 61 | mixed)) ^ mixed;
    return ((mixed ^ (mixed >>> 14)) >>> 0) % below;
  };
}

/** What the stage shows, or null if a view that should have one shows nothing. */
const stage = (page) =>
  page.evaluate(() => {
    const fingerprint = (canvas) => {
      if (canvas.height === 0) return "empty";
      const pixels = new Uint32Array(canvas.getContext("2d").getImageData(0, 0, canvas.width, canvas.height).data.buffer);
      if (pixels.every((pixel) => pixel === pixels[0])) return "empty";
      let hash = 0;
      for (let at = 0; at < pixels.length; at += 1) hash = (Math.imul(hash, 31) + pixels[at]) | 0;
      return `${canvas.width}x${canvas.height} ${hash}`;
    };
    const all = (selector) => [...document.querySelectorAll(selector)];
    if (document.querySelector(".arriving")) return null;
    if (document.querySelector(".glass")) {
      const [picture] = all(".glass canvas").map(fingerprint);
      const listed = all(".glass [role=option]").map((option) => option.textContent);
      const panel = all("#panel[aria-label=Cluster], #panel[aria-label=Records]").map((it) => it.textContent);
      return picture === "empty" ? null : { picture, listed, panel };
    }
    // An incident's clock keeps running, but its names depend on the stored seed.
    if (document.querySelector(".incident")) return document.querySelector(".incident-charts > p")?.textContent ?? null;
    if (document.querySelector(".live-view")) return { heading: document.querySelector("h1")?.textContent };
    // The form outlives its view, so it can differ from a fresh load.
    if (document.querySelector(".experiments")) return document.querySelector("#results[aria-busy=false]") ? { experiments: true } : null;
    if (document.querySelector(".errors:not(:has(h1))")) return null;
    if (document.querySelector(".course, .handout, .join")) return { heading: document.querySelector("h1")?.textContent };
    // A rerun can set a config that only one mode has. The comparison then says so, and has no pictures.
    const rejection = document.querySelector(".compare")?.textContent.match(/can’t run in the other mode: cannot set \S+/)?.[0];
    if (rejection) return { rejection };
    const canvases = all(".its-cluster canvas").map(fingerprint).filter((it) => it !== "empty");
    return canvases.length === 2 ? { canvases } : null;
  });

/** Waits until the stage is drawn and has stopped changing, and returns it. */
async function drawn(page) {
  const until = Date.now() + 45_000;
  for (let before = null; Date.now() < until; ) {
    await shown(page);
    const now = await stage(page);
    if (now && isDeepStrictEqual(now, before)) return now;
    before = now;
  }
  return assert.fail(`the stage is blank or keeps changing at ${page.url()}: ${(await page.locator("body").innerText()).slice(-600)}`);
}

/** Notices and hints take room from the stage, and a reload doesn't bring them back. */
async function dismissMessages(page) {
  const close = page.locator("button[aria-label^='Dismiss this']");
  while ((await close.count()) > 0) {
    // A notice can expire at any moment.
    await close.evaluateAll((all) => all[0]?.click());
    await shown(page);
  }
  if ((await page.locator(".hint").count()) > 0) await page.keyboard.press("Escape");
}

const zoomLevel = (page) =>
  page.evaluate(() => {
    const canvas = document.querySelector(".glass canvas");
    return canvas && (canvas.clientWidth / canvas.parentElement.clientWidth).toFixed(2);
  });

/** Loads the page's address in `fresh`, which is in another browser profile, with a copy of its storage. */
async function loadFresh(fresh, page) {
  await page.evaluate(() => window.terrarium.save());
  // This closes the previous load's database.
  await fresh.goto(new URL("www/icon.svg", page.url()).href);
  await fresh.context().setStorageState(await page.context().storageState({ indexedDB: true }));
  const inTab = await page.evaluate(() => ({ ...sessionStorage }));
  await fresh.evaluate((all) => sessionStorage.clear() ?? void Object.assign(sessionStorage, all), inTab);
  await fresh.goto(page.url());
  await drawn(fresh);
  // The stage is drawn before the engine has answered with the Records tab's log, a suggestion's answer, or an episode.
  for (const late of [css("#panel[aria-label=Records]", "Segments"), css(".try-answers"), css(".episode-span")]) {
    if ((await late(page).count()) > 0) await late(fresh).first().waitFor({ state: "attached" });
  }
  return zoomTo(fresh, await zoomLevel(page));
}

/** The zoom isn't stored. These events also work behind a dialog. */
async function zoomTo(page, zoom) {
  let picture = await drawn(page);
  for (let steps = 0; steps < MOST_ZOOM_STEPS && (await zoomLevel(page)) !== zoom; steps += 1) {
    await page.locator(".glass canvas").dispatchEvent("wheel", { ctrlKey: true, deltaY: -1 });
    picture = await drawn(page);
  }
  return picture;
}

/** The view, with its step and its mode. */
const placeOf = (page) => new URL(page.url()).search.replace(/&tab=\w+/, "");

/** Goes to another view, and comes back with the browser's Back button. */
async function leaveAndReturn(page) {
  const experiment = () => page.locator(".experiments:visible :is(h1, h2, .variants, [aria-pressed=true])").allTextContents();
  const [address, zoom, question] = [page.url(), await zoomLevel(page), await experiment()];
  const [name, query, content] = address.includes("?oncall") ? ["Teach", "?teach", ".teach"] : ["On call", "?oncall", ".on-call"];
  // A presentation has no top bar, so the way out is another history entry.
  if (await view(name)(page).isVisible()) await view(name)(page).click();
  else await page.evaluate((to) => history.pushState(0, "", to) ?? dispatchEvent(new PopStateEvent("popstate")), query);
  await page.locator(content).waitFor();
  await page.goBack();
  await page.locator(content).waitFor({ state: "detached" });
  await drawn(page);
  await dismissMessages(page);
  await zoomTo(page, zoom);
  assert.equal(page.url(), address);
  await becomes(experiment, question);
}

/** Fails if `work` hangs. Playwright's timeouts don't cover code that waits inside the page. */
function inTime(work) {
  const signal = AbortSignal.timeout(CLICK_TIMEOUT_MS);
  return Promise.race([work(), once(signal, "abort").then(() => assert.fail("the click or the fresh load never finished"))]);
}

/** Runs in the page. Rules out most selectors in one call, because asking Playwright about each one takes seconds. */
function mightMatch(selectors) {
  const scope = document.querySelector(".dialog, .menu, .quick") ?? document;
  return selectors.map((selector) => {
    const text = selector.match(/:text-is\("(.*?)"\)/)?.[1] ?? "";
    const hasText = (it) => `${it.ariaLabel} ${it.textContent}`.replaceAll(/\s+/g, " ").includes(text);
    return [...scope.querySelectorAll(selector.replaceAll(/:text-is\(".*?"\)/g, ""))].some(hasText);
  });
}

/** The moves that a user can make now, each with its targets. */
async function available(page) {
  const look = async (move) => {
    const targets = move.find(page).filter({ visible: true });
    const countUsable = (all) => all.filter((it) => !it.disabled && (document.querySelector(".dialog, .menu, .quick") ?? document).contains(it)).length;
    if (move.name !== "back") return { move, targets, count: await targets.evaluateAll(countUsable) };
    // Going back from the course could leave the page, and a menu or a card isn't in the browser's history.
    return { move, targets, count: (await page.locator(".hero, .menu, .quick").count()) > 0 ? 0 : 1 };
  };
  const isPossible = await page.evaluate(mightMatch, MOVES.map((move) => move.find.selector));
  const possible = MOVES.filter((move, n) => isPossible[n] || move.name === "back");
  return (await Promise.all(possible.map(look))).filter(({ count }) => count > 0);
}

/**
 * Usually picks an untried move, or else the next move on a route to one, so that the walk reaches everything soon.
 * `route` contains the remaining moves, and is updated in place.
 */
function pick(moves, missing, route, draw) {
  const anyOf = (candidates) => candidates[draw(candidates.length)];
  if (draw(10) === 0) return anyOf(moves);

  const untried = moves.filter(({ move }) => missing.has(move.name));
  if (untried.length > 0) return anyOf(untried);

  if (!missing.has(route.at(-1))) route.splice(0, route.length, anyOf([...missing]));
  for (;;) {
    const next = moves.find(({ move }) => move.name === route[0]);
    if (next) {
      route.shift();
      return next;
    }

    const { via } = MOVES.find((move) => move.name === route[0]);
    if (!via) {
      route.length = 0;
      return anyOf(moves);
    }
    route.unshift(...[via].flat());
  }
}

/**
 * What decides the picture. Clicks that leave it unchanged don't need another fresh load.
 * Two steps of a lesson can show the same time, so the current step counts too.
 */
async function identity(page) {
  const address = new URL(page.url());
  if (!address.searchParams.get("dialog")?.startsWith("compare")) address.searchParams.delete("dialog");
  if (!["inspector", "tables", "records", "logs"].includes(address.searchParams.get("tab"))) address.searchParams.delete("tab");
  const rest = await page.evaluate(() => {
    const { seed, traceHash, time, branches } = window.terrarium.state() ?? {};
    const layout = document.querySelector(".frame")?.className;
    const level = Object.entries(localStorage).filter(([key]) => key.startsWith("terrarium-detail")).sort();
    const episode = document.querySelector(".episode.presented h2")?.textContent;
    return [seed, traceHash, time, branches, layout, episode, level, document.documentElement.dataset.theme];
  });
  return JSON.stringify([address.search, rest, await zoomLevel(page), await page.locator(".lesson :is([role=timer], [aria-current])").allTextContents()]);
}

/** The CI tier makes every move too, but fresh loads take most of the time. */
const CLICKS_PER_CHECK = isCiTier ? 8 : 1;

test(`a random walk by clicking always shows what a fresh load shows (seed ${SEED})`, (t) =>
  withPage(
    async (page) => {
      page.on("dialog", (dialog) => dialog.accept("A copy"));
      await opened(page);
      const otherProfile = await page.context().browser().newContext(options);
      await keepCompiled(otherProfile);
      const fresh = await otherProfile.newPage();
      const draw = generator(SEED);
      const missing = new Set(MOVES.map(({ name }) => name));
      const [path, route, known, left] = [[], [], new Map(), new Set()];
      while (missing.size > 0) {
        assert.ok(path.length < MOST_CLICKS, `never reached: ${[...missing].join(", ")}\nafter: ${path.join(" > ")}`);
        const { move, targets, count } = pick(await available(page), missing, route, draw);
        const target = targets.nth(move.any ? draw(count) : 0);
        path.push(move.name);
        missing.delete(move.name);
        await inTime(async () => {
          await (move.act ? move.act(page, target) : target.click());
          await drawn(page);
          await opened(page);
          await paused(page);
          await drawn(page);
          await dismissMessages(page);
          if (path.length % CLICKS_PER_CHECK !== 0) return;
          const key = await identity(page);
          if (!known.has(key)) known.set(key, await loadFresh(fresh, page));
          await becomes(() => stage(page), known.get(key));
          const place = placeOf(page);
          if ((!left.has(place) || draw(8) === 0) && (await page.locator(".dialog, .menu, .quick").count()) === 0) {
            left.add(place);
            await leaveAndReturn(page);
            await becomes(() => stage(page), known.get(key));
          }
        }).catch((error) => {
          throw new Error(`at ${page.url()} after: ${path.join(" > ")}\n${error.message}`, { cause: error });
        });
      }
      t.diagnostic(`${path.length} clicks, ${known.size} fresh loads`);
    },
    { ...options, front: true, path: "?course&seed=1" },
  ));
