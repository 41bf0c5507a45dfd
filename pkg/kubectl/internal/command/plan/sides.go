package plan

import (
	"cmp"
	"errors"
	"slices"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/utils/ptr"

	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/manifest"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/revisions"
)

// sides are the files of -f and of --against.
type sides struct {
	newer, older     manifest.Objects
	against          manifest.Source
	flags            plugin.ClusterFlags
	guessesNamespace bool // neither -n nor a StatefulSet names one
	waives           bool

	// These are for a StatefulSet with 0 replicas in a cluster, whose objects stand in for the older files.
	isOlderOfCluster bool
	lastRun          *revisions.Revision // of its last finished rollout; nil if that is not known
}

// readSides reads no kubeconfig, so that the verdict is the same on each machine. An object without a namespace gets
// that of -n, or else the one that the StatefulSets name: often only the output of kubectl get or kustomize has one.
func readSides(c *plugin.CLI, source, against manifest.Source) (sides, error) {
	switch {
	case len(source.Files) == 0:
		return sides{}, errors.New("--against needs the newer manifests too: use kubectl etcdroll plan -f NEW --against OLD")
	case len(against.Files) == 0:
		return sides{}, errors.New("--against is empty: name the older manifests, or /dev/null if there are none")
	case source.ReadsStandardInput() && against.ReadsStandardInput():
		return sides{}, errors.New("-f and --against cannot both read the standard input: pass one of them as a file, or as <(COMMAND)")
	}
	newer, older := source.Load(c.In), against.Load(c.In)
	parse := func(namespace string) (s sides, err error) {
		s.against, s.flags = against, c.ClusterFlags()
		if s.newer, err = newer.Objects(namespace); err == nil {
			s.older, err = older.ObjectsBefore(s.newer, namespace)
		}
		return s, err
	}
	chosen := ptr.Deref(c.Flags.Namespace, "")
	s, err := parse(cmp.Or(chosen, metav1.NamespaceDefault))
	if err != nil || chosen != "" {
		return s, err
	}
	named := sets.New[string]()
	for _, p := range s.pairs("") {
		named.Insert(p.either().Namespace)
	}
	if named.Delete(metav1.NamespaceDefault); len(named) == 1 {
		return parse(sets.List(named)[0])
	}
	s.guessesNamespace = len(named) == 0
	return s, nil
}

// notes leaves out the unknown fields of the older files. A proposal names them if they may explain a finding.
func (s sides) notes() []string {
	var unknownFields []string
	for _, set := range s.older.StatefulSets() {
		unknownFields = append(unknownFields, s.older.UnknownFields(set)...)
	}
	notes := s.newer.Notes()
	for _, note := range s.older.Notes() {
		if !slices.Contains(notes, note) && !slices.Contains(unknownFields, note) {
			notes = append(notes, "--against: "+note)
		}
	}
	return notes
}

// pair is one StatefulSet as each side has it; nil if a side lacks it.
type pair struct{ newer, older *appsv1.StatefulSet }

func (p pair) either() *appsv1.StatefulSet { return cmp.Or(p.newer, p.older) }

// pairs returns the StatefulSets that run etcd on one of the sides, or those with the given name.
func (s sides) pairs(only string) (list []pair) {
	for _, set := range s.newer.StatefulSets() {
		list = append(list, pair{newer: set})
	}
	for _, set := range s.older.StatefulSets() {
		isSame := func(p pair) bool { return p.either().Namespace == set.Namespace && p.either().Name == set.Name }
		if i := slices.IndexFunc(list, isSame); i >= 0 {
			list[i].older = set
		} else {
			list = append(list, pair{older: set})
		}
	}
	return slices.DeleteFunc(list, func(p pair) bool {
		if only != "" {
			return p.either().Name != only
		}
		runsEtcd := p.newer != nil && s.newer.IsForEtcdroll(p.newer)
		hasRunEtcd := p.older != nil && s.older.IsForEtcdroll(p.older)
		return !runsEtcd && !hasRunEtcd
	})
}
