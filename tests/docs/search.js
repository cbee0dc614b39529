// search.js SITE QUERY: runs the site's own search without a browser, and prints the address
// and the title of each result as JSON, the best first.
'use strict';
const fs = require('fs');
const vm = require('vm');

const [site, query] = process.argv.slice(2);
const page = vm.createContext({
  document: {getElementById: () => null},
  _: String,
  _ready: () => {},
  SPHINX_HIGHLIGHT_ENABLED: false,
  query,
  /** @param {[string, string, ?string][]} results page, title and anchor, the best last */
  show: results => console.log(JSON.stringify(
      results.reverse().map(([name, title, anchor]) => [`${name}.html${anchor}`, title]))),
});
vm.runInContext('var window = globalThis', page);
for (const file of ['_static/searchtools.js', '_static/language_data.js', 'searchindex.js']) {
  const code = fs.readFileSync(`${site}/${file}`, 'utf8');
  vm.runInContext(code.replace(/_displayNextItem\(/g, 'show('), page);
}
vm.runInContext('Search.query(query)', page);
