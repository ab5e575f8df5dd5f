// Types for the modules that aren't installed in this repository.

/** wasm-bindgen's output for `src/node/main.rs`, which documents each item. */
declare module "gateway-wasm" {
  export function initSync(options: { module: WebAssembly.Module }): void;
  export function plan(script: string, host: string, firstPort: number): string;
  export function defaultLiveScript(): string;
  export function explainFailure(save: Uint8Array, message: string): { save: Uint8Array; text: string };
  export function checkSave(save: Uint8Array): void;

  export interface Host {
    now(): number;
    setOpen(port: number, isOpen: boolean): void;
    read(socket: number, buffer: Uint8Array): number;
    write(socket: number, bytes: Uint8Array): boolean;
    close(socket: number): void;
  }

  export class Settings {
    seed: bigint;
    date: number;
    record: boolean;
    live: boolean;
    name: string | undefined;
    quiet: boolean;
  }

  export class Gateway {
    constructor(host: Host, script: string, brokers: string, settings: Settings);
    services(): string;
    listen(services: string): void;
    accept(port: number, socket: number): void;
    acceptControl(socket: number): void;
    ready(socket: number): void;
    turn(): number | undefined;
    liveCommand(text: string): void;
    firstUpdate(): number;
    update(number: number): Uint8Array | undefined;
    stop(): { json: string; text: string; good: boolean; save: Uint8Array | undefined };
  }
}

/** The part of Vitest that `vitest.ts` uses. */
declare module "vitest" {
  interface Context {
    task: { name: string; fails?: boolean; result?: { state: string; errors?: { message: string }[] } };
    onTestFinished(handler: () => Promise<void>): void;
  }
  export function beforeEach(hook: (context: Context) => void): void;
}
