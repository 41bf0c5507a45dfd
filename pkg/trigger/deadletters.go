package trigger

import (
	"errors"
	"log/slog"
	"net/http"

	"github.com/cloudevents/sdk-go/v2/event"

	"github.com/etcdroll/etcdroll/internal/safetext"
	"github.com/etcdroll/etcdroll/pkg/events"
)

const (
	// maxDeadLetter is the largest number of bytes that are read of one event.
	maxDeadLetter = 64 << 10
	// maxLogged is the greatest length of a logged value that comes from outside.
	maxLogged = 200
)

// deadLetters logs and counts events that a broker could not deliver. It need not repeat them, because the trigger sends a
// new event anyway. It accepts every request, because the broker would otherwise send it again.
func deadLetters(m *Metrics, log *slog.Logger) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		e, err := events.Decode(r.Header, r.Body, maxDeadLetter)
		if err != nil {
			m.DeadLetter("")
			log.Error("an event was not delivered, and it cannot be read", "detail", safetext.OneLine(err.Error(), maxLogged), "tooLarge", errors.Is(err, events.ErrTooLarge))
		} else {
			m.DeadLetter(e.Type())
			log.Error("an event was not delivered", "type", safetext.OneLine(e.Type(), maxLogged), "id", safetext.OneLine(e.ID(), maxLogged), "subject", safetext.OneLine(e.Subject(), maxLogged),
				"destination", extension(*e, "knativeerrordest"), "code", extension(*e, "knativeerrorcode"))
		}
		w.WriteHeader(http.StatusAccepted)
	}
}

// extension returns an extension attribute of the event for the log, or "".
func extension(e event.Event, name string) string {
	text, _ := events.Extension(e, name)
	return safetext.OneLine(text, maxLogged)
}
