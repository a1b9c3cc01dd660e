package delivery

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/analysis/notify/indexer"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/opensearch"
)

// ResendOptions select the records that [Sender.Resend] sends.
type ResendOptions struct {
	Since, Until time.Time
	Archives     bool // archived events instead of alerts
	Force        bool // even if the indexer could then have them twice
	Log          *slog.Logger
}

// Noun returns "alerts" or "archives".
func (o ResendOptions) Noun() string {
	if o.Archives {
		return "archives"
	}
	return "alerts"
}

// ResendReport counts the records by their outcome.
type ResendReport struct {
	OK         bool              `json:"ok"`
	Added      uint64            `json:"added"`
	Known      uint64            `json:"known"` // the indexer had these already
	Failed     uint64            `json:"failed"`
	Unreadable uint64            `json:"unreadable"`
	Fallbacks  map[string]uint64 `json:"fallbacks,omitempty"`
}

// Resend sends the node's stored records of a period to the indexer.
func (s *Sender) Resend(ctx context.Context, o ResendOptions) (*ResendReport, error) {
	name, noun := indexer.AlertsName, o.Noun()
	if o.Archives {
		name = indexer.ArchivesName
	}
	index := indexer.Options{Settings: &s.cfg.Indexer, Node: s.cfg.Cluster.NodeName, Log: o.Log}
	all := indexer.Destinations(index)
	at := slices.IndexFunc(all, func(d forward.Destination) bool { return d.Name == name })
	if at < 0 {
		return nil, fmt.Errorf("the node sends no %s to an indexer; set indexer.%s to true in %s", noun, noun, layout.Settings)
	}
	if !o.Force {
		if sign, err := indexer.FindCopies(ctx, index, noun, o.Since, o.Until); err != nil {
			return nil, fmt.Errorf("check the indexer as user %s: %w. %s", s.user, err, opensearch.Remedy(err))
		} else if sign != "" {
			return nil, fmt.Errorf("nothing was sent, because %s could be added twice: %s. To send them anyway, add --force", noun, sign)
		}
	}
	got, err := forward.Resend(ctx, forward.Options{Home: s.home, Log: o.Log}, all[at], o.Since, o.Until)
	if ctx.Err() != nil {
		return nil, fmt.Errorf("stopped after %d %s; repeat the command to send the rest", got.Delivered, noun)
	} else if err != nil {
		return nil, fmt.Errorf("send the %s as user %s: %w. %s", noun, s.user, err, forward.Remedy(err))
	}
	return &ResendReport{
		OK: got.Failed+got.Unreadable == 0, Added: got.Delivered - got.Known, Known: got.Known,
		Failed: got.Failed, Unreadable: got.Unreadable, Fallbacks: got.Fallbacks,
	}, nil
}
