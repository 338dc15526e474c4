// A cluster of `kr dev fixture`, independent of a test framework.
'use strict';

const { execFileSync, spawn } = require('node:child_process');
const { randomUUID } = require('node:crypto');
const { readFileSync } = require('node:fs');
const { performance } = require('node:perf_hooks');
const { findProgram, IS_WINDOWS } = require('./program.js');

/** @import { Kafka, KafkaJsConfig, Options } from 'kr-kafka' */
/** @import { ChildProcessWithoutNullStreams } from 'node:child_process' */
/** @import { Socket } from 'node:net' */

/**
 * @typedef {object} Description Line that `kr dev fixture start` prints.
 * @property {string} bootstrap_servers
 * @property {string | null} schema_registry_url
 * @property {{ librdkafka: Record<string, string> }} client_properties
 * @property {Record<string, string>} variables
 * @property {Record<string, string>} kr_variables
 */

// Number of lines of the cluster's log that `log` returns.
const LOG_LINES = 100;

// Tests may replace the clock.
const realNow = () => Math.floor(performance.timeOrigin + performance.now());

const OPTIONS = ['file', 'nodes', 'settings', 'secure', 'schemaRegistry', 'snapshot', 'topics', 'fresh', 'args'];

/** @implements {Kafka} */
class Cluster {
  /** @type {ChildProcessWithoutNullStreams | undefined} */
  #process;
  /** @type {Description | undefined} */
  #started;
  /** @type {Set<string>} Options of `kr dev fixture reset` that remove what was added. */
  #added = new Set();

  /** @param {Options} options */
  async start(options) {
    // On Windows, Node.js would kill an attached child at its own end, before the cluster is deleted.
    const child = spawn(findProgram(), ['dev', 'fixture', 'start', ...toArguments(options)], { detached: IS_WINDOWS });
    this.#process = child;
    let [line, messages] = ['', ''];
    child.stderr.setEncoding('utf8').on('data', (text) => (messages += text));
    await new Promise((resolve, reject) => {
      child.stdout.setEncoding('utf8').on('data', (text) => (line += text).endsWith('\n') && resolve(undefined));
      child.on('error', reject);
      child.on('close', () => reject(new Error(`the cluster did not start\n${messages.trim()}`)));
    });
    if (messages.includes('warning: ')) console.warn(messages.trim());
    this.#started = JSON.parse(line);
    // The cluster must not keep this process alive.
    for (const handle of [child, child.stdin, child.stdout, child.stderr]) /** @type {Socket} */ (handle).unref();
    await this.#loadGroupCoordinators();
    return this;
  }

  /** KafkaJS logs an error if its first group has to wait for `__consumer_offsets`. Settings may rule that topic out. */
  async #loadGroupCoordinators() {
    for (const command of ['offset list --group=kr-kafka', 'group list']) {
      await this.#run([...toWords(command), '--timeout=10s']).catch(() => {});
    }
  }

  async stop() {
    const child = this.#process;
    if (!child?.pid || child.exitCode !== null || child.signalCode !== null) return;
    // The cluster ends with its input. On Windows, a signal would skip its clean-up.
    child.stdin.destroy();
    child.ref();
    await new Promise((resolve) => child.on('exit', resolve));
  }

  get bootstrapServers() {
    return this.#description.bootstrap_servers;
  }

  get schemaRegistryUrl() {
    return this.#description.schema_registry_url;
  }

  get env() {
    return { ...this.#description.variables };
  }

  /** @type {Kafka['config']} */
  config(user) {
    if (user === undefined) return { ...this.#description.client_properties.librdkafka };
    const words = ['dev', 'env', `--user=${user}`, '--output=jsonl'];
    const line = execFileSync(findProgram(), words, { env: this.#krEnv, encoding: 'utf8', stdio: 'pipe', windowsHide: true });
    return JSON.parse(line).client_properties.librdkafka;
  }

  /** @type {Kafka['kafkaJsConfig']} */
  kafkaJsConfig(user) {
    const config = this.config(user);
    const read = (/** @type {string} */ name) => config[name] && readFileSync(config[name], 'utf8');
    const [ca, cert, key] = ['ssl.ca.location', 'ssl.certificate.location', 'ssl.key.location'].map(read);
    return {
      brokers: this.bootstrapServers.split(','),
      ...(ca && { ssl: { ca: [ca], ...(cert && { cert, key }) } }),
      ...(config['sasl.mechanism'] && { sasl: kafkaJsLogin(config) }),
    };
  }

  /** @param {any[]} given An optional name, the number of partitions, and the configs. */
  async topic(...given) {
    const hasName = typeof given[0] === 'string' && !/^\d+$/.test(given[0]);
    const [name, partitions = 1, configs = {}] = hasName ? given : [`test-${randomUUID()}`, ...given];
    if (hasName) await this.#run(['dev', 'fixture', 'reset', `--topic=${name}`]);
    await this.#run(['topic', 'create', name, `--partitions=${partitions}`, ...pairs('--config-entry', configs)]);
    this.#added.add(`--restore=${name}`);
    return name;
  }

  /** @type {Kafka['fault']} */
  async fault(options) {
    const rule = (await this.#run(['dev', 'fault', 'add', ...toWords(options), '--output=name'])).trim();
    this.#added.add(`--rule=${rule}`);
    return rule;
  }

  /** @type {Kafka['kr']} */
  kr(command, input) {
    const words = toWords(command);
    if (words[0] === 'dev' && !this.#added.has('--heal')) this.#added.add('--heal').add(`--since-ms=${realNow()}`);
    return this.#run(words, input);
  }

  log() {
    return this.#run(['dev', 'logs', `--tail=${LOG_LINES}`]);
  }

  /** Returns the log and the refused requests since a time. */
  logSince(/** @type {number} */ millis) {
    return this.#run(['dev', 'fixture', 'log', `--since-ms=${millis}`]);
  }

  async reset() {
    const options = this.takeAdded();
    if (options.length > 0) await this.#run(['dev', 'fixture', 'reset', ...options]);
  }

  /** Returns what was added so far, which `reset` then leaves alone. */
  takeAdded() {
    const added = [...this.#added];
    this.#added.clear();
    return added;
  }

  get #description() {
    if (this.#started) return this.#started;
    throw new Error('the cluster has not started; use it inside a test or a hook such as beforeEach');
  }

  get #krEnv() {
    return { ...process.env, ...this.#description.kr_variables };
  }

  /**
   * @param {string[]} words
   * @returns {Promise<string>}
   */
  #run(words, input = '') {
    return new Promise((resolve, reject) => {
      const child = spawn(findProgram(), words, { env: this.#krEnv, windowsHide: true });
      let [output, messages] = ['', ''];
      child.stdout.setEncoding('utf8').on('data', (text) => (output += text));
      child.stderr.setEncoding('utf8').on('data', (text) => (messages += text));
      // A command that fails may not read its input.
      child.stdin.on('error', () => {}).end(input);
      child.on('error', reject);
      child.on('close', (code) => {
        if (code === 0) resolve(output);
        else reject(new Error(`kr ${words.join(' ')}\n${messages.trim()}`));
      });
    });
  }
}

/**
 * @param {Record<string, string>} config Properties of librdkafka.
 * @returns {KafkaJsConfig['sasl']}
 */
function kafkaJsLogin(config) {
  if (config['sasl.mechanism'] !== 'OAUTHBEARER') {
    const mechanism = /** @type {'plain' | 'scram-sha-512'} */ (config['sasl.mechanism'].toLowerCase());
    return { mechanism, username: config['sasl.username'], password: config['sasl.password'] };
  }
  const client = `${config['sasl.oauthbearer.client.id']}:${config['sasl.oauthbearer.client.secret']}`;
  const oauthBearerProvider = async () => {
    const response = await fetch(config['sasl.oauthbearer.token.endpoint.url'], {
      method: 'POST',
      headers: { authorization: `Basic ${btoa(client)}` },
      body: new URLSearchParams({ grant_type: 'client_credentials' }),
    });
    if (!response.ok) throw new Error(`cannot get a token: ${await response.text()}`);
    return { value: /** @type {{ access_token: string }} */ (await response.json()).access_token };
  };
  return { mechanism: 'oauthbearer', oauthBearerProvider };
}

/** @param {string | string[]} command */
function toWords(command) {
  return typeof command === 'string' ? command.trim().split(/\s+/) : command;
}

/**
 * @param {string} option
 * @param {Record<string, unknown>} values
 */
function pairs(option, values) {
  return Object.entries(values).map(([key, value]) => `${option}=${key}=${value}`);
}

/** @param {Options} options */
function toArguments(options) {
  const unknown = Object.keys(options).find((name) => !OPTIONS.includes(name));
  if (unknown) throw new TypeError(`unknown option ${unknown}; use ${OPTIONS.join(', ')}`);
  const { file, nodes, secure, snapshot, schemaRegistry, fresh, settings = {}, topics = [], args = [] } = options;
  const given = Object.entries({ file, nodes, secure, snapshot }).filter(([, value]) => value !== undefined);
  return [
    ...given.map(([name, value]) => `--${name}=${value}`),
    ...(schemaRegistry ? ['--schema-registry'] : []),
    ...(fresh ? ['--fresh'] : []),
    ...pairs('--set', settings),
    ...topics.map((topic) => `--topic=${topic}`),
    ...args,
  ];
}

module.exports = { Cluster };
