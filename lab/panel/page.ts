// The page's interface to the panel. The Rust side is in `src/page/views/sandbox/lab.rs` and
// `crates/model/src/inspector/programs.rs`.

export interface Page {
  /** Allows this source to run during this visit. Rejects with the reason if it can't run. */
  allow(source: string): Promise<string>;
  /** Runs a script command. If the timeline is rewound, this starts a branch. */
  command(line: string): Promise<string>;
  play(): void;
  hasRegistry(): boolean;
}

declare global {
  interface Window {
    /** The part of the page's public API (`src/page/api.rs`) that the panel uses. */
    terrarium: {
      state(): { scene: Record<"producers" | "consumers", unknown[]> } | null;
      restart(script: string): void;
      on(event: "opened", listener: () => void): void;
    };
  }
}

export interface Instance {
  host: number;
  name: string;
  program: string;
  source: string;
  state: "running" | "joining" | "stopping" | "paused" | "ended";
  exitCode?: number;
  producerLine?: number;
  consumerLine?: number;
  console: ConsoleEntry[];
}

export interface ConsoleEntry {
  number: number;
  /** Simulated time, in microseconds. */
  at: number;
  stream: "out" | "error" | "system";
  text: string;
}

/** Must match the simulation's `MAX_INSTANCES`. */
export const MAX_INSTANCES = 8;

/** Returns the command that starts a program or replaces its running instances. */
export function deployCommand(name: string, source: string, instances: number, kills: boolean): string {
  const lines = source.split("\n").map((line) => line.trim());
  let end = "END";
  while (lines.includes(end)) end += "_";
  const flags = `${instances > 1 ? ` --instances ${instances}` : ""}${kills ? " --kill" : ""}`;
  return `program ${name}${flags} <<${end}\n${source}${end}`;
}

/** Normalizes a source the way the simulation stores it, with exactly one trailing newline. */
export const normalized = (source: string): string => `${source.trimEnd()}\n`;
