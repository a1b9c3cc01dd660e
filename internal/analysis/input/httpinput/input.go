// Package httpinput takes batches of logs over HTTP, and acknowledges each once it is on disk
// (docs/reference/inputs.md#the-http-input).
//
// A batch is parsed twice: first to check and measure it, and then to store it. So a refusal stores
// nothing, and a request needs little more memory than its body.
package httpinput

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"net/http"
	"net/netip"
	"strings"
	"sync"

	"testudo/internal/analysis/spool"
	"testudo/internal/platform/admit"
	"testudo/internal/platform/gctune"
	"testudo/internal/platform/status"
)

// The paths of the input.
const (
	EventsPath = "/v1/events" // lines and JSON
	OTLPPath   = "/v1/logs"
)

// Sender is the owner of a token.
type Sender struct {
	Name  string `json:"name"`            // the location of its events
	Field string `json:"field,omitempty"` // the member of a JSON record that holds the line; dots separate levels
}

// ErrToken means that a token is certainly invalid.
var ErrToken = errors.New("the token is wrong, or its sender was removed; 'testudo senders add NAME' makes a token")

// Spool stores events; see spool.Spool.
type Spool interface {
	Pace(ctx context.Context, message []byte) error
	Add(ctx context.Context, message []byte) error
	SyncAfter(add func() error) error
	Statistics() spool.Statistics
}

// Config configures an Input.
type Config struct {
	// Identify returns the owner of a token, or ErrToken with any former owner. ErrToken may come as
	// an *EndedToken. Any other error means that this node can't tell at present.
	Identify func(ctx context.Context, token string) (Sender, error)
	Spool    Spool // nil if the analysis is external

	Health  *status.Board // may be nil, like Metrics
	Metrics *status.Registry
	Log     *slog.Logger
}

// Input answers senders' requests. It is safe for concurrent use.
type Input struct {
	cfg         Config
	maxMemory   int64
	memory      admit.Quota[string] // the bodies in memory, by sender
	storing     admit.Quota[string] // the large batches that are on their way into the spool
	writers     sync.WaitGroup      // the goroutines of store; the memory quota bounds their number
	tally       tally
	endedTokens refusedClients
}

// New returns an Input.
func New(cfg Config) *Input {
	return &Input{
		cfg:         cfg,
		maxMemory:   max(gctune.Fit[int64](4*maxBody), 2*maxBody),
		tally:       tally{counts: map[string]Counts{}, warning: status.Losses{Health: cfg.Health, Condition: batchRefused}},
		endedTokens: newRefusedClients(cfg.Health),
	}
}

// Wants reports whether a request is for the input.
func Wants(r *http.Request) bool { return pathOf(r) == EventsPath || pathOf(r) == OTLPPath }

func pathOf(r *http.Request) string { return strings.TrimSuffix(r.URL.Path, "/") }

// Request is an HTTP request, with the additions of the server.
type Request struct {
	HTTP     *http.Request
	Body     io.Reader // replaces HTTP.Body; it must fail if the client stalls
	From     netip.Addr
	Accepted func() // called once the token is accepted
}

// Answer stores the batch of a request, or refuses it.
func (in *Input) Answer(r Request) Answer {
	var taken summary
	sender, err := in.cfg.Identify(r.HTTP.Context(), tokenOf(r.HTTP))
	if err == nil {
		r.Accepted()
		in.endedTokens.noteSuccess(sender.Name, r.From)
		taken, err = in.take(r, sender)
	} else if ended, ok := errors.AsType[*EndedToken](err); ok {
		in.endedTokens.noteTry(ended, r.From)
	}
	if err != nil {
		refused := refusalOf(err)
		in.countRefusal(sender.Name, r.From, refused)
		return refused.answer(r.HTTP)
	}
	in.countEvents(sender.Name, taken.events)
	return acknowledge(r.HTTP, taken)
}

// tokenOf returns the bearer token, or the password of a shipper that has only basic authentication.
func tokenOf(r *http.Request) string {
	scheme, token, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if strings.EqualFold(scheme, "Bearer") {
		return strings.TrimSpace(token)
	}
	_, password, _ := r.BasicAuth()
	return password
}

// take stores a batch, and counts its events.
func (in *Input) take(r Request, sender Sender) (summary, error) {
	switch {
	case r.HTTP.Method != http.MethodPost:
		return summary{}, refuse(http.StatusMethodNotAllowed, "send logs with POST")
	case in.cfg.Spool == nil:
		return summary{}, errors.New("this node leaves the analysis to wazuh-analysisd, which acknowledges nothing; send to another node")
	}
	body := &buffer{in: in, sender: sender.Name}
	parse, checked, err := readBatch(r, sender, body)
	if err != nil || checked.events == 0 {
		body.release()
		return summary{}, err
	}
	return checked, in.store(r.HTTP.Context(), sender, parse, checked.bytes, body.release)
}

// readBatch reads a request's batch into body, and checks it.
func readBatch(r Request, sender Sender, body *buffer) (batch, summary, error) {
	if err := body.read(r); err != nil {
		return nil, summary{}, err
	}
	parse, err := batchOf(r.HTTP, body.data)
	if err != nil {
		return nil, summary{}, err
	}
	checked, err := parse.check(sender)
	return parse, checked, err
}

// batch passes the events of a body to a writer. Each call passes the same events.
type batch func(*writer) error

// check counts the events of a batch. It refuses a batch of which no record can be read.
func (parse batch) check(sender Sender) (summary, error) {
	w := newWriter(sender, func([]byte) error { return nil })
	if err := parse(w); err != nil {
		return summary{}, err
	}
	if w.unreadable > 0 && w.unreadable == w.events {
		return summary{}, refuse(http.StatusBadRequest, "%s; no record can be read, so check the format and the content type", w.cause)
	}
	return w.summary, nil
}

// batchOf chooses the format of a body by the request's path and content type.
func batchOf(r *http.Request, body []byte) (batch, error) {
	isOTLP := pathOf(r) == OTLPPath
	media := mediaType(r)
	switch {
	case isOTLP && isProtobuf(r):
		return otlpBatch(body), nil
	case isOTLP && media == jsonType:
		message, err := otlpFromJSON(body)
		return otlpBatch(message), err
	case isOTLP:
		return nil, refuse(http.StatusUnsupportedMediaType, "OTLP needs the content type %s or %s; send other logs to %s",
			protobufType, jsonType, EventsPath)
	case isProtobuf(r) || strings.HasPrefix(media, "multipart/") || strings.HasSuffix(media, "msgpack"):
		return nil, refuse(http.StatusUnsupportedMediaType, "send lines or JSON as the whole body, or OTLP to %s", OTLPPath)
	}
	return textBatch(media, body)
}

const (
	jsonType     = "application/json"
	protobufType = "application/x-protobuf"
)

func mediaType(r *http.Request) string {
	media, _, _ := strings.Cut(r.Header.Get("Content-Type"), ";")
	return strings.ToLower(strings.TrimSpace(media))
}

func isProtobuf(r *http.Request) bool { return strings.HasSuffix(mediaType(r), "protobuf") }
