package cli

import (
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"testudo/internal/cli/command"
	"testudo/internal/platform/spelling"
)

// synonyms maps command and flag names that are common in other programs to ours.
var synonyms = map[string]string{
	"start":     "node",
	"run":       "node",
	"serve":     "node",
	"cluster":   "ctl",
	"ls":        "list",
	"show":      "list",
	"rm":        "remove",
	"delete":    "remove",
	"create":    "add",
	"health":    "status",
	"why":       "doctor",
	"ip":        "address",
	"config":    "conf",
	"vuln":      "vulnerabilities",
	"vulns":     "vulnerabilities",
	"inventory": "fleet",
}

// tasks maps words for everyday tasks to the commands that do them. Without it, "search"
// would lead to the benchmark of that name.
var tasks = map[string]string{
	"search": "alerts list",
	"find":   "alerts list",
	"query":  "alerts list",
	"grep":   "alerts list",
	"tail":   "alerts follow",
}

// withSuggestion returns the text of a parse error about an unknown command or flag,
// with our own "did you mean" suggestion in place of kong's. Kong suggests unrelated
// short flags, and doesn't search nested subcommands.
func withSuggestion(parseErr *kong.ParseError) string {
	text, _, _ := strings.Cut(parseErr.Error(), ", did you mean")
	if parseErr.Context == nil {
		return text
	}
	verb, rest := command.FindVerb(parseErr.Context.Model.Node, parseErr.Context.Args)
	if word, ok := strings.CutPrefix(text, "unexpected argument "); ok {
		return text + spelling.Question(similarVerbs(verb, word))
	}
	word, ok := strings.CutPrefix(text, "unknown flag ")
	if !ok {
		return text
	}
	if word == "--url" && command.FindFlag(verb, "--home") != nil {
		return "this command takes no --url, because it works only on the node's machine"
	}
	if slices.ContainsFunc(verb.Leaves(true), func(leaf *kong.Node) bool { return command.FindFlag(leaf, word) != nil }) {
		return text + "; put it after the command that it belongs to"
	}
	// The parser reports a single-dash "-json" as the unknown flag "-j". Recover the
	// word as it was typed.
	if i := slices.IndexFunc(rest, func(typed string) bool { return strings.HasPrefix(typed, word) }); i >= 0 && len(word) == 2 {
		word = rest[i]
	}
	return text + spelling.Question(similarFlags(verb, strings.TrimLeft(word, "-")))
}

// similarVerbs returns the subcommands of verb, at any depth, whose names resemble word
// or are a synonym for it.
func similarVerbs(verb *kong.Node, word string) (similar []string) {
	if path, isTask := tasks[word]; isTask && verb.Parent == nil {
		return []string{path}
	}
	var names []string
	paths := map[string][]string{}
	for _, child := range visibleVerbs(verb) {
		names = append(names, child.Name)
		paths[child.Name] = []string{child.Name}
	}
	direct := len(names)
	for _, leaf := range verb.Leaves(true) {
		if !slices.Contains(names[:direct], leaf.Name) {
			names = append(names, leaf.Name)
			paths[leaf.Name] = append(paths[leaf.Name], leaf.Path())
		}
	}
	for _, name := range closest(word, names) {
		similar = append(similar, paths[name]...)
	}
	return similar
}

func similarFlags(verb *kong.Node, word string) []string {
	names := flagCandidates(verb)
	for i, line := range names {
		names[i], _, _ = strings.Cut(strings.TrimPrefix(line, "--"), "\t")
	}
	similar := closest(word, names)
	for i, name := range similar {
		similar[i] = "--" + name
	}
	return similar
}

func closest(word string, names []string) []string {
	if !slices.Contains(names, word) && slices.Contains(names, synonyms[word]) {
		word = synonyms[word]
	}
	return spelling.Closest(word, names)
}
