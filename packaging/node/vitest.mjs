// The fixture for Vitest.
import { afterAll, afterEach, beforeAll, beforeEach } from 'vitest';
import { attach, HOOK_TIMEOUT_MS } from './hooks.js';

/** @type {typeof import('kr-kafka/vitest').useKafka} */
export function useKafka(options = {}) {
  const { cluster, endTest } = attach({ beforeAll, beforeEach }, options);
  afterEach(({ task }) => endTest(task.result?.state === 'fail'), HOOK_TIMEOUT_MS);
  afterAll(() => cluster.stop(), HOOK_TIMEOUT_MS);
  return cluster;
}
