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

const (
	// A flag that at least commonUses commands share is described at the top of the reference.
	commonUses = 8
	// A command that shares at least minShared other flags with an earlier one refers to it.
	minShared = 3
)

// loginFlags come with --url, so the reference names only that flag under each command.
var loginFlags = []string{"user", "password-file", "ca", "fingerprint"}

// TestDocs_Commands checks that docs/reference/commands.md describes the commands as
// their help does.
func TestDocs_Commands(t *testing.T) {
	verbs := verbsBelow(model())
	common := commonFlags(verbs)
	var b strings.Builder
	b.WriteString("| Flag | Meaning |\n|---|---|\n" + strings.Join(slices.Sorted(maps.Keys(common)), ""))
	heading := ""
	var tables []flagTable
	for _, verb := range verbs {
		if title := groupTitle(verb); verb.Depth() == 0 && title != heading {
			heading = title
			fmt.Fprintf(&b, "\n## %s\n", title)
		}
		general, own := splitFlags(visibleFlags(verb), common)
		reference, own := referToEarlier(own, tables)
		b.WriteString(verbText(verb) + commonLine(general) + reference + optionTable(verb.Positional, own))
		tables = append(tables, flagTable{path: verb.Path(), rows: countRows(own)})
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
	var flags []*kong.Flag
	for _, verb := range verbs {
		flags = append(flags, visibleFlags(verb)...)
	}
	uses := countRows(flags)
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

// countRows maps each table row to the number of flags that it describes.
func countRows(flags []*kong.Flag) map[string]int {
	rows := map[string]int{}
	for _, f := range flags {
		rows[flagRow(f)]++
	}
	return rows
}

// splitFlags separates the flags that rows describe from the others.
func splitFlags(flags []*kong.Flag, rows map[string]int) (described, others []*kong.Flag) {
	for _, f := range flags {
		if rows[flagRow(f)] > 0 {
			described = append(described, f)
		} else {
			others = append(others, f)
		}
	}
	return described, others
}

// commonLine returns the line that names a command's common flags, if it has any.
func commonLine(flags []*kong.Flag) string {
	flags = slices.DeleteFunc(flags, func(f *kong.Flag) bool { return slices.Contains(loginFlags, f.Name) })
	if len(flags) == 0 {
		return ""
	}
	return "Common flags: " + joinFlagNames(flags) + ".\n"
}

// flagTable holds the rows that stand under one command.
type flagTable struct {
	path string
	rows map[string]int
}

// referToEarlier returns a line that refers to the table which describes most of the flags,
// and the remaining flags. The line is empty if no table describes minShared of them.
func referToEarlier(flags []*kong.Flag, tables []flagTable) (line string, remaining []*kong.Flag) {
	remaining = flags
	for _, table := range tables {
		shared, others := splitFlags(flags, table.rows)
		if len(shared) >= minShared && len(others) < len(remaining) {
			anchor := strings.ReplaceAll(table.path, " ", "-")
			line = fmt.Sprintf("As for [`%s`](#%s): %s.\n", table.path, anchor, joinFlagNames(shared))
			remaining = others
		}
	}
	return line, remaining
}

func joinFlagNames(flags []*kong.Flag) string {
	names := make([]string, len(flags))
	for i, f := range flags {
		names[i] = "`--" + f.Name + "`"
	}
	return strings.Join(names, ", ")
}

// optionTable returns a table of arguments and flags, or nothing if there are none.
func optionTable(arguments []*kong.Positional, flags []*kong.Flag) string {
	var rows []string
	for _, argument := range arguments {
		rows = append(rows, optionRow(argument.Summary(), argument.Help))
	}
	for _, f := range flags {
		rows = append(rows, flagRow(f))
	}
	if len(rows) == 0 {
		return ""
	}
	return "\n| Option | Meaning |\n|---|---|\n" + strings.Join(rows, "")
}

func flagRow(f *kong.Flag) string {
	return optionRow(flagSummary(f), f.Help)
}

func optionRow(option, help string) string {
	return fmt.Sprintf("| `%s` | %s |\n", strings.ReplaceAll(option, "|", `\|`), docpage.Escape(help))
}
