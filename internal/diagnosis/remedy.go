package diagnosis

import (
	"cmp"

	"github.com/etcdroll/etcdroll/internal/advice"
	"github.com/etcdroll/etcdroll/internal/advice/runbook"
)

// Remedy is what a person can do. Its command has the placeholders of advice.Advice.
type Remedy struct {
	advice.Advice
	Action Action
	Risk   Risk
}

// Risk is the worst that a remedy can do.
type Risk string

// The risks.
const (
	Harmless           Risk = "None"
	RestartsMember     Risk = "RestartsMember" // one that does not serve, or one at a time behind the gates
	AddsVoter          Risk = "AddsVoter"
	RemovesMember      Risk = "RemovesMember"
	DeletesDamagedCopy Risk = "DeletesDamagedCopy"
	DeletesUnseenCopy  Risk = "DeletesUnseenCopy" // the advice names what a person must check first
	LosesWrites        Risk = "LosesWrites"
)

// Action is a kind of remedy.
type Action string

// The procedures. Each has a command that does the work, unless a deployment tool owns what it would change.
const (
	ReplaceMember     Action = "ReplaceMember"
	FinishReplacement Action = "FinishReplacement"
	DropNote          Action = "DropNote"
	SetJoinFlags      Action = "SetJoinFlags"
	RevertJoinFlag    Action = "RevertJoinFlag"
	RemoveMember      Action = "RemoveMember"
	PromoteLearner    Action = "PromoteLearner"
	UpdatePeerURL     Action = "UpdatePeerURL"
	DisarmAlarm       Action = "DisarmAlarm"
	RestartPod        Action = "RestartPod"
	RetainVolume      Action = "RetainVolume"
	RebindVolume      Action = "RebindVolume"
	RemoveFinalizer   Action = "RemoveFinalizer"
	RestoreLabels     Action = "RestoreLabels"
	UncordonNode      Action = "UncordonNode"
	RevertTemplate    Action = "RevertTemplate"
	RaiseMemory       Action = "RaiseMemory"
	LockStatefulSet   Action = "LockStatefulSet"
)

// These actions need something that only a person can supply or decide. Their commands only read.
const (
	ChooseCopy      Action = "ChooseCopy"
	RestoreSnapshot Action = "RestoreSnapshot"
	ReplaceByHand   Action = "ReplaceByHand"
	FoundCluster    Action = "FoundCluster"
	ScaleUp         Action = "ScaleUp"
	AllowCreation   Action = "AllowCreation"
	SupplyNode      Action = "SupplyNode"
	SupplyVolume    Action = "SupplyVolume"
	SupplyImage     Action = "SupplyImage"
	SupplyObject    Action = "SupplyObject"
	RepairVolume    Action = "RepairVolume"
	RepairNetwork   Action = "RepairNetwork"
	RepairProbe     Action = "RepairProbe"
	RepairContainer Action = "RepairContainer"
	Investigate     Action = "Investigate"
)

// Procedures is the closed list of the remedies that change something. test/e2e pastes each until a real cluster heals.
var Procedures = map[Action]Risk{
	ReplaceMember: DeletesUnseenCopy, RemoveMember: RemovesMember, PromoteLearner: AddsVoter,

	RestartPod: RestartsMember, RebindVolume: RestartsMember, RevertTemplate: RestartsMember, RevertJoinFlag: RestartsMember,
	RaiseMemory: RestartsMember,

	FinishReplacement: Harmless, DropNote: Harmless, SetJoinFlags: Harmless, UpdatePeerURL: Harmless, DisarmAlarm: Harmless,
	RetainVolume: Harmless, RemoveFinalizer: Harmless, RestoreLabels: Harmless, UncordonNode: Harmless, LockStatefulSet: Harmless,
}

// hints has the other remedies. Their risk is that of the runbook to which they lead.
var hints = map[Action]Risk{
	RestoreSnapshot: LosesWrites, FoundCluster: LosesWrites, ReplaceByHand: DeletesUnseenCopy,

	ChooseCopy: Harmless, AllowCreation: Harmless, SupplyNode: Harmless, SupplyVolume: Harmless, SupplyImage: Harmless,
	SupplyObject: Harmless, RepairVolume: Harmless, RepairNetwork: Harmless, RepairProbe: Harmless, RepairContainer: Harmless,
	ScaleUp: Harmless, Investigate: Harmless,
}

// With makes a remedy of the advice.
func (a Action) With(advice advice.Advice) Remedy {
	return Remedy{advice, a, cmp.Or(Procedures[a], hints[a])}
}

// seeRunbook is for a fault whose repair can stop members or lose data, and is no procedure.
func seeRunbook(text, section string) Remedy {
	return Investigate.With(Entry{Hint: text, Runbook: section}.Advice())
}

// SaveBoth is the advice for copies between which only a person can choose.
const SaveBoth = saveEach + " See " + runbook.Address + differentData
