<script lang="ts">
  // Lists the linked datacenters with their round-trip times, and the mirrors with their age.
  import { datacenterHref } from '../../api/datacenter';
  import type { Federation } from '../../api/types';
  import State from '../../parts/State.svelte';
  import Table from '../../parts/Table.svelte';
  import { duration, number, t } from '../../texts/text.svelte';

  let { federation }: { federation: Federation } = $props();

  const statuses = {
    loading: 'warning',
    following: 'passing',
    behind: 'warning',
    stopped: 'critical',
  } as const;
</script>

{#if federation.Datacenters.length > 0}
  <Table
    title={t('datacenters.title')}
    columns={[
      t('datacenters.one'),
      t('overview.state'),
      t('datacenters.rtt'),
      t('overview.servers'),
    ]}
  >
    {#each federation.Datacenters as other (other.Name)}
      <tr>
        <td>
          <a href={datacenterHref(other.Name, 'overview')}>{other.Name}</a>
          {#if other.Name === federation.Primary}<span class="tag">
              {t('datacenters.primary')}
            </span>{/if}
        </td>
        <td>
          <State
            status={other.Up ? 'passing' : 'critical'}
            text={!other.Up
              ? t('overview.dead')
              : other.Via
                ? t('datacenters.via', { name: other.Via })
                : t('datacenters.up')}
          />
        </td>
        <td class="number">{other.Up ? duration(other.RTTMilliseconds) : '–'}</td>
        <td class="number">{number(other.ServersUp)} / {number(other.Servers)}</td>
      </tr>
    {/each}
  </Table>
{/if}

{#if federation.Mirrors.length > 0}
  <Table
    title={t('mirrors.title')}
    columns={[t('mirrors.source'), t('overview.state'), t('mirrors.age'), t('mirrors.subjects')]}
  >
    {#each federation.Mirrors as mirror (mirror.Datacenter)}
      <tr>
        <td>{mirror.Datacenter}</td>
        <td><State status={statuses[mirror.Status]} text={t(`mirrors.${mirror.Status}`)} /></td>
        <td class="number">{duration(mirror.AgeMilliseconds)}</td>
        <td class="code">{mirror.Subjects.join(' ')}</td>
      </tr>
    {/each}
  </Table>
{/if}
