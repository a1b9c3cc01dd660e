package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/alecthomas/kong"

	"testudo/internal/cli/command"
)

const about = `Runs a cluster of security monitoring nodes. Agents connect to any node, which
turns their events into alerts. Compatible with Wazuh 4.4 to 4.14.`

// helpWidth is the maximum line length of the help.
const helpWidth = 80

// nameWidth is the width of the column of commands. A longer name gets a line of its own.
const nameWidth = 11

// helpCmd implements "testudo help COMMAND".
type helpCmd struct {
	Command []string `arg:"" optional:"" help:"The command, such as: agents add."`
}

// Run prints the same text as "testudo COMMAND --help".
func (c *helpCmd) Run(e *command.Env) error {
	e.Args = slices.Concat(e.Args[:1], c.Command, []string{"--help"})
	return testudo(e)
}

// printHelp prints the help of the selected command. It lists subcommands itself, and
// leaves arguments and flags to kong's default help printer.
func printHelp(options kong.HelpOptions, run *kong.Context) error {
	verb, _ := command.FindVerb(run.Model.Node, run.Args)
	if verb.Leaf() {
		return kong.DefaultHelpPrinter(options, run)
	}
	var b strings.Builder
	fmt.Fprintf(&b, "Usage: %s <command> [flags]\n\n%s\n", verb.FullPath(), verb.Help)
	heading := ""
	for _, child := range visibleVerbs(verb) {
		if title := groupTitle(child); title != heading {
			heading = title
			fmt.Fprintf(&b, "\n%s:\n", title)
		}
		name := child.Name
		if len(name) > nameWidth {
			fmt.Fprintf(&b, "  %s\n", name)
			name = ""
		}
		fmt.Fprintf(&b, "  %-*s %s\n", nameWidth, name, firstSentence(child.Help))
	}
	fmt.Fprintf(&b, "\n'%s <command> --help' describes a command and its flags.\n", verb.FullPath())
	if _, err := io.WriteString(run.Stdout, b.String()); err != nil || verb.DefaultCmd == nil {
		return err
	}
	fmt.Fprintf(run.Stdout, "The default command is %s.\n\n", verb.DefaultCmd.Name)
	run, err := kong.Trace(run.Kong, strings.Fields(verb.DefaultCmd.Path()))
	if err != nil {
		return err
	}
	return kong.DefaultHelpPrinter(options, run)
}

// firstSentence returns the first sentence of a help text, without its full stop.
func firstSentence(help string) string {
	sentence, _, _ := strings.Cut(help+" ", ". ")
	return strings.TrimSpace(sentence)
}

// groupTitle returns the heading under which the help lists a command.
func groupTitle(verb *kong.Node) string {
	if verb.Group == nil || verb.Depth() > 0 {
		return "Commands"
	}
	return verb.Group.Title
}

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
