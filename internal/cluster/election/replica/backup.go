package replica

import (
	"archive/tar"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"time"

	"testudo/internal/cluster/election/replica/content"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/ledger"
)

// A backup is a tar archive with these members, in this order.
const (
	backupHeaderName = "backup.json"
	backupTablesName = "tables"
	backupContents   = "contents/" // name prefix; the content's digest follows
)

const (
	backupVersion = 1
	// stageBytes is the size at which a restore starts a new log entry.
	stageBytes = 1 << 20
)

// ErrNoState is returned for a backup of a node that hasn't joined an election, or was removed.
var ErrNoState = errors.New("this node has no copy of the ledger")

type backupHeader struct {
	Version int       `json:"version"`
	Lineage lineage   `json:"lineage"`
	Term    uint64    `json:"term"`
	Tables  string    `json:"tables"`        // digest of the tables
	Made    time.Time `json:"made,omitzero"` // missing before release 0.5
}

// Backup writes an archive of the tables and the files that they refer to. The archive
// contains secrets. On the master it includes every acknowledged change; on another node,
// only the changes received so far.
func (r *Replica) Backup(ctx context.Context, w io.Writer) error {
	id, in := r.current()
	if in == nil || len(in.servers()) == 0 {
		return ErrNoState
	}
	lease := in.leading().currentLease()
	if lease != nil {
		if err := lease.Commit(ctx); err != nil {
			return err
		}
	}
	made := time.Now().UTC()
	t := in.machine.clone()
	if lease == nil {
		if err := t.replay(in.disk.store); err != nil {
			return err
		}
	}
	t.discardStaged()
	if err := in.fetch(ctx, digests(t.withContents())); err != nil {
		return fmt.Errorf("this node lacks replicated files: %w", err)
	}
	return r.writeBackup(w, backupHeader{Lineage: id.Lineage, Term: in.raft.CurrentTerm(), Made: made}, t)
}

func (r *Replica) writeBackup(w io.Writer, header backupHeader, t *tables) error {
	size, sum := t.measure()
	header.Version, header.Tables = backupVersion, sum.String()
	text, err := json.Marshal(header)
	if err != nil {
		return err
	}
	archive := tar.NewWriter(w)
	if err := addToArchive(archive, backupHeaderName, int64(len(text)), bytes.NewReader(text)); err != nil {
		return err
	}
	if err := t.stream(func(encoded io.Reader) error { return addToArchive(archive, backupTablesName, size, encoded) }); err != nil {
		return err
	}
	for _, d := range digests(t.withContents()) {
		// Read the file once just to measure it: the archive needs the size before the data.
		var size int64
		err := r.readContent(d, func(f io.Reader) (err error) {
			size, err = io.Copy(io.Discard, f)
			return err
		})
		if err == nil {
			err = r.readContent(d, func(f io.Reader) error { return addToArchive(archive, backupContents+d.String(), size, f) })
		}
		if err != nil {
			return err
		}
	}
	return archive.Close()
}

func (r *Replica) readContent(d digest, read func(io.Reader) error) error {
	f, err := r.contents.Open(d)
	if err != nil {
		return err
	}
	return errors.Join(read(f), f.Close())
}

func addToArchive(archive *tar.Writer, name string, size int64, data io.Reader) error {
	if err := archive.WriteHeader(&tar.Header{Name: name, Size: size, Mode: fileMode}); err != nil {
		return err
	}
	_, err := io.Copy(archive, data)
	return err
}

// ValueInBackup returns the value of one record of a backup, or nil if it has no such record.
func ValueInBackup(from io.Reader, table ledger.Table, key string) ([]byte, error) {
	_, t, err := readBackupTables(tar.NewReader(from))
	if err != nil {
		return nil, err
	}
	for c := range t.all() {
		if c.Table == table && c.Key == key {
			return c.Value, nil
		}
	}
	return nil, nil
}

// readBackupTables verifies a backup up to its contents.
func readBackupTables(archive *tar.Reader) (header backupHeader, t *tables, err error) {
	if member, err := archive.Next(); err != nil || member.Name != backupHeaderName {
		return header, nil, errors.New("it isn't a backup of the replicated state; " +
			"an archive of 'testudo backup' needs 'testudo restore FILE --cluster'")
	}
	if err := json.NewDecoder(archive).Decode(&header); err != nil {
		return header, nil, err
	}
	if header.Version != backupVersion {
		return header, nil, fmt.Errorf("it has version %d, which this release can't read", header.Version)
	}
	member, err := archive.Next()
	if err != nil {
		return header, nil, fmt.Errorf("the tables are missing: %w", err)
	}
	hasher := manifest.NewHasher()
	t, err = readTables(io.TeeReader(archive, hasher))
	_, unread := io.Copy(hasher, io.LimitReader(archive, member.Size))
	if unread != nil || hasher.Digest().String() != header.Tables {
		return header, nil, errors.New("the tables are damaged")
	}
	return header, t, err
}

// readBackup verifies a whole backup, and stores its contents.
func (r *Replica) readBackup(ctx context.Context, from io.Reader) (backupHeader, *tables, error) {
	archive := tar.NewReader(from)
	header, t, err := readBackupTables(archive)
	if err != nil {
		return header, nil, err
	}
	if err := r.storeContents(ctx, archive); err != nil {
		return header, nil, err
	}
	if named := digests(t.withContents()); len(named) > 0 {
		err = r.contents.Sync(named...)
	}
	return header, t, err
}

func (r *Replica) storeContents(ctx context.Context, archive *tar.Reader) error {
	for ctx.Err() == nil {
		member, err := archive.Next()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		d, err := manifest.ParseDigest(strings.TrimPrefix(member.Name, backupContents))
		if err == nil {
			err = r.contents.Put(d, archive)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", member.Name, err)
		}
	}
	return ctx.Err()
}

// Restore atomically replaces the ledger with a backup. The members stay as they are, and
// Config.Declared decides about the tables. The result says which access hasn't come back.
// On the master it ends the term, so that the services which own the tables reload them. On a
// node without a copy of the ledger it founds a cluster, unless a master answers.
func (r *Replica) Restore(ctx context.Context, from io.Reader, access ledger.Access) (withheld []string, _ error) {
	id, in := r.current()
	lease := in.leading().currentLease()
	var peers answers
	if lease == nil {
		if id.Witness || len(membersOf(id, in)) > 0 {
			return nil, errors.New("this node isn't the master; restore the backup there")
		}
		var err error
		if peers, err = r.askWithoutMaster(ctx); err != nil {
			return nil, fmt.Errorf("this node can't found a cluster from the backup: %w", err)
		}
	}
	header, t, err := r.readBackup(ctx, from)
	if err != nil {
		return nil, fmt.Errorf("can't read the backup: %w", err)
	}
	reason := byOperator + "restored a backup on " + id.Name
	if lease != nil {
		amendments := func() (changes []ledger.Change) {
			changes, withheld = r.amendments(t, header.Made, access, lease)
			return changes
		}
		err := lease.restore(ctx, t, amendments, reason)
		return withheld, err
	}
	changes, _ := r.amendments(t, header.Made, access, nil) // without the present state, nothing is withheld
	for _, c := range changes {
		t.change(c)
	}
	return nil, r.do(ctx, func(id identity) error {
		if _, in := r.current(); len(membersOf(id, in)) > 0 {
			return errors.New("this node has joined a cluster meanwhile; restore the backup on the master")
		}
		if id.Lineage.supersedes(header.Lineage) {
			header.Lineage = id.Lineage
		}
		// The new lineage must supersede that of the peers, even if the backup is older.
		s := peers.survivors(header.Lineage)
		delete(t.records, tableRemoved)
		t.change(newEpoch())
		r.reason = reason
		return r.replace(id.successor(s.lineage.next()), t, max(header.Term, s.term)+termGap)
	})
}

// amendments returns the changes that turn the tables of a backup into the restored ones. present is
// nil if the cluster has lost its ledger.
func (r *Replica) amendments(backup *tables, made time.Time, access ledger.Access, present *Lease) (changes []ledger.Change, withheld []string) {
	versions := map[*ledger.Declaration]ledger.Restore{}
	for _, d := range r.cfg.Declared {
		if !d.IsReplicated() || !d.DecidesRestore() {
			continue
		}
		v := ledger.Restore{Backup: ledger.Collect(backup.records[d.Name].all()), Access: access}
		if present != nil {
			v.Present = ledger.Collect(present.All(d.Name))
			v.IsCurrent = true
		}
		versions[d] = v
	}

	outcome := r.cfg.Declared.Restore(versions, made)
	for d, records := range outcome.Tables {
		own := versions[d].Backup.ChangesTo(records).AsChanges(d.Name)
		changes = append(changes, own...)
		wasImported := present != nil && ledger.IsImported(present, d.Name)
		if d.HasFile() && (wasImported || len(own) > 0) { // or the next master would import its file
			changes = append(changes, ledger.MarkImported(d.Name))
		}
	}
	for _, warning := range outcome.Warnings {
		r.cfg.Log.Info("Restoring a backup. " + warning)
	}
	return changes, outcome.Notes
}

// restore replicates the tables to a staging area in many log entries, and then activates
// them atomically with one entry. That entry has the amendments, which see all commits of the term.
func (s *Lease) restore(ctx context.Context, t *tables, amendments func() []ledger.Change, reason string) error {
	l := s.l
	if err := l.acquire(ctx, l.turn); err != nil {
		return err
	}
	defer l.turn.release()
	if err := l.commit(kindDiscard); err != nil {
		return err
	}
	if err := s.stage(ctx, t); err != nil {
		_ = l.commit(kindDiscard) // if this fails, the next term discards them
		return err
	}
	if s.ctx.Err() != nil {
		return ledger.ErrDeposed
	}
	s.end(errors.New(reason))
	defer l.callElection(reason)
	// Wait for the commits under way. They are based on the old tables, so they must not be
	// applied after the switch.
	if err := l.waitFor(l.ctx, checkInterval, l.isIdle); err != nil {
		return ledger.ErrDeposed
	}
	return l.commit(kindRestore, append(amendments(), newEpoch())...)
}

func (s *Lease) stage(ctx context.Context, t *tables) error {
	var batch []ledger.Change
	size := 0
	for c := range t.all() {
		if isOwn(c.Table) {
			continue
		}
		if size > 0 && size+c.Size() > stageBytes {
			if err := s.commit(ctx, kindStage, batch); err != nil {
				return err
			}
			batch, size = batch[:0], 0
		}
		batch, size = append(batch, c), size+c.Size()
	}
	return s.commit(ctx, kindStage, batch)
}

// BackupStopped is like Replica.Backup, for a stopped node whose state is in cfg.Dir. It needs
// only cfg.Dir, cfg.Cluster and cfg.Name. The caller must keep the node from starting.
func BackupStopped(cfg Config, w io.Writer) (err error) {
	r := &Replica{cfg: cfg}
	if r.id, err = readIdentity(cfg); err != nil {
		return err
	}
	t, term, err := r.readNewest(r.id)
	if err != nil || t == nil {
		return cmp.Or(err, ErrNoState)
	}
	t.discardStaged()
	if r.contents, err = content.Open(filepath.Join(cfg.Dir, contentsDir), content.Options{}); err != nil {
		return err
	}
	return r.writeBackup(w, backupHeader{Lineage: r.id.Lineage, Term: term}, t)
}

// EmptyState returns the name and content of a file for Config.Dir. With it, a node asks to join
// under a new ID, and never founds a cluster by itself.
func EmptyState(cluster, node string) (name string, text []byte) {
	text, _ = json.Marshal(identity{Version: identityVersion, Cluster: cluster, Name: node, Serial: randomText()}) // can't fail
	return identityFile, text
}
