package roll

import (
	"math"
	"reflect"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// FuzzNext checks that Next gives a decision for any observation, the same one each time,
// and never takes a member down when the other members are not healthy.
func FuzzNext(f *testing.F) {
	for _, seed := range [][]byte{nil, {0}, {1, 2, 3, 4, 5, 6, 7, 8}, make([]byte, 512)} {
		f.Add(seed)
	}
	f.Fuzz(rapid.MakeFuzz(checkNext))
}

func TestNextDecidesOnAnyObservation(t *testing.T) { rapid.Check(t, checkNext) }

// oddObservation has random values in up to six fields.
func oddObservation(t *rapid.T) Observed {
	o := anyObservation(t)
	var fields []reflect.Value
	collectFields(reflect.ValueOf(&o).Elem(), &fields)
	for range rapid.IntRange(0, 6).Draw(t, "oddities") {
		setRandomValue(t, fields[rapid.IntRange(0, len(fields)-1).Draw(t, "place")])
	}
	return o
}

// checkNext checks one decision on an odd observation.
func checkNext(t *rapid.T) {
	o := oddObservation(t)
	d := Next(o)
	if again := Next(o); !reflect.DeepEqual(d, again) {
		t.Fatalf("two decisions on one observation: %s and %s", d, again)
	}
	valid := o.Set.Replicas >= 0 // the API server stores no other StatefulSet
	if w := d.Write; valid && w != nil && w.SetPartition && (w.Partition < 0 || w.Partition > o.Set.Replicas) {
		t.Fatalf("partition %d of %d replicas: %s", w.Partition, o.Set.Replicas, d)
	}
	if d.Disruption() > InterruptsNothing {
		checkDisruption(t, o, d)
	}
}

// A typo in replicas can be as large as 2147483647.
func TestATypoInReplicasTakesNoTime(t *testing.T) {
	for _, partition := range []int{0, math.MaxInt32} {
		o := with(converged(3), partitionSet(partition), newTemplate("etcd-c"))
		o.Set.Replicas, o.Set.Management = math.MaxInt32, snapshot.Parallel
		began := time.Now()
		d := Next(o)
		Predict(o)
		if took := time.Since(began); d.Reason != rollout.ReasonStatefulSetUnsupported || d.Disruption() > InterruptsNothing || took > time.Second {
			t.Errorf("partition %d: %s in %s", partition, d, took)
		}
	}
}

// checkDisruption checks the conditions for an interruption again, without using the
// gates.
func checkDisruption(t *rapid.T, o Observed, d Decision) {
	s := o.Set
	paused := o.NeedsPerson() && o.Intent.Kind != Evict // a pause does not stop evictions
	unsupported := s.UpdateRevision == "" || s.Replicas < 1 || s.Replicas > snapshot.MaxReplicas
	if !s.Managed || s.Deleting || paused || o.ConfigProblem != nil || unsupported {
		t.Fatalf("%s on %+v, paused %t, configuration %v", d, s, o.Paused, o.ConfigProblem)
	}
	takesDown := d.Disruption() == InterruptsMember // otherwise the leader moves, and every member stays up
	healthy := 0
	for i := range s.Replicas {
		m := o.Member(i)
		if takesDown && i == d.Pod {
			if m.Reached && m.ID == m.Leader && s.Replicas > 1 {
				t.Fatalf("the leader's pod is taken down: %s", d)
			}
			continue
		}
		if countsAsUp(o, i, d) && m.Reached && m.Read == snapshot.Yes {
			healthy++
		} else if i != d.Pod && !bothAreDown(o, i, d.Pod) && !waitsForItsOnlyPeer(o, i, d.Pod) {
			t.Fatalf("member %d is not healthy: %s", i, d)
		}
	}
	if quorum := s.Replicas/2 + 1; healthy < quorum && (s.Replicas > 2 || !o.Limits.AllowDowntime) {
		t.Fatalf("%d of %d members stay healthy: %s", healthy, s.Replicas, d)
	}
}

// collectFields adds every field below v that can be changed alone.
func collectFields(v reflect.Value, fields *[]reflect.Value) {
	switch v.Kind() {
	case reflect.Struct:
		if _, isTime := v.Interface().(time.Time); isTime {
			*fields = append(*fields, v)
			return
		}
		for i := range v.NumField() {
			collectFields(v.Field(i), fields)
		}
	case reflect.Slice:
		for i := range v.Len() {
			collectFields(v.Index(i), fields)
		}
		*fields = append(*fields, v)
	case reflect.Pointer:
		if !v.IsNil() {
			collectFields(v.Elem(), fields)
		}
		*fields = append(*fields, v)
	default:
		*fields = append(*fields, v)
	}
}

// setRandomValue sets the field to zero, to an extreme, or to a value that other fields
// have.
func setRandomValue(t *rapid.T, v reflect.Value) {
	switch {
	case v.Type() == reflect.TypeFor[time.Time]():
		v.Set(reflect.ValueOf(rapid.SampledFrom([]time.Time{{}, noon, noon.Add(time.Hour), noon.Add(-61 * time.Second), time.Unix(1<<40, 0)}).Draw(t, "time")))
	case v.Kind() == reflect.Bool:
		v.SetBool(!v.Bool())
	case v.Kind() == reflect.String:
		v.SetString(rapid.SampledFrom([]string{"", oldRev, newRev, "etcd-c", "\xff", "3.5.1", "99.0.0", "-1"}).Draw(t, "text"))
	case v.CanInt():
		n := rapid.SampledFrom([]int64{0, 1, -1, 2, 10, math.MaxInt64, math.MinInt64}).Draw(t, "number")
		v.SetInt(n)
	case v.CanUint():
		v.SetUint(rapid.SampledFrom([]uint64{0, 1, 2, 100, 101, 1000, math.MaxUint64}).Draw(t, "number"))
	case v.CanFloat():
		v.SetFloat(rapid.SampledFrom([]float64{0, 1, -1, math.NaN(), math.Inf(1)}).Draw(t, "share"))
	case v.Kind() == reflect.Slice && v.Len() > 0:
		v.Set(v.Slice(0, rapid.IntRange(0, v.Len()-1).Draw(t, "length")))
	default:
		v.SetZero()
	}
}
