package ctl

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"testudo/internal/cluster/exchange/sharedkey"
)

// SharedKey sends a request about the shared key to a master.
func (c *Client) SharedKey(ctx context.Context, request sharedkey.Request) (report sharedkey.Report, err error) {
	report, err = Send(ctx, c, sharedkey.Command, request)
	if c.lacksCommand(err) {
		err = errors.New("the node runs Wazuh or a Testudo before 0.3; change <key> on each node by hand")
	}
	return report, err
}

// SharedKeyText says which nodes lack the current key, and how they get it.
func SharedKeyText(r sharedkey.Report) string {
	var b strings.Builder
	for _, n := range r.Nodes {
		switch n.Key {
		case sharedkey.Previous:
			fmt.Fprintln(&b, printable(n.Name+" still uses a previous key. "+n.Remedy(r.Master)))
		case sharedkey.Retired:
			fmt.Fprintln(&b, printable(n.Name+" has a retired key, and can't connect. "+n.Remedy(r.Master)))
		case sharedkey.Current:
			fmt.Fprintln(&b, printable(n.Name+" has the current key."))
		}
	}
	if r.Previous == 0 {
		return b.String() + "No previous key is accepted.\n"
	}
	return b.String() + "A previous key is accepted until no node uses it, or until you run 'testudo ctl rotate key --retire'.\n"
}
