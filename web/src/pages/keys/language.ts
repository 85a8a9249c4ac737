// Language detection, syntax highlighting and formatting for values.

export const languages = ['text', 'json', 'yaml'] as const;
export type Language = (typeof languages)[number];

export const kinds = ['name', 'text', 'number', 'word', 'note'] as const;
/** Token kinds. `word` is a keyword and `note` is a comment. */
export type Kind = (typeof kinds)[number];
export interface Piece {
  kind: Kind;
  from: number;
  to: number;
}

function isLikeYaml(text: string): boolean {
  const lines = text.split('\n').filter((line) => /^[^\s#]/.test(line));
  const isKnown = (line: string) => /^(---|- |[\w./-]+:(\s|$))/.test(line);
  return lines.length > 0 && text.includes('\n') && lines.every(isKnown);
}

/** Detects the language from the key's extension, or else from the start of the text. */
export function languageOf(key: string, text: string): Language {
  if (/\.json$/i.test(key)) return 'json';
  if (/\.ya?ml$/i.test(key)) return 'yaml';
  if (/^\s*(\{\s*["}]|\[\s*[[{"\d\]-])/.test(text)) return 'json';
  return isLikeYaml(text) ? 'yaml' : 'text';
}

type Pattern = [Kind, RegExp];

const json: Pattern[] = [
  ['name', /"(?:\\.|[^"\\])*"(?=\s*:)/],
  ['text', /"(?:\\.|[^"\\])*"?/],
  ['number', /-?\b\d[\d.eE+-]*/],
  ['word', /\b(?:true|false|null)\b/],
];
const value = String.raw`(?<=(?:^|[:\-,]\s|[[{])\s*)`;
const end = String.raw`(?=\s*(?:$|\s#|[,}\]]))`;
const yaml: Pattern[] = [
  ['note', /(?<=^|\s)#.*/],
  [
    'name',
    /(?<=^[\s-]*|[{,]\s*)(?:"(?:\\.|[^"\\])*"|'[^']*'|[^\s"'#{}[\],-][^#{}[\],]*?)(?=:(?:\s|$))/,
  ],
  ['text', /"(?:\\.|[^"\\])*"?|(?<=\s|^|[[{,])'[^']*'?/],
  ['number', new RegExp(String.raw`${value}[-+]?\.?\d[\d.eE+_-]*${end}`)],
  ['word', new RegExp(`${value}(?:true|false|null|yes|no|on|off|~)${end}`, 'i')],
  ['word', /(?<=\s)(?:[&*!][\w!/.-]+|[|>][-+\d]*(?=\s*$))|^---|^\.\.\./],
];

function reader(patterns: Pattern[]): (text: string, at: number, found: Piece[]) => void {
  const all = new RegExp(patterns.map(([, one]) => `(${one.source})`).join('|'), 'gi');
  return (text, at, found) => {
    for (const match of text.matchAll(all)) {
      const kind = patterns[match.slice(1).findIndex((one) => one !== undefined)]?.[0] ?? 'text';
      found.push({ kind, from: at + match.index, to: at + match.index + match[0].length });
    }
  };
}
const readJson = reader(json);
const readYaml = reader(yaml);

/** Returns the tokens to highlight, in source order. */
export function piecesOf(text: string, language: Language): Piece[] {
  const found: Piece[] = [];
  if (language === 'json') readJson(text, 0, found);
  if (language !== 'yaml') return found;
  let at = 0;
  /** Indentation of the line that opened the current block scalar, or -1 outside one. */
  let block = -1;
  for (const line of text.split('\n')) {
    const indent = line.search(/\S/);
    if (block >= 0 && (indent < 0 || indent > block)) {
      if (indent >= 0) found.push({ kind: 'text', from: at + indent, to: at + line.length });
    } else {
      readYaml(line, at, found);
      block = /(^|[\s:])[|>][-+\d]*\s*(\s#.*)?$/.test(line) ? indent : -1;
    }
    at += line.length + 1;
  }
  return found;
}

/** Pretty-prints JSON with one field per line. Numbers are copied verbatim, because JavaScript
 * cannot represent all of them exactly. */
export function formatted(text: string): string {
  const tokens = text.match(/"(?:\\.|[^"\\])*"|[{}[\],:]|[^\s{}[\],:"]+/g) ?? [];
  let depth = 0;
  let result = '';
  const line = () => `\n${'  '.repeat(depth)}`;
  tokens.forEach((token, place) => {
    const isEmpty = (end: number) => /^(\{\}|\[\])$/.test(`${tokens[end - 1]}${tokens[end]}`);
    if (token === '}' || token === ']') {
      --depth;
      if (!isEmpty(place)) result += line();
    }
    result += token;
    if (token === '{' || token === '[') {
      ++depth;
      if (!isEmpty(place + 1)) result += line();
    } else if (token === ',') {
      result += line();
    } else if (token === ':') {
      result += ' ';
    }
  });
  return result;
}
