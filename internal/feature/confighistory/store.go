package confighistory

import (
	"bytes"
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/files/manifest"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
)

// Table is the index of the history (docs/internals/formats.md#the-history-of-changes).
var Table = &ledger.Declaration{
	Name:         "history",
	Holds:        "the history of the configuration",
	Storage:      ledger.MasterTable,
	OnRestore:    ledger.GoBack,
	IfLost:       "The history of the configuration lacks the newer changes, so they can't be rolled back.",
	IfUnreadable: ledger.AwaitRepair,
	Check:        checkRecord,
	IsLarge:      true,
	Unreadable:   condUnrecorded,

	WhileUnreadable: "Changes are distributed, but can't be rolled back.",
}

// ContentTable makes the ledger keep the contents that the index names. A fixed master has them in
// layout.HistoryDir.
var ContentTable = &ledger.Declaration{
	Name:         "history.contents",
	Holds:        "the earlier versions of files in the history",
	Storage:      ledger.OwnFiles,
	OnRestore:    ledger.GoBack,
	IfLost:       "Newer versions can't be shown or rolled back to.",
	IfUnreadable: "that version can't be shown",
}

// The keys of Table.
const (
	entryKey  = "entry/"  // + number: an entry
	fileKey   = "file/"   // + source/path: the current version of a file
	sourceKey = "source/" // + source: exists once all files of the source are recorded
)

func checkRecord(key string, value []byte) error {
	switch {
	case strings.HasPrefix(key, fileKey):
		return ledger.IsJSON[version](key, value)
	case strings.HasPrefix(key, entryKey):
		return ledger.IsJSON[entry](key, value)
	}
	return nil
}

// digest is a manifest.Digest that JSON holds in base64.
type digest manifest.Digest

func (d digest) MarshalText() ([]byte, error) { return base64.StdEncoding.AppendEncode(nil, d[:]), nil }

func (d *digest) UnmarshalText(text []byte) error {
	raw, err := base64.StdEncoding.AppendDecode(nil, text)
	if err != nil || copy(d[:], raw) != len(d) {
		return errors.New("malformed digest")
	}
	return nil
}

func (d digest) String() string { return manifest.Digest(d).String() }

// version identifies the content of a file. The zero value means that there is no file.
type version struct {
	Digest   digest `json:"digest"`
	Size     int64  `json:"size"`
	TooLarge bool   `json:"too_large,omitempty"` // the content was never stored
}

func (v version) exists() bool { return v.Digest != digest{} }

// file names a file of a source.
type file struct {
	Source string `json:"source"`
	Path   string `json:"path"`
}

func (f file) key() string { return fileKey + f.Source + "/" + f.Path }

type change struct {
	file
	Old version `json:"old,omitzero"`
	New version `json:"new,omitzero"`
}

type entry struct {
	Number  int       `json:"number"`
	Time    time.Time `json:"time"`
	By      Author    `json:"by"`
	Note    string    `json:"note,omitempty"`
	Changes []change  `json:"changes,omitempty"`

	size int64 // of its record in the index, in bytes
}

// store holds the index of the history, and the contents of its versions. A fixed master has
// the contents in layout.HistoryDir, an elected one in the ledger.
type store struct {
	home  confine.Dir
	lease ledger.Lease
	index *ledger.Store

	entries     []entry // the oldest first, numbered without gaps
	current     map[file]version
	files       map[string]*manifest.Manifest // the digests in current, by source
	sources     map[string]bool
	stored      map[digest]bool // whether the history has a content
	uncommitted []digest        // put into the ledger's content store, but not yet committed

	// account keeps these fields up to date with current and stored.
	uses         map[digest]use  // the contents of the current files
	outdated     map[digest]bool // the stored contents that no current file has
	currentBytes int64           // the size of the current files whose contents are stored
	uniqueBytes  int64           // the same, counting equal files once
}

// use counts the current files that have one content.
type use struct{ files, size int64 }

// account adds files to the number of current files that have the content of v, and records
// whether that content is stored.
func (s *store) account(v version, files int64, stored bool) {
	d, u := v.Digest, s.uses[v.Digest]
	tally := func(sign int64) {
		if s.stored[d] {
			s.currentBytes += sign * u.files * u.size
			s.uniqueBytes += sign * min(u.files, 1) * u.size
		}
	}
	tally(-1)
	u = use{u.files + files, max(u.size, v.Size)}
	setOrDelete(s.uses, d, u, u.files > 0)
	setOrDelete(s.stored, d, true, stored)
	setOrDelete(s.outdated, d, true, stored && u.files == 0)
	tally(1)
}

func (s *store) setStored(d digest, stored bool) { s.account(version{Digest: d}, 0, stored) }

func setOrDelete[V any](m map[digest]V, d digest, value V, set bool) {
	delete(m, d)
	if set {
		m[d] = value
	}
}

func openStore(ctx context.Context, home confine.Dir, tables *ledger.Tables) (*store, error) {
	lease := tables.Lease()
	s := &store{home: home, lease: lease, index: tables.Store(Table), current: map[file]version{}, sources: map[string]bool{}, stored: map[digest]bool{}}
	s.files, s.uses, s.outdated = map[string]*manifest.Manifest{}, map[digest]use{}, map[digest]bool{}
	stored, err := s.index.Load(ctx)
	if err != nil {
		return nil, err
	}
	s.apply(stored)
	if lease != nil {
		for r := range lease.All(ContentTable.Name) {
			s.setStored(digest(r.Content), true)
		}
	}
	local, err := fs.ReadDir(home.FS(), layout.HistoryDir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	for _, f := range local {
		if err := s.adoptLocal(f.Name()); err != nil {
			return nil, err
		}
	}
	if lease == nil || len(local) == 0 {
		return s, nil
	}
	if err := s.commit(ctx, nil); err != nil { // a fixed master has become an elected one, so its copies move into the ledger
		return nil, err
	}
	return s, home.RemoveAll(layout.HistoryDir)
}

// adoptLocal takes over a file in layout.HistoryDir. An unreadable one is an error, because openStore may
// delete the directory next.
func (s *store) adoptLocal(name string) error {
	d, err := manifest.ParseDigest(name)
	isVersion := err == nil
	switch {
	case !isVersion:
		_ = s.home.Remove(path.Join(layout.HistoryDir, name)) // left by a crash
		return nil
	case s.lease == nil:
		s.setStored(digest(d), true)
		return nil
	}
	content, err := s.home.ReadFile(localPath(digest(d)))
	if err != nil || manifest.DigestOf(content) != d {
		return err
	}
	return s.put(digest(d), content)
}

func localPath(d digest) string { return path.Join(layout.HistoryDir, d.String()) }

// apply updates the fields of s from committed records, which have passed checkRecord. It skips
// keys that it doesn't know.
func (s *store) apply(records ledger.Records) {
	edits := map[string]manifest.Edits{}
	for key, value := range records {
		switch kind, name, _ := strings.Cut(key, "/"); kind + "/" {
		case sourceKey:
			s.sources[name] = true
		case fileKey:
			var f file
			var v version
			f.Source, f.Path, _ = strings.Cut(name, "/")
			_ = json.Unmarshal(value, &v) // a deleted file has no value
			if edits[f.Source] == nil {
				edits[f.Source] = manifest.Edits{}
			}
			edits[f.Source][f.Path] = s.setCurrent(f, v)
		case entryKey:
			s.applyEntry(name, value)
		}
	}
	for source, edits := range edits {
		s.files[source] = cmp.Or(s.files[source], manifest.Empty()).With(edits)
	}
	slices.SortFunc(s.entries, func(a, b entry) int { return a.Number - b.Number })
}

// applyEntry adds an entry, or deletes the one with this number if value is nil.
func (s *store) applyEntry(number string, value []byte) {
	if value == nil {
		n, _ := strconv.Atoi(number)
		s.entries = slices.DeleteFunc(s.entries, func(e entry) bool { return e.Number == n })
		return
	}
	e := entry{size: int64(len(value))}
	_ = json.Unmarshal(value, &e)
	s.entries = append(s.entries, e)
}

// setCurrent changes the current version of a file. It returns the file's entry for s.files, or nil
// if v is the zero version.
func (s *store) setCurrent(f file, v version) *manifest.Entry {
	if old, had := s.current[f]; had {
		s.account(old, -1, s.stored[old.Digest])
	}
	delete(s.current, f)
	if !v.exists() {
		return nil
	}
	s.current[f] = v
	s.account(v, 1, s.stored[v.Digest])
	return &manifest.Entry{Path: f.Path, Digest: manifest.Digest(v.Digest)}
}

// latest returns the number of the newest entry, or 0.
func (s *store) latest() int {
	if len(s.entries) == 0 {
		return 0
	}
	return s.entries[len(s.entries)-1].Number
}

// put stores a content. It doesn't sync local copies to disk, because read verifies them.
func (s *store) put(d digest, content []byte) (err error) {
	switch {
	case s.stored[d]:
	case s.lease != nil:
		if err = s.lease.Contents().Put(manifest.Digest(d), bytes.NewReader(content)); err == nil {
			s.uncommitted = append(s.uncommitted, d)
		}
	default:
		o := atomicfile.Options{Mode: 0o600}
		if err = s.home.MkdirAll(layout.HistoryDir, 0o700); err == nil {
			err = atomicfile.Write(s.home, localPath(d), content, o)
		}
		s.setStored(d, err == nil)
	}
	return err
}

// read returns the content of a version, or nil for the zero version.
func (s *store) read(ctx context.Context, v version) (content []byte, err error) {
	var r io.ReadCloser
	switch {
	case !v.exists():
		return nil, nil
	case !s.stored[v.Digest] && v.TooLarge:
		return nil, fmt.Errorf("a version of %d bytes was too large to keep (history.bytes in %s)", v.Size, layout.Settings)
	case !s.stored[v.Digest]:
		err = fs.ErrNotExist
	case s.lease != nil:
		r, err = s.lease.Contents().Open(ctx, manifest.Digest(v.Digest))
	default:
		r, err = s.home.Open(localPath(v.Digest))
	}
	if err == nil {
		defer r.Close()
		content, err = readVersion(r, v)
	}
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, ledger.ErrMismatch) {
		return nil, errors.New("the copy of a version is gone or damaged")
	}
	return content, err
}

// readVersion reads v from r. It returns ledger.ErrMismatch if r has another content.
func readVersion(r io.Reader, v version) ([]byte, error) {
	content, err := io.ReadAll(io.LimitReader(r, v.Size))
	if err == nil && digest(manifest.DigestOf(content)) != v.Digest {
		return nil, ledger.ErrMismatch
	}
	return content, err
}

// commit replicates the new contents, and then stores records in the index.
func (s *store) commit(ctx context.Context, records map[string][]byte) error {
	uncommitted := s.uncommitted
	s.uncommitted = nil
	if err := s.setReferences(ctx, uncommitted, true); err != nil || len(records) == 0 {
		return err
	}
	if err := s.index.Commit(ctx, records); err != nil {
		return err
	}
	s.apply(records)
	return nil
}

// setReferences adds or deletes the records that make the ledger keep contents.
func (s *store) setReferences(ctx context.Context, digests []digest, keep bool) error {
	for batch := range slices.Chunk(digests, maxChanges) {
		changes := make([]ledger.Change, len(batch))
		for i, d := range batch {
			changes[i] = ledger.Delete(ContentTable.Name, d.String())
			if keep {
				changes[i].Delete, changes[i].Content = false, manifest.Digest(d)
			}
		}
		if err := s.lease.Commit(ctx, changes...); err != nil {
			return err
		}
		for _, d := range batch {
			s.setStored(d, keep)
		}
	}
	return nil
}

// The entries' records may take 1/indexShare of the byte limit. The share is small, because they
// are all in memory, and rewritten together.
const indexShare = 16

// prune deletes the oldest entries beyond the limits, except the latest entry. It then deletes the
// unreferenced contents.
func (s *store) prune(ctx context.Context, maxEntries int, maxBytes int64) error {
	needed, total, index := map[digest]bool{}, s.uniqueBytes, int64(0)
	old := map[string][]byte{}
	for i, e := range slices.Backward(s.entries) {
		age, more := len(s.entries)-1-i, map[digest]int64{}
		for _, c := range e.Changes { // c.New is current, or the old version of a later entry
			if s.outdated[c.Old.Digest] && !needed[c.Old.Digest] {
				more[c.Old.Digest] = c.Old.Size
			}
		}
		for _, size := range more {
			total += size
		}
		if index += e.size; age > 0 && (age >= maxEntries || total+index > maxBytes || index > maxBytes/indexShare) {
			old[entryKey+strconv.Itoa(e.Number)] = nil
			continue
		}
		for d := range more {
			needed[d] = true
		}
	}
	if err := s.commit(ctx, old); err != nil {
		return err
	}
	unused := slices.DeleteFunc(slices.Collect(maps.Keys(s.outdated)), func(d digest) bool { return needed[d] })
	if s.lease != nil {
		return s.setReferences(ctx, unused, false)
	}
	for _, d := range unused {
		if err := s.home.Remove(localPath(d)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		s.setStored(d, false)
	}
	return nil
}
