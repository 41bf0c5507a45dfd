// Package snapshot is what etcdroll has read about one StatefulSet, its pods and its members, as plain data. Package
// observe fills a Snapshot, and packages guard and roll decide from it. A value that could not be read is the zero value.
package snapshot
