// Asks for a bearer token, if the service has no other login. The token stays in this variable, so a reload forgets it.

import { h, quiet } from './dom.js';

let token = '';

/** @type {Promise<boolean> | undefined} */
let isPageOpenForTokens;

/**
 * Sends a request with the token. If it is refused and the user has meanwhile entered another token, it is sent again.
 * @param {(header: Record<string, string>) => Promise<Response>} send
 * @returns {Promise<Response>}
 */
export async function withLogin(send) {
  const used = token;
  const response = await send(used ? { Authorization: 'Bearer ' + used } : {});
  return used !== token && [401, 403].includes(response.status) ? withLogin(send) : response;
}

/** @param {Response} response */
const asksForToken = (response) => /^Bearer/i.test(response.headers.get('WWW-Authenticate') ?? '');

function showForm() {
  const input = h('input', { type: 'password', autocomplete: 'off', required: true, pattern: '[ -~]+', title: 'A token has only ASCII characters.' });
  const form = h('form', { id: 'login', ariaLabel: 'Sign in', onsubmit: (event) => {
    event.preventDefault();
    // People also paste the whole header, or a string from JSON.
    token = input.value.replace(/^[\s"']*(Authorization:\s*)?(Bearer\s+)?|[\s"',]+$/gi, '');
    form.remove();
    dispatchEvent(new Event('login'));
  } }, h('h1', {}, 'Sign in'), h('label', {}, 'Access token', input), h('button', { className: 'go' }, 'Sign in'),
  quiet('Paste a bearer token for this service. The page forgets it when you reload or close it.'));
  document.getElementById('main')?.before(form);
  input.focus();
}

/**
 * Shows the form if a token could end a refusal.
 * @param {Response} refusal with status 401 or 403
 * @returns {Promise<string>} what is wrong, or an empty text if the service takes no tokens
 */
export async function offerLogin(refusal) {
  isPageOpenForTokens ??= fetch('index.html', { method: 'HEAD' }).then(asksForToken, () => false);
  if (!asksForToken(refusal) && !await isPageOpenForTokens) {
    return '';
  }
  if (!document.getElementById('login')) {
    showForm();
  }
  // Without a login, the view below would only show empty charts.
  document.getElementById('login')?.classList.toggle('alone', !token || refusal.status === 401);
  return !token ? 'This service needs an access token.' : refusal.status === 401 ? 'The token is not valid, or has expired.' : 'The token is not valid, or lacks a role that may see this.';
}
