package fault

import (
	"slices"
	"sync"
	"time"

	"github.com/etcdroll/etcdroll/test/chaos/judge"
)

// draining has a place for each drain. A cordon reaches all rounds, so one of the three nodes must stay free.
var draining = make(chan struct{}, 2)

var cordons struct {
	sync.Mutex
	list []judge.Cordon
}

// Cordons returns those of all rounds until now.
func Cordons() []judge.Cordon {
	cordons.Lock()
	defer cordons.Unlock()
	return slices.Clone(cordons.list)
}

func recordCordon(node string) (uncordoned func()) {
	cordons.Lock()
	defer cordons.Unlock()
	n := len(cordons.list)
	cordons.list = append(cordons.list, judge.Cordon{Node: node, From: time.Now()})
	return func() {
		cordons.Lock()
		defer cordons.Unlock()
		cordons.list[n].To = time.Now()
	}
}
