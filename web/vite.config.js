import { svelte } from '@sveltejs/vite-plugin-svelte';
import { defineConfig } from 'vite';

// Where `npm run dev` finds a running server: `conclave agent -dev`.
const server = process.env.CONCLAVE_HTTP_ADDR ?? 'http://127.0.0.1:8500';

export default defineConfig({
  // By default the names of classes depend on the path of the file, and so on the folder.
  plugins: [svelte({ compilerOptions: { cssHash: ({ hash, css }) => `svelte-${hash(css)}` } })],
  base: './', // ui_config.content_path is unknown here.
  build: {
    target: 'es2022',
    modulePreload: { polyfill: false },
    assetsInlineLimit: 0, // The content security policy knows no data: addresses.
    reportCompressedSize: false,
  },
  server: { proxy: { '/v1': server } },
});
