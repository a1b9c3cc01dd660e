package sqlitedb

import (
	"encoding/binary"
	"os"

	"golang.org/x/sys/unix"
)

// Offsets in the -shm file, SQLite's WAL-index. All versions of SQLite share its format.
const (
	framesOffset         = 16
	saltOffset           = 32
	backfilledOffset     = 96
	checkpointLockOffset = 121
)

// maxRestarts is how often the write-ahead log can plausibly restart between two checks
// of the files. Each restart increments the log's salt, so a salt that differs by more
// than this belongs to an earlier or unrelated log.
const maxRestarts = 1 << 16

// logPosition is a position in the write-ahead log, as shared by all processes.
type logPosition struct {
	salt       uint32 // incremented when the log restarts
	frames     uint32 // committed pages in the log
	backfilled uint32 // frames that checkpoints have copied into the main file
}

// readPosition reads the current log position from the -shm file. It returns s.position
// if that file is unreadable.
func (s *fileSet) readPosition() logPosition {
	var head [backfilledOffset + 4]byte
	if _, err := s.index.ReadAt(head[:], 0); err != nil {
		return s.position
	}
	return logPosition{
		salt:       binary.BigEndian.Uint32(head[saltOffset:]),
		frames:     binary.NativeEndian.Uint32(head[framesOffset:]),
		backfilled: binary.NativeEndian.Uint32(head[backfilledOffset:]),
	}
}

// rewoundSince reports whether commits have vanished from the write-ahead log since the
// earlier position.
func (p logPosition) rewoundSince(was logPosition) bool {
	return p.salt == was.salt && p.frames < was.frames
}

func (p logPosition) restartedSince(was logPosition) bool {
	return p.salt != was.salt && p.salt-was.salt <= maxRestarts
}

// checkpointedSince reports whether a checkpoint has copied pages from the log to the main
// file since the earlier position.
func (p logPosition) checkpointedSince(was logPosition) bool {
	switch p.salt - was.salt {
	case 0:
		return p.backfilled > was.backfilled
	case 1: // the log restarted once, so all its earlier frames were checkpointed
		return p.backfilled > 0 || was.backfilled < was.frames
	}
	return p.restartedSince(was)
}

// checkpointRunning reports whether another process holds the checkpoint lock in the
// -shm file.
func checkpointRunning(index *os.File) bool {
	lock := unix.Flock_t{Type: unix.F_WRLCK, Start: checkpointLockOffset, Len: 1}
	return unix.FcntlFlock(index.Fd(), unix.F_GETLK, &lock) == nil && lock.Type != unix.F_UNLCK
}

// awaitDisk waits while the database's file system is frozen. Call it before a transaction, because
// even a reader stores into the mapped -shm file; see diskwatch.Gate.
func (db *DB) awaitDisk() {
	if db.immutable {
		return
	}
	// Deleting a file that doesn't exist waits like a write, but changes nothing.
	db.gate.Pass(func() { _ = unix.Unlink(db.o.Path + "-none") })
}
