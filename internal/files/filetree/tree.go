// Package filetree reads and writes the directories of an installation that the cluster
// keeps synchronised. Scan lists and hashes their files, Watch reports possible
// changes, and OpenFile opens a file for sending. Stage and Apply install the files
// from a master (docs/internals/integrity-exchange.md#applying-a-bundle).
//
// Each synchronised directory is described by a [manifest.Item]. The path to that
// directory may contain symbolic links (see package confine). Below it, links to
// directories are never followed, so no path can escape. Links to files are followed.
package filetree

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"runtime"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/files/manifest"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/monotime"
)

var (
	// ErrNotRegular is returned for a FIFO, socket, device or other file that is
	// neither regular nor a link to a regular file.
	ErrNotRegular = errors.New("not a regular file")
	// ErrChanging is returned when a file changed each time it was read.
	ErrChanging = errors.New("changes while it is being read")
	// ErrTooDeep is returned for a directory that is nested more than 100 levels deep
	// within a synchronised directory.
	ErrTooDeep = errors.New("directory is nested too deeply")
	// ErrNotStaged is returned if Apply should write a file whose content isn't in the
	// [Stage].
	ErrNotStaged = errors.New("missing from the package")
	// ErrDigest is returned for a staged file whose digest differs from its entry.
	ErrDigest = errors.New("its content doesn't match the announced digest")
	// ErrInTheWay is returned when an unsynchronised file or directory occupies a path
	// that Apply needs.
	ErrInTheWay = errors.New("an unsynchronised file or directory is in the way")
)

const (
	// maxDepth limits the nesting within a synchronised directory, and so the number of
	// descriptors that a walk holds open.
	maxDepth = 100
	// blockSize is the number of bytes read from a file at once.
	blockSize = 128 << 10
	// maxKnown is the maximum number of digests that Apply remembers so that the next
	// scan need not hash the files it wrote. Files beyond this number are hashed again.
	maxKnown = 1 << 18
)

// Options configures a Tree.
type Options struct {
	// Items defines which files are synchronised.
	Items manifest.Items
	// CacheFile is the file that keeps digests across restarts, relative to the
	// installation directory. It is optional. A damaged file is ignored and rewritten.
	CacheFile string
	// Workers is the number of files hashed in parallel. The default is GOMAXPROCS.
	Workers int
	// Log receives warnings about problems that aren't returned to the caller. It may
	// be nil.
	Log *slog.Logger
}

// Problem is an error that concerns one file or directory.
type Problem struct {
	// Path is relative to the installation directory. Control characters and invalid
	// UTF-8 are escaped.
	Path string
	// Class says what Apply was asked to do with the file: create it (ClassMissing),
	// delete it (ClassExtra) or update it (ClassShared). It is "" for a problem found
	// by Scan.
	Class string
	Err   error
}

// String returns the problem as one line.
func (p Problem) String() string { return fmt.Sprintf("%q: %v", p.Path, p.Err) }

// Tree gives access to the synchronised directories of one installation. It is safe for
// concurrent use.
type Tree struct {
	home        string
	opts        Options
	log         *slog.Logger
	root        confine.Dir
	dir         *os.File  // the installation directory
	hashBuffers sync.Pool // reusable *hashBuffer values
	windows     racyWindows
	beneathOpener
	// mounted holds the base names of all mount points. A file with such a name may be a
	// mount, and is treated like a link.
	mounted map[string]bool

	scanning sync.Mutex     // held by Scan; guards the fields down to cacheBroken
	dirents  [32 << 10]byte // buffer for reading directories
	roots    []itemRoot
	last     *manifest.Manifest
	edits    manifest.Edits // changes that last doesn't have yet
	changes  Changes
	// revisit holds the paths that the next scan must examine even without an event, because
	// Watch could miss their changes: links, unreadable files, and files so new that another
	// write might leave their timestamps unchanged.
	revisit     map[string]bool
	interrupted bool    // the last scan didn't finish
	lastSkipped *string // the value of skipped at the last scan
	fullScans   int
	unsaved     int // digests computed since the cache was written
	saved       time.Time
	cacheBroken bool

	knownMu sync.Mutex
	// known holds digests that the next scan can use instead of hashing. They come from
	// the cache file and from Apply, and are discarded when that scan completes.
	known map[stamp]manifest.Digest

	subscribers subscribers
	followers   followers
	watched     atomic.Bool   // all directories are being watched
	warned      atomic.Bool   // a failure to watch the directories has already been logged
	lastChange  monotime.Time // time of the last known change

	skipped  atomic.Pointer[string] // see SetSkipped
	applying atomic.Int32           // number of Apply calls that are replacing files
}

// IsApplying reports whether Apply is replacing files, so that some may be new and
// others still old.
func (t *Tree) IsApplying() bool { return t.applying.Load() > 0 }

// itemRoot is one synchronised directory: its configuration, and its content at the
// last scan.
type itemRoot struct {
	item manifest.Item
	dir  *directory
	// nested is true if another synchronised directory lies inside this one.
	nested bool
}

// Open returns the Tree for the installation directory home. That directory must exist;
// the synchronised directories in it may be missing.
func Open(home string, o Options) (*Tree, error) {
	home, err := filepath.Abs(home)
	if err != nil {
		return nil, fmt.Errorf("opening the home: %w", err)
	}
	root, err := confine.Open(home)
	if err != nil {
		return nil, fmt.Errorf("opening the home: %w", err)
	}
	dir, err := root.Open(".")
	if err != nil {
		return nil, errors.Join(fmt.Errorf("opening the home: %w", err), root.Close())
	}
	if o.Workers <= 0 {
		o.Workers = runtime.GOMAXPROCS(0)
	}
	t := &Tree{home: home, opts: o, log: o.Log, root: root, dir: dir, last: manifest.Empty(), edits: manifest.Edits{}}
	t.changes = t.Follow()
	t.log = logging.OrDiscard(t.log)
	t.hashBuffers.New = func() any { return &hashBuffer{hasher: manifest.NewHasher(), block: make([]byte, blockSize)} }
	for _, item := range o.Items.List {
		r := itemRoot{item: item, dir: &directory{path: item.Dir()}}
		for _, other := range o.Items.List {
			r.nested = r.nested || strings.HasPrefix(other.Dir(), item.Dir()+"/")
		}
		t.roots = append(t.roots, r)
	}
	t.mounted = map[string]bool{}
	for point := range confine.Mounts() {
		t.mounted[lastName(point)] = true
	}
	t.known = t.loadCache()
	return t, nil
}

// Close saves new digests to the cache file and closes the installation directory. No
// other method may be running.
func (t *Tree) Close() error {
	t.scanning.Lock()
	defer t.scanning.Unlock()
	if t.unsaved > 0 {
		t.saveCache()
	}
	return errors.Join(t.dir.Close(), t.root.Close())
}

// remember stores the digest of the file with the metadata s, so that the next scan
// need not hash that file.
func (t *Tree) remember(s stamp, d manifest.Digest) {
	t.knownMu.Lock()
	defer t.knownMu.Unlock()
	if t.known == nil {
		t.known = map[stamp]manifest.Digest{}
	}
	if len(t.known) < maxKnown {
		t.known[s] = d
	}
}

func (t *Tree) recall(s stamp) (manifest.Digest, bool) {
	t.knownMu.Lock()
	defer t.knownMu.Unlock()
	d, ok := t.known[s]
	return d, ok
}

// printable escapes control characters and invalid UTF-8 in a path.
func printable(path string) string {
	quoted := strconv.Quote(path)
	return quoted[1 : len(quoted)-1]
}
