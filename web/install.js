// Installs the packages in package-lock.json, unless they are already installed:
//
//   node web/install.js
//
// Fails with npm's error output if they cannot be fetched.

import { execFileSync } from 'node:child_process';
import { statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { argv } from 'node:process';
import { fileURLToPath } from 'node:url';

export const here = dirname(fileURLToPath(import.meta.url));

function modified(name) {
  return statSync(join(here, name), { throwIfNoEntry: false })?.mtimeMs ?? 0;
}

/** Returns false if npm failed. */
export function install() {
  if (modified('node_modules/.package-lock.json') >= modified('package-lock.json')) return true;
  const options = ['--no-audit', '--no-fund', '--loglevel=error'];
  try {
    execFileSync('npm', ['ci', ...options], { cwd: here, stdio: ['ignore', 'ignore', 'pipe'] });
    return true;
  } catch (error) {
    process.stderr.write(error.stderr ?? `${error}\n`);
    return false;
  }
}

if (argv[1] === fileURLToPath(import.meta.url)) process.exit(install() ? 0 : 1);
