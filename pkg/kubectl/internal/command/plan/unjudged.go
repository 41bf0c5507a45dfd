package plan

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/internal/template/podspec"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/offline"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/volumes"
)

// This file says what files cannot show. That is a warning if the change touches it, and otherwise a note.

// noteGaps names the objects that the files lack, and the settings that cannot be read.
func (p *proposal) noteGaps(observed offline.Observation) {
	unread := sets.New[string]()
	for _, successor := range observed.Successors {
		unread.Insert(successor.NotChecked...)
	}
	if texts := append(observed.NotChecked(), sets.List(unread)...); len(texts) > 0 {
		p.Notes = append(p.Notes, "not checked: "+strings.Join(texts, "; "))
	}
}

// warnOfUnknownVersion only quotes the version label, because some charts put their own version there.
func (s sides) warnOfUnknownVersion(p *proposal, one pair) {
	old := podspec.MemberOf(one.older, 0, s.older.ConfigMapsOf(one.older))
	next := podspec.MemberOf(one.newer, 0, s.newer.ConfigMapsOf(one.newer))
	if old.Etcd.Container == nil || next.Etcd.Container == nil || old.Etcd.Container.Image == next.Etcd.Container.Image {
		return
	}
	if snapshot.ParseVersion(old.Version()).Known() && snapshot.ParseVersion(next.Version()).Known() {
		return
	}
	text := "the change of the image was not judged, because a tag names no version. etcd allows one minor version at a time"
	const label = "app.kubernetes.io/version"
	labelled := func(set *appsv1.StatefulSet) string {
		return safetext.OneLine(cmp.Or(set.Spec.Template.Labels[label], set.Labels[label]), 63)
	}
	from, to := labelled(one.older), labelled(one.newer)
	areLabelled := from != "" && to != ""
	keepsItsTag := old.Image().Repository == next.Image().Repository && old.Image().Tag == next.Image().Tag
	switch {
	case areLabelled && from != to:
		p.warn(fmt.Sprintf("%s, and the label %s goes from %s to %s", text, label, from, to))
	case areLabelled && keepsItsTag:
		p.Notes = append(p.Notes, fmt.Sprintf("not checked: the version behind the new digest. The label %s stays %s", label, from))
	default:
		p.warn(text)
	}
}

// warnOfAbsentObjects only warns, because the files need not be complete, and not every tool prunes.
func (s sides) warnOfAbsentObjects(p *proposal, one pair) {
	var dropped, added []string
	neededBefore := neededObjects(one.older)
	for _, object := range neededObjects(one.newer) {
		name := object.Kind + " " + safetext.OneLine(object.Name, 253)
		isTold := slices.ContainsFunc(p.Warnings, func(text string) bool { return strings.Contains(text, name) })
		switch whySkipped := s.newer.WhySkipped(object.Kind, p.Namespace, object.Name); {
		case s.newer.Creates(object.Kind, p.Namespace, object.Name):
		case whySkipped != "":
			p.warn(whySkipped)
		case s.older.Creates(object.Kind, p.Namespace, object.Name):
			dropped = append(dropped, name)
		case !slices.Contains(neededBefore, object) && !isTold:
			added = append(added, name)
		}
	}
	if len(dropped) > 0 {
		p.warn("the StatefulSet needs " + strings.Join(dropped, ", ") + ", which only --against has. Make sure that your tool does not prune it")
	}
	if len(added) > 0 {
		p.warn("the StatefulSet now needs " + strings.Join(added, ", ") + ", which the files lack. Make sure that the cluster has it")
	}
}

// warnOfPrunedData is for the objects whose deletion deletes the data of the members.
func (s sides) warnOfPrunedData(p *proposal, c change) {
	check := func(kind, namespace, name string) {
		if s.older.Creates(kind, namespace, name) && !s.newer.Creates(kind, namespace, name) {
			p.warn("only --against has " + kind + " " + name + ". If your tool prunes it, members lose their volumes")
		}
	}
	check("Namespace", "", p.Namespace)
	claims := sets.New[string]()
	for i := range plugin.ReadSet(cmp.Or(c.awake, c.live)).PodCount() {
		claims.Insert(volumes.ClaimsOf(podspec.MemberOf(c.proposed, i, podspec.NoConfigMaps))...)
	}
	for _, name := range sets.List(claims) {
		check("PersistentVolumeClaim", p.Namespace, name)
	}
}

// neededObjects has each object once, and only the kinds that the files are searched for.
func neededObjects(set *appsv1.StatefulSet) (list []podspec.KeyRef) {
	settings := podspec.KeyRef{Kind: "ConfigMap", Name: set.Annotations[keys.AnnotationConfig]}
	for _, object := range append(podspec.RequiredObjects(&set.Spec.Template.Spec), settings) {
		object.Key = ""
		isSearched := slices.Contains([]string{"ConfigMap", "Secret", "ServiceAccount"}, object.Kind)
		if isSearched && object.Name != "" && !slices.Contains(list, object) {
			list = append(list, object)
		}
	}
	return list
}
