// Package podspec says what a pod spec makes etcd do: its settings, where its data is, and whether a restart destroys
// the member. It only computes. OfPod and OfTemplate describe a running pod and a future one in the same way, so that
// the two can be compared.
package podspec
