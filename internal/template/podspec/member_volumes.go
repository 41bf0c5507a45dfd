package podspec

// DataVolumes names the volume of each directory with the database or the WAL; "" for one that is on none. The list is
// complete only if Files is Known.
func (m Member) DataVolumes() (names []string) {
	if m.Etcd.Container == nil {
		return nil
	}
	for _, dirs := range m.Etcd.placesOfData() {
		for _, dir := range []string{dirs.database, dirs.wal} {
			dir, _ = m.Etcd.absolutePath(dir)
			mount, _, _ := mountOf(m.Etcd.Container, dir)
			names = append(names, mount.Name)
		}
	}
	return names
}
