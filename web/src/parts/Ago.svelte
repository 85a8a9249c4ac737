<script lang="ts" module>
  let now = $state(Date.now());
  setInterval(() => (now = Date.now()), 10_000);
</script>

<script lang="ts">
  // A relative time, such as "3 minutes ago". The tooltip shows the exact time.
  import { moment, relative } from '../texts/text.svelte';

  let { time }: { time: string } = $props();
  const at = $derived(new Date(time));
</script>

<time datetime={time} title={moment(at)}>{relative(at, Math.max(now, Date.now()))}</time>
