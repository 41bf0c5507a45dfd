package blocks

// Proof says how a block of commands is tested, or why it is not. Exactly one of Run, Test
// and WhyUntested is set.
type Proof struct {
	// Run means that test/gitops runs the block, with the name etcd instead of the placeholder NAME.
	Run bool
	// Test is the test that runs the commands, as "folder/file_test.go: TestName".
	Test string
	// MustContain is text of that file which shows that the test runs these commands.
	// If it is empty, the file must contain every line of the block.
	MustContain []string
	// WhyUntested is the reason why no test runs the block.
	WhyUntested string
}

// These tests run several blocks.
const (
	plugin    = "test/e2e/plugin_test.go: TestThePluginShowsPausesAndResumesARollout"
	install   = "test/config/install_test.go: TestTheReadmesCommands"
	walks     = "test/config/walkthroughs_test.go: TestTheWalkThroughs"
	kustomize = "test/config/kustomize_test.go: TestTheKustomizeCommandsInstallFromARegistry"
	knative   = "test/knative/commands_test.go: TestTheDocumentedCommandsInstallTheBroker"
	immutable = "test/e2e/adopt_advice_test.go: TestTheRecipeChangesImmutableFieldsAndRestartsNoPod"
	checksum  = "test/e2e/checksum_test.go: TestAChecksumRestartsTheMembersWhenTheirSettingsChange"
)

// runs is the proof of a test that takes the block from the document. It selects the block by this text.
func runs(test, text string) Proof {
	return Proof{Test: test, MustContain: []string{`"` + text + `"`}}
}

// Registry has the proof of every block, by its name.
var Registry = map[string]Proof{
	"README.md | Try it | go run ./cmd/kubectl-etcdroll plan -f examples/pull-request/new.yaml --against examples/pull-request/old.yaml": {
		Test: "pkg/kubectl/plan_against_test.go: TestTheExampleOfAPullRequestIsRefused", MustContain: []string{"examples/pull-request/new.yaml", "examples/pull-request/old.yaml"}},
	"README.md | How it works | HALT=$(kubectl -n \"$NS\" get statefulset \"$SET\" -o jsonpath='{.metadata.annotations.etcdroll\\.dev/halt-id}')": {
		WhyUntested: "it is a copy of the block in docs/events.md, which a test runs"},
	"README.md | Try it | make demo    # a node upgrade, a bad template and a halt, beside a native update": {
		WhyUntested: "the demo measures upgrades and needs the machine for itself; CI runs make test"},
	"README.md | Install | make install SET=recommended=true":                                                                  {Test: install, MustContain: []string{"s.installs[0]"}},
	"README.md | Install | kubectl etcdroll adopt etcd --namespace etcd":                                                       {Test: install, MustContain: []string{"s.adopts[0]"}},
	"README.md | Your first rollout | kubectl set image statefulset/etcd etcd=quay.io/coreos/etcd:v3.7.3 --namespace etcd":     {Test: install, MustContain: []string{"s.upgrades[0]"}},
	"docs/tutorial.md | 1. Create an etcd cluster | kubectl apply -k config/etcd":                                              {Test: install, MustContain: []string{"kubectl apply -k config/etcd", "kubectl -n etcd rollout status statefulset/etcd --timeout=3m"}},
	"docs/tutorial.md | 2. Install etcdroll | make install SET=recommended=true":                                               {Test: install, MustContain: []string{"s.installs[0]"}},
	"docs/tutorial.md | 2. Install etcdroll | kubectl etcdroll adopt etcd --namespace etcd":                                    {Test: install, MustContain: []string{"s.adopts[0]"}},
	"docs/tutorial.md | 4. Upgrade etcd | kubectl set image statefulset/etcd etcd=quay.io/coreos/etcd:v3.7.3 --namespace etcd": {Test: install, MustContain: []string{"s.upgrades[0]", "s.follows"}},
	"docs/tutorial.md | 4. Upgrade etcd | kubectl etcdroll status etcd --namespace etcd --watch":                               {Test: install, MustContain: []string{"s.follows"}},
	"docs/tutorial.md | 4. Upgrade etcd | kubectl etcdroll history etcd --namespace etcd":                                      {Test: install, MustContain: []string{"s.follows"}},
	"docs/tutorial.md | 5. Remove everything | kubectl etcdroll remove --all --namespace etcd":                                 {Test: install, MustContain: []string{"s.removes[0]", "s.removes[1]"}},

	"docs/tutorial.md | 3. Try a bad template | kubectl kustomize config/etcd | sed 's,/var/lib/etcd/data,/var/lib/etcd/other,' > bad.yaml": {
		Test: install, MustContain: []string{"steps[0]"}},
	"docs/tutorial.md | 3. Try a bad template | kubectl apply -f bad.yaml": {
		Test: install, MustContain: []string{"steps[1]"}},
	"docs/tutorial.md | 3. Try a bad template | kubectl etcdroll status etcd --namespace etcd": {
		Test: install, MustContain: []string{"steps[2]"}},
	"docs/tutorial.md | 3. Try a bad template | kubectl apply -k config/etcd": {
		Test: install, MustContain: []string{"steps[3]"}},
	"docs/install.md | Install etcdroll | make install SET=recommended=true": {
		Test: install, MustContain: []string{`"install.md"`}},

	"docs/tls.md | 1. Create an etcd for the test | kubectl apply -k examples/tls": runs(
		walks, "certificates.sh"),
	"docs/tls.md | 2. Let etcdroll read the Secrets | make install NAMESPACE=etcd-tls SET='recommended=true,secrets={etcd-client,etcd-member}'": runs(
		walks, "make install"),
	"docs/tls.md | 3. Name the client certificate, and adopt | echo 'tls: {secretName: etcd-client}' > config.yaml": runs(
		walks, "etcdroll adopt"),
	"docs/tls.md | 4. Check the result | kubectl etcdroll wait etcd --namespace etcd-tls --timeout=2m": runs(
		walks, "etcdroll status"),
	"docs/install.md | Change a value | helm upgrade etcdroll deploy/charts/etcdroll --namespace etcd --reuse-values --set 'secrets={etcd-client,etcd-member}' --wait": runs(
		walks, "helm upgrade"),
	"docs/pull-requests.md | Without a cluster | kubectl etcdroll plan -f examples/pull-request/new.yaml --against examples/pull-request/old.yaml": {
		Test: "pkg/kubectl/plan_against_test.go: TestTheExampleOfAPullRequestIsRefused", MustContain: []string{"examples/pull-request/new.yaml", "examples/pull-request/old.yaml"}},
	"docs/pull-requests.md | Without a cluster | kubectl etcdroll plan -f etcd.yaml --against <(git show main:etcd.yaml)": {
		Test: "pkg/kubectl/plan_against_test.go: TestTheOlderManifestsCanComeFromAPipe", MustContain: []string{"/dev/fd/"}},
	"docs/pull-requests.md | 1. Give CI an account | kubectl apply -f examples/ci/rbac.yaml --namespace etcd-tls": runs(
		walks, "rbac.yaml"),
	"docs/pull-requests.md | 2. Run the check | kubectl kustomize examples/tls | kubectl etcdroll plan -f - --namespace etcd-tls": runs(
		walks, "plan -f"),
	"docs/pull-requests.md | 3. Act on the result | kubectl kustomize examples/tls | kubectl etcdroll plan -f - --namespace etcd-tls -o json": runs(
		walks, "-o json"),
	"docs/operations.md | Set up a window with a backup | kubectl apply -f examples/hooks/snapshot.yaml --namespace etcd": runs(
		walks, "cronJobs="),
	"docs/operations.md | Set up a window with a backup | kubectl patch cronjob etcd-snapshot --patch-file=examples/tls/snapshot-patch.yaml --namespace etcd": runs(
		walks, "snapshot-patch.yaml"),
	"docs/operations.md | Set up a window with a backup | kubectl create job first-snapshot --from=cronjob/etcd-snapshot --namespace etcd": runs(
		walks, "first-snapshot"),
	"docs/operations.md | Find a snapshot | kubectl create -f examples/hooks/list-snapshots.yaml --namespace etcd": runs(
		walks, "list-snapshots"),
	"docs/configuration.md | Change a setting | kubectl create configmap etcd-etcdroll --from-file=config.yaml --namespace etcd --dry-run=client -o yaml |": runs(
		walks, "create configmap"),

	"config/README.md | Install | VERSION=$(git describe --tags --always)":              {Test: kustomize, MustContain: []string{"steps[0]"}},
	"config/README.md | Install | cat > kustomization.yaml <<EOF":                       {Test: kustomize, MustContain: []string{"steps[1]"}},
	`config/README.md | Install | kubectl etcdroll adopt NAME --namespace "$NAMESPACE"`: {Test: kustomize, MustContain: []string{"steps[2]"}},
	"config/README.md | Let only etcdroll unlock the StatefulSet | kubectl apply -k config/components/admission": {
		Test: "test/config/admission_test.go: TestAdmissionPolicy", MustContain: []string{`"admission"`}},
	"config/README.md | Let only etcdroll unlock the StatefulSet | kubectl apply -k config/components/lock-policy": {
		Test: "test/config/lock_policy_test.go: TestTheMutatingLockPolicy", MustContain: []string{`"lock-policy"`}},

	`docs/adopt.md | Change an immutable field | kubectl patch statefulset NAME -p '{"spec":{"template":{"metadata":{"labels":{"component":"etcd"}}}}}' &&`: runs(
		immutable, "component"),
	`docs/adopt.md | Change an immutable field | for i in 0 1 2; do kubectl patch pvc data-NAME-$i -p '{"spec":{"resources":{"requests":{"storage":"20Gi"}}}}'; done`: runs(
		immutable, "patch pvc"),
	"docs/adopt.md | Change an immutable field | kubectl delete statefulset NAME --cascade=orphan &&": runs(
		immutable, "kubectl apply -f statefulset.yaml"),
	"docs/adopt.md | With Pulumi | kubectl delete statefulset NAME --cascade=orphan &&": {
		Test: "test/pulumi/preview_test.go: TestAnOrphanedStatefulSetGetsALargerVolumeAndKeepsItsPods", MustContain: []string{"--cascade=orphan"}},
	"docs/adopt.md | Adopt an existing etcd | kubectl etcdroll adopt NAME": {
		Test: "test/charts/charts_test.go: TestChartsAreRolledOrRefused", MustContain: []string{"s.adopt(exitCommands)"}},
	"docs/adopt.md | Check a chart before you install it | helm template etcd ./chart | kubectl etcdroll adopt -f -": {
		Test: "pkg/kubectl/adopt_test.go: TestManifestsAreJudgedWithoutACluster", MustContain: []string{`"-f", "-"`}},

	"docs/evidence.md | Which targets does the benchmark have? | make bench":                                                  {WhyUntested: "the benchmark needs the machine for itself; test/bench tests its table"},
	"docs/evidence.md | What if something fails during a rollout? | make chaos ROUNDS=20":                                     {WhyUntested: "takes too long; test/chaos has tests for its parts"},
	"docs/evidence.md | Do the tests notice a missing safety rule? | make test-mutations":                                     {WhyUntested: "CI runs it"},
	"docs/evidence.md | What does it cost? | make bench-scale bench-footprint":                                                {WhyUntested: "the measurements need the machine for themselves; the programs have tests for their tables"},
	"docs/evidence.md | How are the recipes for Argo CD, Flux and others tested? | make test-gitops test-pulumi test-knative": {WhyUntested: "these are tests"},

	"docs/events.md | Resume a halted rollout by an event | kubectl -n etcd port-forward service/etcdroll-roll-fn 8080:80": {
		Test: "test/config/answers_test.go: TestDoctorAndAResumeSayWhatIsTrue", MustContain: []string{"kubectl -n etcd port-forward service/etcdroll-roll-fn :80"}},
	"docs/events.md | Resume a halted rollout by an event | SET=etcd NS=etcd HOME_NS=etcd FUNCTION=http://localhost:8080": {
		WhyUntested: "the test of the next commands sets these variables itself"},
	"docs/events.md | Resume a halted rollout by an event | HALT=$(kubectl -n \"$NS\" get statefulset \"$SET\" -o jsonpath='{.metadata.annotations.etcdroll\\.dev/halt-id}')": {
		Test: "test/e2e/senders_test.go: TestEventsNeedTheRightServiceAccount", MustContain: []string{`"docs/events.md", "create token"`}},

	"docs/gitops.md | kubectl | kubectl annotate statefulset NAME etcdroll.dev/release=v42 --overwrite --field-manager=etcdroll-plugin":    {Run: true},
	"docs/gitops.md | kubectl | kubectl etcdroll wait NAME --timeout=30m":                                                                  {Run: true},
	"docs/gitops.md | Argo CD | kubectl -n argocd patch configmap argocd-cm --type=merge --patch-file=config/gitops/argocd/argocd-cm.yaml": {Run: true},
	"docs/configuration.md | Credentials | kubectl annotate secret etcd-auth --field-manager=etcdroll-plugin etcdroll.dev/statefulset=etcd": {
		Test: "test/e2e/credentials_test.go: TestAnEditorOfTheConfigMapGetsNoPassword", MustContain: []string{`"annotate secret payroll"`, `strings.Cut(message, "kubectl ")`}},

	`docs/knative.md | Install without a broker | make install REGISTRY="$REGISTRY" SET=mode=knative`: runs(knative, "SET=mode=knative"),
	`docs/knative.md | Install with a broker | make install REGISTRY="$REGISTRY" SET=mode=broker`:     runs(knative, "SET=mode=broker"),
	`docs/knative.md | Install with a broker | kubectl -n knative-eventing patch configmap config-features --type=merge -p '{"data":{"authentication-oidc":"enabled"}}'`: runs(
		knative, "patch configmap config-features"),
	"docs/knative.md | Resume a halted rollout by an event | HALT=$(kubectl -n \"$NS\" get statefulset \"$SET\" -o jsonpath='{.metadata.annotations.etcdroll\\.dev/halt-id}')": {
		Test: "test/knative/broker_test.go: TestTheBroker", MustContain: []string{`"docs/knative.md", "curl "`}},
	"docs/knative.md | Without authentication | kubectl -n \"$NS\" delete eventpolicy --ignore-not-found etcdroll etcdroll-resumer etcdroll-ep-etcdroll-kne-trigger": {
		Test: "test/knative/broker_test.go: TestTheBroker", MustContain: []string{`"docs/knative.md", "delete eventpolicy"`}},

	"docs/kubectl.md | Install | go build -o ~/bin/kubectl-etcdroll ./cmd/kubectl-etcdroll": {Test: install},
	"docs/kubectl.md | plan | helm template etcd ./chart | kubectl etcdroll plan -f - -n prod -o json": {
		Test: "pkg/kubectl/plan_files_test.go: TestPlanJudgesAManifestWithoutApplyingIt", MustContain: []string{"propose(t, "}},
	"docs/security.md | If the function's token is stolen | kubectl apply -k config/components/function-changes": {
		Test: "test/config/function_changes_test.go: TestTheFunctionsTokenChangesNothingElse", MustContain: []string{`"function-changes"`}},
	".github/ISSUE_TEMPLATE/problem.md |  | kubectl etcdroll status NAME":     {Run: true},
	"docs/pulumi.md | When it does not finish | kubectl etcdroll status etcd": {Run: true},
	"docs/pulumi.md | When it does not finish | pulumi cancel --yes --stack=dev": {
		Test: "test/pulumi/typescript_test.go: TestPulumiWaitsAgainAfterAnInterruption", MustContain: []string{`"cancel --yes --stack=dev"`}},
	`docs/pulumi.md | Install the package | npm install "git+file://$HOME/etcdroll"`: {
		Test: "test/pulumi/dependents_test.go: TestNothingThatDependsOnAStoppedRolloutIsApplied", MustContain: []string{"useOldestPackages"}},
	"docs/pulumi.md | Install the package | (cd ~/etcdroll/pulumi && npm ci --ignore-scripts && npm pack)": {
		Test: "test/pulumi/example_test.go: TestTheExampleRunsOnKnative", MustContain: []string{"envProjects"}},
	"examples/pulumi/README.md | etcdroll and two etcd clusters in one `pulumi up` | pulumi stack init dev": {
		Test: "test/pulumi/example_test.go: TestTheExampleRunsOnKnative", MustContain: []string{`"pulumi stack init"`}},
	"examples/pulumi/README.md | etcdroll and two etcd clusters in one `pulumi up` | pulumi config set pool green": {
		Test: "test/pulumi/example_test.go: TestTheExampleRunsOnKnative", MustContain: []string{`"pulumi config set pool green"`}},
	"examples/pulumi/README.md | etcdroll and two etcd clusters in one `pulumi up` | openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 365 -subj /CN=keyspace -keyout tls.key -out tls.crt \\": {
		Test: "test/pulumi/example_test.go: TestTheExampleRunsOnKnative", MustContain: []string{`"openssl req"`}},

	"docs/operations.md | Restart when a ConfigMap or Secret changes | data=$(kubectl get configmap/etcd-settings secret/etcd-token -o jsonpath='{.data}{.binaryData}{.items[*].data}{.items[*].binaryData}') &&": runs(
		checksum, "checksum/config"),
	"docs/reasons.md | Annotations | kubectl get statefulset NAME -o jsonpath='{.metadata.annotations.etcdroll\\.dev/phase} {.metadata.annotations.etcdroll\\.dev/converged-revision} {.status.updateRevision}{\"\\n\"}'": runs(
		checksum, "converged-revision"),

	"docs/operations.md | See all rollouts | kubectl etcdroll status --all-namespaces":                                                                                                 {Test: plugin, MustContain: []string{`"status", "--all-namespaces"`, `"history", "etcd"`}},
	"docs/operations.md | Pause all rollouts | kubectl annotate statefulset --selector=etcdroll.dev/managed=true etcdroll.dev/paused=true --overwrite --field-manager=etcdroll-plugin": {Run: true},
	"docs/operations.md | Pause all rollouts | kubectl annotate statefulset --selector=etcdroll.dev/managed=true etcdroll.dev/paused-":                                                 {Run: true},
	"docs/upgrade.md | Upgrade etcdroll | helm upgrade etcdroll deploy/charts/etcdroll --namespace etcd --wait":                                                                        {Test: install, MustContain: []string{`"docs/upgrade.md", "Upgrade etcdroll"`}},
	"docs/upgrade.md | Upgrade etcdroll | helm rollback etcdroll --namespace etcd --wait":                                                                                              {Test: install, MustContain: []string{`"docs/upgrade.md", "Upgrade etcdroll"`}},
	"docs/operations.md | Uninstall etcdroll | kubectl etcdroll remove --all-namespaces": {
		Test: "pkg/kubectl/remove_test.go: TestRemoveAllGoesOnAfterARefusal", MustContain: []string{`"remove", "-A"`}},

	"docs/runbooks.md | A member has lost its data | kubectl etcdroll replace-member NAME POD":                                                                                                                            runs("test/e2e/replace_member_test.go: TestAMemberThatHasLostItsDataIsReplaced", "replace-member NAME POD"),
	"docs/runbooks.md | etcd has lost its quorum | kubectl etcdroll status NAME":                                                                                                                                          runs("test/e2e/disasters_test.go: TestThePrintedCommandsBringBackALostQuorum", "etcdroll status NAME"),
	"docs/runbooks.md | etcd has lost its quorum | ETCDCTL_ENDPOINTS=http://POD.NAME.NAMESPACE.svc.cluster.local:2379 etcdctl snapshot save snapshot.db":                                                                  runs("test/e2e/disasters_test.go: TestASnapshotOfTheLastMemberIsRestored", "snapshot save"),
	"docs/runbooks.md | Restore a snapshot | kubectl delete statefulset NAME --cascade=foreground":                                                                                                                        runs("test/e2e/disasters_test.go: TestASnapshotOfTheLastMemberIsRestored", "--cascade=foreground"),
	"docs/runbooks.md | Restore a snapshot | peer() { echo \"http://NAME-$1.NAME.NAMESPACE.svc:2380\"; }":                                                                                                                 runs("test/e2e/disasters_test.go: TestASnapshotOfTheLastMemberIsRestored", "etcdutl, snapshot, restore"),
	"docs/runbooks.md | The StatefulSet was deleted | kubectl patch --local -f statefulset.yaml --type=merge -p '{\"spec\":{\"updateStrategy\":{\"rollingUpdate\":{\"partition\":3}}}}' -o yaml | kubectl create -f - &&": runs("test/e2e/disasters_test.go: TestADeletedStatefulSetIsCreatedAgain", "patch --local"),

	"docs/runbooks.md | Copy a member's database | kubectl create -f - <<EOF &&": runs(
		"test/e2e/lost_volumes_test.go: TestTheDatabaseOfASurvivorWithPasswordsIsRestored", "member/snap/db"),

	"docs/operations.md | Drain nodes | helm upgrade etcdroll deploy/charts/etcdroll --namespace etcd --reuse-values --set evictions=true --wait": {
		Test: "test/config/evictions_test.go: TestNodesAreDrainedUnderWrites", MustContain: []string{"deploy/charts/etcdroll --namespace etcd --set evictions=true --wait"}},
	"docs/runbooks.md | A drain does not continue | kubectl logs --selector=app.kubernetes.io/name=etcdroll-trigger --tail=-1 | grep 'eviction reviewed'": runs(
		"test/config/evictions_test.go: TestNodesAreDrainedUnderWrites", "eviction reviewed"),

	"docs/gates.md | Override a gate | kubectl annotate statefulset NAME --field-manager=etcdroll-plugin --overwrite etcdroll.dev/override=\"gate=DisruptionAllowed,revision=$(kubectl get statefulset NAME -o jsonpath='{.status.updateRevision}'),until=$(date -u +%FT23:59:59Z),reason=TEXT\"": {Run: true},

	"docs/runbooks.md | Runbooks | kubectl etcdroll status NAME":   {Test: plugin, MustContain: []string{`"status", "etcd"`}},
	"docs/runbooks.md | EtcdrollSetOpen | kubectl etcdroll doctor": runs("test/config/paused_eviction_test.go: TestAPauseDuringAStepAllowsEvictions", "etcdroll doctor"),
	"docs/runbooks.md | EtcdrollSetOpen | kubectl patch statefulset NAME --type=merge --field-manager=etcdroll-plugin -p '{\"spec\":{\"updateStrategy\":{\"rollingUpdate\":{\"partition\":3}}}}'": {Run: true},
	"docs/runbooks.md | EtcdrollRollHalted | kubectl etcdroll resume NAME":                                                                                                                                                                       runs("test/e2e/runbooks_test.go: TestTheRunbooksLockAStatefulSetAndResumeAHalt", "etcdroll resume NAME"),
	"docs/runbooks.md | EtcdrollUnplannedElection | kubectl logs NAME-2 --since=24h | grep raft.node":                                                                                                                                            {Run: true},
	"docs/runbooks.md | EtcdrollNoProgress | kubectl etcdroll plan NAME":                                                                                                                                                                         runs("test/e2e/runbooks_test.go: TestTheRunbooksLockAStatefulSetAndResumeAHalt", "etcdroll plan NAME"),
	"docs/runbooks.md | EtcdrollNoProgress | kubectl rollout restart deployment/etcdroll-trigger deployment/etcdroll-roll-fn":                                                                                                                    runs("test/config/paused_eviction_test.go: TestAPauseDuringAStepAllowsEvictions", "rollout restart deployment"),
	"docs/runbooks.md | EtcdrollSinkFails | kubectl logs --selector=app.kubernetes.io/name=etcdroll-trigger --tail=20":                                                                                                                           runs("test/config/paused_eviction_test.go: TestAPauseDuringAStepAllowsEvictions", "--tail=20"),
	"docs/runbooks.md | EtcdrollEventRefused | kubectl logs --selector=app.kubernetes.io/name=etcdroll-trigger --tail=-1 | grep 'event sent.*refused'":                                                                                           runs("test/config/paused_eviction_test.go: TestAPauseDuringAStepAllowsEvictions", "event sent"),
	"docs/runbooks.md | EtcdrollEventRefused | kubectl set env deployment/etcdroll-roll-fn ETCDROLL_NAMESPACES- &&":                                                                                                                              runs("test/config/paused_eviction_test.go: TestAPauseDuringAStepAllowsEvictions", "ETCDROLL_NAMESPACES-"),
	"docs/runbooks.md | EtcdrollDeadLetter | kubectl logs --selector=app.kubernetes.io/name=etcdroll-trigger --tail=-1 | grep 'not delivered'":                                                                                                   runs("test/knative/broker_test.go: TestTheBroker", "not delivered"),
	"docs/runbooks.md | EtcdrollDeadLetter | kubectl describe services.serving.knative.dev etcdroll-roll-fn":                                                                                                                                     runs("test/knative/broker_test.go: TestTheBroker", "describe services.serving"),
	"docs/runbooks.md | Without the plugin | kubectl describe statefulset NAME":                                                                                                                                                                  {Run: true},
	"docs/runbooks.md | Without the plugin | kubectl annotate statefulset NAME --field-manager=etcdroll-plugin --overwrite etcdroll.dev/resume=\"$(kubectl get statefulset NAME -o jsonpath='{.metadata.annotations.etcdroll\\.dev/halt-id}')\"": {Run: true},

	"docs/runbooks.md | Pods that need the new template | kubectl patch statefulset NAME --subresource=status --type=merge \\":                                                                                                runs("test/e2e/runbooks_test.go: TestAPersonGivesABrokenPodTheNewTemplate", "--subresource=status"),
	"docs/runbooks.md | If you may not patch the status | kubectl patch statefulset NAME --type=merge --field-manager=etcdroll-plugin -p '{\"spec\":{\"updateStrategy\":{\"type\":\"OnDelete\",\"rollingUpdate\":null}}}' &&": runs("test/e2e/runbooks_test.go: TestAPersonGivesABrokenPodTheNewTemplate", "OnDelete"),
	"docs/runbooks.md | etcd is out of space | kubectl etcdroll disarm NAME":                                                                                                                                                  runs("test/e2e/incidents_test.go: TestAHigherQuotaRollsOutUnderTheAlarm", "etcdroll disarm NAME"),
	"docs/runbooks.md | EtcdrollUnguardedRestart | kubectl etcdroll history NAME":                                                                                                                                             runs("test/e2e/incidents_test.go: TestARestartWithoutTheGatesIsReported", "etcdroll history NAME"),
	"docs/runbooks.md | EtcdrollUnguardedRestart | helm upgrade etcdroll deploy/charts/etcdroll --namespace etcd --reuse-values --set lockPolicy=true --wait":                                                                 runs("test/config/paused_eviction_test.go: TestAPauseDuringAStepAllowsEvictions", "lockPolicy=true"),

	"docs/adopt.md | Replace a script in a Job | cat > config.yaml <<'EOF'":                                                                                                     {Run: true},
	"docs/adopt.md | Replace a script in a Job | kubectl etcdroll adopt NAME --config-file=config.yaml --dry-run=server":                                                        {Run: true},
	"docs/adopt.md | Replace a script in a Job | kubectl etcdroll adopt NAME --config-file=config.yaml":                                                                         {Run: true},
	"docs/adopt.md | Replace a script in a Job | kubectl patch statefulset NAME --type=merge -p '{\"spec\":{\"template\":{\"metadata\":{\"annotations\":{\"tried\":\"1\"}}}}}'": {Run: true},
	"docs/adopt.md | Going back | kubectl etcdroll pause NAME &&":                                                                                                               {Run: true},
}
