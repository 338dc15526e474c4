/** Options of a cluster, as in `kr dev up`. */
export interface Options {
  /** Path of a cluster file. The other options override its section `dev`. */
  file?: string;
  /** Number of brokers. The default is 3. */
  nodes?: number;
  /** Properties of the brokers. */
  settings?: Record<string, string | number | boolean>;
  secure?: 'tls' | 'mtls' | 'plain' | 'scram' | 'oauth';
  schemaRegistry?: boolean;
  /** Name of a snapshot of `kr dev snapshot save`. */
  snapshot?: string;
  /** Topics to create, as `NAME[:PARTITIONS[:REPLICAS]]`. */
  topics?: string[];
  /** True to give each test a new cluster, without the topics, groups and other data of earlier tests. */
  fresh?: boolean;
  /** Other options of `kr dev fixture start`. */
  args?: string[];
}

type Credentials<Mechanism> = { mechanism: Mechanism; username: string; password: string };

/** Options for `new Kafka()` of KafkaJS. */
export interface KafkaJsConfig {
  brokers: string[];
  ssl?: { ca: string[]; cert?: string; key?: string };
  sasl?:
    | Credentials<'plain'>
    | Credentials<'scram-sha-512'>
    | { mechanism: 'oauthbearer'; oauthBearerProvider: () => Promise<{ value: string }> };
}

/** A running cluster. */
export interface Kafka {
  readonly bootstrapServers: string;
  readonly schemaRegistryUrl: string | null;
  /** Variables for an application under test, such as `KAFKA_BOOTSTRAP_SERVERS`. */
  readonly env: Record<string, string>;
  /** Returns the properties of librdkafka, for node-rdkafka and Confluent's client. */
  config(user?: string): Record<string, string>;
  /** Returns the options of KafkaJS. */
  kafkaJsConfig(user?: string): KafkaJsConfig;
  /** Creates a topic with a new name, and returns the name. It is deleted after the test. */
  topic(partitions?: number, configs?: Record<string, string | number | boolean>): Promise<string>;
  /** Creates an empty topic with this name. It replaces an existing one. After the test, it is deleted, or as the options declare it. */
  topic(name: string, partitions?: number, configs?: Record<string, string | number | boolean>): Promise<string>;
  /** Adds a rule with the options of `kr dev fault add`, and returns its id. The test fails if it never fires. */
  fault(options: string | string[]): Promise<string>;
  /** Runs `kr` on the cluster, and returns its output. A string is split at blanks. */
  kr(command: string | string[], input?: string): Promise<string>;
  /** Returns the end of the cluster's log. */
  log(): Promise<string>;
  /** Removes the topics and faults that were added. Rejects if a fault rule has never fired. */
  reset(): Promise<void>;
  /** Deletes the cluster. That also happens when this process ends. */
  stop(): Promise<void>;
}

/** Starts a cluster for the Jest tests of this file or `describe` block. For Vitest, import it from `kr-kafka/vitest`. */
export function useKafka(options?: Options): Kafka;

/** Starts a cluster without a test framework. */
export function startKafka(options?: Options): Promise<Kafka>;

/** Returns the path in the variable `KR_BIN`, or that of the program in this package. */
export function findProgram(): string;
