// One instance of QuickJS. Its WebAssembly memory is its whole state, and all engines are set up in the same steps, so any
// engine can go on from a snapshot of any other. For that, no handle of ours may outlive a call.
import variant from "@jitl/quickjs-wasmfile-release-sync";
import {
  newQuickJSWASMModuleFromVariant,
  newVariant,
  Scope,
  type QuickJSContext,
  type QuickJSHandle,
  type QuickJSSyncVariant,
} from "quickjs-emscripten-core";
import { Spans, type Act, type Reply, type Span, type Turn } from "../protocol.ts";
import { writeReply } from "./postcard.ts";
import { byteLength, restoreSnapshot, takeSnapshot, type Snapshot } from "./snapshot.ts";

const MIB = 1 << 20;
const WASM_PAGE = 1 << 16;
/** A program is ended when its engine has grown beyond this. QuickJS's own memory limit does not work in WebAssembly. */
const MEMORY_MIB = 128;
/** How long one turn may compute. The page replaces a worker that is silent for 10 s. */
const TURN_SECONDS = 4;
const SIGKILL = 137;

const ENDLESS = `The program computed for ${TURN_SECONDS} s without a break, and was ended. Is there an endless loop?`;
const TOO_LARGE = `The program took more than ${MEMORY_MIB} MiB of memory, and was ended.`;

/** What came of a turn. */
export interface Outcome {
  /** In postcard. */
  reply: Uint8Array;
  hasExited: boolean;
}

const outcome = (reply: Reply<Uint8Array>): Outcome => ({
  reply: writeReply(reply),
  hasExited: reply.acts.some((act) => act.kind === "exit"),
});

export class Engine {
  /** A limit was hit or QuickJS failed: its state is of no use any more. */
  isBroken = false;
  #deadline = Infinity;

  private constructor(
    private readonly memory: WebAssembly.Memory,
    private readonly vm: QuickJSContext,
  ) {
    vm.runtime.setMaxStackSize(256 << 10);
    vm.runtime.setInterruptHandler(() => this.#overstepped() !== undefined);
    // The context allocates this handle when it is first asked for, and keeps it.
    void vm.global;
  }

  static async create(wasmModule: WebAssembly.Module): Promise<Engine> {
    const pages = (mib: number) => (mib * MIB) / WASM_PAGE;
    const wasmMemory = new WebAssembly.Memory({ initial: pages(16), maximum: pages(2 * MEMORY_MIB) });
    const options = { wasmModule, wasmMemory };
    const quickjs = await newQuickJSWASMModuleFromVariant(
      newVariant(variant as unknown as QuickJSSyncVariant, options),
    );
    return new Engine(wasmMemory, quickjs.newContext());
  }

  #overstepped(): string | undefined {
    if (this.memory.buffer.byteLength > MEMORY_MIB * MIB) return TOO_LARGE;
    return performance.now() > this.#deadline ? ENDLESS : undefined;
  }

  snapshot(earlier?: Snapshot): Snapshot {
    return takeSnapshot(this.memory.buffer, earlier);
  }

  restore(snapshot: Snapshot): void {
    // The memory must grow from within: only then does the engine's glue code notice.
    while (this.memory.buffer.byteLength < byteLength(snapshot)) {
      this.evaluate(`(globalThis.ballast ??= []).push(new ArrayBuffer(${MIB}))`, "lab:grow");
    }
    restoreSnapshot(this.memory.buffer, snapshot);
  }

  evaluate(code: string, file: string): void {
    this.vm.unwrapResult(this.vm.evalCode(code, file, { type: "global" })).dispose();
  }

  /** Runs a turn. `program` is the code and the source of a program that starts in it. */
  turn(turn: Turn<Uint8Array>, program: { code: string; source: string }): Outcome {
    this.#deadline = performance.now() + TURN_SECONDS * 1000;
    let failure: string | undefined;
    try {
      for (const event of turn.events) {
        if (event.kind !== "start") continue;
        this.evaluate(`lab.load(${program.code}, ${JSON.stringify(program.source)})`, `${event.name}.js`);
      }
      this.#run(turn);
      failure = this.#overstepped();
      if (!failure) return outcome(this.#reply());
    } catch (error) {
      failure = this.#overstepped() ?? `The program was ended: ${String(error)}`;
    } finally {
      this.#deadline = Infinity;
    }
    this.isBroken = true;
    const last: Act<Uint8Array>[] = [
      { kind: "print", text: failure, isError: true },
      { kind: "exit", code: SIGKILL },
    ];
    return outcome({ acts: [...this.#lastWords(), ...last], wake: null });
  }

  /** Calls a function of `Lab` in `realm/main.ts`. */
  #call(scope: Scope, name: string, ...args: QuickJSHandle[]): QuickJSHandle {
    const lab = scope.manage(this.vm.getProp(this.vm.global, "lab"));
    const method = scope.manage(this.vm.getProp(lab, name));
    return scope.manage(this.vm.unwrapResult(this.vm.callFunction(method, lab, args)));
  }

  #run(turn: Turn<Uint8Array>): void {
    const { vm } = this;
    const spans = new Spans();
    const events = turn.events.map((it) => (it.kind === "data" ? { ...it, bytes: spans.add(it.bytes) } : it));
    Scope.withScope((scope) => {
      const json = scope.manage(vm.newString(JSON.stringify({ ...turn, events })));
      this.#call(scope, "begin", json, scope.manage(vm.newArrayBuffer(spans.take())));
    });
    while (!this.#overstepped()) {
      // A few at a time: promises that make promises for ever never reach the interrupt handler.
      if (vm.runtime.hasPendingJob()) vm.unwrapResult(vm.runtime.executePendingJobs(1000));
      else if (!Scope.withScope((scope) => vm.dump(this.#call(scope, "next")))) return;
    }
  }

  #reply(): Reply<Uint8Array> {
    return Scope.withScope((scope) => {
      const { acts, wake } = JSON.parse(this.vm.getString(this.#call(scope, "end"))) as Reply<Span>;
      const hasBytes = acts.some((act) => act.kind === "write");
      const written = hasBytes ? scope.manage(this.vm.getArrayBuffer(this.#call(scope, "written"))) : undefined;
      const bytes = (span: Span) => written?.value.slice(...span) ?? new Uint8Array();
      return { acts: acts.map((act) => (act.kind === "write" ? { ...act, bytes: bytes(act.bytes) } : act)), wake };
    });
  }

  /** What a program printed in the turn in which it was ended, if its engine can still say. */
  #lastWords(): Act<Uint8Array>[] {
    try {
      return this.#reply().acts.filter((act) => act.kind === "print");
    } catch {
      return [];
    }
  }
}
