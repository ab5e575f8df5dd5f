// What the page gives the panel. `src/page/lab.rs` and `crates/model/src/inspector/programs.rs` are the other end.

export interface Page {
  /** Lets programs with this source run in this visit. Rejected with the reason if the source cannot run. */
  allow(source: string): Promise<string>;
  /** Runs a line of the script language. In the past, that starts a branch. */
  command(line: string): Promise<string>;
  play(): void;
  hasRegistry(): boolean;
}

declare global {
  interface Window {
    /** What the panel uses of the page's public API (`src/page/api.rs`). */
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
  /** Microseconds of the world. */
  at: number;
  stream: "out" | "error" | "system";
  text: string;
}

/** `MAX_INSTANCES` of the world. */
export const MAX_INSTANCES = 8;

/** The command that runs a program, or replaces the instances that run. */
export function deployCommand(name: string, source: string, instances: number, kills: boolean): string {
  const lines = source.split("\n").map((line) => line.trim());
  let end = "END";
  while (lines.includes(end)) end += "_";
  const flags = `${instances > 1 ? ` --instances ${instances}` : ""}${kills ? " --kill" : ""}`;
  return `program ${name}${flags} <<${end}\n${source}${end}`;
}

/** A source as the world keeps it: it ends with one line end. */
export const normalized = (source: string): string => `${source.trimEnd()}\n`;
