package confighistory

import (
	"cmp"
	"context"
	"encoding/json"
	"slices"
	"strconv"
	"time"

	"testudo/internal/files/manifest"
	"testudo/internal/platform/statefile"
)

const (
	// maxChanges is the largest number of files in one entry, so that it fits into a commit.
	maxChanges = 20_000
	// One file may take an eighth of the byte limit, and the current files together half of it.
	fileShare, currentShare = 8, 2
)

// snapshots returns the snapshots of the sources, by name. It omits a source whose files aren't
// known yet.
func (h *History) snapshots() map[string]*Snapshot {
	all := map[string]*Snapshot{}
	for name, source := range h.cfg.Sources {
		if snapshot := source.Snapshot(); snapshot != nil {
			all[name] = snapshot
		}
	}
	return all
}

// compare returns how the accepted files differ from the recorded ones. After a start, it also
// returns the unchanged files whose copies are missing.
func (h *History) compare(snapshots map[string]*Snapshot) (changes []change) {
	s := h.store
	for name, snapshot := range snapshots {
		d := manifest.Compare(snapshot.Files, cmp.Or(s.files[name], manifest.Empty()))
		entries := slices.Concat(d.Missing, d.Shared)
		if !h.scanned[name] {
			entries = snapshot.Files.Entries()
		}
		for _, e := range entries {
			c := change{file: file{name, e.Path}, New: version{Digest: digest(e.Digest), Size: e.Size}}
			if c.Old = s.current[c.file]; c.Old.Digest != c.New.Digest || !s.stored[c.Old.Digest] {
				changes = append(changes, c)
			}
		}
		for _, e := range d.Extra {
			if f := (file{name, e.Path}); !isBelow(f.Path, snapshot.Unknown) {
				changes = append(changes, change{file: f, Old: s.current[f]})
			}
		}
		if s.files[name] != nil {
			s.files[name] = s.files[name].Rebase(snapshot.Files)
		}
	}
	slices.SortFunc(changes, byPath)
	return changes
}

func byPath(a, b change) int {
	return cmp.Or(cmp.Compare(a.Path, b.Path), cmp.Compare(a.Source, b.Source))
}

// record brings the history up to date with the accepted files. The caller holds the lock.
func (h *History) record(ctx context.Context) error {
	snapshots := h.snapshots()
	changes, writes := h.compare(snapshots), []*write(nil)
	if len(changes) > 0 {
		writes = h.authors.awaitFinished(ctx)
	}
	for batch := range slices.Chunk(changes, maxChanges) {
		batch, err := h.storeVersions(ctx, snapshots, batch)
		if err == nil {
			err = h.addByAuthor(ctx, batch, writes)
		}
		if err != nil {
			return err
		}
	}
	records, starting := map[string][]byte{}, false
	for name := range snapshots {
		starting = starting || !h.scanned[name]
		if !h.store.sources[name] {
			records[sourceKey+name] = []byte("{}")
		}
	}
	if len(changes) == 0 && !starting {
		return nil
	}
	var first []entry
	if h.store.latest() == 0 {
		first = []entry{{By: Author{Kind: ByStart}}}
	}
	if err := h.addEntries(ctx, records, first...); err != nil {
		return err
	}
	for name := range snapshots {
		h.scanned[name] = true
	}
	if starting && len(h.scanned) == len(h.cfg.Sources) {
		_ = h.cfg.Home.Remove(offlineFile.Name) // it is usually missing
	}
	entries, bytes := h.cfg.Limits()
	return h.store.prune(ctx, entries, bytes)
}

// storeVersions copies the new versions that fit into the limits, and returns the changes to
// record. It drops the changes of files that have changed again, because their source will report
// them once more.
func (h *History) storeVersions(ctx context.Context, snapshots map[string]*Snapshot, changes []change) (kept []change, _ error) {
	s := h.store
	_, limit := h.cfg.Limits()
	room := limit/currentShare - s.currentBytes
	for _, c := range changes {
		if s.stored[c.Old.Digest] {
			room += c.Old.Size
		}
	}
	// Small files first, so that a few large lists don't take the room of the settings.
	slices.SortStableFunc(changes, func(a, b change) int { return cmp.Compare(a.New.Size, b.New.Size) })
	for _, c := range changes {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		c.New.TooLarge = c.New.Size > max(min(room, limit/fileShare), 0)
		if c.New.exists() && !c.New.TooLarge {
			content, err := snapshots[c.Source].read(ctx, c.Path, c.New)
			if err != nil && s.sources[c.Source] {
				continue
			} else if err == nil {
				if err := s.put(c.New.Digest, content); err != nil {
					return nil, err
				}
			}
			room -= c.New.Size
		}
		kept = append(kept, c)
	}
	slices.SortFunc(kept, byPath)
	return kept, nil
}

func (s *Snapshot) read(ctx context.Context, path string, v version) ([]byte, error) {
	r, err := s.Open(ctx, manifest.Entry{Path: path, Digest: manifest.Digest(v.Digest), Size: v.Size})
	if err != nil {
		return nil, err
	}
	defer r.Close()
	return readVersion(r, v)
}

// addByAuthor stores changes as one entry for each author. The initial files of a source get no
// entry.
func (h *History) addByAuthor(ctx context.Context, changes []change, writes []*write) error {
	records := map[string][]byte{}
	offline, _ := statefile.Load(h.cfg.Home, offlineFile) // it exists only after a command on the stopped node
	var entries []entry
	entryOf := map[*write]int{} // indexes into entries
	for _, c := range changes {
		records[c.key()] = nil
		if c.New.exists() {
			records[c.key()], _ = json.Marshal(c.New) // can't fail
		}
		if !h.store.sources[c.Source] || c.Old.Digest == c.New.Digest {
			continue
		}
		e := entry{By: Author{Kind: ByEdit}}
		writer := slices.IndexFunc(writes, func(w *write) bool { return isBelow(c.Path, w.paths) })
		switch {
		case writer >= 0:
			e.By = writes[writer].by
			e.Note = writes[writer].note
		case !h.scanned[c.Source]:
			e.By = offline.authorOf(h.cfg.Home, c.Path)
		}
		i := slices.IndexFunc(entries, func(other entry) bool { return other.By == e.By })
		if i < 0 {
			i, entries = len(entries), append(entries, e)
		}
		entries[i].Changes = append(entries[i].Changes, c)
		if writer >= 0 {
			entryOf[writes[writer]] = i
		}
	}
	if err := h.addEntries(ctx, records, entries...); err != nil {
		return err
	}
	for w, i := range entryOf {
		w.entry = entries[i].Number
	}
	return nil
}

// addEntries numbers the entries, and commits them together with records.
func (h *History) addEntries(ctx context.Context, records map[string][]byte, entries ...entry) (err error) {
	for i := range entries {
		e := &entries[i]
		e.Number, e.Time = h.store.latest()+1+i, time.Now().UTC()
		if records[entryKey+strconv.Itoa(e.Number)], err = json.Marshal(e); err != nil {
			return err
		}
	}
	if err := h.store.commit(ctx, records); err != nil {
		return err
	}
	for _, e := range entries {
		h.audit(e)
	}
	return nil
}
