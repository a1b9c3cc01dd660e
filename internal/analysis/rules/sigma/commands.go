package sigma

import (
	"strconv"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/platform/fold"
)

// readCommand offers the command in a line of sudo or cron as a process.
func (m *Matcher) readCommand() {
	d := m.event.Decoder
	switch {
	case d == nil:
	case d.Name == "sudo" && m.wantsImplied():
		m.readSudo()
	case d.Name == "cron" && m.wantsImplied():
		m.readCron()
	}
}

func (m *Matcher) readCron() {
	command := m.event.Field("command")
	if command == "" {
		return
	}
	p := process{parentImage: "/usr/sbin/cron"}
	if fold.Equal(m.event.Program, "crond") {
		p.parentImage = "/usr/sbin/crond"
	}
	p.user, _ = m.event.Static.Get(event.DstUser)
	p.run([]string{"/bin/sh", "-c", command})
	m.start(&p)
}

// readSudo reads "USER : [REASON ; ]TTY=... ; COMMAND=...". Only a refusal has a reason.
func (m *Matcher) readSudo() {
	e := m.event
	p := process{parentImage: "/usr/bin/sudo", directory: e.Field("pwd")}
	p.user, _ = e.Static.Get(event.DstUser)
	p.parentUser, _ = e.Static.Get(event.SrcUser)
	_, details, _ := strings.Cut(e.Log, " : ")
	if piece, isContinued := strings.CutPrefix(details, "(command continued) "); isContinued {
		// The piece begins among the arguments of a program that an earlier line names.
		m.followText(p, ": "+strings.Join(sudoArguments(piece), " "))
		return
	}
	if !isAssignment(strings.TrimLeft(details, " ")) { // sudo-rs leaves a blank for a missing terminal
		return
	}
	// The name of the working directory can imitate the members after it, so each may be the command.
	for command, ok := e.Field("command"), true; ok; {
		arguments := sudoArguments(command)
		if arguments == nil {
			return
		}
		p.run(arguments)
		if !m.mayImply(&p) {
			return
		}
		if arguments[0] != "list" { // sudo -l
			m.offerProcess(&p)
			m.follow(&p)
		}
		_, command, ok = strings.Cut(command, " ; COMMAND=")
	}
}

// sudoArguments splits a command that sudo has logged. Since 1.9.13, sudo puts an argument with
// blanks in single quotes, and a backslash before a quote or backslash. It writes control
// characters, and blanks in the program's path, in octal: #012 or #040.
func sudoArguments(command string) (arguments []string) {
	var argument []byte
	isQuoted := false
	for i := 0; i < len(command); i++ {
		c, rest := command[i], command[i+1:]
		switch {
		case c == '\\' && rest != "" && (rest[0] == '\\' || rest[0] == '\''):
			argument = append(argument, rest[0])
			i++
		case c == '#' && len(rest) >= 3 && rest[0] == '0':
			code, err := strconv.ParseUint(rest[:3], 8, 8)
			if err == nil && code <= ' ' {
				c = byte(code)
				i += 3
			}
			argument = append(argument, c)
		case c == '\'' && !isQuoted && len(argument) == 0:
			isQuoted = true
		case c == '\'' && isQuoted && (rest == "" || rest[0] == ' '):
			isQuoted = false
		case c == ' ' && !isQuoted:
			arguments = append(arguments, string(argument))
			argument = argument[:0]
		default:
			argument = append(argument, c)
		}
	}
	if len(argument) > 0 {
		arguments = append(arguments, string(argument))
	}
	return arguments
}
