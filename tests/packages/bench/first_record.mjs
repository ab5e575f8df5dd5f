// One round of startup.py in Node.js.

import { spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { startKafka } from "kafka-terrarium";
import { Kafka, logLevel, Partitioners } from "kafkajs";

/** Starts a program that prints its addresses once `orders` exists, and exits when its stdin closes. */
async function startOther([program, ...args]) {
  const child = spawn(program, args, { stdio: ["pipe", "pipe", "inherit"] });
  const [line] = await once(createInterface(child.stdout), "line");
  return { brokers: line.split(","), stop: () => child.stdin.end() };
}

const command = JSON.parse(process.env.CLUSTER);
const start = performance.now();
const kafka = await (command ? startOther(command) : startKafka({ brokers: 3, topics: { orders: { partitions: 3 } } }));
const client = new Kafka({ brokers: kafka.brokers, logLevel: logLevel.NOTHING });
const producer = client.producer({ createPartitioner: Partitioners.DefaultPartitioner });
await producer.connect();
await producer.send({ topic: "orders", acks: -1, messages: [{ value: "tea" }] });
console.log(`seconds: ${(performance.now() - start) / 1e3}`);
await producer.disconnect();
await kafka.stop();
