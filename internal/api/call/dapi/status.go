package dapi

import (
	"cmp"
	"context"
	"encoding/json"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"time"

	"testudo/internal/installation/errcode"
	"testudo/internal/platform/logging"
)

// Record describes a request that a node answered or relayed. It holds neither the
// arguments nor the answer.
type Record struct {
	ID       string // the ID that the sender gave the request
	Function string // empty if the request was relayed undecoded
	From     string // the node that sent the request; this node for local programs
	Began    time.Time
	Took     time.Duration
	Code     int  // error number, or 0
	Bytes    int  // size of the answer
	Gone     bool // the sender cancelled the request before the answer was ready
	Hops     []Hop
}

// Hop describes one node's part in a request.
type Hop struct {
	Node string
	ID   string // ID of the request on that node; empty for this node
	Took time.Duration
	Code int
}

type recordJSON struct {
	ID       string    `json:"id"`
	Function string    `json:"function,omitempty"`
	From     string    `json:"from"`
	Began    time.Time `json:"began"`
	Seconds  float64   `json:"seconds"`
	Code     int       `json:"error,omitempty"`
	Bytes    int       `json:"bytes"`
	Gone     bool      `json:"asker_gone,omitempty"`
	Hops     []Hop     `json:"nodes,omitempty"`
}

// MarshalJSON encodes the record for /status.
func (r Record) MarshalJSON() ([]byte, error) {
	return json.Marshal(recordJSON{r.ID, r.Function, r.From, r.Began, r.Took.Seconds(), r.Code, r.Bytes, r.Gone, r.Hops})
}

// UnmarshalJSON is the inverse of MarshalJSON.
func (r *Record) UnmarshalJSON(data []byte) error {
	var in recordJSON
	if err := json.Unmarshal(data, &in); err != nil {
		return err
	}
	*r = Record{in.ID, in.Function, in.From, in.Began, seconds(in.Seconds), in.Code, in.Bytes, in.Gone, in.Hops}
	return nil
}

type hopJSON struct {
	Node    string  `json:"node"`
	ID      string  `json:"id,omitempty"`
	Seconds float64 `json:"seconds"`
	Code    int     `json:"error,omitempty"`
}

// MarshalJSON encodes the hop for /status.
func (h Hop) MarshalJSON() ([]byte, error) {
	return json.Marshal(hopJSON{h.Node, h.ID, h.Took.Seconds(), h.Code})
}

// UnmarshalJSON is the inverse of MarshalJSON.
func (h *Hop) UnmarshalJSON(data []byte) error {
	var in hopJSON
	if err := json.Unmarshal(data, &in); err != nil {
		return err
	}
	*h = Hop{in.Node, in.ID, seconds(in.Seconds), in.Code}
	return nil
}

func seconds(s float64) time.Duration { return time.Duration(s * float64(time.Second)) }

// maxRecords is the maximum number of request records that a node keeps.
const maxRecords = 64

// ring is a ring buffer of the latest records.
type ring struct {
	mu   sync.Mutex
	list []*Record
	next int
}

func (r *ring) add(rec *Record) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.list) < maxRecords {
		r.list = append(r.list, rec)
		return
	}
	r.list[r.next] = rec
	r.next = (r.next + 1) % maxRecords
}

// last returns copies of the records, newest first.
func (r *ring) last() []Record {
	r.mu.Lock()
	defer r.mu.Unlock()
	list := make([]Record, 0, len(r.list))
	for i := range r.list {
		rec := *r.list[(r.next+i)%len(r.list)]
		rec.Hops = slices.Clone(rec.Hops)
		list = append(list, rec)
	}
	slices.Reverse(list)
	return list
}

// Status holds the current load and the latest requests of a Master or Worker.
type Status struct {
	Running     int      `json:"running"`      // running functions
	Waiting     int      `json:"waiting"`      // requests that are waiting for their turn to run
	Open        int      `json:"open"`         // all unfinished requests, including those that wait for other nodes
	AnswerBytes int64    `json:"answer_bytes"` // total size of the answers in memory
	Last        []Record `json:"last"`         // newest first
}

// Status returns the current load and the latest requests.
func (e *engine) Status() Status {
	s := Status{Last: e.recent.last()}
	s.Running, s.Waiting = e.slots.Load()
	s.Open, s.AnswerBytes = e.gate.Total().Requests, e.answers.Total().Bytes
	return s
}

// ownModules is the module prefix of the functions that only Testudo has. Nodes call these
// functions several times a second, so they are logged at the debug level.
const ownModules = "testudo."

// recordReceived logs a request and starts its record.
func (e *engine) recordReceived(id, asker string, r *Request) *Record {
	from := logging.Quote(id)
	if asker != local {
		from = logging.Quote(asker) + " (" + from + ")"
	}
	level := slog.LevelInfo
	if strings.HasPrefix(r.Function.Module, ownModules) {
		level = slog.LevelDebug
	}
	e.cfg.Log.Log(context.Background(), level, "Receiving request: "+logging.Quote(r.Function.Name)+" from "+from)
	return &Record{ID: id, From: cmp.Or(asker, e.cfg.Node), Function: r.Function.Key(), Began: time.Now()}
}

// recordAnswered completes the record of a request that this node answered.
func (e *engine) recordAnswered(ctx context.Context, j *job, answer reply) {
	r := j.record
	r.Took, r.Bytes = time.Since(r.Began), answer.size()
	r.Gone = ctx.Err() != nil && !errcode.Has(context.Cause(ctx), errcode.APITimeout)
	label := "other" // a peer's arbitrary function names must not become metric labels
	if e.registry.find(j.Function) != nil {
		label = r.Function
	}
	e.publish(r, label, answer.outcome.Err)
	if !e.cfg.Log.Enabled(ctx, slog.LevelDebug) {
		return
	}
	for _, hop := range r.Hops {
		e.cfg.Log.Debug("Answer of a node", "node", logging.Cut(hop.Node), "id", logging.Cut(r.ID), "there", hop.ID,
			"took", hop.Took, "code", hop.Code)
	}
	e.cfg.Log.Debug("Answered request", "function", logging.Cut(r.Function), "id", logging.Cut(r.ID),
		"took", r.Took, "bytes", r.Bytes, "code", r.Code)
}

// recordRelayed completes the record of a request that this node passed on.
func (e *engine) recordRelayed(r *Record, answer reply, err error) {
	r.Took, r.Bytes = time.Since(r.Began), answer.raw.Len()
	r.Hops[0].Took = r.Took
	var failure *errcode.Error
	if err != nil {
		failure = errcode.From(err)
	}
	e.publish(r, "relayed", failure)
}

// publish adds a finished request to Status.Last and to the metrics.
func (e *engine) publish(r *Record, label string, failure *errcode.Error) {
	outcome := "ok"
	if failure != nil {
		r.Code, outcome = int(failure.Code), "error"
		if failure.Code == errcode.Busy {
			outcome = "busy"
		}
	}
	e.recent.add(r)
	recordRequest(e.cfg.Metrics, label, outcome, r.Took)
}
