import js from "@eslint/js";
import globals from "globals";

export default [
  js.configs.recommended,
  { ignores: ["node/ops/dashboard/*"], languageOptions: { globals: globals.node } },
  { files: ["node/ops/dashboard/*.js"], languageOptions: { globals: globals.browser } },
];
