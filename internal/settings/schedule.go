package settings

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/etcdroll/etcdroll/internal/lookup"
	"github.com/etcdroll/etcdroll/internal/rollout"
	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/internal/settings/window"
)

const (
	maxWindows    = 20
	maxHold       = 30 * day * time.Second
	windowExample = `[{days: [Sat, Sun], from: "22:00", to: "04:00", timeZone: Europe/Berlin}]`
	holdValues    = "a time such as `30m` or `24h`, up to `720h`; or `approval`"
)

// Schedule returns what the settings say about a restart that would begin now.
func (s *Settings) Schedule(now time.Time) rollout.Schedule {
	return rollout.Schedule{Opens: s.Windows.NextOpening(now), LastMember: s.LastMember}
}

func readHold(s *Settings, value any) error {
	text, _ := value.(string)
	after, err := time.ParseDuration(text)
	switch {
	case text == "approval":
		s.LastMember.Approval = true
	case err != nil || after < 0 || after > maxHold:
		return errors.New("holdBeforeLastMember: write " + strings.ReplaceAll(holdValues, "`", ""))
	}
	s.LastMember.After = after
	return nil
}

func readWindows(s *Settings, value any) error {
	list, _ := value.([]any)
	if len(list) == 0 || len(list) > maxWindows { // an empty list could mean never, or always
		return fmt.Errorf("windows: write a list of 1 to %d windows, such as %s. To allow restarts at any time, remove the key", maxWindows, windowExample)
	}
	for i, item := range list {
		fields, isMapping := item.(map[string]any)
		if !isMapping {
			return fmt.Errorf("windows[%d]: write a mapping, as in %s", i, windowExample)
		}
		w, err := readWindow(fields)
		if err != nil {
			return fmt.Errorf("windows[%d].%w", i, err)
		}
		s.Windows = append(s.Windows, w)
	}
	return nil
}

// readWindow returns an error that begins with the name of the field.
func readWindow(fields map[string]any) (w window.Window, err error) {
	known := []string{"days", "from", "to", "timeZone"}
	for _, name := range lookup.SortedKeys(fields) {
		if !slices.Contains(known, name) {
			return w, fmt.Errorf("%s is unknown: a window has %s", safetext.Quoted(name), strings.Join(known, ", "))
		}
	}
	if w.From, err = readClock(fields["from"], "23:59"); err != nil {
		return w, fmt.Errorf("from: %w", err)
	}
	if w.To, err = readClock(fields["to"], "24:00"); err != nil {
		return w, fmt.Errorf("to: %w", err)
	}
	if w.From == w.To {
		return w, errors.New(`to: it equals from. For a whole day, write from: "00:00" and to: "24:00"`)
	}
	if days, given := fields["days"]; given {
		if w.Days, err = readDays(days); err != nil {
			return w, fmt.Errorf("days: %w", err)
		}
	}
	w.Zone = time.UTC
	if zone, given := fields["timeZone"]; given {
		name, _ := zone.(string)
		if w.Zone, err = time.LoadLocation(name); err != nil || name == "" || name == "Local" {
			return w, errors.New("timeZone: write a name from the IANA database, such as Europe/Berlin or UTC")
		}
	}
	return w, nil
}

var clockPattern = regexp.MustCompile(`^([0-2]?\d):([0-5]\d)$`)

func readClock(value any, latest string) (time.Duration, error) {
	text, _ := value.(string)
	parts := clockPattern.FindStringSubmatch(text)
	if parts == nil || fmt.Sprintf("%05s", text) > latest {
		return 0, fmt.Errorf(`write a time of day from "00:00" to %q, in quotes`, latest)
	}
	return time.ParseDuration(parts[1] + "h" + parts[2] + "m")
}

func readDays(value any) (days []time.Weekday, err error) {
	const remedy = "write a list of Mon, Tue, Wed, Thu, Fri, Sat and Sun. For every day, remove the field"
	list, _ := value.([]any)
	for _, item := range list {
		name, _ := item.(string)
		day := time.Sunday
		for day <= time.Saturday && !strings.EqualFold(name, day.String()) && !strings.EqualFold(name, day.String()[:3]) {
			day++
		}
		if day > time.Saturday {
			return nil, fmt.Errorf("%s is no day: %s", safetext.Quoted(name), remedy)
		}
		days = append(days, day)
	}
	if len(days) == 0 {
		return nil, errors.New(remedy)
	}
	return days, nil
}
