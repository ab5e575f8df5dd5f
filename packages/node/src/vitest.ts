// A Vitest setup file that adds the path of a recording to each failed test's error.

import { beforeEach } from "vitest";
import { TRACKER, Tracker, type TrackerHolder } from "./failures";

const tracker = ((globalThis as TrackerHolder)[TRACKER] ??= new Tracker());

beforeEach(({ task, onTestFinished }) => {
  tracker.startTest(task);
  onTestFinished(async () => {
    const error = task.result?.state === "fail" && !task.fails ? task.result.errors?.at(-1) : undefined;
    const note = await tracker.finishTest(task, task.name, error !== undefined);
    if (error && note) error.message += `\n\n${note}\n`;
  });
});
