// Measures page latency and tab memory, and prints JSON for tests/bench/bench_web.py. With "stay",
// it keeps all pages open until standard input is closed.

import { readFileSync } from 'node:fs';
import { browse } from './browser.mjs';

const address = process.argv[2];
/** `shows` is a selector that matches once the data has loaded. `typed` is the filter input. */
const pages = [
  { hash: '#/', shows: '#contents' },
  { hash: '#/services', shows: 'a.row-link', typed: 'service-0042' },
  { hash: '#/services/service-0042', shows: 'a.row-link', typed: 'node-04' },
  { hash: '#/services/service-0042/node-0042/service-0042-0', shows: 'dl' },
  { hash: '#/nodes', shows: 'a.row-link', typed: 'node-0777' },
  { hash: '#/nodes/node-0042', shows: 'main .card li' },
  { hash: '#/keys', shows: '[role=treeitem]' },
  { hash: '#/keys/bench/', shows: '[aria-level="2"]' },
  {
    hash: '#/keys/bench/00050000',
    shows: '[aria-level="2"][aria-selected=true]',
  },
  { hash: '#/locks', shows: '#held ~ .card li', typed: 'lock-0077' },
  { hash: '#/changes', shows: '.row-link', typed: 'bench/0' },
  { hash: '#/access', shows: '.note' },
  { hash: '#/operations', shows: 'main .card li, main .card tr' },
];

/** Tracks the private memory of the largest renderer process, in bytes. */
async function watchMemory(page) {
  const devtools = await page.context().browser().newBrowserCDPSession();
  const memory = { now: 0, peak: 0 };
  const poll = async () => {
    const { processInfo } = await devtools.send('SystemInfo.getProcessInfo');
    const sizes = processInfo.map(({ type, id }) => {
      if (type !== 'renderer') return 0;
      const status = readFileSync(`/proc/${id}/status`, 'utf8');
      return 1024 * Number(/^RssAnon:\s*(\d+)/m.exec(status)?.[1] ?? 0);
    });
    memory.now = Math.max(...sizes);
    memory.peak = Math.max(memory.peak, memory.now);
  };
  const timer = setInterval(() => poll().catch(() => undefined), 100);
  return { memory, end: () => clearInterval(timer) };
}

/** Init script for the page. Records when the expected element appears, long tasks and input
 * latency. */
function observe() {
  const wanted = sessionStorage.getItem('wanted');
  const poll = () => {
    if (wanted && document.querySelector(wanted)) globalThis.shownAt = performance.now();
    else requestAnimationFrame(poll);
  };
  requestAnimationFrame(poll);
  globalThis.tasks = [];
  globalThis.strokes = [];
  const note = (type, options, take) =>
    new PerformanceObserver((list) => list.getEntries().forEach(take)).observe({
      type,
      ...options,
    });
  note('longtask', {}, (entry) => globalThis.tasks.push(entry.startTime + entry.duration));
  note('event', { durationThreshold: 16 }, (entry) => {
    if (/^key|input/.test(entry.name)) globalThis.strokes.push(entry.duration);
  });
}

let loads = 0;

/** Returns the milliseconds from navigation until the page shows its data and is responsive. */
async function load(page, { hash, shows }) {
  await page.evaluate((selector) => sessionStorage.setItem('wanted', selector), shows);
  // Use a new URL each time, because a hash change alone does not reload the page.
  await page.goto(`${address}?${++loads}${hash}`);
  await page.waitForFunction(() => globalThis.shownAt);
  const at = await page.evaluate(() => globalThis.shownAt);
  await page.waitForTimeout(1000);
  const busy = await page.evaluate(() => globalThis.tasks);
  return Math.max(at, ...busy.filter((end) => end < at + 1000));
}

/** Returns the page's CPU time in milliseconds, which other processes do not affect. */
async function work(devtools) {
  const { metrics } = await devtools.send('Performance.getMetrics');
  return 1000 * metrics.find(({ name }) => name === 'TaskDuration').value;
}

/** Types the text and returns the worst keystroke-to-paint latency in milliseconds. */
async function type(page, text) {
  await page.locator('[data-filter]:visible').first().focus();
  await page.keyboard.type(text, { delay: 60 });
  await page.waitForTimeout(300);
  const strokes = await page.evaluate(() => globalThis.strokes);
  return Math.max(0, ...strokes);
}

async function measure(page) {
  await page.addInitScript(observe);
  const watched = await watchMemory(page);
  const devtools = await page.context().newCDPSession(page);
  await devtools.send('Performance.enable', { timeDomain: 'threadTicks' });
  const rounds = Number(process.argv[5]);
  const found = pages.map(({ hash }) => ({
    hash,
    load_ms: [],
    stroke_ms: [],
    stroke_cpu_ms: [],
    bytes: [],
  }));
  for (let round = 0; round < rounds; ++round) {
    for (const [at, one] of pages.entries()) {
      watched.memory.peak = 0;
      found[at].load_ms.push(await load(page, one));
      if (one.typed) {
        const before = await work(devtools);
        found[at].stroke_ms.push(await type(page, one.typed));
        found[at].stroke_cpu_ms.push(((await work(devtools)) - before) / one.typed.length);
      }
      found[at].bytes.push(watched.memory.peak);
    }
  }
  watched.end();
  return found;
}

async function stay(page) {
  const watched = await watchMemory(page);
  for (const one of pages) {
    // Use one context per page, because a context has few connections per server.
    const context = await page.context().browser().newContext();
    const tab = await context.newPage();
    await tab.goto(address + one.hash);
    await tab.locator(one.shows).first().waitFor({ timeout: 120_000 });
  }
  console.log('open');
  await new Promise((resolve) => process.stdin.on('end', resolve).resume());
  watched.end();
  return { bytes: watched.memory.now };
}

await browse({ viewport: { width: 1280, height: 900 } }, async (page) => {
  const found = await (process.argv[4] === 'stay' ? stay(page) : measure(page));
  console.log(JSON.stringify(found));
});
