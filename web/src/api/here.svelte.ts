// The agent that served this page. Only that agent can change its local services.

import { ask } from './client';
import { remoteDatacenter } from './datacenter';
import type { Self } from './types';

class Here {
  #node = $state('');
  #isServer = $state(false);
  #isAsked = false;

  /** The agent's node name, or "" until it is known and while another datacenter is shown. */
  get node(): string {
    if (!this.#isAsked && !remoteDatacenter) {
      this.#isAsked = true;
      ask<Self>('/v1/agent/self')
        .then(({ data }) => {
          this.#node = data.Config.NodeName;
          this.#isServer = data.Config.Server;
        })
        .catch(() => (this.#isAsked = false));
    }
    return this.#node;
  }

  get isServer(): boolean {
    return this.node !== '' && this.#isServer;
  }
}

export const here = new Here();
