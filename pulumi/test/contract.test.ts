import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { untilRevisionConverged, untilTokenConverged, waitFor } from "../src/waiting";
import * as keys from "../src/keys";

/** A file of the repository; the tests are compiled into build/test. */
const read = (...path: string[]) => readFileSync(join(__dirname, "..", "..", "..", ...path), "utf8");

test("the keys are those of the Go package keys", () => {
  const source = read("internal", "keys", "keys.go");
  for (const [key, name] of [
    [keys.managedLabel, "LabelManaged"],
    [keys.configAnnotation, "AnnotationConfig"],
    [keys.releaseAnnotation, "AnnotationRelease"],
    [keys.convergedAnnotation, "AnnotationConverged"],
    [keys.convergedRevisionAnnotation, "AnnotationConvergedRevision"],
  ]) {
    assert.match(source, new RegExp(`\\b${name} += Prefix \\+ "${key!.replace("etcdroll.dev/", "")}"`));
  }
});

test("the expression is that of the manual", () => {
  assert.ok(read("docs", "reference", "pulumi.md").includes(`pulumi.com/waitFor: "${untilRevisionConverged}"`));
  assert.ok(untilRevisionConverged.includes(keys.convergedRevisionAnnotation));
});

test("with a token both conditions have to hold", () => {
  assert.equal(waitFor(), untilRevisionConverged);
  assert.deepEqual(JSON.parse(waitFor("v1")), [untilTokenConverged("v1"), untilRevisionConverged]);
});

test("every argument of the configuration is a key that the function knows", () => {
  const known = read("docs", "configuration.md");
  for (const key of ["stsName", "namespace", "serviceName", "clientPort", "tls.enabled", "tls.caFile", "tls.certFile", "tls.keyFile",
    "cooldownSeconds", "readyTimeoutSeconds", "healthTimeoutSeconds"]) {
    assert.ok(known.includes(`| \`${key}\` |`), key);
  }
});

// npm looks for package.json only in the root of a git repository.
test("the package in the root of the repository is this package", () => {
  const shared = (...path: string[]) => {
    const { name, version, license, type, engines, dependencies, peerDependencies } = JSON.parse(read(...path, "package.json")) as Record<string, unknown>;
    return { name, version, license, type, engines, dependencies, peerDependencies };
  };
  assert.deepEqual(shared(), shared("pulumi"));
});

// npm packs the LICENSE beside package.json, but follows no link.
test("the package has the license of the repository", () => {
  assert.equal(read("pulumi", "LICENSE"), read("LICENSE"));
});

test("the modules import each other without a cycle", () => {
  const visit = (module: string, importers: string[]) => {
    assert.ok(!importers.includes(module), [...importers, module].join(" imports "));
    for (const [, imported] of read("pulumi", "src", `${module}.ts`).matchAll(/ from "\.\/(\w+)"/g)) {
      visit(imported!, [...importers, module]);
    }
  };
  visit("index", []);
});
