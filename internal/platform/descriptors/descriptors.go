// Package descriptors divides the open-file limit among a node's servers, so that
// connections can't use up all file descriptors (docs/reference/inputs.md#open-files).
//
// The node keeps a reserve. Each server claims a fixed share of the remainder, and the
// agents get the rest. No server can use another's share, so none can starve another.
package descriptors

import (
	"context"
	"fmt"
	"log/slog"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/status"
)

// Condition means that in the last ten minutes, a connection was refused because the limit of
// open files is too low (docs/reference/inputs.md#open-files).
var Condition = status.Declaration{
	Name:     "descriptors-short",
	Severity: status.Warning,
	Title:    "The limit of open files is too low",
}

// Size caps a server's share: the server gets at most 1/Size of the file descriptors.
type Size int

// The sizes of shares.
const (
	Large  Size = 16  // for syslog ports and the agents' databases
	Medium Size = 32  // other ports, and local sockets that daemons stay connected to
	Small  Size = 128 // other local sockets
)

const (
	// The node reserves minReserve descriptors, plus 1/reserveShare of the limit, for its
	// files, its outgoing connections and its child processes.
	minReserve   = 128
	reserveShare = 32
	// minShare is the smallest share, so that a server works however low the limit is.
	minShare = 2

	// Local is the host name reported for a connection to a Unix socket.
	Local = "a local program"

	remedy    = "Raise the limit of open files (LimitNOFILE in the service, or 'ulimit -n' before starting), and restart the node."
	quietTime = 10 * time.Minute // the condition ends after this long without a refusal
)

// Limit returns the process's limit of open files.
func Limit() int {
	var l syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_NOFILE, &l) != nil {
		return math.MaxInt32
	}
	return int(min(l.Cur, math.MaxInt32))
}

// Budget divides the available file descriptors among servers. It is safe for concurrent
// use. A nil *Budget grants every claim.
type Budget struct {
	limit, usable int
	health        *status.Board
	log           *slog.Logger
	agents        *Share

	mu     sync.Mutex
	shares map[string]*Share
}

// Share is the number of descriptors that one server may use.
type Share struct {
	budget  *Budget
	name    string
	wanted  int
	limit   atomic.Int64
	refused atomic.Uint64
	last    time.Time // time of the latest refusal; guarded by budget.mu
	lines   logging.Refusals
}

// New returns a budget for a process that may have limit files open.
func New(limit int, board *status.Board, log *slog.Logger) *Budget {
	b := &Budget{limit: limit, usable: max(limit-minReserve-limit/reserveShare, limit/2), health: board, log: log}
	b.agents = b.newShare("agents", math.MaxInt32, b.usable)
	b.shares = map[string]*Share{b.agents.name: b.agents}
	return b
}

func (b *Budget) newShare(name string, wanted, limit int) *Share {
	s := &Share{budget: b, name: name, wanted: wanted}
	s.limit.Store(int64(limit))
	return s
}

// Claim returns a server's share of the budget. wanted is the largest number of descriptors
// that the server asks for. name identifies the server in metrics and in the log. A later
// claim with the same name gets the same share.
func (b *Budget) Claim(name string, size Size, wanted int) *Share {
	if b == nil {
		return b.newShare(name, wanted, wanted)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.shares[name] == nil {
		limit := min(wanted, max(min(b.usable/int(size), b.agents.Limit()/4), minShare))
		b.shares[name] = b.newShare(name, wanted, limit)
		b.agents.limit.Add(-int64(limit))
	}
	return b.shares[name]
}

// Agents returns the share of the agents' port, which gets all descriptors that no other
// server has claimed. It shrinks with each call of Claim.
func (b *Budget) Agents() *Share {
	if b == nil {
		return b.newShare("agents", math.MaxInt32, math.MaxInt32)
	}
	return b.agents
}

// The maximum number of shares of each size that a node's servers claim. Each syslog port
// claims one more large share.
const largeShares, mediumShares, smallShares = 1, 9, 10

// MaxAgents returns how many agents can connect to a node with the given limit of open
// files, if all its other servers take their full shares.
func MaxAgents(limit, syslogPorts int) int {
	b := New(limit, nil, nil)
	for i, size := range slices.Concat(slices.Repeat([]Size{Large}, largeShares+syslogPorts),
		slices.Repeat([]Size{Medium}, mediumShares), slices.Repeat([]Size{Small}, smallShares)) {
		b.Claim(strconv.Itoa(i), size, limit)
	}
	return b.agents.Limit()
}

// Limit returns how many descriptors the server may use.
func (s *Share) Limit() int { return int(s.limit.Load()) }

// IsShort reports whether the server got fewer descriptors than it wanted.
func (s *Share) IsShort() bool { return s.Limit() < s.wanted }

// SilentGrace returns how long a full server waits before it closes a connection that has
// sent nothing. The time is shorter right after a refusal, so that a flood of silent
// connections doesn't keep real clients in the listen backlog. It returns 0 if the server
// got all the descriptors that it wanted.
func (s *Share) SilentGrace() time.Duration {
	if !s.IsShort() {
		return 0
	}
	s.budget.mu.Lock()
	defer s.budget.mu.Unlock()
	if time.Since(s.last) < time.Second {
		return 25 * time.Millisecond
	}
	return 250 * time.Millisecond
}

// Refused records that the server was at its limit and has refused or closed a connection
// from the given host. If the server got fewer descriptors than it wanted, Refused counts
// and logs the refusal and raises the health condition.
func (s *Share) Refused(host string) {
	b := s.budget
	if !s.IsShort() {
		return
	}
	s.refused.Add(1)
	s.lines.Log(b.log, slog.LevelWarn, "Too few file descriptors; closed a connection from "+host+". "+remedy,
		slog.String("server", s.name), slog.Int("connections", s.Limit()), slog.Int("open_files", b.limit))
	b.mu.Lock()
	defer b.mu.Unlock()
	before := s.last
	if s.last = time.Now(); s.last.Sub(before) >= quietTime {
		b.updateLocked()
	}
}

// updateLocked raises the health condition if a server has recently refused connections,
// and clears it otherwise.
func (b *Budget) updateLocked() {
	var full []string
	for _, name := range sorted.Keys(b.shares) {
		if s := b.shares[name]; time.Since(s.last) < quietTime {
			full = append(full, fmt.Sprintf("%s (at most %d)", name, s.Limit()))
		}
	}
	if full == nil {
		b.health.Clear(Condition)
		return
	}
	detail := fmt.Sprintf("The node may open only %d files, and has refused connections: %s.", b.limit, strings.Join(full, ", "))
	b.health.Raise(Condition, detail, remedy)
}

// Run updates the health board every minute until ctx ends. The warning about refused
// connections is cleared ten minutes after the last refusal.
func (b *Budget) Run(ctx context.Context) error {
	for lifecycle.Sleep(ctx, time.Minute) {
		b.mu.Lock()
		b.updateLocked()
		b.mu.Unlock()
	}
	return nil
}

// Status holds the shares by name.
type Status map[string]ShareStatus

// ShareStatus describes one share.
type ShareStatus struct {
	Limit   int    `json:"limit"`
	Refused uint64 `json:"refused"`
}

// Status returns each share's descriptor limit and number of refused connections.
func (b *Budget) Status() Status {
	b.mu.Lock()
	defer b.mu.Unlock()
	all := make(Status, len(b.shares))
	for name, s := range b.shares {
		all[name] = ShareStatus{s.Limit(), s.refused.Load()}
	}
	return all
}

// Measure implements status.Measurer.
func (all Status) Measure(m status.Samples) {
	for name, s := range all {
		m.Gauge("descriptors_share", "File descriptors that a server may use.", float64(s.Limit), "server", name)
		m.Counter("descriptors_refused_total", "Connections refused or closed for lack of file descriptors.", float64(s.Refused), "server", name)
	}
}
