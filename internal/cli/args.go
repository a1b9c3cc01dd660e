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
		if n := leadingFlagLength(words); n > 0 {
			flags = append(flags, words[:n]...)
			words = words[n:]
			continue
		}
		name := words[0]
		fullName := strings.Join(append(slices.Clip(path), name), " ")
		if present, renamed := renamedVerbs[fullName]; renamed {
			name = present
		}
		child, unknown := command.FindVerb(verb, []string{name})
		if len(unknown) > 0 {
			break
		}
		verb = child
		path = append(path, name)
		words = words[1:]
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
	lacksCommand := !verb.Leaf() && verb.DefaultCmd == nil
	if verb.Name == "help" || verb.Name == "version" || lacksCommand {
		flags = nil
	}
	return slices.Concat(path, flags, words)
}

// leadingFlagLength returns the number of words that a leading flag and its value take at the
// start of words, or 0 if there is no such flag.
func leadingFlagLength(words []string) int {
	name, _, joined := strings.Cut(words[0], "=")
	switch {
	case !slices.Contains(leadingFlags, name):
		return 0
	case joined:
		return 1
	case len(words) > 1:
		return 2
	}
	return 0
}

// flagsFirst moves the flags of a command before its arguments. The parser would end a list of
// arguments at the first flag, and refuse the rest.
func flagsFirst(root *kong.Node, words []string) []string {
	verb, rest := command.FindVerb(root, words)
	if !endsInList(verb) {
		return words
	}
	ordered := slices.Clone(words[:len(words)-len(rest)])
	arguments := []string{}
	for ; len(rest) > 0 && rest[0] != "--"; rest = rest[1:] {
		name, _, joined := strings.Cut(rest[0], "=")
		f := command.FindFlag(verb, name)
		switch needsNext := takesValue(f) && !joined; {
		case needsNext && len(rest) == 1:
			return words // the parser reports the missing value
		case needsNext:
			ordered = append(ordered, rest[:2]...)
			rest = rest[1:]
		case f != nil:
			ordered = append(ordered, rest[0])
		default:
			arguments = append(arguments, rest[0])
		}
	}
	return slices.Concat(ordered, arguments, rest)
}

// endsInList reports whether the last argument of a command is a list in which flags keep their meaning.
func endsInList(verb *kong.Node) bool {
	if len(verb.Positional) == 0 || verb.Passthrough {
		return false
	}
	last := verb.Positional[len(verb.Positional)-1]
	return last.IsSlice() && !last.Passthrough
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

// narrowingFlags limit a change. Without them, it applies to more.
var narrowingFlags = []string{"address", "field", "file", "keep", "level", "node", "prefix", "status"}

// emptySelector returns an optional argument or a narrowing flag of a change that is given but empty,
// or nil. With an unset variable of the shell, the change would be wider than it looks.
func emptySelector(run *kong.Context) *kong.Value {
	if run.Selected() == nil {
		return nil
	}
	path := pathOf(run.Selected())
	if _, isChange := changes[path]; !isChange && path != "alerts resend" {
		return nil
	}
	for _, step := range run.Path {
		switch {
		case step.Positional != nil && !step.Positional.Required && isEmpty(step.Positional):
			return step.Positional
		case step.Flag != nil && slices.Contains(narrowingFlags, step.Flag.Name) && isEmpty(step.Flag.Value):
			return step.Flag.Value
		}
	}
	return nil
}

func isEmpty(v *kong.Value) bool {
	texts := textsOf(v.Target)
	return len(texts) == 0 || slices.Contains(texts, "")
}
