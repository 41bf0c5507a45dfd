package release_test

import (
	"testing"

	"github.com/etcdroll/etcdroll/internal/release"
	"github.com/etcdroll/etcdroll/internal/release/etcdflags"
)

func TestAFeatureComesWithAPatchReleaseOfEachBranch(t *testing.T) {
	for version, has := range map[string]bool{
		"3.3.27": false, "3.4.28": false, "3.4.29": true, "3.5.0": false, "3.5.10": false, "3.5.11": true,
		"3.6.0": true, "3.99.0": true, "4.0.0": true,
	} {
		v := release.Parse(version)
		if release.Has(v, release.HealthPaths) != has || release.Lacks(v, release.HealthPaths) == has {
			t.Errorf("%s: want %t for /livez", version, has)
		}
	}
	if v := release.Parse("latest"); release.Has(v, release.HealthPaths) || release.Lacks(v, release.HealthPaths) {
		t.Error("something is known about an unknown version")
	}
}

func TestOnlyEtcdsOwnImagesAreKnownToHaveNoShell(t *testing.T) {
	for image, isBare := range map[string]bool{
		"quay.io/coreos/etcd:v3.4.23":                      false,
		"quay.io/coreos/etcd:v3.4.24":                      true,
		"quay.io/coreos/etcd:v3.5.6":                       false,
		"gcr.io/etcd-development/etcd:v3.5.7-arm64":        true,
		"mirror.example:5000/coreos/etcd:v3.6.0@sha256:ab": true,
		"quay.io/coreos/etcd:latest":                       false,
		"mirror.example/coreos/etcd:v3.6.0-with-shell":     false,
		"registry.k8s.io/etcd:3.5.21-0":                    false,
		"registry.k8s.io/etcd:3.5.23-0":                    true,
		"registry.k8s.io/etcd:3.6.4-0":                     false,
		"registry.k8s.io/etcd:3.6.5-0":                     true,
		"registry.k8s.io/etcd:v3.4.40":                     true,
		"docker.io/bitnami/etcd:3.5.21":                    false,
		"registry.example/etcd:v3.6.0":                     false,
	} {
		if release.ImageOf(image).IsBare() != isBare {
			t.Errorf("%s: want %t", image, isBare)
		}
	}
}

func TestLateImagesOfBitnamiHaveItsScriptsOnEachBranch(t *testing.T) {
	for tag, has := range map[string]bool{"3.3.13": false, "3.3.27-debian-11-r100": true, "3.4.13": false, "3.4.15": true} {
		if release.ImageOf("bitnami/etcd:"+tag).HasScriptsOfBitnami() != has {
			t.Errorf("%s: want %t", tag, has)
		}
	}
}

// The flags come from the real programs, so this test says what the row of a new release lacks.
func TestEachReleaseWithGeneratedFlagsHasARowThatAgreesWithThem(t *testing.T) {
	var earlier []etcdflags.Table
	for minor := 5; ; minor++ {
		v := release.Version{Major: 3, Minor: minor}
		flags, hasFlags := etcdflags.For(3, minor, 0)
		if hasFlags == release.IsBeyondTable(v) {
			t.Fatalf("3.%d needs both a row and its flags", minor)
		}
		if !hasFlags {
			return
		}
		for _, before := range earlier {
			for _, flag := range before.Flags() {
				if release.HasRemoved(v, flag) == flags.Has(flag) {
					t.Errorf("the row of 3.%d is wrong about --%s", minor, flag)
				}
			}
			if removed := release.Of(v).Removes; len(removed) > 0 && !before.Has(removed[0]) {
				t.Errorf("--%s cannot tell 3.%d from 3.%d", removed[0], minor, before.Minor)
			}
		}
		earlier = append(earlier, flags)
	}
}
