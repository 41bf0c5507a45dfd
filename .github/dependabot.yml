# Modules that pin a version for a test are left out: those in test/nodes/binaries, test/pulumi/build, test/gitops,
# test/differential, test/checks/docs/etcdtools, test/kind and pkg/fn/testdata. Some of them import the main module, so run
# go mod tidy there if an update of it fails their build. Others must have its versions of client-go's dependencies;
# go test ./test/checks/dependencies names those that differ.
version: 2
updates:
- package-ecosystem: gomod
  directories: [/, /test/checks/docs/schemas, /test/nodes, /tools, /tools/release]
  schedule: {interval: weekly}
  groups:
    go: {patterns: ['*']}
- package-ecosystem: npm
  directories: [/, /pulumi]
  schedule: {interval: weekly}
  versioning-strategy: increase-if-necessary # the ranges say which versions of Pulumi our users may have
  groups:
    npm: {patterns: ['*']}
- package-ecosystem: github-actions
  directory: /
  schedule: {interval: weekly}
  groups:
    actions: {patterns: ['*']}
