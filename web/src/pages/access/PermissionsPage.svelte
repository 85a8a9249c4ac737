<script lang="ts">
  // Checks whether a token has a permission, and shows the deciding rule.
  import { live } from '../../api/live.svelte';
  import { refusalIn } from '../../api/refusal';
  import type { AclToken } from '../../api/types';
  import Command from '../../parts/Command.svelte';
  import Heading from '../../parts/Heading.svelte';
  import Loaded from '../../parts/Loaded.svelte';
  import State from '../../parts/State.svelte';
  import { address, href } from '../../state/address.svelte';
  import { t } from '../../texts/text.svelte';
  import Off from './Off.svelte';
  import { hasNames, resources, ruleText, type Permission, type Permissions } from './rules';
  import Tabs from './Tabs.svelte';

  const asked = $derived({
    token: address.query('token') || 'self',
    resource: address.query('resource') || 'key',
    segment: address.query('segment'),
    access: address.query('access') || 'read',
  });
  const levels = $derived(
    asked.resource === 'key'
      ? (['read', 'list', 'write', 'write-prefix'] as const)
      : (['read', 'write'] as const),
  );
  const permissions = live<Permissions>(
    () => {
      const { token, ...question } = asked;
      return `/v1/acl/token/${encodeURIComponent(token)}/rights?${new URLSearchParams(question)}`;
    },
    { every: 10_000 },
  );
  /** Suggestions for the token field. Empty unless the user may list tokens. */
  const tokens = live<AclToken[]>(() => '/v1/acl/tokens', { every: 60_000 });

  let isUnclear = $state(false);
  function read(text: string) {
    const refusal = refusalIn(text);
    isUnclear = text.trim() !== '' && !refusal;
    if (refusal) address.adjust({ ...refusal });
  }

  /** The rule that would grant the requested access. */
  const missing = $derived(
    ruleText({
      Resource: asked.resource,
      Segment: asked.segment,
      IsPrefix: asked.access === 'write-prefix',
      Access: asked.access.replace('-prefix', ''),
    }),
  );
</script>

<Heading title={t('access.title')} />
{#if permissions.problem?.status === 401}
  <Off />
{:else}
  <Tabs chosen="rights" />

  {#snippet origin(rule: Permission)}
    <code>{ruleText(rule)}</code>
    <span class="muted">
      {t('access.policy')}
      <a href={href(['access', 'policies'], { filter: rule.Policy })}>{rule.Policy}</a>
    </span>
  {/snippet}

  <div class="columns">
    <form class="card padded stack" onsubmit={(event) => event.preventDefault()}>
      <label class="field">
        {t('access.refusal')}
        <input
          autocomplete="off"
          spellcheck="false"
          placeholder="Permission denied: …"
          aria-invalid={isUnclear ? 'true' : undefined}
          aria-describedby="refusal-unclear"
          oninput={(event) => read(event.currentTarget.value)}
        />
        <span class="muted">{t('access.refusal.hint')}</span>
      </label>
      <p class="mistake" id="refusal-unclear" role="status">
        {#if isUnclear}{t('access.refusal.unclear')}{/if}
      </p>
      <label class="field">
        {t('access.token')}
        <input
          class="code"
          list="tokens"
          autocomplete="off"
          spellcheck="false"
          value={address.query('token')}
          placeholder={t('access.token.own')}
          onchange={(event) => address.adjust({ token: event.currentTarget.value.trim() })}
        />
        <datalist id="tokens">
          {#each tokens.data ?? [] as one (one.AccessorID)}
            <option value={one.AccessorID}>{one.Description}</option>
          {/each}
        </datalist>
      </label>
      <div class="choice">
        <label class="field">
          {t('access.resource')}
          <select
            value={asked.resource}
            onchange={(event) =>
              address.adjust({ resource: event.currentTarget.value, access: '', segment: '' })}
          >
            {#each resources as one (one)}<option value={one}>{one}</option>{/each}
          </select>
        </label>
        <label class="field">
          {t('access.level')}
          <select
            value={asked.access}
            onchange={(event) => address.adjust({ access: event.currentTarget.value })}
          >
            {#each levels as one (one)}
              <option value={one}>{t(`access.level.${one}`)}</option>
            {/each}
          </select>
        </label>
      </div>
      {#if hasNames(asked.resource)}
        <label class="field">
          {t('common.name')}
          <input
            class="code"
            data-filter
            autocomplete="off"
            spellcheck="false"
            value={asked.segment}
            oninput={(event) => address.adjust({ segment: event.currentTarget.value })}
          />
        </label>
      {/if}
    </form>

    <section class="card padded stack" aria-live="polite">
      <Loaded from={permissions}>
        {#snippet children({ Allow, Rules, DefaultPolicy })}
          {const [first, ...others] = $derived(Rules)}
          <State
            status={Allow ? 'passing' : 'critical'}
            text={t(Allow ? 'access.allowed' : 'access.refused')}
          />
          {#if first}
            <div class="rule">
              <p>{t('access.because')}</p>
              {@render origin(first)}
            </div>
          {:else}
            <p>{t('access.norule')} {t(`access.default.${DefaultPolicy}`)}</p>
          {/if}
          {#if others.length > 0}
            <details>
              <summary>{t('access.overruled')}</summary>
              <ul>
                {#each others as rule, at (at)}<li class="rule">{@render origin(rule)}</li>{/each}
              </ul>
            </details>
          {/if}
          {#if !Allow}
            <div class="rule">
              <p>{t('access.missing')}</p>
              <Command text={missing} />
            </div>
          {:else if asked.resource === 'key' && asked.access === 'write'}
            <p class="muted">{t('access.below')}</p>
          {/if}
        {/snippet}
      </Loaded>
    </section>
  </div>
{/if}

<style>
  .choice {
    display: grid;
    grid-template-columns: 1fr 1fr;
    gap: 16px;
  }
  .rule {
    display: flex;
    flex-direction: column;
    align-items: start;
    gap: 4px;
    overflow-wrap: anywhere;
  }
  ul {
    display: grid;
    gap: 12px;
    padding-top: 8px;
  }
  summary {
    min-height: 24px;
    color: var(--muted);
    cursor: pointer;
  }
</style>
