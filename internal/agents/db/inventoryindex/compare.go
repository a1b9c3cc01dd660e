package inventoryindex

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"time"

	"testudo/internal/agents/db/agenttable"
	"testudo/internal/agents/db/inventory"
	"testudo/internal/platform/opensearch"
	"testudo/internal/platform/sqlitedb"
)

// compareAgent brings the documents of the agent's tables up to date in the indices that are ready. A table
// stays pending after an error.
func (m *Mirror) compareAgent(ctx context.Context, now time.Time, e *entry, ready kindSet) {
	if e.pending&tableKinds == 0 {
		return
	}
	began := time.Now()
	var stale agenttable.Parts
	if m.StaleParts != nil {
		stale = m.StaleParts(e.id)
	}
	tables, err := m.tablesOf(ctx, e)
	if err == nil {
		e.pending &= tables | findingsBit
		e.held &= tables | findingsBit
	}
	for i := 0; i < findingsAt && err == nil; i++ {
		t := &m.targets[i]
		bit := kindSet(1) << i
		if e.pending&ready&bit == 0 || m.failureOf(t, nil) != nil {
			continue
		}
		isStale := !e.removed && stale&agenttable.PartOfTable(t.table) != 0
		s := snapshot{digest: 1}
		busy := false
		if !e.removed {
			if s, busy, err = m.readTable(ctx, e, t, e.synced.has(i) && now.Sub(e.syncedAt) < quietTime); err != nil {
				break
			}
		}
		if !busy && s.digest != e.digests[i] {
			var failure error
			if busy, failure = m.compareTable(ctx, e, i, s, isStale); failure != nil {
				_ = m.failureOf(t, failure)
				continue
			}
		}
		e.pending &^= bit
		if busy {
			e.held |= bit
		} else {
			e.held, e.synced, e.digests[i] = e.held&^bit, e.synced&^bit, s.digest
		}
	}
	switch {
	case errors.Is(err, inventory.ErrNoAgent): // the next survey notices the removal
		e.notBefore = now.Add(maxBackoff)
	case err != nil && ctx.Err() == nil:
		e.notBefore = now.Add(maxBackoff)
		m.unreadable.Fail(m.Log, slog.LevelWarn, "Can't read an agent's inventory for the indexer; retrying.",
			slog.String("agent", e.id.String()), slog.Any("error", err))
	case e.pending&tableKinds == 0: // a busy agent gets at most a tenth of the time
		e.notBefore = now.Add(min(10*time.Since(began), maxBackoff))
	}
}

// tablesOf returns the tables that the agent's database has. A database without any
// inventory has none: it may replace a lost one, and the agent has yet to synchronise it.
func (m *Mirror) tablesOf(ctx context.Context, e *entry) (tables kindSet, err error) {
	if e.removed {
		return tableKinds, nil
	}
	if !m.Databases.Exists(e.id) {
		return 0, nil
	}
	used := e.heard
	err = m.Databases.Read(ctx, e.id, func(c *sqlitedb.Conn) error {
		err := sqlitedb.Select(c, "SELECT name FROM sqlite_master WHERE type = 'table'", func(row *sqlitedb.Stmt) error {
			i := slices.IndexFunc(kinds[:findingsAt], func(k kind) bool { return k.table == row.ColumnText(0) })
			if i >= 0 {
				tables |= 1 << i
			}
			return nil
		})
		for i := range kinds {
			if err == nil && !used && tables.has(i) {
				err = sqlitedb.SelectOnce(c, "SELECT 1 FROM "+kinds[i].table+" LIMIT 1", func(*sqlitedb.Stmt) error { used = true; return nil })
			}
		}
		return err
	})
	if !used {
		return 0, err
	}
	return tables, err
}

func (m *Mirror) originOf(e *entry) origin {
	return origin{e.id.String(), e.name, strings.TrimPrefix(e.version, "Wazuh "), e.ip, m.Cluster, m.Node}
}

// readTable returns the documents of a table, unless the agent is busy synchronising it.
func (m *Mirror) readTable(ctx context.Context, e *entry, t *target, mayBeBusy bool) (s snapshot, busy bool, err error) {
	from := m.originOf(e)
	err = m.Databases.Read(ctx, e.id, func(c *sqlitedb.Conn) (err error) {
		if mayBeBusy {
			if busy, err = agenttable.IsSynchronising(c, t.table); busy || err != nil {
				return err
			}
		}
		s, err = t.read(c, from, t.accepts)
		return err
	})
	return s, busy, err
}

// compareTable makes the agent's documents in an index equal to s. If another node has
// written them, this node's table may be older. It is then held until the agent has
// synchronised it. A stale table replaces no documents at all.
func (m *Mirror) compareTable(ctx context.Context, e *entry, i int, s snapshot, isStale bool) (held bool, err error) {
	t := &m.targets[i]
	bit := kindSet(1) << i
	e.digests[i] = 0
	if t.refreshed() != nil {
		return false, t.refreshed()
	}
	missing := make(map[string][]byte, len(s.documents))
	for _, d := range s.documents {
		missing[d.id] = d.source
	}
	var stale []document
	mayReplace := e.removed || e.synced.has(i) || i == findingsAt // the Scanner knows whether its facts are current
	since := time.Now()
	err = t.each(ctx, e.id.String(), func(id string, source []byte) {
		wanted, ok := missing[id]
		if i == findingsAt {
			m.Pacer.Rest(ctx, &since)
			copy(detectionTime(wanted), detectionTime(source))
		}
		if ok && bytes.Equal(source, wanted) {
			missing[id] = nil
			return
		}
		if !ok && (s.keeps == nil || !s.keeps(source)) {
			stale = append(stale, document{id: id})
		}
		held = held || isStale || !mayReplace && m.isForeign(source)
	})
	if held && isStale {
		e.synced &^= bit // wait for MarkConfirmed, and not for the agent's silence
	}
	if err != nil || held {
		return held, err
	}
	e.refused &^= bit
	if s.excess > 0 {
		e.refused |= bit
		m.refuse(e, t, s.excess, fmt.Errorf("its documents exceed %d MiB", maxTableBytes>>20))
	}

	changes := slices.DeleteFunc(s.documents, func(d document) bool { return missing[d.id] == nil })
	changes = append(changes, stale...)
	return false, t.write(ctx, changes, func(d document, refusal *opensearch.Error) {
		if i == findingsAt {
			m.Pacer.Rest(ctx, &since)
		}
		if refusal == nil {
			m.count(e, t, d)
			return
		}
		e.refused |= bit
		m.refuse(e, t, 1, refusal)
	})
}

// isForeign reports whether another node has written a document.
func (m *Mirror) isForeign(source []byte) bool {
	var d struct {
		Wazuh struct{ Cluster struct{ Node string } }
	}
	return json.Unmarshal(source, &d) == nil && d.Wazuh.Cluster.Node != "" && d.Wazuh.Cluster.Node != m.Node
}
