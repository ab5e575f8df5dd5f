// Validates arguments, because JavaScript callers have no type checker.

import { inspect } from "node:util";
import { TerrariumError } from "./error";

/** @internal */
export function invalid(name: string, found: unknown, expected: string): TerrariumError {
  const shown = inspect(found, { depth: 1, breakLength: Infinity, maxArrayLength: 5, maxStringLength: 80 });
  return new TerrariumError(`invalid \`${name}\`: expected ${expected}, found ${shown}`);
}

/** @internal Returns a plain object's entries. If `known` is given, other keys are errors. */
export function entries(name: string, value: unknown, known?: readonly string[]): [string, unknown][] {
  // `instanceof` doesn't work across Jest's sandboxes.
  if (Object.prototype.toString.call(value) !== "[object Object]") throw invalid(name, value, "an object");
  const all = Object.entries(value as object);
  const unknown = all.find(([key]) => known && !known.includes(key));
  if (unknown) {
    throw new TerrariumError(`unknown key \`${unknown[0]}\` in \`${name}\`: expected one of ${known?.join(", ")}`);
  }
  return all.filter(([, value]) => value !== undefined);
}

/** @internal */
export function wholeNumber(name: string, value: unknown, min: number, max = 2 ** 31 - 1): number {
  if (typeof value === "number" && Number.isInteger(value) && value >= min && value <= max) return value;
  const isTooLarge = typeof value === "number" && value > max;
  throw invalid(name, value, `a whole number of ${isTooLarge ? `at most ${max}` : `at least ${min}`}`);
}

/** @internal */
export function flag(name: string, value: unknown): boolean {
  if (typeof value !== "boolean") throw invalid(name, value, "true or false");
  return value;
}

/** @internal */
export function text(name: string, value: unknown): string {
  if (typeof value !== "string") throw invalid(name, value, "a string");
  return value;
}

const MILLISECONDS: Record<string, number> = { us: 1e-3, ms: 1, s: 1e3, m: 60e3, h: 3_600e3, d: 86_400e3 };

/** @internal Converts a duration to milliseconds. */
export function milliseconds(name: string, value: unknown): number {
  const match = typeof value === "string" && /^(\d+(?:\.\d+)?)(us|ms|s|m|h|d)$/.exec(value);
  const result = match ? Number(match[1]) * MILLISECONDS[match[2]] : value;
  if (typeof result === "number" && result >= 0 && Number.isSafeInteger(Math.round(result * 1e3))) return result;
  throw invalid(name, value, "a duration such as '10s' or '250ms', or a number of milliseconds");
}
