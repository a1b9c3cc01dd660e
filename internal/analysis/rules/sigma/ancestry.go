package sigma

import (
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/ancestry"
	"testudo/internal/platform/fold"
)

// This file reads the records for package ancestry, and offers its result to the rules.

// ancestryName is the field with the paths of event.Event.Ancestry.
const ancestryName = "Ancestry"

// maxComm is the number of bytes that the kernel keeps of a program's name.
const maxComm = 15

// ReportedProcess fills r with what a decoded event of auditd or Sysmon for Linux says about its process.
// It returns false for other events, and if no rule has the field Ancestry. r is valid as long as the
// event's texts.
func (m *Matcher) ReportedProcess(e *event.Event, r *ancestry.Record) bool {
	if m.set.ancestryField == noField {
		return false
	}
	if m.readProcess(e, r) {
		return true
	}
	return e.Envelope != nil && e.Envelope.Other != nil && m.readProcess(e.Envelope.Other, r)
}

// NeededAncestry reports whether the result of the last Match can depend on the event's Ancestry.
func (m *Matcher) NeededAncestry() bool { return m.neededAncestry }

func (m *Matcher) addAncestry() {
	for program := range m.ancestry.Paths() {
		m.add(ancestryName, program)
	}
}

func (m *Matcher) readProcess(e *event.Event, r *ancestry.Record) bool {
	switch {
	case isAudit(e.Log):
		*r = m.auditProcess(e.Log)
	case isSysmon(e.Log):
		*r = sysmonProcess(e.Log)
		r.Time = e.Received
	default:
		return false
	}
	return r.PID != 0 || r.IsBoot
}

// auditProcess reads only as much of an event as the record needs, because every process comes this way.
func (m *Matcher) auditProcess(log string) (r ancestry.Record) {
	b := &m.audit
	b.records = appendAuditRecords(b.records[:0], log)
	var call systemCall
	for _, record := range b.records {
		switch record.kind {
		case "SYSCALL":
			r.Time, r.Serial = record.stamp()
			for rest := record.fields; rest != "" && call.image == ""; { // exe follows the other fields that matter
				var f auditField
				f, rest = cutAuditField(rest, false)
				call.take(f)
			}
		case "EXECVE":
			r.IsStart = !call.hasFailed
		case "SYSTEM_BOOT":
			r.IsBoot = true
		}
	}
	if program := programName(call.image); isInterpreter(program) || isPackageManager(program) {
		b.readArguments(&call.process)
	}
	if node, hasNode := strings.CutPrefix(log, "node="); hasNode {
		r.Node, _, _ = strings.Cut(node, " ")
	}
	r.Identity = call.session
	r.ParentIdentity = call.session
	r.PPID = parsePID(call.parentID)
	call.describe(&r, call.comm)
	return r
}

// readArguments sets the arguments and the directory of a process from b.records. An event that
// reports no start has only the process's title.
func (b *auditBuffers) readArguments(p *process) {
	b.arguments = b.arguments[:0]
	for _, r := range b.records {
		switch {
		case r.kind == "CWD":
			p.directory = r.value("cwd")
		case r.kind == "EXECVE":
			b.arguments = b.appendArguments(b.arguments, r)
		case r.kind == "PROCTITLE" && len(b.arguments) == 0:
			b.arguments = slices.AppendSeq(b.arguments, strings.FieldsSeq(r.value("proctitle")))
		}
	}
	p.arguments = b.arguments
}

// stamp returns the time and the serial number of a record, whose fields begin with "SECONDS.MILLISECONDS:SERIAL)".
func (r auditRecord) stamp() (time.Time, uint64) {
	stamp, _, _ := strings.Cut(r.fields, ")")
	seconds, rest, _ := strings.Cut(stamp, ".")
	milliseconds, serial, _ := strings.Cut(rest, ":")
	number := func(text string) uint64 {
		n, _ := strconv.ParseUint(text, 10, 40) // 0 stands for a malformed number
		return n
	}
	return time.UnixMilli(int64(number(seconds)*1000 + number(milliseconds))), number(serial)
}

func sysmonProcess(log string) (r ancestry.Record) {
	var p process
	for name, value := range sysmonValues(log) {
		p.takeSysmon(name, value)
		switch name {
		case "EventID":
			r.IsStart = value == "1"
		case "Computer":
			r.Node = value
		case "ProcessGuid":
			r.Identity = value
		case "ParentProcessGuid":
			r.ParentIdentity = value
		case "ParentProcessId":
			r.PPID = parsePID(value)
		}
	}
	p.describe(&r, "")
	if p.parentUser == "root" || p.parentUser == p.user {
		parent := process{image: p.parentImage, arguments: strings.Split(p.parentLine, " ")}
		r.ParentPrograms = parent.programs("")
	}
	return r
}

func parsePID(text string) uint32 {
	pid, err := strconv.ParseUint(text, 10, 32)
	if err != nil {
		return 0
	}
	return uint32(pid)
}

// describe fills in the parts of a record that auditd and Sysmon report alike.
func (p *process) describe(r *ancestry.Record, comm string) {
	r.PID = parsePID(p.id)
	r.IsRoot = p.user == "root"
	r.IsInteractive = p.isInteractive()
	r.Programs = p.programs(comm)
}

// programs returns the paths under which a process appears in an ancestry. A package manager that
// runs a command from its own command line has none, so that it doesn't excuse that command.
func (p *process) programs(comm string) ancestry.Programs {
	if len(p.arguments) > 0 && isPackageManager(programName(p.image)) && slices.ContainsFunc(p.arguments[1:], isHookOption) {
		return ancestry.Programs{}
	}
	return ancestry.Programs{strings.TrimSuffix(p.image, " (deleted)"), p.script(comm)}
}

func isInterpreter(program string) bool { return launchers[program].runsScript || program == "ruby" }

func isPackageManager(program string) bool {
	return slices.Contains([]string{"apt", "apt-get", "aptitude", "dpkg", "rpm"}, program)
}

// isHookOption reports whether an argument gives apt, dpkg or rpm a command to run.
func isHookOption(argument string) bool {
	option, _, _ := strings.Cut(fold.ToLower(argument), "=")
	return strings.Contains(option, "-invoke") || strings.Contains(option, "pre-install-pkgs") ||
		slices.Contains([]string{"--status-logger", "--eval", "--pipe"}, option) || argument == "-E"
}

// script returns the path of the script that one of the system's interpreters runs, or "". Options
// can make an interpreter run something else, so after options the script must have given the process
// its name, comm.
func (p *process) script(comm string) string {
	program := programName(p.image)
	isInstalled := strings.HasPrefix(p.image, "/usr/") || strings.HasPrefix(p.image, "/bin/")
	if len(p.arguments) < 2 || !isInterpreter(program) || !isInstalled || shellTextOf(program, p.arguments[1:]) != "" {
		return ""
	}
	command := launchers[program].command(p.arguments[1:])
	if command == nil || strings.Contains(command[0], "..") { // a link before ".." leads elsewhere
		return ""
	}
	name := path.Base(command[0])
	hasOptions := len(command) < len(p.arguments)-1
	if hasOptions && comm != name[:min(len(name), maxComm)] {
		return ""
	}
	return p.resolve(command[0])
}

// isInteractive reports whether a process runs commands from its input: a shell without a script or
// a text, a pager or an editor. Package managers start these for their users.
func (p *process) isInteractive() bool {
	program := programName(p.image)
	if !isShell(program) {
		return slices.Contains([]string{"less", "more", "vi", "vim", "nano"}, program)
	}
	if len(p.arguments) == 0 {
		return true
	}
	arguments := p.arguments[1:]
	return shellTextOf(program, arguments) == "" && shellLauncher.command(arguments) == nil
}
