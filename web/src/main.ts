import { mount } from 'svelte';
import './app.css';
import App from './frame/App.svelte';
import { languageLoaded } from './texts/text.svelte';

void languageLoaded.finally(() => mount(App, { target: document.body }));
