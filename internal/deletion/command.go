package deletion

import (
	"fmt"
	"regexp"
	"strings"
)

// This file makes the commands and their words, and finds them again in a stored message.

// command is "" for an action that a program takes, and for a change of the StatefulSet.
func (s subject) command() string {
	kubectl := "kubectl -n " + s.Namespace + " "
	remove := kubectl + "delete pod " + s.pod.Name
	switch s.action {
	case Delete:
		return remove
	case Update:
		// The StatefulSet stays locked, so Kubernetes replaces no other pod.
		promote := fmt.Sprintf(`%spatch statefulset %s --subresource=status --type=merge -p '{"status":{"currentRevision":"%s"}}'`,
			kubectl, s.Name, s.NewRevision)
		switch {
		case s.pod.GetsNew:
			return remove
		case !s.pod.Exists:
			return promote
		}
		return promote + " && " + remove
	case Rebind:
		// Without the UID, the volume is reserved for the next claim of that name. If the pod went first, that claim
		// would get an empty volume.
		patch := "kubectl patch pv"
		for _, claim := range s.ClaimsOf(s.pod.Name) {
			patch += " " + claim.Volume
		}
		return patch + ` --type=merge -p '{"spec":{"claimRef":{"uid":null}}}' && ` + remove
	case Release:
		return kubectl + "patch pod " + s.pod.Name + ` -p '{"metadata":{"finalizers":null}}'`
	case ScaleDown:
		return kubectl + "delete pod " + strings.Join(s.Surplus, " ") + " --ignore-not-found"
	case Accept:
		if s.NewMember.Name == "" {
			return kubectl + "annotate statefulset " + s.Name + " etcdroll.dev/rollout-"
		}
		return fmt.Sprintf("kubectl etcdroll replace-member %s -n %s %s", s.Name, s.Namespace, s.NewMember.Name)
	}
	return ""
}

// Caution has the sentences that a person must read before the command; "" if there are none.
func (r Ruling) Caution() string {
	if len(r.Losses) == 0 {
		return r.unchecked
	}
	return strings.TrimSpace("Risk: " + strings.Join(r.Losses, ", and ") + ". " + r.unchecked)
}

// Aim begins the sentence that ends with the command. usual is for one that is safe.
func (r Ruling) Aim(usual string) string {
	if r.Answer == Choice {
		return "To insist"
	}
	return usual
}

// Offer has the words for a message, up to the colon before the command. They continue a sentence, and have no
// semicolon, so that Cut finds their beginning.
func Offer(p Proposal, f Facts, r Ruling) string {
	pod := f.Pod(p.Pod)
	state, aim := pod.Name+" "+pod.State+".", "If it needs the new template"
	switch {
	case p.Action == ScaleDown:
		return "to scale down now, run"
	case p.Action == Accept && f.NewMember.Name == "":
		return "if you have restored the cluster, run"
	case p.Action == Accept:
		return "if you have replaced the member, to accept it, run"
	case p.Action == Delete && !pod.GetsNew:
		aim = "To have Kubernetes create it from the current revision"
	case pod.isDue() && pod.Flaw == "":
		state, aim = "", "To give "+pod.Name+" the new template"
	}
	words := strings.Join(strings.Fields(state+" "+r.Caution()+" "+r.Aim(aim)+", run"), " ")
	return strings.ToLower(words[:1]) + strings.ReplaceAll(words[1:], ";", ",")
}

var (
	offerAtEnd = regexp.MustCompile(`(?:; [^;]*)?run: kubectl (?:-n \S+ )?(patch statefulset \S+ --subresource=status|` +
		`delete pod|scale statefulset \S+ --replicas=0|etcdroll replace-member|annotate statefulset \S+ etcdroll.dev/rollout-).*$`)
	podAtEnd = regexp.MustCompile(`delete pod (\S+)$`)
)

// Cut takes the offer off a message that any version of etcdroll has stored. Much may have happened since,
// so it must be judged again before anybody sees it. The proposal is the zero value if there is none. It names no
// pod if the command only makes Kubernetes create a missing one.
func Cut(message string) (rest string, p Proposal) {
	found := offerAtEnd.FindStringSubmatch(message)
	if found == nil {
		return message, p
	}
	switch offer, verb := found[0], found[1]; {
	case strings.HasPrefix(verb, "scale"):
		// Released versions have offered to stop all members. Nothing proposes that any more.
	case strings.HasPrefix(verb, "etcdroll"), strings.HasPrefix(verb, "annotate"):
		p.Action = Accept
	case strings.HasSuffix(offer, "--ignore-not-found"):
		p.Action = ScaleDown
	case strings.HasPrefix(verb, "patch"):
		p.Action = Update
	default:
		p.Action = Delete
	}
	if pod := podAtEnd.FindStringSubmatch(message); pod != nil {
		p.Pod = pod[1]
	}
	return strings.TrimSuffix(message, found[0]), p
}
