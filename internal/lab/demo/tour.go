package demo

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"time"

	"testudo/api/client"
	"testudo/internal/lab/localcluster"
	"testudo/internal/platform/atomicfile"
)

// ruleFile is the file that the tour adds, relative to a node's home.
const ruleFile = "etc/rules/demo_rules.xml"

const rule = `<!-- A demo rule: change its level on the master. -->
<group name="demo,">
  <rule id="100900" level="12">
    <match>tortoise</match>
    <description>A tortoise was seen.</description>
  </rule>
</group>
`

// change adds a rule on the master, and then damages a worker's copy.
func (s *show) change(ctx context.Context) error {
	if s.o.Verbose {
		s.out.Linef("\n7. The rest")
	}
	hasRule := func(n *localcluster.Node) (bool, error) {
		text, _ := os.ReadFile(filepath.Join(n.Home, ruleFile)) // it is missing at first
		return string(text) == rule, nil
	}
	root, err := os.OpenRoot(s.fleet.Master().Home)
	if err != nil {
		return err
	}
	defer root.Close()
	workers, began := s.fleet.Workers(), time.Now()
	if err := atomicfile.Write(root, ruleFile, []byte(rule), atomicfile.Options{Mode: 0o660}); err != nil {
		return err
	}
	if s.result.Changed, err = awaitEach(ctx, workers, began, hasRule); err != nil {
		return err
	}
	s.detail("A new %s on the master reaches all nodes in %.0f ms.", ruleFile, since(began))

	began = time.Now()
	if err := os.Truncate(filepath.Join(workers[0].Home, ruleFile), 0); err != nil {
		return err
	}
	if _, err := awaitEach(ctx, workers[:1], began, hasRule); err != nil {
		return err
	}
	s.result.Healed = since(began)
	s.detail("Someone empties that file on %s. It is restored after %.0f ms.", workers[0].Name, s.result.Healed)
	return nil
}

// move connects an agent to another node, and waits until the master knows.
func (s *show) move(ctx context.Context) error {
	old, to := s.agents[1], s.fleet.Workers()[0]
	old.stop()
	began := time.Now()
	moved, err := s.startAgent(ctx, old.key, to)
	if err != nil {
		return err
	}
	moved.model.Synchronise()
	if _, err := awaitEach(ctx, []*localcluster.Node{s.fleet.Master()}, began, func(n *localcluster.Node) (bool, error) {
		listed, err := listAgents(ctx, n)
		return listed[old.key.Text].Node == moved.node.Load().Name, err
	}); err != nil {
		return err
	}
	s.result.Moved = since(began)
	s.detail("Agent %s moves from %s to %s. The master knows after %.0f ms.", old.key.Text, old.node.Load().Name, moved.node.Load().Name, s.result.Moved)
	return nil
}

// assign puts the victim into a new group, and waits until the workers know.
func (s *show) assign(ctx context.Context) error {
	const group = "web"
	api, err := client.New(s.login(s.fleet.Master()))
	if err != nil {
		return err
	}
	defer api.Close()
	_, created := api.CreateGroup(ctx, nil, client.CreateGroupBody{GroupID: group})
	id, began := s.victim.key.Text, time.Now()
	if _, err := api.AddAgentToGroup(ctx, id, group, nil); errors.Join(created, err) != nil {
		return errors.Join(created, err)
	}
	if s.result.Assigned, err = awaitEach(ctx, s.fleet.Workers(), began, func(n *localcluster.Node) (bool, error) {
		listed, err := listAgents(ctx, n)
		return slices.Contains(listed[id].Groups, group), err
	}); err != nil {
		return err
	}
	s.detail("Agent %s gets the group %s. All nodes know after %.0f ms.", id, group, since(began))
	return nil
}
