package rulecmd

import (
	"cmp"
	"errors"
	"io"
	"os"
	"strings"

	"testudo/internal/analysis/author/logtest"
	"testudo/internal/analysis/module/winevent"
	"testudo/internal/cli/command"
	"testudo/internal/platform/terminal"
	"testudo/internal/platform/textfile"
)

// Logtest shows which decoder and rule match a log line (docs/writing-rules.md#try-a-log-line).
type Logtest struct {
	command.HomeFlag
	command.RemoteFlags
	Line     string   `arg:"" optional:"" help:"The log line or Windows event. If neither it nor --file is given, lines come from standard input or a prompt."`
	File     []string `short:"f" sep:"none" placeholder:"FILE" help:"Analyse every line of this file; - is standard input. Repeatable."`
	Location string   `default:"/var/log/test" placeholder:"FILE" help:"Name of the log file that the line is from. Default: /var/log/test."`
	Explain  bool     `short:"e" help:"Show which decoders and rules were tried, which condition failed, and why the rule won."`
	All      bool     `help:"Like --explain, but show every failed match instead of only the closest."`
	Rule     string   `placeholder:"ID" help:"Explain why this rule did or didn't fire. A Sigma rule can also be given by its UUID or name."`
	Source   string   `enum:"auto,node,files" default:"auto" help:"Ruleset to use: node (the running node's), files (load it from disk), or auto (files if no node answers)."`
	JSON     bool     `name:"json" help:"Print the answers as JSON, one per line."`
}

// Run analyses all lines in one session, so that frequency rules can count them.
func (c *Logtest) Run(e *command.Env) error {
	if c.Line != "" && c.File != nil {
		return command.UsageError{Text: "give a log line or --file, not both"}
	}
	inputs := []io.Reader{os.Stdin}
	if c.File != nil {
		inputs = nil
	}
	for _, path := range c.File {
		in := os.Stdin
		if path != "-" {
			var err error
			if in, err = os.Open(path); err != nil {
				return err
			}
			defer in.Close()
		}
		inputs = append(inputs, in)
	}
	s, err := c.open(e)
	if err != nil {
		return err
	}
	defer s.reset()
	switch {
	case c.Line != "":
		if err := s.try(c.Line, 0); err != nil {
			return err
		}
		return s.finish()
	case c.File == nil && command.IsInteractive():
		return s.prompt(os.Stdin)
	}
	return s.tryAll(inputs...)
}

// tryAll analyses the lines of the inputs, one input after the other. Several inputs
// are those of s.File.
func (s *logtestSession) tryAll(inputs ...io.Reader) (result error) {
	for i, in := range inputs {
		prefix := ""
		if len(inputs) > 1 {
			prefix = s.File[i] + ": "
		}
		if prefix != "" && !s.JSON {
			heading := "file     " + terminal.Printable(s.File[i]) + "\n"
			if i > 0 {
				heading = "\n" + heading
			}
			if err := s.Print(heading); err != nil {
				return err
			}
		}
		if isWhole, err := s.tryLines(in, prefix); err != nil {
			return err
		} else if !isWhole {
			result = command.CodeError(command.ExitFailed)
		}
	}
	return cmp.Or(s.finish(), result)
}

// tryLines analyses each non-blank line of in, and reports whether it could. If the server rejects
// a line, it prints a note that begins with prefix, and continues with the next.
func (s *logtestSession) tryLines(in io.Reader, prefix string) (isWhole bool, err error) {
	input := s.Interruptible(in)
	defer input.Close()
	isWhole = true
	number := 0
	first := 0 // the number of the line at which the present event begins
	for line, err := range textfile.Lines(input, logtest.MaxLine+1) {
		if err = errors.Join(err, s.Ctx.Err()); err != nil {
			return false, err
		}
		number++
		if s.partial == "" {
			first = number
		}
		line = s.joinEventLines(line)
		if strings.TrimSpace(line) == "" {
			continue
		}
		if err := s.try(line, first); errors.Is(err, errLineRefused) {
			s.Note("%sline %d: %v", prefix, first, err)
			isWhole = false
		} else if err != nil {
			return false, err
		}
	}
	if s.partial != "" {
		s.Note("%sline %d: the Windows event wasn't analysed: it has no </Event>", prefix, first)
		s.partial = ""
		isWhole = false
	}
	return isWhole, nil
}

// joinEventLines joins the lines of a Windows event's XML, and returns "" until it has the last one. It
// returns any other line unchanged.
func (s *logtestSession) joinEventLines(line string) string {
	if s.partial == "" && !winevent.BeginsXML(line) {
		return line
	}
	text := s.partial + line
	s.partial = ""
	if !strings.Contains(line, "</Event>") && len(text) <= logtest.MaxLine {
		s.partial = text + "\n"
		return ""
	}
	return text
}
