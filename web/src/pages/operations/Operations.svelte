<script lang="ts">
  import { remoteDatacenter } from '../../api/datacenter';
  import { live } from '../../api/live.svelte';
  import type { AutopilotState, Member } from '../../api/types';
  import Heading from '../../parts/Heading.svelte';
  import { t } from '../../texts/text.svelte';
  import Autopilot from './Autopilot.svelte';
  import Clients from './Clients.svelte';
  import Leadership from './Leadership.svelte';
  import Members from './Members.svelte';
  import Settings from './Settings.svelte';
  import Snapshots from './Snapshots.svelte';

  const members = live<Member[]>(() => (remoteDatacenter ? undefined : '/v1/agent/members'), {
    every: 5000,
  });
  const autopilot = live<AutopilotState>(() => '/v1/operator/autopilot/state', { every: 5000 });
</script>

<Heading title={t('operations.title')} />
{#if !remoteDatacenter}<Members {members} />{/if}
<div class="halves">
  <Leadership {autopilot} />
  <Snapshots />
</div>
<Clients />
<Settings />
<Autopilot />

<style>
  .halves {
    display: grid;
    grid-template-columns: repeat(auto-fit, minmax(min(22rem, 100%), 1fr));
    gap: 20px;
  }
</style>
