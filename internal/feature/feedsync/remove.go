package feedsync

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"time"

	"testudo/internal/agents/vulnerability/feed"
)

// A removal leaves a tombstone: an Edition without a digest, which overrules all editions that were
// installed before it. So a node that has missed the removal can't bring the file back. Nor can a
// restored master, as long as a standby or a worker with the shared key has the tombstone.

// Remove deletes feeds on a node, which passes that on to the others. A name may also be a kind, for
// all its releases. Remove returns the names of the files.
func Remove(ctx context.Context, node Sender, names []feed.Name, force bool) ([]feed.Name, error) {
	installed, err := node(ctx, Request{Op: OpBegin})
	if err != nil {
		return nil, err
	}
	if installed.isOf04() {
		return nil, errors.New("the master runs Testudo 0.4, which can't remove a feed; upgrade it first")
	}
	answer, err := node(ctx, Request{Op: OpRemove, Names: names, Force: force})
	return answer.Removed.names(), err
}

// matching returns the editions that an operator means by names or kinds.
func (all Editions) matching(names []feed.Name) (Editions, error) {
	found := Editions{}
	for _, wanted := range names {
		matches := all.filter(func(name feed.Name, _ Edition) bool {
			kind, _ := name.Kind()
			return name == wanted || feed.Name(kind) == wanted
		})
		if len(matches) == 0 {
			return nil, fmt.Errorf("no feed is named %.40q; 'testudo vulnerabilities feeds' lists them", wanted)
		}
		maps.Copy(found, matches)
	}
	return found, nil
}

// checkUnneeded returns an error if agents need one of the feeds.
func (s *Supplier) checkUnneeded(ctx context.Context, names []feed.Name) error {
	s.Store.refresh()
	v := s.review(ctx)
	s.mu.Lock()
	defer s.mu.Unlock()
	files, err := v.present.with(v.lost).matching(names)
	if err != nil {
		return err
	}
	for _, name := range files.names() {
		if kind, _ := name.Kind(); mayUse(s.needs[kind], name) {
			return fmt.Errorf("agents need the feed %s; --force removes it anyway, and they do without it until its next download or import",
				name)
		}
	}
	return nil
}

// remove deletes files, and returns their tombstones.
func (s *Store) remove(names []feed.Name) (Editions, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.openLocked()
	files, err := s.record.Editions.matching(names)
	if err != nil {
		return nil, err
	}
	tombstones := Editions{}
	for name, e := range files {
		tombstone := Edition{Installed: nowAfter(e.Installed)}
		tombstone.Forced = tombstone.Installed
		if info, _ := s.feeds.Info(name); info.IsDropped() { // its remains must not pass for a whole feed
			tombstone.Advisories = info.Advisories
		}
		tombstones[name] = tombstone
	}
	return tombstones, s.applyTombstonesLocked(tombstones)
}

// adoptRemovals applies another node's tombstones, as far as they are later than this node's editions.
func (s *Store) adoptRemovals(offered Editions) error {
	tombstones := offered.filter(func(name feed.Name, e Edition) bool { return checkName(name) == nil && e.isTombstone() })
	if len(tombstones) == 0 {
		return nil
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.openLocked()
	return s.applyTombstonesLocked(tombstones.laterThan(s.record.Editions.with(s.record.Removed)))
}

func (e Edition) isTombstone() bool { return e.Digest == "" && !e.Forced.IsZero() }

// applyTombstonesLocked replaces files by tombstones. After a power cut midway, a file only counts as lost.
func (s *Store) applyTombstonesLocked(tombstones Editions) error {
	if len(tombstones) == 0 {
		return nil
	}
	if len(s.record.Removed.with(tombstones)) > maxFeeds {
		return fmt.Errorf("a node remembers at most %d removed feeds", maxFeeds)
	}
	if err := s.saveLocked(); err != nil { // an unwritable directory fails before anything has changed
		return err
	}
	var failure error
	for _, name := range tombstones.names() {
		if err := s.home.Remove(fileOf(name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			failure = err
			continue
		}
		if _, wasKnown := s.record.Editions[name]; wasKnown {
			s.log.Info("Removed a feed of vulnerabilities.", "feed", name)
		}
		delete(s.record.Editions, name)
		s.record.Removed[name] = tombstones[name]
	}
	s.openLocked()
	s.applyLocked()
	s.changed.Notify()
	return errors.Join(failure, s.saveLocked()) // it also syncs the directory
}

// lastEditionLocked returns a file's edition, its tombstone, or zero.
func (s *Store) lastEditionLocked(name feed.Name) Edition {
	if e, isKnown := s.record.Editions[name]; isKnown {
		return e
	}
	return s.record.Removed[name]
}

// nowAfter returns the present time, but a time after previous whatever the clock says.
func nowAfter(previous time.Time) time.Time {
	if now := time.Now().UTC(); now.After(previous) {
		return now
	}
	return previous.Add(time.Millisecond)
}
