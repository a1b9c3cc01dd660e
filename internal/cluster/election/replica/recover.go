package replica

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"testudo/internal/cluster/election/replica/logstore"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/wakeup"
)

var errNoCopy = errors.New("no other master has a copy")

// setAside moves a damaged log out of the way and gives the node a new ID, under which it
// copies the ledger again. It returns errNoCopy if the node is the only member.
func (r *Replica) setAside(damage error) error {
	id, _ := r.current()
	if len(id.Members) == 1 && id.Members[0].ID == id.serverID() {
		return fmt.Errorf("%w, and %w; move %s away and start the node again: it then takes the state from its own files, "+
			"and 'testudo restore FILE --cluster' can load a backup", damage, errNoCopy, r.cfg.Dir)
	}
	kept := filepath.Join(r.cfg.Dir, damagedDir)
	if _, err := os.Stat(r.cfg.raftDir(id)); !errors.Is(err, fs.ErrNotExist) {
		if err := os.RemoveAll(kept); err != nil {
			return err
		}
		if err := os.Rename(r.cfg.raftDir(id), kept); err != nil {
			return err
		}
	}
	if err := r.replace(id.successor(id.Lineage), nil, 0); err != nil {
		return err
	}
	message := "The log of the masters is damaged; copying it from another node"
	if isOnlyVoter(id.Members, id.serverID()) {
		message = "The log of the masters is damaged, and this node was the only voter; " +
			"run 'testudo ctl masters promote --force' on the standby, and this node copies the log from there"
	}
	r.cfg.Log.Error(message, "error", damage, "kept", kept)
	return nil
}

// readNewest stops raft and replays the whole log. It returns the resulting tables and the
// term. The tables are nil if the node has none yet.
func (r *Replica) readNewest(id identity) (t *tables, term uint64, err error) {
	if _, in := r.current(); len(membersOf(id, in)) == 0 {
		return nil, 0, nil
	}
	if err := r.halt(); err != nil {
		return nil, 0, err
	}
	d, err := openDisk(r.cfg, id)
	if err != nil {
		return nil, 0, err
	}
	defer func() { err = errors.Join(err, d.store.Close()) }()
	if term, err = d.term(); err != nil {
		return nil, 0, err
	}
	t, err = d.newestTables()
	return t, term, err
}

// giveWay abandons this node's lineage for the peer's.
func (r *Replica) giveWay(ctx context.Context, met identity, peer report) error {
	return r.do(ctx, func(id identity) error {
		if id.Serial != met.Serial {
			return nil
		}
		const message = "Another node was promoted by force; this node joins it, and changes that only this node had are undone"
		if err := r.startOver(id, peer.Lineage, message, peer.Address); err != nil {
			return fmt.Errorf("another node was promoted by force, but this node can't give way: %w", err)
		}
		return nil
	})
}

// startOver makes this node join lineage l under a new ID, and logs message. It first saves
// the old state as a backup, because that state may hold changes which the master lacks.
func (r *Replica) startOver(id identity, l lineage, message string, contacts ...string) error {
	t, term, err := r.readNewest(id)
	if err != nil && !errors.Is(err, logstore.ErrDamaged) {
		return err
	}
	attrs := []any{"lineage", l.Number}
	if err == nil && t != nil {
		name := fmt.Sprintf("lineage-%d.backup", id.Lineage.Number)
		if l.Number == id.Lineage.Number { // the node may give up this number once more
			name = fmt.Sprintf("lineage-%d-%s.backup", id.Lineage.Number, id.Serial)
		}
		if err := r.saveBackup(name, backupHeader{Lineage: id.Lineage, Term: term}, t); err != nil {
			return fmt.Errorf("save %s: %w", filepath.Join(r.cfg.Dir, name), err)
		}
		attrs = append(attrs, "backup", filepath.Join(r.cfg.Dir, name))
	}
	next := id.successor(l)
	next.Former = append(next.Former, contacts...)
	if err := r.replace(next, nil, 0); err != nil {
		return err
	}
	r.cfg.Log.Warn(message, attrs...)
	return nil
}

func (r *Replica) saveBackup(name string, header backupHeader, t *tables) error {
	if err := r.cfg.beforeWrite(OpBackup); err != nil {
		return err
	}
	root, err := confine.Open(r.cfg.Dir)
	if err != nil {
		return err
	}
	t.dropIncomplete(r.contents.Has)
	err = pipe(func(w io.Writer) error { return r.writeBackup(w, header, t) }, func(backup io.Reader) error {
		_, err := atomicfile.WriteFrom(root, name, backup, r.cfg.fileOptions())
		return err
	})
	return errors.Join(err, root.Close())
}

// Disband ends the term and deletes Config.Dir. It fails unless this node is the last
// member. The Replica is unusable afterwards, but Run continues until its context ends.
func (r *Replica) Disband() error {
	job := func(id identity) error {
		_, in := r.current()
		if other, ok := findServer(membersOf(id, in), func(s server) bool { return s.name() != id.Name }); ok {
			return fmt.Errorf("%s is still a member; remove the other members first", other.name())
		}
		if err := r.halt(); err != nil {
			return err
		}
		if err := os.Remove(filepath.Join(r.cfg.Dir, identityFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		r.disbanded.Store(true)
		r.mu.Lock()
		r.id, r.standing = id.successor(lineage{}), standing{}
		r.mu.Unlock()
		r.refresh()
		// Empty the directory first: the node's account may lack permission to remove the
		// directory itself.
		entries, err := os.ReadDir(r.cfg.Dir)
		for _, entry := range entries {
			err = errors.Join(err, os.RemoveAll(filepath.Join(r.cfg.Dir, entry.Name())))
		}
		return errors.Join(err, r.cfg.syncDir(r.cfg.Dir))
	}
	if !r.hasRun.Load() || wakeup.IsClosed(r.stopped) {
		id, _ := r.current()
		return job(id)
	}
	return r.do(context.Background(), job)
}
