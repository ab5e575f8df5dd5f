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

/** The parts of an absolute URL, to be read. */
class URL {
  constructor(readonly href: string) {
    const form = /^(\w[\w+.-]*:)\/\/(?:([^:@/]*):?([^@/]*)@)?(([^:/?#]*):?(\d*))([^?#]*)([^#]*)(.*)$/;
    const [, protocol, username = "", password = "", host, hostname, port, path, search, hash] = form.exec(href) ?? [];
    if (!protocol) throw new TypeError("Invalid URL");
    Object.assign(this, { protocol, username, password, host, hostname, port, pathname: path || "/", search, hash });
  }

  toString(): string {
    return this.href;
  }
}

Object.assign(globalThis, {
  global: globalThis,
  Buffer,
  TextEncoder,
  TextDecoder,
  AbortController,
  URL,
  // `inspect` wants it while it loads.
  Atomics: {},
  atob: (text: string) => Buffer.from(text, "base64").toString("latin1"),
  btoa: (text: string) => Buffer.from(text, "latin1").toString("base64"),
});

// Every error of KafkaJS calls it.
Error.captureStackTrace = () => {};

/** The lines of a stack that are in the program, and not in the lab's own files. */
export const ownFrames = (error: Error): string[] =>
  (error.stack ?? "").split("\n").filter((line) => /^\s+at .*:\d+/.test(line) && !line.includes("lab:"));

/** An error's stack as in Node. In QuickJS it lacks the name and the message. */
export const fullStack = (error: Error): string => [`${error.name}: ${error.message}`, ...ownFrames(error)].join("\n");

Object.defineProperty(Error.prototype, Symbol.for("nodejs.util.inspect.custom"), {
  value(this: Error) {
    return fullStack(this);
  },
});
