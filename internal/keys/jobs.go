package keys

// What the function writes on its Jobs, besides AnnotationStatefulSet.
const (
	// LabelJob is on the Job and on its pods: "rehearsal", "before" or "after-each".
	LabelJob = Prefix + "job"
	// LabelCronJob names the CronJob from which the Job of a hook was made.
	LabelCronJob = Prefix + "cronjob"
	// AnnotationRevision is on the pods of a hook, for the downward API: the revision that is rolled out.
	AnnotationRevision = Prefix + "revision"
	// AnnotationPod is on the pods of hooks.afterEach, for the downward API: the pod that was replaced.
	AnnotationPod = Prefix + "pod"
)
