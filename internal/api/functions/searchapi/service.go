package searchapi

import (
	"context"
	"errors"
	"slices"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/platform/lifecycle"
)

const (
	// followEvery is how often a request that waits for new alerts asks the nodes.
	followEvery = 500 * time.Millisecond

	maxWait = 30 // in seconds
)

// Service answers requests. It is safe for concurrent use.
type Service struct {
	cluster *alertsearch.Cluster
	advise  event.Adviser // nil if alerts get no advice

	// A Service that reads only the files of one node has its name, and a gap for any others.
	node    string
	unasked []alertsearch.Gap
}

// New returns a Service that searches a cluster.
func New(cluster *alertsearch.Cluster) *Service { return &Service{cluster: cluster} }

// WithAdvice makes s add the rule's advice to a single alert, and returns s. Call it before Run.
func (s *Service) WithAdvice(advise event.Adviser) *Service {
	s.advise = advise
	return s
}

// Run answers a request. The error is a *Refusal, unless ctx has ended or the node has failed.
func (s *Service) Run(ctx context.Context, who alertsearch.User, r Request) (*Answer, error) {
	q, err := r.query()
	if err != nil {
		return nil, invalid(err)
	}
	var found *alertsearch.Result
	switch {
	case r.Operation == Get:
		return s.get(ctx, who, &r)
	case r.Operation == Follow:
		return s.follow(ctx, who, &r, q)
	case r.Progress:
		found, err = s.cluster.Search(ctx, who, q)
	default:
		found, err = s.cluster.Finish(ctx, who, q, nil)
	}
	if err != nil {
		return nil, err
	}
	return s.withUnasked(r.answer(found)), nil
}

func (s *Service) withUnasked(a *Answer) *Answer {
	a.Gaps, a.Complete = append(a.Gaps, s.unasked...), a.Complete && len(s.unasked) == 0
	return a
}

// follow asks the nodes until they have new alerts, or r.Wait is over.
func (s *Service) follow(ctx context.Context, who alertsearch.User, r *Request, q alertsearch.Query) (*Answer, error) {
	cursor, err := r.openCursor()
	if err != nil {
		return nil, invalid(err)
	}
	var skipped []alertsearch.Gap // a node reports a damaged part only once, when the cursor passes it
	var notes []string
	for end := time.Now().Add(time.Duration(min(r.Wait, maxWait)) * time.Second); ; {
		feed, err := s.cluster.Follow(ctx, who, q, cursor)
		if errors.Is(err, alertsearch.ErrCursor) {
			return nil, invalid(err)
		} else if err != nil {
			return nil, err
		}
		var absent []alertsearch.Gap
		for _, gap := range feed.Gaps {
			if !gap.Partial {
				absent = append(absent, gap)
			} else if !slices.Contains(skipped, gap) {
				skipped = append(skipped, gap)
			}
		}
		notes = append(notes, feed.Notes...)
		cursor = feed.Cursor
		if len(feed.Rows) > 0 || !time.Now().Before(end) {
			a := newAnswer(append(absent, skipped...), notes)
			a.Items = itemsOf(feed.Rows)
			a.Cursor = r.sealCursor(cursor)
			a.More = feed.More
			return s.withUnasked(a), nil
		}
		if !feed.More && !lifecycle.Sleep(ctx, followEvery) {
			return nil, ctx.Err()
		}
	}
}
