package settings

import "github.com/etcdroll/etcdroll/pkg/observe/observetest"

var etcdSet = observetest.StatefulSet

// noConfigYAML is for a StatefulSet without a configuration for etcdroll.
const noConfigYAML = ""
