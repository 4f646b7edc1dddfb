// SPDX-License-Identifier: Apache-2.0

// Builds elements. A string always becomes a text node, so no name or value can turn into markup.

/** @typedef {Node | string | false | null | undefined} Leaf */
/** @typedef {Leaf | Leaf[] | (Leaf | Leaf[])[]} Child */
/** @typedef {Record<string, string | number | boolean | null | undefined | ((event: never) => unknown)>} Attributes */

/**
 * Returns a new HTML element. An attribute whose value is a function is a listener, as in `onclick`.
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Attributes} [attributes]
 * @param {...Child} children
 */
export function h(tag, attributes = {}, ...children) {
  return fill(assign(document.createElement(tag), attributes), ...children);
}

/**
 * Returns a new SVG element.
 * @template {keyof SVGElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {Attributes} [attributes]
 * @param {...Child} children
 */
export function svg(tag, attributes = {}, ...children) {
  return fill(assign(document.createElementNS('http://www.w3.org/2000/svg', tag), attributes), ...children);
}

/**
 * Sets attributes, and removes those that are false or null. ARIA spells its booleans out.
 * @template {Element} E
 * @param {E} element
 * @param {Attributes} attributes
 */
export function assign(element, attributes) {
  for (const [name, value] of Object.entries(attributes)) {
    if (typeof value === 'function') {
      element.addEventListener(name.slice(2), /** @type {EventListener} */ (value));
    } else if (value == null || (value === false && !name.startsWith('aria-'))) {
      element.removeAttribute(name);
    } else {
      element.setAttribute(name, value === true && !name.startsWith('aria-') ? '' : String(value));
    }
  }
  return element;
}

/**
 * Replaces the children of an element.
 * @template {Element} E
 * @param {E} element
 * @param {...Child} children
 */
export function fill(element, ...children) {
  const fragment = document.createDocumentFragment(); // a call cannot take 100,000 arguments
  for (const child of children.flat(2)) {
    if (child) fragment.append(child);
  }
  element.replaceChildren(fragment);
  return element;
}

/**
 * Replaces the children of an element that shows live data. What looks the same stays, so that scroll positions, selected
 * text and a click in progress survive. If the focus is lost, the control with the same `data-key` gets it back.
 * @param {HTMLElement} element
 * @param {...Child} children
 */
export function refill(element, ...children) {
  const key = element.contains(document.activeElement) && document.activeElement?.getAttribute('data-key');
  merge(element, fill(h('div'), ...children));
  const again = key && element.querySelector(`[data-key="${CSS.escape(key)}"]`);
  if (again instanceof HTMLElement && !element.contains(document.activeElement)) again.focus({ preventScroll: true });
}

/** Elements that only hold others, and have no listeners. */
const boxes = 'div:not(.segments), section, header, p, ul, li, table, tbody, tr, td';

/**
 * Gives an element the children of another.
 * @param {Element} element
 * @param {Element} model
 */
function merge(element, model) {
  const [olds, news] = [[...element.childNodes], [...model.childNodes]];
  news.forEach((node, i) => {
    const old = olds[i];
    if (!old) element.append(node);
    else if (old.isEqualNode(node)) return;
    else if (old instanceof Element && node instanceof Element && old.matches(boxes) && old.cloneNode().isEqualNode(node.cloneNode())) merge(old, node);
    else old.replaceWith(node);
  });
  for (const old of olds.slice(news.length)) old.remove();
}

let ids = 0;

/** Returns an id that no other element has. */
export function newID() {
  return `id${++ids}`;
}
