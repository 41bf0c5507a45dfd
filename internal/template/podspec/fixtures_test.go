package podspec

import "github.com/etcdroll/etcdroll/internal/fixture"

var etcdSet = fixture.StatefulSet
