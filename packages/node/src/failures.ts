// Saves the recordings of the clusters that a failed test used. hooks.ts connects this to the test runners.

import { mkdir, mkdtemp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { messageOf } from "./error";
import type { KafkaCluster } from "./index";

/** The global in which `startKafka` looks for a tracker. Jest loads the two in separate realms. */
export const TRACKER = Symbol.for("kafka-terrarium.tracker");

export interface TrackerHolder {
  [TRACKER]?: Tracker;
}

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

  /** If the test failed, saves its recordings, and returns the text to add to its report. */
  async finishTest(test: object, name: string, hasFailed: boolean): Promise<string | undefined> {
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
      const paths = await Promise.all(clusters.map((cluster, at) => cluster.save(file(at))));
      const advice = "To watch it, run `npx kafka-terrarium serve --open`, and drop the file on the page.";
      return [...paths.map((path) => `Kafka recording: ${path}`), advice].join("\n");
    } catch (error) {
      return `Cannot save the Kafka recording: ${messageOf(error)}`;
    }
  }

  async stopAll(): Promise<void> {
    await Promise.allSettled([...this.#clusters.keys()].map((cluster) => cluster.stop()));
    this.#clusters.clear();
  }
}
