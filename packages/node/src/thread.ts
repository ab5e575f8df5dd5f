// The caller's side of worker.ts. It uses no timers, because a test may have replaced them with fakes.

import { join } from "node:path";
import { Worker } from "node:worker_threads";
import { messageOf, TerrariumError } from "./error";
import type { Stopped } from "./gateway";
import type { Calls } from "./worker";

interface Message {
  id: number;
  result?: unknown;
  error?: string;
  stopped?: Stopped;
  failure?: string;
}

export class Thread {
  /** Resolves once the thread has exited, with the cluster's result, or the reason why there isn't one. */
  readonly exited: Promise<Stopped | string>;
  // The test runner's own flags, such as its loaders, would only slow the thread down.
  readonly #worker = new Worker(join(__dirname, "worker.cjs"), { execArgv: [] });
  readonly #pending = new Map<number, (message: Message) => void>();
  #nextId = 0;
  #outcome?: Stopped | string;

  constructor() {
    this.#worker.on("error", (error) => this.abort(`internal error: ${messageOf(error)}`));
    this.#worker.on("message", (message: Message) => {
      const outcome = message.stopped ?? message.failure;
      if (outcome) return this.abort(outcome);
      this.#pending.get(message.id)?.(message);
      this.#pending.delete(message.id);
      // A cluster that was never stopped doesn't keep the process alive.
      if (this.#pending.size === 0 && this.isRunning) this.#worker.unref();
    });
    this.exited = new Promise((resolve) => {
      this.#worker.on("exit", () => {
        resolve((this.#outcome ??= "internal error: the cluster's thread exited"));
        for (const [id, settle] of this.#pending) settle({ id, error: this.#whyNotRunning() });
        this.#pending.clear();
      });
    });
  }

  get isRunning(): boolean {
    return this.#outcome === undefined;
  }

  async call<K extends keyof Calls>(name: K, ...args: Parameters<Calls[K]>): Promise<Awaited<ReturnType<Calls[K]>>> {
    if (!this.isRunning) throw new TerrariumError(this.#whyNotRunning());
    const id = this.#nextId++;
    this.#worker.ref();
    this.#worker.postMessage({ id, name, args });
    const { result, error } = await new Promise<Message>((resolve) => this.#pending.set(id, resolve));
    // The error is created here, so that its stack includes the caller.
    if (error !== undefined) throw new TerrariumError(error);
    return result as Awaited<ReturnType<Calls[K]>>;
  }

  /** Stops the cluster, unless it has already stopped. */
  stop(): Promise<Stopped | string> {
    // The call never returns, so it keeps the process alive until the thread exits.
    this.call("stop").catch(() => {});
    return this.exited;
  }

  /** Terminates the thread, which closes its sockets. */
  abort(outcome: Stopped | string): void {
    this.#outcome ??= outcome;
    void this.#worker.terminate();
  }

  #whyNotRunning(): string {
    return typeof this.#outcome === "string" ? this.#outcome : "cannot use the cluster: it has stopped";
  }
}
