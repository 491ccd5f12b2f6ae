"use strict";

/** @typedef {{ url: string, reader: string, page: string, heading: string, text: string }} Section see indexEntry in search.go */

const maxResults = 30;
const maxTerms = 12;
const maxQueryLength = 200;
const excerptLength = 200;
const stopWord = /^(a|an|can|do|does|how|i|is|my|of|the|to|what|why)$/i;

/**
 * Unpacks what searchIndex in search.go has packed.
 * @param {string} packed
 * @returns {Promise<Section[]>}
 */
function unpackIndex(packed) {
  const compressed = Uint8Array.from(atob(packed), (character) => character.charCodeAt(0));
  return new Response(new Blob([compressed]).stream().pipeThrough(new DecompressionStream("gzip"))).json();
}

/**
 * Returns the source of a regular expression for each word of a query. It matches at the start of a word, also in the singular.
 * @param {string} query
 */
function parseTerms(query) {
  const words = query.match(/[\p{L}\p{N}]+/gu) ?? []; // These characters mean nothing to a regular expression.
  const keywords = words.filter((word) => !stopWord.test(word));
  return (keywords.length > 0 ? keywords : words).slice(0, maxTerms).map((word) => "(?<![\\p{L}\\p{N}])" + word.replace(/(?<=...)s$/i, "s?"));
}

/**
 * Returns the sections that have all terms, the best first. A term counts most in a heading, and more as a whole word.
 * Terms that follow each other count once more.
 * @param {Section[]} sections
 * @param {string[]} terms
 */
function findSections(sections, terms) {
  const compile = (/** @type {string} */ source) => new RegExp(source, "giu");
  const required = terms.map(compile);
  const rewarded = [...terms.map((term) => term + "s?(?![\\p{L}\\p{N}])"), terms.join("[^\\p{L}\\p{N}]+")].map(compile);
  const weigh = (/** @type {Section} */ section, /** @type {RegExp} */ pattern) => {
    const count = (/** @type {string} */ text) => Math.log1p(text.match(pattern)?.length ?? 0);
    return 6 * count(section.heading || section.page) + 2 * count(section.page) + count(section.text);
  };
  return sections
    .filter((section) => required.every((pattern) => weigh(section, pattern) > 0))
    .map((section) => ({ section, score: [...required, ...rewarded].reduce((sum, pattern) => sum + weigh(section, pattern), 0) }))
    .sort((a, b) => b.score - a.score)
    .map(({ section }) => section);
}

/**
 * Returns the whole words of a text around the first place that has all terms in a row, or else any of them.
 * @param {string} text
 * @param {string[]} terms
 */
function cutExcerpt(text, terms) {
  const found = new RegExp(terms.join("[^\\p{L}\\p{N}]+"), "iu").exec(text) ?? new RegExp(terms.join("|"), "iu").exec(text);
  const start = text.lastIndexOf(" ", (found?.index ?? 0) - excerptLength / 4) + 1;
  const end = text.indexOf(" ", start + excerptLength);
  return (start > 0 ? "… " : "") + (end < 0 ? text.slice(start) : text.slice(start, end) + " …");
}

/**
 * @template {keyof HTMLElementTagNameMap} Tag
 * @param {Tag} tag
 * @param {(Node | string)[]} children
 */
function makeElement(tag, ...children) {
  const element = document.createElement(tag);
  element.append(...children);
  return element;
}

/**
 * @param {Section} section
 * @param {string[]} terms
 */
function drawResult(section, terms) {
  const link = makeElement("a", section.page + (section.heading && " › " + section.heading));
  link.href = section.url;
  const pieces = cutExcerpt(section.text, terms).split(new RegExp(`(${terms.join("|")})`, "iu"));
  const excerpt = makeElement("p", ...pieces.map((piece, i) => (i % 2 ? makeElement("mark", piece) : piece)));
  return makeElement("li", link, " ", makeElement("small", section.reader), excerpt);
}

/**
 * @param {string} query
 * @param {number} count
 */
function describeOutcome(query, count) {
  if (query === "") return "Type some words, such as a command, a setting or a part of an error.";
  if (count === 0) return `Nothing was found for “${query}”. Try fewer words, or look in the contents.`;
  return `${count} ${count === 1 ? "section matches" : "sections match"} “${query}”.` + (count > maxResults ? ` These are the best ${maxResults}.` : "");
}

async function startSearch() {
  const find = (/** @type {string} */ selector) => /** @type {HTMLElement} */ (document.querySelector(selector));
  const input = /** @type {HTMLInputElement} */ (find("[name=q]"));
  input.value = new URLSearchParams(location.search).get("q") ?? "";
  input.focus();
  const sections = await unpackIndex(find("#index").textContent);
  const show = () => {
    const query = input.value.trim().slice(0, maxQueryLength);
    const terms = parseTerms(query);
    const found = terms.length > 0 ? findSections(sections, terms) : [];
    find("#outcome").textContent = describeOutcome(query, found.length);
    find("#results").replaceChildren(...found.slice(0, maxResults).map((section) => drawResult(section, terms)));
    history.replaceState(null, "", "?" + new URLSearchParams({ q: query })); // The button Back then returns to these results.
  };
  input.addEventListener("input", show);
  find("form").addEventListener("submit", (event) => {
    event.preventDefault();
    find("#results").querySelector("a")?.focus();
  });
  show();
}

startSearch();
