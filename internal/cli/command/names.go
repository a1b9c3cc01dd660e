package command

import (
	"context"
	"fmt"
	"slices"

	"testudo/internal/agents/enrol/keyadmin"
	"testudo/internal/agents/groups"
	"testudo/internal/installation/agent"
	"testudo/internal/node/remotectl"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/spelling"
)

// AgentNames, GroupNames and NodeNames supply completions and spelling suggestions.
// They ignore errors and return the names that they could read.

func AgentNames(dir string) (names []string) {
	_, _ = keyadmin.Each(dir, func(k agent.Key) {
		if !k.Removed {
			names = append(names, k.Name)
		}
	})
	return names
}

func GroupNames(dir string) []string {
	root, err := confine.Open(dir)
	if err != nil {
		return nil
	}
	defer root.Close()
	names, _ := groups.List(root)
	return names
}

// NodeNames returns the names of the connected nodes and of all nodes recorded in a node's
// file state database.
func NodeNames(ctx context.Context, node *ctl.Client) []string {
	ctx, cancel := context.WithTimeout(ctx, StatusTimeout)
	defer cancel()
	files, _ := node.Files(ctx, remotectl.FileQuery{Summary: true})
	recorded := files.Nodes
	connected, _ := node.Nodes(ctx, nil)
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

// SuggestAmong returns a spelling suggestion for the first of words that isn't in
// known, or "" if there is none.
func SuggestAmong(known []string, words ...string) string {
	for _, word := range words {
		if !slices.Contains(known, word) {
			return spelling.Suggest(word, known)
		}
	}
	return ""
}

// WithNodeSuggestion appends a spelling suggestion to err if one of names resembles a
// known node.
func WithNodeSuggestion(ctx context.Context, err error, node *ctl.Client, names ...string) error {
	if len(names) == 0 {
		return err
	}
	return fmt.Errorf("%w%s", err, SuggestAmong(NodeNames(ctx, node), names...))
}
