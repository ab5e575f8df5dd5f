#!/usr/bin/env node
// The `kafka-terrarium` command. Its flags, output, and exit statuses match those of the native `terrarium`.

import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { isIP } from "node:net";
import { basename } from "node:path";
import { text as readAll } from "node:stream/consumers";
import { parseArgs } from "node:util";
import { checkSave, defaultLiveScript, plan } from "gateway-wasm";
import { messageOf, TerrariumError } from "./error";
import { type Address, Gateway, isUsageError, load, type Stopped } from "./gateway";
import { openBrowser, serveFile, serveLive, servePage } from "./page";

/** build.mjs defines this. */
declare const VERSION: string;

const HELP = `Kafka Terrarium is a simulated Apache Kafka cluster that you can watch and break.

Usage:
  kafka-terrarium serve [--open] [--port 8080]
  kafka-terrarium open FILE [--port N] [--no-browser]
  kafka-terrarium gateway [FILE] [--open] [--live] [--listen 127.0.0.1:9092] [--advertised-host NAME]
                          [--control 127.0.0.1:PORT] [--seed N] [--record OUT] [--until-eof] [--quiet]

\`serve\` serves the web page on this machine. The manual is at manual/index.html on the same port.

  --open                  Open the page in your browser
  --port N                Port to listen on, or 0 for any free port (default: 8080)

\`open\` shows a recording, a script, a lesson, an incident, or an import in your browser. It serves only the page and
that file.

  --port N                Port to listen on (default: any free port)
  --no-browser            Only print the link

\`gateway\` serves a simulated cluster on TCP ports, and prints its addresses as a line of JSON. Send script commands
such as \`crash broker 1\` to stdin or to the control port. To stop it, use \`quit\`, Ctrl+C, or SIGTERM.

  FILE                    A script, or - for stdin (default: three brokers and three controllers)
  --open                  Watch the cluster live in your browser. Without FILE, it has a topic named orders
  --live                  Print the live view's URL without opening a browser
  --listen ADDRESS        Address of the first broker (default: 127.0.0.1:9092). Port 0 picks any free ports
  --advertised-host NAME  Host name to advertise to clients (default: the --listen address)
  --control ADDRESS       Address of the control port (default: a free port on 127.0.0.1)
  --seed N                Random seed, a whole number (default: 1)
  --record OUT            Save the session to this file on exit, to replay in the page
  --until-eof             Exit when stdin closes, so that the gateway doesn't outlive its parent process
  --quiet                 Don't log events to stderr

For Compose files, \`serve --lan\`, and the other commands, use the native \`terrarium\` command from the Python wheel.
`;

const NATIVE = "use the native `terrarium` command, from the Python wheel or the binary archive";
const NATIVE_COMMANDS = "run check why sh lesson experiment risk explain incident compare explore sick export tool completions".split(" ");
const NATIVE_FLAGS: Record<string, string[]> = { gateway: ["wire", "tools", "client"], serve: ["lan"], open: [] };

const STATUS = { good: 0, failed: 1, usage: 2, internal: 3 };

const PARENT = process.ppid;

type Flags = Record<string, string | true>;

/** Parses a command's arguments. `known` says which flags it has, and whether each takes a value. */
function parse(command: string, args: string[], known: Record<string, "string" | "boolean">): [Flags, string[]] {
  const options = Object.fromEntries(Object.entries(known).map(([name, type]) => [name, { type }]));
  const { tokens, positionals } = parseArgs({ args, options, strict: false, tokens: true });
  const flags: Flags = {};
  for (const token of tokens) {
    if (token.kind !== "option") continue;
    const { name, rawName, value } = token;
    if (NATIVE_FLAGS[command].includes(name)) {
      throw new TerrariumError(`the npm package doesn't support \`${rawName}\`: ${NATIVE}`);
    }
    if (!Object.hasOwn(known, name)) {
      throw new TerrariumError(
        `unknown flag \`${rawName}\`: \`${command}\` takes --${Object.keys(known).join(", --")}`,
      );
    }
    if (known[name] === "string" && value === undefined) throw new TerrariumError(`missing value for \`${rawName}\``);
    if (known[name] === "boolean" && value !== undefined)
      throw new TerrariumError(`\`${rawName}\` doesn't take a value`);
    flags[name] = value ?? true;
  }
  return [flags, positionals];
}

const isPort = (text: string): boolean => /^\d+$/.test(text) && Number(text) <= 65_535;

function address(flag: string, text: string): Address {
  const [, inBrackets, plain, port = ""] = /^(?:\[(.*)\]|([^:]*)):(.*)$/.exec(text) ?? [];
  const host = plain === "localhost" ? "127.0.0.1" : (inBrackets ?? plain ?? "");
  if (isIP(host) && isPort(port)) return { host, port: Number(port) };
  throw new TerrariumError(
    `invalid address \`${text}\`: expected an IP address and a port, such as \`${flag} 127.0.0.1:9092\``,
  );
}

/** Starts a server on the port that the flags ask for. */
async function onPort<T>(flags: Flags, byDefault: number, start: (port: number) => Promise<T>): Promise<T> {
  const wanted = String(flags.port ?? byDefault);
  if (!isPort(wanted)) throw new TerrariumError(`invalid port \`${wanted}\`: expected a number from 0 to 65535`);
  return start(Number(wanted)).catch((error) => {
    throw new TerrariumError(`${messageOf(error)}: choose another with --port N`);
  });
}

async function serve(args: string[]): Promise<never> {
  const [flags, [extra]] = parse("serve", args, { open: "boolean", port: "string" });
  if (extra) throw new TerrariumError(`unexpected argument \`${extra}\`: to open a file, use \`open\``);
  const { port } = await onPort(flags, 8080, servePage);
  const url = `http://127.0.0.1:${port}/`;
  console.log(`Kafka Terrarium is running at ${url} (press Ctrl+C to stop)`);
  if (flags.open) openBrowser(url);
  return new Promise(() => {});
}

/** Reads a file for `open`, and checks what this package can. The page checks lessons, incidents, and imports. */
function readForPage(file: string): Buffer {
  try {
    const bytes = readFileSync(file);
    if (bytes.length === 0) throw new Error("the file is empty");
    load();
    if (file.endsWith(".save") || bytes.toString("latin1", 0, 8) === "KTERRASV") checkSave(bytes);
    else if (file.endsWith(".terra")) plan(bytes.toString(), "127.0.0.1", 0);
    return bytes;
  } catch (error) {
    throw new TerrariumError(`cannot open ${file}: ${messageOf(error)}`);
  }
}

async function open(args: string[]): Promise<never> {
  const [flags, [file, extra]] = parse("open", args, { port: "string", "no-browser": "boolean" });
  if (file === undefined || extra) throw new TerrariumError("expected one file, as in `kafka-terrarium open run.save`");
  const bytes = readForPage(file);
  const url = await onPort(flags, 0, (port) => serveFile(basename(file), bytes, port));
  console.log(`${file} is at ${url} (press Ctrl+C to stop)`);
  if (!flags["no-browser"]) openBrowser(url);
  return new Promise(() => {});
}

async function readScript(file: string): Promise<string> {
  if (/\.(ya?ml|properties)$/.test(file)) {
    throw new TerrariumError(`the npm package can't read Compose or properties files: ${NATIVE}`);
  }
  try {
    return file === "-" ? await readAll(process.stdin) : readFileSync(file, "utf8");
  } catch (error) {
    throw new TerrariumError(`cannot read ${file}: ${messageOf(error)}`);
  }
}

async function gateway(args: string[]): Promise<number> {
  const [flags, [file, extra]] = parse("gateway", args, {
    open: "boolean",
    live: "boolean",
    listen: "string",
    "advertised-host": "string",
    control: "string",
    seed: "string",
    record: "string",
    "until-eof": "boolean",
    quiet: "boolean",
  });
  if (extra) throw new TerrariumError(`unexpected argument \`${extra}\`: \`gateway\` takes only one script`);
  if (file === "-" && flags["until-eof"]) {
    throw new TerrariumError(
      "cannot use `--until-eof` with a script from stdin, because the gateway would exit immediately",
    );
  }
  const seed = String(flags.seed ?? 1);
  if (!/^\d+$/.test(seed) || BigInt(seed) >= 2n ** 64n) {
    throw new TerrariumError(`invalid seed \`${seed}\`: expected a whole number, such as \`--seed 1\``);
  }
  const listen = address("--listen", String(flags.listen ?? "127.0.0.1:9092"));
  const control = address("--control", String(flags.control ?? "127.0.0.1:0"));
  const [live, quiet, record] = [
    Boolean(flags.open || flags.live),
    Boolean(flags.quiet),
    flags.record as string | undefined,
  ];
  const name = file === "-" ? "stdin" : (file ?? "script");
  const given = file === undefined ? undefined : await readScript(file);
  load();
  const script = given ?? (live ? defaultLiveScript() : "");
  const advertisedHost = flags["advertised-host"] as string | undefined;

  const running = new Gateway();
  let ready;
  try {
    const options = { script, listen, advertisedHost, control, live, name, quiet };
    ready = await running.start({ ...options, seed: BigInt(seed), record: record !== undefined });
  } catch (error) {
    if (!/^\d+:\d+: /.test(messageOf(error))) throw error;
    console.error(`${name}:${messageOf(error)}`);
    return STATUS.usage;
  }
  const stopped = once(running, "stopped") as Promise<[Stopped]>;
  warnIfExposed("Kafka clients", listen);
  warnIfExposed("commands", control);
  // Install the handlers first, because the caller may send a signal as soon as it sees the ready line.
  for (const signal of ["SIGINT", "SIGTERM"]) process.once(signal, () => running.stop());
  const url = live ? await serveLive(running) : undefined;
  console.log(JSON.stringify({ ready: { ...ready, live: url } }));
  if (url && !quiet) console.error(`Watch the cluster at ${url}`);
  if (url && flags.open) openBrowser(url);
  if (file !== "-") running.control(process.stdin, process.stdout, () => flags["until-eof"] && running.stop());
  // The commands that are left on stdin still run after it closes, unless the parent process has died.
  if (flags["until-eof"]) setInterval(() => process.stdin.readableEnded && process.ppid !== PARENT && running.stop(), 100);

  const [{ json, text, good, save }] = await stopped;
  try {
    if (record !== undefined && save) writeFileSync(record, save);
  } catch (error) {
    throw new TerrariumError(`cannot write ${record}: ${messageOf(error)}`);
  }
  console.log(`{"stopped":${json}}`);
  if (!quiet) console.error(text);
  return good ? STATUS.good : STATUS.failed;
}

function warnIfExposed(what: string, { host }: Address): void {
  if (host.startsWith("127.") || host === "::1") return;
  const risk = "Anyone who can reach that address can connect without a password.";
  console.error(`WARNING: accepting ${what} on ${host}, not just from this machine. ${risk}`);
}

async function main([command, ...args]: string[]): Promise<number> {
  if ([undefined, "help"].includes(command) || [command, ...args].some((arg) => arg === "--help" || arg === "-h")) {
    process.stdout.write(HELP);
    return STATUS.good;
  }
  if (command === "--version" || command === "-V") {
    console.log(`kafka-terrarium ${VERSION}`);
    return STATUS.good;
  }
  if (command === "serve") return serve(args);
  if (command === "open") return open(args);
  if (command === "gateway") return gateway(args);
  if (NATIVE_COMMANDS.includes(command))
    throw new TerrariumError(`the npm package doesn't have \`${command}\`: ${NATIVE}`);
  throw new TerrariumError(`unknown command \`${command}\`: expected \`serve\`, \`open\`, or \`gateway\``);
}

function report(error: unknown): number {
  const isUsage = isUsageError(error);
  console.error(`kafka-terrarium: ${isUsage ? "" : "internal error: "}${messageOf(error)}`);
  return isUsage ? STATUS.usage : STATUS.internal;
}

// It's fine if nothing is reading the output.
process.stdout.on("error", () => {});
void main(process.argv.slice(2))
  .catch(report)
  // Open sockets and stdin would keep the process alive, so exit as soon as the output is written.
  .then((status) => process.stdout.write("", () => process.stderr.write("", () => process.exit(status))));
