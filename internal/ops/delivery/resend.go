package delivery

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"testudo/internal/agents/db/agentreader"
	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/notify/forward"
	"testudo/internal/analysis/notify/indexer"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/node"
	"testudo/internal/platform/opensearch"
)

// ResendOptions select the records that [Sender.Resend] sends.
type ResendOptions struct {
	Destination  string // a name, or words of it; "" means the indexer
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
	OK          bool              `json:"ok"`
	Destination string            `json:"destination"`
	Added       uint64            `json:"added"`
	Known       uint64            `json:"known"` // the indexer had these already
	Failed      uint64            `json:"failed"`
	Unreadable  uint64            `json:"unreadable"`
	Fallbacks   map[string]uint64 `json:"fallbacks,omitempty"`
	Notes       []string          `json:"notes,omitempty"` // on records of the period that the node's files lack
}

// IsIndexer reports whether the records went to the indexer.
func (r *ResendReport) IsIndexer() bool {
	return r.Destination == indexer.AlertsName || r.Destination == indexer.ArchivesName
}

// Resend sends the node's stored records of a period to one destination.
func (s *Sender) Resend(ctx context.Context, o ResendOptions) (*ResendReport, error) {
	o.Archives = o.Archives || o.Destination == indexer.ArchivesName || o.Destination == "archives"
	noun := o.Noun()
	index := indexer.Options{Settings: &s.cfg.Indexer, Node: s.cfg.Cluster.NodeName, Log: o.Log}
	d, err := s.findDestination(o, index)
	if err != nil {
		return nil, err
	}
	if d.Mirror != nil {
		return nil, errors.New("the node uploads all its files to the bucket by itself. " +
			"If the bucket has lost objects, stop the node, delete " + layout.BucketStates + " and start it")
	}
	if d.Bulk != nil && !o.Force {
		sign, err := indexer.FindCopies(ctx, index, noun, o.Since, o.Until)
		if err != nil {
			return nil, fmt.Errorf("can't use the indexer as user %s: %w. %s", s.user, err, opensearch.Remedy(err))
		}
		if sign != "" {
			return nil, fmt.Errorf("nothing was sent, because %s could be added twice: %s. To send them anyway, add --force",
				noun, sign)
		}
	}

	options := forward.Options{Home: s.home, Log: o.Log}
	if d.AgentGroups != nil {
		options.Groups = s.presentGroups(ctx, o.Log)
	}
	got, err := forward.Resend(ctx, options, *d, o.Since, o.Until)
	keptSince := s.keptSince(o)
	isFlawless := got.Delivered > 0 && got.Failed+got.Unreadable == 0
	if stop, ok := errors.AsType[*forward.StoppedError](err); ok {
		if isFlawless {
			s.tellNode(ctx, forward.Receipt{Destination: d.Name, Since: keptSince, Until: stop.Oldest, MayStillFail: true})
		}
		givenUp := ""
		if n := got.Failed + got.Unreadable; n > 0 {
			givenUp = fmt.Sprintf(", and %d refused or unreadable", n)
		}
		return nil, fmt.Errorf("stopped after %d alerts to %s%s: %w. "+
			"To send the rest, and perhaps some twice, repeat the command with --since %s",
			got.Delivered, d.Name, givenUp, err, stop.Oldest.UTC().Format(time.RFC3339Nano))
	}
	if ctx.Err() != nil {
		return nil, fmt.Errorf("stopped after %d %s; repeat the command to send the rest", got.Delivered, noun)
	}
	if err != nil {
		return nil, fmt.Errorf("send the %s as user %s: %w. %s", noun, s.user, err, forward.Remedy(err))
	}
	if isFlawless {
		s.tellNode(ctx, forward.Receipt{Destination: d.Name, Since: keptSince, Until: o.Until})
	}
	return &ResendReport{
		OK:          got.Failed+got.Unreadable == 0,
		Destination: d.Name,
		Added:       got.Delivered - got.Known,
		Known:       got.Known,
		Failed:      got.Failed,
		Unreadable:  got.Unreadable,
		Fallbacks:   got.Fallbacks,
		Notes:       s.notesOn(o, keptSince),
	}, nil
}

// presentGroups returns the groups that agents have in the node's database, for the alerts that name none.
func (s *Sender) presentGroups(ctx context.Context, log *slog.Logger) forward.GroupFinder {
	agents := map[string]agentreader.Agent{}
	reader, err := agentreader.Open(ctx, s.cfg.Home)
	if err == nil {
		defer reader.Close()
		_, err = reader.List(ctx, agentreader.Filter{}, func(a agentreader.Agent) error {
			agents[a.ID] = a
			return nil
		})
	}
	if err != nil {
		log.Warn("Can't read the groups of agents; alerts that don't name them count as failed.", "error", err)
	}
	return func(_ context.Context, id agent.ID, name string) []string {
		holder := agents[id.String()]
		if holder.Name != name { // another agent has the id by now
			return nil
		}
		return holder.Groups
	}
}

// keptSince returns o.Since, or a later time if retention has deleted the records before it.
func (s *Sender) keptSince(o ResendOptions) time.Time {
	pruned := alertindex.Dir{Home: s.cfg.Home, Archives: o.Archives}.Pruned()
	if o.Since.Before(pruned.Until) {
		return pruned.Until
	}
	return o.Since
}

// notesOn returns sentences about the records of a period that Resend can't read.
func (s *Sender) notesOn(o ResendOptions, keptSince time.Time) (notes []string) {
	if o.Since.Before(keptSince) {
		until := keptSince.UTC().Format(time.RFC3339)
		notes = append(notes, fmt.Sprintf("This node has deleted %s from before %s, so those weren't sent.", o.Noun(), until))
	}
	if s.cfg.Bucket.IsUsed() {
		notes = append(notes, "Only this node's files were read, not the bucket.")
	}
	return append(notes, fmt.Sprintf("This covers only the %s of node %s. In a cluster, send them on each node.",
		o.Noun(), s.cfg.Cluster.NodeName))
}

// findDestination returns the one destination that o names.
func (s *Sender) findDestination(o ResendOptions, index indexer.Options) (*forward.Destination, error) {
	if slices.Contains([]string{"", indexer.AlertsName, indexer.ArchivesName, "archives"}, o.Destination) {
		return findIndexer(o, index)
	}
	if o.Archives {
		return nil, errors.New("only the indexer takes archives; leave out --archives or the destination")
	}
	all, err := node.Destinations(s.cfg, s.home)
	if err != nil {
		return nil, err
	}
	chosen, names := choose(o.Destination, forward.Numbered(all))
	switch {
	case len(chosen) == 1:
		return &chosen[0], nil
	case len(all) == 0:
		return nil, errors.New("the node has no destination of alerts; 'testudo node -t' shows mistakes in their settings")
	case len(chosen) == 0:
		return nil, fmt.Errorf("no destination is named %q; the names are: %s", o.Destination, strings.Join(names, ", "))
	}
	return nil, fmt.Errorf("%q fits %d destinations; give one of these names: %s",
		o.Destination, len(chosen), strings.Join(names, ", "))
}

func findIndexer(o ResendOptions, index indexer.Options) (*forward.Destination, error) {
	name := indexer.AlertsName
	alternative := ", or name another destination"
	if o.Archives {
		name = indexer.ArchivesName
		alternative = ""
	}
	all := indexer.Destinations(index)
	at := slices.IndexFunc(all, func(d forward.Destination) bool { return d.Name == name })
	if at < 0 {
		return nil, fmt.Errorf("the node sends no %s to an indexer; set indexer.%s to true in %s%s",
			o.Noun(), o.Noun(), layout.Settings, alternative)
	}
	return &all[at], nil
}
