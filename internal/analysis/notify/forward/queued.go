package forward

import (
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"testudo/internal/installation/agent"
)

// countTime bounds the reading of a queue, so that a node answers in time.
const countTime = 2 * time.Second

// Queue is the number of alerts that wait for a destination.
type Queue struct {
	Alerts    int  `json:"alerts"`
	IsPartial bool `json:"partial,omitempty"` // the count has stopped early, so there may be more
}

// CountQueue counts the alerts after the saved position of the destination with the given name, which is
// one of Numbered(destinations). It changes nothing, so the node may be running. Of o it needs only Home,
// MaxAge and HasUnusable.
func CountQueue(ctx context.Context, o Options, destinations []Destination, name string) (q Queue, _ error) {
	o.Log = slog.New(slog.DiscardHandler)
	all := inspectors(o, destinations)
	at := slices.IndexFunc(all, func(f *Forwarder) bool { return f.d.Name == name })
	if at < 0 {
		return q, nil
	}
	f := all[at]
	if err := f.load(); isMissing(err) { // a new destination starts after the existing alerts
		return q, nil
	} else if err != nil {
		return q, err
	}
	// An alert that doesn't name its agent's groups may be for the destination.
	f.o.Groups = func(context.Context, agent.ID, string) []string { return f.d.AgentGroups }
	defer f.in.close()
	f.restoreHeld()
	f.resume()

	q.Alerts = f.noise.count()
	if saved := f.state.Queue; saved != nil && saved.isValid() {
		for i := range saved.Messages {
			q.Alerts += saved.Messages[i].Count
		}
		f.in.moveTo(saved.Read)
	}
	ctx, cancel := context.WithTimeout(ctx, countTime)
	defer cancel()
	for !f.atEnd && ctx.Err() == nil {
		if f.next(ctx) != nil {
			q.Alerts++
		}
	}
	if f.state.Skipped.isPending() || f.status.Skipped > 0 {
		q.Alerts++ // the summary
	}
	q.IsPartial = ctx.Err() != nil
	if q.IsPartial {
		return q, nil
	}
	return q, f.readErr
}

// ErrUncountable is returned by CheckUnusedQueue.
var ErrUncountable = errors.New("the destination is off because of a mistake, so its queue can't be counted")

// CheckUnusedQueue returns ErrUncountable if alerts may wait for a destination that is off because of a
// mistake. name is that of an integration, a mail address or a syslog server's host.
func CheckUnusedQueue(o Options, destinations []Destination, name string) error {
	o.Log = slog.New(slog.DiscardHandler)
	orphans, err := newForwarders(o, destinations).findOrphans(o)
	for _, old := range orphans {
		_, own, _ := strings.Cut(old.Destination, " ")
		isMeant := own == name || strings.HasPrefix(own, name+" ") || strings.HasPrefix(own, name+":")
		if isMeant && backlog(filepath.Join(o.Home.Name(), old.source.dir()), old.source, old.position) > 0 {
			return ErrUncountable
		}
	}
	return err
}
