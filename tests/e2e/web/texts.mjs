// Unit tests for the key editor's validation, highlighting and diff. They need no browser.

import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';

const root = fileURLToPath(new URL('../../../web', import.meta.url));
const { createServer } = await import(`${root}/node_modules/vite/dist/node/index.js`);
const server = await createServer({
  root,
  appType: 'custom',
  logLevel: 'error',
  optimizeDeps: { noDiscovery: true },
  server: { middlewareMode: true, watch: null, ws: false },
});
const load = (name) => server.ssrLoadModule(`/src/pages/keys/${name}.ts`);
const { formatted, languageOf, piecesOf } = await load('language');
const { jsonMistake, mistakeIn } = await load('mistakes');
const { difference } = await server.ssrLoadModule('/src/parts/difference.ts');

const documents = [
  '{}',
  '[]',
  '[[],{}]',
  '{"a":{"b":[1,-2.5e-30,"x\\"]"],"c":null},"d":true}',
  ' [ 1 , "two" , { "three" : [ ] } ] ',
  '"text"',
  '12',
];
const isJson = (text) => {
  try {
    return JSON.parse(text) !== undefined;
  } catch {
    return false;
  }
};

// The validator agrees with JSON.parse on every single-character edit of each document.
for (const text of documents) {
  assert.equal(formatted(text), JSON.stringify(JSON.parse(text), null, 2));
  for (let at = 0; at <= text.length; ++at) {
    for (const letter of ['', ',', ':', '"', '}', ']', '0', '.', 'e', '\n', '\\']) {
      for (const rest of [at, at + 1]) {
        const changed = text.slice(0, at) + letter + text.slice(rest);
        assert.equal(jsonMistake(changed) === undefined, isJson(changed), changed);
      }
    }
  }
}
assert.equal(formatted('{"id":12345678901234567890}'), '{\n  "id": 12345678901234567890\n}');
assert.deepEqual(jsonMistake('{"a": 1 "b": 2}'), {
  at: 8,
  reason: 'mistake.next',
});

const yaml = 'a: 1\nb: !mine [x, y]\n';
assert.equal(await mistakeIn(yaml, 'yaml'), undefined);
assert.equal((await mistakeIn(`${yaml}c: [`, 'yaml')).at, yaml.length + 4);

for (const [key, text, language] of [
  ['app/config', '{"a": 1}', 'json'],
  ['app/config.json', '', 'json'],
  ['app/config.yml', '', 'yaml'],
  ['app/config', 'a: 1\n# why\nb:\n  - 2\n', 'yaml'],
  ['app/motd', 'Note: on Sunday\nwe are closed', 'text'],
  ['app/page', '{{ name }}', 'text'],
  ['app/settings', '[server]\nport = 1', 'text'],
]) {
  assert.equal(languageOf(key, text), language, text);
}
const colours = (text, language) =>
  piecesOf(text, language).map(({ kind, from, to }) => `${kind} ${text.slice(from, to)}`);
assert.deepEqual(colours('{"a": ["b", 1, null]}', 'json'), [
  'name "a"',
  'text "b"',
  'number 1',
  'word null',
]);
assert.deepEqual(colours("a: |\n  b: c\nd: 'e' # f", 'yaml'), [
  'name a',
  'word |',
  'text b: c',
  'name d',
  "text 'e'",
  'note # f',
]);

const marked = (before, after) =>
  difference(before.join('\n'), after.join('\n'))
    .map(({ text, only }) => (({ before: '-', after: '+' })[only] ?? ' ') + text)
    .join('');
assert.equal(marked(['a', 'b', 'c', 'd'], ['a', 'c', 'x', 'd']), ' a-b c+x d');
assert.equal(marked(['a', 'a'], ['a']), ' a-a');
assert.equal(marked([''], ['x']), '-+x');
await server.close();
