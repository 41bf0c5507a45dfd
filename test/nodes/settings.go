package main

import (
	"embed"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"text/template"

	"github.com/etcdroll/etcdroll/test/nodes/binaries"
)

const (
	// gateway is the address of the control plane, and the default route of each node.
	gateway          = "10.88.0.1"
	serviceAddresses = "10.96.0.0/16"
	// pauseImage is the image of the container that keeps the namespaces of a pod.
	pauseImage = "registry.local/pause:dev"
)

// settings of a cluster. They are stored in its directory, where all its processes read
// them.
type settings struct {
	Home         string   // the cluster's directory, with all its files
	Nodes        int      // number of nodes
	APIServer    []string // additional flags of kube-apiserver
	DNSCache     int      // seconds for which the DNS server caches a name, and the TTL of its answers
	FeatureGates string   // of the control plane, such as A=true,B=false
	Versions     versions

	NetworkPolicies bool // whether the nodes enforce them
}

func (s settings) path(parts ...string) string {
	return filepath.Join(append([]string{s.Home}, parts...)...)
}

// homeEnv names the cluster's directory. Clusters in different directories can
// run at the same time.
const homeEnv = "ETCDROLL_NODES_DIR"

// clusterDir returns the directory of the cluster: the one in the environment, or one next to the cache.
func clusterDir() (string, error) {
	if dir := os.Getenv(homeEnv); dir != "" {
		return filepath.Abs(dir)
	}
	cache, err := binaries.CacheDir()
	return filepath.Join(filepath.Dir(cache), "nodes"), err
}

func (s settings) save() error {
	text, err := json.Marshal(s)
	if err != nil {
		return err
	}
	return os.WriteFile(s.path("settings.json"), text, 0o644)
}

// loadSettings reads the settings of the running cluster.
func loadSettings() (s settings, err error) {
	dir, err := clusterDir()
	if err != nil {
		return s, err
	}
	text, err := os.ReadFile(filepath.Join(dir, "settings.json"))
	if err != nil {
		return s, fmt.Errorf("no cluster is running: start one with the command up (%w)", err)
	}
	return s, json.Unmarshal(text, &s)
}

// node is one node of the cluster.
type node struct {
	settings
	Number int
}

// The templates in files/ use these values.
func (n node) Name() string        { return fmt.Sprintf("node-%d", n.Number) }
func (n node) Dir() string         { return n.path(n.Name()) }
func (n node) Address() string     { return fmt.Sprintf("10.88.0.%d", 10+n.Number) }
func (n node) Pods() string        { return fmt.Sprintf("10.244.%d.0/24", n.Number) }
func (s settings) Gateway() string { return gateway }
func (s settings) Bin() string     { return s.path("bin") }
func (s settings) Pause() string   { return pauseImage }

//go:embed files
var files embed.FS

// writeTemplate fills in a template from files/ and writes the result into a directory.
func writeTemplate(dir, name string, values any) error {
	t, err := template.ParseFS(files, "files/"+name)
	if err != nil {
		return err
	}
	f, err := os.Create(filepath.Join(dir, name))
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }()
	return t.Execute(f, values)
}
