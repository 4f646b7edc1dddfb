// SPDX-License-Identifier: Apache-2.0

// Takes the paths of znodes apart, and puts them together.

/**
 * @param {string} parent
 * @param {string} name
 */
export function join(parent, name) {
  return parent === '/' ? `/${name}` : `${parent}/${name}`;
}

/**
 * Returns the path of the parent. The root is its own parent.
 * @param {string} path
 */
export function parentOf(path) {
  return path.slice(0, path.lastIndexOf('/')) || '/';
}

/** @param {string} path */
export function nameOf(path) {
  return path.slice(path.lastIndexOf('/') + 1);
}

/**
 * Returns the paths from the root down to this one: /, /a and /a/b for /a/b.
 * @param {string} path
 * @returns {string[]}
 */
export function lineOf(path) {
  return path === '/' ? [path] : [...lineOf(parentOf(path)), path];
}

/**
 * Returns a path as part of a URL. Dubbo's names hold percent signs, which are encoded again.
 * @param {string} path
 */
export function encodePath(path) {
  return path.split('/').map(encodeURIComponent).join('/');
}
