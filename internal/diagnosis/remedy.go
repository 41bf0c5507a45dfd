package diagnosis

import "github.com/etcdroll/etcdroll/pkg/guard"

// Remedy is what a person can do. Its command has the placeholders of guard.Advice.
type Remedy struct {
	guard.Advice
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

// Action is a kind of remedy. The tests of the advice in test/e2e follow each one on real nodes, or say why not.
type Action string

// These actions have a command that does the work, unless a deployment tool owns what it would change.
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
	ScaleUp           Action = "ScaleUp"
	RestartPod        Action = "RestartPod"
	RetainVolume      Action = "RetainVolume"
	RebindVolume      Action = "RebindVolume"
	RemoveFinalizer   Action = "RemoveFinalizer"
	RestoreLabels     Action = "RestoreLabels"
	UncordonNode      Action = "UncordonNode"
	RevertTemplate    Action = "RevertTemplate"
	RaiseMemory       Action = "RaiseMemory"
)

// These actions need something that only a person can supply or decide. Their commands only read.
const (
	ChooseCopy      Action = "ChooseCopy"
	RestoreSnapshot Action = "RestoreSnapshot"
	ReplaceByHand   Action = "ReplaceByHand"
	FoundCluster    Action = "FoundCluster"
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

// With makes a remedy of the advice.
func (a Action) With(advice guard.Advice) Remedy {
	risk := Harmless
	switch a {
	case RestartPod, RebindVolume, RevertTemplate, RevertJoinFlag, RaiseMemory:
		risk = RestartsMember
	case PromoteLearner:
		risk = AddsVoter
	case RemoveMember:
		risk = RemovesMember
	case ReplaceMember, ReplaceByHand:
		risk = DeletesUnseenCopy
	case RestoreSnapshot, FoundCluster:
		risk = LosesWrites
	}
	return Remedy{advice, a, risk}
}

const manual = "https://github.com/etcdroll/etcdroll/blob/main/docs/"

// Runbooks is the address of the runbooks, up to the name of a section.
const Runbooks = manual + "runbooks.md#"

// SaveBoth is the advice for copies between which only a person can choose.
const SaveBoth = "Restart and delete nothing. Save each copy, and then choose one: " + Runbooks + "the-members-have-different-data"
