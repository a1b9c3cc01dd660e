package sigma

import (
	"path"
	"slices"
	"strings"
)

// process is a Linux process that an event reports, or that the command line of another one
// implies. Whatever is unknown is empty.
type process struct {
	image     string
	arguments []string // the first is the name by which it was called
	line      string   // the arguments, joined

	id, user, group, logonID, directory string
	parentImage, parentLine, parentUser string

	redirections []redirection
	pipedFrom    []string // the programs before it in a pipeline

	depth int // the number of commands and substitutions around it
}

// Bounds of what one event implies.
const (
	maxImplied      = 1000    // processes and written files
	impliedBytes    = 8 << 10 // each counts once more for so many bytes of its command lines and paths
	maxImpliedDepth = 12
	maxPipedFrom    = 8
)

// run sets the command of p. A program that the shell would search for gets the directory "/",
// since rules test the end of an image from its last slash.
func (p *process) run(arguments []string) {
	p.arguments = arguments
	p.line = strings.Join(arguments, " ")
	if strings.Contains(arguments[0], "/") {
		p.image = p.resolve(arguments[0])
	} else {
		p.image = "/" + arguments[0]
	}
}

// child returns a process that p starts, still without a command.
func (p *process) child() process {
	c := *p
	c.parentImage, c.parentLine, c.parentUser = p.image, p.line, p.user
	c.redirections = nil
	c.depth++
	return c
}

// resolve returns a file's absolute path, if that is known.
func (p *process) resolve(file string) string {
	if file == "" || p.directory == "" || strings.IndexByte("/~$", file[0]) >= 0 {
		return path.Clean(file)
	}
	return path.Join(p.directory, file)
}

// followReported offers what a process implies that auditd or Sysmon has reported.
func (m *Matcher) followReported(p *process) {
	if len(p.arguments) == 0 || !m.wantsImplied() {
		return
	}
	// The kernel resolves links, but rules name /bin/nc rather than /bin/nc.openbsd.
	directory, file := path.Split(p.image)
	if called := strings.TrimPrefix(path.Base(p.arguments[0]), "-"); called != file {
		link := *p
		link.image = directory + called
		m.offerProcess(&link)
		if isMultiCall(file) {
			p = &link
		}
	}
	if file != "sudo" { // it may refuse, and logs the command if it doesn't
		m.follow(p)
	}
}

func (m *Matcher) wantsImplied() bool { return m.wants(processFormat) || m.wants(writeFormat) }

// start offers a process and all that it implies. It returns the program that does the work in the end.
func (m *Matcher) start(p *process) string {
	if !m.mayImply(p) {
		return ""
	}
	inherited := len(m.silenced)
	m.offerProcess(p)
	program := m.follow(p)
	m.silenced = m.silenced[:inherited]
	return program
}

// follow is like start for a process that has been offered.
func (m *Matcher) follow(p *process) string {
	program, arguments := programName(p.image), p.arguments[1:]
	for _, r := range p.redirections {
		if r.operator != "<" {
			m.offerWrite(p, program, r.file, "")
		}
	}
	for _, file := range writtenFiles(program, arguments) {
		m.offerWrite(p, program, file, "")
	}
	l, isLauncher := launchers[program]
	if !isLauncher && program != "su" && program != "eval" {
		return program
	}
	c := p.child()
	if l.changesUser || program == "su" {
		c.user = ""
		c.group = ""
	}
	if text := shellTextOf(program, arguments); text != "" {
		c.id = ""
		m.followText(c, text)
		return program
	}
	command := l.command(arguments)
	if !isLauncher || command == nil {
		return program
	}
	c.run(command)
	if l.runsScript {
		c.image = c.resolve(command[0])
	}
	return m.start(&c)
}

// followText offers each simple command of a shell's text. They all inherit from the process p.
func (m *Matcher) followText(p process, text string) {
	for t := (shellText{rest: text}); t.rest != "" && m.implied <= maxImplied; {
		c := t.next()
		for _, inner := range c.substituted {
			subshell := p
			subshell.depth++
			if m.mayImply(&subshell) {
				m.followText(subshell, inner)
			}
		}
		if c.words == nil && c.redirections == nil {
			continue
		}
		if c.words == nil {
			c.words = []string{":"} // the shell's command that does nothing
		}
		p.run(c.words)
		p.redirections = c.redirections
		program := m.start(&p)
		if program == "cd" && len(c.words) == 2 {
			p.directory = p.resolve(c.words[1])
		}
		if !c.isPiped {
			p.pipedFrom = nil
		} else if n := len(p.pipedFrom); n < maxPipedFrom {
			p.pipedFrom = append(p.pipedFrom[:n:n], program)
		}
	}
}

// linuxProcesses is the logsource whose records imply further ones.
var linuxProcesses = Logsource{Product: "linux", Category: "process_creation"}

// isSilenced reports whether a filter drops the rule's match of the current process, or has dropped
// that of a process which implies it. A silence would otherwise have to name each implied process.
func (m *Matcher) isSilenced(r *Rule) bool {
	if r.Filters == nil || r.Logsource != linuxProcesses {
		return false
	}
	if slices.Contains(m.silenced, r) {
		return true
	}
	unfiltered := r.condition
	for range r.Filters {
		unfiltered = unfiltered.children[0]
	}
	if !m.holds(unfiltered) || m.holds(r.condition) {
		return false
	}
	m.silenced = append(m.silenced, r)
	return true
}

// mayImply counts one more record of the event, and reports whether it is within the bounds.
func (m *Matcher) mayImply(p *process) bool {
	paths := (1 + len(p.redirections)) * (1 + len(p.directory)) // each is resolved against the directory
	m.implied += 1 + (len(p.line)+len(p.parentLine)+paths)/impliedBytes
	if m.implied > maxImplied || p.depth > maxImpliedDepth {
		m.event.NoteGaveUp("Sigma's reader of command lines")
		return false
	}
	return true
}

func (m *Matcher) offerProcess(p *process) {
	if !m.wants(processFormat) {
		return
	}
	m.addProcess(p, programName(p.image))
	for _, r := range p.redirections {
		m.add("Redirection", r.operator+p.resolve(r.file))
	}
	for _, program := range p.pipedFrom {
		m.add("PipedFrom", program)
	}
	m.offer(processFormat)
}

// offerWrite offers a file that a process writes. source is the file's name before a rename, or "".
func (m *Matcher) offerWrite(p *process, program, file, source string) {
	if file == "/dev/null" || !m.wants(writeFormat) || !m.mayImply(p) {
		return
	}
	m.addProcess(p, program)
	m.add("TargetFilename", p.resolve(file))
	m.addKnown("SourceFilename", source)
	m.offer(writeFormat)
}

func (m *Matcher) addProcess(p *process, program string) {
	m.put(keywordsField, p.line)
	m.addDecoded() // a silence names the fields of the alert
	m.addKnown("Image", p.image)
	m.addKnown("Program", program)
	m.addKnown("CommandLine", p.line)
	m.addKnown("ProcessId", p.id)
	m.addKnown("User", p.user)
	m.addKnown("Group", p.group)
	m.addKnown("LogonId", p.logonID)
	m.addKnown("CurrentDirectory", p.directory)
	m.addKnown("ParentImage", p.parentImage)
	m.addKnown("ParentCommandLine", p.parentLine)
	m.addKnown("ParentUser", p.parentUser)
	m.addAncestry()
}

// addKnown adds a value unless it is empty.
func (m *Matcher) addKnown(name, value string) {
	if value != "" {
		m.add(name, value)
	}
}

// takeSysmon stores a value of an event of Sysmon for Linux, if it describes the process.
func (p *process) takeSysmon(name, value string) {
	switch name {
	case "Image":
		p.image = value
	case "CommandLine":
		p.line = value
		p.arguments = strings.Split(value, " ")
	case "ProcessId":
		p.id = value
	case "User":
		p.user = value
	case "LogonId":
		p.logonID = value
	case "CurrentDirectory":
		p.directory = value
	case "ParentImage":
		p.parentImage = value
	case "ParentCommandLine":
		p.parentLine = value
	case "ParentUser":
		p.parentUser = value
	}
}
