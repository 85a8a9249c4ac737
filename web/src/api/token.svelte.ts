// The ACL token used for requests, and its details.

import { store, stored } from '../state/stored';
import { anonymousId } from './refusal';
import { apiRoot } from './root';

export interface OwnToken {
  AccessorID: string;
  Description: string;
  AuthMethod?: string;
  Policies?: { Name: string }[];
  Roles?: { Name: string }[];
}

/** Clusters below different paths of one proxy share the storage, but not their tokens. */
const tokenName = `token${apiRoot}`;

class Token {
  #secret = $state(stored('session', tokenName) ?? stored('local', tokenName) ?? '');
  /** The current token's details. Undefined if access control is disabled or they have not loaded
   * yet. */
  owner = $state.raw<OwnToken>();
  /** True if access control is enabled. */
  isOn = $state(false);

  get secret(): string {
    return this.#secret;
  }
  get isAnonymous(): boolean {
    return this.isOn && (this.owner === undefined || this.owner.AccessorID === anonymousId);
  }
  /** The user of an OIDC login, whom the server names in the description, or else all of that. */
  get name(): string {
    const text = this.owner?.Description ?? '';
    return (this.owner?.AuthMethod && /"user":"([^"\\]+)"/.exec(text)?.[1]) || text;
  }

  /** Switches to this token. With `keep`, the token persists across browser restarts. */
  use(secret: string, keep: boolean): void {
    store('session', tokenName, secret || null);
    store('local', tokenName, keep && secret ? secret : null);
    if (secret !== this.#secret) this.owner = undefined;
    this.#secret = secret;
  }
}

export const token = new Token();
