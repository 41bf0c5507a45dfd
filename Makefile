# Everything a person or CI runs. `make help` lists the targets that most people need, and test/README.md the others.
# What users run must work with the make 3.81 and bash 3.2 of macOS. That make ignores .SHELLFLAGS.
SHELL := /usr/bin/env bash -eu -o pipefail
.DEFAULT_GOAL := help

VERSION ?= $(shell git describe --tags --always --dirty 2>/dev/null || echo dev)
COMMIT  ?= $(shell git rev-parse HEAD 2>/dev/null || echo unknown)
LDFLAGS := -s -w -X main.version=$(VERSION) -X main.commit=$(COMMIT)
# Without the trace pages of gRPC, which etcdroll does not use, the programs are smaller.
TAGS := grpcnotrace
COMMANDS := $(notdir $(wildcard cmd/*))
BIN := bin

# With the same flags for images, tests and the programs of the nodes, Go compiles each package once.
export CGO_ENABLED ?= 0
SHARED_FLAGS := -trimpath -tags=$(TAGS)
export GOFLAGS := $(SHARED_FLAGS) $(filter-out $(SHARED_FLAGS),$(shell go env GOFLAGS 2>/dev/null))
# For commands that can be silent for minutes.
HEARTBEAT := test/heartbeat.sh
# make lint vets each package. go test would analyse all dependencies once more, because it passes other flags to vet.
GO_TEST := go test -vet=off
# The compiler and the linters allocate much and keep little, so they are faster with fewer garbage collections.
FEWER_COLLECTIONS := GOGC=300 GOMEMLIMIT=8GiB
# Prints the version of Kubernetes that the nodes run.
KUBERNETES_VERSION_COMMAND := go run -C test/nodes . version
# For commands that need npm. It is installed if it is missing.
WITH_NPM := "$(CURDIR)/test/with.sh" npm

# Packages and modules are discovered: test-product or test-tooling runs each one that needs no cluster, and test-e2e the others.
# These are left out, because they have a target of their own.
OWN_TARGET := $(addprefix ./test/,charts checks/mutations differential gitops gitops/controllers knative knative/install nodes pulumi scale sim sim/story) ./tools/release

.PHONY: help
help:
	@printf '%s\n' \
	  'Try it and use it:' \
	  '  make demo        a node upgrade, a bad template and a halt, while clients write (root or Docker; MODE=knative)' \
	  '  make install     build etcdroll and its plugin, and install them (REGISTRY, NAMESPACE, SET, VALUES, BINDIR)' \
	  '  make image-push  build the images, push them to REGISTRY, and print their digests' \
	  '  make kind-up     start a kind cluster for the tutorial (Docker); make kind-down removes it' \
	  'Change it:' \
	  '  make build       build each program into bin/' \
	  '  make generate    write the generated parts of the manual and of the chart' \
	  '  make test        unit, property and compatibility tests, and short simulations (minutes; only Go)' \
	  '  make verify      linters, and checks of the dependencies' \
	  '  make test-ci     what CI runs besides make test, with real rollouts (half an hour or more; root)' \
	  '  make test-all    all suites (hours; root)' \
	  'Ship it:' \
	  '  make release     build and publish VERSION to REGISTRY' \
	  '' 'test/README.md has the single suites, the benchmarks and the other targets.'

.PHONY: build
build: # Build every command into bin/
	@mkdir -p "$(BIN)"
	for c in $(COMMANDS); do CGO_ENABLED=0 go build -trimpath -tags $(TAGS) -ldflags '$(LDFLAGS)' -o "$(BIN)"/$$c ./cmd/$$c; done

# These are the user's text. make must not evaluate a $ in them.
$(foreach name,REGISTRY NAMESPACE SET VALUES BINDIR,$(if $(value $(name)),$(eval override $(name) := $$(value $(name)))$(eval export $(name))))

.PHONY: install
install: export VERSION := $(VERSION)
install: export COMMIT := $(COMMIT)
install: # Build etcdroll and its plugin, and install them (REGISTRY=registry.example/etcdroll, except for kind, k3d and minikube; NAMESPACE, SET, VALUES, BINDIR)
	@deploy/install.sh

.PHONY: demo
demo: # A node upgrade, a bad template and a halt, while clients write (Docker, or root, or KUBECONFIG=FILE for your own cluster; MODE=knative)
	test/demo/run.sh

# Which rollouts make test-ci makes: one for each guarantee in docs/evidence.md, or all with ROLLOUTS=test-e2e.
# make test makes none, unless ROLLOUTS is given.
GIVEN_ROLLOUTS := $(ROLLOUTS)
ROLLOUTS ?= test-promises

.PHONY: test
test: $(if $(GIVEN_ROLLOUTS),needs-root) test-product $(GIVEN_ROLLOUTS) # The product's unit, property and compatibility tests, and short simulations (needs only Go)
ifeq ($(filter test-ci test-all,$(MAKECMDGOALS)),)
	@printf '%s\n' '' 'make test has passed. It has left out:' \
	  '  make test-ci   all cases of the slowest property tests; two slow tests of whole programs; removed safety rules;' \
	  '                 linters; tests of the documents, the chart, the release and the test tools; alerts;' \
	  '                 the npm package; real etcd; $(if $(GIVEN_ROLLOUTS),a rollout with Knative,real rollouts, also with Knative) (needs root)' \
	  '  make test-all  also the race detector, long simulations and the other suites in test/README.md (hours, root)'
endif

# A target that several others need is listed too, so that .ci/run makes it only once.
CI_TARGETS := npm-modules lint test-unabridged test-tooling test-release test-mutations test-alerts test-npm test-etcd \
  nodes-programs $(ROLLOUTS) test-knative-serving

.PHONY: ci-targets
ci-targets: # for .ci/run, which times each
	@echo nodes-download test-product $(CI_TARGETS)

.PHONY: test-ci
test-ci: needs-root $(CI_TARGETS) # What CI runs besides make test: linters, the other fast tests, a real rollout for each guarantee in docs/evidence.md, and one with Knative (root)

.PHONY: needs-root
needs-root:
	@[[ -n "$${ETCDROLL_E2E_KUBECONFIG:-}" ]] || test/setup.sh test-ci 'Without root: make test'

# What make test and make test-ci leave out belongs in .github/workflows/scheduled.yaml too.
.PHONY: test-all
test-all: lint test-unit test-mutations test-race test-sim test-nodes test-vm test-e2e test-oldest test-upgrade test-mistakes test-chaos test-charts test-etcd test-scale test-gitops test-alerts test-knative test-network-policies test-pulumi # All tests (hours, root)

.PHONY: test-unit
test-unit: test-product test-unabridged test-tooling test-release # make test with all cases, and the tests of the documents, the chart, the release and the test tools (npm)

# The packages of test-product, as a pattern for grep.
PRODUCT := '^\./(cmd|internal|pkg|test/compat)(/|$$)'

# These tests show that the simulation notices a removed rule, and that the real product passes in the same worlds.
BROKEN_PRODUCTS := 'TestTheSimulationFinds|TestTheRealProductIsSafe|TestLockingAtOnce|TestLivenessFinds|TestRepairWalksNotice'

TEST_PRODUCT := $(FEWER_COLLECTIONS) $(HEARTBEAT) $(GO_TEST) -timeout 30m

.PHONY: test-product
test-product:
	packages=$$($(HEARTBEAT) test/packages.sh unit $(OWN_TARGET) | grep -E $(PRODUCT)); \
	  $(TEST_PRODUCT) -skip $(BROKEN_PRODUCTS) -short ./test/sim/ ./test/sim/story/ $$packages

# What test-product shortens or skips. The long simulations are in test-sim.
.PHONY: test-unabridged
test-unabridged:
	tests=$$(test/shortened.sh ./cmd ./internal ./pkg ./test/compat); $(TEST_PRODUCT) $$tests
	$(TEST_PRODUCT) -run $(BROKEN_PRODUCTS) ./test/sim/

.PHONY: test-tooling
test-tooling:
	packages=$$(test/packages.sh unit $(OWN_TARGET) | grep -vE $(PRODUCT)); $(HEARTBEAT) $(GO_TEST) -timeout 30m $$packages
	$(WITH_NPM) test/checks/docs/schemas/asyncapi-schema.sh > /dev/null # without the schema, its test would be skipped
	modules=$$(test/packages.sh modules $(OWN_TARGET)); for m in $$modules; do $(FEWER_COLLECTIONS) $(HEARTBEAT) go test -C $$m -vet=off ./...; done

.PHONY: test-mutations
test-mutations: # Remove safety rules from etcdroll one by one; a test must fail each time
	$(TEST_PRODUCT) -count=1 ./test/checks/mutations/

.PHONY: test-race
test-race: # The unit tests of the product under the race detector
	packages=$$(test/packages.sh unit | grep -v '^./test/'); CGO_ENABLED=1 $(HEARTBEAT) go test -race -timeout 60m $$packages

.PHONY: test-differential
test-differential: # Compare the simulation's StatefulSet controller with the real one
	go test -C test/differential -timeout 20m ./...

TEST_SIM := $(HEARTBEAT) go test -timeout 150m -count=1 -v ./test/sim/ ./test/sim/story/

.PHONY: test-sim
test-sim: test-differential # A random eleventh of 20,000 simulated rollouts and of the stories beside plain Kubernetes (15 minutes; SEED=7 chooses it; WHOLE=1 runs all in 100 minutes)
ifeq ($(WHOLE)$(filter test-all,$(MAKECMDGOALS)),)
	@seed=$(or $(SEED),$$RANDOM); note="test-sim: one slice. To repeat it: make test-sim SEED=$$seed"; \
	  echo "$$note"; trap 'echo "$$note"' EXIT; SIM_SLICE=$$seed $(TEST_SIM)
else
	SIM_SLICE= $(TEST_SIM)
endif

.PHONY: test-etcd
test-etcd: # What etcdroll asks members of etcd, with each tested version of etcd
	list=; for v in v3.5.24 v3.5.35 v3.6.16 v3.7.3; do list+=$$v=$$($(HEARTBEAT) go run -C test/nodes . build etcd-$$v),; done; \
	  export ETCDROLL_ETCD=$$list; \
	  $(HEARTBEAT) $(GO_TEST) -count=1 -timeout 30m -run ^TestReal ./pkg/etcd/probe/; \
	  $(HEARTBEAT) $(GO_TEST) -count=1 -timeout 30m ./internal/template/rehearsal/ ./internal/release/etcdflags/

.PHONY: nodes-programs
nodes-programs: # Download or build the programs of a cluster with real nodes (cached)
	@test/setup.sh
	$(HEARTBEAT) go run -C test/nodes . build

.PHONY: nodes-download
nodes-download: # Get the newest Kubernetes that needs no compiling, and name the tests that it skips
	$(HEARTBEAT) go run -C test/nodes . download
	@version=$$($(KUBERNETES_VERSION_COMMAND)); test/skipped.sh "$$version"

.PHONY: release-tool
release-tool: # a test runs make install on the nodes, which have no internet access
	$(HEARTBEAT) go build -C tools/release -o /dev/null .

.PHONY: test-nodes
test-nodes: nodes-programs # Start, power off and remove a cluster of real nodes (root)
	$(HEARTBEAT) go test -C test/nodes -count=1 -timeout 20m ./...

.PHONY: test-vm
test-vm: # The nodes and a rollout on a fresh Debian with systemd and cgroup v2, in QEMU (root)
	@test/setup.sh test-vm
	$(MAKE) nodes-programs
	$(HEARTBEAT) test/vm/run.sh

# Three tests at once keep two processors busy; more would make members call elections.
ON_NODES = $(HEARTBEAT) $(GO_TEST) -count=1 -timeout 120m -p 1 -parallel 3

.PHONY: test-promises
test-promises: nodes-programs release-tool # A real rollout for each guarantee in docs/evidence.md (root; test/e2e/promises_test.go has the list)
	$(ON_NODES) $(E2E_FLAGS) ./test/e2e -promises
	$(ON_NODES) $(E2E_FLAGS) ./test/config -run TestTheReadmesCommands

.PHONY: test-oldest
test-oldest: # The rollouts of test-promises and test-argocd-flux, and the installations of an administrator and an owner, on the oldest supported Kubernetes (root)
	KUBERNETES=oldest $(MAKE) test-promises test-argocd-flux
	KUBERNETES=oldest $(ON_NODES) $(E2E_FLAGS) ./test/config -run 'TestTheReadmesInstallation|TestMakeInstall|TestNoEverydayMistake'

.PHONY: test-e2e
test-e2e: nodes-programs release-tool npm-modules # All rollouts of real etcd, and the installation, on real nodes (root)
	packages=$$(test/packages.sh cluster $(OWN_TARGET)); $(WITH_NPM) $(ON_NODES) $(E2E_FLAGS) $$packages
	@# Kubernetes 1.34 does not know the next feature gate, and would not start.
	version=$$($(KUBERNETES_VERSION_COMMAND)); [[ $$version == v1.34.* ]] || \
	  ETCDROLL_E2E_FEATURE_GATES=StatefulSetRecreateStrategy=true $(ON_NODES) $(E2E_FLAGS) ./test/config -run TestTheLockPoliciesRefuseRecreate
	ETCDROLL_E2E_FEATURE_GATES=MaxUnavailableStatefulSet=false $(ON_NODES) $(E2E_FLAGS) ./test/e2e -run 'TestABrokenTemplateUnderParallel|TestMaxUnavailableTwo'

.PHONY: test-upgrade
test-upgrade: nodes-programs release-tool # Each released commit of etcdroll begins a rollout, and this one finishes it (root)
	$(ON_NODES) ./test/config -run TestAReleasedVersionBeginsARolloutAndThisOneFinishesIt -args -upgrade

.PHONY: test-mistakes
test-mistakes: nodes-programs # 40 mistakes and 20 harmless changes of the pod template, with a score (root); ONLY='a|b' selects some
	$(ON_NODES) -v ./test/config -run 'TestMistakes/($(ONLY))' -args -mistakes 3

.PHONY: test-charts
test-charts: nodes-programs # Rollouts for StatefulSets of well-known charts, on real nodes (root); writes docs/reference/charts.md
	$(ON_NODES) ./test/charts

.PHONY: test-scale
test-scale: nodes-programs # Two hundred StatefulSets: an outage of the API server, five rollouts at the same time, memory (root)
	$(ON_NODES) ./test/scale/...

.PHONY: bench-scale
bench-scale: nodes-programs # What the trigger costs with 100, 1,000 and 10,000 StatefulSets (SIZES='100 1000'; root), and bench-broker; writes docs/evidence.md
	for sets in $(or $(SIZES),100 1000 10000); do go run ./test/scale/cmd/scale -sets $$sets; done
	$(MAKE) bench-broker

.PHONY: bench-broker
bench-broker: nodes-programs # The requests behind a broker while 8 and 80 StatefulSets change together (root)
	go run ./test/scale/cmd/pileup

.PHONY: chaos
chaos: nodes-programs # Rollouts with injected faults, on real nodes (root; ROUNDS=20 SEED=1 PARALLEL=3 CSV=file); the seed repeats a failed round
	go run ./test/chaos -rounds $(or $(ROUNDS),20) -seed $(or $(SEED),1) -parallel $(or $(PARALLEL),3) $(if $(CSV),-csv $(CSV))

.PHONY: test-chaos
test-chaos: nodes-programs # Remove the safety rules from etcdroll one by one; make chaos must notice each missing rule (root; ROUNDS=6 SEED=1 PARALLEL=3 WITHOUT=all)
	go run ./test/chaos -without $(or $(WITHOUT),all) -rounds $(or $(ROUNDS),6) -seed $(or $(SEED),1) -parallel $(or $(PARALLEL),3)

.PHONY: bench
bench: nodes-programs knative-manifests # Good and bad days under load, with etcdroll and without; writes docs/evidence.md (root; RUNS=3; CONTINUE=1 after an interruption)
	go run ./test/bench -runs $(or $(RUNS),3) $(if $(CONTINUE),-continue)

.PHONY: bench-drains
bench-drains: nodes-programs # 30 node drains with 400 MB of data and 200 writes per second; prints the pauses (root)
	$(ON_NODES) -v ./test/config -run TestNodesAreDrainedUnderWrites -args -timed -drains 30 -data 400

.PHONY: kind-up kind-e2e kind-down
kind-up: # With Docker: a kind cluster with both images (KUBERNETES=newest or oldest)
	test/kind/kind.sh up $(or $(KUBERNETES),newest)
kind-e2e: # With Docker: the first rollout with real images, then the end-to-end tests, on that cluster
	test/kind/kind.sh e2e $(E2E_FLAGS)
kind-down: # With Docker: remove the kind cluster
	test/kind/kind.sh down

.PHONY: test-gitops
test-gitops: nodes-programs # The recipes for Argo CD, Flux, Helm and Terraform, and the commands of the documents, on real nodes (root)
	test/checks/monitoring/promtool.sh
	go list -C test/gitops/engines -deps ./... > /dev/null # the tests build these on the nodes, which have no internet access
	$(ON_NODES) $(E2E_FLAGS) ./test/gitops
	$(MAKE) test-argocd-flux

.PHONY: test-argocd-flux
test-argocd-flux: nodes-programs # The real Argo CD and Flux install etcdroll, and deploy etcd from Git (root, amd64; the first run compiles Flux)
	@test/setup.sh test-argocd-flux
	$(HEARTBEAT) test/gitops/build/tools.sh > /dev/null
	$(ON_NODES) $(E2E_FLAGS) ./test/gitops/controllers

.PHONY: abuse
abuse: # 100,000 hostile requests at the running function
	go test -timeout 30m ./test/checks/abuse/ -count=1 -v -requests=100000

.PHONY: test-alerts
test-alerts: # Alert rules under promtool (taken from Debian's package if there is none)
	promtool=$$(test/checks/monitoring/promtool.sh); PROMTOOL=$$promtool $(GO_TEST) ./test/checks/monitoring/

.PHONY: knative-manifests
knative-manifests: # the tests read them on the nodes, which have no internet access
	cd test/nodes/binaries/serving && go mod download knative.dev/serving knative.dev/networking knative.dev/caching
	cd test/nodes/binaries/eventing && go mod download knative.dev/eventing

.PHONY: test-knative
test-knative: nodes-programs knative-manifests release-tool # Rollouts with Knative Serving, Eventing and Traefik, on real nodes (root; the first build takes 15 CPU minutes)
	go test ./test/knative/install
	$(ON_NODES) $(E2E_FLAGS) ./test/knative

.PHONY: test-knative-serving
test-knative-serving: nodes-programs knative-manifests # One rollout with Knative Serving, from zero pods of the function and back to zero (root)
	@# These four tests mostly wait for Knative, so all run at once.
	$(ON_NODES) -parallel 4 ./test/knative -serving

.PHONY: test-network-policies
test-network-policies: # A rollout and a drain in each mode, on nodes that enforce NetworkPolicies (root)
	@test/setup.sh test-network-policies
	$(MAKE) nodes-programs knative-manifests
	ETCDROLL_NETWORK_POLICIES=true $(ON_NODES) -run TestNetworkPolicies ./test/knative $(E2E_FLAGS)

.PHONY: npm-modules
npm-modules:
	cd pulumi && $(WITH_NPM) npm ci --ignore-scripts --no-audit --no-fund

.PHONY: test-npm
test-npm: npm-modules # The npm package for Pulumi: tsc and unit tests. And the function, with events of the JavaScript SDK
	cd pulumi && $(WITH_NPM) npm run build && $(WITH_NPM) npm test
	cd pkg/fn/testdata/sdk && $(WITH_NPM) npm ci --ignore-scripts --no-audit --no-fund
	ETCDROLL_JAVASCRIPT_SDK=true $(WITH_NPM) $(HEARTBEAT) $(GO_TEST) -count=1 ./pkg/fn -run TestTheJavaScriptSDK

.PHONY: test-pulumi
test-pulumi: nodes-programs knative-manifests release-tool test-npm # Rollouts with Pulumi's engine on real nodes, and examples/pulumi on Knative (root; its first build takes 40 CPU minutes)
	@echo 'test-pulumi: Pulumi and its Kubernetes provider are built first. This takes 40 CPU minutes, unless they are in the cache'
	go run -C test/pulumi/build . > /dev/null
	go test -C test/pulumi/build/provider ./test/waits/
	$(WITH_NPM) $(ON_NODES) $(E2E_FLAGS) ./test/pulumi
	$(WITH_NPM) $(ON_NODES) $(E2E_FLAGS) ./test/pulumi -example

.PHONY: sim
sim: # Simulate TICKS ticks on all cores (default 10000000)
	go test ./test/sim/ -run TestAtScale -count=1 -v -timeout 0 -args -sim.ticks=$(or $(TICKS),10000000)

.PHONY: bench-footprint
bench-footprint: nodes-programs image # Measure the time, memory and requests that the function needs (root); writes docs/evidence.md
	go run ./test/e2e/cmd/footprint

.PHONY: fuzz
fuzz: # Fuzz every parser and the decision, 60 s each
	@for p in $$(grep -rl --include='*_test.go' '^func Fuzz' cmd internal pkg | xargs -n1 dirname | sort -u); do \
	  for f in $$(grep -rhoE '^func Fuzz[A-Za-z0-9_]+' $$p/*_test.go | sed 's/func //'); do \
	    echo "$$p $$f"; go test ./$$p -run '^$$' -fuzz "^$$f$$" -fuzztime $(or $(FUZZTIME),60s) -fuzzminimizetime 3s; done; done

IMAGES := trigger roll-fn kubectl-etcdroll
# Where images will be pulled from. Without a value: the registry that the manifests name.
REGISTRY ?= $(shell sed -n 's,.*newName: \(.*\)/roll-fn,\1,p' config/images/kustomization.yaml)
PLATFORMS ?= linux/amd64 linux/arm64
DIST ?= $(CURDIR)/dist

.PHONY: image
image: # Images as OCI layouts in dist/, with lists of their modules. Needs no registry and no base image
	@mkdir -p "$(DIST)"
	for name in $(IMAGES); do args=(); source=./cmd/$$name; [[ -d $$source ]] || source=./test/$$name; for platform in $(PLATFORMS); do \
	    file="$(DIST)"/$$name-$${platform/\//-}; \
	    CGO_ENABLED=0 GOOS=$${platform%/*} GOARCH=$${platform#*/} go build -trimpath -buildvcs=false -tags $(TAGS) -ldflags '$(LDFLAGS)' -o "$$file" $$source; \
	    args+=("$$platform=$$file"); done; \
	  go run -C tools/release . sbom $$name $(VERSION) "$$file" > "$(DIST)"/$$name.cdx.json; \
	  go run -C tools/release . image --registry $(REGISTRY) --name $$name --version $(VERSION) --commit $(COMMIT) \
	    --created "$$(git log -1 --format=%ct 2>/dev/null || echo 0)" --out "$(DIST)"/$$name.oci "$${args[@]}"; done > "$(DIST)"/images.txt
	@cat "$(DIST)"/images.txt

.PHONY: image-push
image-push: image # Build the images and push them to your registry, also with the tag latest, and print their digests (REGISTRY=registry.example/etcdroll)
	go run -C tools/release . push --replace $(IMAGES:%="$(DIST)"/%.oci)
	@echo 'The value image.digests of the chart for these images:'
	@echo "{$$(sed -nE 's,.*/(trigger|roll-fn):[^/]*@(.*),"\1":"\2",p' "$(DIST)"/images.txt | paste -sd, -)}"

.PHONY: release
release: # Build and publish a release, except the signatures (VERSION=v1.2.3 REGISTRY=registry.example/etcdroll)
	deploy/release.sh

.PHONY: test-release
test-release: # A release to registries on loopback (PLATFORMS='linux/amd64 linux/arm64'; without it, for this machine only)
	$(FEWER_COLLECTIONS) $(WITH_NPM) $(HEARTBEAT) go test -C tools/release -vet=off -count=1 -timeout 30m ./...

.PHONY: dependencies
dependencies: # Write docs/dependencies: the modules and licences in each command
	go test ./test/checks/dependencies/ -run TestWhatIsInEachCommandIsListed -count=1 -args -update

.PHONY: vulncheck
vulncheck: # Known vulnerabilities that our code reaches (asks vuln.go.dev, or the mirror in VULNDB)
	go tool -modfile=tools/release/go.mod govulncheck $(if $(VULNDB),-db $(VULNDB)) ./...

.PHONY: generate
generate: # Write the generated parts of the manual and of the tests' READMEs, and the chart's copies from config/
	UPDATE_GOLDEN=1 go test ./pkg/roll/ -run TestDocuments -count=1
	UPDATE_GOLDEN=1 go test ./internal/settings/ -run TestDocument -count=1
	UPDATE_GOLDEN=1 go test ./pkg/kubectl/ -run TestTheReferenceShowsRealOutput -count=1
	UPDATE_GOLDEN=1 go test ./pkg/kubectl/internal/command/explain/ ./test/checks/docs/reference/ -count=1
	go test ./test/checks/cases/ -count=1 -args -update
	go test -p 1 ./test/bench/ ./test/chaos/ledger/ ./test/e2e/cmd/footprint/ ./test/checks/mutations/ ./test/scale/cmd/scale/ ./test/sim/story/ -run TestTheDocument -count=1 -args -update
	cp config/network-policy/policies.yaml deploy/charts/etcdroll/files/network-policy.yaml
	cp config/components/function-changes/policy.yaml deploy/charts/etcdroll/files/function-changes.yaml
	cp config/components/admission/policy.yaml deploy/charts/etcdroll/files/admission.yaml
	cp config/components/lock-policy/policy.yaml deploy/charts/etcdroll/files/lock-policy.yaml
	cp config/components/repair-pods/policy.yaml deploy/charts/etcdroll/files/repair-pods.yaml
	cp config/components/evictions/webhook.yaml deploy/charts/etcdroll/files/evictions.yaml
	cp config/components/token-review/role.yaml deploy/charts/etcdroll/files/token-review.yaml
	cp config/components/jobs/role.yaml config/owner/jobs.yaml
	cd config/components/jobs && cp nodes.yaml policy.yaml ../../../deploy/charts/etcdroll/files/jobs
	cd config/broker && cp broker.yaml deadletters.yaml eventtypes.yaml policies.yaml triggers.yaml ../../deploy/charts/etcdroll/files/broker
	cd config/monitoring && cp alerts.yaml dashboard.json podmonitor.yaml ../../deploy/charts/etcdroll/files/monitoring
	cd test/gitops/engines && UPDATE_GOLDEN=1 go test ./chart/ -run TestTheDocument -count=1

.PHONY: lint
lint: npm-modules # gofmt, vet and staticcheck; golangci-lint, ShellCheck and ESLint for files that are not in test/lint/old-files.txt
	@test -z "$$(gofmt -l cmd deploy internal pkg test tools)" || { gofmt -l cmd deploy internal pkg test tools; echo 'run gofmt -w on these'; exit 1; }
	$(FEWER_COLLECTIONS) go vet ./...
	modules=$$(test/packages.sh modules); for m in $$modules; do $(FEWER_COLLECTIONS) go vet -C $$m ./...; done
	$(FEWER_COLLECTIONS) go tool -modfile=tools/go.mod staticcheck ./...
	$(FEWER_COLLECTIONS) $(HEARTBEAT) test/lint/new-files.sh
	cd pulumi && $(WITH_NPM) npm run lint

.PHONY: verify
verify: lint vulncheck # What a pull request must pass besides the tests
	go mod verify
	go mod tidy -diff
	go test ./pkg/roll/ -run TestDocuments -count=1

.PHONY: clean
clean: # Remove what the targets made in this checkout
	rm -rf bin dist
