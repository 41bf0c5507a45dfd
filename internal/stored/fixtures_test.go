package stored

import "github.com/etcdroll/etcdroll/internal/fixture"

var noon = fixture.Noon
