package snapshot

// Code names the cause of a finding for programs. It is the name of the gate, unless the gate tells several causes apart.
type Code string

// CodeRestartedOnProbation says that ReadyLongEnough fails for a pod that its changed liveness probe may have killed.
const CodeRestartedOnProbation Code = "RestartedOnProbation"

// The causes of the gate TemplateSafe.
const (
	CodeDataNotPersistent Code = "DataNotPersistent"
	CodeGraceTooShort     Code = "GraceTooShort"
	CodeRestartRisk       Code = "RestartRisk"
	CodeScriptUnreadable  Code = "ScriptUnreadable"
	CodeFlagRemoved       Code = "FlagRemoved"
)

// The causes of the gate ChangeSafe.
const (
	CodeDataMoves              Code = "DataMoves"
	CodeDataNotWritable        Code = "DataNotWritable"
	CodeNameChanges            Code = "NameChanges"
	CodePeerURLMismatch        Code = "PeerURLMismatch"
	CodeQuotaTooSmall          Code = "QuotaTooSmall"
	CodePeerCertificateInvalid Code = "PeerCertificateInvalid"
	CodePeerNotTrusted         Code = "PeerNotTrusted"
	CodePeerCertificateUnknown Code = "PeerCertificateUnknown"
	CodeDangerousFlag          Code = "DangerousFlag"
	CodeFlagsInvalid           Code = "FlagsInvalid"
	CodeElectionsLikely        Code = "ElectionsLikely"
	CodeObjectMissing          Code = "ObjectMissing"
	CodeObjectUnknown          Code = "ObjectUnknown"
	CodeVersionUnknown         Code = "VersionUnknown"
	CodeValueUnknown           Code = "ValueUnknown"
	CodeProbeCannotPass        Code = "ProbeCannotPass"
	CodeV2Entries              Code = "V2Entries"
	CodeSnapshotNeeded         Code = "SnapshotNeeded"
	CodeServiceLosesPod        Code = "ServiceLosesPod"
	CodeClientURLInvalid       Code = "ClientURLInvalid"
	CodeMemoryTooLow           Code = "MemoryTooLow"
	CodeFileMissing            Code = "FileMissing"
	CodeCommandCannotRun       Code = "CommandCannotRun"
)
