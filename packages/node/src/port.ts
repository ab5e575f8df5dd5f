// A server's port, which refuses connections while the server is down, but stays reserved.
//
// If the port were free, another process could take it, or a retrying client could pick it as its own source port and
// connect to itself. Node.js can't bind a port without using it, so a closed port becomes the source of a connection to
// a placeholder server.

import { once } from "node:events";
import { type AddressInfo, connect, createServer, type Server, type Socket } from "node:net";
import { messageOf, TerrariumError } from "./error";

const BACKLOG = 1_024;

/** The delay before trying again to reopen a port, in milliseconds. */
const RETRY = 100;

/** Formats `host:port`, with brackets around an IPv6 address. */
export function authority(host: string, port: number): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

/** Starts listening, and returns the port. Port 0 picks any free port. */
export async function listen(server: Server, host: string, port: number): Promise<number> {
  try {
    await once(server.listen({ host, port, backlog: BACKLOG, exclusive: true }), "listening");
  } catch (error) {
    const isInUse = (error as NodeJS.ErrnoException).code === "EADDRINUSE";
    const reason = isInUse ? "the port is already in use" : messageOf(error);
    throw new TerrariumError(`cannot listen on ${authority(host, port)}: ${reason}`);
  }
  return (server.address() as AddressInfo).port;
}

/** A gateway's ports, numbered in the order that they were bound. */
export class Ports {
  readonly #ports: Port[] = [];
  readonly #placeholder = createServer((socket) => socket.on("error", () => {}).resume());

  /** Binds a port, and returns its number. Connections go to `accept`, along with the port's index. */
  async bind(host: string, port: number, accept: (socket: Socket, index: number) => void): Promise<number> {
    if (!this.#placeholder.listening) await listen(this.#placeholder, host.includes(":") ? "::1" : "127.0.0.1", 0);
    const index = this.#ports.length;
    const server = createServer({ noDelay: true, allowHalfOpen: true }, (socket) => accept(socket, index));
    const bound = await listen(server, host, port);
    this.#ports.push(new Port(server, host, bound, this.#placeholder.address() as AddressInfo));
    return bound;
  }

  setOpen(index: number, isOpen: boolean): void {
    this.#ports[index].isWanted = isOpen;
  }

  /** Applies the calls to `setOpen`. A port that was never opened is closed. */
  update(): void {
    for (const port of this.#ports) port.update();
  }

  release(): void {
    for (const port of this.#ports.splice(0)) port.release();
    this.#placeholder.close();
  }
}

class Port {
  isWanted = false;
  #state: "open" | "opening" | "closed" | "released" = "open";
  #holder?: Socket;

  constructor(
    private readonly server: Server,
    private readonly host: string,
    private readonly port: number,
    private readonly placeholder: AddressInfo,
  ) {
    // A failed `accept` only affects that client, and `#open` handles a failed `listen`.
    server.on("error", () => {});
  }

  update(): void {
    if (this.isWanted && this.#state === "closed") void this.#open();
    if (!this.isWanted && this.#state === "open") this.#close();
  }

  release(): void {
    this.#state = "released";
    this.server.close();
    this.#holder?.destroy();
  }

  #close(): void {
    this.#state = "closed";
    this.server.close();
    const { address, port } = this.placeholder;
    // If the operating system doesn't allow this, the port is still closed, just not reserved.
    this.#holder = connect({ host: address, port, localAddress: this.host, localPort: this.port }).on(
      "error",
      () => {},
    );
  }

  async #open(): Promise<void> {
    this.#state = "opening";
    // A reset frees the port immediately, without TIME_WAIT.
    if (this.#holder?.readyState === "open") this.#holder.resetAndDestroy();
    this.#holder?.destroy();
    for (let attempt = 1; this.#state === "opening"; attempt++) {
      try {
        await listen(this.server, this.host, this.port);
        if (this.#state === "opening") this.#state = "open";
        else this.server.close();
      } catch (error) {
        if (attempt === 10) process.stderr.write(`kafka-terrarium: ${messageOf(error)} (still trying)\n`);
        await new Promise((resolve) => setTimeout(resolve, RETRY));
      }
    }
    this.update();
  }
}
