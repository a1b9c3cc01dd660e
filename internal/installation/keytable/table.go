package keytable

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/filewatch"
	"testudo/internal/platform/wakeup"
)

const (
	// checkInterval is how often Run looks at the file's metadata.
	checkInterval = 250 * time.Millisecond
	// verifyInterval is how often Run compares the file's bytes too, to find a change that left
	// the metadata alone.
	verifyInterval = 10 * time.Minute
	// ownerWait bounds how long Refresh waits for the owner, who may be waiting for a lock.
	ownerWait = time.Second
)

// State is a Table's view of client.keys: its keys, and whether the file is readable.
type State struct {
	// Text has the keys. It is never nil. While the file is missing or can't be read, it has the
	// keys from before.
	Text    *Text
	Missing bool
	Err     error // why the file can't be read; it may wrap agent.ErrKeysUnreadable
	// Stale is set by Refresh if the file has a change that its owner hasn't read yet.
	Stale bool
	// Version starts at 1, and is incremented with each change of the keys or of the other fields.
	Version uint64
}

// Table follows client.keys for a whole node. On a master the key store owns it and publishes its
// changes. Otherwise the Table reads the file itself, and takes the master's changes through Apply
// and Replace. It is safe for concurrent use.
type Table struct {
	// JournalBytes, if above 0, shortens the journal of edits. Tests set it before they use the Table.
	JournalBytes int
	// Notifier, if set before Run, avoids polling the unchanged file.
	Notifier *filewatch.Notifier

	access    sync.Mutex // held while the file is read or written; guards this group
	file      File
	owner     chan<- struct{} // asks the owner to check the file; nil without one
	published wakeup.Broadcast
	watch     *filewatch.Watch // set by Run

	mu       sync.Mutex
	state    State
	checksum uint64 // checksum of state.Text when state.Version was set
	changed  wakeup.Broadcast
}

// Open returns the Table of a home. It has read the file; see State.Err.
func Open(file File) *Table {
	t := &Table{file: file, state: State{Text: Empty(), Version: 1}}
	t.Refresh()
	return t
}

// State returns the current state, and a channel that is closed by the next change.
func (t *Table) State() (State, <-chan struct{}) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.state, t.changed.Next()
}

// Text returns the current keys.
func (t *Table) Text() *Text {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.state.Text
}

// set publishes a state, if it differs from the current one. The caller holds t.access.
func (t *Table) set(text *Text, err error) State {
	if t.JournalBytes > 0 {
		text.mu.Lock()
		text.journal.trim(t.JournalBytes)
		text.mu.Unlock()
	}
	checksum := text.Summary().Checksum
	t.mu.Lock()
	defer t.mu.Unlock()
	if old := t.state; old.Text != text || t.checksum != checksum || old.Missing != t.file.Missing || fmt.Sprint(old.Err) != fmt.Sprint(err) {
		t.state, t.checksum = State{Text: text, Missing: t.file.Missing, Err: err, Version: old.Version + 1}, checksum
		t.changed.Notify()
	}
	return t.state
}

// Refresh reads the file if another program has changed it, and returns the state afterwards.
func (t *Table) Refresh() State {
	t.access.Lock()
	defer t.access.Unlock()
	var timeout <-chan time.Time
	for waiting := true; t.owner != nil; {
		state, _ := t.State()
		file := t.file
		modified, err := file.Modified()
		if state.Stale = err != nil || modified || file.Missing != state.Missing; !state.Stale || !waiting {
			return state
		}
		if timeout == nil {
			timeout = time.After(ownerWait)
		}
		wakeup.Notify(t.owner)
		published := t.published.Next()
		t.access.Unlock()
		select {
		case <-published:
			state, _ = t.State()
			waiting = state.Err == nil
		case <-timeout:
			waiting = false
		}
		t.access.Lock()
	}
	return t.refresh()
}

// refresh is Refresh for a Table without an owner. The caller holds t.access.
func (t *Table) refresh() State {
	state, _ := t.State()
	switch modified, err := t.file.Modified(); {
	case err != nil:
		t.file.Forget()
		state.Err = err
	case t.file.Missing:
		state.Err = nil
	case modified:
		var text *Text
		if text, state.Err = t.file.load(state.Text, true); state.Err == nil {
			state.Text = text
		}
	}
	return t.set(state.Text, state.Err)
}

// Run notices other programs' changes until ctx ends.
func (t *Table) Run(ctx context.Context) error {
	t.access.Lock()
	file := t.Notifier.Watch(filepath.Join(t.file.Home.Name(), layout.Keys))
	t.watch = file
	t.access.Unlock()
	defer file.Close()
	for verified := time.Now(); file.Next(ctx, checkInterval); {
		chore := (*File).Announce
		if time.Since(verified) >= verifyInterval {
			chore = (*File).Forget
			verified = time.Now()
		}
		t.access.Lock()
		if t.owner == nil {
			chore(&t.file)
		}
		t.access.Unlock()
		if state := t.Refresh(); state.Err != nil || state.Stale {
			file.KeepPolling()
		}
	}
	return nil
}

// Acquire makes the caller the owner, who alone reads and writes the file until Release. It returns
// the current state, and the File that belongs to it. Refresh notifies check when the file has
// changed; the owner must then call Publish.
func (t *Table) Acquire(check chan<- struct{}) (State, File) {
	t.access.Lock()
	defer t.access.Unlock()
	t.owner = check
	return t.refresh(), t.file
}

// Publish tells the readers the owner's keys, its view of the file, and why it can't read the file.
func (t *Table) Publish(text *Text, file File, err error) {
	t.access.Lock()
	defer t.access.Unlock()
	file.NoSync = t.file.NoSync
	t.file = file
	t.set(text, err)
	t.published.Notify()
}

// Release ends the ownership. The next check compares the file's bytes with the keys, because the
// owner may have failed to write its last change.
func (t *Table) Release() {
	t.access.Lock()
	defer t.access.Unlock()
	t.owner = nil
	t.file.Forget()
	t.watch.KeepPolling()
	t.published.Notify()
}

// errOwned is returned for a change from the master while this node is still a master itself.
var errOwned = errors.New("the key store is still open")

// Checksum returns the checksum of the file's bytes, or 0 if Apply can't edit the file.
func (t *Table) Checksum() uint64 {
	t.access.Lock()
	defer t.access.Unlock()
	return t.fileChecksum()
}

func (t *Table) fileChecksum() uint64 {
	if t.owner != nil {
		return 0
	}
	if state := t.refresh(); state.Err == nil && !state.Missing && !t.file.Untidy {
		return state.Text.Summary().Checksum
	}
	return 0
}

// Apply makes edits in the file and in memory. It returns ErrEdit if the file doesn't have the
// checksum for which they were made. After another error, only some of the edits may have been made.
func (t *Table) Apply(checksum uint64, edits []Edit) error {
	t.access.Lock()
	defer t.access.Unlock()
	if checksum == 0 || t.fileChecksum() != checksum {
		return ErrEdit
	}
	text := t.Text()
	defer t.set(text, nil)
	for _, e := range edits {
		err := text.Check(e)
		switch {
		case err != nil:
			return err
		case e.Compact:
			err = t.file.Compact(text)
		default:
			if err = t.file.Write(e); err == nil {
				text.Apply(e)
			}
		}
		if err != nil {
			return fmt.Errorf("write %s: %w", layout.Keys, err)
		}
	}
	return nil
}

// Replace replaces the file and the keys. The Table keeps text.
func (t *Table) Replace(text *Text) error {
	t.access.Lock()
	defer t.access.Unlock()
	if t.owner != nil {
		return errOwned
	}
	file := t.file
	file.NoSync = false // a crash must not leave an empty file
	err := file.Save(text)
	file.NoSync = t.file.NoSync
	if err != nil {
		t.file.Forget()
		return fmt.Errorf("write %s: %w", layout.Keys, err)
	}
	t.file = file
	t.set(text, nil)
	return nil
}
