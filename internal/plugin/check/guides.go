package check

// ImmutableFieldGuide says how to change a field that Kubernetes cannot update, while the pods keep running.
const ImmutableFieldGuide = "https://github.com/etcdroll/etcdroll/blob/main/docs/adopt.md#change-an-immutable-field"
