package command

import (
	"context"
	"fmt"
	"slices"
	"sort"
	"time"

	"testudo/internal/node/remotectl"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/spelling"
)

// StatusTimeout is the timeout for one request to the node.
const StatusTimeout = 3 * time.Second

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
	sort.Strings(names)
	return slices.Compact(names)
}

// WithNodeSuggestion appends a spelling suggestion to err if one of names resembles a
// known node.
func WithNodeSuggestion(ctx context.Context, err error, node *ctl.Client, names ...string) error {
	if len(names) == 0 {
		return err
	}
	return fmt.Errorf("%w%s", err, spelling.SuggestAmong(NodeNames(ctx, node), names...))
}
