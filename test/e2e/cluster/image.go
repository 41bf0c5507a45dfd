package cluster

import (
	"context"
	"os/exec"
	"regexp"
	"slices"
	"strings"
)

// LoadImage makes an image from programs of this machine, each as [NAME:]PATH, and from the libraries that they need.
func (c *Cluster) LoadImage(ctx context.Context, image string, programs ...string) error {
	files := slices.Clone(programs)
	for _, program := range programs {
		path := program[strings.Index(program, ":")+1:]
		needed, _ := exec.CommandContext(ctx, "ldd", path).Output() // fails for a static program
		for _, library := range regexp.MustCompile(`/\S+`).FindAllString(string(needed), -1) {
			files = append(files, library+":"+library)
		}
	}
	return c.NodesCommand(ctx, "load", image+"="+strings.Join(files, ","))
}
