package install

import (
	"context"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/check"
)

const ownersGuide = "https://github.com/etcdroll/etcdroll/blob/main/docs/install.md#if-you-own-only-a-namespace"

// Protection is a part of the default installation that can be left out. Rollouts work without it.
type Protection struct {
	Name    string // its chart value, or its setting
	IsOn    snapshot.Answer
	Without string // what can happen then
}

// Protections are those of one installation.
type Protections []Protection

// Protections looks for each protection. An error only makes the answer unknown.
func (in *Installation) Protections(ctx context.Context) Protections {
	_, seesFunction := in.Pods[FunctionName]
	return Protections{
		{"evictions", answer(in.Found == snapshot.Yes, in.Settings.ReviewsEvictions()), "a node drain can stop several members at once"},
		{"lockPolicy", hasLockPolicy(ctx, in.cluster), "kubectl replace or partition: 0 restarts pods unchecked"},
		{"jobs", in.may(ctx, createJobs), "no rehearsal or hook can run"},
		{"rehearse", answer(seesFunction, in.rehearses()), "a member stops before its new template is tried"},
		{"services", in.may(ctx, listServices), "a template can cut clients off unnoticed"},
		{"repairPods", in.may(ctx, deletePods), "you must delete a broken pod yourself"},
		{"setCurrentRevision", in.may(ctx, setRevision), "some repairs need a command from you"},
		{"functionChanges", in.limitsFunction(ctx), "the function's token can change a whole StatefulSet"},
	}
}

func answer(isKnown, isSo bool) snapshot.Answer {
	switch {
	case !isKnown:
		return snapshot.Unknown
	case isSo:
		return snapshot.Yes
	}
	return snapshot.No
}

func (in *Installation) limitsFunction(ctx context.Context) snapshot.Answer {
	isKnown := in.KnowsAccount()
	for _, name := range []string{"etcdroll-function-changes", "etcdroll-function-changes-" + in.Namespace} {
		_, err := in.cluster.Client.AdmissionregistrationV1().ValidatingAdmissionPolicyBindings().Get(ctx, name, metav1.GetOptions{})
		if err == nil {
			return snapshot.Yes
		}
		isKnown = isKnown && apierrors.IsNotFound(err)
	}
	return answer(isKnown, false)
}

// AreOn says that the protections with these names are known to be on.
func (list Protections) AreOn(names ...string) bool {
	return !slices.ContainsFunc(list, func(p Protection) bool { return slices.Contains(names, p.Name) && p.IsOn != snapshot.Yes })
}

// NoteAbout is one note for all protections that are not known to be on, or none.
func (in *Installation) NoteAbout(list Protections) []check.Finding {
	var off, sentences []string
	for _, p := range list {
		if p.IsOn == snapshot.No {
			off = append(off, p.Name+" ("+p.Without+")")
		}
	}
	note := check.Finding{Severity: check.Note, Code: "NotChecked"}
	if len(off) > 0 {
		sentences = []string{"these protections are off: " + strings.Join(off, ", ")}
		note.Code = "ProtectionsOff"
		note.Remedy = "as an administrator of the cluster, " +
			in.Change("turn on recommended and these protections", "base your kustomization on config/default") +
			". If you own only a namespace, see " + ownersGuide
	}
	if unknown := lookup.Where(list, func(p Protection) bool { return p.IsOn == snapshot.Unknown }); len(unknown) > 0 {
		names := lookup.Map(unknown, func(p Protection) string { return p.Name })
		sentences = append(sentences, "you may not see whether these protections are on: "+strings.Join(names, ", "))
	}
	if note.What = strings.Join(sentences, "; "); note.What == "" {
		return nil
	}
	return []check.Finding{note}
}
