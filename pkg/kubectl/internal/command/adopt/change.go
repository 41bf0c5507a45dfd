package adopt

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"unicode/utf8"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/etcdroll/etcdroll/internal/keys"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/settings"
	"github.com/etcdroll/etcdroll/internal/stored/patch"
	"github.com/etcdroll/etcdroll/pkg/kubectl/internal/plugin"
)

// adoptChange is what adopt writes to adopt a StatefulSet. It never lowers the partition.
type adoptChange struct {
	patch        map[string]any    // for the StatefulSet
	configMap    *corev1.ConfigMap // to create; nil if there is none
	configName   string            // for the annotation; "" if the user has given no settings
	descriptions []string          // one for each change, with the old value
}

// newChange returns what adopt must change in the StatefulSet so that etcdroll can manage it.
func (o *adoptOptions) newChange(set *appsv1.StatefulSet) (*adoptChange, error) {
	annotations := map[string]string{} // only new and changed ones
	metadata := map[string]any{
		"resourceVersion": set.ResourceVersion, // if the StatefulSet is scaled meanwhile, the partition would be wrong
		"uid":             set.UID,
		"labels":          map[string]string{keys.LabelManaged: "true"},
	}
	// In JSON, no descriptions are [] and not null.
	c := &adoptChange{patch: map[string]any{"metadata": metadata}, configName: o.configMap, descriptions: []string{}}
	describe := func(format string, args ...any) {
		c.descriptions = append(c.descriptions, fmt.Sprintf(format, args...))
	}
	annotate := func(key, value string) {
		if old := set.Annotations[key]; old != value {
			annotations[key] = value
			metadata["annotations"] = annotations
			describe("annotation %s: %q -> %q", key, old, value)
		}
	}
	if o.configFile != "" {
		text, err := o.configFileText()
		if err != nil {
			return nil, fmt.Errorf("--config-file: %w", err)
		}
		c.configName = cmp.Or(o.configMap, defaultConfigName(set))
		c.configMap = &corev1.ConfigMap{
			Namespace: set.Namespace, Name: c.configName,
			Data: map[string]string{settings.ConfigKey: text},
		}
		describe("ConfigMap %s with key %s", c.configName, settings.ConfigKey)
	}
	if !keys.IsManaged(set.Labels) {
		describe("label %s: %q -> \"true\"", keys.LabelManaged, set.Labels[keys.LabelManaged])
	}
	if c.configName != "" {
		annotate(keys.AnnotationConfig, c.configName)
	}
	if o.adoptPaused {
		annotate(keys.AnnotationPaused, "true")
	}
	// With a partition as high as the number of replicas, Kubernetes replaces no pod until etcdroll lowers the partition.
	if current := plugin.ReadSet(set); current.Unlocked() {
		c.patch["spec"] = patch.SpecWithPartition(current.Replicas)
		describe("spec.updateStrategy.rollingUpdate.partition: %d -> %d (locked)", current.Partition, current.Replicas)
	}
	return c, nil
}

// readConfigFile returns the text of the file for the ConfigMap, which holds only UTF-8.
func readConfigFile(path string) (string, error) {
	file, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer file.Close()
	content, err := io.ReadAll(io.LimitReader(file, settings.MaxConfigBytes+1))
	switch {
	case err != nil:
		return "", err
	case len(content) > settings.MaxConfigBytes, utf8.Valid(content) && !bytes.Contains(content, []byte{0}):
		return string(content), nil // unchanged, because the ConfigMap may exist already; the settings check the size
	}
	text, err := safetext.Decode(content)
	if err != nil {
		return "", fmt.Errorf("%s: %w", path, err)
	}
	return text, nil
}

// defaultConfigName returns the name of the ConfigMap for config.yaml if the user chose none.
func defaultConfigName(set *appsv1.StatefulSet) string { return set.Name + "-etcdroll" }

// preview returns a copy of the StatefulSet as it will be after the change.
func (c *adoptChange) preview(set *appsv1.StatefulSet) *appsv1.StatefulSet {
	set = set.DeepCopy()
	text, _ := json.Marshal(c.patch) // strings and numbers always encode
	_ = json.Unmarshal(text, set)    // merges as the API server will, because the patch has no list and removes nothing
	return set
}

// createConfigMap creates the ConfigMap for config.yaml. It accepts one that exists with the same
// text, because an earlier adopt may have failed after it had created the ConfigMap.
func (c *adoptChange) createConfigMap(ctx context.Context, cluster *plugin.Cluster, dryRun []string) error {
	name := c.configMap.Name
	api := cluster.Client.CoreV1().ConfigMaps(c.configMap.Namespace)
	_, err := api.Create(ctx, c.configMap, metav1.CreateOptions{FieldManager: plugin.FieldManager, DryRun: dryRun})
	if !apierrors.IsAlreadyExists(err) {
		return plugin.WithRemedy("create configmap "+name, err)
	}
	existing, err := api.Get(ctx, name, metav1.GetOptions{})
	if err != nil {
		return plugin.WithRemedy("get configmap "+name, err)
	}
	if existing.Data[settings.ConfigKey] != c.configMap.Data[settings.ConfigKey] {
		return fmt.Errorf("--config-file: ConfigMap %[1]s exists, and its %[2]s is different: to use it, run the command with --config=%[1]s and without --config-file; to create another ConfigMap, add --config=NEW-NAME", name, settings.ConfigKey)
	}
	return nil
}
