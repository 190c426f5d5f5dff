// A text area turns each line end into \n. This gives an edited text the line ends of its original back.

/** A table of this many pairs of lines still takes only some milliseconds. */
const MOST_PAIRS = 4_000_000;

/**
 * The number of characters that two lines have in common at their start and end, relative to the longer one.
 * @param {string} one
 * @param {string} other
 */
function likeness(one, other) {
  const most = Math.min(one.length, other.length);
  let start = 0;
  let end = 0;
  while (start < most && one[start] === other[start]) {
    start++;
  }
  while (start + end < most && one.at(-1 - end) === other.at(-1 - end)) {
    end++;
  }
  return (start + end + 0.5) / (Math.max(one.length, other.length) + 1);
}

/**
 * Pairs edited lines with original ones, in order. Equal lines count more than any similar ones.
 * @param {string[]} before
 * @param {string[]} after
 * @returns {number[]} for each edited line, the index of its original, or of a neighbour if it is new
 */
function originals(before, after) {
  const best = Array.from({ length: before.length + 1 }, () => new Float64Array(after.length + 1));
  const paired = (/** @type {number} */ old, /** @type {number} */ line) => best[old + 1][line + 1] + (before[old] === after[line] ? after.length : likeness(before[old], after[line]));
  for (let old = before.length - 1; old >= 0; old--) {
    for (let line = after.length - 1; line >= 0; line--) {
      best[old][line] = Math.max(paired(old, line), best[old + 1][line], best[old][line + 1]);
    }
  }
  let old = 0;
  return after.map((_, line) => {
    while (old < before.length && best[old][line] > Math.max(paired(old, line), best[old][line + 1])) {
      old++;
    }
    return old < before.length && best[old][line] === paired(old, line) ? old++ : Math.max(0, old - 1);
  });
}

/**
 * @param {string} original
 * @param {string} edited the value of the text area
 * @returns {string | null} null if there are too many lines with different ends
 */
export function withLineEnds(original, edited) {
  const ends = original.match(/\r\n?|\n/g) ?? ['\n'];
  const [before, after] = [original.split(/\r\n?|\n/), edited.split('\n')];
  if (new Set(ends).size === 1) {
    return after.join(ends[0]);
  }
  if (before.length * after.length > MOST_PAIRS) {
    return null;
  }
  return originals(before, after).map((old, line) => after[line] + (line < after.length - 1 ? ends[old] ?? ends.at(-1) : '')).join('');
}
