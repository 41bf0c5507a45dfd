package main

import (
	"cmp"
	"regexp"
)

// imageConfig is the part of an image that says how its containers start.
type imageConfig struct {
	Entrypoint []string `json:",omitempty"`
	Cmd        []string `json:",omitempty"`
	User       string   `json:",omitempty"`
	WorkingDir string   `json:",omitempty"`
	Env        []string

	groupWritable []string // directories that belong to the group of root
}

var (
	officialEtcd = regexp.MustCompile(`/(coreos|etcd-development)/etcd:`)
	bitnamiEtcd  = regexp.MustCompile(`/bitnami[a-z]*/etcd:`)
)

const usualPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// configOf gives an image with the name of a public one what the Dockerfile of that one says. Otherwise a test would pass
// with a pod that cannot start in a real cluster. Any other image has its first program as the entry point.
func configOf(image, user, firstProgram string) imageConfig {
	switch {
	case officialEtcd.MatchString(image):
		return imageConfig{
			Cmd: []string{"/usr/local/bin/etcd"}, User: cmp.Or(user, "0"), WorkingDir: "/var/lib/etcd/", Env: []string{"PATH=" + usualPath},
		}
	case bitnamiEtcd.MatchString(image):
		return imageConfig{
			Entrypoint: []string{"/opt/bitnami/scripts/etcd/entrypoint.sh"}, Cmd: []string{"/opt/bitnami/scripts/etcd/run.sh"},
			User: cmp.Or(user, "1001"), WorkingDir: "/opt/bitnami/etcd", Env: []string{"PATH=/opt/bitnami/etcd/bin:" + usualPath},
			groupWritable: []string{"bitnami/etcd/"},
		}
	}
	return imageConfig{Entrypoint: []string{firstProgram}, User: user, Env: []string{"PATH=/usr/local/bin"}}
}
