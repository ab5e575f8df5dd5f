// `host.js`: runs programs for the world, in the world's worker. `src/worker/programs.rs` is the other end.
import { Engine } from "./engine.ts";
import { Process, type Program, type Transcript } from "./process.ts";
import type { Snapshot } from "./snapshot.ts";
import { translate } from "./translate.ts";

/** One more than `MAX_INSTANCES` of the world. A turn cannot wait for an engine to be made, so all are made ahead. */
const ENGINES = 9;
/** Of so many processes the snapshots are kept. Others start again from their first turn if they are needed. */
const PROCESSES = 16;

export class Host {
  #allowed = new Map<string, Program>();
  /** By the digest of their first turn. The one that ran last is last. */
  #processes = new Map<number, Process>();
  #spares: Engine[] = [];
  #avro: Snapshot | undefined;

  private constructor(
    private readonly wasm: WebAssembly.Module,
    private readonly base: Snapshot,
  ) {}

  static async create(): Promise<Host> {
    const [binary, realm] = await Promise.all([load("quickjs.wasm"), load("realm.js")]);
    const wasm = await WebAssembly.compile(binary);
    const host = new Host(wasm, await snapshotWith(wasm, realm));
    host.#spares = await Promise.all(Array.from({ length: ENGINES }, () => Engine.create(wasm)));
    return host;
  }

  /** Lets programs with this source run. It is rejected with a sentence for the person if the source cannot run. */
  async allow(source: string): Promise<void> {
    const { code, needsAvro } = translate(source);
    const base = needsAvro
      ? (this.#avro ??= await snapshotWith(this.wasm, await load("avro.js"), this.base))
      : this.base;
    this.#allowed.set(source, { source, code, base });
  }

  /** The reply to the last turn of a transcript, in postcard. Nothing if the program may not run, or cannot now. */
  run(source: string, count: number, digest: Transcript["digest"], turn: Transcript["turn"]): Uint8Array | undefined {
    const program = this.#allowed.get(source);
    if (!program) return undefined;
    const process = this.#process(digest(0), program);
    const outcome = process.run({ count, digest, turn }, () => this.#spareEngine());
    if (outcome?.hasExited) this.#takeEngineBack(process);
    return outcome?.reply;
  }

  #process(id: number, program: Program): Process {
    const process = this.#processes.get(id) ?? new Process(program);
    this.#processes.delete(id);
    this.#processes.set(id, process);
    for (const [oldId, old] of [...this.#processes].slice(0, -PROCESSES)) {
      this.#takeEngineBack(old);
      this.#processes.delete(oldId);
    }
    return process;
  }

  #spareEngine(): Engine | undefined {
    return this.#spares.pop() ?? [...this.#processes.values()].find((it) => it.hasEngine)?.giveUpEngine();
  }

  #takeEngineBack(process: Process): void {
    const engine = process.giveUpEngine();
    if (engine?.isBroken) void Engine.create(this.wasm).then((fresh) => this.#spares.push(fresh));
    else if (engine) this.#spares.push(engine);
  }
}

/** The memory of an engine that has run a script, after `base` if there is one. */
async function snapshotWith(wasm: WebAssembly.Module, script: ArrayBuffer, base?: Snapshot): Promise<Snapshot> {
  const engine = await Engine.create(wasm);
  if (base) engine.restore(base);
  engine.evaluate(new TextDecoder().decode(script), "lab:libraries");
  return engine.snapshot(base);
}

/** Loads a file that lies beside this one. */
async function load(name: string): Promise<ArrayBuffer> {
  // With this file's version, so that no two versions are mixed.
  const response = await fetch(new URL(name + new URL(import.meta.url).search, import.meta.url));
  if (!response.ok) throw new Error(`The lab's file ${name} could not be loaded (HTTP ${response.status}).`);
  return response.arrayBuffer();
}

let opening: Promise<Host> | undefined;

/** The worker's one host. After a failure, the next call tries again. */
export function open(): Promise<Host> {
  return (opening ??= Host.create().catch((error) => {
    opening = undefined;
    throw error;
  }));
}
