// Command fluxapply applies the manifests on its standard input as Flux does: with Flux's own library,
// and the options of kustomize-controller. It uses the cluster of the variable KUBECONFIG.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/fluxcd/pkg/ssa"
	"github.com/fluxcd/pkg/ssa/utils"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const controller, group = "kustomize-controller", "kustomize.toolkit.fluxcd.io"

// cleanup makes Flux the owner of the fields of these managers, so that its apply removes those that are not in
// Git. Each name is a prefix. The values are those of KustomizationReconciler.apply in fluxcd/kustomize-controller.
var cleanup = ssa.ApplyCleanupOptions{
	Annotations: []string{corev1.LastAppliedConfigAnnotation},
	FieldManagers: []ssa.FieldManager{
		{Name: "kubectl", OperationType: metav1.ManagedFieldsOperationApply},
		{Name: "kubectl", OperationType: metav1.ManagedFieldsOperationUpdate},
		{Name: "before-first-apply", OperationType: metav1.ManagedFieldsOperationUpdate},
		{Name: controller, OperationType: metav1.ManagedFieldsOperationUpdate},
	},
	Exclusions: map[string]string{group + "/ssa": "merge"},
}

func main() {
	if err := apply(context.Background(), os.Getenv("KUBECONFIG")); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func apply(ctx context.Context, kubeconfig string) error {
	if kubeconfig == "" {
		return errors.New("KUBECONFIG is not set")
	}
	config, err := clientcmd.BuildConfigFromFlags("", kubeconfig)
	if err != nil {
		return err
	}
	api, err := client.New(config, client.Options{})
	if err != nil {
		return err
	}
	objects, err := utils.ReadObjects(os.Stdin)
	if err != nil {
		return err
	}
	manager := ssa.NewResourceManager(api, nil, ssa.Owner{Field: controller, Group: group})
	manager.SetOwnerLabels(objects, "etcd", "flux-system")
	options := ssa.DefaultApplyOptions()
	options.Cleanup = cleanup
	changes, err := manager.ApplyAll(ctx, objects, options)
	if err != nil {
		return err
	}
	fmt.Println(changes)
	return nil
}
