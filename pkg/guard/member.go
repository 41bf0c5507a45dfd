package guard

import "github.com/etcdroll/etcdroll/internal/snapshot"

func mostlyFree(m snapshot.Member) bool { return m.DBInUse > 0 && m.DBInUse < m.DBSize/2 }
