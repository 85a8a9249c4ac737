<script lang="ts" module>
  // Token descriptions by accessor ID. Empty unless the user may list tokens.
  import { SvelteMap } from 'svelte/reactivity';

  const descriptions = new SvelteMap<string, string>();
  let asked: string | undefined;
</script>

<script lang="ts">
  // The author of a change: a token, a client address or a server.
  import { ask } from '../api/client';
  import { token } from '../api/token.svelte';
  import type { AclToken } from '../api/types';
  import { t } from '../texts/text.svelte';

  let { who }: { who: string | undefined } = $props();

  $effect(() => {
    if (!token.isOn || asked === token.secret) return;
    asked = token.secret;
    ask<AclToken[]>('/v1/acl/tokens')
      .then(({ data }) =>
        data.forEach((one) => descriptions.set(one.AccessorID, one.Description || one.AccessorID)),
      )
      .catch(() => undefined);
  });
</script>

<span title={who}>{who ? (descriptions.get(who) ?? who) : t('changes.by.server')}</span>
