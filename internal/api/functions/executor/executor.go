// Package executor runs API functions that Testudo lacks in an external program, using the
// installed Wazuh framework (docs/internals/executor.md).
//
// A Pool keeps a few processes of that program. Each process handles one request at a
// time over its standard input and output. It is killed if it misses the deadline or if
// its answer is too large.
package executor

import (
	"cmp"
	"log/slog"
	"time"

	"testudo/internal/platform/logging"
)

// Config names the external program and limits its resources. Zero values select the
// defaults.
type Config struct {
	Program string // path of the program, which gets no arguments
	Home    string // installation directory; used as working directory and TESTUDO_HOME

	Processes   int           // maximum number of processes; default 2
	IdleTime    time.Duration // a process that is idle for this long is stopped; default 5 min
	AnswerBytes int64         // maximum size of an answer; default 64 MiB
	MemoryBytes int64         // data segment limit per process, on Linux only; default 1 GiB

	Pause    time.Duration // restart delay after a failure, doubled each time; default 1 s
	PauseMax time.Duration // maximum restart delay; default 1 min
	Grace    time.Duration // time for a process to exit after its input is closed; default 2 s

	Log *slog.Logger
}

func (c Config) withDefaults() Config {
	c.Processes = cmp.Or(c.Processes, 2)
	c.IdleTime = cmp.Or(c.IdleTime, 5*time.Minute)
	c.AnswerBytes = cmp.Or(c.AnswerBytes, 64<<20)
	c.MemoryBytes = cmp.Or(c.MemoryBytes, 1<<30)
	c.Pause = cmp.Or(c.Pause, time.Second)
	c.PauseMax = cmp.Or(c.PauseMax, time.Minute)
	c.Grace = cmp.Or(c.Grace, 2*time.Second)
	if c.Log == nil {
		c.Log = slog.New(slog.DiscardHandler)
	}
	c.Log = c.Log.With(logging.Task("Executor"))
	return c
}
