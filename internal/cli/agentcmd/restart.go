package agentcmd

import (
	"errors"
	"fmt"
	"slices"

	"testudo/internal/cli/command"
	"testudo/internal/platform/screen"
)

// agentRestartCmd implements "testudo agents restart".
type agentRestartCmd struct {
	agentFlags
	Agents []string `arg:"" name:"agent" help:"IDs or names of the agents."`
}

// Help returns the extra paragraph shown by --help and in the man page.
func (*agentRestartCmd) Help() string {
	return "It sends each agent the active response that restarts it, and doesn't wait for the restart. An agent with active responses turned off ignores that. The command fails if any agent is unknown or isn't connected."
}

// Validate checks that the arguments are valid agent IDs if --by=id is given.
func (c *agentRestartCmd) Validate() error { return c.check(c.Agents...) }

// restartOutcome is one agent in the JSON output of "testudo agents restart".
type restartOutcome struct {
	Argument string `json:"argument"`
	ID       string `json:"id,omitempty"` // empty if the argument names no agent
	Name     string `json:"name,omitempty"`
	Sent     bool   `json:"sent"`
	Error    string `json:"error,omitempty"`
}

// restartsPerRequest keeps the URL of a request short.
const restartsPerRequest = 500

// Run restarts the agents. It continues with the rest if one can't be restarted.
func (c *agentRestartCmd) Run(e *command.Env) error {
	return c.withAgents(e, func(access agentAccess) error {
		var outcomes []*restartOutcome
		var ids []string
		byID := map[string]*restartOutcome{}
		for _, word := range c.Agents {
			switch key, err := access.find(word); {
			case err != nil:
				outcomes = append(outcomes, &restartOutcome{Argument: word, Error: err.Error()})
			case byID[key.ID.String()] == nil:
				o := &restartOutcome{Argument: word, ID: key.ID.String(), Name: key.Name}
				outcomes, ids, byID[o.ID] = append(outcomes, o), append(ids, o.ID), o
			}
		}
		for some := range slices.Chunk(ids, restartsPerRequest) {
			answers, failure := access.restart(e.Ctx, some)
			for _, id := range some {
				err, answered := answers[id]
				if !answered && failure == nil {
					err = errors.New("no node has reported a result")
				}
				if err = errors.Join(failure, err); err != nil {
					byID[id].Error = screen.OneLine(access.advise(err).Error())
				}
				byID[id].Sent = err == nil
			}
		}
		return c.report(e, outcomes)
	})
}

func (c *agentRestartCmd) report(e *command.Env, outcomes []*restartOutcome) (err error) {
	rows := make([][]string, 0, len(outcomes))
	failed := 0
	for _, o := range outcomes {
		text := "told to restart"
		if !o.Sent {
			text, failed = "failed: "+o.Error, failed+1
		}
		rows = append(rows, []string{screen.OrDash(o.ID), screen.OrDash(o.Name), screen.Printable(text)})
	}
	if c.JSON {
		err = command.WriteJSON(e.Out, map[string]any{"agents": outcomes, "failed": failed})
	} else {
		err = e.Print(screen.Table([]screen.Column{{Title: "id"}, {Title: "name"}, {Title: "result"}}, rows, screen.New(e.Out).Width()))
	}
	if failed > 0 {
		err = errors.Join(err, fmt.Errorf("%d of %s failed", failed, screen.Plural(len(outcomes), "restart")))
	}
	return err
}
