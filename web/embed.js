// Builds the web UI and embeds it, compressed, in a C++ file (see api/ui/routes.h):
//
//   node web/embed.js FILES.cc [--required]
//
// If npm cannot fetch the packages, this prints a warning and the binary is built without the UI.
// With --required, it fails instead.

import { mkdirSync, readFileSync, readdirSync, writeFileSync } from 'node:fs';
import { dirname, extname, join } from 'node:path';
import { gzipSync } from 'node:zlib';
import { here, install } from './install.js';

const output = process.argv[2];
const required = process.argv.includes('--required');
const types = {
  '.css': 'text/css; charset=utf-8',
  '.html': 'text/html; charset=utf-8',
  '.js': 'text/javascript; charset=utf-8',
  '.svg': 'image/svg+xml',
};

async function built() {
  const { build } = await import('vite');
  const folder = join(dirname(output), 'web');
  await build({ root: here, logLevel: 'warn', build: { outDir: folder, emptyOutDir: true } });
  const names = readdirSync(folder, { recursive: true }).sort();
  return names
    .filter((name) => extname(name) !== '')
    .map((name) => ({ name, bytes: readFileSync(join(folder, name)) }));
}

function literal(bytes) {
  const lines = [];
  for (let at = 0; at < bytes.length; at += 24) lines.push(bytes.subarray(at, at + 24).join());
  return lines.join(',\n');
}

function source(files) {
  const arrays = [];
  const rows = [];
  files.forEach(({ name, bytes }, number) => {
    const small = gzipSync(bytes, { level: 9 });
    arrays.push(`constexpr unsigned char bytes_${number}[] = {\n${literal(small)}};\n`);
    const text = `text(bytes_${number}, sizeof(bytes_${number}))`;
    rows.push(`    {"${name}", "${types[extname(name)]}", ${text}, ${bytes.length}},\n`);
  });
  const table = `
std::string_view text(const unsigned char* bytes, std::size_t size) {
  return {reinterpret_cast<const char*>(bytes), size};
}
`;
  const some = files.length > 0;
  const list = some ? `  static const UiFile files[] = {\n${rows.join('')}  };\n` : '';
  return `// Written by web/embed.js.
#include "api/ui/routes.h"

namespace conclave::api {
${some ? `namespace {\n${arrays.join('')}${table}}  // namespace\n` : ''}
std::span<const UiFile> ui_files() {
${list}  return ${some ? 'files' : '{}'};
}

}  // namespace conclave::api
`;
}

const there = install();
if (!there && required) {
  console.error('The web interface cannot be built: npm could not install its packages.');
  process.exit(1);
}
if (!there) {
  console.error(
    'Building without the web interface: npm could not install its packages.\n' +
      `To try again, remove ${output} and build again.`,
  );
}
mkdirSync(dirname(output), { recursive: true });
writeFileSync(output, source(there ? await built() : []));
