package webhook

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"time"

	coordinationv1 "k8s.io/api/coordination/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	coordination "k8s.io/client-go/kubernetes/typed/coordination/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/server/apiclock"
	"github.com/etcdroll/etcdroll/internal/snapshot"
)

// Permits are the evictions that a trigger has just allowed without the function. The function keeps its own permissions
// apart by writing to the StatefulSet, which no trigger may do. So the triggers have a Lease for that.
//
// A trigger writes its note, and then reads the StatefulSet. The function's permission is written to the StatefulSet, and
// a trigger then reads the notes before it delivers it. So of two such permissions, at least one side sees the other.
type Permits struct {
	Client coordination.LeaseInterface
	// Lease has the name, the namespace and the owner with which the first note creates it.
	Lease metav1.ObjectMeta
}

// permit is the note about one StatefulSet.
type permit struct {
	Pod string    `json:"pod"`
	At  time.Time `json:"at"`
}

// permitLasts outlasts the request of a permit, like a permission of the function. After that, the pods show the eviction.
var permitLasts = snapshot.DefaultLimits().EvictWindow

// ErrPermitted says that a trigger has just let a pod of the StatefulSet go.
var ErrPermitted = errors.New("is being evicted")

// Check fails if a pod of the StatefulSet, other than this one, has a permit, or if that is unknown.
func (p *Permits) Check(ctx context.Context, set, pod string) error {
	_, permits, _, err := p.read(ctx)
	if err != nil {
		return err
	}
	return forAnother(permits[set], pod)
}

// Note is Check, and also gives the pod a permit. Of two triggers that do so at once, the API server accepts one.
func (p *Permits) Note(ctx context.Context, set, pod string) error {
	for {
		lease, permits, now, err := p.read(ctx)
		if err != nil {
			return err
		}
		if err := forAnother(permits[set], pod); err != nil {
			return err
		}
		permits[set] = permit{Pod: pod, At: now}
		switch err := p.write(ctx, lease, permits); {
		case err == nil:
			return nil
		case !apierrors.IsConflict(err) && !apierrors.IsAlreadyExists(err):
			return fmt.Errorf("the trigger cannot write Lease %s/%s: %w", p.Lease.Namespace, p.Lease.Name, err)
		}
	}
}

func forAnother(noted permit, pod string) error {
	if noted.Pod == "" || noted.Pod == pod {
		return nil
	}
	return fmt.Errorf("%s %w", noted.Pod, ErrPermitted)
}

// read returns the permits that last, by StatefulSet, and the time of the API server.
func (p *Permits) read(ctx context.Context) (*coordinationv1.Lease, map[string]permit, time.Time, error) {
	now := time.Now()
	lease, err := p.Client.Get(apiclock.WithDate(ctx, &now), p.Lease.Name, metav1.GetOptions{})
	if apierrors.IsNotFound(err) {
		lease, err = &coordinationv1.Lease{ObjectMeta: *p.Lease.DeepCopy()}, nil
	}
	if err != nil {
		return nil, nil, now, fmt.Errorf("the trigger cannot read Lease %s/%s: %w", p.Lease.Namespace, p.Lease.Name, err)
	}
	var noted map[string]permit
	_ = json.Unmarshal([]byte(lease.Annotations[keys.AnnotationPermits]), &noted) // no trigger has written anything else
	maps.DeleteFunc(noted, func(_ string, one permit) bool { return now.Sub(one.At) >= permitLasts })
	return lease, maps.Collect(maps.All(noted)), now, nil
}

func (p *Permits) write(ctx context.Context, lease *coordinationv1.Lease, permits map[string]permit) error {
	text, err := json.Marshal(permits)
	if err != nil {
		return err
	}
	metav1.SetMetaDataAnnotation(&lease.ObjectMeta, keys.AnnotationPermits, string(text))
	if lease.ResourceVersion == "" {
		_, err = p.Client.Create(ctx, lease, metav1.CreateOptions{})
	} else {
		_, err = p.Client.Update(ctx, lease, metav1.UpdateOptions{})
	}
	return err
}
