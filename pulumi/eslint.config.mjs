import { readFileSync } from "node:fs";
import { URL } from "node:url";
import js from "@eslint/js";
import { defineConfig, globalIgnores } from "eslint/config";
import typescript from "typescript-eslint";

// test/lint/new-files.sh explains this list.
const oldFiles = readFileSync(new URL("../test/lint/old-files.txt", import.meta.url), "utf8")
  .split("\n")
  .filter((file) => file.startsWith("pulumi/"))
  .map((file) => file.slice("pulumi/".length));

export default defineConfig(globalIgnores(["dist", "build", ...oldFiles]), js.configs.recommended, {
  files: ["**/*.ts"],
  extends: [typescript.configs.recommendedTypeChecked],
  languageOptions: { parserOptions: { project: ["tsconfig.test.json", "tsconfig.example.json"], tsconfigRootDir: import.meta.dirname } },
  rules: {
    "@typescript-eslint/no-explicit-any": "error",
    "@typescript-eslint/no-floating-promises": [
      "error",
      // The test runner awaits these.
      { allowForKnownSafeCalls: [{ from: "package", package: "node:test", name: ["test", "describe", "it"] }] },
    ],
  },
});
