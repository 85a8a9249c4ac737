<script lang="ts">
  // A text editor with syntax highlighting and validation. A transparent textarea lies on top of a
  // highlighted copy of the text.
  import { t } from '../../texts/text.svelte';
  import { kinds, piecesOf, type Language } from './language';
  import { mistakeIn, type Mistake } from './mistakes';

  interface Props {
    label: string;
    value: string;
    language: Language;
    oninput: (text: string) => void;
  }
  let { label, value, language, oninput }: Props = $props();

  /** Longer values are not highlighted, because highlighting would lag behind typing. */
  const colouredMax = 100_000;
  const pauseMilliseconds = 300;

  const id = $props.id();
  let field: HTMLTextAreaElement;
  let copy = $state<HTMLElement>();
  let mistake = $state.raw<Mistake>();
  const isColoured = $derived(value.length <= colouredMax);
  const before = $derived(mistake ? value.slice(0, mistake.at).split('\n') : []);

  $effect(() => {
    const [text, asked] = [value, language];
    let isCurrent = true;
    const timer = setTimeout(async () => {
      const found = await mistakeIn(text, asked);
      if (isCurrent) mistake = found;
    }, pauseMilliseconds);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  });

  /** Undefined in older browsers, which lack the CSS Custom Highlight API. */
  const colours = 'highlights' in CSS ? CSS.highlights : undefined;
  $effect(() => {
    const text = copy?.firstChild;
    if (!text || !colours) return;
    const ranges = (from: number, to: number) => {
      const range = new Range();
      range.setStart(text, Math.min(from, value.length));
      range.setEnd(text, Math.min(to, value.length));
      return range;
    };
    const pieces = piecesOf(value, language);
    for (const kind of kinds) {
      const fitting = pieces.filter((piece) => piece.kind === kind);
      const found = fitting.map((piece) => ranges(piece.from, piece.to));
      colours.set(`code-${kind}`, new Highlight(...found));
    }
    return () => kinds.forEach((kind) => colours.delete(`code-${kind}`));
  });

  function goThere() {
    if (!mistake) return;
    field.focus();
    field.setSelectionRange(mistake.at, mistake.at + 1);
  }
</script>

<div class={['editor', { plain: !isColoured }]}>
  {#if isColoured}<pre bind:this={copy} aria-hidden="true">{`${value}\n`}</pre>{/if}
  <textarea
    bind:this={field}
    aria-label={label}
    aria-invalid={mistake ? 'true' : undefined}
    aria-describedby="{id}-mistake"
    rows={isColoured ? 1 : 30}
    spellcheck="false"
    autocapitalize="off"
    {value}
    oninput={(event) => oninput(event.currentTarget.value)}></textarea>
</div>
<div class="mistake row" id="{id}-mistake" role="status">
  {#if mistake}
    <p>
      {t('mistake', { language: t(`keys.language.${language}`), line: before.length })}
      {typeof mistake.reason === 'string' ? t(mistake.reason) : mistake.reason.said}
    </p>
    <button onclick={goThere}>{t('mistake.show')}</button>
  {/if}
</div>

<style>
  .editor {
    display: grid;
    max-height: max(20rem, 100dvh - 18rem);
    overflow: auto;
    border-bottom: 1px solid var(--line);
    border-radius: var(--radius) var(--radius) 0 0;
    background: var(--surface);
  }
  .editor:focus-within {
    outline: 2px solid var(--accent);
    outline-offset: -2px;
  }
  .editor > * {
    grid-area: 1 / 1;
    min-height: 12rem;
    margin: 0;
    padding: 12px 16px;
    border: 0;
    border-radius: 0;
    background: none;
    font: 0.8125rem/1.55 var(--code);
    white-space: pre-wrap;
    overflow-wrap: anywhere;
    tab-size: 4;
  }
  textarea {
    height: 100%;
    overflow: hidden;
    outline: none;
    resize: none;
    color: transparent;
    caret-color: var(--text);
  }
  .plain textarea {
    overflow: auto;
    color: inherit;
  }
  textarea::selection {
    background: color-mix(in srgb, var(--accent) 30%, transparent);
    color: transparent;
  }
  .mistake {
    padding: 8px 16px 0;
  }
  @media (max-width: 600px) {
    .editor > * {
      font-size: 1rem;
    }
  }
  /* Forced colours would make both the textarea and its copy visible. */
  @media (forced-colors: active) {
    pre {
      visibility: hidden;
    }
  }
</style>
