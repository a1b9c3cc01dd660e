package agentapi

import (
	"fmt"
	"slices"

	"testudo/internal/api/call/result"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/keytable"
	"testudo/internal/installation/layout"
)

// keyed reports whether an agent has a key. The manager counts as having one.
type keyed func(agent.ID) bool

// currentKeys returns the keys that client.keys has now.
func (x *Changes) currentKeys() (*keytable.Text, error) {
	state := x.keys().Refresh()
	if state.Err != nil {
		return nil, fmt.Errorf("read the agents' keys: %w", state.Err)
	}
	return state.Text, nil
}

func (x *Changes) keyed() (keyed, error) {
	text, err := x.currentKeys()
	return func(id agent.ID) bool {
		_, ok := text.Key(id)
		return ok || id == agent.Manager
	}, err
}

// allAgents returns the sorted IDs of the manager and of all agents that have a key.
func (x *Changes) allAgents() ([]string, error) {
	text, err := x.currentKeys()
	if err != nil {
		return nil, err
	}
	ids := []agent.ID{agent.Manager}
	for l := range text.Lines() {
		if l.Kind == keytable.Live {
			ids = append(ids, l.Key().ID)
		}
	}
	slices.Sort(ids)
	ids = slices.Compact(ids)
	names := make([]string, len(ids))
	for i, id := range ids {
		names[i] = id.String()
	}
	return names, nil
}

// lookupID parses an agent ID and reports whether it has a key. It accepts
// only the canonical form, padded to three digits.
func lookupID(have keyed, text string) (agent.ID, bool) {
	id, err := agent.ParseID(text)
	if err != nil || id.String() != text {
		return 0, false
	}
	return id, have(id)
}

// enrolled parses the given agent IDs and returns those that are in client.keys. It
// records the manager (error 1703) and unknown IDs (error 1701) in r as failed items.
func (x *Changes) enrolled(texts []string, r *result.Affected) ([]agent.ID, error) {
	have, err := x.keyed()
	if err != nil {
		return nil, err
	}
	if slices.Contains(texts, agent.Manager.String()) {
		fail(r, errcode.ManagerAgent, agent.Manager.String())
	}
	ids := make([]agent.ID, 0, len(texts))
	for _, text := range texts {
		switch id, ok := lookupID(have, text); {
		case !ok:
			fail(r, errcode.UnknownAgent, text)
		case id != agent.Manager:
			ids = append(ids, id)
		}
	}
	return ids, nil
}

// isGroup reports whether a group with the given name exists.
func (x *Changes) isGroup(name string) bool {
	if !agent.IsGroupDirectory(name) {
		return false
	}
	info, err := x.cfg.Home.Lstat(layout.SharedDir + "/" + name)
	return err == nil && info.IsDir()
}
