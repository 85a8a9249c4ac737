// Tracks whether the server is reachable. Every request reports its outcome here.

class Connection {
  /** When the server stopped responding, or undefined while it responds. */
  lostSince = $state<Date>();
  /** True if the cluster has no leader, so data may be stale and writes fail. */
  leaderless = $state(false);
  /** False while the tab is hidden. Queries then stop, because all tabs share a small connection
   * limit. */
  watched = $state(!document.hidden);

  /** Incremented on each reconnect, to restart queries that hang on the old connection. */
  recoveries = $state(0);

  #waiting = new Set<() => void>();

  constructor() {
    document.addEventListener('visibilitychange', () => (this.watched = !document.hidden));
    addEventListener('online', () => this.retry());
  }

  responded(): void {
    if (!this.lostSince) return;
    this.lostSince = undefined;
    ++this.recoveries;
  }
  failed(): void {
    this.lostSince ??= new Date();
  }

  /** Cuts all backoff delays short, so that queries retry immediately. */
  retry(): void {
    for (const wake of this.#waiting) wake();
  }
  pause(milliseconds: number, signal: AbortSignal): Promise<void> {
    return new Promise((resolve) => {
      const wake = () => {
        clearTimeout(timer);
        this.#waiting.delete(wake);
        signal.removeEventListener('abort', wake);
        resolve();
      };
      const timer = setTimeout(wake, milliseconds);
      this.#waiting.add(wake);
      signal.addEventListener('abort', wake);
    });
  }
}

export const connection = new Connection();
