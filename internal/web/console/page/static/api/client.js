// SPDX-License-Identifier: Apache-2.0

// Calls the console's API. The types come from openapi.yaml, so tsc refuses a route or a field that it does not describe.

import { bound } from './binding.js';
import { Failure, isOutage } from './failure.js';

/** @import { components, paths } from 'openapi' */
/** @typedef {components['schemas']} Schemas */
/** @typedef {'get' | 'post' | 'put' | 'delete'} Method */

/**
 * @template {Method} M
 * @typedef {{[R in keyof paths]: paths[R] extends Record<M, object> ? R : never}[keyof paths]} Route
 */
/**
 * @template Operation
 * @typedef {Operation extends {parameters: {query?: infer Q}} ? Omit<NonNullable<Q>, 'ensemble'> : never} Query
 */
/**
 * @template Operation
 * @typedef {Operation extends {requestBody?: {content: {'application/json': infer B}}} ? B : Blob} Body
 */
/**
 * @template Operation
 * @typedef {Operation extends {responses: infer R}
 *   ? R[keyof R & (200 | 201)] extends {content: {'application/json': infer A}} ? A : unknown : never} Answer
 */
/**
 * @template Operation
 * @typedef {{params?: Record<string, string>, query?: Query<Operation>, body?: Body<Operation>, signal?: AbortSignal}} Request
 */

/** Has an ErrorEvent "error" for each call that fails. */
export const failures = new EventTarget();

/**
 * Returns the URL of a route, for the ensemble that the page is bound to.
 * @param {string} route
 * @param {Record<string, string>} [params] The values for the braces in the route.
 * @param {object} [query]
 */
function urlOf(route, params, query) {
  const url = new URL(`.${route.replace(/\{(\w+)\}/g, (_, name) => encodeURIComponent(params?.[name] ?? ''))}`, document.baseURI);
  for (const [name, value] of Object.entries({ ensemble: bound.ensemble?.name, ...query })) {
    for (const one of [value ?? []].flat()) url.searchParams.append(name, String(one));
  }
  return url;
}

/**
 * Sends a request, and returns its response if that is a success. Otherwise it throws a Failure.
 * @template {Method} M
 * @template {Route<M>} R
 * @param {M} method
 * @param {R} route
 * @param {Request<paths[R][M]>} [request]
 */
export async function send(method, route, { params, query, body, signal } = {}) {
  const json = body !== undefined && !(body instanceof Blob);
  const response = await transfer(signal, fetch(urlOf(route, params, query), {
    method: method.toUpperCase(),
    headers: {
      'X-Console-Binding': bound.ensemble?.binding ?? '',
      'X-Time-Zone': Intl.DateTimeFormat().resolvedOptions().timeZone,
      ...(json && { 'Content-Type': 'application/json' }),
    },
    body: body instanceof Blob ? body : JSON.stringify(body),
    signal,
  }));
  if (response.ok) return response;
  // A proxy in front of the console answers in a form of its own.
  const answer = await response.json().catch(() => null);
  throw announce(answer?.code ? answer : { code: response.status > 501 ? 'Offline' : 'Proxy', message: `the response has status ${response.status}` });
}

/**
 * Calls a route, and returns its JSON.
 * @template {Method} M
 * @template {Route<M>} R
 * @param {M} method
 * @param {R} route
 * @param {Request<paths[R][M]>} [request]
 * @returns {Promise<Answer<paths[R][M]>>}
 */
export async function call(method, route, request = {}) {
  try {
    const response = await send(method, route, request);
    return JSON.parse((await transfer(request.signal, response.text())) || 'null');
  } catch (error) {
    if (error instanceof Failure && isOutage(error) && writes(method, route, request)) {
      error.hint = `The change may have been made, so check before you try again. ${error.hint ?? ''}`;
    }
    throw error;
  }
}

/**
 * Reports whether a call changes znodes or servers.
 * @param {Method} method
 * @param {string} route
 * @param {{query?: unknown, body?: unknown}} request
 */
function writes(method, route, { query, body }) {
  const isPreview = [query, body].some((part) => Object(part).dryRun);
  return method !== 'get' && !isPreview && !/\/(merge|locks|login|credentials|name)\b/.test(route);
}

/**
 * Waits for the network, and turns its error into a Failure.
 * @template T
 * @param {AbortSignal | undefined} signal
 * @param {Promise<T>} pending
 */
export async function transfer(signal, pending) {
  try {
    return await pending;
  } catch {
    signal?.throwIfAborted();
    throw announce({ code: 'Offline', message: 'the connection to the console has failed' });
  }
}

/** @param {Schemas['Error']} answer */
function announce(answer) {
  const error = new Failure(answer);
  failures.dispatchEvent(new ErrorEvent('error', { error }));
  return error;
}
