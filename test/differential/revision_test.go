package differential

import (
	"encoding/json"
	"math/rand/v2"
	"reflect"
	"testing"

	apps "k8s.io/api/apps/v1"
	core "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
	"k8s.io/kubernetes/pkg/api/legacyscheme"

	"github.com/etcdroll/etcdroll/internal/template/differences"
	"github.com/etcdroll/etcdroll/test/sim/statefulset"
)

// writtenTemplate is as a person writes it, without the defaults of the API server.
func writtenTemplate() core.PodTemplateSpec {
	ownName := &core.EnvVarSource{FieldRef: &core.ObjectFieldSelector{FieldPath: "metadata.name"}}
	health := &core.HTTPGetAction{Port: intstr.FromInt32(2379)}
	template := newTemplate(0)
	template.Spec = core.PodSpec{
		Containers: []core.Container{{
			Name: "etcd", Image: "etcd:1",
			Args:           []string{"--name=$(POD)", "--data-dir", "/data", "--client-cert-auth"},
			Env:            []core.EnvVar{{Name: "POD", ValueFrom: ownName}, {Name: "A", Value: "1"}, {Name: "B"}},
			Ports:          []core.ContainerPort{{Name: "client", ContainerPort: 2379}, {Name: "peer", ContainerPort: 2380}},
			VolumeMounts:   []core.VolumeMount{{Name: "host", MountPath: "/a"}, {Name: "host", MountPath: "/b"}},
			ReadinessProbe: &core.Probe{ProbeHandler: core.ProbeHandler{HTTPGet: health}},
			LivenessProbe:  &core.Probe{ProbeHandler: core.ProbeHandler{GRPC: &core.GRPCAction{Port: 2379}}},
		}, {Name: "backup", Image: "backup:1"}},
		Volumes: []core.Volume{
			{Name: "host", VolumeSource: core.VolumeSource{HostPath: &core.HostPathVolumeSource{Path: "/etcd"}}},
			{Name: "tls", VolumeSource: core.VolumeSource{Secret: &core.SecretVolumeSource{SecretName: "tls"}}},
			{Name: "all", VolumeSource: core.VolumeSource{Projected: &core.ProjectedVolumeSource{}}},
		},
		Tolerations:      []core.Toleration{{Key: "a"}, {Key: "b"}},
		ImagePullSecrets: []core.LocalObjectReference{{Name: "a"}, {Name: "b"}},
	}
	return template
}

// editsOf has one edit for each place in the value: it shuffles a list, or puts an empty value where there is none.
func editsOf(v reflect.Value, random *rand.Rand) (edits []func()) {
	switch v.Kind() {
	case reflect.Pointer:
		if v.IsNil() {
			return []func(){func() { v.Set(reflect.New(v.Type().Elem())) }}
		}
		return editsOf(v.Elem(), random)
	case reflect.Struct:
		for i := range v.NumField() {
			if v.Field(i).CanSet() {
				edits = append(edits, editsOf(v.Field(i), random)...)
			}
		}
	case reflect.Slice:
		if v.Len() == 0 {
			return []func(){func() { v.Set(reflect.MakeSlice(v.Type(), 0, 0)) }}
		}
		for i := range v.Len() {
			edits = append(edits, func() { random.Shuffle(v.Len(), reflect.Swapper(v.Interface())) })
			edits = append(edits, editsOf(v.Index(i), random)...)
		}
	case reflect.Map:
		if v.Len() > 0 {
			return nil
		}
		makeEmpty := func() { v.Set(reflect.MakeMap(v.Type())) }
		addEmptyValue := func() {
			makeEmpty()
			v.SetMapIndex(reflect.ValueOf("key").Convert(v.Type().Key()), reflect.Zero(v.Type().Elem()))
		}
		return []func(){makeEmpty, addEmptyValue}
	}
	return edits
}

// editedTemplate goes through JSON, because no manifest can have some empty values of Go, such as a pointer to no time.
func editedTemplate(random *rand.Rand) (decoded core.PodTemplateSpec) {
	template := writtenTemplate()
	for range random.IntN(3) {
		edits := editsOf(reflect.ValueOf(&template).Elem(), random)
		edits[random.IntN(len(edits))]()
	}
	manifest, err := json.Marshal(template)
	must(err)
	must(json.Unmarshal(manifest, &decoded))
	return decoded
}

// stored returns a StatefulSet as the controller reads it: with its defaults, and decoded from the API server's storage.
func stored(template core.PodTemplateSpec, generation int64) *apps.StatefulSet {
	set := newSet(&statefulset.Input{Generation: generation, MaxUnavailable: 1})
	set.Spec.Template = *template.DeepCopy()
	legacyscheme.Scheme.Default(set)
	encoded, err := set.Marshal()
	must(err)
	var decoded apps.StatefulSet
	must(decoded.Unmarshal(encoded))
	return &decoded
}

func TestATemplateIsNewIfTheRealControllerMakesARevisionOfIt(t *testing.T) {
	count := map[bool]int{}
	for seed := range uint64(3000) {
		random := rand.New(rand.NewPCG(seed, 0))
		live, proposed := stored(editedTemplate(random), 1), editedTemplate(random)
		c := newController()
		before, err := c.sync(live.DeepCopy(), nil)
		must(err)
		after, err := c.sync(stored(proposed, 2), nil)
		must(err)

		isNew := before.UpdateRevision != after.UpdateRevision
		count[isNew]++
		if differences.IsNew(live.Spec.Template, proposed) != isNew {
			t.Errorf("seed %d: the controller's answer is %t, and the differences are %+v",
				seed, isNew, differences.Find("", live.Spec.Template, proposed))
		}
	}
	if min(count[true], count[false]) < 300 {
		t.Errorf("one of the answers is too rare: %v", count)
	}
}
