package plugin

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"
	appsv1 "k8s.io/api/apps/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/stored/ownership"
)

var dryRunChoices = []string{"none", "client", "server"}

func AddDryRunFlag(command *cobra.Command, value *string) {
	command.Flags().StringVar(value, "dry-run", "none", "client: change nothing; server: change nothing, and let the API server check the change")
	_ = command.RegisterFlagCompletionFunc("dry-run", cobra.FixedCompletions(dryRunChoices, cobra.ShellCompDirectiveNoFileComp))
}

func CheckDryRun(value string) error {
	if !slices.Contains(dryRunChoices, value) {
		return fmt.Errorf("--dry-run=%s is unknown: use none, client or server", value)
	}
	return nil
}

var errChangedMeanwhile = errors.New("another client keeps changing it")

// RepeatIfChanged makes the attempt again, a few times, if its PatchStatefulSet finds that another client has written
// first. Usually that is Kubernetes, which writes the status after each change of the spec or of a pod. But it can also
// be a new template, so each attempt must read the StatefulSet again and repeat all its checks.
//
// The retry package of client-go would report an attempt that has timed out as the conflict before it.
func RepeatIfChanged(attempt func() error) error {
	const maxAttempts, pause = 5, 200 * time.Millisecond
	for attempts := 1; ; attempts++ {
		if err := attempt(); !errors.Is(err, errChangedMeanwhile) || attempts == maxAttempts {
			return err
		}
		time.Sleep(pause)
	}
}

// PatchStatefulSet sends the change, and then gives up the ownership of the partition field. The body
// must contain the resourceVersion, so that the request fails if another client has changed the StatefulSet.
// If only the second step fails, the change is accepted despite the error, and the caller must report both.
func PatchStatefulSet(ctx context.Context, cluster *Cluster, set *appsv1.StatefulSet, body map[string]any, dryRun []string) (accepted bool, err error) {
	written, err := cluster.mergePatch(ctx, set, body, dryRun...)
	switch {
	case apierrors.IsConflict(err):
		return false, fmt.Errorf("statefulset %s/%s cannot be patched, because %w: run the command again", set.Namespace, set.Name, errChangedMeanwhile)
	case err != nil:
		return false, err
	case len(dryRun) > 0:
		return true, nil
	}
	if err := GiveUpPartitionField(ctx, cluster, written); err != nil {
		return true, fmt.Errorf("the change is made, but %s may still be a field manager of the partition, "+
			"with which a server-side apply can conflict: %w", FieldManager, err)
	}
	return true, nil
}

func (c *Cluster) mergePatch(ctx context.Context, set *appsv1.StatefulSet, body map[string]any, dryRun ...string) (*appsv1.StatefulSet, error) {
	text, err := json.Marshal(body)
	if err != nil {
		return nil, err
	}
	options := metav1.PatchOptions{FieldManager: FieldManager, DryRun: dryRun}
	written, err := c.Client.AppsV1().StatefulSets(set.Namespace).Patch(ctx, set.Name, types.MergePatchType, text, options)
	return written, WithRemedy(fmt.Sprintf("patch statefulset %s/%s", set.Namespace, set.Name), err)
}

// GiveUpPartitionField removes the plugin from the field managers of the partition. Otherwise the tool that applies the
// manifest would get a conflict. The value stays, and so do the anchors while etcdroll manages the StatefulSet.
func GiveUpPartitionField(ctx context.Context, cluster *Cluster, set *appsv1.StatefulSet) error {
	set, err := cluster.ClaimFields(ctx, set) // the plugin may own the partition under its old name
	if err != nil {
		return err
	}
	_, err = cluster.changeOwners(ctx, set, func(set *appsv1.StatefulSet) ([]metav1.ManagedFieldsEntry, bool) {
		if keys.IsManaged(set.Labels) {
			return ownership.Anchored(set, FieldManager, ownership.Partition)
		}
		return ownership.Released(set.ManagedFields, FieldManager)
	})
	return err
}
