// Asks the built site's search, with the index and the options that a browser gets. Run it after `npm run build`.

import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { runInNewContext } from 'node:vm';
import MiniSearch from 'minisearch';

const SITE = new URL('../target/site/', import.meta.url);

/** @param {string} path */
const read = (path) => readFileSync(new URL(path, SITE), 'utf8');

async function loadIndex() {
  const [chunk] = globSync('assets/chunks/@localSearchIndexroot.*.js', { cwd: SITE });
  const script = /<script>(window\.__VP_HASH_MAP__.*?)<\/script>/s.exec(read('index.html'))?.[1];
  const { options, searchOptions } = runInNewContext(`${script}; window.__VP_SITE_DATA__`, { window: {} }).themeConfig.search.options.miniSearch;
  return MiniSearch.loadJSON((await import(new URL(chunk, SITE).href)).default, { storeFields: ['title', 'titles'], searchOptions, ...options });
}

const index = await loadIndex();

/**
 * Returns the rows of a page's generated table, as the Markdown has them.
 * @param {string} page
 * @returns {{ name: string, second: string }[]}
 */
function rowsOf(page) {
  const [, table] = readFileSync(new URL(`../../docs/reference/${page}.md`, import.meta.url), 'utf8').split(/<!-- (?:generated:.*|end) -->/);
  const rows = [...table.matchAll(/^\| `(.+?)`.*? \| (.*?) \|/gm)].map(([, name, second]) => ({ name, second }));
  assert.ok(rows.length > 0, `${page} has no generated table`);
  return rows;
}

/**
 * Checks that each spelling of each name finds the row of that name first.
 * @param {string} page
 * @param {(name: string) => string[]} spellingsOf
 */
function assertRowsComeFirst(page, spellingsOf) {
  const misses = rowsOf(page).flatMap(({ name }) => spellingsOf(name).flatMap((question) => {
    const [hit] = index.search(question);
    return hit?.id.includes(`/${page}.html#row-`) && hit.title.replace(/ \{.*/, '') === name ? [] : [`${question} finds ${hit?.id}`];
  }));
  assert.equal(misses.length, 0, misses.slice(0, 20).join('\n'));
}

// The start of the address of the first hit, and the questions that lead there.
const QUESTIONS = {
  'operate/troubleshooting.html#a-queue-is-stuck': ['stuck queue', 'queue blocked', 'offset does not move', "offsets don't move", 'consumer stuck', 'my queue is frozen', 'lag grows'],
  'recipes/webhooks.html#send-webhooks': ['webhook', 'webhooks'],
  'recipes/slow-provider.html': ['noisy neighbour', 'noisy neighbors'],
  'recipes/database-changes.html': ['debounce', 'debouncing'],
  'recipes/rate-limited-api.html': ['rate limit', 'throttling'],
  'recipes/keda.html': ['autoscaling'],
  'recipes/testing.html': ['testcontainers', 'testconta', 'testcontaners'],
  'start/failures.html': ['poison pill'],
  'start/duplicates.html': ['idempotent', 'exactly once'],
  'operate/dead-letters.html': ['DLQ', 'dead letter queue', 'redrive DLQ'],
  'concepts/rebalances.html': ['rebalancing'],
  'reference/configuration.html#row-retry-max-attempts': ['max-attempts', 'max attempts', 'retry.max-att', 'default of retry.max-attempts']
};

for (const [address, questions] of Object.entries(QUESTIONS)) {
  for (const question of questions) {
    test(`"${question}" leads to ${address}`, () => {
      const hits = index.search(question).slice(0, 3).map((hit) => hit.id);
      assert.ok(hits[0]?.includes('/' + address), `The first hits are: ${hits.join(', ')}`);
    });
  }
}

test('a key finds its row, however it is written', () => {
  assertRowsComeFirst('configuration', (key) => {
    const short = key.replace('kafka-queue.', '');
    const full = key === short ? `kafka-queue.listeners.trip-billing.${key}` : key;
    const prefixes = key === short ? ['kafka-queue.defaults.', 'kafka-queue.listeners.<id>.', 'kafka-queue.listeners[orders.v1].'] : [];
    return [
      ...[short, full].flatMap((each) => [each, `${each}: 5`, each.replace(/-(\w)/g, (dash, letter) => letter.toUpperCase())]),
      ...prefixes.map((prefix) => prefix + key),
      full.replace(/[.-]/g, '_').toUpperCase() + '=5',
      full.replaceAll('-', '').replaceAll('.', '_').toUpperCase()
    ];
  });
});

test('the excerpt of a key begins with its default', () => {
  const page = read('reference/configuration.html');
  for (const { name, second } of rowsOf('configuration').filter((row) => row.second)) {
    const anchor = index.search(name)[0].id.split('#')[1];
    assert.ok(page.includes(`<tr id="${anchor}">`), name);
    assert.equal(new RegExp(`href="#${anchor}"></a></h6><p class="cell" data-label="Default"><code>(.*?)</code>`).exec(page)?.[1], second.replaceAll('`', ''), name);
  }
});

test('a finding finds its row', () => {
  assertRowsComeFirst('findings', (kind) => [kind, kind.toLowerCase()]);
});

test('a meter finds its row, by its name in Prometheus or Micrometer', () => {
  assertRowsComeFirst('meters', (name) => [name, `${name}{queue="billing"}`, name.replace(/_(total|seconds|bytes)$/, '').replaceAll('_', '.')]);
});

test('the pages for users come first, also for a topic of the pages for maintainers', () => {
  for (const question of ['crash search', 'engine', 'tenants and lanes', 'verdict', 'outage', 'jobs', 'deferred keys', 'slow provider', 'throughput']) {
    const hits = index.search(question).map((hit) => /\/(start|concepts|recipes|operate|reference)\//.test(hit.id));
    assert.ok(hits[0] || !hits.includes(true), question);
  }
});
