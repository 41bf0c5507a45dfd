package settings

import (
	"strings"
	"testing"
)

func TestWindowsAndTheHoldAreRead(t *testing.T) {
	s, problem := readConfig(`
windows:
- {days: [Sat, sunday], from: 22:00, to: "4:00", timeZone: Europe/Berlin}
- {from: "00:00", to: "24:00"}
holdBeforeLastMember: 90m`)
	if got := s.Windows.String(); problem != nil || got != "Sat,Sun 22:00-04:00 Europe/Berlin; daily 00:00-24:00 UTC" || s.LastMember.String() != "1h30m0s" {
		t.Errorf("windows %q, hold %q, problem %v", got, s.LastMember, problem)
	}
	if s, problem = readConfig("holdBeforeLastMember: approval"); problem != nil || !s.LastMember.Approval {
		t.Errorf("hold %q, problem %v", s.LastMember, problem)
	}
}

func TestABadScheduleNamesTheField(t *testing.T) {
	const good = `from: "01:00", to: "02:00"`
	for text, want := range map[string]string{
		`windows: []`:                                             "key windows: write a list",
		`windows: {` + good + `}`:                                 "key windows: write a list",
		`windows: ["Sat 22-04"]`:                                  "key windows[0]: write a mapping",
		`windows: [{` + good + `}, {to: "02:00"}]`:                "key windows[1].from: write a time of day",
		`windows: [{from: "24:00", to: "02:00"}]`:                 "key windows[0].from",
		`windows: [{from: "01:00", to: "24:01"}]`:                 "key windows[0].to",
		`windows: [{from: "01:00", to: 5}]`:                       "key windows[0].to",
		`windows: [{from: "01:00", to: "1:00"}]`:                  "key windows[0].to: it equals from",
		`windows: [{` + good + `, days: []}]`:                     "key windows[0].days: write a list",
		`windows: [{` + good + `, days: Sat}]`:                    "key windows[0].days: write a list",
		`windows: [{` + good + `, days: [Mon-Fri]}]`:              `key windows[0].days: "Mon-Fri" is no day`,
		`windows: [{` + good + `, timezone: UTC}]`:                `key windows[0]."timezone" is unknown`,
		`windows: [{` + good + `, timeZone: Europe/Atlantis}]`:    "key windows[0].timeZone",
		`windows: [{` + good + `, timeZone: Local}]`:              "key windows[0].timeZone",
		`windows: [{` + good + `, timeZone: ../../../etc/hosts}]`: "key windows[0].timeZone",
		`holdBeforeLastMember: 3600`:                              "key holdBeforeLastMember: write a time such as 30m",
		`holdBeforeLastMember: true`:                              "key holdBeforeLastMember",
		`holdBeforeLastMember: -1h`:                               "key holdBeforeLastMember",
		`holdBeforeLastMember: 721h`:                              "key holdBeforeLastMember",
	} {
		if _, problem := readConfig(text); problem == nil || !strings.Contains(problem.Message, want) {
			t.Errorf("%s: %v, want %q", text, problem, want)
		}
	}
}
