<script lang="ts">
  // The tabs of the Access page.
  import { href } from '../../state/address.svelte';
  import { t } from '../../texts/text.svelte';

  const tabs = ['tokens', 'policies', 'roles', 'rights'] as const;
  let { chosen }: { chosen: (typeof tabs)[number] } = $props();
</script>

<nav aria-label={t('access.title')}>
  {#each tabs as one (one)}
    <a href={href(['access', one])} aria-current={one === chosen ? 'page' : undefined}>
      {t(`access.${one}`)}
    </a>
  {/each}
</nav>

<style>
  nav {
    display: flex;
    gap: 4px;
    overflow-x: auto;
    border-bottom: 1px solid var(--line);
  }
  a {
    padding: 8px 14px;
    border-bottom: 2px solid transparent;
    color: var(--muted);
    font-weight: 550;
    white-space: nowrap;
    text-decoration: none;
  }
  a:hover {
    color: var(--text);
  }
  a[aria-current] {
    border-color: var(--accent);
    color: var(--accent);
  }
  a:focus-visible {
    outline-offset: -2px;
  }
  @media (max-width: 600px) {
    a {
      padding-inline: 8px;
    }
  }
</style>
