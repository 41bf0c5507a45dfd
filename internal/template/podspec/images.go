package podspec

import (
	"cmp"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/etcdroll/etcdroll/internal/release"
)

// This file has what the scripts of well-known images do with a container, and no pod spec shows.

const (
	bitnamiScripts    = "/opt/bitnami/scripts/"
	bitnamiWorkingDir = "/opt/bitnami/etcd"
	bitnamiConfigFile = "/opt/bitnami/etcd/conf/etcd.yaml"
	bitnamiDataDir    = "/bitnami/etcd/data"
)

// ImageOf says what the name of the container's image tells.
func ImageOf(c *corev1.Container) release.Image { return release.ImageOf(c.Image) }

// runsBitnamiScript says that a script of Bitnami's image comes before etcd. A command replaces the entry point, and
// arguments alone do not.
func runsBitnamiScript(c *corev1.Container) bool {
	line := strings.Join(commandLine(c), " ")
	namesIt := func(name string) bool { return strings.Contains(line, bitnamiScripts+"etcd/"+name) }
	return len(c.Command) == 0 && ImageOf(c).HasScriptsOfBitnami() || namesIt("entrypoint.sh") || namesIt("run.sh")
}

// addVariablesOfEntryPoint sets what the entry point overwrites before it runs the arguments of the container.
func addVariablesOfEntryPoint(c *corev1.Container, env map[string]string) {
	if runsBitnamiScript(c) {
		env["ETCD_DATA_DIR"] = bitnamiDataDir
	}
}

// useDataDirOfBitnami replaces the guesses about the data directory. The script overwrites ETCD_DATA_DIR, so only a
// configuration file leads etcd elsewhere. If that file cannot be read, each guess may still be right.
func (pod Start) useDataDirOfBitnami(p *Process) {
	c, env := p.Container, pod.Environment(p.Container)
	p.workingDir = cmp.Or(p.workingDir, bitnamiWorkingDir)
	file, _ := p.absolutePath(cmp.Or(env["ETCD_CONFIG_FILE"], bitnamiConfigFile))
	text, isMounted := pod.mountedFile(c, file)
	text = cmp.Or(text, pod.fileFromInitContainer(c, file))
	dir := setting{bitnamiDataDir, "the script of the image"}
	switch inFile := pod.configFileSettings(file, text); {
	case env["ETCD_CFG_DATA_DIR"] != "": // the script writes it into the file
		dir = setting{env["ETCD_CFG_DATA_DIR"], "environment ETCD_CFG_DATA_DIR"}
	case len(inFile) > 0:
		dir = cmp.Or(inFile["data-dir"], setting{cmp.Or(inFile["name"].value, "default") + ".etcd", "default of etcd"})
	case isMounted, env["ETCD_CONFIG_FILE"] != "":
		return
	}
	p.settings["data-dir"], p.otherDataDirs = dir, nil
}

// StartsWithFlag says that the container names no program, and leaves it to the entry point of its image to take flags.
func StartsWithFlag(c *corev1.Container) bool {
	return len(c.Command) == 0 && len(c.Args) > 0 && strings.HasPrefix(c.Args[0], "-")
}

// PullPolicyOf is the API server's default if the container has none.
func PullPolicyOf(c *corev1.Container) corev1.PullPolicy {
	if image := ImageOf(c); image.Tag == "latest" || image.Tag+image.Digest == "" {
		return cmp.Or(c.ImagePullPolicy, corev1.PullAlways)
	}
	return cmp.Or(c.ImagePullPolicy, corev1.PullIfNotPresent)
}
