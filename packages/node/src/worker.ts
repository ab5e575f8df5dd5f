// The thread that runs one cluster for `startKafka`. A test's fake timers and busy loops can't stall it.

import { PassThrough, Writable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { parentPort } from "node:worker_threads";
import { explainFailure } from "gateway-wasm";
import { messageOf } from "./error";
import { Gateway, isUsageError, load } from "./gateway";

/** A successful response on the control port. */
export interface Answer {
  t: number;
  value?: unknown;
  out?: string;
  err?: string;
  exit?: number;
}

export type Response = { ok: Answer } | { error: { message: string; column: number } };

/** The shortest pause between `pollUntilZero`'s requests, in milliseconds. */
const POLL = 20;

const gateway = new Gateway();

/** What the engine has logged since the last command: failed expectations, and panics. */
const log: string[] = [];
console.error = (line: string): void => void log.push(line);

function describe(error: unknown): string {
  if (isUsageError(error)) return messageOf(error);
  return log.find((line) => line.includes("internal error")) ?? `internal error: ${messageOf(error)}`;
}

/** Sends commands on a new control connection, so that a slow one doesn't delay others. Returns the response lines. */
function send(text: string): Promise<string> {
  log.length = 0;
  return new Promise((resolve) => {
    const chunks: Buffer[] = [];
    const write = (chunk: Buffer, _: unknown, done: () => void): void => {
      chunks.push(chunk);
      done();
    };
    gateway.control(new PassThrough().end(`${text}\n`), new Writable({ write }), () => {
      resolve(Buffer.concat(chunks).toString());
    });
  });
}

const calls = {
  async start(script: string, seed: number, record: boolean, compiled?: WebAssembly.Module) {
    const module = load(compiled);
    const listen = { host: "127.0.0.1", port: 0 };
    const options = { script, seed: BigInt(seed), listen, record, live: false, name: "script", quiet: true };
    const ready = await gateway.start(options);
    if (log.length > 0) throw new Error(log[0]);
    return { ready, module };
  },

  send,

  async explainFailure(recording: Uint8Array, message: string, compiled?: WebAssembly.Module) {
    load(compiled);
    const { save, text } = explainFailure(recording, message);
    return { save, text };
  },

  /** Repeats a request until it fails, its value is 0, or the time is up. Returns the last response. */
  async pollUntilZero(text: string, timeout: number): Promise<string> {
    const deadline = performance.now() + timeout;
    for (;;) {
      const start = performance.now();
      const line = await send(text);
      const response: Response | undefined = line ? JSON.parse(line) : undefined;
      if (!response || "error" in response || response.ok.value === 0 || performance.now() >= deadline) return line;
      // Counting a large backlog takes the cluster a while, so leave it time to serve the consumer.
      await sleep(Math.max(POLL, 4 * (performance.now() - start)));
    }
  },

  /** Never returns: the caller terminates this thread when it receives `stopped`. */
  stop(): Promise<never> {
    gateway.stop();
    return new Promise(() => {});
  },
};

export type Calls = typeof calls;

const port = parentPort!;
gateway.on("stopped", (stopped) => port.postMessage({ stopped }));
gateway.on("error", (error) => port.postMessage({ failure: describe(error) }));
port.on("message", ({ id, name, args }: { id: number; name: keyof Calls; args: unknown[] }) => {
  (calls[name] as (...args: unknown[]) => Promise<unknown>)(...args).then(
    (result) => port.postMessage({ id, result }),
    (error) => port.postMessage({ id, error: describe(error) }),
  );
});
