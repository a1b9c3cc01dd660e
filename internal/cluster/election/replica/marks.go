package replica

import (
	"context"
	"encoding/json"

	"github.com/hashicorp/raft"

	"testudo/internal/installation/ledger"
)

// marks holds, for each member, the index of a committed entry that the member once had.
// A member whose log is shorter has been rolled back.
type marks map[raft.ServerID]uint64

// marks returns the newest marks that this node knows.
func (in *instance) marks() marks {
	record, _ := in.machine.get(tableCluster, keyMarks)
	if applied, _ := in.machine.progress(); applied < in.startIndex {
		record = in.startMarks
	}
	m := marks{}
	_ = json.Unmarshal(record.Value, &m) // the record may be missing
	return m
}

// recordMarks commits the members' marks if they have advanced. ctx is the lease's: an entry
// after its end would leave the successor of a hand-over one entry short.
func (l *leadership) recordMarks(ctx context.Context) {
	known, next, advanced := l.in.marks(), marks{}, false
	applied, _ := l.in.machine.progress()
	for _, s := range l.in.servers() {
		mark := applied
		if s.ID != l.in.id.serverID() {
			mark = min(applied, l.in.transport.follower(s.ID, l.term).match)
		}
		next[s.ID] = max(mark, known[s.ID])
		advanced = advanced || mark > known[s.ID]+1 // the entry with the marks is itself no progress
	}
	if value, err := json.Marshal(next); err == nil && advanced && len(next) > 1 {
		if applied, err := l.propose(ctx, kindChange, []ledger.Change{ledger.Put(tableCluster, keyMarks, value)}); err == nil {
			_ = l.await(applied) // both fail only if the lease has ended
		}
	}
}

// committed returns the index up to which this node knows that its log is committed.
func (in *instance) committed() uint64 {
	applied, _ := in.machine.progress()
	return max(applied, in.marks()[in.id.serverID()])
}
