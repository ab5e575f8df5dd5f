// A Jest test environment that adds the path of a recording to each failed test's errors. It also stops any clusters
// that a test file leaves running, because Jest reuses its workers.

import { TRACKER, Tracker, type TrackerHolder } from "./failures";
import { addNote, type JestTest } from "./hooks";

interface NodeEnvironment {
  global: TrackerHolder;
  setup(): Promise<void>;
  teardown(): Promise<void>;
}

interface TestEvent {
  name: string;
  test?: JestTest;
}

/** Jest's own environment. With pnpm, only Jest can resolve it, so also resolve it from Jest's location. */
const paths = [process.cwd(), __dirname, ...(require.main ? [require.main.path] : [])];
const base: { TestEnvironment: new () => NodeEnvironment } = require(
  require.resolve("jest-environment-node", { paths }),
);

export default class KafkaEnvironment extends base.TestEnvironment {
  readonly #tracker = new Tracker();

  override async setup(): Promise<void> {
    await super.setup();
    this.global[TRACKER] = this.#tracker;
  }

  async handleTestEvent({ name, test }: TestEvent): Promise<void> {
    if (!test) return;
    if (name === "test_start") this.#tracker.startTest(test);
    if (!["test_done", "test_skip", "test_todo"].includes(name)) return;
    addNote(test, await this.#tracker.finishTest(test, test.name, name === "test_done" ? test.errors[0] : undefined));
  }

  override async teardown(): Promise<void> {
    await this.#tracker.stopAll();
    await super.teardown();
  }
}
