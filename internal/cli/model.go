package cli

import (
	"slices"
	"strings"

	"github.com/alecthomas/kong"
)

// The kong parser represents the command line as a tree of commands ("verbs"). The
// help, the man page, shell completion and suggestions all read that tree through the
// functions in this file.

// visibleVerbs returns the direct subcommands of verb that aren't hidden.
func visibleVerbs(verb *kong.Node) []*kong.Node {
	return slices.DeleteFunc(slices.Clone(verb.Children), func(child *kong.Node) bool { return child.Hidden })
}

// visibleFlags returns the flags of verb itself that aren't hidden.
func visibleFlags(verb *kong.Node) []*kong.Flag {
	return slices.DeleteFunc(slices.Clone(verb.Flags), func(f *kong.Flag) bool { return f.Hidden })
}

// flagSummary returns the forms of a flag, such as "-c, --config=FILE".
func flagSummary(f *kong.Flag) string {
	if f.Tag.Negatable != "" {
		return f.String() + ", --no-" + f.Name
	}
	return f.String()
}

// findVerb descends from verb through the subcommands that words name. It returns the
// deepest command found and the remaining words.
func findVerb(verb *kong.Node, words []string) (*kong.Node, []string) {
	for _, child := range verb.Children {
		if len(words) > 0 && child.Name == words[0] {
			return findVerb(child, words[1:])
		}
	}
	return verb, words
}

// flagsOf returns the flags that a command accepts, including hidden ones.
func flagsOf(verb *kong.Node) []*kong.Flag {
	if verb.DefaultCmd != nil {
		verb = verb.DefaultCmd
	}
	return slices.Concat(verb.AllFlags(false)...)
}

// findFlag returns the flag that a word such as --home or -c names, or nil.
func findFlag(verb *kong.Node, word string) *kong.Flag {
	name, long := strings.CutPrefix(word, "--")
	for _, f := range flagsOf(verb) {
		if long && (name == f.Name || slices.Contains(f.Aliases, name)) || word == "-"+string(f.Short) {
			return f
		}
	}
	return nil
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
