// Package mutations checks that the tests notice a missing rule. It removes the rules of etcdroll one
// by one, and runs the test that must then fail.
//
// It changes no file of the repository. The Go command gets the changed files with its flag -overlay.
// README.md is generated from the list.
package mutations

// Mutation is a code change that breaks one rule on purpose. The named test must then fail.
type Mutation struct {
	Case string // its ID in test/cases
	Rule string // the rule that is broken, as a sentence
	Edit

	TestPackage string
	Test        string // its name; for one case of a table test: TestName/name of the case
}

const (
	rollPackage      = "./pkg/roll"
	guardPackage     = "./pkg/guard"
	fnPackage        = "./pkg/fn"
	observePackage   = "./pkg/observe"
	successorPackage = "./internal/successor"

	// These tests have many cases.
	stateTest = "TestNextDecidesForEachState/"
	gateTest  = "TestEachFaultFailsItsGate/"

	// Statements that break a rule.
	noMatch = "return Decision{}, false"             // a rule that never matches
	noFault = `return pass("", "")`                  // a gate that never objects
	noGates = "return guard.Verdict{{Passed: true}}" // no gate at all
)

// All is the list of mutations, sorted by case.
var All = []Mutation{
	{Case: "SS-01", Rule: "After the template is fixed, etcdroll replaces the broken pod although it is not Ready.",
		Edit:        Edit{Func: "pkg/roll.Observed.state", First: "return podWaiting"},
		TestPackage: rollPackage, Test: "TestABrokenPodIsReplacedOnceTheTemplateIsRepaired"},
	{Case: "SS-01", Rule: "The rollout halts if a replaced pod does not become Ready in time.",
		Edit:        Edit{Func: "pkg/roll.view.late", First: "return false"},
		TestPackage: rollPackage, Test: "TestABrokenPodIsReplacedOnceTheTemplateIsRepaired"},
	{Case: "SS-01", Rule: "Without RBAC permission to delete pods, etcdroll shows the command and does not try to delete the pod.",
		Edit:        Edit{Func: "pkg/roll.view.mayDelete", First: "return true"},
		TestPackage: fnPackage, Test: "TestWithoutPermissionTheMessageNamesTheCommand"},

	{Case: "SS-02", Rule: "etcdroll replaces a pod only if all other pods are up.",
		Edit:        Edit{Func: "pkg/guard.podsReady", First: noFault},
		TestPackage: guardPackage, Test: gateTest + "SS-02 a lower pod is not Ready"},
	{Case: "SS-02", Rule: "With the policy Parallel, too, etcdroll replaces a pod only if all other pods are up.",
		Edit:        Edit{Func: "pkg/guard.podsReady", First: "if s.Set.Management == Parallel { " + noFault + " }"},
		TestPackage: rollPackage, Test: stateTest + "SS-02 no pod is replaced while a lower pod is down, even under Parallel"},

	{Case: "SS-04", Rule: "The StatefulSet is locked again if Kubernetes does not replace the pod within ten seconds.",
		Edit:        Edit{Func: "pkg/roll.view.windowOver", First: "return false"},
		TestPackage: rollPackage, Test: stateTest + "SS-04 the StatefulSet is locked again if the pod is not replaced within 10 s"},
	{Case: "SS-04", Rule: "Every gate is asked again until the pod is replaced.",
		Edit:        Edit{Func: "pkg/roll.view.judgeAgain", First: noGates},
		TestPackage: rollPackage, Test: stateTest + "SS-04 the StatefulSet is locked again when a lower pod fails"},

	{Case: "SS-05", Rule: "The StatefulSet is not locked while a pod is being replaced.",
		Edit:        Edit{Func: "pkg/roll.view.beingReplaced", First: `return v.lock(ReasonRelocked, step.Index, "")`},
		TestPackage: rollPackage, Test: stateTest + "SS-05 the StatefulSet is not locked while the pod is missing"},
	{Case: "SS-05", Rule: "The StatefulSet is not locked because of a gate that fails only because the pod is being replaced.",
		Edit:        Edit{Func: "pkg/fn.Actor.podChangedSinceRead", First: "return false"},
		TestPackage: fnPackage, Test: "TestStatefulSetIsNotLockedWhileItsPodIsBeingReplaced"},
	{Case: "SS-05", Rule: "The StatefulSet is locked as soon as the new pod exists.",
		Edit:        Edit{Func: "pkg/roll.Step.isOldPod", First: "return true"},
		TestPackage: rollPackage, Test: stateTest + "SS-05 the StatefulSet is locked as soon as the new pod exists, even if it is Pending"},
	{Case: "SS-05", Rule: "etcdroll tries to replace a pod only a few times for each revision.",
		Edit:        Edit{Func: "pkg/roll.view.outOfAttempts", First: noMatch},
		TestPackage: rollPackage, Test: "TestAToolThatKeepsRaisingPartitionHaltsTheRollout"},
	{Case: "SS-05", Rule: "etcdroll counts how often another program changes the partition.",
		Edit:        Edit{Func: "pkg/roll.Record.countPartitionChange", First: "return"},
		TestPackage: rollPackage, Test: "TestAToolThatKeepsRaisingPartitionHaltsTheRollout"},

	{Case: "SS-06", Rule: "etcdroll finds the next pod by the current labels of the pods, and not by its notes about earlier steps.",
		Edit:        Edit{Func: "pkg/roll.Observed.OutdatedAt", First: "if !o.Record.Pods[i].Began.IsZero() { return false }"},
		TestPackage: rollPackage, Test: "TestAnUpdatedPodThatIsCreatedOnTheOldRevisionIsReplacedAgain"},

	{Case: "SS-07", Rule: "The rollout is finished only after Kubernetes has made the new revision the current one.",
		Edit:        Edit{Func: "pkg/roll.Observed.RecreatesWithNewTemplate", First: "return true"},
		TestPackage: rollPackage, Test: stateTest + "SS-07 the rollout is not finished before the new revision is current"},

	{Case: "SS-16", Rule: "The StatefulSet is locked again if the template has changed since it was unlocked.",
		Edit:        Edit{Func: "pkg/roll.view.specChangedSince", First: "return false"},
		TestPackage: rollPackage, Test: stateTest + "SS-16 the StatefulSet is locked again when the template changes"},
	{Case: "SS-16", Rule: "With the policy Parallel, the StatefulSet is locked at once if Kubernetes could replace another pod.",
		Edit:        Edit{Func: "pkg/roll.view.anotherPodAtRisk", First: "return false"},
		TestPackage: rollPackage, Test: stateTest + "SS-16 under Parallel the StatefulSet is locked at once when another pod could be replaced"},

	{Case: "SS-23", Rule: "A terminating pod counts as missing, even if it is Ready.",
		Edit:        Edit{Func: "pkg/guard.Pod.Missing", First: "return !p.Exists"},
		TestPackage: rollPackage, Test: stateTest + "SS-23 a terminating pod that is Ready counts as missing"},
	{Case: "SS-23", Rule: "A terminating pod is not usable, even if it is Ready.",
		Edit:        Edit{Func: "pkg/guard.Pod.Usable", First: "return p.Exists && p.Owned && p.Ready"},
		TestPackage: observePackage, Test: "TestTerminatingPodIsNotUsableThoughStillReady"},

	{Case: "SS-27", Rule: "The rollout is blocked if the PodDisruptionBudget allows no disruption.",
		Edit:        Edit{Func: "pkg/guard.disruptionAllowed", First: noFault},
		TestPackage: guardPackage, Test: gateTest + "SS-27 the budget allows no disruption"},
	{Case: "SS-27", Rule: "No pod is replaced while another one is being evicted.",
		Edit:        Edit{Func: "pkg/guard.podProblem", First: `if p.Terminating { return "" }`},
		TestPackage: rollPackage, Test: stateTest + "SS-27 no pod is replaced while another one is being evicted"},
	{Case: "SS-27", Rule: "The other pods are read once more right before the write.",
		Edit:        Edit{Func: "pkg/fn.Actor.othersUp", First: "return true"},
		TestPackage: fnPackage, Test: "TestNoPodIsReplacedIfAnotherWasJustEvicted"},

	{Case: "SS-32", Rule: "A broken member gets the new template first, whatever its ordinal.",
		Edit:        Edit{Func: "pkg/roll.view.mayPromote", First: "return false"},
		TestPackage: rollPackage, Test: "TestABrokenMemberGetsTheNewTemplateFirstWithoutAnUnlock"},
	{Case: "SS-32", Rule: "A new template that fails too is not left for evicted members.",
		Edit:        Edit{Func: "pkg/roll.wrongRevision", First: noMatch},
		TestPackage: rollPackage, Test: "TestANewTemplateThatFailsTooIsNotLeftForTheOtherMembers"},
	{Case: "SS-33", Rule: "The StatefulSet is not locked before new ordinals have got the new template.",
		Edit:        Edit{Func: "pkg/roll.view.canLock", First: "return true"},
		TestPackage: rollPackage, Test: "TestNewOrdinalsGetTheNewTemplate"},
	{Case: "SS-45", Rule: "A rehearsal passes only if each of its containers has.",
		Edit:        Edit{Func: "internal/rehearsal.judgeContainer", First: `return Passed, ""`},
		TestPackage: "./internal/rehearsal", Test: "TestThePodShowsTheResult"},
	{Case: "SS-46", Rule: "A rehearsal mounts no volume that may hold data.",
		Edit:        Edit{Func: "internal/rehearsal.builder.volumes", First: "return b.template.Volumes"},
		TestPackage: "./internal/rehearsal", Test: "TestEachImageAndObjectOfTheTemplateIsTried"},
	{Case: "SS-46", Rule: "No flag of the template can undo --version in a rehearsal.",
		Edit:        Edit{Func: "internal/rehearsal.builder.tryFlags", First: `versionFlag := regexp.MustCompile("^never$")`},
		TestPackage: "./internal/rehearsal", Test: "TestOnlyCertainFlagsAreTried"},
	{Case: "SS-35", Rule: "autoResume does not take a pod that is back on the old template for a recovery.",
		Edit:        Edit{Func: "pkg/roll.view.podOfHaltRecovered", First: "return true"},
		TestPackage: rollPackage, Test: "TestAPodThatIsBackOnTheOldTemplateDoesNotEndTheCause"},

	{Case: "ET-13", Rule: "etcdroll prints the command that disarms NOSPACE only if the databases have room.",
		Edit:        Edit{Func: "pkg/roll.view.room", First: "return guard.Finding{Passed: true}"},
		TestPackage: rollPackage, Test: "TestAMissingPodLeadsToDisarmOnlyIfTheDatabasesHaveRoom"},
	{Case: "ET-13", Rule: "Under NOSPACE, etcdroll deletes only a pod that Kubernetes will create again.",
		Edit:        Edit{Func: "pkg/roll.view.heldBackByAlarm", First: "return false"},
		TestPackage: rollPackage, Test: "TestUnreadyPodsGetTheQuotaOnlyWhereKubernetesRecreatesThem"},

	{Case: "SS-42", Rule: "A Job whose creation may still arrive is not forgotten.",
		Edit:        Edit{Func: "pkg/roll.view.callUnderWay", First: "return false"},
		TestPackage: rollPackage, Test: "TestJobsDecideForEachState"},
	{Case: "SS-42", Rule: "A Job for an earlier template is deleted.",
		Edit:        Edit{Func: "pkg/roll.view.unwanted", First: "return false"},
		TestPackage: fnPackage, Test: "TestTwoFunctionsCreateNoJobTwiceAndLeaveNone"},
	{Case: "SS-42", Rule: "The result of a Job counts only for the rollout that has created it.",
		Edit:        Edit{Func: "pkg/roll.view.jobName", First: `return "etcd-job"`},
		TestPackage: rollPackage, Test: "TestTheNameOfAJobIsShortAndNotThatOfAnEarlierOne"},
	{Case: "SS-43", Rule: "No healthy member stops before its rehearsal and hooks.before have passed.",
		Edit:        Edit{Func: "pkg/roll.jobsBeforeMember", First: noMatch},
		TestPackage: rollPackage, Test: "TestJobsDecideForEachState"},
	{Case: "SS-43", Rule: "A rehearsal counts only for its own pod.",
		Edit:        Edit{Func: "pkg/roll.view.lastRehearsal", First: "return v.rec.Jobs.Rehearsal"},
		TestPackage: rollPackage, Test: "TestJobsDecideForEachState"},
	{Case: "SS-43", Rule: "An old result of hooks.before does not start a rollout.",
		Edit:        Edit{Func: "pkg/roll.view.beforeHasPassed", First: "return !v.rec.Jobs.Before.IsZero()"},
		TestPackage: rollPackage, Test: "TestJobsDecideForEachState"},
	{Case: "SS-44", Rule: "The rollout converges only after the last hook.",
		Edit:        Edit{Func: "pkg/roll.view.owesAJob", First: "return false"},
		TestPackage: rollPackage, Test: "TestJobsDecideForEachState"},
	{Case: "SS-44", Rule: "A failed hook does not count as passed.",
		Edit:        Edit{Func: "pkg/roll.view.jobFailed", First: "return v.jobPassed(job)"},
		TestPackage: rollPackage, Test: "TestJobsDecideForEachState"},
	{Case: "SS-44", Rule: "A hook runs only if its CronJob names the StatefulSet.",
		Edit:        Edit{Func: "internal/credentials.ForeignCronJob", First: `return ""`},
		TestPackage: fnPackage, Test: "TestAJobThatCannotStartBlocksUntilTheCauseIsGone"},

	{Case: "ET-01", Rule: "The request to move the leader goes to the leader itself.",
		Edit:        Edit{Func: "pkg/observe.Observation.MoveLeader", First: "index = 0"},
		TestPackage: fnPackage, Test: "TestLeaderMoveIsRecordedBeforeTheLeaderIsAsked"},

	{Case: "ET-03", Rule: "After a failed leader move, etcdroll tries another candidate, and only a few times.",
		Edit:        Edit{Func: "pkg/roll.view.failedMoves", First: "return 0"},
		TestPackage: rollPackage, Test: "TestAfterFailedMovesTheOtherCandidateIsTried"},
	{Case: "ET-03", Rule: "etcdroll checks which member leads to find out whether a leader move has succeeded.",
		Edit:        Edit{Func: "pkg/roll.Record.endMove", First: "return"},
		TestPackage: rollPackage, Test: "TestAfterFailedMovesTheOtherCandidateIsTried"},

	{Case: "ET-07", Rule: "The quorum is counted from the member lists, and not from the pods.",
		Edit:        Edit{Func: "pkg/guard.quorumRemains", First: noFault},
		TestPackage: guardPackage, Test: gateTest + "ET-07 a member that never started"},
	{Case: "ET-07", Rule: "If a member never started, the rollout is blocked with this reason.",
		Edit:        Edit{Func: "pkg/roll.view.gateReason", First: "return ReasonGatesFailed"},
		TestPackage: rollPackage, Test: stateTest + "ET-07 a member that never started blocks"},

	{Case: "ET-20", Rule: "An election counts although a member that lags still reports the old term.",
		Edit:        Edit{Func: "pkg/roll.leadersTerm", First: "return 0"},
		TestPackage: rollPackage, Test: "TestALaggingMemberHidesNoElectionFromItsEviction"},
	{Case: "ET-21", Rule: "The pod to replace is asked last before the write.",
		Edit:        Edit{Func: "pkg/observe.Observation.MayNeedLeaderMove", First: "return false"},
		TestPackage: fnPackage, Test: "TestPodIsReplacedOnlyIfItsMemberSaysThatItDoesNotLead"},
	{Case: "ET-21", Rule: "The StatefulSet is locked again when the pod to replace becomes the leader.",
		Edit:        Edit{Func: "pkg/roll.view.needsLeaderMove", First: "return false"},
		TestPackage: rollPackage, Test: "TestAPodThatBecomesTheLeaderLocksDespiteAnOverride"},

	{Case: "ET-40", Rule: "A Secret is used only for the StatefulSet that it belongs to.",
		Edit:        Edit{Func: "internal/credentials.belongsTo", First: "return true"},
		TestPackage: observePackage, Test: "TestASecretIsUsedOnlyForTheStatefulSetItBelongsTo"},
	{Case: "ET-40", Rule: "Credentials go only to ports on which the etcd container listens.",
		Edit:        Edit{Func: "internal/settings.Settings.checkClientPort", First: "return nil"},
		TestPackage: observePackage, Test: "TestCredentialsGoOnlyToPortsOfTheEtcdContainer"},
	{Case: "ET-40", Rule: "A password needs TLS unless the pod template shows plain HTTP.",
		Edit:        Edit{Func: "internal/settings.Settings.checkPasswordIsEncrypted", First: "return nil"},
		TestPackage: observePackage, Test: "TestAPasswordNeedsTLSUnlessTheTemplateShowsPlainHTTP"},
	{Case: "ET-41", Rule: "A pod that has ended is never contacted.",
		Edit:        Edit{Func: "pkg/observe.mayHaveLostIP", First: "return false"},
		TestPackage: observePackage, Test: "TestAPodThatHasEndedIsNeverContacted"},
	{Case: "ET-42", Rule: "Messages do not name the user.",
		Edit:        Edit{Func: "pkg/etcd.Credentials.String", First: `return "with user name " + c.User`},
		TestPackage: observePackage, Test: "TestUserNameAndPasswordAreInNoMessageAndNoLog"},

	{Case: "ET-43", Rule: "etcdroll waits until DNS caches have forgotten the old address of a pod, also without a cool-down.",
		Edit:        Edit{Func: "pkg/guard.nameObstacles", First: "return nil"},
		TestPackage: rollPackage, Test: "TestWithoutACooldownTheRolloutWaitsForClientsAndSaysSoOnce"},
	{Case: "ET-43", Rule: "etcdroll waits until clients have reconnected to at least one member that stays.",
		Edit:        Edit{Func: "pkg/guard.clientObstacles", First: "return nil"},
		TestPackage: guardPackage, Test: "TestAPodStopsOnlyWhenClientsAndPeersCanReachTheOthers/ET-43 the dials to all others may hang"},
	{Case: "ET-44", Rule: "etcdroll replaces a pod only if the followers that stay are connected to each other.",
		Edit:        Edit{Func: "pkg/guard.peerObstacles", First: "return nil"},
		TestPackage: rollPackage, Test: "TestFollowersThatStayApartBlockTheRestartOfTheLeader"},
	{Case: "ET-44", Rule: "The leader moves only to a member that every follower is connected to.",
		Edit:        Edit{Func: "pkg/roll.view.followersReach", First: "return guard.Yes"},
		TestPackage: rollPackage, Test: "TestTheLeaderMovesOnlyToAMemberThatEveryFollowerReaches"},
	{Case: "ET-44", Rule: "If a follower does not reach the new leader, etcdroll moves the leadership back.",
		Edit:        Edit{Func: "pkg/roll.strandedFollower", First: noMatch},
		TestPackage: rollPackage, Test: "TestTheLeaderMovesBackIfAFollowerLosesTheNewOne"},

	{Case: "SS-40", Rule: "No restart and no leader move begins outside of a window.",
		Edit:        Edit{Func: "pkg/roll.view.applies", First: "if w == forWindow { return false }"},
		TestPackage: rollPackage, Test: "TestNoRestartBeginsOutsideOfAWindow"},
	{Case: "SS-41", Rule: "The last member waits for its approval.",
		Edit:        Edit{Func: "pkg/roll.view.isLastMember", First: "return false"},
		TestPackage: rollPackage, Test: "TestTheLastMemberWaitsForItsApproval"},
	{Case: "SS-47", Rule: "A pod that only waits for a node is not repaired past a window or a hold.",
		Edit:        Edit{Func: "pkg/roll.Observed.state", First: "if o.Pod(i).Trouble != guard.NoTrouble { return podBroken }"},
		TestPackage: rollPackage, Test: "TestADrainOutsideTheWindowUpgradesNothing"},
	{Case: "SS-47", Rule: "A template is proven only after its hook has passed.",
		Edit:        Edit{Func: "pkg/roll.view.proven", First: "return true"},
		TestPackage: rollPackage, Test: "TestATemplateThatFailsAfterEachIsTakenBack"},
	{Case: "SS-47", Rule: "A pod that others delete does not get a template that has failed, or that the last member waits for.",
		Edit:        Edit{Func: "pkg/roll.view.withheld", First: "return false"},
		TestPackage: rollPackage, Test: "TestTheCurrentRevisionIsOneThatWorks"},
	{Case: "SS-48", Rule: "At 0 replicas, etcdroll lowers the partition and forgets the members.",
		Edit:        Edit{Func: "pkg/roll.scaledToZero", First: noMatch},
		TestPackage: rollPackage, Test: "TestAStatefulSetWithoutPodsWakesWithTheNewTemplate"},
	{Case: "SS-29", Rule: "A rollout that waits for its wave or its turn takes no step, whichever event arrives.",
		Edit:        Edit{Func: "pkg/roll.view.applies", First: "if w == forWave || w == forLimit { return false }"},
		TestPackage: rollPackage, Test: "TestAHoldBindsEveryEventUntilTheTriggerLiftsIt"},

	{Case: "ET-45", Rule: "No member is replaced by a pod that conflicts with its stored state.",
		Edit:        Edit{Func: "pkg/guard.changeSafe", First: noFault},
		TestPackage: successorPackage, Test: "TestEachConflictWithTheStoredStateBlocksTheFirstRestart"},
	{Case: "ET-45", Rule: "The new pod and the running members must accept each other's certificates.",
		Edit:        Edit{Func: "internal/successor.handshake.dial", First: "return"},
		TestPackage: successorPackage, Test: "TestTheNewPodAndTheOthersMustAcceptEachOther"},
	{Case: "ET-45", Rule: "An override for one finding waives no other.",
		Edit:        Edit{Func: "pkg/guard.Override.names", First: "return o.Gate == f.Gate"},
		TestPackage: successorPackage, Test: "TestAnOverrideWaivesOneFinding"},
	{Case: "ET-45", Rule: "A script that cannot be read blocks until it is accepted.",
		Edit:        Edit{Func: "pkg/guard.riskFindings", First: "return nil"},
		TestPackage: successorPackage, Test: "TestAnUnreadableScriptBlocksUntilExactlyThatScriptIsAccepted"},

	{Case: "ET-45", Rule: "No member is upgraded to a version that would crash on its log.",
		Edit:        Edit{Func: "internal/successor.comparison.upgradeTraps", First: "return"},
		TestPackage: successorPackage, Test: "TestAnUpgradeTo36WaitsUntilNoLogHasV2Requests"},
	{Case: "ET-45", Rule: "No member stops for a pod that provably cannot start.",
		Edit:        Edit{Func: "internal/successor.comparison.startable", First: "return"},
		TestPackage: successorPackage, Test: "TestWhatProvablyCannotStartIsRefused"},
	{Case: "ET-46", Rule: "An eviction is judged by the revision that the pod will get.",
		Edit:        Edit{Func: "pkg/roll.view.afterEviction", First: `return v.o.Snapshot, ""`},
		TestPackage: successorPackage, Test: "TestAnEvictionIsJudgedByTheRevisionThatThePodWillGet"},

	{Case: "KN-04", Rule: "Every write raises the sequence number.",
		Edit:        Edit{Func: "pkg/roll.view.finish", First: "v.o.Record.Seq--"},
		TestPackage: rollPackage, Test: "TestEveryWriteRaisesTheSequence"},
	{Case: "KN-04", Rule: "etcdroll ignores an event that belongs to an older step.",
		Edit:        Edit{Func: "pkg/roll.staleEvent", First: noMatch},
		TestPackage: rollPackage, Test: stateTest + "KN-04 an event of an older step takes no step"},
	{Case: "KN-04", Rule: "The function handles only one event of a StatefulSet at a time.",
		Edit:        Edit{Func: "pkg/fn.turn.wait", First: "return nil"},
		TestPackage: fnPackage, Test: "TestAThousandEqualEventsCauseTwoReconciliations"},
	{Case: "KN-04", Rule: "The function does not forget to resume a rollout when many other events arrive.",
		Edit:        Edit{Func: "pkg/fn.turns.join", First: "if intent.Kind == roll.Resume { intent.Kind = roll.Check }"},
		TestPackage: fnPackage, Test: "TestResumeIsCarriedOutAmongAThousandOtherEvents"},

	{Case: "KN-15", Rule: "If there are too many connections, the server closes the one that has kept it waiting longest.",
		Edit:        Edit{Func: "pkg/server.connections.closeOldest", First: "return"},
		TestPackage: "./pkg/server", Test: "TestManyConnectionsDoNotBlockOtherRequests"},
	{Case: "KN-15", Rule: "The server does not close the connection of a request that has arrived completely.",
		Edit:        Edit{Func: "pkg/server.connections.keepOpen", First: "return"},
		TestPackage: "./pkg/server", Test: "TestManyConnectionsDoNotBlockOtherRequests"},

	{Case: "KN-15", Rule: "With TokenReview, tokens that are not known to be a sender's cause only a limited number of requests.",
		Edit:        Edit{Func: "pkg/fn/apiserver.TokenReviewer.knows", First: "return true"},
		TestPackage: "./pkg/fn/apiserver", Test: "TestOtherTokensNeitherFloodTheAPIServerNorCrowdOutASender"},

	{Case: "CG-02", Rule: "A write has the resourceVersion of the StatefulSet on which the decision is based.",
		Edit:        Edit{Func: "internal/patch.merge", First: `set = set.DeepCopy(); set.ResourceVersion = ""`},
		TestPackage: fnPackage, Test: "TestPatchFailsIfTheStatefulSetHasChanged"},
	{Case: "CG-02", Rule: "After a conflict, the function reads everything again and makes a new decision.",
		Edit:        Edit{Func: "pkg/fn.Handler.step", First: "const maxTries = 1"},
		TestPackage: fnPackage, Test: "TestAfterAConflictTheFunctionObservesAndDecidesAgain"},
	{Case: "CG-02", Rule: "The client library does not retry a failed write.",
		Edit:        Edit{Func: "pkg/fn/apiserver.Client.PatchSet", First: `return c.apps.Patch(patch.Type).Namespace(namespace).Resource("statefulsets").Name(name).Body(patch.Body).Do(ctx).Error()`},
		TestPackage: "./pkg/fn/apiserver", Test: "TestChangesAreNeverRetried"},
}

// Cases are the most important cases: etcdroll would do the most harm if it failed in them. Each of them
// must have a mutation.
var Cases = []string{"SS-01", "SS-02", "SS-04", "SS-05", "SS-06", "SS-07", "SS-16", "SS-23", "SS-27", "ET-01", "ET-03", "ET-07", "ET-20", "ET-21", "ET-40", "ET-41", "ET-42", "ET-43", "ET-44", "ET-45", "ET-46", "KN-04", "CG-02"}
