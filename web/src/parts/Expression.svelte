<script lang="ts">
  // Input for a server-side filter expression, which is stored in the URL.
  import { address } from '../state/address.svelte';
  import { t } from '../texts/text.svelte';

  let { hint }: { hint: string } = $props();

  const expression = $derived(address.query('expression'));
  function apply(event: SubmitEvent & { currentTarget: HTMLFormElement }) {
    event.preventDefault();
    address.adjust({ expression: String(new FormData(event.currentTarget).get('expression')) });
  }
</script>

<details open={expression !== ''}>
  <summary>{t('expression')}</summary>
  <form class="row" onsubmit={apply}>
    <input
      class="code"
      name="expression"
      aria-label={t('expression')}
      aria-describedby="expression-hint"
      autocomplete="off"
      spellcheck="false"
      value={expression}
    />
    <button>{t('expression.apply')}</button>
  </form>
  <p class="muted" id="expression-hint">{hint}</p>
</details>

<style>
  summary {
    width: fit-content;
    min-height: 24px;
    color: var(--muted);
    cursor: pointer;
  }
  form {
    margin: 4px 0;
    flex-wrap: nowrap;
  }
</style>
