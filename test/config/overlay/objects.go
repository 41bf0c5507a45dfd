package overlay

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	utilyaml "k8s.io/apimachinery/pkg/util/yaml"
)

// Objects are the rendered objects of a kustomization.
type Objects []*unstructured.Unstructured

// Parse reads rendered objects.
func Parse(text []byte) (Objects, error) {
	var list Objects
	documents := utilyaml.NewYAMLOrJSONDecoder(bytes.NewReader(text), 4096)
	for {
		object := &unstructured.Unstructured{}
		err := documents.Decode(&object.Object)
		if errors.Is(err, io.EOF) {
			return list, nil
		}
		if err != nil {
			return nil, fmt.Errorf("parse rendered objects: %w", err)
		}
		if len(object.Object) > 0 { // it is empty between two lines with ---
			list = append(list, object)
		}
	}
}

// ToType converts an object to its Go type. Unknown fields are an error.
func ToType[T any](object *unstructured.Unstructured) (*T, error) {
	out := new(T)
	err := runtime.DefaultUnstructuredConverter.FromUnstructuredWithValidation(object.Object, out, true)
	return out, err
}

// OfKind returns the objects of this kind.
func OfKind[T any](objects Objects, kind string) ([]*T, error) {
	var list []*T
	for _, object := range objects {
		if object.GetKind() != kind {
			continue
		}
		typed, err := ToType[T](object)
		if err != nil {
			return nil, fmt.Errorf("%s %s: %w", kind, object.GetName(), err)
		}
		list = append(list, typed)
	}
	return list, nil
}

// Grant is a rule of a Role, and the ServiceAccount that has it.
type Grant struct {
	Role    string
	Account string // name of the ServiceAccount
	rbacv1.PolicyRule
}

// Grants returns the rules of all Roles that are bound to a ServiceAccount. It is an error
// if the objects contain a ClusterRole or a ClusterRoleBinding, because an installation for one
// namespace must not need them. Only the component jobs has one of each, to read nodes and volumes.
func (o Objects) Grants() ([]Grant, error) {
	for _, object := range o {
		kind := object.GetKind()
		if (kind == "ClusterRole" || kind == "ClusterRoleBinding") && !strings.HasPrefix(object.GetName(), "etcdroll-jobs-") {
			return nil, fmt.Errorf("%s %s is cluster-wide", kind, object.GetName())
		}
	}
	roles, err := OfKind[rbacv1.Role](o, "Role")
	if err != nil {
		return nil, err
	}
	bindings, err := OfKind[rbacv1.RoleBinding](o, "RoleBinding")
	if err != nil {
		return nil, err
	}
	var grants []Grant
	for _, b := range bindings {
		for _, role := range roles {
			isBound := b.RoleRef.Kind == "Role" && b.RoleRef.Name == role.Name && b.Namespace == role.Namespace
			if !isBound {
				continue
			}
			for _, subject := range b.Subjects {
				for _, rule := range role.Rules {
					grants = append(grants, Grant{Role: role.Name, Account: subject.Name, PolicyRule: rule})
				}
			}
		}
	}
	return grants, nil
}
