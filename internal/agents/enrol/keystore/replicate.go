package keystore

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"testudo/internal/agents/db/agentrecord"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/home"
	"testudo/internal/installation/keytable"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/sorted"
)

// errTermOver replaces ErrClosed in a store with a ledger. It also wraps ledger.ErrDeposed,
// because such a store is closed when the node stops being the master.
var errTermOver = fmt.Errorf("%w: %w", ErrClosed, ledger.ErrDeposed)

// Replicated reports whether the store commits its changes to a ledger. If so, it commits a
// new agent's groups (Addition.Groups) together with its key.
func (s *Store) Replicated() bool { return s.o.Ledger != nil }

// Confirm checks with a commit that this node is still the master, which proves that
// earlier lookups were up to date. It returns ledger.ErrDeposed if another node may have
// taken over. Call it before refusing a request because of a lookup. Concurrent calls share
// one commit.
func (s *Store) Confirm(ctx context.Context) error {
	if s.o.Ledger == nil {
		return nil
	}
	_, err := s.submit(ctx, &op{confirm: true})
	return err
}

// answerReplicated executes a batch and completes its operations. If the commit fails,
// refused operations get that error too, because their refusals may be based on stale data.
func (s *Store) answerReplicated(ctx context.Context, batch []*op) {
	err := s.commitReplicated(ctx, batch)
	if errors.Is(err, context.Canceled) {
		err = errTermOver
	}
	s.publish()
	for _, o := range batch {
		if err != nil {
			o.result, o.err = Entry{}, err
		}
		o.Finish()
	}
}

// commitReplicated executes a batch with one commit to the ledger, followed by one write
// of client.keys.
func (s *Store) commitReplicated(ctx context.Context, batch []*op) error {
	reloadErr := s.reload(ctx)
	if reloadErr != nil && slices.ContainsFunc(batch, (*op).changes) {
		return reloadErr
	}
	p := s.planOf(batch)
	var err error
	switch {
	case !p.isEmpty():
		err = s.writeReplicated(ctx, p, batch)
	case slices.ContainsFunc(batch, func(o *op) bool { return !o.refresh }):
		err = s.o.Ledger.Commit(ctx, s.deliveryChanges()...)
	}
	for _, o := range batch {
		if o.refresh {
			o.err = errors.Join(reloadErr, s.rejected)
		}
	}
	return err
}

// writeReplicated commits a plan, and then applies it on disk and in memory.
func (s *Store) writeReplicated(ctx context.Context, p *plan, batch []*op) error {
	if err := s.markOpen(); err != nil {
		return fmt.Errorf("write %s: %w", layout.Keys, err)
	}
	c := p.change(s.o.Purge)
	if err := s.text().Check(c.Edit); err != nil {
		return err
	}
	changes := s.lineChanges(c)
	if p.highest > agentrecord.Highest(s.o.Ledger) {
		changes = append(changes, agentrecord.PutHighest(p.highest))
	}
	if err := s.o.Ledger.Commit(ctx, slices.Concat(s.deliveryChanges(), changes, s.groupChanges(p, batch))...); err != nil {
		return err
	}
	s.highest = p.highest
	if err := s.writeCommitted(c); err != nil {
		return s.resign(err)
	}
	return nil
}

// writeCommitted makes a committed change in memory and in the files.
func (s *Store) writeCommitted(c change) error {
	s.appendTimes(c.added)
	s.emptied.Store(c.live == 0) // set first, so that Emptied is right as soon as the file has changed
	touched, err := s.file.Modified()
	switch {
	case err != nil:
	case touched || s.rejected != nil:
		err = keytable.ErrMoved
	default:
		err = s.file.Write(c.Edit)
	}
	s.text().Apply(c.Edit)
	if isReplaced(err) || err == nil && !s.file.IsKnown() { // another program has changed the file
		err = s.overwrite(c)
	}
	if err == nil {
		s.compactAfter(c.Edit)
	}
	return err
}

// isReplaced reports whether a write failed because another program had replaced or
// deleted client.keys.
func isReplaced(err error) bool {
	return errors.Is(err, keytable.ErrMoved) || errors.Is(err, fs.ErrNotExist)
}

// resign gives up the master role because a committed change couldn't be written to disk.
// It returns the error for the batch's operations.
func (s *Store) resign(cause error) error {
	cause = fmt.Errorf("write %s: %w", layout.Keys, cause)
	s.o.Ledger.Resign(cause)
	return fmt.Errorf("%w (%w)", ledger.ErrDeposed, cause)
}

// syncReplicated syncs client.keys to disk if the store has a ledger. Such a store doesn't
// sync each write, but the node may later run without a ledger and depend on the file
// alone.
func (s *Store) syncReplicated() error {
	if s.o.Ledger == nil || s.o.NoSync {
		return nil
	}
	f, _, err := home.OpenKeys(s.root)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	return errors.Join(f.Sync(), f.Close())
}

// put returns the change that stores a new line in the ledger, under the next serial number.
func (s *Store) put(text string, added int64, undelivered bool) ledger.Change {
	s.serial++
	return agentrecord.Line{Serial: s.serial, Added: added, Text: agent.NewSecret(text), Undelivered: undelivered}.Put()
}

// lineChanges returns the ledger changes that delete and add the lines of c.
func (s *Store) lineChanges(c change) (changes []ledger.Change) {
	taken := map[uint64]bool{}
	for _, l := range c.deleted {
		serial := s.o.Committed.serialOf(l.Text, taken)
		taken[serial], changes = true, append(changes, agentrecord.DeleteLine(serial))
	}
	added := c.added
	for text := range strings.Lines(string(c.Append)) {
		if text = strings.TrimSuffix(text, "\n"); keytable.KindOf(text) != keytable.Live {
			changes = append(changes, s.put(text, 0, false)) // the line of a removed agent
			continue
		}
		changes, added = append(changes, s.put(text, added[0].Added.Unix(), added[0].undelivered)), added[1:]
	}
	return changes
}

// groupChanges returns the ledger changes that assign groups to the agents that a batch
// adds, and that clear the groups of the agents that it removes.
func (s *Store) groupChanges(p *plan, batch []*op) (changes []ledger.Change) {
	groups := map[agent.ID]string{}
	set := func(id, text string) {
		if !p.hasOtherSpelling(id) {
			groups[agent.ID(numericID(id))] = text
		}
	}
	for _, l := range p.gone {
		set(l.ID, "")
	}
	named := map[string]bool{}
	for _, o := range batch {
		if o.add == nil || o.err != nil || !p.contains(o.result) {
			continue
		}
		names := storedGroups(o.add.Groups)
		if len(names) > 0 || o.add.ID != "" { // for a requested id, store even an empty list, to clear a previous agent's groups
			set(o.result.ID, agent.GroupsText(names))
		}
		for _, name := range names {
			named[name] = true
		}
	}
	for _, name := range sorted.Keys(named) {
		if _, exists := s.o.Ledger.Get(ledger.Groups, name); !exists { // the group's directory is too new to be in the ledger, so add the group
			changes = append(changes, agentrecord.PutGroup(name))
		}
	}
	for _, id := range slices.Sorted(maps.Keys(groups)) {
		changes = append(changes, agentrecord.SetGroups(id, groups[id]))
	}
	return changes
}

// hasOtherSpelling reports whether another agent's id differs from id only in leading
// zeros, such as "7" and "007". Such agents share their groups.
func (p *plan) hasOtherSpelling(id string) bool {
	padded := fmt.Sprintf("%0*d", maxIDDigits, numericID(id))
	for ; padded != ""; padded = padded[1:] {
		if padded != id && p.find(keytable.ID, padded) != nil {
			return true
		}
		if padded[0] != '0' {
			break
		}
	}
	return false
}

// storedGroups normalises a requested list as the agent database does. It returns no groups
// if a name is invalid, and keeps only the last occurrence of a repeated name.
func storedGroups(asked []string) (names []string) {
	for i, name := range asked {
		if agent.CheckGroupName(name) != nil {
			return nil
		}
		if !slices.Contains(asked[i+1:], name) {
			names = append(names, name)
		}
	}
	return names
}
