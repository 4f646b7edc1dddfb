// SPDX-License-Identifier: Apache-2.0

// Replaces mdBook's ranking, and adds search in Chinese. Both use the text of each section, which the index stores.
//
// mdBook ranks a common word in a title above a rare word in a body. It also splits words only at spaces and
// hyphens, so it finds neither "myid" in "/data/myid" nor a word in a Chinese sentence.

'use strict';

/** @typedef {{ title: string, body: string, breadcrumbs: string }} Section */

(() => {
  const { Index, stemmer, stopWordFilter } = Reflect.get(window, 'elasticlunr');
  const { prototype } = Index;

  // BM25's usual k1 and b.
  const saturation = 1.2;
  const lengthPenalty = 0.75;
  // A word in a heading counts as this many in the body.
  const headingWeight = 3;

  /** @type {{ ref: string, doc: Section, heading: string[], body: string[] }[] | undefined} */
  let sections;

  /**
   * Drops the suffix of Java's class names, so that "NoNodeException" finds "NoNode".
   * @param {string} text
   * @returns {string[]}
   */
  function stems(text) {
    const words = text.toLowerCase().split(/\Bexception\b|[^a-z0-9]+/);
    return words.filter((word) => stopWordFilter(word)).map((word) => stemmer(word));
  }

  /**
   * A prefix counts a little, so that results appear while a word is being typed.
   * @param {string[]} words
   * @param {string} term
   */
  const count = (words, term) => words.filter((word) => word.startsWith(term)).reduce((sum, word) => sum + (word === term ? 1 : 0.3), 0);

  /**
   * Ranks sections by BM25, in which rare words weigh most and repetition adds little.
   * @param {Record<string, Section>} docs
   * @param {string} query
   */
  function searchWords(docs, query) {
    sections ??= Object.entries(docs).map(([ref, doc]) => ({ ref, doc, heading: stems(doc.breadcrumbs), body: stems(doc.body) }));
    const results = sections.filter(({ body }) => body.length > 0).map((section) => ({ ...section, score: 0 }));
    const meanLength = results.reduce((sum, { body }) => sum + body.length, 0) / results.length;
    for (const term of new Set(stems(query))) {
      const matches = results.filter(({ heading, body }) => count(heading, term) + count(body, term) > 0);
      const rarity = Math.log(1 + results.length / (1 + matches.length));
      for (const match of matches) {
        const relativeLength = 1 - lengthPenalty + (lengthPenalty * match.body.length) / meanLength;
        const frequency = headingWeight * count(match.heading, term) + count(match.body, term) / relativeLength;
        match.score += (rarity * frequency) / (saturation + frequency);
      }
    }
    return results.filter(({ score }) => score > 0).sort((a, b) => b.score - a.score);
  }

  /**
   * Only English queries are ranked this way, so the Chinese page goes with the internals.
   * @param {{ ref: string }} result
   */
  const isInternal = ({ ref }) => /^(docs\/(internals|protocol)\/|docs\/zh-CN|CONTRIBUTING)/.test(Reflect.get(window, 'search').doc_urls[ref]);

  /**
   * The sort is stable, so each group stays in order of relevance.
   * @param {{ ref: string }[]} results
   */
  const userPagesFirst = (results) => results.sort((a, b) => Number(isInternal(a)) - Number(isInternal(b)));

  /**
   * Splits a query into words. Chinese is typed without spaces.
   * @param {string} query
   */
  function segment(query) {
    const parts = [...new Intl.Segmenter('zh', { granularity: 'word' }).segment(query)];
    return parts.filter((part) => part.isWordLike).map((part) => part.segment);
  }

  /**
   * Returns the text around the first term. mdBook highlights only what spaces set apart.
   * @param {string} body
   * @param {string[]} terms
   */
  function excerpt(body, terms) {
    const first = body.toLowerCase().indexOf(terms[0] ?? '');
    const begin = Math.max(0, first - 30);
    return terms.reduce((text, term) => text.replaceAll(term, ` ${term} `), body.slice(begin, begin + 120));
  }

  /**
   * @this {{ documentStore: { docs: Record<string, Section> } }}
   * @param {string} query
   */
  prototype.search = function (query) {
    if (!/\p{Script=Han}/u.test(query)) return userPagesFirst(searchWords(this.documentStore.docs, query));
    const terms = segment(query.toLowerCase());
    // mdBook highlights the query as typed, so an excerpt must not split an exact match.
    const typed = query.toLowerCase().split(/\s+/).filter(Boolean);
    const hasAll = (/** @type {string} */ text) => terms.every((term) => text.toLowerCase().includes(term));
    return Object.entries(this.documentStore.docs)
      .filter(([, { title, body }]) => hasAll(`${title} ${body}`))
      .map(([ref, doc]) => ({ ref, score: Number(hasAll(doc.title)), doc: { ...doc, body: excerpt(doc.body, typed.every((phrase) => doc.body.includes(phrase)) ? typed : terms) } }))
      .sort((a, b) => b.score - a.score);
  };

  // mdBook searches when a key is released, but an input method also enters a word that is picked with the mouse.
  const field = document.getElementById('mdbook-searchbar');
  field?.addEventListener('input', () => field.dispatchEvent(new Event('keyup')));
})();
