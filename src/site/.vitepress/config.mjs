// Settings of the site, which VitePress builds from the Markdown files in src/docs.

import { fileURLToPath } from 'node:url';
import { slug } from 'github-slugger';
import { defineConfig } from 'vitepress';
import { adaptLinks, REPOSITORY } from './links.mjs';
import { readParts } from './parts.mjs';
import { framePictures } from './pictures.mjs';
import { identifyRows, labelCells } from './rows.mjs';
import { search } from './search.mjs';

const parts = readParts();

export default defineConfig({
  title: 'Queue Starter',
  description: 'Use a Kafka topic as a message queue in Spring Boot',
  base: '/queue-starter/',
  srcDir: '../docs',
  outDir: 'target/site',
  cacheDir: 'target/cache',
  rewrites: (path) => path.replace('README.md', 'index.md'),
  head: [['link', { rel: 'icon', href: 'data:,' }]],
  markdown: {
    // The anchors are those of GitHub, so that one link works in both places.
    anchor: { slugify: (heading) => slug(heading) },
    // Otherwise a text such as "{lane}" would become an attribute.
    attrs: { disable: true },
    config: (markdown) => markdown.use(adaptLinks).use(identifyRows).use(labelCells).use(framePictures)
  },
  // The pages lie outside this folder, so they would not find Vue.
  vite: { resolve: { alias: [{ find: /^vue(\/server-renderer)?$/, replacement: fileURLToPath(new URL('../node_modules/vue', import.meta.url)) + '$1' }] } },
  themeConfig: {
    nav: [{ text: 'Javadoc', link: '/javadoc/index.html', target: '_self' }, { text: 'Source', link: REPOSITORY }],
    sidebar: parts,
    outline: [2, 3],
    // Code and tables need the whole width, so a menu holds the outline.
    aside: false,
    search: { provider: 'local', options: search }
  }
});
