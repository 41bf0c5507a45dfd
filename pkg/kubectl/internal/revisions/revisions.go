// Package revisions reads the earlier templates of a StatefulSet, and says how two templates differ.
package revisions

import (
	"context"
	"encoding/json"
	"regexp"
	"strings"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/template/differences"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// Revision is a template that Kubernetes has kept.
type Revision struct {
	Number   int64 // for kubectl rollout undo
	Template corev1.PodTemplateSpec
}

// List has the revisions by their names.
type List map[string]*Revision

// Read needs the permission to list ControllerRevisions.
func Read(ctx context.Context, c *plugin.Cluster, set *appsv1.StatefulSet) (List, error) {
	found, err := c.Client.AppsV1().ControllerRevisions(set.Namespace).List(ctx, metav1.ListOptions{LabelSelector: metav1.FormatLabelSelector(set.Spec.Selector)})
	if err != nil {
		return nil, plugin.WithRemedy("list controllerrevisions", err)
	}
	list := List{}
	for _, revision := range found.Items {
		var old appsv1.StatefulSet
		if metav1.IsControlledBy(&revision, set) && json.Unmarshal(revision.Data.Raw, &old) == nil {
			list[revision.Name] = &Revision{revision.Revision, old.Spec.Template}
		}
	}
	return list, nil
}

// ChangedFields returns the path of each field that differs, and is not for display. It knows none if a revision is gone.
func (l List) ChangedFields(from, to string) []string {
	if l[from] == nil || l[to] == nil {
		return nil
	}
	found := differences.Find("", l[from].Template, l[to].Template)
	return lookup.Map(found, func(d differences.Difference) string { return d.Field })
}

var obviousPart = regexp.MustCompile(`^\.(?:metadata\.|spec\.(?:containers\[etcd\]\.)?)(?:(?:args|command)\[(--.*)\]$)?`)

// Between describes each change briefly, such as "image v3.6.16 -> v3.7.3". It knows none if a revision is gone.
func (l List) Between(from, to string) (texts []string) {
	if l[from] == nil || l[to] == nil {
		return nil
	}
	for _, c := range Differences("", l[from].Template, l[to].Template) {
		if repository := c.From[:strings.LastIndex(c.From, ":")+1]; strings.HasSuffix(c.Field, ".image") && strings.HasPrefix(c.To, repository) {
			c.From, c.To = c.From[len(repository):], c.To[len(repository):]
		}
		c.Field = strings.TrimSuffix(obviousPart.ReplaceAllString(c.Field, "$1"), ".value")
		texts = append(texts, strings.Replace(c.String(), c.Field+": ", c.Field+" ", 1))
	}
	return texts
}
