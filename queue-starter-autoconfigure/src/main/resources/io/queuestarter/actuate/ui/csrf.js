// The page proves that a request is its own by repeating the cookie XSRF-TOKEN in a header, which other sites cannot do.

const cookie = () => /(?:^|; )XSRF-TOKEN=([^;]+)/.exec(document.cookie)?.[1];

/** Starts a token that the page has made. */
const OWN = 'page-';

/** @type {boolean | undefined} whether the server expects the token in the masked form, once that is known */
let isMasked;

/**
 * The server only compares cookie and header. So the page sets the cookie itself if it sees none,
 * for example because a gateway has changed the path for which the server has set it.
 */
function secret() {
  if (!cookie()) {
    document.cookie = `XSRF-TOKEN=${OWN}${crypto.getRandomValues(new Uint32Array(4)).join('-')}; Path=${new URL('..', location.href).pathname}; SameSite=Strict`;
  }
  return decodeURIComponent(cookie() ?? '');
}

/**
 * The masked form is a mask, followed by the token XOR that mask. Zeros will do, because a mask only protects tokens in compressed answers.
 * @param {string} token
 */
const masked = (token) => btoa('\0'.repeat(token.length) + token).replaceAll('+', '-').replaceAll('/', '_');

/**
 * Sends a request with the token. If its form may have caused a refusal, which has changed nothing, it tries the other form.
 * @param {(header: Record<string, string>) => Promise<Response>} send
 */
export async function withCsrfToken(send) {
  const sendAs = (/** @type {boolean} */ masks) => send({ 'X-XSRF-TOKEN': masks ? masked(secret()) : secret() });
  // By default, Spring Security sets no cookie in advance, and expects the masked form.
  // A good guess matters, because a browser forgets its password after a 401.
  const wasMasked = isMasked ?? secret().startsWith(OWN);
  const first = await sendAs(wasMasked);
  // A chain that also guards its error page turns a failed CSRF check into 401 or a redirect.
  // With the server's own cookie, 403 means a missing role, and a second try could cause such a 401.
  const mayBeWrongForm = first.status === 401 || first.type === 'opaqueredirect' || (first.status === 403 && secret().startsWith(OWN));
  if (!mayBeWrongForm) {
    return first;
  }
  const second = await sendAs(!wasMasked);
  if (second.ok) {
    isMasked = !wasMasked;
  }
  return second;
}
