package cli

import (
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"testudo/internal/cli/command"
)

// renamedVerbs maps the earlier path of a command to its present name. The earlier names keep
// working, but the help doesn't show them.
var renamedVerbs = map[string]string{
	"enroll": "enrol", "simulate enroll": "enrol", "bench enroll": "enrol", "groups create": "add",
}

// leadingFlags select the node, and may stand before the command. Each takes a value.
var leadingFlags = []string{"--home", "--url", "--user", "--password-file", "--ca", "--fingerprint"}

// commandFirst returns a command line in the order that the parser needs: the command under its
// present name, then the leading flags, then the other words.
func commandFirst(root *kong.Node, words []string) []string {
	var path, flags []string
	verb := root
	for len(words) > 0 && !verb.Leaf() {
		if name, _, joined := strings.Cut(words[0], "="); slices.Contains(leadingFlags, name) && (joined || len(words) > 1) {
			n := 2
			if joined {
				n = 1
			}
			flags, words = append(flags, words[:n]...), words[n:]
			continue
		}
		name := words[0]
		if present, renamed := renamedVerbs[strings.Join(append(slices.Clip(path), name), " ")]; renamed {
			name = present
		}
		child, unknown := command.FindVerb(verb, []string{name})
		if len(unknown) > 0 {
			break
		}
		verb, path, words = child, append(path, name), words[1:]
	}
	if verb == root && !root.Leaf() {
		switch {
		case len(words) == 0:
			return []string{"--help"}
		case words[0] == "--version" || words[0] == "-V": // not a global flag, since "agents" has its own --version
			return slices.Concat([]string{"version"}, words[1:])
		}
	}
	// A shell alias with --home must not get in the way of the help, or hide a mistyped command.
	if verb.Name == "help" || verb.Name == "version" || !verb.Leaf() && verb.DefaultCmd == nil {
		flags = nil
	}
	return slices.Concat(path, flags, words)
}

// flagsFirst moves the flags of a command before its arguments. The parser would end a list of
// arguments at the first flag, and refuse the rest.
func flagsFirst(root *kong.Node, words []string) []string {
	verb, rest := command.FindVerb(root, words)
	if n := len(verb.Positional); n == 0 || !verb.Positional[n-1].IsSlice() || verb.Positional[n-1].Passthrough || verb.Passthrough {
		return words
	}
	ordered, arguments := slices.Clone(words[:len(words)-len(rest)]), []string{}
	for ; len(rest) > 0 && rest[0] != "--"; rest = rest[1:] {
		name, _, joined := strings.Cut(rest[0], "=")
		f := command.FindFlag(verb, name)
		switch needsNext := takesValue(f) && !joined; {
		case needsNext && len(rest) == 1:
			return words // the parser reports the missing value
		case needsNext:
			ordered, rest = append(ordered, rest[:2]...), rest[1:]
		case f != nil:
			ordered = append(ordered, rest[0])
		default:
			arguments = append(arguments, rest[0])
		}
	}
	return slices.Concat(ordered, arguments, rest)
}

// takesValue reports whether f takes the next argument as its value. It returns false
// if f is nil.
func takesValue(f *kong.Flag) bool { return f != nil && !f.IsBool() && !f.IsCounter() }

// repeatedFlag returns a flag that takes one value and is given several, or nil. The parser would
// silently keep the last.
func repeatedFlag(run *kong.Context) *kong.Flag {
	given := map[*kong.Flag]bool{}
	for _, step := range run.Path {
		if f := step.Flag; takesValue(f) && !f.IsCumulative() && !step.Resolved {
			if given[f] {
				return f
			}
			given[f] = true
		}
	}
	return nil
}
