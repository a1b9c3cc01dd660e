package demo

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"testudo/internal/lab/fleet"
	"testudo/internal/lab/poll"
	"testudo/internal/lab/stats"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/screen"
)

// ruleFile is the file that the demo changes, relative to a node's directory.
const ruleFile = "etc/rules/demo_rules.xml"

// rule returns the content of ruleFile with the given alert level.
func rule(level int) []byte {
	return fmt.Appendf(nil, `<!-- A demo rule: change its level on the master. -->
<group name="demo,">
  <rule id="100900" level="%d">
    <match>tortoise</match>
    <description>A tortoise was seen.</description>
  </rule>
</group>
`, level)
}

// prepare writes ruleFile into the master's directory before the master first starts.
func prepare(n *fleet.Node) error {
	if n.Role != "master" {
		return nil
	}
	return writeRule(n, 3)
}

func writeRule(n *fleet.Node, level int) error {
	root, err := os.OpenRoot(n.Home)
	if err != nil {
		return err
	}
	defer root.Close()
	return atomicfile.Write(root, ruleFile, rule(level), atomicfile.Options{Mode: 0o660, UID: -1, GID: -1})
}

// start starts all nodes and waits until they are ready.
func (s *show) start(ctx context.Context) error {
	nodes := s.fleet.Nodes()
	s.out.Linef("Starting %d nodes as separate processes in %s ...", len(nodes), s.fleet.Dir())
	began := time.Now()
	bar := s.out.Progress("Nodes ready", int64(len(nodes)), screen.Pieces)
	err := s.fleet.Start(ctx, func(n *fleet.Node) {
		bar.Add(1)
		s.out.Linef("  %s is ready (process %d, %.0f ms)", n.Name, n.PID(), stats.Milliseconds(time.Since(began)))
	})
	bar.Done()
	if err != nil {
		return err
	}
	s.result.Ready = stats.Milliseconds(time.Since(began))
	s.out.Linef("  %d of them are master-eligible; they have elected %s", masters, s.fleet.Master().Name)
	s.started.Store(true)
	s.showTable(ctx)
	return nil
}

// change raises the rule's level on the master and waits until the workers have the
// changed file.
func (s *show) change(ctx context.Context) error {
	s.out.Linef("Changing a rule on the master, %s:", filepath.Join(s.fleet.Master().Home, ruleFile))
	s.out.Linef(`  - <rule id="100900" level="3">`)
	s.out.Linef(`  + <rule id="100900" level="12">`)
	workers := s.fleet.Workers()
	return s.awaitRule(ctx, workers, rule(12), func() error { return writeRule(s.fleet.Master(), 12) },
		func(n *fleet.Node, after time.Duration) {
			s.result.Changed[n.Name] = stats.Milliseconds(after)
			s.out.Linef("  arrived at %s after %.0f ms", n.Name, stats.Milliseconds(after))
		})
}

// heal empties the rule file on a worker and waits until it is restored.
func (s *show) heal(ctx context.Context) error {
	victim := s.fleet.Workers()[0]
	path := filepath.Join(victim.Home, ruleFile)
	s.out.Linef("Tampering with the same file on %s: emptying %s", victim.Name, path)
	tamper := func() error { return os.Truncate(path, 0) }
	return s.awaitRule(ctx, []*fleet.Node{victim}, rule(12), tamper, func(n *fleet.Node, after time.Duration) {
		s.result.Healed = stats.Milliseconds(after)
		s.out.Linef("  healed on %s after %.0f ms", n.Name, stats.Milliseconds(after))
	})
}

// killAndReturn kills a worker, changes the rule while it is down, and restarts it.
// Meanwhile its agent fails over to another worker.
func (s *show) killAndReturn(ctx context.Context) error {
	workers := s.fleet.Workers()
	victim := workers[len(workers)-1]
	f, err := s.beginFailover(ctx)
	if err != nil {
		return err
	}
	defer f.stop()
	s.out.Linef("Killing %s (kill -9 %d).", victim.Name, victim.PID())
	if err := victim.Kill(); err != nil {
		return err
	}
	if err := s.awaitFailover(ctx, f); err != nil {
		return err
	}
	s.pause(ctx)
	s.out.Linef("Meanwhile the rule changes on the master: level 12 becomes 7.")
	others := workers[:len(workers)-1]
	err = s.awaitRule(ctx, others, rule(7), func() error { return writeRule(s.fleet.Master(), 7) },
		func(n *fleet.Node, after time.Duration) {
			s.out.Linef("  arrived at %s after %.0f ms", n.Name, stats.Milliseconds(after))
		})
	if err != nil {
		return err
	}
	s.showTable(ctx)
	s.pause(ctx)
	s.out.Linef("Starting %s again.", victim.Name)
	err = s.awaitRule(ctx, []*fleet.Node{victim}, rule(7), victim.Start, func(n *fleet.Node, after time.Duration) {
		s.result.Returned = stats.Milliseconds(after)
		s.out.Linef("  %s is back and has caught up after %.0f ms", n.Name, stats.Milliseconds(after))
	})
	if err != nil {
		return err
	}
	if err := victim.WaitReady(ctx); err != nil {
		return err
	}
	return s.endFailover(f)
}

// pollInterval is the interval between checks for a file, key or alert.
const pollInterval = time.Millisecond

// awaitRule calls do and then waits until ruleFile has the content want on all given
// nodes. As each node gets the content, it calls arrived with the time elapsed since do
// was called.
func (s *show) awaitRule(ctx context.Context, nodes []*fleet.Node, want []byte, do func() error, arrived func(*fleet.Node, time.Duration)) error {
	began := time.Now()
	if err := do(); err != nil {
		return err
	}
	waiting := slices.Clone(nodes)
	err := poll.UntilTrue(ctx, pollInterval, func() bool {
		waiting = slices.DeleteFunc(waiting, func(n *fleet.Node) bool {
			content, err := os.ReadFile(filepath.Join(n.Home, ruleFile))
			if err != nil || !bytes.Equal(content, want) {
				return false
			}
			arrived(n, time.Since(began))
			return true
		})
		return len(waiting) == 0
	})
	if err != nil {
		return fmt.Errorf("%s doesn't have the rule after %.0f s: %w", waiting[0].Name, time.Since(began).Seconds(), err)
	}
	return nil
}

// compare waits until all nodes have the same files on disk and the same agents in
// their databases.
func (s *show) compare(ctx context.Context) error {
	if err := s.compareFiles(ctx); err != nil {
		return err
	}
	return s.compareAgents(ctx)
}

func (s *show) compareFiles(ctx context.Context) (err error) {
	if s.result.Files, err = s.fleet.WaitEqual(ctx); err != nil {
		return err
	}
	s.showTable(ctx)
	s.out.Linef("All %d files are the same on all %d nodes.", s.result.Files, len(s.fleet.Nodes()))
	return nil
}
