// Serves the page on loopback, along with the live view's WebSocket.

import { spawn } from "node:child_process";
import { randomBytes, timingSafeEqual } from "node:crypto";
import { readFileSync } from "node:fs";
import { createServer, type IncomingMessage, type Server } from "node:http";
import { extname, join } from "node:path";
import { brotliDecompressSync } from "node:zlib";
import { type WebSocket, WebSocketServer } from "ws";
import type { Gateway } from "./gateway";
import { listen } from "./port";

/** The same types as in src/cli/http.rs. */
const MEDIA_TYPES: Record<string, string> = {
  ".html": "text/html; charset=utf-8",
  ".js": "text/javascript; charset=utf-8",
  ".mjs": "text/javascript; charset=utf-8",
  ".css": "text/css; charset=utf-8",
  ".wasm": "application/wasm",
  ".json": "application/json",
  ".webmanifest": "application/manifest+json",
  ".svg": "image/svg+xml",
  ".xml": "application/xml",
  ".png": "image/png",
  ".ico": "image/x-icon",
  ".woff2": "font/woff2",
  ".txt": "text/plain; charset=utf-8",
  ".md": "text/plain; charset=utf-8",
  ".terra": "text/plain; charset=utf-8",
};

/** The longest command that the page can send, in bytes. */
const MAX_COMMAND = 1 << 20;

/** How many unsent bytes a viewer can have before it has to wait. A slow viewer skips ahead instead of using memory. */
const MAX_UNSENT = 256 << 10;

/** Reads the archive that build.mjs wrote. Only these files can be served. */
function readPage(): Map<string, Buffer> {
  const archive = brotliDecompressSync(readFileSync(join(__dirname, "page.br")));
  let start = archive.indexOf("\n") + 1;
  const index: [string, number][] = JSON.parse(archive.toString("utf8", 0, start));
  return new Map(index.map(([name, size]) => [`/${name}`, archive.subarray(start, (start += size))]));
}

/** Starts serving the page, and any `others` by their paths. Port 0 picks any free port. */
export async function servePage(port: number, ...others: [string, Buffer][]): Promise<{ server: Server; port: number }> {
  const files = new Map([...readPage(), ...others]);
  const server = createServer(({ method, url = "" }, response) => {
    const send = (status: number, name: string, body: Buffer | string): void => {
      const type = MEDIA_TYPES[extname(name)] ?? "application/octet-stream";
      // With `no-store`, Chromium downloads the icon sprite again for each icon on the page.
      const caching = type === "image/svg+xml" ? "no-cache" : "no-store";
      const headers = { "Content-Type": type, "Content-Length": Buffer.byteLength(body), "Cache-Control": caching };
      response.writeHead(status, headers).end(body);
    };
    const path = url.split("?")[0].replace(/\/$/, "/index.html");
    const file = files.get(path);
    if (method !== "GET") send(405, "error.txt", "only GET is supported\n");
    else if (file) send(200, path, file);
    else send(404, "error.txt", "not found\n");
  });
  return { server, port: await listen(server, "127.0.0.1", port) };
}

/** Serves the page and one file, and returns the URL that opens that file. */
export async function serveFile(name: string, bytes: Buffer, wantedPort: number): Promise<string> {
  // Another site can point its own host name at this machine, but it can't guess the token.
  const path = `${randomBytes(16).toString("hex")}/${name.replaceAll(/[^\w.-]/g, "-")}`;
  const { port } = await servePage(wantedPort, [`/file/${path}`, bytes]);
  return `http://127.0.0.1:${port}/?sandbox#file=${path}`;
}

/** Serves a gateway's live view on a free port, and returns its URL. */
export async function serveLive(gateway: Gateway): Promise<string> {
  const { server, port } = await servePage(0);
  const token = randomBytes(16).toString("hex");
  const sockets = new WebSocketServer({ noServer: true, maxPayload: MAX_COMMAND });
  server.on("upgrade", (request, socket, head) => {
    if (isAllowed(request, port, token)) {
      sockets.handleUpgrade(request, socket, head, (viewer) => watch(gateway, viewer));
    } else {
      socket.on("error", () => {});
      socket.end("HTTP/1.1 403 Forbidden\r\nContent-Length: 0\r\nConnection: close\r\n\r\n", () => socket.destroy());
    }
  });
  // Each viewer adds a listener.
  gateway.setMaxListeners(0);
  return `http://127.0.0.1:${port}/?live=${token}`;
}

/** Any web page can open a WebSocket to loopback, or point its own host name there, so check the headers as well. */
function isAllowed({ url = "", headers: { host, origin } }: IncomingMessage, port: number, token: string): boolean {
  const [found, expected] = [Buffer.from(url), Buffer.from(`/live?token=${token}`)];
  const isLocal = host === `127.0.0.1:${port}` || host === `localhost:${port}`;
  return isLocal && origin === `http://${host}` && found.length === expected.length && timingSafeEqual(found, expected);
}

function watch(gateway: Gateway, viewer: WebSocket): void {
  let next = 0;
  const sendUpdates = (): void => {
    while (viewer.readyState === viewer.OPEN && viewer.bufferedAmount < MAX_UNSENT) {
      const update = gateway.update(next);
      if (!update) return;
      next = update.number + 1;
      viewer.send(update.bytes);
    }
  };
  gateway.on("turn", sendUpdates);
  viewer.on("close", () => gateway.off("turn", sendUpdates));
  // `ws` closes the connection after an error.
  viewer.on("error", () => {});
  viewer.on("message", (data, isBinary) => {
    if (!isBinary) gateway.liveCommand(data.toString());
  });
}

/** Opens a URL in the user's browser. If that fails, the user can still copy it from the terminal. */
export function openBrowser(url: string): void {
  const programs: Partial<Record<NodeJS.Platform, string[]>> = {
    darwin: ["open"],
    // Explorer doesn't open URLs that have a query.
    win32: ["rundll32", "url.dll,FileProtocolHandler"],
  };
  const [program, ...rest] = programs[process.platform] ?? ["xdg-open"];
  spawn(program, [...rest, url], { stdio: "ignore", detached: true })
    .on("error", (error) => console.error(`kafka-terrarium: cannot open a browser with ${program}: ${error.message}`))
    .unref();
}
