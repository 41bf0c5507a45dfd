package deletion

import (
	"strings"
	"testing"
)

// crashing has one pod, whose repair nothing speaks against.
func crashing() Facts {
	return Facts{Namespace: "db", Name: "etcd", Replicas: 3, NewRevision: "etcd-new", Pods: []Pod{{
		Name: "etcd-1", State: "keeps crashing", Exists: true, HasNoVote: true, OthersAreQuorum: true,
		OthersKeepClaims: true, GatesPass: true, NeedsNew: true,
	}}}
}

// Case SS-50 in test/checks/cases.
func TestEachHazardForbidsOrIsNamed(t *testing.T) {
	silent := func(p *Pod) { p.HasNoVote, p.GatesPass, p.Runs = false, false, true }
	doomed := func(_ *Facts, p *Pod) { p.Claim = Claim{Deleted: "data-etcd-1", Volume: "pv-1"} }
	retained := func(f *Facts, p *Pod) { doomed(f, p); p.Claim.Retained, p.Rebinds = true, true }
	withWAL := func(f *Facts, p *Pod) {
		retained(f, p)
		f.FurtherClaims = map[string]Claims{p.Name: {{Deleted: "wal-etcd-1", Volume: "pv-2"}}}
	}
	for name, c := range map[string]struct {
		action Action
		change func(*Facts, *Pod)
		want   Answer
		words  string
	}{
		"a repair":                    {Step, func(*Facts, *Pod) {}, Safe, ""},
		"a repair by hand":            {Update, func(*Facts, *Pod) {}, Safe, ""},
		"a step against the gates":    {Step, func(_ *Facts, p *Pod) { p.GatesPass = false }, Forbidden, "gates"},
		"a step without the claim":    {Step, doomed, Forbidden, "data-etcd-1"},
		"a step, if retained":         {Step, retained, Forbidden, "data-etcd-1"},
		"a deletion without it":       {Delete, doomed, Forbidden, "data-etcd-1"},
		"a restart without it":        {Restart, doomed, Forbidden, "data-etcd-1"},
		"a deletion without two":      {Delete, withWAL, Forbidden, "claim data-etcd-1 and claim wal-etcd-1 are"},
		"rebinding one of two":        {Rebind, withWAL, Forbidden, "outlive"},
		"a replacement cannot start":  {Replace, func(_ *Facts, p *Pod) { p.Lacks = "ConfigMap a" }, Forbidden, "ConfigMap a"},
		"nor can a voter":             {Delete, func(_ *Facts, p *Pod) { silent(p); p.Lacks = "ConfigMap a" }, Forbidden, "ConfigMap a"},
		"a drain costs one copy":      {Drain, doomed, Choice, "loses its data"},
		"a drain costs the quorum's":  {Drain, func(f *Facts, p *Pod) { doomed(f, p); p.OthersKeepClaims = false }, Forbidden, "quorum"},
		"a replacement wants that":    {Replace, doomed, Safe, ""},
		"rebinding comes too early":   {Rebind, doomed, Forbidden, "outlive"},
		"rebinding":                   {Rebind, retained, Safe, ""},
		"rebinding binds nothing":     {Rebind, func(f *Facts, p *Pod) { retained(f, p); p.Rebinds = false }, Forbidden, "not bind"},
		"a finalizer":                 {Release, func(f *Facts, _ *Pod) { f.Hazard = "preStop" }, Safe, ""},
		"one that keeps the claim":    {Release, doomed, Forbidden, "data-etcd-1"},
		"or a refused template away":  {Release, func(_ *Facts, p *Pod) { p.Refusal, p.GetsNew = "DataMoves", true }, Forbidden, "DataMoves"},
		"it only lacks its peers":     {Update, func(_ *Facts, p *Pod) { p.OnlyLacksPeers = true }, Forbidden, "lacks its peers"},
		"a stop hook":                 {Delete, func(f *Facts, _ *Pod) { f.Hazard = "preStop" }, Forbidden, "preStop"},
		"a waived one":                {Delete, func(f *Facts, _ *Pod) { f.AcceptedHazard = "preStop" }, Choice, "preStop"},
		"the copies differ":           {Update, func(f *Facts, _ *Pod) { f.Doubt = "different" }, Forbidden, "different"},
		"it is busy":                  {Delete, func(_ *Facts, p *Pod) { p.Busy = "defragments" }, Forbidden, "defragments"},
		"busy, and to be replaced":    {Replace, func(_ *Facts, p *Pod) { p.Busy = "defragments" }, Forbidden, "defragments"},
		"busy, and drained":           {Drain, func(_ *Facts, p *Pod) { p.Busy = "defragments" }, Safe, ""},
		"silent beside a quorum":      {Delete, func(_ *Facts, p *Pod) { silent(p) }, Safe, ""},
		"silent, and needed":          {Delete, func(_ *Facts, p *Pod) { silent(p); p.OthersAreQuorum = false }, Forbidden, "vote"},
		"silent, and the leader":      {Delete, func(_ *Facts, p *Pod) { silent(p); p.Leads = true }, Choice, "election"},
		"all are silent":              {Update, func(f *Facts, p *Pod) { silent(p); p.OthersAreQuorum, f.NobodyAnswers = false, true }, Choice, "quorum"},
		"it serves":                   {Update, func(_ *Facts, p *Pod) { p.HasNoVote, p.Serves = false, true }, Forbidden, "turn"},
		"it would not be created":     {Delete, func(_ *Facts, p *Pod) { p.HeldBackBy = "etcd-0" }, Forbidden, "etcd-0"},
		"it could not join":           {Delete, func(f *Facts, _ *Pod) { f.CurrentIsOutgrown = true }, Forbidden, "older etcd"},
		"a refused template":          {Update, func(_ *Facts, p *Pod) { p.Refusal = "DataMoves" }, Forbidden, "DataMoves"},
		"that it does not get":        {Delete, func(_ *Facts, p *Pod) { p.Refusal = "DataMoves" }, Safe, ""},
		"that it gets under OnDelete": {Delete, func(_ *Facts, p *Pod) { p.Refusal, p.GetsNew = "DataMoves", true }, Forbidden, "DataMoves"},
		"a flaw":                      {Update, func(_ *Facts, p *Pod) { p.Flaw = "no image" }, Choice, "no image"},
		"a hold":                      {Update, func(_ *Facts, p *Pod) { p.Hold = "the window" }, Choice, "the window"},
		"a hold, in a replacement":    {Replace, func(_ *Facts, p *Pod) { p.Hold, p.GetsNew = "the window", true }, Choice, "the window"},
		"an upgrade":                  {Update, func(_ *Facts, p *Pod) { p.RaisesVersion = true }, Choice, "minor version"},
		"another is down on it":       {Update, func(_ *Facts, p *Pod) { p.DownOnNew = "etcd-2" }, Choice, "etcd-2"},
		"the survivor":                {Update, func(f *Facts, p *Pod) { p.DownOnNew, p.Runs, f.TooFewRun = "etcd-2", true, true }, Forbidden, "still runs"},
		"a hostile revision":          {Update, func(f *Facts, _ *Pod) { f.NewRevision = "" }, Forbidden, "name"},
	} {
		f := crashing()
		c.change(&f, &f.Pods[0])
		proposal := Proposal{Action: c.action, Pod: "etcd-1"}
		r := Judge(proposal, f)
		if r.Answer != c.want || !strings.Contains(r.Why+Offer(proposal, f, r), c.words) || r.Answer == Forbidden && r.Command != "" {
			t.Errorf("%s: %+v", name, r)
		}
	}
}

func TestWithoutFactsEverythingIsForbidden(t *testing.T) {
	for action := range Accept + 2 {
		if r := Judge(Proposal{Action: action, Pod: "etcd-1"}, Facts{}); r.Answer != Forbidden || r.Why == "" {
			t.Errorf("action %d: %+v", action, r)
		}
	}
}

func TestEachOfferIsFoundAgainInItsMessage(t *testing.T) {
	f := crashing()
	f.Exchanged = true
	f.Surplus, f.Pods[0].Flaw, f.Unchecked = []string{"etcd-3", "etcd-4"}, "a; b", "Look first."
	for _, p := range []Proposal{{Action: Delete, Pod: "etcd-1"}, {Action: Update, Pod: "etcd-1"}, {Action: ScaleDown}, {Action: Accept}} {
		r := Judge(p, f)
		message := "a gate; another; " + Offer(p, f, r) + ": " + r.Command
		if rest, found := Cut(message); rest != "a gate; another" || found != p {
			t.Errorf("%q: %q, %+v", message, rest, found)
		}
	}
}

func TestTheOffersOfEarlierVersionsAreFound(t *testing.T) {
	const promote = `kubectl -n db patch statefulset etcd --subresource=status --type=merge -p '{"status":{"currentRevision":"r2"}}'`
	for message, want := range map[string]Proposal{
		"down; run: kubectl -n db delete pod etcd-2":                                                  {Action: Delete, Pod: "etcd-2"},
		"down; If it needs the new template, run: " + promote + " && kubectl -n db delete pod etcd-0": {Action: Update, Pod: "etcd-0"},
		"down; to give it the new template, run: " + promote:                                          {Action: Update},
		"down; to disarm the alarm, run: kubectl etcdroll disarm etcd -n db":                          {},
		"down; to see more, run: kubectl -n db describe statefulset etcd":                             {},
	} {
		rest, got := Cut(message)
		if got != want || want.Action != 0 && rest != "down" || want.Action == 0 && rest != message {
			t.Errorf("%q: %q, %+v", message, rest, got)
		}
	}
}
