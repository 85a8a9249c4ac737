// Localised texts, numbers and times. Each language is a JSON file with placeholders in {braces}.
// Plurals use two keys: "keys.one" for one key, "keys.other" for any other count.

import { store, stored } from '../state/stored';
import en from './en.json';

export type TextName = keyof typeof en;
export type Texts = Record<TextName, string>;
/** The base name of a plural pair, such as "keys" for "keys.one" and "keys.other". */
export type Counted = TextName extends infer Name
  ? Name extends `${infer Thing}.one`
    ? Thing
    : never
  : never;

export const languages = { en: 'English', zh: '中文' } as const;
export type Language = keyof typeof languages;

function preferred(): Language {
  const given = stored('local', 'language') ?? navigator.language;
  return given.startsWith('zh') ? 'zh' : 'en';
}

class Words {
  #language = $state<Language>('en');
  #texts = $state.raw<Texts>(en);

  get language(): Language {
    return this.#language;
  }
  get texts(): Texts {
    return this.#texts;
  }

  async load(language: Language): Promise<void> {
    this.#texts = language === 'zh' ? (await import('./zh.json')).default : en;
    this.#language = language;
    document.documentElement.lang = language;
  }
  async choose(language: Language): Promise<void> {
    store('local', 'language', language);
    await this.load(language);
  }
}

export const words = new Words();
/** Resolves when the language is loaded. Wait for it before rendering. */
export const languageLoaded = words.load(preferred());

export function t(name: TextName, values: Record<string, string | number> = {}): string {
  return words.texts[name].replace(/\{(\w+)\}/g, (_, value: string) => String(values[value] ?? ''));
}

const formats = new Map<string, unknown>();
/** Caches Intl formatters: creating one takes longer than rendering the rest of a row. */
function format<T>(name: string, make: (language: Language) => T): T {
  const key = `${words.language} ${name}`;
  if (!formats.has(key)) formats.set(key, make(words.language));
  return formats.get(key) as T;
}

export function number(value: number, digits = 0): string {
  const options = { maximumFractionDigits: digits };
  return format(`number ${digits}`, (one) => new Intl.NumberFormat(one, options)).format(value);
}

export function count(value: number, thing: Counted): string {
  const form =
    format('plural', (one) => new Intl.PluralRules(one)).select(value) === 'one' ? 'one' : 'other';
  return t(`${thing}.${form}` as TextName, { count: number(value) });
}

export function bytes(value: number): string {
  const units = ['B', 'kB', 'MB', 'GB', 'TB'];
  let unit = 0;
  while (value >= 1000 && unit < units.length - 1) {
    value /= 1000;
    ++unit;
  }
  return `${number(value, value < 10 && unit > 0 ? 1 : 0)} ${units[unit]}`;
}

/** Formats a duration. */
export function duration(milliseconds: number): string {
  if (milliseconds < 1) return `${number(milliseconds, 2)} ms`;
  if (milliseconds < 1000) return `${number(milliseconds, milliseconds < 10 ? 1 : 0)} ms`;
  if (milliseconds < 60_000) return `${number(milliseconds / 1000, 1)} s`;
  return `${number(milliseconds / 60_000)} min`;
}

/** Converts a Go duration such as "1h2m3.5s" or "30ms" to milliseconds. */
export function goDuration(text: string): number {
  const units: Record<string, number> = {
    h: 3_600_000,
    m: 60_000,
    s: 1000,
    ms: 1,
    µs: 1e-3,
    us: 1e-3,
    ns: 1e-6,
  };
  let sum = 0;
  for (const [, value, unit] of text.matchAll(/([\d.]+)(ms|µs|us|ns|h|m|s)/g)) {
    sum += Number(value) * (units[unit ?? ''] ?? 0);
  }
  return sum;
}

const steps: [Intl.RelativeTimeFormatUnit, number][] = [
  ['second', 60],
  ['minute', 60],
  ['hour', 24],
  ['day', 30],
  ['month', 12],
  ['year', Infinity],
];

/** Formats a relative time, such as "3 minutes ago" or "in 2 hours". */
export function relative(time: Date, now: number): string {
  let value = (time.getTime() - now) / 1000;
  for (const [unit, size] of steps) {
    if (Math.abs(value) < size) {
      const options = { numeric: 'auto' } as const;
      const times = format('relative', (one) => new Intl.RelativeTimeFormat(one, options));
      return times.format(Math.round(value), unit);
    }
    value /= size;
  }
  return '';
}

export function moment(time: Date): string {
  return time.toLocaleString(words.language, { dateStyle: 'medium', timeStyle: 'medium' });
}

/** Formats the time of day of a Unix time, with seconds if `timeStyle` is "medium". */
export function clock(seconds: number, timeStyle: 'short' | 'medium'): string {
  const times = format(`clock ${timeStyle}`, (one) => new Intl.DateTimeFormat(one, { timeStyle }));
  return times.format(seconds * 1000);
}
