package replica

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"testudo/internal/cluster/election/replica/content"
	"testudo/internal/installation/ledger"
)

// termGap is how many terms a new lineage skips. Workers follow the master with the highest
// term, so the new lineage must stay ahead even if the old one holds more elections.
const termGap = 1000

var (
	errNoLedger   = errors.New("no node that answers has a copy of the ledger; start a node with a copy, or restore a backup")
	errSuperseded = errors.New("another node was promoted already, and this node is about to join it")
)

// survivors describes the nodes that answer while there is no master.
type survivors struct {
	lineage lineage  // the highest lineage among the answers
	term    uint64   // the highest term among the answers
	others  []server // the other nodes of that lineage
	newest  report   // report of the node with the newest log; LastIndex is 0 if no node has a log
	unread  report   // report of a node that has a log, but doesn't report its last index
}

// askWithoutMaster asks all known nodes for their state. It fails if any node, including
// this one, knows of a leader.
func (r *Replica) askWithoutMaster(ctx context.Context) (answers, error) {
	var a answers
	id, in := r.current()
	leader, known := in.leader()
	if !known {
		a = r.gather(ctx, r.contacts(true))
		leader.Address = leaderAddress(id, a)
	}
	if leader.Address != "" {
		return a, fmt.Errorf("the cluster has a master at %s", leader.Address)
	}
	if peer, taken := a.reports[r.cfg.Address]; taken {
		return a, fmt.Errorf("the address %s leads to another process, of node %s; give each node its own address", r.cfg.Address, nameOf(peer.ID))
	}
	return a, ctx.Err()
}

// survivors describes the nodes of the same cluster as base, that is, with the same origin.
// If base doesn't exist, it picks one cluster among the answers.
func (a answers) survivors(base lineage) survivors {
	s := survivors{lineage: base}
	for _, peer := range a.reports {
		if !s.lineage.exists() || peer.Lineage.supersedes(s.lineage) {
			s.lineage = peer.Lineage
		}
	}
	for address, peer := range a.reports {
		if peer.Lineage.Origin == s.lineage.Origin {
			s.term = max(s.term, peer.Term)
		}
		if peer.Lineage.exists() && peer.Lineage == s.lineage {
			s.others = append(s.others, server{ID: peer.ID, Address: address})
			peer.Address = address
			if peer.hasNewerLog(s.newest) {
				s.newest = peer
			} else if peer.hasUnreadLog() {
				s.unread = peer
			}
		}
	}
	return s
}

// hasNewerLog reports whether p has the newer log, comparing first the last term and then
// the last index, as an election does. Both logs must belong to the same lineage.
func (p report) hasNewerLog(than report) bool {
	return cmp.Or(cmp.Compare(p.LastTerm, than.LastTerm), cmp.Compare(p.LastIndex, than.LastIndex)) > 0
}

// hasUnreadLog reports whether p is a member, and so has a log, but doesn't report its last
// index, because it can't read that log.
func (p report) hasUnreadLog() bool {
	return p.LastIndex == 0 && (p.Suspended || p.State != StateJoining && p.State != StateRemoved)
}

// Promote makes this node the only member of a new lineage. The lineage begins with all
// entries of the newest log among the nodes that answer, witnesses included. Promote is for
// a cluster that has lost its majority, and refuses while a master is known. If no node has
// a log and this one has never joined, the ledger begins empty, and the first master
// imports its files.
//
// expected names the members that the operator has seen answering. Promote refuses if one of
// them is silent now.
//
// The other nodes give way when they meet this one. Until then they may still elect a
// master, whose changes are lost.
func (r *Replica) Promote(ctx context.Context, expected ...string) error {
	id, in := r.current()
	switch {
	case id.Witness:
		return errors.New("a witness can't become the master")
	case id.Removed:
		return errRemoved
	case r.currentStanding().rival.Lineage.supersedes(id.Lineage):
		return errSuperseded
	case in == nil && len(id.Members) > 0 && !r.currentStanding().bars(id):
		return fmt.Errorf("this node can't use its log in %s at present", r.cfg.Dir)
	}
	a, err := r.askWithoutMaster(ctx)
	if err != nil {
		return err
	}
	if err := a.checkReleases(); err != nil {
		return fmt.Errorf("%w, or stop it to do without its log", err)
	}
	s, self := a.survivors(id.Lineage), r.report()
	if id.Lineage.exists() && s.lineage != id.Lineage {
		return errSuperseded
	}
	for _, m := range describeMembers(id, in, self, a) {
		if !m.Reachable && slices.Contains(expected, m.Name) {
			return fmt.Errorf("%s no longer answers, and may have the newest log; nothing was changed, try again", m.Name)
		}
	}
	if s.unread.ID != "" {
		return fmt.Errorf("%s may have the newest log, but can't use it (%s); repair that node and try again, or stop it to do without its log",
			nameOf(s.unread.ID), cmp.Or(s.unread.Problem, "it is starting"))
	}
	t, source, err := r.copyNewest(ctx, s, self)
	if errors.Is(err, errNoLedger) && !id.Lineage.exists() {
		t, err = newTables(), nil
	}
	if err != nil {
		return err
	}
	// Tolerate contents that no node has: the first master replaces them with its own
	// copies of the files.
	if err := r.fetchFrom(ctx, s.others, digests(t.withContents())); err != nil && !errors.Is(err, content.ErrMissing) {
		return fmt.Errorf("copy replicated files from %w; try again, or stop that node to do without them", err)
	}
	if err := r.contents.Sync(); err != nil {
		return err
	}
	// Ask once more: a survivor may have recovered and gone on while its log was copied.
	for address, peer := range r.gather(ctx, slices.Collect(maps.Keys(a.reports))).reports {
		if before := a.reports[address]; peer.Lineage != before.Lineage || peer.Lineage == s.lineage && (peer.Leader != "" || peer.hasNewerLog(before)) {
			return fmt.Errorf("the state of %s has changed meanwhile; nothing was changed here, see 'testudo ctl masters'", nameOf(peer.ID))
		}
	}
	return r.do(ctx, func(identity) error {
		if now := r.report(); now.ID != self.ID || now.Lineage != self.Lineage || now.Leader != "" || now.hasNewerLog(self) ||
			r.currentStanding().rival.Lineage.supersedes(s.lineage) {
			return errors.New("this node has met a master meanwhile; nothing was changed")
		}
		next := id.successor(s.lineage.next())
		t.change(newEpoch())
		t.change(ledger.Delete(tableRemoved, id.Name))
		if err := r.replace(next, t, max(self.Term, s.term)+termGap); err != nil {
			return err
		}
		r.reason = byOperator + "promoted " + id.Name + " by force"
		r.cfg.Log.Warn("This node was promoted by force; the other masters give way when they reach it",
			"lineage", next.Lineage.Number, "log_from", source)
		return nil
	})
}

// copyNewest returns the tables of the node with the newest log, and its name.
func (r *Replica) copyNewest(ctx context.Context, s survivors, self report) (t *tables, source string, err error) {
	if !s.newest.hasNewerLog(self) {
		t, err = r.loggedTables(ctx)
		return t, r.cfg.Name, err
	}
	source = nameOf(s.newest.ID)
	if t, err = r.importTables(ctx, server{ID: s.newest.ID, Address: s.newest.Address}); err != nil {
		return nil, "", fmt.Errorf("%s has a newer log, but copying it failed: %w; try again, or stop that node to do without it", source, err)
	}
	return t, source, nil
}

// loggedTables returns the tables after all entries of the log, including uncommitted ones.
// It works on a disk that can't be written, too.
func (r *Replica) loggedTables(ctx context.Context) (t *tables, err error) {
	if _, in := r.current(); in != nil {
		return in.loggedTables()
	}
	err = r.do(ctx, func(id identity) (err error) {
		if t, _, err = r.readNewest(id); err != nil || t == nil {
			return cmp.Or(err, errNoLedger)
		}
		t.discardStaged()
		return nil
	})
	return t, err
}

func (in *instance) loggedTables() (*tables, error) {
	if len(in.servers()) == 0 {
		return nil, errNoLedger
	}
	t := in.machine.clone()
	err := t.replay(in.disk.store)
	t.discardStaged()
	return t, err
}

// exportTables answers with the result of loggedTables. Tables that don't fit into a
// message go through the content store.
func (r *Replica) exportTables(ctx context.Context) (controlResponse, error) {
	t, err := r.loggedTables(ctx)
	if err != nil {
		return controlResponse{}, err
	}
	size, d := t.measure()
	if size <= ledger.MaxCommit {
		encoded := bytes.NewBuffer(make([]byte, 0, size))
		err := t.write(encoded)
		return controlResponse{Inline: encoded.Bytes()}, err
	}
	return controlResponse{Tables: d}, t.stream(func(encoded io.Reader) error { return r.contents.Put(d, encoded) })
}

// importTables makes another node run exportTables, and fetches the exported tables.
func (r *Replica) importTables(ctx context.Context, from server) (t *tables, err error) {
	asking, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()
	response, err := r.ask(asking, from.Address, controlRequest{Op: opExport, Inline: true})
	switch {
	case err != nil:
		return nil, err
	case response.Error != "":
		return nil, errors.New(response.Error)
	case response.Node.ID != from.ID:
		return nil, errors.New("it has replaced its log meanwhile")
	case len(response.Inline) > 0:
		return readTables(bytes.NewReader(response.Inline))
	}
	if err := r.fetchFrom(ctx, []server{from}, []digest{response.Tables}); err != nil {
		return nil, err
	}
	err = r.readContent(response.Tables, func(f io.Reader) (err error) {
		t, err = readTables(f)
		return err
	})
	return t, err
}
