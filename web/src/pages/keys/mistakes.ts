// Finds syntax errors in JSON and YAML.

import type { TextName } from '../../texts/text.svelte';
import type { Language } from './language';

export interface Mistake {
  /** Offset of the first invalid character. */
  at: number;
  /** A translation key, or the YAML parser's own message. */
  reason: TextName | { said: string };
}

/** The JSON parser's states, each with the error message for an unexpected token. */
const wanted = {
  value: 'mistake.value',
  name: 'mistake.name',
  colon: 'mistake.colon',
  next: 'mistake.next',
  end: 'mistake.end',
} as const;
type Wanted = keyof typeof wanted;

const blank = /[ \t\r\n]*/y;
const string = /"(?:[^"\\\0-\x1f]|\\(?:["\\/bfnrt]|u[\da-fA-F]{4}))*"/y;
const literal = /(?:true|false|null|-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?)(?![\w.+-])/y;

/** Returns the end offset of the match at `at`, or `at` if there is no match. */
function skip(text: string, at: number, what: RegExp): number {
  what.lastIndex = at;
  return what.test(text) ? what.lastIndex : at;
}

export function jsonMistake(text: string): Mistake | undefined {
  const open: string[] = [];
  let state: Wanted = 'value';
  let hasBegun = false; // True right after an opening bracket, where a closing one is valid.
  let at = skip(text, 0, blank);
  while (at < text.length) {
    const mark = text[at] ?? '';
    const afterString = skip(text, at, string);
    const afterValue = Math.max(afterString, skip(text, at, literal));
    const closes = mark === (open.at(-1) === '{' ? '}' : ']') && open.length > 0;
    let after = at + 1;
    const began: boolean = hasBegun;
    hasBegun = false;
    if (closes && (state === 'next' || began)) {
      open.pop();
      state = open.length > 0 ? 'next' : 'end';
    } else if (state === 'value' && (mark === '{' || mark === '[')) {
      open.push(mark);
      state = mark === '{' ? 'name' : 'value';
      hasBegun = true;
    } else if (state === 'value' && afterValue > at) {
      after = afterValue;
      state = open.length > 0 ? 'next' : 'end';
    } else if (state === 'name' && afterString > at) {
      after = afterString;
      state = 'colon';
    } else if (state === 'colon' && mark === ':') {
      state = 'value';
    } else if (state === 'next' && mark === ',') {
      state = open.at(-1) === '{' ? 'name' : 'value';
    } else {
      return { at, reason: wanted[state] };
    }
    at = skip(text, after, blank);
  }
  return state === 'end' ? undefined : { at, reason: wanted[state] };
}

async function yamlMistake(text: string): Promise<Mistake | undefined> {
  // The YAML parser is large, so it is loaded on demand.
  const { DEFAULT_SCHEMA, loadAll, Type, YAMLException } = await import('js-yaml');
  const kinds = ['scalar', 'sequence', 'mapping'] as const;
  // Accept any custom tag: its meaning is up to the application.
  const schema = DEFAULT_SCHEMA.extend(kinds.map((kind) => new Type('!', { kind, multi: true })));
  try {
    loadAll(text, () => undefined, { schema });
    return undefined;
  } catch (error) {
    if (!(error instanceof YAMLException)) throw error;
    return { at: Math.min(error.mark?.position ?? 0, text.length), reason: { said: error.reason } };
  }
}

export async function mistakeIn(text: string, language: Language): Promise<Mistake | undefined> {
  if (text.trim() === '' || language === 'text') return undefined;
  if (language === 'json') return jsonMistake(text);
  return yamlMistake(text);
}
