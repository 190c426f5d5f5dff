// Keeps the keyboard's place while the elements around it are replaced.

const FOCUSABLE = 'a, button, summary, input, select, textarea, [tabindex]';

/** @param {Element} element */
const nameOf = (element) => element.tagName + (element.getAttribute('href') ?? element.ariaLabel ?? element.textContent);

/**
 * The element itself, or the one that has replaced it.
 * @param {HTMLElement} element
 */
const successorOf = (element) => element.isConnected ? element : document.getElementById(element.id);

/**
 * Notes the focused element.
 * @returns {() => void} if the focus was lost since, gives it to that element's successor, or else to the nearest part around it
 */
export function markFocus() {
  /** @type {HTMLElement[]} */
  const path = [];
  for (let element = document.activeElement; element instanceof HTMLElement && element !== document.body; element = element.parentElement) {
    path.push(element);
  }
  return () => {
    const around = document.activeElement === document.body && path.map(successorOf).find(Boolean);
    if (!around) {
      return;
    }
    // A button with an id acts on its own row, so the focus must not slip to its namesake in another.
    const twins = path[0].matches('[id]') && !around.matches('tr') ? [] : [...around.querySelectorAll(FOCUSABLE)];
    const target = /** @type {HTMLElement} */ (twins.find((twin) => nameOf(twin) === nameOf(path[0])) ?? around);
    if (!target.matches(FOCUSABLE)) {
      target.tabIndex = -1;
    }
    target.focus({ preventScroll: true });
  };
}
