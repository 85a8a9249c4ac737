// Tracks which application-wide dialog is open.

export type Panel = 'search' | 'help' | 'settings' | 'login';

class Panels {
  open = $state<Panel>();
  /** Incremented on every show(), so that reopening the same dialog creates a new instance. */
  generation = $state(0);
  /** Why the login at a provider has failed, for the login dialog. */
  loginFailure = $state.raw<Error>();
  /** The URL hash at the time the dialog was opened. */
  #at = '';

  show(panel: Panel): void {
    this.open = panel;
    ++this.generation;
    this.#at = location.hash;
  }
  close(): void {
    this.open = undefined;
    this.loginFailure = undefined;
  }
  /** Closes a dialog that was opened on the previous page. Browsers can deliver hashchange after
   * later key presses, so the dialog may already belong to the new page. */
  leave(): void {
    if (this.#at !== location.hash) this.close();
  }
}

export const panels = new Panels();
