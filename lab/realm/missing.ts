// What Node has and QuickJS does not. Libraries look for it while they load, so this comes first.
import { Buffer } from "buffer";

class TextEncoder {
  encode(text = ""): Uint8Array {
    return new Uint8Array(Buffer.from(text));
  }
}

class TextDecoder {
  decode(bytes: ArrayBuffer | Uint8Array): string {
    return Buffer.from(new Uint8Array(bytes)).toString();
  }
}

class AbortController {
  #listeners = new Set<() => void>();
  readonly signal = {
    aborted: false,
    addEventListener: (_: string, listener: () => void) => void this.#listeners.add(listener),
    removeEventListener: (_: string, listener: () => void) => void this.#listeners.delete(listener),
  };

  abort(): void {
    if (this.signal.aborted) return;
    this.signal.aborted = true;
    for (const listener of this.#listeners) listener();
  }
}

Object.assign(globalThis, {
  global: globalThis,
  Buffer,
  TextEncoder,
  TextDecoder,
  AbortController,
  // `inspect` wants these two while it loads. The lab takes them away again.
  Atomics: {},
  URL: class URL {},
  atob: (text: string) => Buffer.from(text, "base64").toString("latin1"),
  btoa: (text: string) => Buffer.from(text, "latin1").toString("base64"),
});

// Every error of KafkaJS calls it.
Error.captureStackTrace = () => {};

/** The lines of a stack that are in the program, and not in the lab's own files. */
export const ownFrames = (error: Error): string[] =>
  (error.stack ?? "").split("\n").filter((line) => /:\d+/.test(line) && !line.includes("lab:"));

// `inspect` prints an error's stack, and in QuickJS that lacks the name and the message.
Object.defineProperty(Error.prototype, Symbol.for("nodejs.util.inspect.custom"), {
  value(this: Error) {
    return [`${this.name}: ${this.message}`, ...ownFrames(this)].join("\n");
  },
});
