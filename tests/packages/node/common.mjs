// Helpers for the npm package's tests. `cargo xtask test --only packages` copies this directory into an empty project,
// and installs the package there.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { connect } from "node:net";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { startKafka } from "kafka-terrarium";
import { Kafka, logLevel, Partitioners } from "kafkajs";

export const COMMAND = "node_modules/.bin/kafka-terrarium";
export const IS_WINDOWS = process.platform === "win32";

/** Starts a cluster that stops when the test does. */
export async function cluster(t, options = { topics: { orders: { partitions: 3 } } }) {
  const kafka = await startKafka(options);
  t.after(() => kafka.stop());
  return kafka;
}

export const client = (brokers, clientId) => new Kafka({ brokers, clientId, logLevel: logLevel.NOTHING });

/** Returns a connected KafkaJS producer that disconnects when the test ends. */
export async function producer(t, brokers) {
  const producer = client(brokers).producer({ createPartitioner: Partitioners.DefaultPartitioner });
  t.after(() => producer.disconnect());
  await producer.connect();
  return producer;
}

/** Starts a program that is killed when the test ends. `line()` returns its next line of output. */
export function start(t, program, args) {
  // On Windows, npm's launcher needs a shell, and killing the shell would leave the program running.
  if (IS_WINDOWS && program === COMMAND) return start(t, "node", ["node_modules/kafka-terrarium/cli.cjs", ...args]);
  const child = spawn(program, args);
  t.after(() => child.kill("SIGKILL"));
  let stderr = "";
  child.stderr.on("data", (chunk) => (stderr += chunk));
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  const closed = once(child, "close");
  return {
    child,
    line: async () => (await lines.next()).value ?? Promise.reject(new Error(`no more output: ${stderr}`)),
    exited: async () => ({ status: (await closed)[0], stderr }),
  };
}

/** Starts `kafka-terrarium gateway` on free ports, and reads its ready line. */
export async function gateway(t, ...args) {
  const running = start(t, COMMAND, ["gateway", "--listen", "127.0.0.1:0", "--until-eof", ...args]);
  return { ...running, ready: JSON.parse(await running.line()).ready };
}

export const portOf = (address) => Number(address.split(":").at(-1));

/** Returns whether a loopback address accepts connections. */
export async function accepts(address) {
  const socket = connect(portOf(address), "127.0.0.1");
  try {
    await once(socket, "connect");
    return true;
  } catch (error) {
    // A listener that closes in the middle of the handshake resets the connection.
    if (["ECONNREFUSED", "ECONNRESET"].includes(error.code)) return false;
    throw error;
  } finally {
    socket.destroy();
  }
}

/** Waits until `check` returns something truthy, and returns that. */
export async function eventually(check) {
  for (let attempt = 0; attempt < 1_200; attempt++) {
    const result = await check();
    if (result) return result;
    await sleep(50);
  }
  throw new Error(`timed out waiting for ${check}`);
}

/** Returns a seeded function that picks a whole number below its argument. */
export function random(seed) {
  return (limit) => (seed = (seed * 48_271) % 2_147_483_647) % limit;
}
