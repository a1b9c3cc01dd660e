package cli

import (
	"cmp"
	"context"
	"embed"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"testudo/internal/cli/command"
	"testudo/internal/installation/home"
	"testudo/internal/ops/agentadmin"
	"testudo/internal/ops/ctl"
)

//go:embed completion
var completionScripts embed.FS

// completionCmd prints the completion script for a shell. The script calls
// [completeCmd] to get its candidates, so it stays valid after an upgrade.
type completionCmd struct {
	Shell string `arg:"" enum:"bash,zsh,fish" help:"bash, zsh or fish."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*completionCmd) Help() string {
	return `Add the line for your shell to its start-up file:

  source <(testudo completion bash)
  source <(testudo completion zsh)
  testudo completion fish | source`
}

// Run prints the script.
func (c *completionCmd) Run(e *command.Env) error {
	script, err := completionScripts.ReadFile("completion/testudo." + c.Shell)
	if err != nil {
		return err
	}
	return e.Print(string(script))
}

// completeCmd prints the completions for the last word of a command line, one per line.
// Each may be followed by a tab and a description.
type completeCmd struct {
	Words []string `arg:"" optional:"" sep:"none" help:"The words after the name of the program."`
}

// These special completions ask the shell to complete paths itself.
const (
	completeFiles       = ":files"
	completeDirectories = ":directories"
)

// Run prints the completions.
func (c *completeCmd) Run(e *command.Env) error {
	words := separateValues(c.Words)
	before, current := words[:len(words)-1], words[len(words)-1]
	var b strings.Builder
	for _, line := range candidates(e.Ctx, model(), before, current) {
		isForShell := line == completeFiles || line == completeDirectories
		if isForShell || line != "" && strings.HasPrefix(line, current) {
			b.WriteString(line + "\n")
		}
	}
	return e.Print(b.String())
}

// separateValues normalises "--flag=value" to the two words "--flag" and "value". It
// also handles bash, which passes "=" as a word of its own. The result always has at
// least one element.
func separateValues(words []string) (separate []string) {
	for _, word := range words {
		if flag, value, joined := strings.Cut(word, "="); joined && strings.HasPrefix(flag, "--") {
			separate = append(separate, flag, value)
		} else if word != "=" {
			separate = append(separate, word)
		}
	}
	if len(words) == 0 || words[len(words)-1] == "=" {
		separate = append(separate, "")
	}
	return separate
}

// candidates returns the possible completions of the current word, unfiltered by
// prefix.
func candidates(ctx context.Context, root *kong.Node, before []string, current string) (lines []string) {
	if len(before) > 0 && before[len(before)-1] == "--home" {
		return []string{completeDirectories}
	}
	ordered := commandFirst(root, append(slices.Clip(before), "")) // the empty word stands for the current one
	verb, rest := command.FindVerb(root, ordered[:len(ordered)-1])
	if verb.Name == "help" {
		verb, rest = command.FindVerb(root, rest)
	}
	var where command.HomeFlag
	arguments := 0
	for i := 0; i < len(rest); i++ {
		switch f := command.FindFlag(verb, rest[i]); {
		case takesValue(f) && i == len(rest)-1:
			return valuesOf(ctx, f.Value, f.PlaceHolder, where)
		case takesValue(f):
			i++
			if f.Name == "home" {
				where.Home = rest[i]
			}
		case !strings.HasPrefix(rest[i], "-"):
			arguments++
		}
	}
	if last := len(verb.Positional) - 1; last >= 0 && verb.Positional[last].IsSlice() {
		arguments = min(arguments, last)
	}
	switch isFlag := strings.HasPrefix(current, "-"); {
	case !isFlag && !verb.Leaf() && len(rest) == 0:
		for _, child := range visibleVerbs(verb) {
			lines = append(lines, described(child.Name, child.Help))
		}
		return lines
	case !isFlag && arguments < len(verb.Positional):
		argument := verb.Positional[arguments]
		placeholder := cmp.Or(argument.Tag.Get("placeholder"), strings.ToUpper(argument.Name))
		return valuesOf(ctx, argument, placeholder, where)
	}
	return flagCandidates(verb)
}

// flagCandidates returns the visible long flags of a command, with descriptions.
func flagCandidates(verb *kong.Node) (lines []string) {
	if verb.Parent == nil && !verb.Leaf() {
		lines = append(lines, described("--version", "Print the version"))
	}
	for _, f := range command.FlagsOf(verb) {
		if f.Hidden {
			continue
		}
		lines = append(lines, described("--"+f.Name, f.Help))
		if f.Tag.Negatable != "" {
			lines = append(lines, "--no-"+f.Name)
		}
	}
	return lines
}

func described(word, help string) string { return word + "\t" + firstSentence(help) }

// valuesOf returns the possible values of a flag or an argument. It takes them from the
// "enum" or "values" struct tag if there is one. Otherwise the placeholder in the help
// text decides: GROUP yields the group names, for example.
func valuesOf(ctx context.Context, v *kong.Value, placeholder string, where command.HomeFlag) []string {
	if below, ok := strings.CutPrefix(where.Home, "~/"); ok { // the shell doesn't expand "~" during completion
		where.Home = filepath.Join(os.Getenv("HOME"), below)
	}
	dir, _ := home.Locate(where.Home)
	switch {
	case v.Enum != "":
		return v.EnumSlice()
	case v.Tag.Has("values"):
		return strings.Split(v.Tag.Get("values"), ",")
	case placeholder == "DIR", placeholder == "HOME":
		return []string{completeDirectories}
	case placeholder == "FILE", placeholder == "PATH":
		return []string{completeFiles}
	case placeholder == "AGENT":
		return agentadmin.AgentNames(dir)
	case placeholder == "GROUP":
		return agentadmin.GroupNames(dir)
	case placeholder == "NODE":
		return command.NodeNames(ctx, ctl.New(dir))
	}
	return nil
}
