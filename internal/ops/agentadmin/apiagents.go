package agentadmin

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"

	"testudo/internal/agents/db/agentreader"
	"testudo/internal/agents/enrol/agentsetup"
	"testudo/internal/agents/enrol/keyadmin"
	"testudo/internal/installation/agent"
	"testudo/internal/node/remotectl"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/spelling"
)

// apiAgents implements Agents with the agents that a user of the API may read.
type apiAgents struct {
	node ctl.Target

	listing sync.Once // Find lists the agents once
	listed  []ctl.ListedAgent
	listErr error
}

func (s *apiAgents) Find(ctx context.Context, word string, by keyadmin.By) (agent.Key, error) {
	s.listing.Do(func() { s.listed, s.listErr = s.node.ListAgents(ctx) })
	if s.listErr != nil {
		return agent.Key{}, s.node.Advise(s.listErr)
	}

	wanted, idErr := agent.ParseID(word)
	names := make([]string, 0, len(s.listed))
	var matches []string
	var found agent.Key
	for _, a := range s.listed {
		id, err := agent.ParseID(a.ID)
		if err != nil {
			continue
		}
		names = append(names, a.Name)
		hasID := by != keyadmin.ByName && idErr == nil && id == wanted
		hasName := by != keyadmin.ByID && a.Name == word
		if hasID || hasName {
			found = agent.Key{ID: id, Text: a.ID, Name: a.Name, Address: a.RegisterIP}
			matches = append(matches, fmt.Sprintf("%s (%s)", a.ID, a.Name))
		}
	}

	if len(matches) > 1 {
		return found, fmt.Errorf("%w %s: %s; choose one with its id and --by id",
			keyadmin.ErrAmbiguous, word, strings.Join(matches, ", "))
	}
	if len(matches) == 0 {
		return found, fmt.Errorf("agent %s: %w, or you lack agent:read for it%s",
			word, keyadmin.ErrUnknown, spelling.Suggest(word, names))
	}
	return found, nil
}

func (s *apiAgents) Key(ctx context.Context, k agent.Key) (string, error) {
	outcome, err := s.node.Call(ctx, "getAgentKey", ctl.Args{"agent_list": []string{k.Text}})
	if outcome.IsList && len(outcome.Items) == 0 {
		err = errors.Join(fmt.Errorf("can't get the key of agent %s", k.Text), err)
	}
	items, err := ctl.Items[struct{ Key string }](outcome, err)
	if err != nil {
		return "", s.node.Advise(err)
	}
	return items[0].Key, nil
}

func (s *apiAgents) Export(ctx context.Context) (remotectl.Keys, error) {
	keys, err := ctl.Send(ctx, s.node.Client, remotectl.Export, nil)
	return keys, s.node.Advise(err)
}

func (s *apiAgents) Setup(ctx context.Context, o agentsetup.Options) (*agentsetup.Setup, error) {
	setup, err := ctl.Send(ctx, s.node.Client, remotectl.Setup, o)
	return &setup, s.node.Advise(err)
}

func (s *apiAgents) List(ctx context.Context, _ Source) (*agentreader.Reader, error) {
	return masterAgents(ctx, s.node)
}
