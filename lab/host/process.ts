// One process of a program, at whatever moment the world wants it. The world keeps the transcript of all that the process
// was told; its state is a snapshot and the turns since.
import type { Engine, Outcome } from "./engine.ts";
import { readTurn } from "./postcard.ts";
import type { Snapshot } from "./snapshot.ts";

/** After so many milliseconds of computing, a snapshot is taken: going back a little costs no more than that. */
const SNAPSHOT_MS = 50;
/** On a slow machine they are rarer: the program computes at least so many times as long as a snapshot takes. */
const WORK_PER_SNAPSHOT = 8;
const SNAPSHOTS = 16;
/** Catching up takes at most so long at a time. The page replaces a worker that is silent for 10 s. */
const CATCH_UP_MS = 4_000;

/** `Transcript` of `crates/sim/src/sim/program/turn.rs`. */
export interface Transcript {
  count: number;
  digest(index: number): number;
  turn(index: number): Uint8Array;
}

export interface Program {
  source: string;
  code: string;
  /** An engine that has loaded the libraries, and no program. */
  base: Snapshot;
}

/** So many turns are done, and this is the digest of the last. */
interface Place {
  done: number;
  digest: number;
}

export class Process {
  #engine: Engine | undefined;
  /** Where the engine is; nowhere if it holds something else. */
  #place: Place | undefined;
  /** In order, all of one history. */
  #snapshots: (Place & { memory: Snapshot })[] = [];
  #unsavedMs = 0;
  #intervalMs = SNAPSHOT_MS;

  constructor(private readonly program: Program) {}

  get hasEngine(): boolean {
    return this.#engine !== undefined;
  }

  giveUpEngine(): Engine | undefined {
    const engine = this.#engine;
    this.#engine = this.#place = undefined;
    return engine;
  }

  /** Runs the last turn of a transcript. Nothing if it has not caught up yet. */
  run(transcript: Transcript, spare: () => Engine | undefined): Outcome | undefined {
    const engine = (this.#engine ??= spare());
    if (!engine) return undefined;
    const begun = performance.now();
    for (let index = this.#rewind(engine, transcript); performance.now() - begun < CATCH_UP_MS; index++) {
      const before = performance.now();
      const outcome = engine.turn(readTurn(transcript.turn(index)), this.program);
      if (engine.isBroken) return outcome;
      this.#place = { done: index + 1, digest: transcript.digest(index) };
      this.#unsavedMs += performance.now() - before;
      if (this.#unsavedMs > this.#intervalMs) this.#save(engine, this.#place);
      if (index + 1 === transcript.count) return outcome;
    }
    return undefined;
  }

  /** Brings the engine to the latest known state before the transcript's last turn. Gives how many turns that has done. */
  #rewind(engine: Engine, transcript: Transcript): number {
    const fits = ({ done, digest }: Place) => done < transcript.count && transcript.digest(done - 1) === digest;
    if (this.#place && fits(this.#place)) return this.#place.done;
    this.#snapshots = this.#snapshots.filter(fits);
    const last = this.#snapshots.at(-1);
    engine.restore(last?.memory ?? this.program.base);
    [this.#place, this.#unsavedMs] = [last, 0];
    return last?.done ?? 0;
  }

  #save(engine: Engine, place: Place): void {
    const [all, begun] = [this.#snapshots, performance.now()];
    all.push({ ...place, memory: engine.snapshot(all.at(-1)?.memory ?? this.program.base) });
    this.#intervalMs = Math.max(SNAPSHOT_MS, WORK_PER_SNAPSHOT * (performance.now() - begun));
    this.#unsavedMs = 0;
    if (all.length <= SNAPSHOTS) return;
    // The one goes that leaves the smallest gap for its age, so recent moments stay cheap to reach.
    const done = (index: number) => all[index]?.done ?? 0;
    const gaps = all.slice(0, -1).map((_, at) => (done(at + 1) - done(at - 1)) / (place.done - done(at)));
    all.splice(gaps.indexOf(Math.min(...gaps)), 1);
  }
}
