// Turns the options of `startKafka` into a script. packages/python/kafka_terrarium/_options.py does the same for Python.

import { entries, flag, invalid, text, wholeNumber } from "./check";
import { TerrariumError } from "./error";

/** Kafka configs by name, such as `{ "min.insync.replicas": 2 }`. */
export type Config = Record<string, string | number | boolean>;

export interface TopicOptions {
  /** Default: the broker's `num.partitions`, which is 1. */
  partitions?: number;
  /** Default: 3, or the number of brokers if there are fewer. */
  replicationFactor?: number;
  config?: Config;
}

export interface KafkaOptions {
  /** The number of brokers. Default: 3. */
  brokers?: number;
  /** The number of KRaft controllers. Use 3 to test a controller failover. Default: 1, which starts faster. */
  controllers?: number;
  /** The topics to create, by name. */
  topics?: Record<string, TopicOptions>;
  /**
   * Configs for every broker. The defaults are Kafka's, except that `group.initial.rebalance.delay.ms` is 0.
   * With fewer than three brokers, internal topics have a replica on each broker and a min ISR of 1.
   */
  config?: Config;
  /** Whether to start a schema registry. Default: false. */
  schemaRegistry?: boolean;
  /** Whether to start a Kafka Connect worker, or how many. They're named `w1`, `w2`, and so on. Default: false. */
  connect?: boolean | number;
  /** Script commands to run last, before any client connects. The script can have its own `cluster` line. */
  script?: string;
  /** The simulation's random seed. Default: 1. */
  seed?: number;
  /** Whether to keep the clients' traffic in memory, so that the run can be saved as a recording. Default: true. */
  record?: boolean;
}

/** @internal */
export interface Setup {
  script: string;
  seed: number;
  record: boolean;
  /** The option that each line of the script came from. */
  origins: string[];
}

type Line = [origin: string, text: string];

const OPTIONS = ["brokers", "controllers", "topics", "config", "schemaRegistry", "connect", "script", "seed", "record"];

/** Kafka waits three seconds for more members before a new group's first rebalance, which would slow every test. */
const DEFAULT_CONFIG = { "group.initial.rebalance.delay.ms": 0 };

/** Kafka's default of three replicas needs three brokers. With fewer, each gets one, so coordinators can fail over. */
const REPLICATION_FACTORS = [
  "offsets.topic.replication.factor",
  "transaction.state.log.replication.factor",
  "share.coordinator.state.topic.replication.factor",
];

/** The lines that have to come first in a script, and any comments between them. */
const SETUP_LINE = /^\s*($|#|>|(cluster|broker|controller)(\s|$))/;

/** A line that adds a broker to a cluster of two. */
const THIRD_BROKER = /^\s*broker\s+(?![12]\b)\d/;

/** @internal Validates the options, and builds the script. */
export function setUp(options: KafkaOptions): Setup {
  entries("options", options, OPTIONS);
  const { brokers = 3, controllers = 1, topics = {}, config = {}, schemaRegistry = false, connect = false } = options;
  const { script = "", seed = 1, record = true } = options;
  const own = text("script", script).split(/\r?\n/);
  const end = own.findIndex((line, at) => !SETUP_LINE.test(line) && !own[at - 1]?.endsWith("\\"));
  const rest = own.map((line, at): Line => [`\`script\`, line ${at + 1}`, line]);
  const lines = rest.splice(0, end < 0 ? own.length : end);

  const cluster = /^\s*cluster(?:\s|$).*/m.exec(lines.map(([, line]) => line.replace(/\\$|$/, joiner)).join(""));
  const count = cluster
    ? Number(/--brokers[\s=]+(\d+)/.exec(cluster[0])?.[1] ?? 3)
    : wholeNumber("brokers", brokers, 1);
  const replicas = count < 3 ? Object.fromEntries(REPLICATION_FACTORS.map((name) => [name, count])) : {};
  if (!cluster) {
    const all = { ...DEFAULT_CONFIG, ...replicas, ...Object.fromEntries(entries("config", config)) };
    const nodes = `--brokers ${count} --controllers ${wholeNumber("controllers", controllers, 1)}`;
    lines.unshift(["cluster options", `cluster ${nodes}${settings("config", all, "--set")}`]);
  } else if ([options.brokers, options.controllers, options.config].some((option) => option !== undefined)) {
    throw new TerrariumError(
      "cannot use `brokers`, `controllers`, or `config` if the script has its own `cluster` line",
    );
  } else if (count === 2 && !lines.some(([, line]) => THIRD_BROKER.test(line))) {
    // These go first, so that the line's own settings override them.
    const first = lines.find(([, line]) => /^\s*cluster/.test(line));
    if (first) first[1] = first[1].replace("cluster", `cluster${settings("config", replicas, "--set")}`);
  }
  for (const [name, topic] of entries("topics", topics)) lines.push(createTopic(name, topic as TopicOptions, count));
  if (flag("schemaRegistry", schemaRegistry)) lines.push(["`schemaRegistry`", "registry"]);
  const workers = typeof connect === "boolean" ? Number(connect) : wholeNumber("connect", connect, 0, 100);
  for (let n = 1; n <= workers; n++) lines.push(["`connect`", `worker w${n}`]);
  // Skip the time that the services take to start, so that the first request doesn't have to wait.
  if (schemaRegistry || workers > 0) lines.push(["`schemaRegistry` or `connect`", "run 5s"]);
  lines.push(...rest);
  return {
    script: lines.map(([, line]) => `${line}\n`).join(""),
    origins: lines.map(([origin]) => origin),
    seed: wholeNumber("seed", seed, 0, Number.MAX_SAFE_INTEGER),
    record: flag("record", record),
  };
}

/** Joins a line to the next one if it ends with a backslash. */
const joiner = (ending: string): string => (ending ? " " : "\n");

function createTopic(name: string, topic: TopicOptions, brokers: number): Line {
  const path = `topics.${name}`;
  if (!/^[\w.-]{1,249}$/.test(name)) {
    throw invalid("topics", name, "topic names with up to 249 letters, digits, periods, underscores, and hyphens");
  }
  entries(path, topic, ["partitions", "replicationFactor", "config"]);
  const { partitions, replicationFactor = Math.min(3, brokers), config = {} } = topic;
  let line = `kafka-topics.sh --create --topic=${name}`;
  if (partitions !== undefined) line += ` --partitions ${wholeNumber(`${path}.partitions`, partitions, 1)}`;
  line += ` --replication-factor ${wholeNumber(`${path}.replicationFactor`, replicationFactor, 1, brokers)}`;
  line += settings(`${path}.config`, config, "--config");
  return [`\`${path}\``, line];
}

function settings(name: string, config: unknown, option: string): string {
  const words = entries(name, config).map(([key, value]) => {
    if (!/^[\w.-]+$/.test(key)) throw invalid(name, key, "config names such as 'retention.ms'");
    if (!["string", "number", "boolean"].includes(typeof value) || /[\r\n]/.test(`${value}`)) {
      throw invalid(`${name}.${key}`, value, "a number, a boolean, or one line of text");
    }
    return ` ${option} '${key}=${`${value}`.replaceAll("'", `'"'"'`)}'`;
  });
  return words.join("");
}

/** @internal Replaces the script position at the start of an error message with the option that caused it. */
export function explain({ origins }: Setup, message: string): string {
  const place = /^(?:script:)?(\d+):\d+: (?:the tool failed unexpectedly \(.*?\): )?/;
  return message.replace(place, (_, line) => `invalid ${origins[line - 1] ?? "`script`"}: `);
}
