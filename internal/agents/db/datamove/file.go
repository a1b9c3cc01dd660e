package datamove

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"maps"
	"slices"
	"time"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/statefile"
)

// This file loads and saves the records (docs/internals/formats.md#agents-stays).

const (
	savePause    = 2 * time.Second // it also exceeds the time to commit a report
	rewritePause = 5 * time.Minute
	// maxAppendedBytes is how much the file may grow before it is rewritten early.
	maxAppendedBytes = 16 << 20
)

// saved is a line of the file. The first line has all records, and each further line the changed ones.
type saved struct {
	Version  int             `json:"version"`
	Agents   map[int]*record `json:"agents"` // nil for a removed agent
	Policies []string        `json:"policies,omitempty"`
	// Since is the last keep-alive from before the node recorded stays, as a Unix time. The agents
	// of that period have records only if they have data.
	Since int64 `json:"since,omitempty"`
}

var file = statefile.File[saved]{Name: layout.AgentStays, Mode: 0o640, Version: 1, Newline: true}

// journal describes the file's content. Only Keeper.save uses it.
type journal struct {
	rewritten time.Time         // zero if the file may end with a partial line
	appended  int               // bytes since then
	ongoing   map[agent.ID]bool // the agents that are saved as stale because they were connected
	policies  []string
}

// Open loads the stays. Without a readable file, each agent's data is stale from its next
// connection. The caller must call Close after the listener has stopped.
func Open(c Config) *Keeper {
	c.Log = logging.OrDiscard(c.Log)
	if c.Moved == nil {
		c.Moved = func(agent.ID) {}
	}
	k := &Keeper{
		c:          c,
		arrived:    make(chan struct{}, 1),
		queued:     make(chan struct{}, 1),
		surveys:    make(chan *recovery, 10*agentsAtOnce),
		records:    map[agent.ID]*record{},
		recoveries: map[agent.ID]*recovery{},
		changed:    map[agent.ID]bool{},
		journal:    journal{ongoing: map[agent.ID]bool{}},
	}

	text, err := c.Home.ReadFile(file.Name)
	if err == nil {
		err = k.load(text)
	}
	if err == nil {
		return k
	}

	if !errors.Is(err, fs.ErrNotExist) {
		c.Log.Warn("Can't read the record of agents' stays; the node checks each agent's data when it connects.",
			slog.Any("error", err))
	}
	clear(k.records)
	for id, keepalive := range c.Earlier {
		k.since = max(k.since, keepalive)
		if c.Databases.Exists(id) {
			k.records[id] = &record{Heard: time.Unix(keepalive, 0).UnixMilli()}
		}
	}
	return k
}

// load applies the file's lines. It ignores a partial last line, which a crash or a backup may leave.
func (k *Keeper) load(text []byte) error {
	if end := bytes.LastIndexByte(text, '\n'); end >= 0 {
		text = text[:end]
	}
	for line := range bytes.SplitSeq(text, []byte("\n")) {
		s, err := statefile.Decode(file, line)
		if err != nil {
			return err
		}
		for id, r := range s.Agents {
			k.records[agent.ID(id)] = r
		}
		k.policies = s.Policies
		k.since = s.Since
	}
	maps.DeleteFunc(k.records, func(_ agent.ID, r *record) bool { return r == nil })
	return nil
}

// Close saves the final state of all stays.
func (k *Keeper) Close() { k.save(true) }

func (k *Keeper) keepSaved(ctx context.Context) {
	for pause := savePause; lifecycle.WaitTick(ctx, pause); {
		began := time.Now()
		k.save(false)
		forLargeFleet := time.Duration(len(k.journal.ongoing)) * time.Millisecond // each save looks at all of them
		pause = min(max(savePause, 100*time.Since(began), forLargeFleet), 5*savePause)
	}
}

// save appends the changed records to the file, or rewrites the file if that is due.
func (k *Keeper) save(isFinal bool) {
	j := &k.journal
	isRewrite := isFinal || time.Since(j.rewritten) > rewritePause || j.appended > maxAppendedBytes

	k.mu.Lock()
	ids := slices.Collect(maps.Keys(k.changed))
	if isRewrite {
		ids = slices.Collect(maps.Keys(k.records))
	}
	s := saved{Version: file.Version, Agents: map[int]*record{}, Policies: slices.Clone(k.policies), Since: k.since}
	k.changed = map[agent.ID]bool{}
	k.mu.Unlock()

	for id := range j.ongoing {
		if !k.c.Agents.Line(id).isOngoing() {
			ids = append(ids, id)
		}
	}
	if !isRewrite && len(ids) == 0 && slices.Equal(s.Policies, j.policies) {
		return
	}

	for _, id := range ids {
		s.Agents[int(id)] = k.recordToSave(id, isFinal)
	}
	j.policies = s.Policies
	var err error
	if isRewrite {
		j.rewritten = time.Now()
		j.appended = 0
		err = statefile.Save(k.c.Home, file, s)
	} else {
		err = k.appendLine(s)
	}
	if err != nil {
		j.rewritten = time.Time{}
		const message = "Can't save the record of agents' stays; after a restart, the node checks each agent's data again."
		k.saveFailures.Fail(k.c.Log, slog.LevelWarn, message, slog.Any("error", err))
	}
}

// isOngoing reports whether a crash could lose reports of the agent.
func (l Line) isOngoing() bool { return l.Connected || time.Since(l.Heard) < savePause }

// recordToSave returns the agent's record, or nil if the agent has been removed. A record that isn't final
// is read only after a crash or a restore. Reports may be lost then, so an ongoing stay is saved as
// stale.
func (k *Keeper) recordToSave(id agent.ID, isFinal bool) *record {
	if !k.c.Registered(id) {
		k.Forget(id)
	}
	delete(k.journal.ongoing, id)
	r, line, found := k.current(id)
	if !found {
		return nil
	}
	if !isFinal && line.isOngoing() {
		r.markStale(agenttable.AllParts)
		k.journal.ongoing[id] = true
	}
	return &r
}

func (k *Keeper) appendLine(s saved) error {
	line, err := statefile.Encode(file, s)
	if err != nil {
		return err
	}
	k.journal.appended += len(line)
	return statefile.Append(k.c.Home, file, line)
}
