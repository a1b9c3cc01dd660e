// Package tcpport finds free TCP ports on the loopback address.
package tcpport

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"sync/atomic"
)

// Ports are chosen from this range, which lies below the ephemeral ports. An outgoing
// connection therefore can't take a port after we have found it free and before the
// node listens on it.
const (
	lowestPort  = 10000
	highestPort = 32000
)

// Ports are tried in order from a random start, across all calls.
var (
	start = rand.IntN(highestPort - lowestPort) //nolint:gosec // a port is no secret
	tried atomic.Int32
)

// Free returns count distinct TCP ports that are free on the loopback address. It doesn't
// repeat a port of an earlier call, on which a node may not listen yet, until it has been
// through the whole range.
func Free(ctx context.Context, count int) (ports []int, err error) {
	var held []net.Listener
	defer func() {
		for _, l := range held {
			err = errors.Join(err, l.Close())
		}
	}()
	var config net.ListenConfig
	var last error
	for tries := 0; len(ports) < count; tries++ {
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		if tries > 100*count {
			return nil, fmt.Errorf("find %d free ports: %w", count, last)
		}
		port := lowestPort + (start+int(tried.Add(1)))%(highestPort-lowestPort)
		l, err := config.Listen(ctx, "tcp", fmt.Sprintf("127.0.0.1:%d", port))
		if err != nil {
			last = err
			continue
		}
		held, ports = append(held, l), append(ports, port)
	}
	return ports, nil
}
