#!/usr/bin/env node
// Runs the program as `npx kr`, and passes signals on to it.
'use strict';

const { spawn } = require('node:child_process');
const { constants } = require('node:os');
const { isatty } = require('node:tty');
const { findProgram, IS_WINDOWS } = require('./program.js');

/**
 * @param {string} message
 * @returns {never}
 */
function fail(message) {
  console.error(`error: ${message}`);
  process.exit(1);
}

let program = '';
try {
  program = findProgram();
} catch (error) {
  fail(/** @type {Error} */ (error).message);
}

const child = spawn(program, process.argv.slice(2), { stdio: 'inherit' });
child.on('error', (error) => fail(`cannot run ${program}: ${error.message}; set KR_BIN to the path of a kr for this machine`));
for (const signal of /** @type {const} */ (['SIGINT', 'SIGQUIT', 'SIGTERM', 'SIGHUP'])) {
  // A terminal sends the signals of its keys to both processes. Windows has no others.
  const isSentToBoth = IS_WINDOWS || ((signal === 'SIGINT' || signal === 'SIGQUIT') && [0, 1, 2].some(isatty));
  process.on(signal, () => isSentToBoth || child.kill(signal));
}
child.on('exit', (code, signal) => process.exit(signal ? 128 + constants.signals[signal] : code));
