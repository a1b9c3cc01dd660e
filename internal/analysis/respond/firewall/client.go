// Package firewall blocks addresses on this machine with nftables
// (docs/reference/active-response.md#blocks-on-the-node).
//
// Only the process that runs [Serve] needs CAP_NET_ADMIN. The node and the command line send
// it a [Request], which can express nothing but one address and a duration.
package firewall

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"syscall"
	"time"

	"testudo/internal/platform/unixsock"
)

const (
	// Socket is the service's socket, relative to the home.
	Socket = "queue/alerts/testudo-firewall"
	// Program is the <executable> of the responses that the service carries out.
	Program = "firewall-drop"
)

// ErrNotRunning is returned by Ask if no process serves Socket.
var ErrNotRunning = errors.New("the firewall service isn't running; start it with 'systemctl enable --now testudo-firewall', or as root with 'testudo firewall serve'")

// limits leave room for a list of maxBlocks.
var limits = unixsock.Limits{Message: 8 << 20, Reply: 8 << 20, Connections: 16}

// Request blocks Address for Duration, or unblocks it if Duration is 0. It never shortens a
// block. A request without an address lists the blocks.
type Request struct {
	Address  netip.Addr    `json:"address,omitzero"`
	Duration time.Duration `json:"duration,omitzero"`
}

// Reply answers a Request.
type Reply struct {
	WasBlocked bool          `json:"was_blocked,omitzero"`
	Remaining  time.Duration `json:"remaining,omitzero"` // how long the address stays blocked
	Refusal    string        `json:"refusal,omitzero"`   // why the address must not be blocked
	Blocks     []Block       `json:"blocks,omitzero"`    // sorted by address
	Failure    string        `json:"failure,omitzero"`   // Ask returns it as an error
}

// Block is an address whose packets are dropped.
type Block struct {
	Address netip.Addr `json:"address"`
	Until   time.Time  `json:"until"`
}

// IsServed reports whether a home has the service's socket.
func IsServed(home string) bool {
	_, err := os.Lstat(filepath.Join(home, Socket))
	return err == nil
}

// Ask sends a request to the service of a home.
func Ask(ctx context.Context, home string, request Request) (reply Reply, err error) {
	client, err := unixsock.Dial(ctx, filepath.Join(home, Socket), unixsock.LengthPrefix(), limits)
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ECONNREFUSED) {
		return reply, ErrNotRunning
	} else if err != nil {
		return reply, err
	}
	defer client.Close()
	text, _ := json.Marshal(request) // can't fail
	if text, err = client.Call(ctx, text); err == nil {
		err = json.Unmarshal(text, &reply)
	}
	if err != nil {
		return reply, fmt.Errorf("ask the firewall service: %w", err)
	} else if reply.Failure != "" {
		return reply, errors.New(reply.Failure)
	}
	return reply, nil
}
