package diskwatch

import (
	"time"

	"testudo/internal/platform/monotime"
)

// trustTime is how long a file system counts as writable after a write has returned. A freeze stops
// system calls some milliseconds before it stops page faults.
const trustTime = time.Millisecond

// Gate protects stores into a mapped file. A goroutine that waits for the disk in a page fault
// keeps its processor, so the next garbage collection stops the whole process until the disk returns.
// The Gate makes the goroutine wait in a system call instead. The zero value is ready to use, and is
// safe for concurrent use.
type Gate struct {
	passed monotime.Time
}

// Pass calls write, unless another call has just returned. write must make a system call that waits
// while the file system takes no writes.
func (g *Gate) Pass(write func()) {
	if g.passed.Age() > trustTime {
		write()
		g.passed.Store(time.Now())
	}
}
