// Finds the program `kr` for this machine. Program.java of the jar has the same rule.
'use strict';

const { existsSync, readFileSync } = require('node:fs');
const { join } = require('node:path');

/** @type {Record<string, string>} */
const NAMES = { x64: 'x86_64', arm64: 'aarch64', darwin: 'macos' };

const IS_WINDOWS = process.platform === 'win32';

/** @type {Record<string, string>} */
const GLIBC_LOADERS = { 'x86_64-linux': '/lib64/ld-linux-x86-64.so.2', 'aarch64-linux': '/lib/ld-linux-aarch64.so.1' };

/**
 * Returns true if glibc's loader is at this path. Alpine has no such file, or an imitation that cannot run all programs.
 * @param {string} loader
 */
function isGlibc(loader) {
  return existsSync(loader) && !/musl|gcompat/.test(readFileSync(loader, 'latin1'));
}

/**
 * Returns the platforms whose programs run on this machine. The static program is last, because it lacks Kerberos.
 * @returns {string[]}
 */
function usablePlatforms() {
  // Windows on Arm runs this program too.
  if (IS_WINDOWS) return ['x86_64-windows'];
  const platform = [process.arch, process.platform].map((name) => NAMES[name] ?? name).join('-');
  const loader = GLIBC_LOADERS[platform];
  if (!loader) return [platform];
  return isGlibc(loader) ? [platform, `${platform}-musl`] : [`${platform}-musl`];
}

/** @type {typeof import('kr-kafka').findProgram} */
function findProgram() {
  if (process.env.KR_BIN) return process.env.KR_BIN;
  const platforms = usablePlatforms();
  const path = platforms.map((platform) => join(__dirname, 'programs', platform, IS_WINDOWS ? 'kr.exe' : 'kr')).find(existsSync);
  if (!path) {
    throw new Error(`this package of kr-kafka has no program for ${platforms[0]}; install kr, and set KR_BIN to its path`);
  }
  return path;
}

module.exports = { findProgram, IS_WINDOWS };
