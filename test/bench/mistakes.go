package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/test/e2e/etcdset"
	"github.com/etcdroll/etcdroll/test/e2e/writer"
	"github.com/etcdroll/etcdroll/test/lib/upgrade"
)

const (
	noticedAfter = 60 * time.Second // a person reverts a harmful template
	stuckAfter   = 15 * time.Second // and deletes its pod, if the revert has not replaced it
)

// mistakes are the harmful templates.
var mistakes = map[day]func(*corev1.PodTemplateSpec){
	mistypedImage: etcdset.ToVersion("3.6.61"),
	misspeltFlag:  etcdset.WithFlag("--snapshot-cuont=5000"),
	skippedMinor:  etcdset.ToVersion(nextVersion),
	movedData:     etcdset.WithFlag("--data-dir=/var/lib/etcd/moved"),
	smallQuota:    etcdset.WithFlag(upgrade.QuotaBelowSize),
	peerTLS:       withPeerTLS,
}

func (d day) harmful() bool { return mistakes[d] != nil }

func withPeerTLS(t *corev1.PodTemplateSpec) {
	args := t.Spec.Containers[0].Args
	for i, flag := range args {
		if strings.Contains(flag, ":2380") {
			args[i] = strings.ReplaceAll(flag, "http://", "https://")
		}
	}
	etcdset.WithFlag("--peer-auto-tls")(t)
}

// Recovery is how a harmful template has ended.
type Recovery struct {
	Refusal  string `json:",omitempty"` // etcdroll's message before the revert
	Commands string `json:",omitempty"`
}

// addMistake makes the rollout apply a harmful template and recover from it. It fills r meanwhile.
func (b *bench) addMistake(c *upgrade.Cluster, d day, rollout *upgrade.Rollout, r *Recovery) {
	rollout.Change, rollout.For = mistakes[d], noticedAfter-writer.WriteTimeout // Measure waits out the last write
	rollout.Recover = func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
		defer cancel()
		r.Refusal = c.Observer.Set().Annotations[keys.AnnotationMessage]
		commands, err := b.recover(ctx, c)
		r.Commands = strings.Join(commands, ", ")
		return err
	}
}

// recover does what a person would, for both methods alike, and returns the commands that were needed.
func (b *bench) recover(ctx context.Context, c *upgrade.Cluster) (commands []string, err error) {
	kubectl := func(name string, args ...string) error {
		commands = append(commands, name)
		_, err := b.Kubectl(ctx, nil, append(args, "--namespace", namespace)...)
		return err
	}
	bad := c.Observer.Set().UpdateRevision
	if err := kubectl("revert", "rollout", "undo", "statefulset", c.Name); err != nil {
		return nil, err
	}
	for last := time.Now(); ctx.Err() == nil; time.Sleep(250 * time.Millisecond) {
		v := c.Observer.View()
		if v.Set.UpdateRevision != bad && c.Finished(v) {
			break
		}
		for i, pod := range v.Pods {
			if pod.Revision == bad && !pod.Ready && !pod.Terminating && !pod.Deleted && time.Since(last) > stuckAfter {
				if err := kubectl("delete the pod", "delete", "pod", fmt.Sprint(c.Name, "-", i), "--wait=false"); err != nil {
					return nil, err
				}
				last = time.Now()
			}
		}
	}
	needed, err := c.Disarm(ctx) // no sooner, because a member with the small quota would raise the alarm again
	if needed {
		commands = append(commands, "disarm")
	}
	return commands, err
}
