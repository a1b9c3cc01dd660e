package doctor

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"testudo/internal/agents/db/agentreader"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
)

// rootcheck warns if agents don't get rootcheck's lists. It skips a worker that isn't
// master-eligible: such a worker only has copies of the master's groups, so the check runs
// on the master.
func (x *exam) rootcheck(ctx context.Context) {
	if x.cfg.Cluster.Disabled || x.cfg.Cluster.Role != config.Master && !x.eligible {
		return
	}
	lacks := func(dir, name string) bool {
		_, err := os.Stat(filepath.Join(x.Home, dir, name))
		return errors.Is(err, fs.ErrNotExist)
	}
	missing := slices.DeleteFunc(home.RootcheckLists(), func(name string) bool { return !lacks(home.DefaultGroupDir, name) })
	if len(missing) > 0 {
		x.warn("Run 'testudo init --force' on the master; it adds only missing files.",
			"%s lacks %s, so agents delete their own copies and rootcheck misses known malware.",
			home.DefaultGroupDir, strings.Join(missing, ", "))
		return
	}
	if x.Running && !x.answers() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, x.timeout)
	defer cancel()
	agents, err := agentreader.Open(ctx, x.Home)
	if err != nil {
		return // a new home has no database, and the "databases" check reports a damaged one
	}
	defer func() { _ = agents.Close() }()
	hasLists := make(map[string]bool)
	supplies := func(group string) bool {
		if _, known := hasLists[group]; !known {
			dir := filepath.Join(filepath.Dir(home.DefaultGroupDir), group)
			hasLists[group] = slices.ContainsFunc(home.RootcheckLists(), func(name string) bool { return !lacks(dir, name) })
		}
		return hasLists[group]
	}
	var first string
	count := 0
	_, _ = agents.List(ctx, agentreader.Filter{}, func(a agentreader.Agent) error { // other checks report database errors
		if len(a.Groups) > 0 && !slices.ContainsFunc(a.Groups, supplies) {
			count++
			if count == 1 {
				first = a.Name
			}
		}
		return nil
	})
	if count > 0 {
		x.warn("Add them to the group default too, or copy its .txt files into their group.",
			"Rootcheck misses known malware on agents whose groups have none of its lists: %d, such as %q.", count, first)
	}
}
