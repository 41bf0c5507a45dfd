package release

const defragmentedDuringSnapshot = "a member that is defragmented while it receives a snapshot can corrupt its data"

// table has a row for each minor version of etcd 3, in ascending order. Its sources are etcd's changelogs, upgrade guides,
// code and Dockerfiles, the promotions of images in kubernetes/k8s.io, and bitnami/containers. To support the next release,
// add its row, and generate the flags of package etcdflags.
var table = []Release{
	{Minor: 3, Brings: map[Feature]int{MovesLeader: 0, ScriptsInBitnamisImage: 27}},
	{
		Minor: 4,
		Brings: map[Feature]int{
			Learners: 0, AppliedIndex: 0, RejectsShadowedVariables: 0,
			ScriptsInBitnamisImage: 15, BareImage: 24, HealthPaths: 29, CopiedByKubernetes: 40,
		},
		Corruptions: []Corruption{
			{FixedIn: 22, What: "with authentication, members can get different data after one has received a snapshot"},
			{FixedIn: 38, What: defragmentedDuringSnapshot, IsRare: true},
		},
	},
	{
		Minor:  5,
		Brings: map[Feature]int{SerializableHealth: 3, BareImage: 7, HealthPaths: 11, CopiedByKubernetes: 23, AddsWithoutAllVoters: 30},
		Removes: []string{
			"log-package-levels", "debug", "experimental-backend-bbolt-freelist-type", "log-output",
			"next-cluster-version-compatible",
		},
		Upgrade: Upgrade{
			NeedsAuthOff: true,
			Because:      "3.5 changed the log entries of authentication, which 3.4 members cannot read",
		},
		Corruptions: []Corruption{
			{FixedIn: 3, What: "a member that is killed under load can lose committed writes"},
			{FixedIn: 6, What: "a member that crashes during a defragmentation can get another revision than the others"},
			{FixedIn: 23, What: defragmentedDuringSnapshot, IsRare: true},
		},
	},
	{
		Minor:   6,
		Brings:  map[Feature]int{ReportsDowngrade: 0, CopiedByKubernetes: 5, AddsWithoutAllVoters: 11},
		Removes: []string{"proxy-dial-timeout", "enable-v2", "experimental-enable-v2v3", "proxy", "proxy-*"},
		Upgrade: Upgrade{
			From: 26, Recommended: 32,
			Because: "earlier 3.5 patches leave removed members and unpromoted learners in the v3 store, which 3.6 trusts",
		},
		Corruptions: []Corruption{{FixedIn: 5, What: defragmentedDuringSnapshot, IsRare: true}},
	},
	{
		Minor:   7,
		Brings:  map[Feature]int{SkipsEntriesOf35: 4},
		Removes: []string{"discovery-proxy", "discovery", "experimental-*"},
		Upgrade: Upgrade{
			From:    11,
			Because: "earlier 3.6 patches may not run in one cluster with 3.7",
			Note: "if this cluster ever ran etcd 3.5 or older, use 3.7.4 or later, or first roll out ETCD_SNAPSHOT_COUNT=1 " +
				"with 3.6. Otherwise 3.7 may crash at its start",
			NoteEndsWith: SkipsEntriesOf35,
		},
	},
}
