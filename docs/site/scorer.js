// Orders the results of Sphinx's search: the manual, the references, and then the internals.
// eslint-disable-next-line no-unused-vars
var Scorer = {
  /**
   * @param {[string, string, string, ?string, number]} result page, title, anchor, kind and score
   * @returns {number} the higher the better
   */
  score([page, title, , , score]) {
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
