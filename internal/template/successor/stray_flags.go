package successor

import "github.com/etcdroll/etcdroll/internal/template/podspec"

// strayFlags warns of a script's line that begins with a flag. After exec, the shell never gets there, so nothing fails
// and the setting is silently lost.
func (c *comparison) strayFlags() {
	for _, container := range c.next.Containers() {
		for _, line := range podspec.LinesOf(container) {
			for _, flag := range c.next.StrayFlags(container, line) {
				c.warn("a line in the %s of container %s begins with %s, so no program gets that flag. "+
					"End the line before it with a backslash, with no space, comment or empty line after it", line.Field, container.Name, flag)
			}
		}
	}
}
