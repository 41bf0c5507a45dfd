# What f483d313 offers to users. Never remove or change a line.

# A flag with a value other than its default, and the variables that mean the same.
triggerFlags:
- --authentication=none ETCDROLL_AUTHENTICATION
- --kubeconfig=kubeconfig KUBECONFIG
- --leader-elect=false ETCDROLL_LEADER_ELECT
- --lease-name=a ETCDROLL_LEASE_NAME
- --lease-namespace=a POD_NAMESPACE
- --listen=127.0.0.1:1 ETCDROLL_LISTEN
- --listen-evictions=127.0.0.1:2 ETCDROLL_LISTEN_EVICTIONS
- --log-level=debug ETCDROLL_LOG_LEVEL
- --max-rolling=2 ETCDROLL_MAX_ROLLING
- --namespaces=a,b ETCDROLL_NAMESPACES
- --pod-selector=app=etcd ETCDROLL_POD_SELECTOR
- --require-approval=true ETCDROLL_REQUIRE_APPROVAL
- --sink=http://127.0.0.1:1 K_SINK ETCDROLL_SINK
- --sync-timeout=7s ETCDROLL_SYNC_TIMEOUT
- --token-file=token ETCDROLL_TOKEN_FILE
- --try-timeout=7s ETCDROLL_TRY_TIMEOUT
- --workers=3 ETCDROLL_WORKERS

# The same for roll-fn.
functionFlags:
- --authentication=none ETCDROLL_AUTHENTICATION
- --continue=sink ETCDROLL_CONTINUE
- --kubeconfig=kubeconfig KUBECONFIG
- --listen=127.0.0.1:1 ETCDROLL_LISTEN
- --log-level=debug ETCDROLL_LOG_LEVEL
- --max-wait=7s ETCDROLL_MAX_WAIT
- --namespaces=a,b ETCDROLL_NAMESPACES
- --resumers=a/c ETCDROLL_RESUMERS
- --senders=a/b ETCDROLL_SENDERS
- --token-review=true ETCDROLL_TOKEN_REVIEW
- --rehearse=true ETCDROLL_REHEARSE

# Variables without a flag.
variables:
- PORT
- K_SINK
- K_CE_OVERRIDES
- K_CA_CERTS
- OTEL_SDK_DISABLED
- OTEL_TRACES_EXPORTER
- OTEL_EXPORTER_OTLP_ENDPOINT
- OTEL_EXPORTER_OTLP_TRACES_ENDPOINT
- OTEL_EXPORTER_OTLP_PROTOCOL
- OTEL_EXPORTER_OTLP_TRACES_PROTOCOL

# Command lines that the plugin accepts. The last ones have the flags of all commands.
pluginCommands:
- adopt --config=x --config-file=x --dry-run=server --filename=x -f=x --output=json -o=yaml --paused --via=direct
- completion
- doctor --output=json -o=yaml
- explain --output=json -o=yaml
- history --events=1 --output=json -o=yaml
- pause
- plan --output=json -o=yaml --via=direct
- remove --all --all-namespaces -A --dry-run=server --force
- restart
- resume --halt-id=x --via=direct
- status --all-namespaces -A --output=json -o=yaml --via=direct --watch -w
- wait --quiet -q --timeout=1s
- --version -v
- status --as=x
- status --as-group=x
- status --as-uid=x
- status --as-user-extra=x
- status --cache-dir=x
- status --certificate-authority=x
- status --client-certificate=x
- status --client-key=x
- status --cluster=x
- status --context=x
- status --disable-compression
- status --insecure-skip-tls-verify
- status --kubeconfig=x
- status --namespace=x
- status -n=x
- status --proxy-url=x
- status --request-timeout=1s
- status --server=x
- status -s=x
- status --tls-server-name=x
- status --token=x
- status --user=x
- adopt --recursive -R
- approve --revision=x
- disarm --via=direct
- doctor --all-namespaces -A
- plan --filename=x -f=x --recursive -R
- wait --via=direct
- plan -o=wide
- replace-member --yes --via=direct
- replace-member --healthy --dry-run=client
- plan --against=x --waive=x
- pause --all --selector=x -l=x
- resume --all --selector=x -l=x --now
- wait --all --selector=x -l=x --for=accepted
- status -o=wide

# An exit code, and a command line that ends with it. The StatefulSets are those in states/.
pluginExitCodes:
- 0 wait converged-after-restart --timeout=0
- 1 wait paused --timeout=0
- 2 wait halted --timeout=0
- 3 wait missing --timeout=0
- 0 plan converged-after-restart --via=port-forward
- 1 plan missing
- 2 plan halted --via=port-forward
- 0 adopt -f testdata/adopt/ready.yaml
- 1 adopt missing
- 2 adopt -f testdata/adopt/no-volume.yaml
- 3 adopt -f testdata/adopt/max-unavailable.yaml
- 0 remove converged-after-restart
- 1 remove missing
- 2 remove paused
- 1 doctor --no-such-flag
- 2 doctor
- 0 history halted
- 1 history missing

# Keys of config.yaml, each with a valid value.
settings:
- stsName=etcd
- namespace=db
- serviceName=etcd
- clientPort=2379
- tls.enabled=false
- tls.caFile=/tls/file
- tls.certFile=/tls/file
- tls.keyFile=/tls/file
- cooldownSeconds=7
- readyTimeoutSeconds=7
- healthTimeoutSeconds=7
- tls.secretName=secret
- tls.serverName=etcd
- auth.secretName=secret
- allowDowntime=true
- gates.noRecentElection.quietSeconds=7
- gates.caughtUp.maxLag=7
- gates.databaseBelowQuota.note=0.5
- gates.databaseBelowQuota.stop=0.9
- gates.templateSafe.minGraceSeconds=7
- gates.templateSafe.allowEphemeral=true
- steps.replaceWindowSeconds=7
- steps.candidateUpSeconds=7
- steps.slowReadMilliseconds=7
- steps.attempts=7
- steps.moveTries=7
- steps.revisionsPerHour=7
- autoResume=false
- holdBeforeLastMember=1h
- rehearse=true
- hooks.before=backup
- hooks.afterEach=check
- gates.templateSafe.acceptScripts=[]
- gates.othersReachable.dnsCacheSeconds=7
- gates.othersReachable.reconnectSeconds=7
- 'windows=[{"days":["Sat"],"from":"22:00","to":"04:00","timeZone":"UTC"}]'

# On StatefulSets, Secrets and evictions.
annotationsAndLabels:
- etcdroll.dev/managed
- etcdroll.dev/config
- etcdroll.dev/paused
- etcdroll.dev/release
- etcdroll.dev/resume
- etcdroll.dev/override
- etcdroll.dev/wave
- etcdroll.dev/priority
- etcdroll.dev/approved
- etcdroll.dev/statefulset
- etcdroll.dev/phase
- etcdroll.dev/converged-revision
- etcdroll.dev/converged
- etcdroll.dev/halted-revision
- etcdroll.dev/halt-id
- etcdroll.dev/reason
- etcdroll.dev/message
- etcdroll.dev/authentication
- etcdroll.dev/rollout
- etcdroll.dev/history
- etcdroll.dev/eviction-refused
- etcdroll.dev/only-reviewed
- etcdroll.dev/last-member-approved
- etcdroll.dev/job
- etcdroll.dev/cronjob
- etcdroll.dev/revision
- etcdroll.dev/pod
- etcdroll.dev/refused-revision
- etcdroll.dev/refused-despite
- etcdroll.dev/replacing-member
- etcdroll.dev/window-waived

# In overrides, records, events and metrics.
gates:
- StatusCurrent
- StatefulSetSupported
- PodsReady
- ReadyLongEnough
- MembersReachable
- LinearizableRead
- MembershipMatches
- NoLearners
- LeaderAgreed
- NoRecentElection
- CaughtUp
- RevisionsConsistent
- QuorumRemains
- NoAlarms
- UpgradeSupported
- DatabaseBelowQuota
- DisruptionAllowed
- TemplateSafe
- ChangeSafe
- OthersReachable

# In the annotation etcdroll.dev/reason, events and metrics.
reasons:
- Converged
- PartitionHandedBack
- StaleEvent
- NotManaged
- Gone
- StatusStale
- FoundUnlocked
- Replacing
- Relocked
- NotReplaced
- Recovered
- MovingLeader
- Evicting
- PodMissing
- CoolingDown
- RevisionNotCurrent
- Forming
- Resumed
- Paused
- NotApproved
- StatefulSetUnsupported
- ConfigInvalid
- CredentialsInvalid
- ForeignSecret
- GatesFailed
- NoQuorum
- NoMemberAnswers
- MemberUnreachable
- MembersDisagree
- MemberNeverStarted
- DataMismatch
- NeverBootstrapped
- OtherPodBroken
- LeaderUnknown
- NoCandidate
- NotReady
- PodBroken
- Unschedulable
- NotHealthy
- PodStuckTerminating
- PodNotRecreated
- LeaderMoveFailed
- AttemptsExhausted
- PartitionContention
- RevisionFlapping
- DeleteNeeded
- Reconnecting
- WaitingForWave
- WaitingForTurn
- WaitingForWindow
- LastMemberHeld
- Rehearsing
- RehearsalFailed
- RunningHook
- HookFailed
- JobRefused
- CurrentRevisionSet
- OutOfSpace
- WaitingForNamespace
- MemberBusy
- ClaimDeleted
- RecordLost
- WriteUndone
- HookStuck

# Of deploy/charts/etcdroll.
chartValues:
- namespaces
- deletePods
- evictions
- secrets
- networkPolicy
- logLevel
- image.registry
- image.tag
- imagePullSecrets
- nodeSelector
- tolerations
- priorityClassName
- trigger.replicas
- trigger.resources
- trigger.env
- function.replicas
- function.resources
- function.env
- mode
- clusterDomain
- repairPods
- setCurrentRevision
- lockPolicy
- jobs
- cronJobs
- webhook.port
- webhook.hostNetwork
- metricsPort
- monitoring.enabled
- monitoring.labels
- authentication
- tokenReview
- affinity
- podLabels
- podAnnotations
- fixedUser
- recommended
- functionChanges
- image.digests
- services
- rehearsalKeys

# A name, its type, and its labels.
metrics:
- etcdroll_events_sent_total counter type result
- etcdroll_events_received_total counter type
- etcdroll_dead_letters_total counter type
- etcdroll_evictions_total counter result
- etcdroll_delivery_seconds histogram
- etcdroll_leading gauge
- etcdroll_set_phase gauge namespace name phase
- etcdroll_set_unauthenticated gauge namespace name
- etcdroll_set_unplanned_elections gauge namespace name
- etcdroll_set_outdated_pods gauge namespace name
- etcdroll_set_open_seconds gauge namespace name
- etcdroll_set_diverged_seconds gauge namespace name
- etcdroll_set_halted gauge namespace name
- etcdroll_set_blocked gauge namespace name
- etcdroll_set_waiting gauge namespace name
- etcdroll_set_last_progress_timestamp_seconds gauge namespace name
- etcdroll_set_leader_moves gauge namespace name
- etcdroll_set_reason gauge namespace name reason
- etcdroll_set_blocked_gate gauge namespace name gate
- etcdroll_set_state gauge namespace name state
- etcdroll_set_seq gauge namespace name
- etcdroll_set_unguarded_restart_timestamp_seconds gauge namespace name

# A request, and the status of the response while the trigger has no sink.
triggerRoutes:
- GET /healthz 200
- GET /readyz 503
- GET /metrics 200
- POST /dead-letters 202

# The same for roll-fn. A POST has an event about a StatefulSet that does not exist.
functionRoutes:
- GET /healthz 200
- GET /readyz 200
- POST / 200

# Each has a schema in pkg/events/schemas.
eventTypes:
- dev.etcdroll.statefulset.diverged.v1
- dev.etcdroll.rollout.continue.v1
- dev.etcdroll.rollout.resume.v1
- dev.etcdroll.rollout.stepped.v1
- dev.etcdroll.rollout.blocked.v1
- dev.etcdroll.rollout.halted.v1
- dev.etcdroll.rollout.converged.v1
- dev.etcdroll.statefulset.held.v1

# A directory, and the kind of its kustomization.yaml.
kustomizeDirectories:
- config/broker Kustomization
- config/components/admission Kustomization
- config/components/all-namespaces Component
- config/components/disruption-budget Component
- config/components/elsewhere Component
- config/components/evictions Component
- config/components/function-changes Kustomization
- config/components/kafka-ordering Component
- config/components/namespaces Component
- config/components/no-authentication Component
- config/components/no-network-policy Component
- config/components/pod-delete Component
- config/components/secrets Component
- config/direct Kustomization
- config/etcd Kustomization
- config/images Component
- config/install Kustomization
- config/knative Kustomization
- config/monitoring Kustomization
- config/network-policy Kustomization
- config/rbac Kustomization
- config/rbac/sets Kustomization
- config/sample Kustomization
- config/trigger Kustomization
- config/components/jobs Component
- config/components/lock-policy Kustomization
- config/components/repair-pods Component
- config/components/set-current-revision Component
- config/components/token-review Component
- config/checks/installation Component
- config/checks/roles Component
- config/components/services Component
- config/components/follow-settings Component

# Of @etcdroll/pulumi.
npmExports:
- EtcdRollout
- EtcdRolloutArgs
- StatefulSetSource
- ConfigurationArgs
- TlsArgs
- WindowArgs
- Etcdroll
- EtcdrollArgs
- EtcdRollingUpgrade
- EtcdRollingUpgradeArgs
- managedEtcd
- managedEtcdManifest
- ManagedEtcdArgs
- SetTransform

# The codes of the diagnosis in the JSON of the plugin, each after its type.
diagnosisCodes:
- Cause ClaimDeleted
- Cause ContainerInjected
- Cause CorruptAlarm
- Cause Crashes
- Cause DataDamaged
- Cause DataRolledBack
- Cause HistoriesDiverge
- Cause ImageMissing
- Cause JoinFlagLeft
- Cause LearnerNotPromoted
- Cause LoadedCAOutdated
- Cause MajorityLost
- Cause MemberBusy
- Cause MemberCutOff
- Cause MemberHangs
- Cause MemberNotFollowing
- Cause MemberRemoved
- Cause MemberWithoutPod
- Cause NoNodeFits
- Cause NodeDown
- Cause NotUp
- Cause NothingToJoin
- Cause OutOfMemory
- Cause PodDisowned
- Cause PodEdited
- Cause PodHeld
- Cause PodNotCreated
- Cause PodWithoutMember
- Cause ProbeFails
- Cause ReplacementNotNeeded
- Cause ReplacementUnfinished
- Cause SetUpFails
- Cause SidecarFails
- Cause TemplateFails
- Cause TooFewReplicas
- Cause VolumeLost
- Cause VolumeOutOfReach
- Cause VolumeUnusable
- Cause WrongPeerURL
- Action AllowCreation
- Action ChooseCopy
- Action DisarmAlarm
- Action DropNote
- Action FinishReplacement
- Action FoundCluster
- Action Investigate
- Action LockStatefulSet
- Action PromoteLearner
- Action RaiseMemory
- Action RebindVolume
- Action RemoveFinalizer
- Action RemoveMember
- Action RepairContainer
- Action RepairNetwork
- Action RepairProbe
- Action RepairVolume
- Action ReplaceByHand
- Action ReplaceMember
- Action RestartPod
- Action RestoreLabels
- Action RestoreSnapshot
- Action RetainVolume
- Action RevertJoinFlag
- Action RevertTemplate
- Action ScaleUp
- Action SetJoinFlags
- Action SupplyImage
- Action SupplyNode
- Action SupplyObject
- Action SupplyVolume
- Action UncordonNode
- Action UpdatePeerURL
- Risk AddsVoter
- Risk DeletesDamagedCopy
- Risk DeletesUnseenCopy
- Risk LosesWrites
- Risk None
- Risk RemovesMember
- Risk RestartsMember
