package rulecmd

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"testudo/internal/analysis/author/explain"
	"testudo/internal/analysis/author/logtest"
	"testudo/internal/analysis/rules/logtime"
	"testudo/internal/cli/command"
	"testudo/internal/ops/linetest"
	"testudo/internal/platform/terminal"
)

// errLineRefused reports that one line was rejected. The session remains usable.
var errLineRefused = errors.New("the line wasn't analysed")

// logtestSession holds the state of one run of "testudo logtest". It has its own copy
// of the flags and output streams, because the interactive prompt modifies them.
type logtestSession struct {
	command.Env
	Logtest
	client  *linetest.Session
	partial string       // the first lines of a Windows event; see joinEventLines
	span    logtime.Span // time span of the lines since the last finish
}

// open starts a session with the ruleset that the flags select.
func (c *Logtest) open(e *command.Env) (*logtestSession, error) {
	source := linetest.Source(c.Source)
	const refusal = "--source files reads a home, so it doesn't work with --url or $" + command.URLVariable
	if err := c.RefuseIf(source == linetest.OnlyFiles, refusal); err != nil {
		return nil, err
	}
	node, err := c.Target(e, c.HomeFlag)
	if err != nil {
		return nil, err
	}
	s := &logtestSession{Env: *e, Logtest: *c}
	s.client, err = linetest.Open(e.Ctx, node, source)
	return s, err
}

// reset ends the server's session, so that the next line starts a new one.
func (s *logtestSession) reset() { s.client.Reset(s.Ctx) }

// finish is like reset, but prints the correlations that fire at the end of their windows. It
// warns if the lines' times would have mattered.
func (s *logtestSession) finish() error {
	if span := s.span.Duration().Truncate(time.Second); span > 0 {
		defer s.Note("WARNING: The time stamps of these lines span %v, but logtest takes all lines as arriving now. "+
			"To see what would have fired at their own times, run 'testudo replay FILE'.", span)
	}
	s.partial = ""
	s.span = logtime.Span{}
	a, err := s.client.End(s.Ctx)
	switch {
	case err != nil || a.Data.Sigma == nil:
		return err
	case s.JSON:
		return s.Print(a.JSON + "\n")
	}
	lines := append([]string{"", "end of the input"}, s.sigmaLines(a)...)
	return s.Print(terminal.PrintableLines(lines))
}

// try analyses a log line and prints the result. number is the line number in the input
// file, or 0.
func (s *logtestSession) try(line string, number int) error {
	if len(line) > logtest.MaxLine {
		line = line[:logtest.MaxLine]
		s.Note("The next line is cut to %d bytes; no event is longer.", logtest.MaxLine)
	}
	if strings.Contains(line, "\x00") {
		return fmt.Errorf("%w: it has a NUL byte, so the input is compressed, binary or partly UTF-16", errLineRefused)
	}
	s.span.Add(line)
	a, err := s.ask(line)
	if err != nil {
		return err
	}
	if s.JSON {
		return errors.Join(s.Print(a.JSON+"\n"), answerError(a))
	}
	if err := answerError(a); err != nil {
		return err
	}
	noteWarnings(&s.Env, warningsOf(a))
	return s.Print(s.text(a, line, number))
}

// ask sends a line to the logtest server, with the question of the flags.
func (s *logtestSession) ask(line string) (*logtest.Answer, error) {
	q := explain.Question{Steps: s.Explain || s.All, Sigma: s.Rule}
	if id, err := strconv.Atoi(s.Rule); err == nil {
		q.Rule = &id
		q.Sigma = ""
	}
	return s.client.Ask(s.Ctx, s.Location, line, q)
}

// answerError returns an error that explains why the answer has no result, or nil if it
// has one.
func answerError(a *logtest.Answer) error {
	d := &a.Data
	switch {
	case a.Error != 0:
		return fmt.Errorf("%w: %s", errLineRefused, a.Message)
	case d.Output != nil:
		return nil
	case d.Explanation != nil && d.Explanation.Errors != nil:
		return errors.New("the ruleset has errors: " + strings.Join(d.Explanation.Errors, "; "))
	}
	return errors.New("no result: " + strings.Join(messages(a, "ERROR: "), "; "))
}

// messages returns the messages in a that start with level, with that prefix removed.
func messages(a *logtest.Answer, level string) (texts []string) {
	for _, message := range a.Data.Messages {
		if text, ok := strings.CutPrefix(message, level); ok {
			texts = append(texts, text)
		}
	}
	return texts
}
