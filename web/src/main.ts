import { mount } from 'svelte';
import { finishLogin } from './api/oidc';
import './app.css';
import App from './frame/App.svelte';
import { panels } from './frame/panels.svelte';
import { languageLoaded } from './texts/text.svelte';

async function start(): Promise<void> {
  await finishLogin().catch((error: Error) => {
    panels.show('login');
    panels.loginFailure = error;
  });
  mount(App, { target: document.body });
}

void languageLoaded.finally(start);
