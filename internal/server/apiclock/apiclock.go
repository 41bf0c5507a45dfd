// Package apiclock reads the clock of the API server from its responses.
package apiclock

import (
	"context"
	"net/http"
	"time"
)

// dateKey is the context key for the variable that receives the Date header.
type dateKey struct{}

// WithDate returns a context for one request. The time of the response, by the API server's
// clock, is stored in date. All instances of etcdroll use this clock, because their own clocks
// may differ.
func WithDate(ctx context.Context, date *time.Time) context.Context {
	return context.WithValue(ctx, dateKey{}, date)
}

// Wrap makes a client of the API server work with WithDate.
func Wrap(next http.RoundTripper) http.RoundTripper { return dateReader{next} }

// dateReader stores the Date header of a response for WithDate.
type dateReader struct{ next http.RoundTripper }

// RoundTrip sends the request. It stores the API server's time, from the header Date, for callers that must not
// rely on the local clock.
func (d dateReader) RoundTrip(r *http.Request) (*http.Response, error) {
	response, err := d.next.RoundTrip(r)
	if err != nil {
		return response, err
	}
	if date, wanted := r.Context().Value(dateKey{}).(*time.Time); wanted {
		if parsed, err := http.ParseTime(response.Header.Get("Date")); err == nil {
			*date = parsed
		}
	}
	return response, nil
}
