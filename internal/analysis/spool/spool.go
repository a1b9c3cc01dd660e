package spool

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"time"

	"testudo/internal/installation/eventloss"
	"testudo/internal/platform/diskwatch"
	"testudo/internal/platform/fileowner"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/status"
	"testudo/internal/platform/wakeup"
)

var (
	// ErrClosed is returned once the Spool is closed.
	ErrClosed = errors.New("the analysis is stopping")
	// ErrTooLong is returned for a message of more than 1 MiB.
	ErrTooLong = errors.New("the event is longer than 1 MiB")
)

// Options configures a Spool.
type Options struct {
	Home     string
	MaxBytes int64 // limit on the total size of the segments

	Workers int
	// Sender returns the name of a message's sender, and Worker the index of the worker
	// that analyses this sender's events.
	Sender func(message []byte) []byte
	Worker func(sender []byte) int

	Blocked *status.Stopwatch // measures how long senders wait for room
	Losses  *eventloss.Record // may be nil
	Health  *status.Board     // may be nil
	Log     *slog.Logger
}

// Spool is the store of waiting events. It is safe for concurrent use.
type Spool struct {
	o   Options
	dir string

	// Only Open changes these. Workers read them for every event, so they stay out of the cache lines of mu.
	first   uint64            // value of next after Open
	answers map[uint64][]note // by the event's sequence number

	maintaining sync.Mutex // held while segments are synced or unmapped; lock it before mu
	commits     commitLog
	mark        mark
	gate        diskwatch.Gate // see awaitDisk
	inboxData   []byte         // mapping of an inbox; nil until it is needed

	mu         sync.Mutex
	isClosed   bool
	isStopping bool       // see OpenReserve
	segments   []*segment // indexed by segment.number; nil for an unused number
	total      int64      // size of all segments
	used       int64      // bytes from the start to the last record of each segment
	limit      int64      // Options.MaxBytes, or less if the disk is short of space
	ceiling    int64      // limit, plus the reserve once that is open
	failure    error      // why the last segment couldn't be created; nil after a success
	next       uint64     // sequence number of the next record
	stored     uint64     // events stored since Open
	senders    map[string]*sender
	queues     []queue         // one for each worker
	positions  map[string]note // by source; see AddAt
	room       wakeup.Broadcast
	damaged    uint64 // bytes that were skipped because of damage
	hasLost    bool   // Options.Losses hasn't learned of the latest lost event
	missing    int    // segments whose files were gone at Open

	heads   [lanes * headsPerLane]*segment // each may be nil
	writers int                            // segments with isWriting
	written sync.Cond                      // signalled when a writer ends

	waker waker
	syncs syncState

	failures, damages, syncFailures, rewrites logging.Recurring
	losses                                    status.Losses
}

// Add stores a message. It blocks while the spool is full. It tries at least once, even if
// ctx has ended.
func (s *Spool) Add(ctx context.Context, message []byte) error { return s.add(ctx, message, origin{}) }

// AddAt is like Add for a message from a log that can be read again. In the same atomic
// step it stores the position in that source at which reading continues. It also waits like
// [Spool.Pace].
func (s *Spool) AddAt(ctx context.Context, message []byte, source string, position []byte) error {
	if err := s.Pace(ctx, message); err != nil {
		return err
	}
	return s.add(ctx, message, origin{source: source, position: position})
}

func (s *Spool) add(ctx context.Context, message []byte, o origin) error {
	now := o.arrival
	name := s.o.Sender(message)
	if now == 0 {
		now = time.Now().UnixNano()
	}
	records := []record{newRecord(eventRecord, uint64(now), message), {}}[:1]
	if o.source != "" {
		records = append(records, newRecord(positionRecord, 0, noteText(o.source, o.position)))
	}
	if sizeOf(records) > maxRecord {
		return ErrTooLong
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for !s.isClosed {
		lane := mainLane
		if s.senders[string(name)].isFlooding() {
			lane = floodLane
		}
		if s.store(&o, lane, records) {
			s.stored++
			from := s.enqueue(name, records[0].entry())
			from.charge(now)
			if !from.isHeld {
				s.announce(from.queue, len(message), now)
			}
			if o.source != "" {
				s.setPosition(records[1].note())
				s.noteProgress()
			}
			return nil
		}
		if err := s.wait(ctx, nil); err != nil {
			return err
		}
	}
	return ErrClosed
}

// Statistics describes a Spool.
type Statistics struct {
	Stored      uint64 // events stored since Open
	Waiting     int    // events that no worker has taken yet, or that are held
	Unfinished  int    // records that no commit has finished yet, except for positions
	Used, Limit int64  // bytes
	Damaged     uint64 // bytes skipped since Open
}

// Statistics returns the current numbers.
func (s *Spool) Statistics() Statistics {
	s.mu.Lock()
	defer s.mu.Unlock()
	st := Statistics{Stored: s.stored, Used: s.used, Limit: s.limit, Damaged: s.damaged, Unfinished: -len(s.positions)}
	for i := range s.queues {
		st.Waiting += s.queues[i].waiting + s.queues[i].held
	}
	for _, g := range s.segments {
		if g != nil {
			st.Unfinished += g.live
		}
	}
	return st
}

// recordLoss passes a loss of events on to Options.Losses. That waits for the disk, so the caller must not hold s.mu.
func (s *Spool) recordLoss() {
	s.mu.Lock()
	hasLost := s.hasLost
	s.hasLost = false
	s.mu.Unlock()
	if hasLost {
		s.o.Losses.Note()
	}
}

// noteDamage counts and logs a damaged part of a file. The caller holds s.mu.
func (s *Spool) noteDamage(name string, bytes int, cause string) {
	s.damaged += uint64(max(bytes, 1))
	s.hasLost = true
	s.damages.Fail(s.o.Log, slog.LevelError, "A part of the spool is damaged; the events in that part are lost, and all others are analysed.",
		slog.String("file", filepath.Join(s.dir, name)), slog.Int("bytes", bytes), slog.String("cause", cause))
	s.reportDamage()
}

func (s *Spool) reportDamage() {
	s.losses.Update(time.Now(), s.damaged, func() (detail, remedy string) {
		if s.missing > 0 {
			return fmt.Sprintf("The spool lacks %d of its files; the events that waited in them are lost.", s.missing),
				"Check the disk, and that no program deletes files in " + s.dir + "."
		}
		return fmt.Sprintf("%d bytes of the spool were damaged; the events in them are lost.", s.damaged),
			"Unless the power has failed, check the disk; logs/cluster.log names the files."
	})
}

// create writes a new file in the spool's directory, and returns it open. The file gets its
// name only once it is complete.
func (s *Spool) create(name string, fill func(*os.File) error) (*os.File, error) {
	if err := fileowner.MkdirAll(s.dir, 0o750); err != nil {
		return nil, err
	}
	file, err := fileowner.CreateTemp(s.dir, "*"+temporarySuffix)
	if err != nil {
		return nil, err
	}
	err = file.Chmod(0o640)
	if err == nil {
		err = fill(file)
	}
	if err == nil {
		err = os.Rename(file.Name(), filepath.Join(s.dir, name))
	}
	if err != nil {
		return nil, errors.Join(err, file.Close(), os.Remove(file.Name()))
	}
	return file, nil
}

// Close writes the spool to disk, and releases it. Waiting events stay for the next Open. No
// worker may use the Spool afterwards.
func (s *Spool) Close() error {
	s.mu.Lock()
	s.isClosed = true
	for s.writers > 0 {
		s.written.Wait()
	}
	if s.waker.isArmed {
		s.waker.timer.Stop()
	}
	s.room.Notify()
	s.mu.Unlock()

	s.recordLoss()
	err := errors.Join(s.Checkpoint(), s.Sync())
	s.commits.close()
	s.maintaining.Lock()
	defer s.maintaining.Unlock()
	s.closeInbox()
	_ = s.mark.file.Close() // it may be nil, and every write has been checked
	s.mu.Lock()
	defer s.mu.Unlock()
	for i, g := range s.segments {
		if g != nil {
			err = errors.Join(err, g.unmap())
			s.segments[i] = nil
		}
	}
	return err
}
