// Logs in at an OpenID Connect provider, which then sends the browser back to this page's URL.
// The servers verify the login, and accept its code only with the nonce that this tab has kept.

import { store, stored } from '../state/stored';
import { t } from '../texts/text.svelte';
import { ask, Problem, write } from './client';
import { apiRoot } from './root';
import { token } from './token.svelte';

export interface OidcMethod {
  Name: string;
  DisplayName: string;
}

interface PendingLogin {
  method: string;
  nonce: string;
  keep: boolean;
  /** The page on which the login began. */
  url: string;
}

const pendingName = `login.pending${apiRoot}`;
/** Holds the accessor ID of the token that a login in this browser has created. */
const createdName = `login.created${apiRoot}`;

export async function oidcMethods(): Promise<OidcMethod[]> {
  return (await ask<OidcMethod[]>('/v1/internal/acl/oidc-methods', { secret: '' })).data;
}

/** Leaves the page for the provider's. */
export async function beginLogin(method: string, keep: boolean): Promise<void> {
  // randomUUID() exists only in secure contexts.
  const nonce = crypto.getRandomValues(new Uint32Array(4)).join('-');
  const body = {
    AuthMethod: method,
    RedirectURI: location.origin + location.pathname,
    ClientNonce: nonce,
  };
  const { AuthURL } = await write<{ AuthURL: string }>('POST', '/v1/acl/oidc/auth-url', {
    body,
    secret: '',
  });
  const pending: PendingLogin = { method, nonce, keep, url: location.href };
  store('session', pendingName, JSON.stringify(pending));
  location.assign(AuthURL);
}

/** Completes a login if the URL has the provider's answer, and returns to the login's page. */
export async function finishLogin(): Promise<void> {
  const answer = new URLSearchParams(location.search);
  if (!answer.has('code') && !answer.has('error')) return;
  history.replaceState(null, '', location.pathname);
  const pending = JSON.parse(stored('session', pendingName) ?? 'null') as PendingLogin | null;
  store('session', pendingName, null);
  if (!pending) throw new Problem(400, t('login.foreign'));
  const error = answer.get('error');
  if (error) throw new Problem(400, answer.get('error_description') ?? error);

  const body = {
    AuthMethod: pending.method,
    ClientNonce: pending.nonce,
    State: answer.get('state'),
    Code: answer.get('code'),
  };
  const created = await write<{ AccessorID: string; SecretID: string }>(
    'POST',
    '/v1/acl/oidc/callback',
    { body, secret: '' },
  );
  token.use(created.SecretID, pending.keep);
  store('session', createdName, created.AccessorID);
  if (pending.keep) store('local', createdName, created.AccessorID);
  location.replace(pending.url);
}

/** Forgets the token. A login's token is also deleted; a pasted one may have other users. */
export async function logOut(): Promise<void> {
  const { secret, owner } = token;
  token.use('', false);
  const created = stored('session', createdName) ?? stored('local', createdName);
  if (owner?.AccessorID === created) await write('POST', '/v1/acl/logout', { secret });
}
