<script lang="ts">
  // A key's metadata and lock holder.
  import { ask } from '../../api/client';
  import type { KeyEntry, Session } from '../../api/types';
  import Note from '../../parts/Note.svelte';
  import { href } from '../../state/address.svelte';
  import { bytes, t } from '../../texts/text.svelte';

  interface Props {
    entry: KeyEntry;
    size: number;
    fence: string | null | undefined;
  }
  let { entry, size, fence }: Props = $props();

  let holder = $state.raw<Session>();
  $effect(() => {
    holder = undefined;
    if (!entry.Session) return;
    ask<Session[]>(`/v1/session/info/${entry.Session}`)
      .then(({ data }) => (holder = data[0]))
      .catch(() => undefined);
  });
</script>

{#if entry.Session}
  <Note
    kind="warn"
    title={holder
      ? t('keys.locked', { name: holder.Name || t('locks.unnamed'), node: holder.Node })
      : t('keys.locked.unknown', { id: entry.Session })}
  >
    <a href={href(['locks'], { filter: entry.Session })}>{t('locks.sessions')}</a>
  </Note>
{/if}
<dl class="card padded facts">
  <dt>{t('keys.size')}</dt>
  <dd>{bytes(size)}</dd>
  <dt>{t('keys.flags')}</dt>
  <dd class="number">{entry.Flags}</dd>
  <dt>{t('keys.changed')}</dt>
  <dd class="number">{entry.ModifyIndex}</dd>
  {#if entry.LockIndex > 0}
    <dt>{t('locks.times')}</dt>
    <dd class="number">{t('locks.times.value', { count: entry.LockIndex })}</dd>
  {/if}
  {#if fence}
    <dt>{t('keys.fence')}</dt>
    <dd class="number">{fence}</dd>
  {/if}
</dl>
