<script lang="ts">
  // A check's output on one line. The cause follows the addresses, as in `Get "URL": dial tcp
  // ADDRESS: connect: connection refused`, so a narrow line gives up the text before the cause first.
  let { text }: { text: string } = $props();

  const withoutBody = $derived(text.split(' Output:', 1)[0] ?? '');
  const causeAt = $derived(Math.max(0, withoutBody.lastIndexOf(': ')));
</script>

<span class="reason muted" title={text}>
  <span class="cut">{text.slice(0, causeAt)}</span><span class="cut cause">
    {text.slice(causeAt)}
  </span>
</span>

<style>
  .reason {
    display: flex;
    min-width: 0;
  }
  .cause {
    flex: none;
    max-width: 100%;
  }
  .cut:not(:empty) + .cause {
    max-width: 75%;
  }
</style>
