// Brings the user back after a login that has left the page: to the view of the link, and to unsent edits.

/** The server's script before a login form writes this note, too. */
const ADDRESS = 'queueui-address';

const WORK = 'queueui-work';

/** @param {string} name */
function take(name) {
  // A browser that blocks cookies has no storage, and no login to return from.
  const note = navigator.cookieEnabled ? sessionStorage.getItem(name) : null;
  if (note) {
    sessionStorage.removeItem(name);
  }
  return note;
}

/** With the application's own access rules, no script runs before the login. But its form inherits the end of the link. */
function addressOfLoginForm() {
  /** @type {{ entries: () => { url: string | null }[], currentEntry: { index: number } | null } | undefined} */
  const visits = Reflect.get(window, 'navigation');
  const earlier = (visits?.entries() ?? []).slice(0, visits?.currentEntry?.index ?? 0).map(({ url }) => new URL(url ?? location.href));
  return earlier.slice(earlier.findLastIndex(({ pathname }) => !/(log|sign).?in/i.test(pathname)) + 1).find(({ hash }) => hash.startsWith('#/'))?.hash;
}

/** @type {{ state?: unknown, drafts?: [string, Draft][] }} */
const work = JSON.parse(take(WORK) ?? '{}');

const noted = take(ADDRESS) ?? addressOfLoginForm();

/** The unsent edits, by queue and dead letter. They are stored only during a login. */
export const drafts = new Map(work.drafts);

// The query is what the login has added.
history.replaceState(history.state ?? work.state, '', location.pathname + (location.hash || (noted ?? '')));

/** Call it when the page is left for a login. */
export function noteForReturn() {
  sessionStorage.setItem(ADDRESS, location.hash);
  sessionStorage.setItem(WORK, JSON.stringify({ state: history.state, drafts: [...drafts] }));
}
