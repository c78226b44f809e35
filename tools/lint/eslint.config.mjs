import js from "@eslint/js";
import globals from "globals";
import typescript from "typescript-eslint";

export default [
  js.configs.recommended,
  ...typescript.configs.recommended.map((config) => ({ ...config, files: ["**/*.{ts,tsx}"] })),
  { ignores: ["node/ops/dashboard/*"], languageOptions: { globals: globals.node } },
  { files: ["node/ops/dashboard/*.js"], languageOptions: { globals: globals.browser } },
];
