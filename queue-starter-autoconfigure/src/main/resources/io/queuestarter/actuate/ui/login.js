// Offers the way back in after a refusal: the application's own login, or a form for a bearer token if it has no other.
// The token stays in a variable, so a reload forgets it.

import { h, quiet } from './dom.js';
import { noteForReturn } from './return.js';

let token = '';

/** Whether a request has succeeded without a token. */
let hadSession = false;

/** @type {Promise<boolean> | undefined} */
let isPageOpenForTokens;

/**
 * With this header, Spring Security asks for no password if it refuses. The browser's prompt would hide that a session has expired.
 * The first request must go without it, because a browser sends its password to a new path only when it is asked.
 */
export const NO_PROMPT = { 'X-Requested-With': 'XMLHttpRequest' };

const EXPIRED = 'Your session has expired.';

/**
 * Sends a request with the token. If it is refused and the user has meanwhile entered another token, it is sent again.
 * @param {(header: Record<string, string>) => Promise<Response>} send
 * @returns {Promise<Response>}
 */
export async function withLogin(send) {
  const used = token;
  const response = await send(used ? { Authorization: 'Bearer ' + used } : hadSession ? NO_PROMPT : {});
  if (response.ok && !used) {
    hadSession = true;
    document.getElementById('expired')?.remove();
  }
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

/** Any request for the page leads to the application's login. With this query, it does so at once. */
const showExpiry = () => document.getElementById('main')?.before(h('div', { id: 'expired', className: 'panel', role: 'alert' },
  h('p', {}, h('strong', {}, EXPIRED), ' This view and your unsent edits are kept.'),
  h('button', { className: 'go', onclick: () => location.assign('?login' + location.hash) }, 'Sign in again')));

/**
 * Shows how the user can end a refusal.
 * @param {Response} refusal a redirect, or status 401 or 403
 * @returns {Promise<string>} what is wrong
 */
export async function offerLogin(refusal) {
  const lacksRole = refusal.status === 403;
  isPageOpenForTokens ??= fetch('index.html', { method: 'HEAD', redirect: 'manual' }).then((page) => page.ok && asksForToken(page), () => false);
  // A service that has both kinds of login also answers the users of its form with a request for a token.
  const needsToken = token || (!hadSession && ((!lacksRole && asksForToken(refusal)) || await isPageOpenForTokens));
  if (!needsToken) {
    if (!lacksRole && !document.getElementById('expired')) {
      showExpiry();
    }
    return lacksRole ? 'You are signed in, but none of your roles may see this.' : EXPIRED;
  }
  if (!document.getElementById('login')) {
    showForm();
  }
  // Without a login, the view below would only show empty charts.
  document.getElementById('login')?.classList.toggle('alone', !token || !lacksRole);
  return !token ? 'This service needs an access token.' : lacksRole ? 'The token is not valid, or lacks a role that may see this.' : 'The token is not valid, or has expired.';
}

// The user may also reload the page to get to the login.
addEventListener('pagehide', () => document.getElementById('expired') && noteForReturn());
