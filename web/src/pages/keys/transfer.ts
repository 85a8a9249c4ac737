// Key import and export, in the format of `conclave kv export`.

import { ask, parseJson, pathOf, write } from '../../api/client';
import type { KeyEntry } from '../../api/types';

export interface ExportedKey {
  key: string;
  /** A 64-bit integer, as a string. */
  flags: string;
  /** Base64-encoded. */
  value: string;
}

/** Limits per transaction. The server rejects larger transactions. */
const operationsMax = 64;
const charactersMax = 300_000;

/** Builds the JSON by hand, because 64-bit flags do not fit in a JavaScript number. */
function json(key: string, flags: string, value: string, names: [string, string, string]): string {
  const [keyName, flagsName, valueName] = names;
  const text = JSON.stringify;
  return `{"${keyName}":${text(key)},"${flagsName}":${flags},"${valueName}":${text(value)}}`;
}

export async function exported(prefix: string): Promise<string> {
  const query = { recurse: '' };
  const { data } = await ask<KeyEntry[] | null>(`/v1/kv/${pathOf(prefix)}`, { query });
  const rows = (data ?? []).map((entry) =>
    json(entry.Key, entry.Flags, entry.Value ?? '', ['key', 'flags', 'value']),
  );
  return `[\n${rows.join(',\n')}\n]\n`;
}

/** Parses an export file. Returns undefined if the text is not a valid export. */
export function readExport(text: string): ExportedKey[] | undefined {
  try {
    const rows = parseJson(text);
    if (!Array.isArray(rows)) return undefined;
    const keys = rows.map((row) => ({
      key: String(row.key),
      flags: String(row.flags ?? 0),
      value: String(row.value ?? ''),
    }));
    const isGood = keys.every(({ key, flags }, at) => rows[at].key && key && /^\d+$/.test(flags));
    return isGood ? keys : undefined;
  } catch {
    return undefined;
  }
}

export async function importKeys(keys: ExportedKey[]): Promise<void> {
  let operations: string[] = [];
  let letters = 0;
  const send = async () => {
    if (operations.length > 0) await write('PUT', '/v1/txn', { body: `[${operations.join()}]` });
    operations = [];
    letters = 0;
  };
  for (const { key, flags, value } of keys) {
    const isFull = operations.length >= operationsMax || letters + value.length > charactersMax;
    if (isFull) await send();
    const fields = json(key, flags, value, ['Key', 'Flags', 'Value']);
    operations.push(`{"KV":{"Verb":"set",${fields.slice(1)}}`);
    letters += value.length;
  }
  await send();
}
