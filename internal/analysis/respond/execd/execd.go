// Package execd runs active responses on the node's own machine, as wazuh-execd does
// (docs/reference/active-response.md#commands-on-the-node).
//
// Each program has one goroutine, which runs it for one command at a time. So a program
// never runs twice at once, and undoing a response can't overtake the response. Different
// programs run in parallel.
package execd

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/platform/logging"
	"testudo/internal/platform/unixsock"
)

const (
	// maxDatagram is the size limit of a command.
	maxDatagram = 64 << 10
	// maxProcesses is the number of programs that can run at once.
	maxProcesses = 8
	// maxQueued is the maximum number of queued commands per program.
	maxQueued = 512
	// stopTime is how long programs can run after the service is told to stop.
	stopTime = 20 * time.Second
	// restartCommand is the command with which Wazuh's API restarts a manager.
	restartCommand = "restart-wazuh"
)

// Settings can change while a Service runs.
type Settings struct {
	Disabled          bool            // refuse all responses, but still undo earlier ones
	RepeatedOffenders []time.Duration // timeouts for an offender's second and later responses
	TimeLimit         time.Duration   // timeout for one run of a program
}

// Config configures a Service.
type Config struct {
	Home string
	// Settings returns the present settings. They don't affect the timeouts that are running.
	Settings func() Settings
	// AsRoot says that the process is root. The service then refuses programs and state
	// files that another account could have written.
	AsRoot bool
	// Restart is called when Wazuh's API asks for a restart. It may be nil.
	Restart func()
	Log     *slog.Logger
}

// Stats counts the responses that the Service has handled since it started.
type Stats struct {
	Done     uint64 `json:"done"`     // responses whose program succeeded
	Repeated uint64 `json:"repeated"` // responses that were already in force and were only extended
	Undone   uint64 `json:"undone"`   // responses that were undone after their timeout or at a stop
	Failed   uint64 `json:"failed"`   // commands that were invalid or dropped, or whose program failed
	Refused  uint64 `json:"refused"`  // blocks of a protected address, or of a text that is no address
	InForce  int64  `json:"in_force"` // responses that are waiting to be undone
}

// Service runs the commands that arrive at a socket.
type Service struct {
	c     Config
	store store
	slots chan struct{} // holds one item for each running program

	runners map[string]*runner // by program; only Run's goroutine uses the map

	done, repeated, undone, failed, refused atomic.Uint64
	inForce                                 atomic.Int64
	refusals                                logging.Recurring
}

// New returns a Service. Run starts it.
func New(c Config) (*Service, error) {
	var err error
	if c.Home, err = filepath.Abs(c.Home); err != nil {
		return nil, fmt.Errorf("path of the home: %w", err)
	}
	s := &Service{c: c, store: newStore(c.Home, c.AsRoot), slots: make(chan struct{}, maxProcesses), runners: map[string]*runner{}}
	return s, nil
}

// Stats returns the counters.
func (s *Service) Stats() Stats {
	return Stats{s.done.Load(), s.repeated.Load(), s.undone.Load(), s.failed.Load(), s.refused.Load(), s.inForce.Load()}
}

// Run first undoes the responses that an earlier process left in force. It then runs the
// commands from the socket until ctx ends, undoes the responses that are still in force,
// and closes the socket. It leaves the blocks of the firewall service in force.
func (s *Service) Run(ctx context.Context, socket *unixsock.Datagrams) error {
	serving, stop := context.WithCancel(ctx)
	running, kill := context.WithCancel(context.WithoutCancel(ctx))
	defer kill()
	var runners sync.WaitGroup
	start := func(r *runner) {
		s.runners[r.program] = r
		runners.Go(func() { r.run(serving, running) })
	}
	for _, r := range s.leftovers() {
		start(r)
	}
	err := socket.Each(ctx, maxDatagram, func(datagram []byte) {
		c, ok := s.accept(datagram)
		if !ok {
			return
		}
		if s.runners[c.program] == nil {
			start(s.newRunner(c.program))
		}
		s.runners[c.program].enqueue(c)
	})
	if s.inForce.Load() > 0 {
		s.c.Log.Info("(1314): Shutdown received. Deleting responses.")
	}
	stop()
	defer time.AfterFunc(stopTime, kill).Stop()
	runners.Wait()
	if left := s.inForce.Load(); left > 0 {
		s.c.Log.Warn("Some active responses are still in force; the next start undoes them.", slog.Int64("responses", left))
	}
	return err
}

// accept parses a datagram and finds its program. It returns false if there is nothing to
// run.
func (s *Service) accept(datagram []byte) (c command, ok bool) {
	c, refused := s.readCommand(datagram)
	switch {
	case refused == nil && c.name != restartCommand:
		return c, true
	case refused == nil && s.c.Restart != nil:
		s.c.Restart()
		return c, false
	case refused == nil:
		refused = &refusal{
			"The API has asked for a restart, but nothing was restarted. Restart the node by hand.",
			errors.New("this process only runs active responses; the API may have reported success all the same"),
		}
	}
	s.failed.Add(1)
	s.refusals.Fail(s.c.Log, slog.LevelError, refused.text, slog.String("command", logging.Cut(c.name)), slog.Any("err", refused.cause))
	return c, false
}

// leftovers returns runners that immediately undo the responses left in the store by an
// earlier process. After a crash or reboot it is unknown whether these are still in force,
// and until they are undone, new responses to the same offenders would be skipped.
func (s *Service) leftovers() map[string]*runner {
	runners := map[string]*runner{}
	records, err := s.store.load()
	if err != nil {
		s.failed.Add(1)
		s.c.Log.Error("Can't read all responses that were in force at the last stop; undo them by hand.", slog.Any("err", err))
	}
	other := newStore(s.c.Home, !s.c.AsRoot).dir
	if files, _ := os.ReadDir(other); len(files) > 0 {
		s.c.Log.Warn("Responses that ran under another account may still be in force; undo them by hand and delete the directory.", slog.String("directory", other))
	}
	for key, record := range records {
		if record.Program == builtinFirewall { // from Testudo 0.3; the block ends by itself
			_ = s.store.remove(key) // the next start tries again
			delete(records, key)
			continue
		}
		if runners[record.Program] == nil {
			runners[record.Program] = s.newRunner(record.Program)
		}
		runners[record.Program].remember(key, &pending{message: record.Message})
	}
	if len(records) > 0 {
		s.c.Log.Info("Undoing the active responses that were in force at the last stop.", slog.Int("responses", len(records)))
	}
	return runners
}
