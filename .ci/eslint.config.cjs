// `./dev check format` runs ESLint with these settings.
'use strict';
const js = require('@eslint/js');

module.exports = [
  js.configs.recommended,
  {
    linterOptions: {reportUnusedDisableDirectives: 'error'},
    languageOptions: {sourceType: 'commonjs', globals: {console: 'readonly', process: 'readonly'}},
  },
];
