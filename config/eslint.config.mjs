// For the JavaScript files that scripts/check code selects.
import js from "@eslint/js";
import globals from "globals";

export default [
  js.configs.recommended,
  { files: ["node/**"], languageOptions: { globals: globals.browser } },
  { ignores: ["node/**"], languageOptions: { globals: globals.node } },
];
