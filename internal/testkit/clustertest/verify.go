package clustertest

import (
	"context"
	"fmt"
	"iter"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"sort"
	"strings"
	"sync"
	"time"

	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/files/filetree"
	"testudo/internal/files/manifest"
	"testudo/internal/testkit/check"
)

// WaitEqual waits until all nodes have the master's synchronised files. It fails the
// test after limit.
func (c *Cluster) WaitEqual(limit time.Duration) {
	c.T.Helper()
	// Poll less often than Wait does: waiting on the fake clock costs nothing, but each
	// poll hashes all files.
	c.poll(limit, max(limit/120, 500*time.Millisecond), func() string {
		want := c.manifest(c.masterName())
		for name := range c.nodes {
			if d := manifest.Compare(want, c.manifest(name)); !d.Empty() {
				return fmt.Sprintf("%s differs: %s", name, describe(d))
			}
		}
		return ""
	})
}

// Wait polls until problem returns "". After limit it fails the test with the last
// result.
func (c *Cluster) Wait(limit time.Duration, problem func() string) {
	c.T.Helper()
	c.poll(limit, 100*time.Millisecond, problem)
}

func (c *Cluster) poll(limit, every time.Duration, problem func() string) {
	c.T.Helper()
	var last string
	solved := func() bool {
		// The fake clock advances only when every goroutine waits. So this pause keeps problem
		// from seeing a node in the middle of a step.
		<-time.After(time.Nanosecond)
		last = problem()
		return last == ""
	}
	if !check.Poll(limit, every, solved) {
		c.dump()
		c.T.Fatalf("after %v: %s", limit, last)
	}
}

func (c *Cluster) manifest(name string) *manifest.Manifest {
	c.T.Helper()
	tree, err := filetree.Open(c.nodes[name].Home, filetree.Options{
		Items:   c.Config.Items,
		Workers: 1,
		Log:     slog.New(slog.DiscardHandler),
	})
	if err != nil {
		c.T.Fatal(err)
	}
	defer tree.Close()
	scan, err := tree.Scan(c.T.Context())
	if err != nil {
		c.T.Fatal(err)
	}
	return scan.Manifest
}

func describe(d manifest.Difference) string {
	var parts []string
	for class, entries := range map[string][]manifest.Entry{"missing": d.Missing, "extra": d.Extra, "shared": d.Shared} {
		for _, e := range entries[:min(len(entries), 5)] {
			parts = append(parts, class+" "+e.Path)
		}
	}
	sort.Strings(parts)
	return strings.Join(parts, ", ")
}

// Verify stops the cluster and checks that all nodes have the same files, that no
// temporary file is left, and that every error in the logs matches an expected pattern.
// Connection errors during shutdown are ignored.
func (c *Cluster) Verify(expected ...string) {
	c.T.Helper()
	for _, n := range c.nodes {
		for _, line := range n.Log.Errors(expected...) {
			c.T.Errorf("%s logged: %s", n.Name, line)
		}
	}
	c.Stop()
	c.verifyStopped(append(slices.Clone(expected), `(?i)connection`, `connect to master`))
}

func (c *Cluster) verifyStopped(expected []string) {
	c.T.Helper()
	want := c.manifest(c.masterName())
	for name, n := range c.nodes {
		if d := manifest.Compare(want, c.manifest(name)); !d.Empty() {
			c.T.Errorf("%s differs from the master: %s", name, describe(d))
		}
		c.noLeftovers(n)
		for _, line := range n.Log.Errors(expected...) {
			c.T.Errorf("%s logged: %s", name, line)
		}
	}
}

func (c *Cluster) noLeftovers(n *Node) {
	c.T.Helper()
	err := filepath.WalkDir(n.Home, func(path string, d os.DirEntry, err error) error {
		rel, _ := filepath.Rel(n.Home, path)
		if err != nil || d.IsDir() {
			return err
		}
		if strings.HasSuffix(rel, ".tmp") || strings.HasPrefix(rel, "queue/cluster/") {
			c.T.Errorf("%s: left behind: %s", n.Name, rel)
		}
		return nil
	})
	if err != nil {
		c.T.Error(err)
	}
}

func (c *Cluster) dump() {
	for name, n := range c.nodes {
		for _, line := range n.Log.All() {
			c.T.Logf("%s: %s", name, line)
		}
	}
}

// Lines collects a node's log.
type Lines struct {
	mu    sync.Mutex
	lines []line
	attrs []slog.Attr
	root  *Lines
}

type line struct {
	level slog.Level
	text  string
}

// Enabled implements slog.Handler.
func (l *Lines) Enabled(context.Context, slog.Level) bool { return true }

// Handle implements slog.Handler.
func (l *Lines) Handle(_ context.Context, r slog.Record) error {
	var b strings.Builder
	fmt.Fprintf(&b, "%s %s ", r.Time.Format("15:04:05.000"), r.Level)
	for _, a := range l.attrs {
		fmt.Fprintf(&b, "[%v] ", a.Value)
	}
	b.WriteString(r.Message)
	r.Attrs(func(a slog.Attr) bool {
		fmt.Fprintf(&b, " %v", a)
		return true
	})
	to := l
	if l.root != nil {
		to = l.root
	}
	to.mu.Lock()
	defer to.mu.Unlock()
	to.lines = append(to.lines, line{r.Level, b.String()})
	return nil
}

// WithAttrs implements slog.Handler.
func (l *Lines) WithAttrs(attrs []slog.Attr) slog.Handler {
	root := l
	if l.root != nil {
		root = l.root
	}
	return &Lines{attrs: append(slices.Clone(l.attrs), attrs...), root: root}
}

// WithGroup implements slog.Handler.
func (l *Lines) WithGroup(string) slog.Handler { return l }

// All returns the lines so far.
func (l *Lines) All() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := make([]string, 0, len(l.lines))
	for _, line := range l.lines {
		all = append(all, line.text)
	}
	return all
}

// Errors returns the error lines that match none of the patterns.
func (l *Lines) Errors(expected ...string) []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	var bad []string
	for _, line := range l.lines {
		if line.level >= slog.LevelError && !slices.ContainsFunc(expected, func(p string) bool {
			return regexp.MustCompile(p).MatchString(line.text)
		}) {
			bad = append(bad, line.text)
		}
	}
	return bad
}

// Has reports whether any line matches a regular expression.
func (l *Lines) Has(pattern string) bool { return l.Count(pattern) > 0 }

// Count returns the number of lines that match a regular expression.
func (l *Lines) Count(pattern string) int {
	re := regexp.MustCompile(pattern)
	count := 0
	for _, text := range l.All() {
		if re.MatchString(text) {
			count++
		}
	}
	return count
}

// States is an in-memory implementation of filesync.States.
type States struct {
	mu       sync.Mutex
	files    map[string]map[string]filestate.Row
	nodes    map[string]filestate.NodeState
	held     *filestate.Held
	accepted bool
}

// Set implements filesync.States.
func (s *States) Set(node string, files *manifest.Manifest, others iter.Seq[filestate.Row]) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.files == nil {
		s.files = make(map[string]map[string]filestate.Row)
	}
	byFile := make(map[string]filestate.Row)
	for _, e := range files.Entries() {
		byFile[e.Path] = filestate.Row{File: e.Path, State: filestate.Synchronized, Digest: e.Digest}
	}
	if others != nil {
		for r := range others {
			byFile[r.File] = r
		}
	}
	s.files[node] = byFile
}

// SetNode implements filesync.States.
func (s *States) SetNode(n filestate.NodeState) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.nodes == nil {
		s.nodes = make(map[string]filestate.NodeState)
	}
	s.nodes[n.Node] = n
}

// SetHeld records a suspiciously large deletion that the master won't distribute until
// it is approved; nil clears it.
func (s *States) SetHeld(_ context.Context, held *filestate.Held) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.held = held
	return nil
}

// Epoch implements filesync.States.
func (s *States) Epoch() uint64 { return 0 }

// Held returns the deletion that awaits approval, or nil.
func (s *States) Held() *filestate.Held {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.held
}

// File returns the recorded state of a file on a node.
func (s *States) File(node, file string) filestate.Row {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.files[node][file]
}

// NodeState returns the recorded state of a node.
func (s *States) NodeState(node string) filestate.NodeState {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.nodes[node]
}

// AcceptShrink approves the deletion that awaits approval, like "testudo files
// --accept".
func (s *States) AcceptShrink() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.accepted = true
}

func (s *States) takeDecision(context.Context) (bool, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	was := s.accepted
	s.accepted = false
	return was, nil
}
