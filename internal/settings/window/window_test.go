package window

import (
	"testing"
	"time"
)

func TestTheNextOpeningFollowsTheWallClock(t *testing.T) {
	berlin, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	on := func(day time.Weekday, from, to float64) Window {
		return Window{Days: []time.Weekday{day}, From: time.Duration(from * float64(time.Hour)), To: time.Duration(to * float64(time.Hour)), Zone: berlin}
	}
	night, skipped := List{on(time.Saturday, 22, 4)}, List{on(time.Sunday, 2, 3)}
	// In 2026, Berlin skips 02:00 to 03:00 on 29 March, and repeats it on 25 October.
	for name, c := range map[string]struct {
		windows    List
		now, opens string // opens is "" if a window is open
	}{
		"no windows":                         {nil, "2026-01-10T12:00:00+01:00", ""},
		"a second before it opens":           {night, "2026-01-10T21:59:59+01:00", "2026-01-10T22:00:00+01:00"},
		"when it opens":                      {night, "2026-01-10T22:00:00+01:00", ""},
		"after midnight":                     {night, "2026-01-11T03:59:59+01:00", ""},
		"when it closes":                     {night, "2026-01-11T04:00:00+01:00", "2026-01-17T22:00:00+01:00"},
		"the early hours of its own day":     {night, "2026-01-10T01:00:00+01:00", "2026-01-10T22:00:00+01:00"},
		"the evening of the next day":        {night, "2026-01-11T23:00:00+01:00", "2026-01-17T22:00:00+01:00"},
		"the clock of the caller is in UTC":  {night, "2026-01-10T21:00:00Z", ""},
		"a short night ends at four":         {night, "2026-03-29T04:00:00+02:00", "2026-04-04T22:00:00+02:00"},
		"a long night ends at four":          {night, "2026-10-25T03:59:00+01:00", ""},
		"the clock changes before it opens":  {List{on(time.Monday, 9, 10)}, "2026-03-28T12:00:00+01:00", "2026-03-30T09:00:00+02:00"},
		"the whole window is skipped":        {skipped, "2026-03-28T12:00:00+01:00", "2026-04-05T02:00:00+02:00"},
		"its beginning is skipped":           {List{on(time.Sunday, 2.5, 5)}, "2026-03-28T12:00:00+01:00", "2026-03-29T03:00:00+02:00"},
		"the repeated hour, the second time": {skipped, "2026-10-25T02:30:00+01:00", ""},
		"between its two times":              {List{on(time.Sunday, 2, 2.5)}, "2026-10-25T02:45:00+02:00", "2026-10-25T02:00:00+01:00"},
		"a whole day":                        {List{on(time.Sunday, 0, 24)}, "2026-01-11T23:59:59+01:00", ""},
		"the earlier of two":                 {List{night[0], on(time.Wednesday, 9, 10)}, "2026-01-12T12:00:00+01:00", "2026-01-14T09:00:00+01:00"},
		"every day":                          {List{{From: time.Hour, To: 2 * time.Hour, Zone: time.UTC}}, "2026-01-12T12:00:00Z", "2026-01-13T01:00:00Z"},
	} {
		now, err := time.Parse(time.RFC3339, c.now)
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		if opens := c.windows.NextOpening(now); !opens.IsZero() {
			got = opens.Format(time.RFC3339)
		}
		if got != c.opens {
			t.Errorf("%s: opens %q, want %q", name, got, c.opens)
		}
	}
}

func TestTheNextEndIsThatOfAWindowThatIsNotOpenYet(t *testing.T) {
	saturday := Window{Days: []time.Weekday{time.Saturday}, From: 22 * time.Hour, To: 4 * time.Hour, Zone: time.UTC}
	sunday := Window{Days: []time.Weekday{time.Sunday}, From: 3 * time.Hour, To: 6 * time.Hour, Zone: time.UTC}
	january := func(day, hour int) time.Time { return time.Date(2027, time.January, day, hour, 0, 0, 0, time.UTC) }
	for name, test := range map[string]struct {
		list      List
		now, want time.Time
	}{
		"on the Friday before": {List{saturday}, january(1, 12), january(3, 4)},
		"within the window":    {List{saturday}, january(3, 3), january(10, 4)},
		"two that overlap":     {List{saturday, sunday}, january(1, 12), january(3, 6)},
		"always open":          {List{{To: 24 * time.Hour, Zone: time.UTC}}, january(1, 12), time.Time{}},
		"no windows":           {nil, january(1, 12), time.Time{}},
	} {
		if got := test.list.NextEnd(test.now); !got.Equal(test.want) {
			t.Errorf("%s: got %s, want %s", name, got, test.want)
		}
	}
}
