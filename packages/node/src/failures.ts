// Saves the recordings of the clusters that a failed test used. hooks.ts connects this to the test runners.

import { mkdir, mkdtemp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { stripVTControlCharacters } from "node:util";
import { messageOf } from "./error";
import type { KafkaCluster } from "./index";

/** The global in which `startKafka` looks for a tracker. Jest loads the two in separate realms. */
export const TRACKER = Symbol.for("kafka-terrarium.tracker");

export interface TrackerHolder {
  [TRACKER]?: Tracker;
}

/** Returns an error's message on one line. Jest pairs each error with the place where its test was defined. */
function failureMessage(error: unknown): string {
  const first: unknown = Array.isArray(error) ? (error[0] ?? error[1]) : error;
  const message = (first as { message?: unknown } | undefined)?.message ?? first;
  return stripVTControlCharacters(String(message)).replaceAll(/\s+/g, " ");
}

/** Quotes a path for a shell. Double quotes work in Windows' shells too. */
const quoted = (path: string): string => (/^[\w./:\\-]+$/.test(path) ? path : `"${path}"`);

export class Tracker {
  /** Each cluster that may still be running, and whether it was started outside of a test, as in `beforeAll`. */
  readonly #clusters = new Map<KafkaCluster, boolean>();
  /** The clusters of each running test. Concurrent tests can't be told apart, so they get each other's clusters. */
  readonly #tests = new Map<object, KafkaCluster[]>();

  add(cluster: KafkaCluster): void {
    this.#clusters.set(cluster, this.#tests.size === 0);
    for (const clusters of this.#tests.values()) clusters.push(cluster);
  }

  isTracking(test: object): boolean {
    return this.#tests.has(test);
  }

  startTest(test: object): void {
    for (const cluster of this.#clusters.keys()) if (!cluster.isRunning) this.#clusters.delete(cluster);
    const shared = [...this.#clusters].filter(([, isShared]) => isShared).map(([cluster]) => cluster);
    this.#tests.set(test, shared);
  }

  /** If the test failed with an `error`, saves its recordings, and returns the text to add to its report. */
  async finishTest(test: object, name: string, error: unknown): Promise<string | undefined> {
    const hasFailed = error !== undefined;
    const own = this.#tests.get(test) ?? [];
    this.#tests.delete(test);
    // A test that started no cluster may be using one that an earlier test started.
    const used = own.length > 0 ? own : [...this.#clusters.keys()];
    if (this.#tests.size === 0) {
      // A test that timed out may have left a skip running.
      if (hasFailed) await Promise.all(used.map((cluster) => cluster.cancelSkips()));
      await Promise.all(used.map((cluster) => cluster.reportUnfired()));
    }
    const clusters = used.filter((cluster) => cluster.isRecording);
    if (!hasFailed || clusters.length === 0) return undefined;
    try {
      const parent = process.env.TERRARIUM_RECORDINGS || tmpdir();
      await mkdir(parent, { recursive: true });
      const folder = await mkdtemp(join(parent, "kafka-terrarium-"));
      const stem =
        name
          .replaceAll(/[^\p{L}\p{N}_.]+/gu, "-")
          .replaceAll(/^[-.]+|-$/g, "")
          .slice(0, 80) || "test";
      const file = (at: number): string => join(folder, `${stem}${at > 0 ? `-${at + 1}` : ""}.save`);
      const message = `${name}: ${failureMessage(error)}`;
      const report = async (cluster: KafkaCluster, at: number): Promise<string> => {
        const path = resolve(file(at));
        const episodes = await cluster.saveFailure(path, message);
        return `${episodes}Kafka recording: ${path}\nTo watch it, run: npx kafka-terrarium open ${quoted(path)}`;
      };
      return (await Promise.all(clusters.map(report))).join("\n\n");
    } catch (problem) {
      return `Cannot save the Kafka recording: ${messageOf(problem)}`;
    }
  }

  async stopAll(): Promise<void> {
    await Promise.allSettled([...this.#clusters.keys()].map((cluster) => cluster.stop()));
    this.#clusters.clear();
  }
}
