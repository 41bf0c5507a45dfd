package diagnosis

import "github.com/etcdroll/etcdroll/pkg/guard"

// Notes warn of what is no fault yet, and may become one. Their commands have real names.
func (c Cluster) Notes() (notes []guard.Advice) {
	for _, note := range []guard.Advice{c.newCANote(), c.policyNote()} {
		if note.Text != "" {
			notes = append(notes, note.For(guard.Subject{Set: c.Set}))
		}
	}
	return notes
}
