// Parses the server's permission errors, such as `Permission denied: token with AccessorID '...'
// lacks permission 'key:write' on "app/config"`.

export interface Refusal {
  /** The token's accessor ID. */
  token: string;
  resource: string;
  segment: string;
  access: string;
}

export const anonymousId = '00000000-0000-0000-0000-000000000002';

/** Returns undefined if the text is not a permission error. */
export function refusalIn(text: string): Refusal | undefined {
  const match = /lacks permission '(\w+):([\w-]+)'(?: on ("(?:[^"\\]|\\.)*"))?/.exec(text);
  if (!match) return undefined;
  const [, resource = '', access = '', name] = match;
  const token = /AccessorID '([^']*)'/.exec(text)?.[1] ?? anonymousId;
  return { token, resource, access, segment: name ? unquoted(name) : '' };
}

function unquoted(text: string): string {
  try {
    return String(JSON.parse(text));
  } catch {
    return text.slice(1, -1);
  }
}
