// `avro.js`: libraries that are added to the realm only for a program that names them.
import type { Lab } from "./main.ts";

const { modules } = (globalThis as unknown as { lab: Lab }).lab;

// Left to itself, the registry's HTTP client takes Node's `http`, which the lab does not have.
require("mappersmith").configs.gateway = require("mappersmith/gateway/fetch").Fetch;
modules.set("avsc", require("avsc"));
modules.set("@kafkajs/confluent-schema-registry", require("@kafkajs/confluent-schema-registry"));
