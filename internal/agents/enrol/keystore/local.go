package keystore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"maps"
	"os"
	"sync"
	"syscall"
	"time"

	"testudo/internal/files/filetree"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/keytable"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/wakeup"
)

const (
	learnedTime   = 30 * time.Second // how long after Learn a key is restored if it goes missing
	checkInterval = time.Second      // time between checks of the file
	maxRestores   = 3                // maximum number of times that one key is restored
	maxLearned    = 10_000           // maximum number of keys remembered; further ones aren't restored
	localTail     = 64 << 10         // bytes at the end of the file that are searched for a key before appending it
)

// Local is a worker's copy of client.keys. File synchronisation replaces this copy with
// the master's, but Learn can add a new key before the master's file contains it.
// Writes aren't synced to disk, because the master has the key. It is safe for
// concurrent use.
type Local struct {
	Log *slog.Logger // optional; set it before first use

	root    confine.Dir
	table   *keytable.Table
	failing logging.Recurring

	mu         sync.Mutex
	learned    map[string]*learned // keys added by Learn, indexed by agent id
	seen       fs.FileInfo         // state of client.keys when it last contained all keys in learned
	appendedTo fs.FileInfo         // identifies the client.keys that we last appended to
}

// learned is a key added by Learn, which the master's client.keys may not have yet.
type learned struct {
	entry    Entry
	until    time.Time
	restores int // number of times the key was appended again after going missing
}

// OpenLocal returns a Local for the installation directory root. The caller must keep
// root open.
func OpenLocal(root confine.Dir, table *keytable.Table) *Local {
	return &Local{root: root, table: table, learned: map[string]*learned{}}
}

// Has reports whether an agent has this name or bare address.
func (l *Local) Has(f keytable.Field, value string) bool {
	_, ok := find(l.table.Text(), f, value, nil)
	return ok
}

// Learn appends an entry to client.keys immediately. If, within learnedTime, the file
// is replaced by one that lacks the entry, the entry is appended again. If there is no
// file yet, the entry is added when the first one arrives from the master.
func (l *Local) Learn(e Entry) error {
	if err := e.check(); err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.checkLocked()
	before, after, err := l.appendLocked([]Entry{e})
	if err != nil {
		return err
	}
	if len(l.learned) == 0 || filetree.Unchanged(l.seen, before) {
		l.seen = after // the file still holds every learned key, so skip the next check
	}
	if len(l.learned) < maxLearned {
		l.learned[e.ID] = &learned{entry: e, until: time.Now().Add(learnedTime)}
	}
	return nil
}

// Forget undoes the tracking that Learn began: the agent's key is not restored if it
// goes missing. Call it if the key couldn't be delivered to the agent.
func (l *Local) Forget(id string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.learned, id)
}

// Expected returns the ids of the agents that Learn has added and the master's client.keys
// may still lack.
func (l *Local) Expected() map[agent.ID]bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.expireLocked(time.Now())
	expected := make(map[agent.ID]bool, len(l.learned))
	for i := range l.learned {
		if id, err := agent.ParseID(l.learned[i].entry.ID); err == nil {
			expected[id] = true
		}
	}
	return expected
}

// Ahead reports whether keys added by Learn are the only difference between this
// client.keys and the last one received from the master.
func (l *Local) Ahead() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.expireLocked(time.Now())
	if len(l.learned) == 0 {
		return false
	}
	info, err := l.root.Stat(layout.Keys)
	return err == nil && filetree.Unchanged(l.seen, info)
}

// Run restores the keys added by Learn whenever client.keys is replaced, until ctx
// ends. It checks the file every second, and whenever the table changes.
func (l *Local) Run(ctx context.Context) error {
	_, changed := l.table.State()
	for wakeup.WaitUntil(ctx, changed, lifecycle.Tick(checkInterval)) {
		_, changed = l.table.State()
		l.check()
	}
	return nil
}

// check drops expired keys and restores missing ones.
func (l *Local) check() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.expireLocked(time.Now())
	l.checkLocked()
}

func (l *Local) expireLocked(now time.Time) {
	maps.DeleteFunc(l.learned, func(_ string, k *learned) bool { return now.After(k.until) || k.restores >= maxRestores })
}

// checkLocked restores the keys added by Learn that are missing from client.keys. It
// does nothing if the file hasn't changed since it last had them all.
func (l *Local) checkLocked() {
	if len(l.learned) == 0 {
		return
	}
	info, err := l.root.Stat(layout.Keys)
	if errors.Is(err, fs.ErrNotExist) || err == nil && filetree.Unchanged(l.seen, info) {
		return
	}
	if err == nil {
		err = l.restoreLocked(info)
	}
	if err != nil && l.Log != nil {
		l.failing.Fail(l.Log, slog.LevelWarn, "Can't restore new keys in client.keys; their agents can connect once the master's file arrives.", slog.Any("error", err))
	}
}

func (l *Local) restoreLocked(info fs.FileInfo) error {
	state := l.table.Refresh()
	if state.Err != nil {
		return state.Err
	}
	newest := l.arrivedLocked(state.Text, info)
	missing := make([]Entry, 0, len(l.learned))
	for _, id := range sorted.Keys(l.learned) {
		if numericID(id) < newest {
			delete(l.learned, id) // the master's file has later ids but not this one: the agent was removed
			continue
		}
		l.learned[id].restores++
		missing = append(missing, l.learned[id].entry)
	}
	before, after, err := l.appendLocked(missing)
	if err == nil && filetree.Unchanged(info, before) {
		l.seen = after
	}
	return err
}

// arrivedLocked removes from l.learned the keys that are present in text, the content
// of client.keys. It returns the highest agent id in text, ignoring lines that we may
// have appended ourselves. Ids are assigned in ascending order, so this id shows how
// recent the master's file is.
func (l *Local) arrivedLocked(text *keytable.Text, info fs.FileInfo) (newest int) {
	ours := l.appendedTo != nil && info != nil && os.SameFile(l.appendedTo, info)
	var arrived []string
	for line := range text.Lines() {
		id := line.Key().Text // empty for a line without a key
		_, learnt := l.learned[id]
		if learnt {
			arrived = append(arrived, id)
		}
		if !learnt || !ours {
			newest = max(newest, numericID(id))
		}
	}
	for _, id := range arrived {
		delete(l.learned, id)
	}
	return newest
}

// appendLocked appends entries to the file, and retries if the file is replaced
// meanwhile. It returns the file's state before and after, or nil if there is no file.
func (l *Local) appendLocked(entries []Entry) (before, after fs.FileInfo, err error) {
	for range maxTries {
		before, after, err = l.appendOnce(entries)
		if !errors.Is(err, keytable.ErrMoved) {
			break
		}
	}
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil, nil
	}
	if err != nil {
		return nil, nil, fmt.Errorf("write %s: %w", layout.Keys, err)
	}
	return before, after, nil
}

// appendOnce appends the entries that aren't already near the end of the file.
func (l *Local) appendOnce(entries []Entry) (before, after fs.FileInfo, err error) {
	f, err := l.root.OpenFile(layout.Keys, os.O_RDWR|os.O_APPEND|syscall.O_NONBLOCK, 0)
	if err != nil {
		return nil, nil, err
	}
	defer f.Close()
	atomicfile.Hold(f)
	before, err = f.Stat()
	if err == nil && !before.Mode().IsRegular() {
		err = errors.New("not a regular file")
	}
	if err != nil {
		return nil, nil, err
	}
	data, err := missingLines(f, before.Size(), entries)
	if err != nil {
		return nil, nil, err
	}
	if n, err := f.Write(data); err != nil {
		return nil, nil, errors.Join(err, cutFile(l.root, layout.Keys, before.Size(), before.Size()+int64(n)))
	}
	l.appendedTo = before
	after, err = l.root.Stat(layout.Keys)
	if errors.Is(err, fs.ErrNotExist) || err == nil && !os.SameFile(before, after) {
		err = keytable.ErrMoved
	}
	return before, after, err
}

// missingLines returns the lines to append to f. It skips entries that already appear
// in the last localTail bytes of f.
func missingLines(f *os.File, size int64, entries []Entry) ([]byte, error) {
	tail := make([]byte, 1+min(size, localTail))
	tail[0] = '\n'
	if _, err := f.ReadAt(tail[1:], size-int64(len(tail)-1)); err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	var data []byte
	if tail[len(tail)-1] != '\n' {
		data = []byte{'\n'}
	}
	for _, e := range entries {
		text := e.line("")
		if !bytes.Contains(tail, []byte("\n"+text)) {
			data = append(append(data, text...), '\n')
		}
	}
	return data, nil
}
