package podspec

import "github.com/etcdroll/etcdroll/pkg/observe/observetest"

var etcdSet = observetest.StatefulSet
