package keys

// IsPaused reads AnnotationPaused. Any value except "" and "false" pauses the rollout, because a user who misspelled
// "true" also wanted to stop it.
func IsPaused(annotations map[string]string) bool {
	value := annotations[AnnotationPaused]
	return value != "" && value != "false"
}
