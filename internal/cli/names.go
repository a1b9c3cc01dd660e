package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"testudo/internal/agents/enrol/keyadmin"
	"testudo/internal/agents/groups"
	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/spelling"
)

// byFlag is the --by flag, which selects whether an argument is an agent's ID or name.
type byFlag struct {
	By keyadmin.By `enum:"any,id,name" default:"${by=any}" placeholder:"id|name" help:"Treat the argument only as an ID or only as a name, in case one agent's name is another's ID."`
}

// check returns an error if --by=id is given and one of words isn't a valid agent ID.
func (f byFlag) check(words ...string) error {
	if f.By == keyadmin.ByID {
		return checkIDs(words...)
	}
	return nil
}

// find returns the key of the agent whose ID or name is word. It fails if no agent
// matches, or more than one.
func (f byFlag) find(dir, word string) (agent.Key, error) {
	key, err := keyadmin.Lookup(dir, word, f.By)
	switch {
	case errors.Is(err, keyadmin.ErrAmbiguous):
		err = fmt.Errorf("%w; choose one with its id and --by id", err)
	case errors.Is(err, keyadmin.ErrUnknown) && f.By != keyadmin.ByID:
		err = fmt.Errorf("%w%s", err, spelling.Suggest(word, agentNames(dir)))
	}
	return key, err
}

// agentNames, groupNames and nodeNames supply completions and spelling suggestions.
// They ignore errors and return the names that they could read.

func agentNames(dir string) (names []string) {
	_, _ = keyadmin.Each(dir, func(k agent.Key) {
		if !k.Removed {
			names = append(names, k.Name)
		}
	})
	return names
}

func groupNames(dir string) []string {
	root, err := confine.Open(dir)
	if err != nil {
		return nil
	}
	defer root.Close()
	names, _ := groups.List(root)
	return names
}

// nodeNames returns the names of the connected nodes and of all nodes recorded in the
// file state database in dir.
func nodeNames(ctx context.Context, dir string) []string {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	recorded, _ := filestate.Nodes(ctx, filepath.Join(dir, layout.ClusterDB))
	connected, _ := ctl.New(dir).Nodes(ctx, nil)
	names := make([]string, 0, len(recorded)+len(connected))
	for _, n := range recorded {
		names = append(names, n.Node)
	}
	for _, n := range connected {
		names = append(names, n.Name)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// suggestAmong returns a spelling suggestion for the first of words that isn't in
// known, or "" if there is none.
func suggestAmong(known []string, words ...string) string {
	for _, word := range words {
		if !slices.Contains(known, word) {
			return spelling.Suggest(word, known)
		}
	}
	return ""
}

// withNodeSuggestion appends a spelling suggestion to err if one of names resembles a
// known node.
func withNodeSuggestion(ctx context.Context, err error, dir string, names ...string) error {
	if len(names) == 0 {
		return err
	}
	return fmt.Errorf("%w%s", err, suggestAmong(nodeNames(ctx, dir), names...))
}

func unknownGroup(dir, name string) error {
	return fmt.Errorf("there is no group %s%s", name, cmp.Or(suggestAmong(groupNames(dir), name), "; 'testudo groups list' shows the groups"))
}
