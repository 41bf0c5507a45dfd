import assert from "node:assert/strict";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import ts from "typescript";

/** The tests are compiled into build/test. */
const folder = join(__dirname, "..", "..");

function blocksOf(page: string): string[] {
  return [...readFileSync(join(folder, "..", page), "utf8").matchAll(/^```ts\n(.*?)^```/gms)].map((match) => match[1]!);
}

/** Returns the compiler's complaints. The options are those of examples/pulumi. */
function compile(programs: string[]): string {
  const scratch = join(folder, "build", "manual");
  mkdirSync(scratch, { recursive: true });
  const files = programs.map((program, i) => {
    const file = join(scratch, `${i}.ts`);
    writeFileSync(file, program);
    return file;
  });
  const config: unknown = ts.readConfigFile(join(folder, "tsconfig.example.json"), (file) => ts.sys.readFile(file)).config;
  const { options } = ts.parseJsonConfigFileContent(config, ts.sys, folder);
  const compiler = ts.createProgram(files, options);
  const complaints = files.flatMap((file) => ts.getPreEmitDiagnostics(compiler, compiler.getSourceFile(file)));
  return ts.formatDiagnostics(complaints, ts.createCompilerHost(options));
}

test("the programs of the manual compile, and that of the guide also with its line for mutual TLS", () => {
  const [installation = "", rollout = "", tls = ""] = blocksOf("docs/pulumi.md");
  const program = `${installation}declare const statefulSet: import("@pulumi/kubernetes").apps.v1.StatefulSet;\n${rollout}`;
  const lastArgument = "  dependsOnSts: statefulSet,\n";
  assert.ok(program.includes(lastArgument) && tls.includes("tls:"));
  const pages = ["docs/reference/pulumi-program.md", "docs/reference/pulumi.md", "README.md", "pulumi/README.md"];
  const others = pages.flatMap(blocksOf).filter((block) => block.startsWith("import "));
  assert.equal(compile([program, program.replace(lastArgument, lastArgument + tls), ...others]), "");
});
