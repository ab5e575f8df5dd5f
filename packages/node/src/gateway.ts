// The gateway's event loop: connects the WebAssembly in src/node/main.rs to Node's sockets and timers.

import { EventEmitter } from "node:events";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { Readable, Writable } from "node:stream";
import { brotliDecompressSync } from "node:zlib";
import * as wasm from "gateway-wasm";
import { TerrariumError } from "./error";
import { authority, Ports } from "./port";

/** How much to read ahead from a socket, in bytes. After that, TCP backpressure slows the client down. */
const READ_AHEAD = 1 << 20;

export interface Options {
  script: string;
  seed: bigint;
  /** The first broker's address. Port 0 gives every server a free port. */
  listen: Address;
  advertisedHost?: string;
  control?: Address;
  record: boolean;
  live: boolean;
  /** The script's name in the log, which goes to `console.error`. */
  name: string;
  quiet: boolean;
}

export interface Address {
  host: string;
  port: number;
}

/** The same object as in the ready line of `terrarium gateway`. */
export interface Ready {
  bootstrap: string;
  control?: string;
  brokers: (Address & { id: number })[];
  schema_registry?: string;
  connect?: string[];
}

export interface Stopped {
  json: string;
  text: string;
  good: boolean;
  save?: Uint8Array;
}

interface Connection {
  input: Readable;
  output: Writable;
  close: () => void;
  chunks: Buffer[];
  size: number;
  hasEnded: boolean;
}

/** Loads the WebAssembly, and returns the compiled module, which another thread can pass back in to save time. */
export function load(module?: WebAssembly.Module): WebAssembly.Module {
  module ??= new WebAssembly.Module(brotliDecompressSync(readFileSync(join(__dirname, "gateway.wasm.br"))));
  wasm.initSync({ module });
  return module;
}

/** A running cluster. It emits `turn` after it has done some work, and finally either `stopped` or `error`. */
export class Gateway extends EventEmitter<{ turn: []; stopped: [Stopped]; error: [unknown] }> {
  #engine?: wasm.Gateway;
  readonly #ports = new Ports();
  readonly #connections = new Map<number, Connection>();
  /** Connections to close after their port, so that a client can't reconnect to a broker that has just crashed. */
  readonly #closing: Connection[] = [];
  #nextSocket = 0;
  /** Calls to make in the next turn. They're queued because the engine can't be called while it's calling us. */
  readonly #events: ((engine: wasm.Gateway) => void)[] = [];
  #timer?: NodeJS.Timeout;
  #immediate?: NodeJS.Immediate;
  #isStopping = false;

  /** Runs the script and opens the ports. Call `load` first. */
  async start(options: Options): Promise<Ready> {
    try {
      return await this.#start(options);
    } catch (error) {
      this.#release();
      throw error;
    }
  }

  async #start(options: Options): Promise<Ready> {
    const { script, seed, listen, record, live, name, quiet } = options;
    const bind = (port: number): Promise<number> =>
      this.#ports.bind(listen.host, port, (socket, index) => {
        const id = this.#add(socket, socket, () => socket.destroySoon());
        this.#queue((engine) => engine.accept(index, id));
      });
    const brokers: Ready["brokers"] = JSON.parse(wasm.plan(script, options.advertisedHost ?? listen.host, listen.port));
    for (const broker of brokers) broker.port = await bind(broker.port);

    const settings = Object.assign(new wasm.Settings(), { seed, date: Date.now(), record, live, name, quiet });
    const engine = new wasm.Gateway(this.#host(), script, JSON.stringify(brokers), settings);
    const services: (Address & { name: string })[] = JSON.parse(engine.services());
    for (const service of services) service.port = await bind(listen.port && service.port).catch(() => bind(0));
    const control =
      options.control && (await this.#listenForCommands(options.control, brokers.length + services.length));
    engine.listen(JSON.stringify(services));
    this.#engine = engine;
    this.#ports.update();
    this.#wake();

    const url = ({ host, port }: Address): string => `http://${authority(host, port)}`;
    const connect = services.filter((service) => service.name !== "registry").map(url);
    return {
      bootstrap: brokers.map(({ host, port }) => authority(host, port)).join(","),
      control,
      brokers,
      schema_registry: services.filter((service) => service.name === "registry").map(url)[0],
      connect: connect.length > 0 ? connect : undefined,
    };
  }

  async #listenForCommands({ host, port }: Address, index: number): Promise<string> {
    const bound = await this.#ports.bind(host, port, (socket) => {
      this.control(socket, socket, () => socket.destroySoon());
    });
    this.#ports.setOpen(index, true);
    return authority(host, bound);
  }

  /** Serves the control port's protocol on a pair of streams, and calls `close` after the last response. */
  control(input: Readable, output: Writable, close: () => void): void {
    const id = this.#add(input, output, close);
    this.#queue((engine) => engine.acceptControl(id));
  }

  /** Runs a command from the live view. */
  liveCommand(text: string): void {
    this.#queue((engine) => engine.liveCommand(text));
  }

  /** Returns the live view's update with this number, or the oldest one that is still kept. */
  update(wanted: number): { number: number; bytes: Uint8Array } | undefined {
    const number = Math.max(wanted, this.#engine?.firstUpdate() ?? 0);
    const bytes = this.#engine?.update(number);
    return bytes && { number, bytes };
  }

  stop(): void {
    this.#isStopping = true;
    this.#wake();
  }

  #host(): wasm.Host {
    return {
      now: () => performance.now(),
      setOpen: (port, isOpen) => this.#ports.setOpen(port, isOpen),
      read: (id, buffer) => read(this.#connections.get(id)!, buffer),
      write: (id, bytes) => {
        const { output } = this.#connections.get(id)!;
        if (output.writableNeedDrain) return false;
        // `bytes` is a view of the engine's memory, so it has to be copied.
        if (output.writable) output.write(Buffer.from(bytes));
        return true;
      },
      close: (id) => {
        const connection = this.#connections.get(id);
        this.#connections.delete(id);
        if (connection) this.#closing.push(connection);
      },
    };
  }

  #add(input: Readable, output: Writable, close: () => void): number {
    const id = this.#nextSocket++;
    const connection: Connection = { input, output, close, chunks: [], size: 0, hasEnded: false };
    this.#connections.set(id, connection);
    const notify = (): void => this.#queue((engine) => engine.ready(id));
    const end = (): void => {
      connection.hasEnded = true;
      notify();
    };
    input.on("end", end).on("close", end).on("error", end);
    output.on("drain", notify).on("error", notify);
    input.on("data", (chunk: Buffer) => {
      connection.chunks.push(chunk);
      connection.size += chunk.length;
      if (connection.size >= READ_AHEAD) input.pause();
      notify();
    });
    return id;
  }

  #queue(event: (engine: wasm.Gateway) => void): void {
    this.#events.push(event);
    this.#wake();
  }

  #wake(): void {
    if (this.#engine) this.#immediate ??= setImmediate(() => this.#turn());
  }

  #turn(): void {
    clearTimeout(this.#timer);
    clearImmediate(this.#immediate);
    this.#immediate = undefined;
    const engine = this.#engine!;
    let stopped: Stopped;
    try {
      for (const event of this.#events.splice(0)) event(engine);
      const timeout = engine.turn();
      this.#ports.update();
      for (const connection of this.#closing.splice(0)) connection.close();
      if (timeout !== undefined && !this.#isStopping) {
        if (timeout > 0) this.#timer = setTimeout(() => this.#turn(), Math.ceil(timeout));
        else this.#wake();
        this.emit("turn");
        return;
      }
      const { json, text, good, save } = engine.stop();
      stopped = { json, text, good, save };
    } catch (error) {
      this.#release();
      this.emit("error", error);
      return;
    }
    this.#release();
    this.emit("stopped", stopped);
  }

  #release(): void {
    this.#engine = undefined;
    clearTimeout(this.#timer);
    clearImmediate(this.#immediate);
    this.#ports.release();
    for (const connection of [...this.#closing.splice(0), ...this.#connections.values()]) connection.close();
    this.#connections.clear();
  }
}

/** Returns whether an error is the user's to fix, as opposed to a panic or another internal error. */
export function isUsageError(error: unknown): boolean {
  // The engine reports problems as plain `Error` objects, and a panic is a `WebAssembly.RuntimeError`.
  return error instanceof TerrariumError || (error as Error | undefined)?.constructor === Error;
}

/** Moves received bytes into `buffer`. Returns their count, 0 at the end of the stream, or -1 if none have arrived. */
function read(connection: Connection, buffer: Uint8Array): number {
  const { chunks } = connection;
  let count = 0;
  while (chunks.length > 0 && count < buffer.length) {
    const copied = chunks[0].copy(buffer, count);
    count += copied;
    if (copied === chunks[0].length) chunks.shift();
    else chunks[0] = chunks[0].subarray(copied);
  }
  connection.size -= count;
  if (connection.size < READ_AHEAD) connection.input.resume();
  return count || (connection.hasEnded ? 0 : -1);
}
