// Shows the entries of the index (index.awk) that contain all words of the query. Doxygen's
// own search knows only names and titles, unless it has a server.
/* eslint-env browser */
/* global searchEntries */
'use strict';

/** @typedef {[string, string, string, string]} Entry address, page, title and text, as HTML */

const maxResults = 50;

/**
 * @param {Entry} entry
 * @param {string[]} words in lower case
 * @returns {number} the higher the better; 0 if a word is missing
 */
function score(entry, words) {
  const [address, page, title, text] = entry.map(field => field.toLowerCase());
  const name = title.replace(/^lissom::|\(\)$/g, '');
  let sum = [name, `${page} ${name}`].includes(words.join(' ')) ? 20 : 0;
  if (page === 'db') sum += 2;  // Many classes have a Put or a Get.
  for (const word of words) {
    const count = text.split(word).length - 1;
    const points = 8 * Number(title.includes(word)) + 3 * Number(page.includes(word)) +
        5 * count / (count + 2);
    if (points === 0) return 0;
    sum += points + 4 * Number(title.split(/\W+/).includes(word));
  }
  // Most readers use lissom and do not change it. The page of a header repeats its class.
  return /internals|-readme|-format|changelog|_8h/.test(address) ? sum / 3 : sum;
}

/**
 * @param {Entry} entry
 * @param {string} word
 * @returns {string} HTML: a link, and the text around the word
 */
function result([address, page, title, text], word) {
  const at = text.toLowerCase().indexOf(word);
  const begin = at < 80 ? 0 : text.lastIndexOf(' ', at - 60) + 1;
  const end = (text + ' ').indexOf(' ', Math.min(begin + 200, text.length));
  const excerpt = (begin > 0 ? '… ' : '') + text.slice(begin, end) + (end < text.length ? ' …' : '');
  const name = title === page ? page : `${page} › ${title}`;
  return `<p><a class="el" href="${address}">${name}</a><br>${excerpt}</p>`;
}

/**
 * @param {string} query
 * @returns {string} HTML
 */
function search(query) {
  const words = query.toLowerCase().match(/\w+/g);
  if (!words) return '<p>Type words of the manual, or a name of the API.</p>';
  const found = searchEntries.map(entry => ({entry, points: score(entry, words)}))
      .filter(({points}) => points > 0)
      .sort((a, b) => b.points - a.points);
  // A derived class repeats the members of its base.
  const best = new Map();
  for (const {entry} of found) {
    const key = entry.slice(2).join();
    if (best.size < maxResults && !best.has(key)) best.set(key, result(entry, words[0]));
  }
  return [...best.values()].join('') || '<p>No section contains all of these words.</p>';
}

const query = new URLSearchParams(location.search).get('q') || '';
document.querySelector('#query').value = query;
document.querySelector('#results').innerHTML = search(query);
