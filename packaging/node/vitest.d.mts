import type { Kafka, Options } from './index.js';

/** Starts a cluster for the Vitest tests of this file or `describe` block. */
export function useKafka(options?: Options): Kafka;
