import './site.css';

export { default } from 'vitepress/theme';

// The search field takes only 64 characters, which would cut off a key with its prefix and the id of a queue.
globalThis.document?.addEventListener('focusin', () => globalThis.document.querySelector('#localsearch-input')?.removeAttribute('maxlength'));
