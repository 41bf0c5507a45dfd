# A tag such as v1.2.3 makes a release. If a run fails, run it again: CONTRIBUTING.md says more.
name: release
on:
  push:
    tags: ['v*']
concurrency: release
permissions: {}
jobs:
  test: # of the tagged commit, which need not be on main
    uses: ./.github/workflows/ci.yaml
    permissions:
      contents: read
  pulumi: # the npm package with Pulumi's engine, which ci.yaml leaves out
    runs-on: ubuntu-latest
    timeout-minutes: 180
    permissions:
      contents: read
    steps:
    - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      with: {fetch-depth: 0} # a test builds an earlier commit
    - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
      with: {go-version: 1.27.x, check-latest: true}
    - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
      with: {node-version: 26}
    - run: sudo env "PATH=$PATH" "HOME=$HOME" make test-pulumi # it starts Kubernetes nodes
  release:
    needs: [test, pulumi]
    runs-on: ubuntu-latest
    permissions:
      contents: write # the release on GitHub
      packages: write # images and chart
      id-token: write # signatures, and npm's trusted publishing
      attestations: write
    env:
      GH_TOKEN: ${{ github.token }}
      TAG: ${{ github.ref_name }}
      NPM_CONFIG_PROVENANCE: true
    steps:
    - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
    - uses: actions/setup-go@b7ad1dad31e06c5925ef5d2fc7ad053ef454303e # v7.0.0
      with: {go-version: 1.27.x, check-latest: true, cache: false} # a cache could bring in files of another workflow
    - uses: actions/setup-node@820762786026740c76f36085b0efc47a31fe5020 # v7.0.0
      with: {node-version: 26, package-manager-cache: false}
    - uses: sigstore/cosign-installer@6f9f17788090df1f26f669e9d70d6ae9567deba6 # v4.1.2
    - run: docker login ghcr.io --username "$GITHUB_ACTOR" --password-stdin <<< "$GH_TOKEN"
    - run: make release "VERSION=$TAG" REGISTRY=ghcr.io/etcdroll NPM_REGISTRY=https://registry.npmjs.org
    - run: |
        mapfile -t images < dist/release/images.txt
        cosign sign --yes "${images[@]}"
    - uses: actions/attest-build-provenance@a2bbfa25375fe432b6a289bc6b6cd05ecd0c4c32 # v4.1.0
      with: {subject-checksums: dist/subjects}
    - run: |
        draft=$(gh release view "$TAG" --json isDraft --jq .isDraft || echo missing)
        if [[ $draft == false ]]; then exit; fi # an earlier run has published it
        if [[ $draft == missing ]]; then
          gh release create "$TAG" --draft --verify-tag --title "$TAG" --notes-file dist/notes.md $([[ $TAG != *-* ]] || echo --prerelease)
        fi
        gh release upload "$TAG" --clobber dist/release/*
        gh release edit "$TAG" --draft=false
