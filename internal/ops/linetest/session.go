// Package linetest opens the sessions in which "testudo logtest" tries log lines.
package linetest

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/analysis/alerts/mitre"
	"testudo/internal/analysis/author/explain"
	"testudo/internal/analysis/author/logtest"
	"testudo/internal/analysis/rules/engine"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/service"
	"testudo/internal/installation/layout"
	"testudo/internal/node/remotectl"
	"testudo/internal/ops/ctl"
	"testudo/internal/ops/localnode"
	"testudo/internal/platform/terminal"
)

// Source says which ruleset a session in a home uses. Any value but these two prefers the running node.
type Source string

// The sources.
const (
	OnlyNode  Source = "node"
	OnlyFiles Source = "files"
)

// Session is a session with a logtest server. It tells the operator which server that is.
type Session struct {
	*logtest.Client
	node   ctl.Target
	source Source
	dir    string // the home; empty for a remote node
}

// Open starts a session with a remote master, with the running node, or with the ruleset's files.
func Open(ctx context.Context, node ctl.Target, source Source) (*Session, error) {
	way, err := node.Way(ctx, ctl.ToRead) // not ToAsk, because wazuh-analysisd can serve the socket without a node
	if err != nil {
		return nil, err
	}
	if way == ctl.ByURL {
		return openRemote(node), nil
	}
	s := &Session{node: node, source: source, dir: node.Where}
	if source == OnlyFiles {
		return s, s.useFiles(ctx, "as requested")
	}
	path := filepath.Join(s.dir, layout.LogtestSocket)
	s.Client, err = logtest.Dial(ctx, path)
	absent := errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ECONNREFUSED)
	switch {
	case err == nil:
		s.note("Asking the running node at %s.", path)
		return s, nil
	case source == OnlyNode && absent:
		return nil, fmt.Errorf("no logtest service answers at %s; start the node and check that <rule_test> is enabled", path)
	case source == OnlyNode:
		return nil, err
	case absent:
		return s, s.useFiles(ctx, "no node answers")
	}
	return s, s.useFiles(ctx, err.Error())
}

func openRemote(node ctl.Target) *Session {
	s := &Session{node: node, source: OnlyNode}
	s.note("Asking the master through %s.", node.Where)
	s.Client = logtest.NewClient(func(ctx context.Context, request []byte) ([]byte, error) {
		reply, err := ctl.Send(ctx, node.Client, remotectl.Logtest, remotectl.Test{Message: request})
		return reply.Message, node.Advise(err)
	})
	return s
}

// SetNotes redirects the notices for the operator.
func (s *Session) SetNotes(w io.Writer) { s.node.Notes = w }

func (s *Session) note(format string, args ...any) {
	fmt.Fprintln(s.node.Notes, terminal.Printable(fmt.Sprintf(format, args...)))
}

// useFiles switches the session to an in-process logtest server that loads the ruleset
// files.
func (s *Session) useFiles(ctx context.Context, why string) error {
	s.note("Loading the ruleset from the files of %s (%s).", s.dir, why)
	host, err := os.Hostname()
	if err != nil {
		return fmt.Errorf("get the name of this machine: %w", err)
	}
	short, _, _ := strings.Cut(host, ".")
	cfg, confErr := localnode.LoadWithAnalysis(s.dir)
	a := &cfg.Analysis
	path := mitre.Find(s.dir)
	techniques, err := mitre.Load(ctx, path)
	if err != nil {
		s.note("Using the built-in names of techniques (%s: %v).", path, err)
	}
	s.Client = logtest.New(logtest.Config{
		Home:        s.dir,
		Host:        short,
		MaxSessions: 1,
		Settings:    s.settings,
		Position:    func() int64 { return 0 },
		Alert:       alert.Options{Manager: host, MailLevel: a.EmailAlertLevel, Techniques: techniques},
		Engine:      engine.OptionsOf(&a.Options),
	}).Client()
	return confErr
}

// settings reads the logtest settings from ossec.conf.
func (s *Session) settings() (logtest.Settings, error) {
	cfg, err := localnode.LoadWithAnalysis(s.dir)
	return service.TestSettings(&cfg.Analysis), err
}

// Stamp returns a value that changes when the ruleset's files change.
func (s *Session) Stamp() (stamp ruleset.Stamp) {
	if s.dir == "" { // the user has to enter :reset
		return stamp
	}
	settings, _ := s.settings() // ignore the error: the next session reports it
	return ruleset.NewStamp(s.dir, settings.Ruleset)
}

// Ask sends a line to the logtest server. It falls back to the ruleset files if an
// explanation is requested and the server can't provide one.
func (s *Session) Ask(ctx context.Context, location, line string, q explain.Question) (*logtest.Answer, error) {
	a, err := s.Try(ctx, location, line, q)
	if err != nil || a.Error != 0 || a.Data.Explanation != nil || q == (explain.Question{}) {
		return a, err
	}
	const why = "the program at the socket, probably wazuh-analysisd, can't explain"
	if s.source == OnlyNode {
		return nil, errors.New(why + "; use --source files")
	}
	s.Reset(ctx)
	if err := s.useFiles(ctx, why); err != nil {
		return nil, err
	}
	return s.Try(ctx, location, line, q)
}
