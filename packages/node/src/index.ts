/// <reference types="node" preserve="true" />

import { mkdir, readFile, writeFile } from "node:fs/promises";
import { dirname, resolve } from "node:path";
import { entries, flag, invalid, milliseconds, text } from "./check";
import { messageOf, TerrariumError } from "./error";
import { TRACKER, type TrackerHolder } from "./failures";
import type { Ready } from "./gateway";
import { trackTests } from "./hooks";
import { explain, type KafkaOptions, setUp } from "./options";
import { decode, encode, type NewRecord, type RecordPosition, type StoredRecord, type WireRecord } from "./records";
import { Thread } from "./thread";
import type { Answer, Response } from "./worker";

export { TerrariumError } from "./error";
export type { Config, KafkaOptions, TopicOptions } from "./options";
export type { Data, NewRecord, RecordPosition, StoredRecord } from "./records";
export type { KafkaCluster };

/** A number and a unit (`us`, `ms`, `s`, `m`, `h`, or `d`), such as `"10s"`, or a number of milliseconds. */
export type Duration = string | number;

/** The value of an expression. Durations are in seconds, sets are arrays, and `none` is null. */
export type Value = number | string | boolean | null | Value[];

export interface CommandResult {
  /** The cluster's time when the command finished, in seconds since it started. */
  time: number;
  /** The result of `show`. */
  value?: Value;
  /** What a tool or `status` printed. */
  stdout: string;
  stderr: string;
}

export interface LagOptions {
  /** Default: the topics that the group has ever been assigned or has committed offsets for. */
  topics?: string[];
}

export interface WaitOptions extends LagOptions {
  /** How long to wait, in real time. Default: 30 seconds. */
  timeout?: Duration;
}

export interface AbortOptions {
  /** Cancels a long skip, such as `advance("1d")`. With `node:test`, pass `t.signal`. */
  signal?: AbortSignal;
}

export interface Summary {
  /** Whether every `expect` and `run until` passed, and none of Kafka's guarantees were broken. */
  ok: boolean;
  failedExpectations: number;
  brokenGuarantees: string[];
  /** The `drop next`, `delay next`, and `fail next` commands that no request matched, if there were any. */
  unfiredFaults?: string[];
}

trackTests();

/** The engine, once the first cluster has compiled it. */
let compiled: WebAssembly.Module | undefined;

/**
 * Starts a simulated Kafka cluster on free loopback ports. It runs in a worker thread, so it can't outlive this process.
 *
 * ```js
 * const kafka = await startKafka({ brokers: 3, topics: { orders: { partitions: 3 } } })
 * const client = new Kafka({ brokers: kafka.brokers })
 * ```
 */
export async function startKafka(options: KafkaOptions = {}): Promise<KafkaCluster> {
  const setup = setUp(options);
  const thread = new Thread();
  try {
    const { ready, module } = await thread.call("start", setup.script, setup.seed, setup.record, compiled);
    compiled = module;
    const cluster = new KafkaCluster(thread, ready, setup.record);
    (globalThis as TrackerHolder)[TRACKER]?.add(cluster);
    return cluster;
  } catch (error) {
    thread.abort(messageOf(error));
    await thread.exited;
    throw new TerrariumError(explain(setup, messageOf(error)));
  }
}

/** A running cluster. Its methods reject with a `TerrariumError`. */
class KafkaCluster {
  /** Each broker's `host:port`, in the form that KafkaJS expects. */
  readonly brokers: string[];
  /** The same addresses separated by commas, for `bootstrap.servers`. */
  readonly bootstrapServers: string;
  /** The URL of each Connect worker's REST API. */
  readonly connectUrls: string[];
  /** @internal */
  readonly isRecording: boolean;
  private readonly registryUrl?: string;
  private readonly thread: Thread;
  private reported: string[] = [];
  private readonly notedCommands = new Set<string>();

  /** @internal */
  constructor(thread: Thread, ready: Ready, isRecording: boolean) {
    this.brokers = ready.bootstrap.split(",");
    this.bootstrapServers = ready.bootstrap;
    this.connectUrls = ready.connect ?? [];
    this.isRecording = isRecording;
    this.registryUrl = ready.schema_registry;
    this.thread = thread;
  }

  /** The schema registry's URL. Throws if the cluster doesn't have one. */
  get schemaRegistryUrl(): string {
    if (this.registryUrl) return this.registryUrl;
    throw new TerrariumError("missing schema registry: pass `schemaRegistry: true` to `startKafka`");
  }

  /** The URL of the first Connect worker's REST API. Throws if the cluster doesn't have one. */
  get connectUrl(): string {
    if (this.connectUrls.length > 0) return this.connectUrls[0];
    throw new TerrariumError("missing Connect worker: pass `connect: true` to `startKafka`");
  }

  /** @internal */
  get isRunning(): boolean {
    return this.thread.isRunning;
  }

  /**
   * Runs a script command, such as `crash leader(orders-0)`, `show isr(orders-0)`, or `kafka-topics.sh --list`. Rejects
   * if the command is invalid, an expectation fails, or a tool exits with an error.
   */
  async command(command: string): Promise<CommandResult> {
    const line = text("command", command).trim();
    const shown = line.length > 200 ? `${line.slice(0, 200)}…` : line;
    const { t, value, out = "", err = "" } = await this.send(line, `\`${shown}\` failed: `);
    return { time: t, ...(value === undefined ? {} : { value: value as Value }), stdout: out, stderr: err };
  }

  /** Runs a command and prints any note about its result. A repeated command prints only its first note. */
  private async send(line: string, errorPrefix = ""): Promise<Answer> {
    const answer = lastAnswer(await this.thread.call("send", line), errorPrefix);
    const isTool = answer.exit !== undefined;
    if (answer.err && !isTool && !this.notedCommands.has(line)) {
      this.notedCommands.add(line);
      console.warn(`kafka-terrarium: ${answer.err.trimEnd()}`);
    }
    return answer;
  }

  /** Fast-forwards the cluster's clock, but not your client's own timers, such as its heartbeats and retries. */
  async advance(duration: Duration, { signal }: AbortOptions = {}): Promise<void> {
    signal?.throwIfAborted();
    const cancel = (): void => void this.cancelSkips();
    signal?.addEventListener("abort", cancel);
    try {
      await this.command(`run ${microseconds("duration", duration)}`);
    } finally {
      signal?.removeEventListener("abort", cancel);
    }
  }

  /** Waits in real time, while your clients keep running, until a condition such as `state(billing) = Stable` is true. */
  async waitUntil(condition: string, options: Pick<WaitOptions, "timeout"> = {}): Promise<void> {
    entries("options", options, ["timeout"]);
    const timeout = microseconds("timeout", options.timeout ?? "30s");
    await this.send(`wait until ${text("condition", condition).trim()} within ${timeout}`);
  }

  /** @internal Cancels any `advance` or `run` in progress. */
  async cancelSkips(): Promise<void> {
    // A cluster that has stopped has nothing to cancel.
    await this.request({ cancel: {} }).catch(() => {});
  }

  /** @internal Warns about the faults that haven't fired, once each. */
  async reportUnfired(known?: string[]): Promise<void> {
    const commands = known ?? ((await this.request({ unfired: {} }).catch(() => [...this.reported])) as string[]);
    const earlier = this.reported;
    this.reported = [...commands];
    for (const command of commands) {
      // Tests that share a cluster may have used the same command.
      if (earlier.includes(command)) earlier.splice(earlier.indexOf(command), 1);
      else console.warn(`kafka-terrarium: \`${command}\` never fired, because no request matched it`);
    }
  }

  /** Returns the last 5,000 lines of a broker's log, even if it's down. The lines are a selection of Kafka's. */
  async logs(broker: number): Promise<string> {
    if (!Number.isInteger(broker) || broker < 0) throw invalid("broker", broker, "a broker ID, such as 1");
    return (await this.command(`logs broker ${broker}`)).stdout;
  }

  /** Writes records with `acks=all`, and returns their positions. A string or a Buffer is a record with only a value. */
  async produce(topic: string, records: readonly (NewRecord | string | Uint8Array)[]): Promise<RecordPosition[]> {
    text("topic", topic);
    const positions: RecordPosition[][] = [];
    for (const chunk of encode(records)) {
      positions.push((await this.request({ produce: { topic, records: chunk } })) as RecordPosition[]);
    }
    return positions.flat();
  }

  /** Returns the records that a `read_committed` consumer would get, ordered by partition and then by offset. */
  records(topic: string, options?: { raw?: false }): Promise<StoredRecord<string>[]>;
  /** Returns the records with Buffers instead of strings. */
  records(topic: string, options: { raw: true }): Promise<StoredRecord<Buffer>[]>;
  async records(topic: string, options: { raw?: boolean } = {}): Promise<StoredRecord<string | Buffer>[]> {
    entries("options", options, ["raw"]);
    const raw = flag("raw", options.raw ?? false);
    const records = (await this.request({ records: { topic: text("topic", topic) } })) as WireRecord[];
    return records.map((record) => decode(topic, record, raw));
  }

  /**
   * Returns how many records a group hasn't committed yet, or null if it hasn't joined or has no coordinator.
   * Unlike a script's `lag()`, which subtracts offsets as Kafka does, it counts only records that can still be read.
   */
  async lag(group: string, options: LagOptions = {}): Promise<number | null> {
    entries("options", options, ["topics"]);
    return (await this.request(lagRequest(group, options))) as number | null;
  }

  /** Waits until a consumer group has committed every record in its topics. */
  async waitForGroup(group: string, options: WaitOptions = {}): Promise<void> {
    entries("options", options, ["topics", "timeout"]);
    const timeout = milliseconds("timeout", options.timeout ?? "30s");
    const request = JSON.stringify(lagRequest(group, options));
    const { value: lag } = lastAnswer(await this.thread.call("pollUntilZero", request, timeout));
    if (lag === 0) return;
    const unknown = "no consumer has joined it and received partitions, or its coordinator is unavailable";
    const reason = lag === null ? unknown : `its lag is still ${lag}`;
    throw new TerrariumError(`group \`${group}\` didn't catch up within ${timeout / 1e3} s: ${reason}`);
  }

  /** Saves the run so far as a recording that opens in the page, and returns its absolute path. Works after `stop`. */
  async save(path: string): Promise<string> {
    const file = resolve(text("path", path));
    if (!this.isRecording) throw new TerrariumError("cannot save: the cluster was started with `record: false`");
    let bytes: Uint8Array;
    try {
      bytes = Buffer.from((await this.request({ save: {} })) as string, "base64");
    } catch (error) {
      const outcome = this.isRunning ? undefined : await this.thread.exited;
      if (typeof outcome !== "object" || !outcome.save) throw error;
      bytes = outcome.save;
    }
    await mkdir(dirname(file), { recursive: true });
    await writeFile(file, bytes);
    return file;
  }

  /** @internal Saves a recording that opens at a test's failure, and returns a few lines about what happened in it. */
  async saveFailure(path: string, message: string): Promise<string> {
    await this.save(path);

    // The cluster may have stopped, and a replay would stall it if it hasn't.
    const thread = new Thread();
    try {
      const { save, text } = await thread.call("explainFailure", await readFile(path), message, compiled);
      await writeFile(path, save);
      return text;
    } finally {
      thread.abort("it has finished");
    }
  }

  /** Stops the cluster and closes its ports. It's safe to call this more than once. */
  async stop(): Promise<Summary> {
    const outcome = await this.thread.stop();
    if (typeof outcome === "string") throw new TerrariumError(outcome);
    const { expectations, laws_broken, unfired_faults } = JSON.parse(outcome.json);
    const summary = { ok: outcome.good, failedExpectations: expectations.failed, brokenGuarantees: laws_broken };
    await this.reportUnfired(unfired_faults ?? []);
    return unfired_faults ? { ...summary, unfiredFaults: unfired_faults } : summary;
  }

  /** Stops the cluster at the end of an `await using` block. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.stop();
  }

  private async request(request: object): Promise<unknown> {
    return lastAnswer(await this.thread.call("send", JSON.stringify(request))).value;
  }
}

function microseconds(name: string, duration: Duration): string {
  return `${Math.round(milliseconds(name, duration) * 1e3)}us`;
}

function lagRequest(group: string, { topics }: LagOptions): object {
  if (topics !== undefined && !(Array.isArray(topics) && topics.length > 0)) {
    throw invalid("topics", topics, "an array of topic names");
  }
  return { lag: { group: text("group", group), topics: topics?.map((topic) => text("topics", topic)) } };
}

/** Returns the last response, or throws the first error. */
function lastAnswer(responses: string, prefix = ""): Answer {
  let last: Answer | undefined;
  for (const line of responses.split("\n").slice(0, -1)) {
    const response: Response = JSON.parse(line);
    if ("error" in response) throw new TerrariumError(prefix + response.error.message);
    last = response.ok;
    const { exit, out = "", err = "" } = last;
    if (exit) throw new TerrariumError(`${prefix}exit status ${exit}\n${out}${err}`.trimEnd());
  }
  if (!last) throw new TerrariumError(`${prefix}the cluster closed the connection without responding`);
  return last;
}
