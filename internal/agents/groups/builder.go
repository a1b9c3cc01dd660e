package groups

import (
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"io/fs"
	"log/slog"
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/files/filetree"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
	"testudo/internal/platform/timeorder"
)

const (
	// debounce is the delay between a change notification and the scan, because one
	// edit usually causes several notifications. It is short enough that workers get an edit and
	// its merged.mg in one package.
	debounce = 20 * time.Millisecond
	// keepUnneeded is how long the directory of a multigroup (a combination of groups)
	// is kept after its last agent has left.
	keepUnneeded = time.Minute
)

// condition means that the agents of some groups keep their old files (docs/files.md).
var condition = status.Declaration{
	Name:     "groups-not-merged",
	Severity: status.Warning,
	Title:    "The files of some groups can't be merged",
}

// Source lists the combinations of groups that agents belong to.
type Source interface {
	// DistinctGroups returns a page of a JSON array of {"group":TEXT,
	// "group_hash":HASH}. The page is sorted by HASH and starts at the first HASH
	// greater than after; more reports whether another page follows.
	DistinctGroups(ctx context.Context, after string) (page []byte, more bool, err error)
}

// Config configures a Builder.
type Config struct {
	Home   confine.Dir
	Source Source
	Reload time.Duration // time between scans; default 10 s
	// Watch must send a value on the channel whenever the group directories may have
	// changed, until ctx ends. If it is nil, only the periodic scans find changes.
	Watch func(ctx context.Context, changed chan<- struct{}) error
	// Changes names the paths in etc/shared and var/multigroups that Watch has seen change. A scan
	// then reads only those groups. If it is nil, each scan reads all groups.
	Changes filetree.Changes
	// SourceVersion must return another number whenever Source's combinations change. If it is nil,
	// each scan asks Source.
	SourceVersion func() uint64
	Log           *slog.Logger
	Metrics       *status.Registry
	Health        *status.Board

	// CheckConf returns an error if agents would reject an agent.conf. If it is nil,
	// every agent.conf is merged unchecked.
	CheckConf func(content []byte) error
	// Released returns the last version of a file that the master has accepted for
	// distribution to its workers. It is used in place of a broken or missing
	// agent.conf, and is required if CheckConf is set. path is relative to the
	// installation directory.
	Released func(path string) (content []byte, ok bool)
	// OfferedSize returns the size in bytes of the version of a file that workers get, or 0. It
	// identifies a file that is too large for Released. CheckConf requires it.
	OfferedSize func(path string) int64
	// Excluded reports whether files of this name are excluded from synchronisation. Such
	// files are left out of merged.mg. An elected master sets it, because its successor
	// won't have these files. It may be nil.
	Excluded func(name string) bool
}

// Builder keeps the merged.mg files of a master up to date.
type Builder struct {
	cfg  Config
	log  *slog.Logger
	seed seed
	// settled and shrinkWait default to the package constants of the same names. They
	// are fields so that tests can shorten them.
	settled, shrinkWait time.Duration

	members atomic.Pointer[map[string][]string] // the groups of each multigroup, keyed by its hash

	mu       sync.Mutex           // held during a scan
	trees    map[string]*tree     // by group; nil for a group that can't be read
	outputs  map[string]*output   // state of each merged.mg, keyed by its path relative to cfg.Home
	ar       *file                // etc/shared/ar.conf
	unneeded map[string]time.Time // when each unused multigroup (by hash) was first found unused
	unstable map[string]int       // per group or multigroup: scans in a row during which its files changed

	finished      bool            // the last scan has examined everything that it had to
	unfinished    map[string]bool // the groups and multigroups (by hash) that the next scan must examine again
	sourceVersion uint64          // Config.SourceVersion when members was read

	downloaded map[string]bool // groups whose merged.mg Wazuh downloads from a URL in files.yml

	mergeFailures, sourceFailures, downloadFailures logging.Recurring
}

// NewBuilder returns a Builder. It uses cfg.Log as it is, without adding a component
// tag.
func NewBuilder(cfg Config) *Builder {
	if cfg.Reload <= 0 {
		cfg.Reload = 10 * time.Second
	}
	cfg.Log = logging.OrDiscard(cfg.Log)
	return &Builder{
		cfg: cfg, log: cfg.Log, seed: seed{maphash.MakeSeed()}, settled: settled, shrinkWait: shrinkWait,
		trees: map[string]*tree{}, outputs: map[string]*output{}, unneeded: map[string]time.Time{},
		unstable: map[string]int{}, downloaded: map[string]bool{},
	}
}

// Run scans the directories immediately, then at intervals of Config.Reload, and
// shortly after each change notification. It returns nil when ctx ends.
func (b *Builder) Run(ctx context.Context) error {
	changed := make(chan struct{}, 1)
	if b.cfg.Watch != nil {
		var watching sync.WaitGroup
		defer watching.Wait()
		watching.Go(func() {
			if err := b.cfg.Watch(ctx, changed); err != nil && ctx.Err() == nil {
				b.log.Warn("Can't watch the group files; changes will be found by periodic scans.", slog.Any("error", err))
			}
		})
	}
	timer := time.NewTimer(0)
	defer timer.Stop()
	due := time.Now()
	var rest time.Time // earliest start of a scan after a notification; limits scanning to 10% of the time
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-changed:
			if soon := timeorder.Later(time.Now().Add(debounce), rest); soon.Before(due) {
				due = soon
				timer.Reset(time.Until(due))
			}
		case <-timer.C:
			start := time.Now()
			next := lifecycle.Aligned(b.cfg.Reload)
			if b.round(ctx) {
				next = min(next, b.shrinkWait)
			}
			end := time.Now()
			rest = end.Add(9 * end.Sub(start))
			due = end.Add(next)
			timer.Reset(next)
		}
	}
}

// round runs one Scan and reports the outcome in the log and the node's health. again
// is true if the next scan should run soon.
func (b *Builder) round(ctx context.Context) (again bool) {
	result, err := b.Scan(ctx)
	if ctx.Err() != nil {
		return false
	}
	if result.Written > 0 || result.Removed > 0 {
		b.log.Info("Group files merged.", slog.Int("groups", result.Groups), slog.Int("multigroups", result.Multigroups),
			slog.Int("written", result.Written), slog.Int("removed", result.Removed))
	}
	if err != nil {
		b.mergeFailures.Fail(b.log, slog.LevelError, "Can't merge group files; retrying.", slog.Any("error", err))
		b.cfg.Health.Raise(condition,
			fmt.Sprintf("Can't merge the files of some groups; their agents keep the old files: %.300s.", err),
			"Check the files named in the log. The node retries automatically.")
		return result.postponed
	}
	b.mergeFailures.Recovered(b.log, "Merging group files works again.")
	b.cfg.Health.Clear(condition)
	return result.postponed
}

// Result describes one Scan.
type Result struct {
	Groups, Multigroups int // number of groups and multigroups found
	Written             int // number of merged.mg files written
	Removed             int // number of multigroup directories removed

	postponed bool // some work was postponed to the next scan
}

// Scan examines the groups and multigroups that may have changed, and rewrites each outdated
// merged.mg. A failure in one group doesn't stop the others; the error joins the failures.
func (b *Builder) Scan(ctx context.Context) (Result, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	shared, err := confine.Sub(b.cfg.Home, layout.SharedDir)
	if err != nil {
		return Result{}, fmt.Errorf("scan groups: %w", err)
	}
	defer shared.Close()
	s := scan{Builder: b, shared: shared, now: time.Now(), unstable: map[string]int{}}
	defer func() { b.unstable = s.unstable }()
	s.takeChanges()
	if err := s.groups(ctx); err != nil {
		return s.result, err
	}
	if err := s.multigroups(ctx); err != nil {
		s.fail("multigroups", err)
	} else {
		b.finished = true
	}
	return s.result, errors.Join(s.errs...)
}

// scan holds the state of one call of Scan, during which the Builder is locked.
type scan struct {
	*Builder
	shared   confine.Dir
	now      time.Time
	result   Result
	unstable map[string]int // this scan's counts, which become the new Builder.unstable
	errs     []error

	all     bool            // examine all groups and multigroups
	changed map[string]bool // otherwise the names in etc/shared to examine
	hashes  map[string]bool // and the names in var/multigroups
}

// takeChanges decides what the scan examines.
func (s *scan) takeChanges() {
	names, all := s.cfg.Changes.Children(layout.SharedDir, layout.MultigroupsDir)
	s.changed, s.hashes = names[0], names[1]
	s.all = all || !s.finished || s.changed[downloadsFile]
	maps.Copy(s.changed, s.unfinished)
	maps.Copy(s.hashes, s.unfinished)
	s.finished, s.unfinished = false, map[string]bool{}
}

const (
	// maxErrors limits the errors that one scan reports.
	maxErrors = 8
	// maxUnstableScans is how many scans in a row may find a group's files changing or
	// vanishing before that is reported as a failure. A few such scans are normal while
	// someone is saving many files.
	maxUnstableScans = 5
)

func (s *scan) fail(what string, err error) {
	if errors.Is(err, errChanged) || errors.Is(err, fs.ErrNotExist) {
		s.unstable[what] = s.Builder.unstable[what] + 1
		if s.unstable[what] <= maxUnstableScans {
			s.result.postponed = true
			return
		}
	}
	if len(s.errs) < maxErrors {
		s.errs = append(s.errs, fmt.Errorf("merge %s: %w", what, err))
	}
}
