// The fixture for Jest, and clusters without a test framework.
'use strict';

const { attach, HOOK_TIMEOUT_MS } = require('./hooks.js');
const { Cluster } = require('./kafka.js');
const { findProgram } = require('./program.js');

/** @type {any} */
const globals = globalThis;
/** @type {any} An object that all test files of a worker share. Jest gives each its own globals and modules. */
const worker = require('node:child_process');
/** @type {InstanceType<typeof Cluster>[]} Clusters whose tests have ended. */
const retired = (worker[Symbol.for('kr-kafka.retired')] ??= []);

/** Returns true if the running test has failed. Jest does not tell its hooks, so this reads the state of its runner. */
function hasFailed() {
  const state = Object.getOwnPropertySymbols(globals).find((key) => key.description === 'JEST_STATE_SYMBOL');
  return state !== undefined && globals[state].currentlyRunningTest?.errors.length > 0;
}

/** @type {typeof import('kr-kafka').useKafka} */
function useKafka(options = {}) {
  if (!globals.beforeAll || globals.__vitest_worker__) {
    throw new Error("useKafka needs the globals of Jest; use 'kr-kafka/vitest' in Vitest, and startKafka elsewhere");
  }
  const { cluster, endTest } = attach(globals, options);
  globals.afterEach(() => endTest(hasFailed()), HOOK_TIMEOUT_MS);
  // Jest runs this hook before those that disconnect clients. So the cluster stays until the next one starts, or the
  // worker ends.
  globals.afterAll(() => void retired.push(cluster));
  globals.beforeAll(() => Promise.all(retired.splice(0).map((old) => old.stop())), HOOK_TIMEOUT_MS);
  return cluster;
}

/** @type {typeof import('kr-kafka').startKafka} */
function startKafka(options = {}) {
  return new Cluster().start(options);
}

module.exports = { findProgram, startKafka, useKafka };
