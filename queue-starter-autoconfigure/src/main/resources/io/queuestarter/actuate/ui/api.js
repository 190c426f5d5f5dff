// Calls the actuator endpoints beside this page, and explains their errors.

import { withCsrfToken } from './csrf.js';
import { NO_PROMPT, offerLogin, withLogin } from './login.js';
import { textOf } from './problems.js';

const ACCEPT = 'application/json';

const JSON_BODY = { 'Content-Type': 'application/json' };

export class Failure extends Error {

  /**
   * @param {number} code
   * @param {string} endpoint
   * @param {boolean} isRead
   * @param {Partial<Problem>} problem
   */
  constructor(code, endpoint, isRead, problem) {
    super(problem.type?.startsWith('queue/') ? textOf(problem) : reason(code, endpoint, isRead));
    this.code = code;
    this.allowed = problem.allowed;
  }

}

/**
 * Explains a status that does not come from the endpoint itself.
 * @param {number} code
 * @param {string} endpoint
 * @param {boolean} isRead
 */
function reason(code, endpoint, isRead) {
  switch (code) {
    case 400: case 414: case 431: return `The server refused the request with status ${code}. Is your text too long?`;
    case 403: return isRead ? 'You may not see this.' : 'You may not do this. If you should, see the page Setup.';
    case 404: return endpoint ? `The endpoint '${endpoint}' is not exposed. See the page Setup.` : 'No instance reports on this queue or partition.';
    case 405: return `The endpoint '${endpoint || 'queues'}' is read-only. See the page Setup.`;
    default: return `The request failed with status ${code}.`;
  }
}

/**
 * @param {string[]} parts
 * @param {RequestInit} options
 * @param {Record<string, string>} query
 */
function request(parts, options, query = {}) {
  const address = ['../' + parts.map(encodeURIComponent).join('/'), String(new URLSearchParams(query))].filter(Boolean).join('?');
  // A redirect leads to a login, often on a host that the page may not ask.
  const send = (csrf = {}) => withLogin((login) => fetch(address, { redirect: 'manual', ...options, headers: { Accept: ACCEPT, ...options.headers, ...login, ...csrf } }));
  return options.method ? withCsrfToken(send) : send();
}

/**
 * @param {string[]} parts
 * @param {Response} response
 * @param {boolean} isRead
 */
async function answer(parts, response, isRead) {
  const text = await response.text();
  const json = text.startsWith('{') ? JSON.parse(text) : {};
  const status = response.type === 'opaqueredirect' ? 401 : response.status;
  // Whoever may not read 'queues' can use no view.
  const lacksRole = status === 403 && isRead && parts[0] === 'queues' && (json.type === 'queue/role-missing' || !json.type?.startsWith('queue/'));
  if (status === 401 || lacksRole) {
    throw new Failure(status, parts[0], isRead, { type: 'queue/login', detail: await offerLogin(response), hint: json.type === 'queue/role-missing' ? json.detail : null });
  }
  if (!response.ok) {
    // The endpoint 'queues' answers 404 for what it does not know.
    throw new Failure(status, parts[0] === 'queues' && parts.length > 1 ? '' : parts[0], isRead, json);
  }
  return json;
}

/**
 * Reads. If an instance has died, a balancer sends the second try to another one.
 * @param {string[]} parts of the path
 * @param {Record<string, string>} query
 */
export async function get(parts, query = {}) {
  const ask = () => request(parts, {}, query);
  return answer(parts, await ask().then((response) => response.status === 502 || response.status === 504 ? ask() : response, ask), true);
}

/**
 * Acts.
 * @param {string[]} parts of the path
 * @param {Record<string, string | boolean> | null} body null for DELETE
 */
export async function send(parts, body) {
  return answer(parts, await (body ? post(parts, body, { headers: JSON_BODY }) : request(parts, { method: 'DELETE' })), false);
}

/**
 * The application's mapper reads the body, and refuses it if it expects a root name or type ids.
 * Nothing was done in that case, so the parameters are sent again as a query.
 * @param {string[]} parts of the path
 * @param {Record<string, string | boolean>} body
 * @param {RequestInit} options
 */
async function post(parts, body, options) {
  const json = JSON.stringify(body);
  const response = await request(parts, { ...options, method: 'POST', body: json });
  if (response.status !== 400 || (await response.clone().text()).includes('"queue/')) {
    return response;
  }
  // Addresses are logged, so they must not contain an edited record.
  if (parts[0] === 'queuedlq' && ('value' in body || 'headers' in body)) {
    throw new Failure(400, parts[0], false, { type: 'queue/unreadable-body', detail: 'The server could not read the edited record.',
      hint: "Is it too long, or does the application's JSON mapper expect a root name or type ids?" });
  }
  return request(parts, { ...options, method: 'POST' }, JSON.parse(json));
}

/**
 * Sends an action that does nothing. Only a real request meets all rules, also those of a gateway.
 * @param {string[]} parts of the path
 * @returns {Promise<{ status: number, missing?: string }>} its status, and what the endpoint says if a role is missing
 */
export async function tryAction(parts) {
  const response = await post(parts, { action: 'check' }, { headers: { ...JSON_BODY, ...NO_PROMPT } });
  /** @type {Partial<Problem>} */
  const problem = response.status === 403 ? await response.json().catch(() => ({})) : {};
  return { status: response.type === 'opaqueredirect' ? 401 : response.status, missing: problem.type === 'queue/role-missing' ? problem.hint ?? undefined : undefined };
}

/** @param {unknown} error */
export function explain(error) {
  if (error instanceof Failure) {
    return error.message;
  }
  return error instanceof TypeError && /fetch|network|load/i.test(error.message) ? 'No instance answers.' : `The page has failed: ${error}`;
}
