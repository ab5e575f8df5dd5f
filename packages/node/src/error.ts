/** An invalid option, a command that failed, or a cluster that can't run. */
export class TerrariumError extends Error {
  override name = "TerrariumError";
}

/** @internal */
export function messageOf(error: unknown): string {
  return String((error as Error | undefined)?.message ?? error);
}
