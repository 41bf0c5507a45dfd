package script

// question is what a simulation asks its Host. It asks in no other way, so that a Cache knows what a result depends on.
type question struct {
	about topic
	path  string
}

type topic int

const (
	isMounted topic = iota
	hasData
	outlivesPod
	podRestarts // whether the pod finds data of etcd from an earlier start
)

type answer struct {
	yes  bool
	text string // of a mounted file
}

func (h Host) answer(q question) (a answer) {
	switch {
	case q.about == isMounted && h.File != nil:
		a.text, a.yes = h.File(q.path)
	case q.about == hasData && h.HasData != nil:
		a.yes = h.HasData(q.path)
	case q.about == outlivesPod && h.OutlivesPod != nil:
		a.yes = h.OutlivesPod(q.path)
	case q.about == podRestarts:
		a.yes = h.HasData != nil
	}
	return a
}

func (sim *simulation) ask(about topic, path string) answer {
	q := question{about, path}
	a, known := sim.answers[q]
	if !known {
		sim.handle(8*itemCost + len(path))
		a = sim.host.answer(q)
		sim.answers[q] = a
	}
	return a
}
