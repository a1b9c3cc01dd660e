// Package eventloss records that a node has lost events, so that the master can turn the loss into a gap
// (docs/reference/search.md#gaps). Most losses happen while a node stops, so the record outlives the process.
//
// It holds only the latest loss. The master extends each new loss back to the node's previous report, which
// covers the losses that it hasn't heard of.
package eventloss

import (
	"errors"
	"io/fs"
	"log/slog"
	"sync"
	"time"

	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/statefile"
)

// Period is the time of a loss, in Unix milliseconds. It is zero if there was no loss.
type Period struct {
	From  int64 `json:"from,omitempty"`
	Until int64 `json:"until,omitempty"`
}

// content is the content of layout.EventLoss.
type content struct {
	Version int `json:"version"`
	Period
	// IsHandingOver is set while agents' connections are on their way to the next process.
	IsHandingOver bool `json:"handing_over,omitempty"`
}

var file = statefile.File[content]{Name: layout.EventLoss, Mode: 0o640, Version: 1}

// Record is a node's record of lost events. It is safe for concurrent use. A nil Record records nothing.
type Record struct {
	dir string
	log func() *slog.Logger

	saving    sync.Mutex // guards isUnsaved; lock it before mu
	isUnsaved bool

	mu      sync.Mutex // isn't held during a write, because the disk may hang
	content content
}

// Open reads the record of a home. log returns the present logger. A file that can't be read may
// describe a loss, so it counts as one.
func Open(dir string, log func() *slog.Logger) *Record {
	r := &Record{dir: dir, log: log}
	var err error
	r.content, err = statefile.LoadFrom(dir, file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		log().Warn("Can't read whether this node lost events before its start; searches report a gap.", slog.Any("error", err))
		r.Note()
	}
	return r
}

// Latest returns the latest loss.
func (r *Record) Latest() Period {
	if r == nil {
		return Period{}
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.content.Period
}

// Note records that waiting events have just been lost. It waits for the disk. The caller logs the cause.
func (r *Record) Note() { r.NoteSince(time.Now()) }

// NoteSince is like Note, for a loss that includes the alerts from the given time on.
func (r *Record) NoteSince(from time.Time) {
	r.change(func(c *content) {
		next := Period{From: from.UnixMilli(), Until: time.Now().UnixMilli()}
		isContinued := c.Until <= next.Until && next.From <= c.Until+time.Minute.Milliseconds()
		if isContinued {
			next.From = min(next.From, c.From)
		}
		c.Period = next
	})
}

// BeginHandover records that this process leaves agents' connections to the next one.
func (r *Record) BeginHandover() { r.change(func(c *content) { c.IsHandingOver = true }) }

// EndHandover ends the previous process's handover, if there was one. If the connections haven't arrived, it
// records a loss and returns true.
func (r *Record) EndHandover(hasArrived bool) (isLost bool) {
	r.change(func(c *content) {
		isLost = c.IsHandingOver && !hasArrived
		c.IsHandingOver = false
		if isLost {
			now := time.Now().UnixMilli()
			c.Period = Period{From: now, Until: now}
		}
	})
	return isLost
}

// Flush saves the record if the last attempt has failed.
func (r *Record) Flush() { r.change(func(*content) {}) }

func (r *Record) change(edit func(*content)) {
	if r == nil {
		return
	}
	r.mu.Lock()
	before := r.content
	edit(&r.content)
	hasChanged := r.content != before
	r.mu.Unlock()

	r.saving.Lock()
	defer r.saving.Unlock()
	if !hasChanged && !r.isUnsaved {
		return
	}
	err := r.save()
	if err != nil && !r.isUnsaved {
		r.log().Error("Can't save the record of lost events; after a restart, searches may lack a gap. Check the disk.", slog.Any("error", err))
	}
	r.isUnsaved = err != nil
}

func (r *Record) save() error {
	root, err := home.Open(r.dir)
	if err != nil {
		return err
	}
	defer root.Close()
	r.mu.Lock()
	c := r.content
	r.mu.Unlock()
	c.Version = file.Version
	return statefile.Save(root, file, c)
}
