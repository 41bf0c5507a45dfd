package timeline

import "github.com/etcdroll/etcdroll/test/chaos/judge"

func addFeatures(r judge.Record, add adder) {
	add(r.Window.Closed, "owner", "the window is closed")
	add(r.Window.Opened, "owner", "opens the window")
	for _, a := range r.Approvals {
		add(a.At, "owner", "approves the last member for %s", a.Revision)
	}
	said := map[string]bool{}
	for _, j := range r.History.Jobs {
		text := j.Name + " created"
		switch {
		case j.Passed:
			text = j.Name + " passed"
		case j.Deleted && !j.OfPod:
			text = j.Name + " deleted"
		}
		if !said[text] {
			said[text] = true
			add(j.At, "job", "%s", text)
		}
	}
}
