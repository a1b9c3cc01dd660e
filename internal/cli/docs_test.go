package cli

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/alecthomas/kong"

	"testudo/internal/testkit/docpage"
)

// A flag that at least commonUses commands share is described only once in the reference.
const commonUses = 8

// TestDocs_Commands checks that docs/reference/commands.md describes the commands as
// their help does.
func TestDocs_Commands(t *testing.T) {
	verbs := verbsBelow(model())
	common := commonFlags(verbs)
	var b strings.Builder
	b.WriteString("| Flag | Meaning |\n|---|---|\n" + strings.Join(slices.Sorted(maps.Keys(common)), ""))
	heading := ""
	for _, verb := range verbs {
		if title := groupTitle(verb); verb.Depth() == 0 && title != heading {
			heading = title
			fmt.Fprintf(&b, "\n## %s\n", title)
		}
		b.WriteString(verbText(verb) + verbOptions(verb, common))
	}
	docpage.Check(t, "../../docs/reference/commands.md", "commands", b.String())
}

// verbsBelow returns the visible commands below verb, each before its subcommands.
func verbsBelow(verb *kong.Node) (verbs []*kong.Node) {
	for _, child := range visibleVerbs(verb) {
		verbs = append(append(verbs, child), verbsBelow(child)...)
	}
	return verbs
}

// commonFlags finds the flags that many commands share. It maps each flag's table row to
// the number of commands that have the flag.
func commonFlags(verbs []*kong.Node) map[string]int {
	uses := map[string]int{}
	for _, verb := range verbs {
		for _, f := range visibleFlags(verb) {
			uses[optionRow(flagSummary(f), f.Help)]++
		}
	}
	maps.DeleteFunc(uses, func(_ string, n int) bool { return n < commonUses })
	return uses
}

// verbText returns the heading, usage and description of a command.
func verbText(verb *kong.Node) string {
	text := fmt.Sprintf("\n### %s\n\n`testudo %s`\n\n%s", verb.Path(), verb.Summary(), docpage.Escape(verb.Help))
	if verb.DefaultCmd != nil {
		text += " The default command is `" + verb.DefaultCmd.Name + "`."
	}
	for line := range strings.Lines(" " + verb.Detail) {
		if strings.HasPrefix(line, "  ") {
			text += "  " + line // Markdown needs four spaces for a block of code
		} else {
			text += docpage.Escape(line)
		}
	}
	return strings.TrimRight(text, " \n") + "\n"
}

// verbOptions returns a table of a command's arguments and flags. Common flags are listed
// by name only, without a description.
func verbOptions(verb *kong.Node, common map[string]int) (text string) {
	var rows, names []string
	for _, argument := range verb.Positional {
		rows = append(rows, optionRow(argument.Summary(), argument.Help))
	}
	for _, f := range visibleFlags(verb) {
		if row := optionRow(flagSummary(f), f.Help); common[row] == 0 {
			rows = append(rows, row)
		} else {
			names = append(names, "`--"+f.Name+"`")
		}
	}
	if len(names) > 0 {
		text += "Common flags: " + strings.Join(names, ", ") + ".\n"
	}
	if len(rows) > 0 {
		text += "\n| Option | Meaning |\n|---|---|\n" + strings.Join(rows, "")
	}
	return text
}

func optionRow(option, help string) string {
	return fmt.Sprintf("| `%s` | %s |\n", strings.ReplaceAll(option, "|", `\|`), docpage.Escape(help))
}
