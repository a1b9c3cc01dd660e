package findmaster

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
	"unicode"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/wakeup"
)

const (
	resendTime       = 5 * time.Second // delay before resending a request that the peer didn't confirm
	introductionTime = 5 * time.Second // how long a new worker may take to announce its features
)

// Announcer is the master's end of the exchange. It is safe for concurrent use.
type Announcer struct {
	mu      sync.Mutex
	list    []Master
	version int // counts the changes of list; 0 before the first Set
	changed wakeup.Broadcast
	workers map[string]*session.Session // by name
	asked   wakeup.Broadcast            // a worker has asked for the list
	lossy   map[*session.Session]uint64 // the Loss.Term that a worker has reported
}

// NewAnnouncer returns the master's end of the exchange. It sends nothing before the first Set.
func NewAnnouncer() *Announcer {
	return &Announcer{workers: make(map[string]*session.Session), lossy: make(map[*session.Session]uint64)}
}

// Set replaces the list, and sends it to the workers if it has changed. An empty list says
// that the cluster has one fixed master, and makes the workers delete their saved lists.
func (a *Announcer) Set(list []Master) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.version == 0 || !slices.Equal(list, a.list) {
		a.list = slices.Clone(list)
		a.version++
		a.changed.Notify()
	}
}

// Offer implements member.Exchange.
func (a *Announcer) Offer(s *session.Session, mux *session.Mux) func(context.Context) {
	asked := make(chan uint64, 1)
	mux.Offer(feature)
	mux.HandleControl(commandFollow, func(_ context.Context, _ *session.Session, payload []byte) (session.Reply, error) {
		lossyTerm, _ := strconv.ParseUint(string(payload), 10, 64) // 0 without a loss
		select {
		case asked <- lossyTerm:
		default:
		}
		return session.OK("Thanks"), nil
	})
	return func(ctx context.Context) {
		name := s.Worker().Name
		a.mu.Lock()
		a.workers[name] = s
		a.mu.Unlock()
		select {
		case lossyTerm := <-asked:
			a.mu.Lock()
			a.lossy[s] = lossyTerm
			a.asked.Notify()
			a.mu.Unlock()
			a.announce(ctx, s)
		case <-ctx.Done():
		}
		a.mu.Lock()
		defer a.mu.Unlock()
		delete(a.lossy, s)
		if a.workers[name] == s {
			delete(a.workers, name)
		}
	}
}

// announce sends the list of masters to a worker, and sends it again after each change,
// until ctx ends.
func (a *Announcer) announce(ctx context.Context, s *session.Session) {
	var failures logging.Recurring
	confirmed := 0
	for ctx.Err() == nil {
		a.mu.Lock()
		list, version, changed := a.list, a.version, a.changed.Next()
		a.mu.Unlock()
		if version == confirmed {
			wakeup.Wait(ctx, changed)
			continue
		}
		_, err := s.Request(ctx, commandList, message{Masters: list}.encode())
		switch {
		case err == nil:
			confirmed = version
		case ctx.Err() != nil, errors.Is(err, session.ErrClosed):
			return
		default:
			failures.Fail(s.Log(), slog.LevelWarn, "Can't send the list of masters; the worker may not find the next master",
				slog.String("error", logging.Cut(err.Error())))
			lifecycle.Sleep(ctx, resendTime)
		}
	}
}

// Invite asks a connected worker to become a master-eligible node with the given address.
// If the worker's WorkerConfig.Invited fails, Invite returns the text of that error. The
// errors don't name the worker; the caller should add the name.
func (a *Announcer) Invite(ctx context.Context, worker, address string) error {
	s, list, err := a.invitee(ctx, worker)
	if err != nil {
		return err
	}
	refusal, err := s.Request(ctx, commandInvite, message{Masters: list, Address: address}.encode())
	switch {
	case err != nil:
		return fmt.Errorf("send the invitation: %w", err)
	case len(refusal) > 0:
		return errors.New(printable(refusal))
	}
	return nil
}

// CheckWorker checks, without sending an invitation, that the worker is connected and
// understands invitations.
func (a *Announcer) CheckWorker(ctx context.Context, worker string) error {
	_, _, err := a.invitee(ctx, worker)
	return err
}

// invitee returns the session of a worker that understands invitations, and the list of
// master-eligible nodes.
func (a *Announcer) invitee(ctx context.Context, worker string) (*session.Session, []Master, error) {
	s, list := a.awaitWorker(ctx, worker)
	switch {
	case ctx.Err() != nil:
		return nil, nil, ctx.Err()
	case s == nil:
		return nil, nil, errors.New("it isn't connected; start it, or check its name with 'testudo ctl nodes'")
	case !s.PeerHas(feature):
		return nil, nil, errors.New("it runs Wazuh; move it to Testudo first")
	}
	return s, list, nil
}

// awaitWorker returns a worker's session, or nil, and the list of master-eligible nodes. A
// worker counts as connected a moment before it announces its features, so awaitWorker
// waits up to introductionTime for them.
func (a *Announcer) awaitWorker(ctx context.Context, name string) (*session.Session, []Master) {
	ctx, cancel := context.WithTimeout(ctx, introductionTime)
	defer cancel()
	for {
		a.mu.Lock()
		s, list, asked := a.workers[name], a.list, a.asked.Next()
		a.mu.Unlock()
		if s != nil && s.PeerIsTestudo() || ctx.Err() != nil {
			return s, list
		}
		wakeup.Wait(ctx, asked)
	}
}

// printable truncates text from a worker to 2000 bytes, and replaces its control characters
// with spaces.
func printable(text []byte) string {
	const limit = 2000
	return strings.Map(func(r rune) rune {
		if unicode.IsControl(r) {
			return ' '
		}
		return r
	}, string(text[:min(len(text), limit)]))
}
