// Orders the results of Sphinx's search: the manual, the references, and then the internals.
var Scorer = {
  /**
   * @param {[string, string, string, ?string, number, string, string]} result
   *     page, title, anchor, description, score, file and kind
   * @returns {number} the higher the better
   */
  score([page, title, , , score, , kind]) {
    // A heading that is the query counts as much as a keyword, and more than a page that has it.
    if (kind === 'title') score = Math.min(100, 100 * score / Scorer.title);
    // A keyword from conf.py comes before a section that has the same word as its heading.
    if (/^docs\/(?!internals)|^index$/.test(page)) return title.includes(' > ') ? score - 0.5 : score;
    if (page.endsWith('_1DB')) return score * 0.8;  // Many classes have a Put or a Get.
    // The page of a header repeats its class.
    return page.startsWith('reference/') && !page.endsWith('_8h') ? score * 0.75 : score / 4;
  },

  // Sphinx has no defaults for a scorer that replaces its own.
  objNameMatch: 80,
  objPartialMatch: 6,
  objPrio: {},
  objPrioDefault: 0,
  title: 15,
  partialTitle: 7,
  term: 5,
  partialTerm: 2,
};
