// Benchmarks the page: main thread time per frame, seeking in a ten-minute session, first paint, download size, a
// 100-broker cluster, and branches.
//
//     cargo xtask serve --release --port 8123
//     TERRARIUM_URL=http://127.0.0.1:8123/ CHROME_PATH=/usr/bin/chromium node tests/browser/bench.mjs [PART …]
//
// PART is first, slow, episodes, frames, seek, hundred, branches, or incident (default: all). TERRARIUM_DETAIL sets the level of detail.
// The benchmark prints percentiles and has no pass/fail thresholds, because timings on a shared machine are unreliable.
// As a baseline, it also prints how long the main thread takes for a fixed amount of arithmetic.

import { createServer } from "node:http";
import { setTimeout as sleep } from "node:timers/promises";
import { promisify } from "node:util";
import { brotliCompress, brotliCompressSync } from "node:zlib";
import { withPageToMeasure as withPage } from "./harness.mjs";
import { opened, paused, state, useClock } from "./terrarium.mjs";

const wide = { viewport: { width: 1440, height: 900 }, detail: process.env.TERRARIUM_DETAIL ?? "Simple" };
const percentile = (all, p) => [...all].sort((a, b) => a - b)[Math.min(all.length - 1, Math.floor(all.length * p))];
const print = (what, all) =>
  console.log(`${what}: p50 ${percentile(all, 0.5).toFixed(2)} ms, p95 ${percentile(all, 0.95).toFixed(2)} ms, max ${Math.max(...all).toFixed(2)} ms (${all.length})`);

/**
 * Measures the time spent in each animation frame's callbacks, including the work they queue to run right afterward.
 */
const measureFrames = () => {
  window.frames_ms = [];
  const request = window.requestAnimationFrame.bind(window);
  window.requestAnimationFrame = (callback) =>
    request((now) => {
      const begun = performance.now();
      callback(now);
      Promise.resolve().then(() => Promise.resolve().then(() => window.frames_ms.push(performance.now() - begun)));
    });
};

async function frames(page, what, seconds) {
  await page.evaluate(() => {
    window.frames_ms.length = 0;
    window.under_way = [];
    window.counting = setInterval(() => window.under_way.push(window.terrarium.state().inFlight), 500);
  });
  const busy = await mainThread(page, () => page.waitForTimeout(seconds * 1_000));
  const counts = await page.evaluate(() => (clearInterval(window.counting), window.under_way));
  const all = await page.evaluate(() => window.frames_ms);
  print(`${what}, ${percentile(counts, 0.5)} messages in flight`, all);
  console.log(`  ${(all.length / seconds).toFixed(0)} frames per second; with layout and rasterization, a mean of ${(busy / all.length).toFixed(2)} ms`);
}

/** Returns the main thread's CPU time during `wait`, in milliseconds. */
async function mainThread(page, wait) {
  const session = await page.context().newCDPSession(page);
  await session.send("Performance.enable", { timeDomain: "threadTicks" });
  const total = async () => (await session.send("Performance.getMetrics")).metrics.find(({ name }) => name === "TaskDuration").value;
  const before = await total();
  await wait();
  return ((await total()) - before) * 1_000;
}

async function yardstick(page) {
  const work = await page.evaluate(() => {
    const begun = performance.now();
    let x = 1;
    for (let n = 0; n < 5_000_000; n += 1) x = (x * 1_103_515_245 + 12_345) | 0;
    return [performance.now() - begun, x][0];
  });
  console.log(`yardstick: five million multiplications take ${work.toFixed(1)} ms`);
}

/** Reloads the page with frame timing enabled and waits for its session. */
async function measured(page) {
  await page.addInitScript(measureFrames);
  await page.reload();
  await opened(page);
}

async function seeks(page, what, count) {
  const all = await page.evaluate(async (count) => {
    const { end } = window.terrarium.state();
    const all = [];
    for (let n = 0; n < count; n += 1) {
      const begun = performance.now();
      await window.terrarium.seek(((n * 0.618_034) % 1) * end);
      all.push(performance.now() - begun);
    }
    return all;
  }, count);
  print(what, all);
}

/** Measures a first visit with an empty cache, in a newly launched browser. */
const first = () =>
  withPage(async (page) => {
    await page.waitForFunction(() => window.terrarium?.state(), undefined, { polling: 10 });
    const ms = await page.evaluate(() => performance.now());
    console.log(`first picture that can be used, from an empty cache: ${ms.toFixed(0)} ms after the address was entered`);
    await yardstick(page);
    const names = await page.evaluate(() => performance.getEntriesByType("resource").map((entry) => entry.name));
    const files = new Set([page.url(), ...names, new URL("www/worker.js", page.url()).href]);
    let [raw, packed] = [0, 0];
    for (const file of [...files].filter((name) => name.startsWith("http"))) {
      const bytes = Buffer.from(await (await fetch(file)).arrayBuffer());
      raw += bytes.length;
      packed += brotliCompressSync(bytes).length;
    }
    console.log(`transferred: ${files.size} files, ${(raw / 1e6).toFixed(2)} MB, as brotli ${(packed / 1e6).toFixed(3)} MB`);
  }, wide);

/** Starts a proxy that compresses like a static host. While `link.mbits` is set, it limits the bandwidth and adds 150 ms of latency. */
async function throttlingProxy(link) {
  const packed = new Map();
  let free = 0;
  const pack = async (path) => {
    const file = await fetch(new URL(path, process.env.TERRARIUM_URL));
    return [file.status, file.headers.get("Content-Type") ?? "", await promisify(brotliCompress)(await file.arrayBuffer())];
  };
  const prepare = (path) => packed.get(path) ?? packed.set(path, pack(path)).get(path);
  const proxy = createServer(async (request, response) => {
    // A page from `cargo xtask serve` reloads as soon as this request gets a response.
    if (request.url.startsWith("/-/changed")) return;
    const [status, type, bytes] = await prepare(request.url.split("?")[0]);
    if (link.mbits) await sleep(150);
    response.writeHead(status, { "Content-Type": type, "Content-Encoding": "br" });
    for (let at = 0; at < bytes.length && !response.destroyed; at += 4_000) {
      const chunk = bytes.subarray(at, at + 4_000);
      if (link.mbits) {
        // All responses share the link. One Mbit/s is 125 bytes per millisecond.
        free = Math.max(free, performance.now() - 10) + chunk.length / (link.mbits * 125);
        await sleep(Math.max(0, free - performance.now()));
      }
      response.write(chunk);
    }
    response.end();
  });
  await new Promise((listens) => proxy.listen(0, "127.0.0.1", listens));
  return { proxy, prepare };
}

/** Runs in the page. Records when the page has painted and every selector has a match. */
function recordArrival(selectors) {
  const look = () => {
    const hasPainted = performance.getEntriesByName("first-contentful-paint").length > 0;
    if (hasPainted && selectors.every((it) => document.querySelector(it))) setTimeout(() => (window.arrivedAt = performance.now()));
    else requestAnimationFrame(look);
  };
  look();
}

/** Measures first visits over a slow link, each in a new profile. */
async function slow() {
  const link = { mbits: 0 };
  const { proxy, prepare } = await throttlingProxy(link);
  const lesson = [".lesson-body .text", ".setup-picture svg"];
  // The stage lists its actors for screen readers once the engine has sent a scene.
  const running = ["canvas", "[role=option][id]"];
  const visits = [
    ["course list", 1.6, "", [".modules a"]],
    ["lesson text and picture", 1.6, "lesson-6.1.html", lesson],
    ["lesson text and picture", 1.6, "?lesson=6.1", lesson],
    ["cluster running", 10, "?lesson=6.1", running],
    ["cluster running", 10, "?sandbox", running],
    ["cluster running", 1.6, "?lesson=6.1", running],
  ];
  const measure = async (blank) => {
    const visit = async (path, selectors) => {
      const page = await blank.context().browser().newPage({ viewport: wide.viewport, serviceWorkers: "block" });
      await page.addInitScript(recordArrival, selectors);
      await page.goto(`http://127.0.0.1:${proxy.address().port}/${path}`, { waitUntil: "commit", timeout: 0 });
      const ms = await (await page.waitForFunction(() => window.arrivedAt, undefined, { timeout: 300_000, polling: 100 })).jsonValue();
      await page.close();
      return ms;
    };
    // Fill the proxy's cache. Compressing the wasm files can take minutes, so it must not count against a visit's timeout.
    for (const path of ["/page_bg.wasm", "/engine_bg.wasm"]) await prepare(path);
    for (const path of ["?lesson=6.1", "?sandbox"]) await visit(path, running);
    for (const [what, mbits, path, selectors] of visits) {
      link.mbits = mbits;
      const all = [];
      for (let n = 0; n < 3; n += 1) all.push(await visit(path, selectors));
      print(`${what} at ${mbits} Mbit/s, from /${path}`, all);
    }
  };
  try {
    await withPage(measure, { path: "www/icon.svg", allow: [/favicon/] });
  } finally {
    proxy.close().closeAllConnections();
  }
}

const crowd = () =>
  withPage(async (page) => {
    await measured(page);
    // The browser is still optimizing the wasm at first, which takes up the other core.
    await frames(page, "a frame of the default sandbox just after it loads", 5);
    await page.waitForTimeout(10_000);
    await frames(page, "a frame of the default sandbox", 10);
    await page.evaluate(() => {
      for (let n = 0; n < 270; n += 1) window.terrarium.command(`producer many${n} --topic orders --rate 40/s --keys uniform:7`);
      window.terrarium.autoTempo(false);
      window.terrarium.speed(1);
      window.terrarium.play();
    });
    await page.waitForTimeout(6_000);
    await frames(page, "a frame with 270 producers more", 8);
  }, wide);

const ten = () =>
  withPage(async (page) => {
    await opened(page);
    await paused(page);
    const begun = Date.now();
    await page.evaluate(() => window.terrarium.advance(600));
    console.log(`ten minutes of the world: ${((Date.now() - begun) / 1e3).toFixed(1)} s`);
    await seeks(page, "a seek in ten minutes", 80);
  }, wide);

const HUNDRED = `cluster --brokers 100 --controllers 3 --racks a,b,c --network teaching --set offsets.topic.num.partitions=3
kafka-topics.sh --create --topic orders --partitions 400 --replication-factor 3 --config min.insync.replicas=2
kafka-topics.sh --create --topic payments --partitions 600 --replication-factor 3 --config min.insync.replicas=2
producer checkout --topic orders --rate 6/s --keys uniform:7 --producer-property acks=all
producer kiosk --topic payments --rate 6/s --keys uniform:7 --producer-property acks=all
consumer bill-1 --topic orders --group billing --consumer-property auto.offset.reset=earliest
consumer bill-2 --topic orders --group billing --consumer-property auto.offset.reset=earliest
run 5s
`;

const hundred = () =>
  withPage(async (page) => {
    await measured(page);
    await paused(page);
    const begun = Date.now();
    await page.evaluate((script) => window.terrarium.restart(script, 7), HUNDRED);
    await page.waitForFunction(() => window.terrarium.state()?.scene.brokers.length === 100, undefined, { timeout: 300_000, polling: 100 });
    const { scene, time } = await state(page);
    console.log(`100 brokers, ${scene.partitions.length} partitions, ${time.toFixed(1)} s of the world: ${((Date.now() - begun) / 1e3).toFixed(1)} s to open`);
    await page.evaluate(() => {
      window.terrarium.autoTempo(false);
      window.terrarium.speed(1);
      window.terrarium.play();
    });
    await page.waitForTimeout(2_000);
    await frames(page, "a frame of 100 brokers", 8);
    const before = (await state(page)).time;
    await page.waitForTimeout(4_000);
    console.log(`four seconds of watching show ${(((await state(page)).time - before) * 1e3).toFixed(0)} ms of the world`);
    await paused(page);
    const crash = Date.now();
    await page.evaluate(() => window.terrarium.command("crash broker 17"));
    await page.evaluate(() => window.terrarium.advance(12));
    console.log(`a crash and twelve seconds after it: ${((Date.now() - crash) / 1e3).toFixed(1)} s`);
    await seeks(page, "a seek among 100 brokers", 20);
  }, wide);

/** Times creating a branch and switching branches at any point in a ten-minute session, until the result is drawn. */
async function branching(page) {
  await opened(page);
  await paused(page);
  const [started, switched] = await page.evaluate(async () => {
    const { terrarium } = window;
    const timed = async (all, deed) => {
      const begun = performance.now();
      await deed();
      await new Promise(requestAnimationFrame);
      all.push(performance.now() - begun);
    };
    await terrarium.advance(600);
    await terrarium.seek(12);
    await terrarium.command("crash broker 3", true);
    await terrarium.advance(600);
    const [started, switched] = [[], []];
    for (let n = 0; n < 40; n += 1) {
      await terrarium.seek(13 + ((n * 0.618_034) % 1) * 590);
      await timed(switched, () => terrarium.openBranch(n % 2 ? "what if" : "main"));
      await timed(started, () => terrarium.command("crash broker 2", true));
      await terrarium.undo();
    }
    return [started, switched];
  });
  print("starting a branch in ten minutes", started);
  print("opening another branch in ten minutes", switched);
}

/** Plays two full clusters side by side, slowly enough that every message is drawn. */
async function comparing(page) {
  page.setDefaultTimeout(600_000);
  await measured(page);
  await paused(page);
  await page.evaluate(async () => {
    const { terrarium } = window;
    for (let n = 0; n < 140; n += 1) await terrarium.command(`producer many${n} --topic orders --rate 40/s --keys uniform:7`);
    await terrarium.advance(3);
    await terrarium.seek(terrarium.state().time - 0.5);
    await terrarium.command("crash producer kiosk", true);
  });
  await useClock(page, "Compare");
  await page.getByLabel("What to show").selectOption("Whole cluster");
  for (const name of ["Go to the start", "Slow", "Play"]) await page.getByRole("button", { name, exact: true }).click();
  await page.waitForTimeout(4_000);
  await page.evaluate(() => (window.frames_ms.length = 0));
  const busy = await mainThread(page, () => page.waitForTimeout(8_000));
  // The session's frame loop keeps running behind the comparison, so every frame has two callbacks.
  const all = (await page.evaluate(() => window.frames_ms)).flatMap((ms, n, both) => (n % 2 ? [ms + both[n - 1]] : []));
  print("a frame of two branches side by side", all);
  console.log(`  ${(all.length / 8).toFixed(0)} frames per second; with layout and rasterization, a mean of ${(busy / all.length).toFixed(2)} ms`);
}

async function branches() {
  await withPage(branching, wide);
  await withPage(comparing, wide);
}

/** Measures the console in the incident that has the most traffic. */
const incident = () =>
  withPage(async (page) => {
    await page.locator(".alert-banner").waitFor();
    const { skips, gaps } = await page.evaluate(async () => {
      const minutes = () => Number.parseInt(document.querySelector(".alert-banner li:last-child").textContent);
      const frame = () => new Promise(requestAnimationFrame);
      const result = { skips: [], gaps: [] };
      for (let n = 1; n <= 10; n += 1) {
        const start = performance.now();
        document.querySelector(".clock-buttons :last-of-type:is(button)").click();
        while (minutes() < n) await frame();
        result.skips.push(performance.now() - start);
      }
      for (let before = await frame(); result.gaps.length < 600; ) {
        const now = await frame();
        result.gaps.push(now - before);
        before = now;
      }
      return result;
    });
    print("skipping a minute of an incident", skips);
    print("the time between the console's frames", gaps);
    console.log(`  ${(600_000 / gaps.reduce((a, b) => a + b)).toFixed(1)} frames per second`);
  }, { ...wide, path: "?incident=7&seed=2" });

/** Clicks a button, and returns the milliseconds until a frame shows an element that matches `selector`. */
const timeClick = (button, selector) =>
  button.evaluate(async (element, awaited) => {
    const start = performance.now();
    element.click();
    do {
      await new Promise(requestAnimationFrame);
      if (performance.now() - start > 10_000) throw new Error(`${awaited} never appeared`);
    } while (!document.querySelector(awaited));
    return performance.now() - start;
  }, selector);

/** Measures the sandbox's main moves: a crash, a rerun, a skip, and frames with an episode open. */
async function episodes() {
  const times = { click: [], rerun: [], skip: [] };
  const advance = (page, seconds) => page.evaluate((span) => window.terrarium.advance(span), seconds);
  const crash = (page) => timeClick(page.locator(".stage-buttons [aria-label='Crash broker 2']"), ".stage-buttons [aria-label='Start broker 2']");

  for (let round = 0; round < 5; round += 1) {
    await withPage(async (page) => {
      await opened(page);
      await page.waitForTimeout(3_000);
      times.click.push(await crash(page));
      await advance(page, 60 - (await state(page)).time);
      await page.getByRole("heading", { name: /couldn’t write for/ }).waitFor();
      times.rerun.push(await timeClick(page.getByRole("button", { name: "Try 4 s" }), ".trade-off"));
    }, { ...wide, path: "?sandbox&seed=1" });
    await withPage(async (page) => {
      await opened(page);
      await page.waitForTimeout(3_000);
      const start = performance.now();
      await advance(page, 120);
      times.skip.push(performance.now() - start);
    }, { ...wide, path: "?sandbox&seed=1" });
  }
  print("from a click on a power button to its effect", times.click);
  print("a rerun of a one-minute session", times.rerun);
  print("skipping 120 s", times.skip);

  for (const [what, path] of [["the stage", "?sandbox&seed=1"], ["the grid", "?scenario=big-cluster"]]) {
    await withPage(async (page) => {
      await measured(page);
      await page.waitForTimeout(3_000);
      await crash(page);
      await page.locator(".drawer").waitFor();
      if (!(await state(page)).playing) await page.getByRole("button", { name: "Play", exact: true }).click();
      await frames(page, `a frame of ${what}, with the drawer open`, 12);
    }, { ...wide, path });
  }
}

const parts = { first, slow, episodes, frames: crowd, seek: ten, hundred, branches, incident };
const chosen = process.argv.slice(2);
for (const [name, part] of Object.entries(parts)) if (chosen.length === 0 || chosen.includes(name)) await part();
