// Connects the tracker to Vitest or Jest when a test file imports the package. That relies on the runners' internals, so
// vitest.ts and jest.ts can do it through their configuration instead.

import type { beforeEach } from "vitest";
import { TRACKER, Tracker, type TrackerHolder } from "./failures";

export interface JestTest {
  name: string;
  errors: unknown[];
}

type Hook = (run: () => unknown) => void;

export function addNote(test: JestTest, note: string | undefined): void {
  // Jest prints an error's stack, so the note replaces it.
  if (note) test.errors.push(Object.assign(new Error(note), { stack: note }));
}

/** Adds hooks to the test file that is loading, if there is one. */
export function trackTests(): void {
  trackJest();
  const vitest: { beforeEach: typeof beforeEach } | undefined = Reflect.get(globalThis, "__vitest_index__");
  try {
    if (vitest) trackVitest(vitest.beforeEach);
  } catch {
    // It's too late for hooks once the tests have started.
  }
}

/** @internal */
export function trackVitest(before: typeof beforeEach): void {
  const tracker = ((globalThis as TrackerHolder)[TRACKER] ??= new Tracker());
  before(({ task, onTestFinished }) => {
    if (tracker.isTracking(task)) return;
    tracker.startTest(task);
    onTestFinished(async () => {
      const error = task.result?.state === "fail" && !task.fails ? task.result.errors?.at(-1) : undefined;
      const note = await tracker.finishTest(task, task.name, error);
      if (error && note) error.message += `\n\n${note}\n`;
    });
  });
}

function trackJest(): void {
  const globals = globalThis as TrackerHolder & { beforeEach?: Hook; afterEach?: Hook };
  // Jest has no public way for a hook to see its test's result.
  const key = Object.getOwnPropertySymbols(globals).find((symbol) => symbol.description === "JEST_STATE_SYMBOL");
  const state: { hasStarted: boolean; currentlyRunningTest: JestTest | null } | undefined = key && Reflect.get(globals, key);
  if (!state || state.hasStarted || globals[TRACKER] || !globals.beforeEach || !globals.afterEach) return;
  const tracker = (globals[TRACKER] = new Tracker());
  globals.beforeEach(() => {
    if (state.currentlyRunningTest) tracker.startTest(state.currentlyRunningTest);
  });
  globals.afterEach(async () => {
    const test = state.currentlyRunningTest;
    if (test) addNote(test, await tracker.finishTest(test, test.name, test.errors[0]));
  });
}
