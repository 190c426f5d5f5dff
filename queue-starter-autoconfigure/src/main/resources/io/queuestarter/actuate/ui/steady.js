// Keeps rows where the user has seen them, so that a click hits what it was aimed at.

/** Milliseconds for which the pointer must rest on a table before its rows may change. */
const REST = 800;

/** Figures may not become older than this many milliseconds for it. */
const LONGEST_WAIT = 5000;

let movedAt = -Infinity;

/** A click needs its element from the press to the release. */
let isPressed = false;

/** @type {Map<string, Map<string, number>>} for each list of the view, the place of each row */
const places = new Map();

/** Resolves when the user does not aim at a row. */
export async function steady() {
  const end = performance.now() + LONGEST_WAIT;
  while ((isPressed || performance.now() - movedAt < REST) && performance.now() < end) {
    await new Promise((resolve) => setTimeout(resolve, 100));
  }
}

/**
 * Sorts the rows of a list as the view has first seen them. New ones come last.
 * @template Row
 * @param {string} list its name
 * @param {Row[]} rows
 * @param {(row: Row) => string} idOf
 */
export function inPlace(list, rows, idOf) {
  const before = places.get(list);
  const placeOf = (/** @type {Row} */ row) => before?.get(idOf(row)) ?? before?.size ?? 0;
  const sorted = rows.toSorted((one, other) => placeOf(one) - placeOf(other));
  places.set(list, new Map(sorted.map((row, index) => [idOf(row), index])));
  return sorted;
}

export const forgetPlaces = () => places.clear();

['pointerdown', 'pointerup', 'pointercancel'].forEach((type) => addEventListener(type, () => isPressed = type === 'pointerdown'));
addEventListener('pointermove', ({ target, buttons }) => {
  isPressed = buttons > 0;
  if (target instanceof Element && target.closest('table')) {
    movedAt = performance.now();
  }
});
