package agentdb

import (
	"slices"

	"testudo/internal/installation/agent"
)

// syncMark is a value of the column sync_status. It says how much of an agent's row must be
// sent to the master (docs/internals/agentdb.md#pending-marks). A higher mark covers
// everything that the lower marks cover.
type syncMark uint8

const (
	markSynced    syncMark = iota
	markKeepalive          // needs NewestSchema
	markStatus             // needs NewestSchema
	markRow
)

var markTexts = [...]string{synced, "syncreq_keepalive", "syncreq_status", syncReq}

// String returns the mark as it is stored in sync_status.
func (m syncMark) String() string { return markTexts[m] }

// isPartial reports whether only part of the agent's row must be sent.
func (m syncMark) isPartial() bool { return m == markKeepalive || m == markStatus }

// parseMark parses a value of sync_status. It returns markSynced and false if the value is
// invalid in every schema.
func parseMark(text string) (m syncMark, valid bool) {
	i := slices.Index(markTexts[:], text)
	return syncMark(max(i, 0)), i >= 0
}

// markIf returns markRow if its argument is true, and markSynced otherwise.
func markIf(pending bool) syncMark {
	if pending {
		return markRow
	}
	return markSynced
}

// mark returns the agent's current sync_status.
func (r *record) mark() syncMark { return r.pendingMark(r.syncreq) }

// storedMark returns the sync_status as last written to the agent's row or to the journal.
func (r *record) storedMark() syncMark { return r.pendingMark(r.syncreq != r.syncDirty) }

func (r *record) pendingMark(pending bool) syncMark {
	if pending && r.partial.isPartial() {
		return r.partial
	}
	return markIf(pending)
}

// setMark updates the record after m was written to the file.
func (r *record) setMark(m syncMark) {
	r.syncreq, r.syncDirty, r.partial = m != markSynced, false, markSynced
	if m.isPartial() {
		r.partial = m
	}
}

// syncToStore returns the sync_status to write in place of the requested one. A partial
// mark (see isPartial) never replaces a higher mark, and becomes "syncreq" if the schema
// doesn't support it. An invalid value is returned unchanged, so that SQLite rejects it.
func (t *tx) syncToStore(id agent.ID, requested string) string {
	m, _ := parseMark(requested)
	switch {
	case !m.isPartial():
		return requested
	case t.s.Schema() == BaseSchema:
		return syncReq
	}
	r, _ := t.get(id)
	return max(m, r.mark()).String()
}
