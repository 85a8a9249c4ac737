// Detects a lost connection while only blocking queries are in flight.

import { ask } from './client';
import { connection } from './connection.svelte';

const everyMilliseconds = 10_000;
const everyMillisecondsLost = 2000;
const timeoutMilliseconds = 8000;

async function beat(): Promise<void> {
  try {
    const signal = AbortSignal.timeout(timeoutMilliseconds);
    const { data } = await ask<string>('/v1/status/leader', { signal });
    connection.leaderless = data === '';
  } catch {
    // send() has already reported the failure to `connection`.
  }
}

/** Starts the heartbeat. Call during component initialisation. */
export function startHeartbeat(): void {
  $effect(() => {
    if (!connection.watched) return;
    const every = connection.lostSince ? everyMillisecondsLost : everyMilliseconds;
    const timer = setInterval(beat, every);
    addEventListener('offline', beat);
    return () => {
      clearInterval(timer);
      removeEventListener('offline', beat);
    };
  });
}
