// The programs that the lab offers. Their sources are the files in `examples/`.

/** By file name without its ending; `build.mjs` fills it in. */
declare const EXAMPLE_SOURCES: Record<string, string>;

export interface Example {
  /** Its name in the address: `?lab=graceful`. */
  id: string;
  title: string;
  /** Each gets a tab. The first is shown. */
  programs: string[];
}

export const EXAMPLES: Example[] = [
  { id: "quickstart", title: "Quickstart: write and read", programs: ["quickstart"] },
  { id: "graceful", title: "Producer and consumer with graceful shutdown", programs: ["store", "shipping"] },
  { id: "transactions", title: "Consume, transform, produce", programs: ["store", "invoicing"] },
  { id: "avro", title: "Avro with a schema registry", programs: ["avro"] },
  { id: "typescript", title: "TypeScript", programs: ["typed"] },
];

export const exampleSource = (name: string): string | undefined => EXAMPLE_SOURCES[name];

/** Three brokers and nothing else. Kafka's own topics have few partitions, so that they are ready soon. */
export const EMPTY_CLUSTER = `> # Code lab
cluster --brokers 3 --controllers combined --network teaching --set default.replication.factor=3 \\
  --set offsets.topic.num.partitions=3 --set transaction.state.log.num.partitions=3
`;

export const NEW_PROGRAM = `const { Kafka } = require('kafkajs')

const kafka = new Kafka({ clientId: 'my-app', brokers: ['localhost:9092'] })
`;
