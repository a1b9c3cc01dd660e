package cluster

import (
	"context"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/need"
)

// A cluster with a shared key moves to identities while agents enrol and send events. Afterwards
// it works without the key, and its settings follow the master.
func TestMigrate(t *testing.T) {
	t.Parallel()
	migrate(t, localcluster.Options{Workers: 1})
}

// The same for two masters and a witness of the previous release, which are first upgraded node by node.
func TestPreviousRelease_UpgradeAndThenMigrate(t *testing.T) {
	previous := need.PreviousRelease.Require(t)
	migrate(t, localcluster.Options{Workers: 2, Masters: 2, Witness: true, Program: previous, Prepare: fitEarlierRelease})
}

// fitEarlierRelease reduces testudo.yaml to the sections with addresses, and lets the node's program
// install its own ruleset. The previous release needn't be able to load today's files.
func fitEarlierRelease(n *localcluster.Node) error {
	text := regexp.MustCompile(`(?m)^\s*(#.*)?\n`).ReplaceAllString(e2e.ReadFile(n, layout.Settings), "")
	kept := regexp.MustCompile(`(?m)^(metrics|enrolment|masters):\n( .*\n)+`).FindAllString(text, -1)
	if err := e2e.Save(n.Home, layout.Settings, []byte(strings.Join(kept, ""))); err != nil {
		return err
	}
	if err := os.RemoveAll(filepath.Join(n.Home, "ruleset")); err != nil {
		return err
	}
	_, err := n.Run(context.Background(), "", "ruleset", "install")
	return err
}

func migrate(t *testing.T, o localcluster.Options) {
	f := e2e.StartWithRules(t, o)
	all := f.Nodes()
	if o.Witness {
		all = append([]*localcluster.Node{f.Witness()}, all...)
	}
	count := long.Pick(10, 100)
	agents, stopAgents := connectAgents(t, f, count)
	load := startEnrolLoad(t, f)
	settle := func(step string) {
		t.Helper()
		if o.Masters > 0 {
			check.Must(t, f.WaitMembers(e2e.Within(t, time.Minute)))
		}
		load.waitNext(t)
		awaitServed(t, agents, count, step)
	}
	current, err := os.Executable()
	check.Must(t, err)
	restart := func(step string) {
		t.Helper()
		for _, n := range all {
			n.SetProgram(current)
			check.Must(t, n.Stop(e2e.Within(t, time.Minute)), n.Start(), n.WaitReady(e2e.Within(t, time.Minute)))
			settle(n.Name + " " + step)
		}
	}
	settle("at first")
	if o.Program != "" {
		restart("is upgraded")
	}

	cuts := agents.Report().Cuts
	t.Log(e2e.MustRun(t, f.Master(), "ctl", "migrate"))
	settle("after the migration")
	if broken := agents.Report().Cuts - cuts; broken > 0 {
		t.Errorf("the migration broke %d connections of agents", broken)
	}
	for _, n := range all {
		if _, err := os.Stat(filepath.Join(n.Home, layout.Identity)); err != nil {
			t.Errorf("%s has no identity: %v", n.Name, err)
		}
	}
	check.Must(t, e2e.EditConf(f.Master(), "<logall>no<", "<logall>yes<"))
	e2e.AwaitText(t, f.Nodes(), config.ConfPath, "<logall>yes<")
	if o.Program != "" {
		restart("runs with its identity")
	}

	load.checkKeys(t, f)
	e2e.WaitEqual(t, f, time.Minute)
	stopAgents()
	if r := agents.Report(); r.Problem != "" {
		t.Errorf("%s: %v", r.Problem, r.Examples)
	}
}
