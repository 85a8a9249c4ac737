import { svelte } from '@sveltejs/vite-plugin-svelte';
import { defineConfig } from 'vite';

// The server that `npm run dev` proxies to. Start one with `conclave agent -dev`.
const server = process.env.CONCLAVE_HTTP_ADDR ?? 'http://127.0.0.1:8500';

export default defineConfig({
  // Hash only the CSS. By default, class names depend on the path of the checkout.
  plugins: [svelte({ compilerOptions: { cssHash: ({ hash, css }) => `svelte-${hash(css)}` } })],
  base: './', // Relative URLs, because ui_config.content_path is not known at build time.
  build: {
    target: 'es2022',
    modulePreload: { polyfill: false },
    assetsInlineLimit: 0, // The Content Security Policy does not allow data: URLs.
    reportCompressedSize: false,
  },
  server: { proxy: { '/v1': server } },
});
