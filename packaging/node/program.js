// Finds the program `kr` for this machine.
'use strict';

const { existsSync } = require('node:fs');
const { join } = require('node:path');

/** @type {Record<string, string>} */
const NAMES = { x64: 'x86_64', arm64: 'aarch64', darwin: 'macos' };

/** @type {typeof import('kr-kafka').findProgram} */
function findProgram() {
  if (process.env.KR_BIN) return process.env.KR_BIN;
  const platform = [process.arch, process.platform].map((name) => NAMES[name] ?? name).join('-');
  const path = join(__dirname, 'programs', platform, 'kr');
  if (!existsSync(path)) {
    throw new Error(`this package of kr-kafka has no program for ${platform}; install kr, and set KR_BIN to its path`);
  }
  return path;
}

module.exports = { findProgram };
