package settings

import "github.com/etcdroll/etcdroll/internal/fixture"

var etcdSet, setWithTLS = fixture.StatefulSet, fixture.StatefulSetWithTLS

// noConfigYAML is for a StatefulSet without a configuration for etcdroll.
const noConfigYAML = ""
