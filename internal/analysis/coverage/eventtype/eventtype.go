// Package eventtype sorts events into the types that coverage tells apart, and remembers when each
// agent has last sent each type (docs/reference/coverage.md#types-of-events).
package eventtype

import (
	"iter"
	"math/bits"
	"strconv"
)

// Type is a type of events. Files and messages hold its number, so never change or reuse one.
type Type uint8

// The types. Sysmon returns further ones.
const (
	None Type = iota

	UnixLogin
	AuditLogin
	AuthLog // another line of the log that would have the logins
	WindowsLogon
	SecurityLog // another event of the channel Security

	ProcessCreation     // event 4688 with a command line
	BareProcessCreation // event 4688 without one
	AuditExecve
	AuditSyscall // a system call without execve's record
	AuditLog     // another record of auditd
	LinuxSysmonProcess
	SudoCommand
	CronCommand

	ScriptBlock
	SuspectScriptBlock // PowerShell logs these as warnings, even while the logging of script blocks is off
	ModuleLog
	PowerShellLog // another event of PowerShell's channels

	FileIntegrity
	Inventory
	PolicyScan

	beforeSysmon Type = 31
)

const lastSysmonID = 29

// Count is higher than every type.
const Count = beforeSysmon + lastSysmonID + 1

// Sysmon returns the type of Sysmon's events with an id, or None if the id is unknown.
func Sysmon(id int) Type {
	if id < 1 || id > lastSysmonID {
		return None
	}
	return beforeSysmon + Type(id)
}

// SysmonID returns the id of a type of Sysmon, or else 0.
func (t Type) SysmonID() int { return max(int(t)-int(beforeSysmon), 0) }

var names = [beforeSysmon + 1]string{
	UnixLogin:           "logins",
	AuditLogin:          "auditd's logins",
	AuthLog:             "the authentication log",
	WindowsLogon:        "Windows' logons",
	SecurityLog:         "the Security log",
	ProcessCreation:     "event 4688",
	BareProcessCreation: "event 4688 without command lines",
	AuditExecve:         "auditd's execve records",
	AuditSyscall:        "auditd's other system calls",
	AuditLog:            "the audit log",
	LinuxSysmonProcess:  "the processes of Sysmon for Linux",
	SudoCommand:         "sudo's commands",
	CronCommand:         "cron's commands",
	ScriptBlock:         "PowerShell's script blocks",
	SuspectScriptBlock:  "PowerShell's warnings about script blocks",
	ModuleLog:           "PowerShell's module log",
	PowerShellLog:       "PowerShell's other events",
	FileIntegrity:       "file integrity monitoring",
	Inventory:           "the inventory",
	PolicyScan:          "policy scans",
}

var sysmonSubjects = [lastSysmonID + 1]string{
	1: "processes", 2: "changed file times", 3: "connections", 4: "its own state", 5: "ended processes",
	6: "drivers", 7: "libraries", 8: "remote threads", 9: "raw disk access", 10: "access to processes",
	11: "new files", 12: "registry keys", 13: "registry values", 14: "renamed registry keys", 15: "file streams",
	16: "its configuration", 17: "new pipes", 18: "connected pipes", 19: "WMI filters", 20: "WMI consumers",
	21: "WMI bindings", 22: "DNS queries", 23: "archived files", 24: "the clipboard", 25: "process tampering",
	26: "deleted files", 27: "blocked programs", 28: "blocked shredding", 29: "new programs",
}

// String returns a name for sentences, such as "Sysmon's event 13 (registry values)".
func (t Type) String() string {
	if id := t.SysmonID(); id > 0 {
		return "Sysmon's event " + strconv.Itoa(id) + " (" + sysmonSubjects[id] + ")"
	}
	return names[t]
}

// Set is a set of types.
type Set uint64

// AllSysmon holds the types of Sysmon for Windows.
const AllSysmon Set = (1<<lastSysmonID - 1) << (beforeSysmon + 1)

// SetOf returns the set of some types.
func SetOf(types ...Type) (s Set) {
	for _, t := range types {
		s |= 1 << t
	}
	return s
}

// Has reports whether t is in the set.
func (s Set) Has(t Type) bool { return s&(1<<t) != 0 }

// All returns the types in the order of their numbers.
func (s Set) All() iter.Seq[Type] {
	return func(yield func(Type) bool) {
		for rest := s; rest != 0; rest &= rest - 1 {
			if !yield(Type(bits.TrailingZeros64(uint64(rest)))) {
				return
			}
		}
	}
}

// Names returns the names of the types.
func (s Set) Names() []string {
	found := make([]string, 0, bits.OnesCount64(uint64(s)))
	for t := range s.All() {
		found = append(found, t.String())
	}
	return found
}
