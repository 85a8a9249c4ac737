<script lang="ts">
  // Links to the first and the next page of a list. The browser's Back leads to the previous one.
  import { address, href, type Query } from '../state/address.svelte';
  import { t } from '../texts/text.svelte';

  interface Props {
    /** The last item, if more follow. */
    last: string | undefined;
    query?: Query;
  }
  let { last, query = {} }: Props = $props();
</script>

{#if last || address.query('after')}
  <div class="row">
    {#if address.query('after')}
      <a class="button" href={href(address.path, query)}>{t('common.page.first')}</a>
    {/if}
    {#if last}
      <a class="button" href={href(address.path, { ...query, after: last })}>
        {t('common.page.next')}
      </a>
    {/if}
  </div>
{/if}
