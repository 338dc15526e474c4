#!/usr/bin/env node
// Runs the program as `npx kr`, and passes signals on to it.
'use strict';

const { spawn } = require('node:child_process');
const { constants } = require('node:os');
const { isatty } = require('node:tty');
const { findProgram } = require('./program.js');

const child = spawn(findProgram(), process.argv.slice(2), { stdio: 'inherit' });
for (const signal of /** @type {const} */ (['SIGINT', 'SIGQUIT', 'SIGTERM', 'SIGHUP'])) {
  // A terminal sends the signals of its keys to both processes.
  const isSentToBoth = (signal === 'SIGINT' || signal === 'SIGQUIT') && [0, 1, 2].some(isatty);
  process.on(signal, () => isSentToBoth || child.kill(signal));
}
child.on('exit', (code, signal) => process.exit(signal ? 128 + constants.signals[signal] : code));
