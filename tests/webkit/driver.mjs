// A minimal WebDriver client for WebKitGTK. Playwright needs its own patched WebKit, and Puppeteer doesn't support WebKit.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { createServer } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";

/** WebKit takes a while to compile a development build on a busy machine. */
const TIMEOUT_MS = 90_000;

/**
 * Calls `attempt` until it returns something truthy. It may throw in the meantime, as it does during a navigation.
 *
 * @template T
 * @param {() => Promise<T>} attempt
 * @param {() => Promise<string>} describe Says what never happened.
 * @returns {Promise<T>}
 */
async function poll(attempt, describe) {
  let cause;
  for (const deadline = Date.now() + TIMEOUT_MS; Date.now() < deadline; await sleep(200)) {
    try {
      const result = await attempt();
      if (result) return result;
    } catch (error) {
      cause = error;
    }
  }
  throw new Error(`timed out waiting for ${await describe()}`, { cause });
}

/** @returns {Promise<number>} */
async function freePort() {
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const { port } = server.address();
  await once(server.close(), "close");
  return port;
}

/**
 * @typedef {object} Tab
 * @property {(path: string) => Promise<void>} goto
 * @property {() => Promise<void>} back
 * @property {() => Promise<void>} reload
 * @property {(script: Function, ...args: unknown[]) => Promise<any>} evaluate
 * @property {(script: Function, ...args: unknown[]) => Promise<any>} waitFor Returns the script's first truthy result.
 * @property {(selector: string) => Promise<unknown>} click
 */

/**
 * @param {(path: string, body: object) => Promise<any>} post Sends a command to the session.
 * @param {string} base The URL that paths are relative to.
 * @returns {Tab}
 */
function tabOf(post, base) {
  const evaluate = (script, ...args) => post("execute/sync", { script: `return (${script})(...arguments)`, args });
  const describe = (what) => async () => `${what}. The page says:\n${await evaluate(() => document.body.innerText)}`;
  const click = async (value) => {
    const [id] = Object.values(await post("element", { using: "css selector", value }));
    await post(`element/${id}/click`, {});
    return true;
  };
  return {
    goto: (path) => post("url", { url: new URL(path, base).href }),
    back: () => post("back", {}),
    reload: () => post("refresh", {}),
    evaluate,
    waitFor: (script, ...args) => poll(() => evaluate(script, ...args), describe(`${script} ${args}`)),
    click: (selector) => poll(() => click(selector), describe(selector)),
  };
}

/**
 * Runs `check` in a new browser with empty storage.
 *
 * @param {string} base The page's URL.
 * @param {(tab: Tab) => Promise<void>} check
 */
export async function withTab(base, check) {
  const port = await freePort();
  const driver = spawn("WebKitWebDriver", ["--host=127.0.0.1", `--port=${port}`], { stdio: "ignore" });
  await once(driver, "spawn");
  const send = async (method, path, body) => {
    const options = { method, body: JSON.stringify(body), signal: AbortSignal.timeout(TIMEOUT_MS) };
    const response = await fetch(`http://127.0.0.1:${port}/${path}`, options);
    const { value } = await response.json();
    if (!response.ok) throw new Error(`${path}: ${value.error}: ${value.message}`);
    return value;
  };
  try {
    await poll(() => send("GET", "status"), async () => "WebKitWebDriver to start");
    const { sessionId } = await send("POST", "session", { capabilities: {} });
    try {
      await check(tabOf((path, body) => send("POST", `session/${sessionId}/${path}`, body), base));
    } finally {
      await send("DELETE", `session/${sessionId}`);
    }
  } finally {
    driver.kill();
  }
}
