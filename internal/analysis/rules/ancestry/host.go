package ancestry

import (
	"time"

	"testudo/internal/analysis/event"
)

// Record is what one event says about a process.
type Record struct {
	PID  uint32
	PPID uint32 // 0 if the event doesn't say

	// Identity and ParentIdentity tell processes with the same pid apart: a child's ParentIdentity must
	// equal its parent's Identity. Sysmon has a GUID for each process; auditd has only the login session.
	Identity, ParentIdentity string

	Node   string    // the host's name in the record, if it has one
	Time   time.Time // by the host's clock, if the event has that
	Serial uint64    // auditd's serial number, or 0

	Programs       Programs
	ParentPrograms Programs // only from Sysmon; they count if the table lacks the parent

	IsBoot        bool // the event reports a boot, and no process
	IsStart       bool // the event reports an execve
	IsRoot        bool
	IsInteractive bool // the process runs whatever its user types, so it inherits no ancestors
}

// Programs holds the path of a process's executable, and that of its script. Each may be empty.
type Programs [2]string

const (
	maxIdle = 15 * time.Minute
	maxAge  = 6 * time.Hour // ends the ancestry of a daemon that a package's script has started

	maxDepth         = 32   // ancestors that one record keeps alive
	maxAncestryBytes = 1024 // a longer ancestry starts anew

	// wrapDistance is how far a new pid must lie below the highest one to show a wraparound. It is half
	// of the kernel's default pid_max.
	wrapDistance = 16384

	// A record may be overtaken by maxReordered others, or by any number within maxLateness. A serial
	// number that falls further means a reboot.
	maxReordered = 16
	maxLateness  = 10 * time.Second
)

// host holds the processes of one log of one host.
type host struct {
	processes map[uint32]*process

	serial uint64    // the highest since the last boot
	time   time.Time // of that record

	laps    uint32 // how often the pids have wrapped around
	highPID uint32 // the highest pid of this lap
}

type process struct {
	ancestry event.Ancestry
	identity uint64 // hash of Record.Identity
	ppid     uint32
	lap      uint32 // host.laps at its record

	started, seen int64  // Unix seconds of its own record, and of the latest one of it or a descendant
	used          uint64 // Table.clock at that time

	isRoot, isParent bool
}

// hasRebooted reports whether a record, or its serial number, shows a reboot.
func (h *host) hasRebooted(r *Record) bool {
	age := h.time.Sub(r.Time)
	isLate := age > 0 && age <= maxLateness
	return r.IsBoot || r.Serial+maxReordered < h.serial && !isLate
}

// advance follows the host's serial numbers and pids.
func (h *host) advance(r *Record) {
	if r.Serial > h.serial {
		h.serial = r.Serial
		h.time = r.Time
	}
	// The pid of a daemon that writes a file, or that executes itself again, is an old one.
	if !r.IsStart || r.PPID <= 1 {
		return
	}
	if uint64(r.PID)+wrapDistance < uint64(h.highPID) {
		h.laps++
		h.highPID = 0
	}
	h.highPID = max(h.highPID, r.PID)
}

// find returns the process that has a pid, or nil if it is unknown or the pid may have been reused.
func (h *host) find(pid uint32, now int64) *process {
	p := h.processes[pid]
	if p == nil {
		return nil
	}
	idle := max(now-p.seen, p.seen-now) // the host's clock may have been set back
	isExpired := idle > int64(maxIdle/time.Second) || now-p.started > int64(maxAge/time.Second)
	isLapped := h.laps > p.lap+1 || h.laps > p.lap && h.highPID >= pid
	if isExpired || isLapped {
		return nil
	}
	return p
}

// keepAlive marks a process and its ancestors as still running.
func (h *host) keepAlive(p *process, now int64, clock uint64) {
	for depth := 0; p != nil && depth < maxDepth; depth++ {
		p.seen = now
		p.used = clock
		p = h.find(p.ppid, now)
	}
}

// extend returns an ancestry with those of the programs that it lacks. The result shares no memory with them.
func extend(a event.Ancestry, programs Programs) event.Ancestry {
	for _, path := range programs {
		if path == "" || len(path) >= maxAncestryBytes/len(programs) || a.Has(path) {
			continue
		}
		if len(a)+len(path) >= maxAncestryBytes {
			return extend("", programs)
		}
		a = a.With(path)
	}
	return a
}
