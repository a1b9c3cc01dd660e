package cli

import (
	"fmt"
	"strings"

	"github.com/alecthomas/kong"

	"testudo/internal/cli/command"
	"testudo/internal/platform/buildinfo"
)

// manCmd prints the man page, which distribution packages install.
type manCmd struct{}

const manHead = `.TH TESTUDO 1 "" "testudo %s" "User Commands"
.nh
.ad l
.SH NAME
testudo \- run and operate a cluster of security monitoring nodes
.SH SYNOPSIS
.B testudo
.I command
.RI [ flags ]
.br
.B testudo
.BR \-\-help " | " \-\-version
.SH DESCRIPTION
%s
.PP
A node keeps all its files in one directory, its home.
`

const manTail = `.SH ENVIRONMENT
.TP
.B TESTUDO_HOME
The home directory, unless \-\-home is given.
.TP
.B TESTUDO_KEY
The cluster key that init uses.
.SH FILES
.TP
.IR /var/ossec ", " /var/lib/testudo ", " ~/.local/share/testudo
The default home: the second on a machine with an agent, the third for a user who can't write there. The following paths are relative to the home.
.TP
.IR etc/ossec.conf ", " etc/testudo.yaml
The configuration.
.TP
.I logs/cluster.log
The log of the node.
.TP
.I logs/alerts/alerts.json
The alerts.
.SH EXIT STATUS
0 on success, 1 on failure, 2 for a usage error, unless the command's description says otherwise.
`

// Run prints the man page in roff format.
func (*manCmd) Run(e *command.Env) error {
	var b strings.Builder
	fmt.Fprintf(&b, manHead, roff(buildinfo.Read().Version), roff(about))
	heading := ""
	for _, verb := range visibleVerbs(model()) {
		if title := groupTitle(verb); title != heading {
			heading = title
			fmt.Fprintf(&b, ".SH %s\n", strings.ToUpper(title))
		}
		writeManVerb(&b, verb)
	}
	return e.Print(b.String() + manTail)
}

func writeManVerb(b *strings.Builder, verb *kong.Node) {
	fmt.Fprintf(b, ".SS testudo %s\n%s\n", roff(verb.Summary()), roff(verb.Help))
	if verb.DefaultCmd != nil {
		fmt.Fprintf(b, "The default command is %s.\n", verb.DefaultCmd.Name)
	}
	if verb.Detail != "" {
		fmt.Fprintf(b, ".PP\n%s\n", roff(verb.Detail))
	}
	for _, argument := range verb.Positional {
		fmt.Fprintf(b, ".TP\n.I %s\n%s\n", roff(argument.Summary()), roff(argument.Help))
	}
	for _, f := range visibleFlags(verb) {
		fmt.Fprintf(b, ".TP\n.B %s\n%s\n", roff(flagSummary(f)), roff(f.Help))
	}
	for _, child := range visibleVerbs(verb) {
		writeManVerb(b, child)
	}
}

var roffEscapes = strings.NewReplacer(`\`, `\e`, "-", `\-`, "'", `\(aq`, `"`, `\(dq`, "~", `\(ti`, "\n.", "\n\\&.")

// roff escapes a text so that the man page shows it literally.
func roff(text string) string { return roffEscapes.Replace("\n" + text)[1:] }
