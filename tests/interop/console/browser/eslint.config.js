import js from "@eslint/js";
import globals from "globals";

export default [
  { ignores: ["**/third_party/"] },
  js.configs.recommended,
  { languageOptions: { globals: { ...globals.browser, ...globals.node } } },
  { rules: { eqeqeq: "error", "prefer-const": "error", "no-var": "error" } },
];
