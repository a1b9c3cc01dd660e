package agentlabels

import (
	"context"
	"log/slog"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/installation/agent"
)

// LabelOptions configures a LabelCache.
type LabelOptions struct {
	Own        []alert.Label // <labels> in ossec.conf, which apply to agent 000
	MaxAge     time.Duration // analysisd.label_cache_maxage
	ShowHidden bool          // analysisd.show_hidden_labels
	Groups     bool          // add the agent's groups, by which the indexer and destinations select
	Log        *slog.Logger  // nil disables logging

	// Epoch returns a number that changes whenever an agent's labels or groups do. While it stays
	// the same, cached labels outlive MaxAge. It is nil if the database can't tell.
	Epoch func(agent.ID) uint32
	// LastGroups returns the groups of a removed agent, whose events may still wait in the spool.
	// It may be nil.
	LastGroups func(agent.ID, agent.NameHash) (groups []string, isRemoved bool)
}

const (
	// maxAgents is the maximum number of agents in the cache. When it is exceeded, the
	// whole cache is cleared.
	maxAgents = 1 << 17
	// maxID is the maximum length of an agent id.
	maxID = 10
	// queryTime is how long an alert waits for the database.
	queryTime = 2 * time.Second
	// retryTime is how long the cache stops querying the database after an error.
	// timeoutRetryTime applies after a timeout, and is longer because a timeout stalls
	// the analysis.
	retryTime        = time.Second
	timeoutRetryTime = 30 * time.Second
)

// LabelCache holds the labels of agents. It is safe for concurrent use.
type LabelCache struct {
	db  Database
	o   LabelOptions
	own *alert.Labels

	agents sync.Map // agent id to *cachedLabels
	count  atomic.Int64

	retryAt atomic.Int64 // when to query again after an error (event time, Unix ns); 0 if no error
}

type cachedLabels struct {
	labels *alert.Labels
	read   time.Time
	epoch  uint32 // from before the labels were read
	isNew  bool   // the agent had no labels, because its first keep-alive wasn't stored yet
}

// NewLabelCache returns an empty cache. Without a database only agent 000 has labels.
func NewLabelCache(db Database, o LabelOptions) *LabelCache {
	if o.Log == nil {
		o.Log = slog.New(slog.DiscardHandler)
	}
	return &LabelCache{db: db, o: o, own: alert.NewLabels(o.Own, o.ShowHidden)}
}

// Labels returns the labels of an agent, or nil if it has none. now is the event's
// arrival time. Labels older than LabelOptions.MaxAge are read again if they may have changed;
// if that fails, the old ones are returned. A new agent's labels, and any groups, are read as soon
// as they change.
func (c *LabelCache) Labels(agentID string, now time.Time) *alert.Labels {
	if agentID == "000" {
		return c.own
	}
	if c.db == nil || len(agentID) > maxID {
		return nil
	}
	id, err := strconv.ParseUint(agentID, 10, 31)
	if err != nil {
		return nil // not a valid id; local programs can send anything
	}
	var epoch uint32
	if c.o.Epoch != nil {
		epoch = c.o.Epoch(agent.ID(id))
	}
	found, known := c.agents.Load(agentID)
	var old *cachedLabels
	if known {
		old = found.(*cachedLabels)
		if c.isFresh(old, epoch, now) {
			return old.labels
		}
	} else {
		old = &cachedLabels{}
	}
	// After a database error, return the cached labels until retryAt. If retryAt is
	// implausibly far away, the clock was set back, so query anyway.
	if left := time.Duration(c.retryAt.Load() - now.UnixNano()); left > 0 && left <= 2*timeoutRetryTime {
		return old.labels
	}
	ctx, cancel := context.WithTimeout(context.Background(), queryTime)
	defer cancel()
	labels, isNew, err := c.read(ctx, id)
	if err != nil {
		pause := retryTime
		if ctx.Err() != nil {
			pause = timeoutRetryTime
		}
		if c.retryAt.Swap(now.Add(pause).UnixNano()) == 0 {
			c.o.Log.Error("Can't read the labels of agents; alerts show old ones or none.", "err", err)
		}
		return old.labels
	}
	if c.retryAt.Swap(0) != 0 {
		c.o.Log.Info("The labels of agents can be read again.")
	}
	if !known && c.count.Add(1) > maxAgents {
		c.agents.Clear()
		c.count.Store(1)
	}
	// Clone the id so that the cache doesn't retain the whole event.
	c.agents.Store(strings.Clone(agentID), &cachedLabels{labels: labels, read: now, epoch: epoch, isNew: isNew})
	return labels
}

// isFresh reports whether cached labels may still be used. epoch is the agent's present one.
func (c *LabelCache) isFresh(cached *cachedLabels, epoch uint32, now time.Time) bool {
	if c.o.Epoch != nil {
		if epoch == cached.epoch {
			return true
		}
		if cached.isNew || c.o.Groups { // these changes must show at once
			return false
		}
	}
	return now.Sub(cached.read).Abs() <= c.o.MaxAge
}

func (c *LabelCache) read(ctx context.Context, id uint64) (_ *alert.Labels, isNew bool, _ error) {
	rows, _, err := Rows[struct{ Key, Value string }](ctx, c.db, "global get-labels "+strconv.FormatUint(id, 10))
	if err != nil {
		return nil, false, err
	}
	var labels []alert.Label
	for _, row := range rows {
		if label, ok := parseLabelKey(row.Key); ok {
			label.Value = row.Value
			labels = append(labels, label)
		}
	}
	rendered := alert.NewLabels(labels, c.o.ShowHidden)
	if c.o.Groups {
		groups, err := Groups(ctx, c.db, agent.ID(id))
		if err != nil {
			return nil, false, err
		}
		if len(groups) == 0 && c.o.LastGroups != nil {
			groups, _ = c.o.LastGroups(agent.ID(id), 0)
		}
		rendered.AddGroups(groups)
	}
	return rendered, len(rows) == 0, nil
}

// parseLabelKey parses a label key as agents send it: in double quotes, preceded by ! for a
// hidden label or # for an internal one. It rejects keys without quotes.
func parseLabelKey(text string) (label alert.Label, ok bool) {
	text, label.Hidden = strings.CutPrefix(text, "!")
	if !label.Hidden {
		text, label.Internal = strings.CutPrefix(text, "#")
	}
	if text, ok = strings.CutPrefix(text, `"`); !ok {
		return label, false
	}
	label.Key, _, ok = strings.Cut(text, `"`)
	return label, ok
}
