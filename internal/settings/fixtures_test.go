package settings

import "github.com/etcdroll/etcdroll/pkg/observe/observetest"

var (
	etcdSet, etcdPod = observetest.StatefulSet, observetest.Pod
	forbidden        = observetest.Forbidden
	noon             = observetest.Noon
)

// noConfigYAML is for a StatefulSet without a configuration for etcdroll.
const noConfigYAML = ""
