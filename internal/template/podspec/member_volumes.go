package podspec

import "cmp"

// DataVolumes names the volume of each directory with the database or the WAL; "" for one that is on none. The list is
// complete only if Files is Known.
func (m Member) DataVolumes() (names []string) {
	if m.Etcd.Container == nil {
		return nil
	}
	wal, _ := m.Etcd.Setting("wal-dir")
	for _, dataDir := range append([]string{m.Etcd.dataDirSetting()}, m.Etcd.otherDataDirs...) {
		if dataDir == "" {
			continue
		}
		for _, dir := range []string{dataDir + "/member/snap", cmp.Or(wal, dataDir+"/member/wal")} {
			dir, _ = m.Etcd.absolutePath(dir)
			mount, _, _ := mountOf(m.Etcd.Container, dir)
			names = append(names, mount.Name)
		}
	}
	return names
}
