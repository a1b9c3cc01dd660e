package sigma

import (
	"path"
	"slices"
	"strings"
)

// This file knows what the arguments of common Linux programs mean.

// programName returns the name of a program's file, without the version or variant that
// distributions append: python for /usr/bin/python3.11, nc for /bin/nc.openbsd.
func programName(image string) string {
	name := strings.TrimSuffix(image[strings.LastIndexByte(image, '/')+1:], " (deleted)")
	switch stem := strings.TrimRight(name, "0123456789."); stem {
	case "python", "perl", "php", "ruby", "lua":
		return stem
	case "platform-python":
		return "python"
	}
	switch stem, _, _ := strings.Cut(name, "."); stem {
	case "nc", "vim":
		return stem
	}
	return name
}

func isShell(program string) bool {
	return launchers[program] == shellLauncher
}

// isMultiCall reports whether a program does the job of the name by which it is called.
func isMultiCall(program string) bool { return program == "busybox" || program == "coreutils" }

// launcher describes a program that runs its arguments as a command.
type launcher struct {
	valued      string // the letters of its options that take a value
	final       string // the letters of its options with which it runs no file
	operands    int    // the number of its operands before the command
	changesUser bool
	runsScript  bool // a name without a slash is a file in the current directory
}

var shellLauncher = launcher{valued: "o", final: "sn", runsScript: true}

var launchers = map[string]launcher{
	"busybox": {}, "chronic": {}, "nohup": {}, "setsid": {}, "stdbuf": {valued: "ioe"}, "time": {valued: "fo"},
	"command": {final: "vV"}, "env": {valued: "uC"}, "exec": {valued: "a"}, "xargs": {valued: "adEILnPs"},
	"nice": {valued: "n"}, "ionice": {valued: "cn", final: "p"},
	"chroot": {operands: 1}, "flock": {valued: "wE", operands: 1}, "timeout": {valued: "ks", operands: 1},

	"sudo": {valued: "CDghpRrtTUu", final: "el", changesUser: true}, "doas": {valued: "u", changesUser: true},
	"runuser": {valued: "gGu", final: "l", changesUser: true},

	"sh": shellLauncher, "bash": shellLauncher, "dash": shellLauncher, "ash": shellLauncher, "ksh": shellLauncher, "zsh": shellLauncher,
	"python": {valued: "WX", final: "cm", runsScript: true}, "perl": {valued: "I", final: "ceE", runsScript: true},
}

// command returns the command among the arguments that follow the launcher's name, or nothing.
func (l launcher) command(arguments []string) []string {
	operands := l.operands
	for i := 0; i < len(arguments); i++ {
		switch argument := arguments[i]; {
		case argument == "-" && l.runsScript, isShortOption(argument) && strings.ContainsAny(argument, l.final):
			return nil
		case isShortOption(argument) && strings.IndexAny(argument, l.valued) == len(argument)-1:
			i++
		case argument == "" || argument[0] == '-' || isAssignment(argument):
		case operands > 0:
			operands--
		default:
			return arguments[i:]
		}
	}
	return nil
}

func isShortOption(argument string) bool {
	return len(argument) > 1 && argument[0] == '-' && argument[1] != '-'
}

// shellTextOf returns the text that a program has a shell run, or "". The text takes all remaining
// arguments, because Sysmon and older versions of sudo don't say where one ends.
func shellTextOf(program string, arguments []string) string {
	if program == "eval" {
		return strings.Join(arguments, " ")
	}
	switchesUser := program == "su" || program == "runuser"
	if !isShell(program) && !switchesUser && program != "flock" {
		return ""
	}
	for i, argument := range arguments {
		combinesC := isShortOption(argument) && strings.Contains(argument, "c") && isShell(program) // as in "bash -lc"
		precedesC := i+1 < len(arguments) && arguments[i+1] == "-c"
		switch {
		case argument == "-c" || argument == "--command" || combinesC:
			return strings.TrimPrefix(strings.Join(arguments[i+1:], " "), "-- ")
		case switchesUser || strings.HasPrefix(argument, "-"): // a user's name, or another option
		case i > 0 && shellLauncher.command(arguments[i-1:i+1]) == nil: // the value of an option
		case program == "flock" && precedesC: // the file of the lock
		default:
			return "" // the further options are those of a script or command
		}
	}
	return ""
}

// writtenFiles returns the files that a program's arguments tell it to write.
func writtenFiles(program string, arguments []string) []string {
	switch program {
	case "tee":
		return operandsOf(arguments)
	case "cp", "mv", "install", "ln":
		return copiedFiles(arguments)
	case "sed":
		operands := operandsOf(arguments)
		editsInPlace := func(a string) bool { return a == "--in-place" || isShortOption(a) && strings.Contains(a, "i") }
		if slices.ContainsFunc(arguments, editsInPlace) && len(operands) > 1 {
			return operands[len(operands)-1:]
		}
	case "dd":
		return optionValue(arguments, "", "of")
	case "curl":
		return optionValue(arguments, "o", "--output")
	case "wget":
		return optionValue(arguments, "O", "--output-document")
	}
	return nil
}

func operandsOf(arguments []string) []string {
	return slices.DeleteFunc(slices.Clone(arguments), func(a string) bool { return a == "" || a[0] == '-' })
}

// copiedFiles returns the destination of cp and its kin.
func copiedFiles(arguments []string) []string {
	operands := operandsOf(arguments)
	if len(operands) < 2 || slices.Contains(arguments, "-t") || slices.Contains(arguments, "-d") {
		return nil
	}
	source, destination := operands[len(operands)-2], operands[len(operands)-1]
	if strings.HasSuffix(destination, "/") || strings.HasSuffix(destination, ".d") || destination == "." {
		destination += "/" + path.Base(source)
	}
	return []string{destination}
}

// optionValue returns the value of an option, which has a letter and a long name, as a list of one.
func optionValue(arguments []string, letter, name string) []string {
	for i, argument := range arguments {
		option, value, hasValue := strings.Cut(argument, "=")
		switch {
		case option == name && hasValue:
			return []string{value}
		case i+1 == len(arguments) || arguments[i+1] == "-":
		case argument == name, letter != "" && isShortOption(argument) && strings.HasSuffix(argument, letter):
			return arguments[i+1 : i+2]
		}
	}
	return nil
}
