package command

import (
	"slices"
	"strings"

	"github.com/alecthomas/kong"
)

// The kong parser represents the command line as a tree of commands ("verbs"). The
// help, the man page, shell completion and suggestions all read that tree through the
// functions in this file.

// FindVerb descends from verb through the subcommands that words name. It returns the
// deepest command found and the remaining words.
func FindVerb(verb *kong.Node, words []string) (*kong.Node, []string) {
	for _, child := range verb.Children {
		if len(words) > 0 && child.Name == words[0] {
			return FindVerb(child, words[1:])
		}
	}
	return verb, words
}

// FlagsOf returns the flags that a command accepts, including hidden ones.
func FlagsOf(verb *kong.Node) []*kong.Flag {
	if verb.DefaultCmd != nil {
		verb = verb.DefaultCmd
	}
	return slices.Concat(verb.AllFlags(false)...)
}

// FindFlag returns the flag that a word such as --home or -c names, or nil.
func FindFlag(verb *kong.Node, word string) *kong.Flag {
	name, long := strings.CutPrefix(word, "--")
	for _, f := range FlagsOf(verb) {
		hasLongName := long && (name == f.Name || slices.Contains(f.Aliases, name))
		if hasLongName || word == "-"+string(f.Short) {
			return f
		}
	}
	return nil
}

// ValueOr returns the value of a flag, or fallback if it wasn't given.
func ValueOr[T any](flag *T, fallback T) T {
	if flag == nil {
		return fallback
	}
	return *flag
}
