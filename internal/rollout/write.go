package rollout

// Write is the one write of a step to the StatefulSet. It replaces status and record as a
// whole. It carries the resourceVersion of the observation, so the API server rejects it
// if the StatefulSet has changed.
type Write struct {
	Partition                int
	SetPartition             bool   // write Partition; otherwise it stays as it is
	CurrentRevision          string // to write into the status of the StatefulSet; never together with a partition
	Status                   Status
	Record                   Record
	ClearResume              bool // remove the annotation with which the user asked to resume, because etcdroll resumes now
	GiveUpPartitionOwnership bool // remove etcdroll from the owners of the field partition, so that other tools can apply their manifest without a conflict

	ClearLastMemberApproval bool // it is about another template, and must not count when that one returns
	ClearWindowWaiver       bool // for the same reason
}
