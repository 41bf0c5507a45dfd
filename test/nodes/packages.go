package main

import (
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
)

// Packages of conda-forge and Debian save half an hour of compiling where the official downloads are out of reach.

//go:embed packages.json
var packagesJSON []byte

// mayUsePackages is false if the user has chosen a version of Kubernetes. The packages have another one.
func mayUsePackages() bool { return os.Getenv("KUBERNETES") == "" }

// condaPackages returns the packages of conda-forge that have a wanted program.
func condaPackages(wanted func(program string) bool) (list []release, err error) {
	err = json.Unmarshal(packagesJSON, &list)
	return slices.DeleteFunc(list, func(r release) bool {
		return !slices.ContainsFunc(slices.Collect(maps.Keys(r.Programs)), wanted)
	}), err
}

// debianPackage is unpacked into the cache, and not installed: the installation of containerd would start a
// service, and remove Docker's containerd.io. apt checks the download against the signed lists of this machine.
type debianPackage struct {
	name, oldest string // oldest is the first version that works with the files of a node
	folder       string // of the programs in the package
	programs     []string
}

var debianPackages = []debianPackage{
	{"containerd", "1.6", "usr/bin", []string{"containerd", "containerd-shim-runc-v2", "ctr"}},
	{"containernetworking-plugins", "1.0", "usr/lib/cni", []string{"bridge", "loopback", "host-local"}},
}

// debianPackageOf returns the package that has this program, or an empty one.
func debianPackageOf(program string) debianPackage {
	for _, p := range debianPackages {
		if slices.Contains(p.programs, program) {
			return p
		}
	}
	return debianPackage{}
}

func (p debianPackage) dir(cache string) string { return filepath.Join(cache, "debian-"+p.name) }

// packagesInCache returns the path of each program of a cluster that a package in the cache has.
func packagesInCache(cache string) (map[string]string, error) {
	list, err := condaPackages(isKubernetes)
	paths := programsInCache(list, cache)
	for _, p := range debianPackages {
		if exists(p.dir(cache)) {
			for _, name := range p.programs {
				paths[name] = filepath.Join(p.dir(cache), name)
			}
		}
	}
	return paths, err
}

// downloadPackages downloads the packages for a cluster. What is out of reach is built later.
func downloadPackages(ctx context.Context, cache string) error {
	list, err := condaPackages(isKubernetes)
	if err != nil {
		return err
	}
	if err := tryDownload(ctx, list, cache); err != nil {
		return err
	}
	if (programSet{paths: programsInCache(list, cache)}).lacksKubernetes() {
		return nil // the other packages are only used next to this Kubernetes
	}
	for _, p := range debianPackages {
		if exists(p.dir(cache)) {
			continue
		}
		fmt.Fprintf(os.Stderr, "nodes: unpacking Debian's package %s into the cache\n", p.name)
		if err := p.fetch(ctx, cache); err != nil {
			fmt.Fprintf(os.Stderr, "nodes: building %v instead: %v\n", p.programs, err)
		}
	}
	return ctx.Err()
}

// fetch downloads the package and keeps only its programs.
func (p debianPackage) fetch(ctx context.Context, cache string) error {
	work, err := os.MkdirTemp(cache, "unpack-*")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(work) }()
	const script = `name=$1 oldest=$2 folder=$3; shift 3
apt() { apt-get -qq -o Acquire::Retries=0 -o Acquire::http::Timeout=15 "$@"; }
apt download "$name" || { apt update; apt download "$name"; } # the lists of a new machine are empty
version=$(dpkg-deb --field ./*.deb Version)
dpkg --compare-versions "$version" ge "$oldest" || { echo "version $version is older than $oldest"; exit 1; }
dpkg-deb --extract ./*.deb all
mkdir programs
for program; do cp "all/$folder/$program" programs; done`
	c := exec.CommandContext(ctx, "sh", append(cmd("-ec", script, "sh", p.name, p.oldest, p.folder), p.programs...)...)
	c.Dir = work
	if out, err := c.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return moveIntoCache(filepath.Join(work, "programs"), p.dir(cache))
}
