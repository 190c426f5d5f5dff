import js from '@eslint/js';
import globals from 'globals';

const markup = ['innerHTML', 'outerHTML', 'insertAdjacentHTML'].map((property) => ({ property, message: 'Text from records must stay text.' }));

export default [
  // The site may be built at the same time.
  { ignores: ['src/site/.vitepress/.temp/', 'src/site/.vitepress/cache/'] },
  js.configs.recommended,
  { languageOptions: { globals: globals.browser }, rules: { eqeqeq: 'error', 'prefer-const': 'error', 'no-restricted-properties': ['error', ...markup] } },
  { files: ['**/*.mjs'], languageOptions: { globals: globals.node } }
];
