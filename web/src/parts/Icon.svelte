<script lang="ts" module>
  const shapes = {
    overview: 'M2 8.5 8 3l6 5.5M4 7v6.5h8V7',
    services: 'm8 2 6 3-6 3-6-3zM2 8l6 3 6-3M2 11l6 3 6-3',
    nodes: 'M2.5 3h11v4h-11zm0 6h11v4h-11zM5 5h.01M5 11h.01',
    keys: 'M8.7 6.2A3.2 3.2 0 1 0 8.7 9H14V6.2zM5.6 7.6h.01M12 9v2',
    locks: 'M3.5 7h9v7h-9zM5.5 7V5a2.5 2.5 0 0 1 5 0v2',
    jobs: 'M8 2a6 6 0 1 0 0 12A6 6 0 0 0 8 2M8 5v3l2 1.5',
    changes: 'M1.5 8.5h3l2-5 3 9 2-4h3',
    access: 'm8 2 5 2v4c0 3-2 5-5 6-3-1-5-3-5-6V4z',
    operations: 'M2.5 4h11M2.5 8h11M2.5 12h11M6 2.5v3m4 1v3m-5 1v3',
    etcd: 'm8 1.8 5.4 3.1v6.2L8 14.2l-5.4-3.1V4.9zM6.3 8h.01M9.7 8h.01',
    zookeeper: 'M6 2h4v3.5H6zM2 10.5h4V14H2zm8 0h4V14h-4zM8 5.5V8m-4 2.5V8h8v2.5',
    search: 'M7 12A5 5 0 1 0 7 2a5 5 0 0 0 0 10zm3.7-1.3L14 14',
    menu: 'M2 4h12M2 8h12M2 12h12',
    settings:
      'M8 5.5a2.5 2.5 0 1 0 0 5 2.5 2.5 0 0 0 0-5zm0-4v2m0 9v2M1.5 8h2m9 0h2M3.4 3.4l1.4 1.4m6.4 6.4 1.4 1.4m0-9.2-1.4 1.4m-6.4 6.4-1.4 1.4',
    person: 'M8 8a3 3 0 1 0 0-6 3 3 0 0 0 0 6zm-5.5 6c.5-3 2.6-4.5 5.5-4.5s5 1.5 5.5 4.5',
    help: 'M5.5 6A2.5 2.5 0 1 1 8 8.5v1.2M8 12.5h.01',
    close: 'm3.5 3.5 9 9m0-9-9 9',
    next: 'M6 3.5 10.5 8 6 12.5',
    back: 'M10 3.5 5.5 8l4.5 4.5',
    folder: 'M2 4h4l1.5 1.5H14V13H2z',
    file: 'M4 2h5.5L12 4.5V14H4zm2 5h4M6 9.5h4',
    add: 'M8 3v10M3 8h10',
    download: 'M8 2v8M4.5 7 8 10.5 11.5 7M3 13.5h10',
    upload: 'M8 10.5v-8M4.5 6 8 2.5 11.5 6M3 13.5h10',
    copy: 'M5.5 5.5V2.5h8v8h-3m-8-5h8v8h-8z',
  } as const;
  export type Shape = keyof typeof shapes;
</script>

<script lang="ts">
  let { shape, size = 16 }: { shape: Shape; size?: number } = $props();
</script>

<svg
  width={size}
  height={size}
  viewBox="0 0 16 16"
  fill="none"
  stroke="currentColor"
  stroke-width="1.4"
  stroke-linecap="round"
  stroke-linejoin="round"
  aria-hidden="true"
>
  <path d={shapes[shape]} />
</svg>
