// User preferences, stored in the browser.

import { store, stored } from './stored';

export const themes = ['system', 'light', 'dark'] as const;
export type Theme = (typeof themes)[number];

class Settings {
  #theme = $state<Theme>(themes.find((name) => name === stored('local', 'theme')) ?? 'system');
  #shortcuts = $state(stored('local', 'shortcuts') !== 'off');

  constructor() {
    this.#apply();
  }

  #apply(): void {
    document.documentElement.dataset['theme'] = this.#theme;
  }

  get theme(): Theme {
    return this.#theme;
  }
  set theme(theme: Theme) {
    this.#theme = theme;
    store('local', 'theme', theme === 'system' ? null : theme);
    this.#apply();
  }

  /** Whether single-key shortcuts are enabled. They can interfere with voice control. */
  get shortcuts(): boolean {
    return this.#shortcuts;
  }
  set shortcuts(on: boolean) {
    this.#shortcuts = on;
    store('local', 'shortcuts', on ? null : 'off');
  }
}

export const settings = new Settings();
