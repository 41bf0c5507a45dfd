package podspec

import "github.com/etcdroll/etcdroll/pkg/observe/observetest"

var etcdSet, etcdPod = observetest.StatefulSet, observetest.Pod
