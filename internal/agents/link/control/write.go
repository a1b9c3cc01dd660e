package control

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime/debug"
	"slices"
	"strings"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/agents/db/wdb"
	"testudo/internal/agents/link/keepalive"
	"testudo/internal/agents/link/listener"
	"testudo/internal/agents/link/traffic"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/droppedinput"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/sqlitedb"
)

const (
	// writers is the number of concurrent writer goroutines. The store batches their
	// writes into one transaction.
	writers = 32
	// retryDelay is how long a writer waits after a database error.
	retryDelay = time.Second
)

// write applies the changes of queued agents, one agent at a time, until the queue is
// closed and empty or ctx ends.
func (h *Handler) write(ctx context.Context) {
	for ctx.Err() == nil {
		m := h.queue.pop()
		if m == nil {
			return
		}
		for {
			changes, peer := h.take(m)
			if len(changes) == 0 {
				break
			}
			left, err := h.apply(ctx, m, peer, changes)
			if err == nil {
				h.outage.Recovered(h.log, "Agent states can be written to the database again")
				continue
			}
			h.putBack(m, left)
			if errors.Is(err, errNoRow) {
				h.postpone(m)
				break
			}
			h.reportOutage(err)
			lifecycle.Sleep(ctx, retryDelay)
			if ctx.Err() == nil {
				h.queue.push(m) // retry after the other agents
			}
			break
		}
	}
}

// errNoRow is returned for an agent that isn't in the database yet because it has just
// enrolled, perhaps at another node.
var errNoRow = errors.New("the database doesn't have the agent yet")

// maxMissing is how many times we retry, once per batchInterval, for an agent that has
// no row in the database yet (see errNoRow).
const maxMissing = 60

// apply writes an agent's changes. If the database is unavailable, it returns the
// unwritten changes and the error.
func (h *Handler) apply(ctx context.Context, m *trackedAgent, peer listener.Peer, changes []change) (left []change, err error) {
	defer func() {
		if v := recover(); v != nil { // recover, so that a bug loses only this agent's pending changes
			h.dropped.Note(slog.LevelError, droppedinput.Panic, "agent "+peer.ID, "Panic while writing the state of an agent; the update is lost. Please report this bug.",
				slog.String("agent", m.id.String()), slog.Any("panic", v), slog.String("stack", string(debug.Stack())))
		}
	}()
	if !h.sender.IsCurrent(peer) {
		// The agent's connection has ended, and the agent may have moved to another
		// node. Drop all changes except a shutdown message, so that they don't
		// overwrite the newer state that the other node has written.
		all := len(changes)
		changes = slices.DeleteFunc(changes, func(c change) bool { return c.kind != traffic.Shutdown })
		for range all - len(changes) {
			h.orphaned.Add(1)
			h.dropped.Note(slog.LevelInfo, listener.DropOutdated, "agent "+peer.ID, "Ignored a control message from an agent's previous connection.")
		}
	}
	for i := range changes {
		if c := &changes[i]; c.text != nil {
			if err := h.checkFiles(ctx, m, peer, c); err != nil {
				return changes, err
			}
		}
	}
	for i := range changes {
		c := &changes[i]
		if c.text != nil {
			err = h.writeKeepalive(ctx, m, c)
		} else {
			m.row.hash = 0
			err = h.writeStatus(ctx, m.id, c)
		}
		if err != nil && !isRefusal(err) {
			return changes[i:], err
		}
		if err != nil && !m.row.refused {
			h.dropped.NoteEach(slog.LevelWarn, dropKeepalive, "agent "+peer.ID,
				fmt.Sprintf("Unable to save last keepalive and set connection status as active for agent: %v", m.id), slog.Any("err", err))
		}
		m.row.refused = err != nil
	}
	return nil, nil
}

// isRefusal reports whether err is a constraint violation, for which retrying is
// useless.
func isRefusal(err error) bool {
	text, refused := wdb.Refusal(err)
	return sqlitedb.IsConstraint(err) || refused && strings.Contains(text, "constraint failed")
}

func (h *Handler) writeStatus(ctx context.Context, id agent.ID, c *change) error {
	switch {
	case c.kind == traffic.Shutdown:
		return h.c.Store.UpdateConnectionStatus(ctx, id, string(agent.Disconnected), h.syncStatus(), codeShutdown)
	case c.kind == traffic.Keepalive:
		return h.c.Store.UpdateKeepalive(ctx, id, string(agent.Active), h.syncStatus())
	case c.code != 0:
		return h.c.Store.UpdateStatusCode(ctx, id, c.code, h.syncStatus(), c.version)
	}
	return h.c.Store.UpdateArrival(ctx, id, h.c.Node, h.syncStatus())
}

// checkFiles looks up the agent's groups, assigning a group if it has none. It then
// compares the agent's merged.mg with that of its groups, and starts sending the file
// if they differ. While the database is unavailable, it uses the last known groups.
func (h *Handler) checkFiles(ctx context.Context, m *trackedAgent, peer listener.Peer, c *change) error {
	c.merged = m.row.merged
	if c.hash != m.row.hash {
		c.merged = orEmpty(keepalive.Parse(c.text).MergedSum)
	}
	state, err := h.c.Store.AgentState(ctx, m.id, h.c.Node)
	if err == nil && !state.Known && m.row.missing < maxMissing {
		m.row.missing++
		return errNoRow
	}
	if err == nil {
		m.row.missing = 0
		c.settled = state.UpToDate
		m.row.groups = state.Groups
		if state.Groups == "" && c.merged != "" {
			m.row.groups = h.assign(ctx, m.id, c.merged)
		}
	}
	c.inSync = h.pushIfOutdated(m, peer, c)
	return err
}

// writeKeepalive stores the content of a keep-alive. If the row already has that
// content, it only queues an update of the keep-alive time.
func (h *Handler) writeKeepalive(ctx context.Context, m *trackedAgent, c *change) error {
	if c.hash == m.row.hash && c.settled && c.inSync == m.row.inSync {
		h.seen.add(agentdb.Seen{ID: m.id, At: c.arrived})
		return nil
	}
	m.row.hash = 0
	r := keepalive.Parse(c.text)
	if err := h.c.Store.UpdateData(ctx, h.data(m.id, &r, c.inSync)); err != nil {
		return err
	}
	m.row.hash, m.row.merged, m.row.inSync = c.hash, c.merged, c.inSync
	return nil
}

func (h *Handler) assign(ctx context.Context, id agent.ID, merged string) string {
	groups, err := h.c.Groups.Assign(ctx, id, merged)
	if err != nil {
		h.ungrouped.Fail(h.log, slog.LevelError, "Error getting group for agent; it gets no shared files until its next keep-alive",
			slog.String("agent", id.String()), slog.Any("err", err))
		return ""
	}
	return groups
}

// pushIfOutdated reports whether the agent's merged.mg is up to date, and starts
// sending the current file if it isn't. Each keep-alive starts at most one transfer.
func (h *Handler) pushIfOutdated(m *trackedAgent, peer listener.Peer, c *change) (inSync bool) {
	if m.row.groups == "" {
		return true
	}
	wanted, ok := h.c.Files.Sum(m.row.groups)
	if !ok || wanted == c.merged {
		return true
	}
	if !c.pushed && !c.arrived.Before(m.row.pushedAt) { // an older keep-alive can't show the last transfer
		c.pushed, m.row.pushedAt = true, time.Now()
		h.c.Files.Push(peer, m.row.groups)
	}
	return false
}

func orEmpty(text *string) string {
	if text == nil {
		return ""
	}
	return *text
}

// releaseOf returns the release that an agent reports, or the zero value.
func releaseOf(r *keepalive.Report) wazuhversion.Release {
	_, version, _ := strings.Cut(orEmpty(r.Version), " v")
	own, _ := wazuhversion.Parse(version)
	return own
}

// data builds the database row for a parsed keep-alive.
func (h *Handler) data(id agent.ID, r *keepalive.Report, inSync bool) agentdb.Data {
	s := &r.System
	if s.Minor == nil && (h.c.Release.Get().ReadsServicePacks() || releaseOf(r).ReadsServicePacks()) {
		s.Minor = s.ServicePack()
	}
	d := agentdb.Data{
		ID: id, OSName: s.Name, OSVersion: s.Version, OSMajor: s.Major, OSMinor: s.Minor, OSCodename: s.Codename,
		OSPlatform: s.Platform, OSBuild: s.Build, OSUname: s.Uname, OSArch: s.Arch,
		Version: r.Version, ConfigSum: r.ConfigSum, MergedSum: r.MergedSum, AgentIP: r.AgentIP,
		ManagerHost: &h.c.Host, NodeName: &h.c.Node,
		ConnectionStatus: new(string(agent.Active)), SyncStatus: new(h.syncStatus()), GroupConfigStatus: new("synced"),
	}
	if !inSync {
		d.GroupConfigStatus = new("not synced")
	}
	labels := make([]string, 0, 5)
	if r.Labels != "" {
		labels = append(labels, r.Labels)
	}
	own := func(name string, value *string) {
		if value != nil {
			labels = append(labels, `#"`+name+`":`+*value)
		}
	}
	own("_manager_hostname", &h.c.Host)
	own("_agent_ip", r.AgentIP)
	own("_node_name", &h.c.Node)
	own("_wazuh_version", r.Version)
	d.Labels = new(strings.Join(labels, "\n"))
	return d
}
