package events

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/cloudevents/sdk-go/v2/binding"
	"github.com/cloudevents/sdk-go/v2/event"
	cehttp "github.com/cloudevents/sdk-go/v2/protocol/http"
)

var (
	// ErrTooLarge says that a body is longer than the limit (HTTP 413).
	ErrTooLarge = errors.New("body is too large")
	// ErrCutOff says that a body was cut off or took too long. The sender should try again (HTTP 503).
	ErrCutOff = errors.New("only a part of the body was received")
	// ErrNotEvent says that a message is not a single CloudEvent in binary or structured mode (HTTP 415).
	ErrNotEvent = errors.New("not a single CloudEvent in binary or structured mode")
)

// Decode reads one CloudEvent, binary or structured, from an HTTP request or response. It returns ErrTooLarge, ErrCutOff
// or ErrNotEvent, or another error if the event itself is invalid (HTTP 400).
func Decode(header http.Header, body io.Reader, limit int64) (*event.Event, error) {
	raw, err := readLimited(body, limit)
	if err != nil {
		return nil, err
	}
	// The SDK panics when a header is named "Ce-" and nothing more.
	for name := range header {
		if strings.EqualFold(name, "ce-") {
			return nil, malformed("header", "an attribute without a name")
		}
	}
	message := cehttp.NewMessage(header, io.NopCloser(bytes.NewReader(raw)))
	if mode := message.ReadEncoding(); mode != binding.EncodingBinary && mode != binding.EncodingStructured {
		return nil, ErrNotEvent
	}
	e, err := binding.ToEvent(context.Background(), message)
	if err != nil {
		return nil, fmt.Errorf("decode event: %w", err)
	}
	if err := e.Validate(); err != nil {
		return nil, fmt.Errorf("invalid event: %w", err)
	}
	return e, nil
}

// readLimited reads the body, but refuses one that is longer than limit.
func readLimited(body io.Reader, limit int64) ([]byte, error) {
	if body == nil {
		return nil, nil
	}
	raw, err := io.ReadAll(io.LimitReader(body, limit+1)) // one more byte shows that the body is too long
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrCutOff, err)
	}
	if int64(len(raw)) > limit {
		return nil, fmt.Errorf("%w: more than %d bytes", ErrTooLarge, limit)
	}
	return raw, nil
}
