package node

import (
	"context"

	"testudo/internal/api/functions"
	"testudo/internal/cluster/transport/member"
)

// rolePart is the share of one feature in a role. Its builder stands in masterParts or workerParts.
// A builder gets its small tables from role.tables.
type rolePart struct {
	exchanges []member.Exchange // run on each session between master and worker
	tasks     []task            // start before these sessions, and stop after them
	lateTasks []task            // start after the sessions, and stop before them
	commands  []command
	functions []functions.Part // of the distributed API
	close     func()           // called whether or not the role has run; may be nil
}

// partBuilder builds one part of the role r. It may use the fields of r that earlier builders have
// set, and later ones from its tasks and handlers. ctx applies only to the call. A builder that
// fails still returns the close of what it has opened.
type partBuilder func(s *roleRunner, ctx context.Context, r *role) (rolePart, error)

// buildParts calls the builders in order, and returns the sum of their parts.
func (s *roleRunner) buildParts(ctx context.Context, r *role, builders []partBuilder) (all rolePart, err error) {
	for _, build := range builders {
		p, err := build(s, ctx, r)
		if p.close != nil {
			r.closers = append(r.closers, p.close)
		}
		if err != nil {
			return all, err
		}
		all.exchanges = append(all.exchanges, p.exchanges...)
		all.tasks = append(all.tasks, p.tasks...)
		all.lateTasks = append(all.lateTasks, p.lateTasks...)
		all.commands = append(all.commands, p.commands...)
		all.functions = append(all.functions, p.functions...)
	}
	return all, nil
}

// addTasks makes the role run tasks, which start in order and stop in reverse.
func (r *role) addTasks(tasks ...task) {
	for _, t := range tasks {
		r.group.Add(t.name, t.run)
	}
}
