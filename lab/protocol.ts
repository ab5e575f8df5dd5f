// What the world and a program say to each other. `crates/sim/src/sim/program/turn.rs` has the same types, with comments.
// Times are microseconds of the world. `Bytes` is how a side carries bytes.

export type Event<Bytes> =
  | { kind: "start"; name: string; seed: number }
  | { kind: "connected" | "refused" | "closed"; socket: number }
  | { kind: "data"; socket: number; bytes: Bytes }
  | { kind: "terminate" };

export interface Turn<Bytes> {
  at: number;
  startMs: number;
  events: Event<Bytes>[];
}

export type Act<Bytes> =
  | { kind: "connect"; socket: number; host: string; port: number; http: boolean }
  | { kind: "write"; socket: number; bytes: Bytes }
  | { kind: "close"; socket: number }
  | { kind: "print"; text: string; isError: boolean }
  | { kind: "producer"; line: number }
  | { kind: "consumer"; line: number; group: string; heartbeat: number }
  | { kind: "busy"; span: number }
  | { kind: "exit"; code: number };

export interface Reply<Bytes> {
  acts: Act<Bytes>[];
  wake: number | null;
}

/** Into and out of QuickJS go one JSON text and one buffer. The text names its bytes by their place in the buffer. */
export type Span = [start: number, end: number];

/** Collects bytes for such a buffer. */
export class Spans {
  #parts: Uint8Array[] = [];
  #length = 0;

  add(bytes: Uint8Array): Span {
    this.#parts.push(bytes);
    return [this.#length, (this.#length += bytes.length)];
  }

  /** All that was added. It is empty afterwards. */
  take(): ArrayBuffer {
    const all = new Uint8Array(this.#length);
    let at = 0;
    for (const part of this.#parts.splice(0)) {
      all.set(part, at);
      at += part.length;
    }
    this.#length = 0;
    return all.buffer;
  }
}
