package observe_test

import (
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/snapshot"
	"github.com/etcdroll/etcdroll/pkg/roll"
)

func (c change) expectBlock(final bool) {
	c.t.Helper()
	if _, d := c.decide(roll.Intent{}); d.Outcome != roll.Blocked || (d.Write.Record.Refused != "") != final {
		c.t.Errorf("want a block with final=%t: %s", final, d)
	}
}

func TestABlockIsFinalOnlyIfTheTemplateAloneCausesIt(t *testing.T) {
	moved := flags("--data-dir=/var/lib/etcd/other")
	settingsFrom := func(name string) edit {
		return container(func(c *corev1.Container) {
			c.EnvFrom = []corev1.EnvFromSource{{ConfigMapRef: &corev1.ConfigMapEnvSource{LocalObjectReference: corev1.LocalObjectReference{Name: name}}}}
		})
	}
	for name, test := range map[string]struct {
		before, after edit
		final         bool
	}{
		"moved data":                                     {nil, moved, true},
		"moved data beside a ConfigMap":                  {configMapAt("/conf", "good"), moved, true},
		"moved data beside variables":                    {settingsFrom("good"), moved, true},
		"moved data and a missing object":                {nil, all(moved, account("later")), true},
		"a misspelt flag":                                {nil, flags("--snapshot-cuont=5"), true},
		"a misspelt flag beside variables":               {settingsFrom("good"), flags("--snapshot-cuont=5"), true},
		"a removed flag beside a ConfigMap":              {configMapAt("/conf", "good"), flags("--enable-v2"), true},
		"a new cluster in a ConfigMap":                   {nil, settingsFrom("forced"), false},
		"a new cluster":                                  {nil, flags("--force-new-cluster"), true},
		"a skipped version":                              {nil, image("x/etcd:v3.9.0"), true},
		"a missing Secret":                               {nil, secretAt("/extra", "later"), false},
		"a missing ConfigMap":                            {nil, settingsFrom("later"), false},
		"a flag that moves to a missing ConfigMap":       {nil, all(flags("--data-dir=", "--name=", "--listen-peer-urls="), settingsFrom("later")), false},
		"a flag that moves to a ConfigMap that lacks it": {settingsFrom("good"), flags("--data-dir=", "--name=", "--listen-peer-urls="), false},
		"a flag that moves to a missing Secret":          {nil, all(flags("--data-dir=", "--name=", "--listen-peer-urls="), variablesFrom("later")), false},
		"a missing permission":                           {nil, variablesFrom("hidden"), false},
		"a bad value in a ConfigMap":                     {nil, settingsFrom("bad"), false},
		"what a setting allows":                          {nil, func(s *corev1.PodSpec) { s.TerminationGracePeriodSeconds = new(int64(1)) }, false},
	} {
		t.Run(name, func(t *testing.T) {
			c := newChange(t, test.before, test.after)
			c.ConfigMaps["good"] = &corev1.ConfigMap{Data: map[string]string{"ETCD_SNAPSHOT_COUNT": "5"}}
			c.ConfigMaps["bad"] = &corev1.ConfigMap{Data: map[string]string{"ETCD_SNAPSHOT_COUNT": "many"}}
			c.ConfigMaps["forced"] = &corev1.ConfigMap{Data: map[string]string{"ETCD_FORCE_NEW_CLUSTER": "true"}}
			c.forbid("get secret hidden")
			c.expectBlock(test.final)
		})
	}
}

func TestABlockForTheDataVolumeIsFinalOnlyIfTheVolumeIsKnownNotToLast(t *testing.T) {
	dataOn := func(source corev1.VolumeSource) edit {
		return all(mounted("/scratch", source), flags("--data-dir=/scratch/etcd"))
	}
	release := variable("RELEASE", "2")
	newChange(t, dataOn(corev1.VolumeSource{EmptyDir: &corev1.EmptyDirVolumeSource{}}), release).expectBlock(true)
	newChange(t, dataOn(corev1.VolumeSource{HostPath: &corev1.HostPathVolumeSource{Path: "/etcd"}}), release).expectBlock(false)
}

func TestABlockThatEtcdCanEndByItselfIsNotFinal(t *testing.T) {
	to36 := all(image("x/etcd:v3.6.16"), flags("--enable-v2="))
	c := newChange(t, nil, nil)
	c.runs("3.5.35", snapshot.No, flags("--enable-v2"))
	c.then(to36).expectBlock(true)
	c.runs("3.5.35", snapshot.No)
	c.then(to36).expectBlock(false)

	c.runs("3.6.16", snapshot.Yes)
	c.then(image("x/etcd:v3.5.35")).expectBlock(true)
	c.Members[0].DowngradeTo = "3.5"
	c.expectBlock(false)
}
