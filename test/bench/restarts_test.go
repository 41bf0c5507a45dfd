package main

import "testing"

func TestEachPartOfARestartHasItsMedianOverAllRuns(t *testing.T) {
	rows := on(healthyUpgrade)[0].rows()
	checkContains(t, restartsTable(runs{
		{Row: rows[0].String(), Restarts: []restart{{Down: 30, Join: 1}, {Down: 9, Join: 2}}},
		{Row: rows[0].String(), Restarts: []restart{{Down: 10, Join: 9}}},
		{Row: rows[1].String(), Restarts: []restart{{Down: 20, Stop: 2, Removal: 3, Creation: 4, Start: 5, Join: 6}}},
	}),
		"| tuned native update | 3 | 10.0 | 0.0 | 0.0 | 0.0 | 0.0 | 2.0 |\n",
		"| etcdroll | 1 | 20.0 | 2.0 | 3.0 | 4.0 | 5.0 | 6.0 |\n")
}
