// Indents JSON. Parsing and writing it again would change long numbers, and drop repeated names.

const TOKEN = /"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|[^\s"{}[\],:]+/g;

/** Deeper levels are not indented further, so that the text stays small. */
const DEEPEST = 20;

/**
 * @param {string} text
 * @returns {boolean}
 */
export function isJson(text) {
  try {
    return typeof JSON.parse(text) === 'object';
  }
  catch {
    return false;
  }
}

/** @param {string} text stays as it is unless it is JSON */
export function indented(text) {
  let depth = 0;
  const line = (/** @type {number} */ step) => '\n' + '  '.repeat(Math.min(depth += step, DEEPEST));
  return isJson(text) ? (text.match(TOKEN) ?? []).map((token) => {
    switch (token) {
      case '{': case '[': return token + line(1);
      case '}': case ']': return line(-1) + token;
      case ',': return token + line(0);
      default: return token === ':' ? ': ' : token;
    }
  }).join('') : text;
}
