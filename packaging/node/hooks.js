// Connects a cluster to the hooks of a test framework.
'use strict';

const { Cluster } = require('./kafka.js');

/** @import { Options } from 'kr-kafka' */
/** @typedef {(hook: () => unknown, timeout?: number) => void} Hook */

// Longer than `kr` waits for a cluster, so that its error is shown.
const HOOK_TIMEOUT_MS = 90_000;

/**
 * Registers the hooks that start a cluster and begin a test. Returns the cluster, and the hook that ends a test.
 *
 * @param {{ beforeAll: Hook, beforeEach: Hook }} hooks
 * @param {Options} options
 */
function attach({ beforeAll, beforeEach }, options) {
  const cluster = new Cluster();
  // Concurrent tests are reset together, after the last one.
  let running = 0;
  let startedAt = 0;
  if (!options.fresh) beforeAll(async () => void (await cluster.start(options)), HOOK_TIMEOUT_MS);
  beforeEach(async () => {
    if (running++ > 0) {
      if (options.fresh) throw new Error('concurrent tests cannot use the option fresh; call startKafka in each');
      return;
    }
    // The previous cluster stays until now, for the hooks that disconnect its clients.
    if (options.fresh) await cluster.stop().then(() => cluster.start(options));
    // Topics of a `beforeAll` hook stay for all tests.
    cluster.takeAdded();
    startedAt = Date.now();
  }, HOOK_TIMEOUT_MS);
  const endTest = async (/** @type {boolean} */ hasFailed) => {
    const printLog = () => cluster.logSince(startedAt).then((log) => console.error(`Kafka log:\n${log}`), () => {});
    if (hasFailed) await printLog();
    running = Math.max(running - 1, 0);
    if (running > 0) return;
    await cluster.reset().catch(async (error) => {
      if (!hasFailed) await printLog();
      throw error;
    });
  };
  return { cluster, endTest };
}

module.exports = { attach, HOOK_TIMEOUT_MS };
