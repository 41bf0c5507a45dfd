package observer

import (
	"context"
	"fmt"
	"time"

	"k8s.io/apimachinery/pkg/util/wait"
)

// UntilMembersHaveJoined waits until each member answers and knows a leader. Ready pods are not enough: the probe asks
// the metrics port, which etcd serves before it accepts clients. A report that began then would count members as down.
func (o *Observer) UntilMembersHaveJoined(ctx context.Context, timeout time.Duration) error {
	for index := range o.Set().Replicas {
		err := wait.PollUntilContextTimeout(ctx, pollOften, timeout, true, func(context.Context) (bool, error) {
			last, answers := o.Member(index)
			return answers && last.Leader != 0, nil
		})
		if err != nil {
			return fmt.Errorf("member %d has not joined: %w; last seen: %s", index, err, o.View())
		}
	}
	return nil
}
