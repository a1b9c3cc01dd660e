package chunks

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/logging"
)

// ErrBusy is returned when a peer announces an upload while the Inbox is full.
var ErrBusy = errors.New("too many strings are queued")

// Kind describes how to process one kind of uploaded chunk list.
type Kind struct {
	Name    string // "agent-info" or "agent-groups", for messages
	Task    string // task name in log lines
	Command string // database command that the upload should name; any other logs a warning
	Done    string // command that reports the result
	Failed  string // command that reports a complete failure

	// Store stores the chunks of one upload. It returns an error only if it stored
	// nothing.
	Store func(ctx context.Context, log *slog.Logger, chunks [][]byte) (Result, error)
	// StoreObject, if set, is like Store, but handles an upload whose String.Object is set.
	StoreObject func(ctx context.Context, log *slog.Logger, object []byte) (Result, error)
	// After, if set, runs after the result is sent to the peer and before it is logged.
	After func(ctx context.Context, log *slog.Logger, began time.Time, chunks [][]byte, r Result)
	// Finally, if set, runs after the result is logged.
	Finally func(ctx context.Context, log *slog.Logger, r Result)
}

// Inbox queues the chunk lists uploaded on one session and processes them one at a
// time, in the order in which the peer announced them.
type Inbox struct {
	MaxOpen int // maximum number of uploads queued or in progress

	mu      sync.Mutex
	waiting []job
	open    int   // number of uploads queued or in progress
	bytes   int64 // total size of those uploads
	refused int   // number of uploads rejected with ErrBusy so far
}

type job struct {
	kind Kind
	id   string
	data []byte
	err  error
}

// Open returns the number and total size of the uploads that are queued or in progress.
func (in *Inbox) Open() (strings int, bytes int64) {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.open, in.bytes
}

// Refused returns the number of uploads rejected because the Inbox was full.
func (in *Inbox) Refused() int {
	in.mu.Lock()
	defer in.mu.Unlock()
	return in.refused
}

// Handle returns the handler for the command by which the peer announces a finished
// upload of this kind.
func (in *Inbox) Handle(kind Kind) session.Handler {
	return func(_ context.Context, s *session.Session, payload []byte) (session.Reply, error) {
		j := job{kind: kind, id: string(payload[:min(len(payload), 32)])}
		j.data, j.err = s.TakeString(j.id) // take the data first, so that it is freed even if add rejects it
		first, err := in.add(j)
		if err != nil {
			return session.Reply{}, err
		}
		if first && !s.Go(func(ctx context.Context) { in.work(ctx, s) }) {
			return session.Reply{}, session.ErrClosed
		}
		return session.OK(j.id), nil
	}
}

// add queues a job. first is true if the Inbox was idle, in which case the caller must
// start work.
func (in *Inbox) add(j job) (first bool, err error) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.open >= in.MaxOpen {
		in.refused++
		return false, ErrBusy
	}
	in.waiting = append(in.waiting, j)
	in.bytes += int64(len(j.data))
	in.open++
	return in.open == 1, nil
}

// work processes jobs until the Inbox is empty.
func (in *Inbox) work(ctx context.Context, s *session.Session) {
	for {
		in.mu.Lock()
		j := in.waiting[0]
		in.waiting[0] = job{} // let the garbage collector free the large payload
		in.waiting = in.waiting[1:]
		in.mu.Unlock()
		if ctx.Err() == nil {
			j.run(ctx, s)
		}
		in.mu.Lock()
		in.open--
		in.bytes -= int64(len(j.data))
		more := in.open > 0
		in.mu.Unlock()
		if !more {
			return
		}
	}
}

// run processes one upload and reports the outcome to the peer.
func (j job) run(ctx context.Context, s *session.Session) {
	log := s.Log().With(logging.Task(j.kind.Task))
	log.Info("Starting.")
	began := time.Now()
	chunks, r, report := j.do(ctx, log)
	if ctx.Err() != nil {
		return
	}
	if report != "" {
		sendReport(ctx, s, log, j.kind.Failed, []byte(report))
		return
	}
	if s.PeerHas(session.FeatureAgents) {
		r.String = j.id
	}
	sendReport(ctx, s, log, j.kind.Done, r.JSON())
	if j.kind.After != nil {
		j.kind.After(ctx, log, began, chunks, r)
	}
	if line, bad := r.Line(time.Since(began)); bad {
		log.Error(line)
	} else {
		log.Info(line)
	}
	if j.kind.Finally != nil && ctx.Err() == nil {
		j.kind.Finally(ctx, log, r)
	}
}

// do decodes the upload and stores its chunks. If nothing could be stored, report is
// the error text for the peer, in Wazuh's wording.
func (j job) do(ctx context.Context, log *slog.Logger) (chunks [][]byte, r Result, report string) {
	fail := func(code errcode.Code, format string, args ...any) string {
		report := fmt.Sprintf(format, args...)
		log.Error(logging.Quote(errcode.New(code, report).Error()))
		return report
	}
	if j.err != nil {
		return nil, r, fail(errcode.StringAbsent, "error while trying to access string under task_id b'%s'.", logging.Quote(j.id))
	}
	str, err := Decode(j.data)
	if err == nil && str.Object != nil && j.kind.StoreObject == nil {
		err = errors.New("'chunks' is not a list")
	}
	if err != nil {
		return nil, r, fail(errcode.NotJSON, "error while trying to load JSON: %v", err)
	}
	if str.Command != j.kind.Command {
		log.Warn("The peer sent an unexpected database command; using ours instead.", "theirs", logging.Cut(str.Command))
	}
	if str.Object != nil {
		r, err = j.kind.StoreObject(ctx, log, str.Object)
	} else {
		r, err = j.kind.Store(ctx, log, str.Chunks)
	}
	if err != nil {
		return nil, r, fail(errcode.Chunks, "error processing %s chunks in process pool: %v", j.kind.Name, err)
	}
	return str.Chunks, r, ""
}

func sendReport(ctx context.Context, s *session.Session, log *slog.Logger, command string, payload []byte) {
	if _, err := s.Request(ctx, command, payload); err != nil && ctx.Err() == nil && !errors.Is(err, session.ErrClosed) {
		log.Debug("The peer didn't accept our result", "command", command, "error", logging.Cut(err.Error()))
	}
}

// Store calls put for each chunk until ctx ends; the remaining chunks count as not
// stored. Errors of single chunks are collected in the Result. Store returns an error
// only if the database is unreachable for the first chunk.
func Store(ctx context.Context, log *slog.Logger, what string, chunks [][]byte, put func(ctx context.Context, chunk []byte) error) (Result, error) {
	began := time.Now()
	var r Result
	for i, chunk := range chunks {
		err := ctx.Err()
		if err == nil {
			err = put(ctx, chunk)
		}
		switch {
		case err == nil:
			r.Chunks++
			continue
		case ctx.Err() != nil:
			if errors.Is(ctx.Err(), context.DeadlineExceeded) {
				log.Error("Timeout while processing " + what + " chunks.")
			}
			r.Took = time.Since(began)
			return r, nil
		case i == 0 && errcode.Has(err, errcode.DatabaseUnreachable):
			return r, err
		}
		text := errorText(err)
		log.Error(fmt.Sprintf("Wazuh-db response for chunk %d/%d was not \"ok\": %s", i+1, len(chunks), logging.Quote(text)))
		r.addError(text)
	}
	r.Took = time.Since(began)
	log.Debug(fmt.Sprintf("%d/%d chunks updated in wazuh-db in %.3fs.", r.Chunks, len(chunks), r.Took.Seconds()))
	return r, nil
}

// errorText returns the message that reports a chunk's error to the peer. Database
// errors get an error number, but malformed chunks don't.
func errorText(err error) string {
	var syntax *jsontext.SyntaxError
	if errors.As(err, &syntax) || errors.Is(err, errNoData) {
		return err.Error()
	}
	if numbered, ok := errors.AsType[*errcode.Error](err); ok {
		return numbered.Error()
	}
	return errcode.New(errcode.DatabaseRefused, err.Error()).Error()
}
