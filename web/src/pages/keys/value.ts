// Helpers for key values, which are arbitrary bytes and are shown as text where possible.

/** Larger values can only be downloaded and uploaded as files. */
const textBytesMax = 1_000_000;

export function bytesOf(base64: string | null): Uint8Array<ArrayBuffer> {
  return Uint8Array.from(atob(base64 ?? ''), (letter) => letter.charCodeAt(0));
}

/** Decodes a value as UTF-8. Returns undefined if it is not editable text. */
export function textOf(bytes: Uint8Array): string | undefined {
  if (bytes.length > textBytesMax) return undefined;
  try {
    const text = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
    // A textarea would alter control characters and mixed line endings.
    const isPlain = !/[\0-\x08\x0b\x0c\x0e-\x1f\x7f]|\r(?!\n)/.test(text);
    const ends = text.includes('\r\n') && /(^|[^\r])\n/.test(text);
    return isPlain && !ends ? text : undefined;
  } catch {
    return undefined;
  }
}

/** Restores the original CRLF line endings, which a textarea converts to \n. */
export function withLineEnds(typed: string, before: string): string {
  return before.includes('\r\n') ? typed.replace(/\r?\n/g, '\r\n') : typed;
}

/** Returns a hex dump of the first 128 bytes. */
export function hexOf(bytes: Uint8Array): string {
  const lines: string[] = [];
  for (let at = 0; at < Math.min(bytes.length, 128); at += 16) {
    const part = [...bytes.subarray(at, at + 16)];
    const numbers = part.map((one) => one.toString(16).padStart(2, '0')).join(' ');
    const letters = part.map((one) => (one > 31 && one < 127 ? String.fromCharCode(one) : '·'));
    lines.push(`${numbers.padEnd(48)} ${letters.join('')}`);
  }
  return lines.join('\n');
}

export function download(name: string, content: BlobPart): void {
  const link = document.createElement('a');
  link.href = URL.createObjectURL(new Blob([content]));
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
