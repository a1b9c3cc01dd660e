package rulecmd

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"

	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/analysis/alerts/mitre"
	"testudo/internal/analysis/author/explain"
	"testudo/internal/analysis/author/logtest"
	"testudo/internal/analysis/author/replay"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/service"
	"testudo/internal/cli/command"
	"testudo/internal/installation/layout"
	"testudo/internal/node/remotectl"
	"testudo/internal/ops/localnode"
	"testudo/internal/platform/screen"
)

// errLineRefused reports that one line was rejected. The session remains usable.
var errLineRefused = errors.New("the line wasn't analysed")

// logtestSession holds the state of one run of "testudo logtest". It has its own copy
// of the flags and output streams, because the interactive prompt modifies them.
type logtestSession struct {
	command.Env
	Logtest
	dir     string
	client  *logtest.Client
	partial string      // the first lines of a Windows event; see gather
	span    replay.Span // of the lines since the last finish
}

// open starts a session with the running node or with the ruleset files, and prints
// which of the two it uses.
func (c *Logtest) open(e *command.Env) (s *logtestSession, err error) {
	s = &logtestSession{Env: *e, Logtest: *c}
	if c.IsRemote() {
		return s, s.useAPI()
	}
	if s.dir, err = c.Locate(""); err != nil {
		return nil, err
	}
	if c.Source == "files" {
		return s, s.useFiles("as requested")
	}
	path := filepath.Join(s.dir, layout.LogtestSocket)
	s.client, err = logtest.Dial(e.Ctx, path)
	absent := errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ECONNREFUSED)
	switch {
	case err == nil:
		s.Note("Asking the running node at %s.", path)
		return s, nil
	case c.Source == "node" && absent:
		return nil, fmt.Errorf("no logtest service answers at %s; start the node and check that <rule_test> is enabled", path)
	case c.Source == "node":
		return nil, err
	case absent:
		return s, s.useFiles("no node answers")
	}
	return s, s.useFiles(err.Error())
}

// useAPI lets the master of a remote cluster run the session.
func (s *logtestSession) useAPI() error {
	if s.Source == "files" {
		return command.UsageError{Text: "--source files reads a home, so it doesn't work with --url or $" + command.URLVariable}
	}
	node, where, err := s.Reach(&s.Env, s.HomeFlag)
	if err != nil {
		return err
	}
	s.Note("Asking the master through %s.", where)
	s.client = logtest.NewClient(func(ctx context.Context, request []byte) ([]byte, error) {
		var reply remotectl.Test
		err := node.Ask(ctx, remotectl.Logtest, remotectl.Test{Message: request}, &reply)
		return reply.Message, command.WithRemedy(err, where)
	})
	return nil
}

// useFiles switches the session to an in-process logtest server that loads the ruleset
// files.
func (s *logtestSession) useFiles(why string) error {
	s.Note("Loading the ruleset from the files of %s (%s).", s.dir, why)
	host, err := os.Hostname()
	if err != nil {
		return fmt.Errorf("get the name of this machine: %w", err)
	}
	short, _, _ := strings.Cut(host, ".")
	cfg, confErr := localnode.LoadWithAnalysis(s.dir)
	a := &cfg.Analysis
	path := mitre.Find(s.dir)
	techniques, err := mitre.Load(s.Ctx, path)
	if err != nil {
		s.Note("Using the built-in names of techniques (%s: %v).", path, err)
	}
	s.client = logtest.New(logtest.Config{
		Home: s.dir, Host: short, MaxSessions: 1, Settings: s.settings, Position: func() int64 { return 0 },
		Alert:  alert.Options{Manager: host, MailLevel: a.EmailAlertLevel, Techniques: techniques},
		Engine: engine.Options{FTSListSize: a.Options.FTSListSize, FTSMinSizeStr: a.Options.FTSMinSize, DropFirewall: a.Options.LogFirewall},
	}).Client()
	return confErr
}

// settings reads the logtest settings from ossec.conf.
func (s *logtestSession) settings() (logtest.Settings, error) {
	cfg, err := localnode.LoadWithAnalysis(s.dir)
	return service.TestSettings(&cfg.Analysis), err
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
	s.partial, s.span = "", replay.Span{}
	a, err := s.client.End(s.Ctx)
	switch {
	case err != nil || a.Data.Sigma == nil:
		return err
	case s.JSON:
		return s.Print(a.JSON + "\n")
	}
	return s.Print(screen.PrintableLines(append([]string{"", "end of the input"}, s.sigmaLines(a)...)))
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

// ask sends a line to the logtest server. It falls back to the ruleset files if an
// explanation is requested and the server can't provide one.
func (s *logtestSession) ask(line string) (*logtest.Answer, error) {
	q := explain.Question{Steps: s.Explain || s.All, Sigma: s.Rule}
	if id, err := strconv.Atoi(s.Rule); err == nil {
		q.Rule, q.Sigma = &id, ""
	}
	a, err := s.client.Try(s.Ctx, s.Location, line, q)
	if err != nil || a.Error != 0 || a.Data.Explanation != nil || q == (explain.Question{}) {
		return a, err
	}
	const why = "the program at the socket, probably wazuh-analysisd, can't explain"
	if s.Source == "node" || s.IsRemote() {
		return nil, errors.New(why + "; use --source files")
	}
	s.reset()
	if err := s.useFiles(why); err != nil {
		return nil, err
	}
	return s.client.Try(s.Ctx, s.Location, line, q)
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
