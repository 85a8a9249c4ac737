<script lang="ts">
  // Explains that access control is disabled and how to enable it.
  import Command from '../../parts/Command.svelte';
  import Note from '../../parts/Note.svelte';
  import { t } from '../../texts/text.svelte';
</script>

<Note title={t('access.off')} text={t('access.off.hint')}>
  <Command text="conclave cluster secure" />
</Note>
