package setup

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"strconv"

	"testudo/internal/installation/config"
	"testudo/internal/installation/identity"
	"testudo/internal/ops/localnode"
	"testudo/internal/platform/tcpport"
)

// Join holds the options of a node that joins a cluster with a token (docs/cluster.md).
type Join struct {
	Name    string // the default is the machine's name
	Address string // at which other voters reach it, or ""
	Logs    bool   // read this machine's logs
	Again   bool   // give an existing home a new identity
	Ports

	holds  identity.Fingerprint // see identity.JoinRequest.Holds
	result Joined
}

// Joined is the outcome of [Join.Run].
type Joined struct {
	identity.Joined
	SavedIn string   // the directory with the settings that were replaced, or ""
	Secrets []string // the files in which a former voter, now a plain worker, has the master's secrets
}

// Run gets an identity from the master, and makes or updates the home in dir.
func (o *Join) Run(ctx context.Context, dir string, token identity.Token) (*Joined, error) {
	plan, err := o.plan(dir, token)
	if err != nil {
		return nil, err
	}
	defer plan.release()
	request := identity.JoinRequest{Name: plan.name, Again: localnode.HasConf(dir), Holds: o.holds}
	err = identity.Join(ctx, token, request, func(j identity.Joined) error {
		o.result.Joined = j
		return plan.save(j)
	})
	if err != nil {
		return nil, err
	}
	return &o.result, nil
}

// clusterPort returns the port of a new node, from --port or --address. The default is the
// master's port, or a free port if that is in use, as on the master's machine.
func (o *Join) clusterPort(token identity.Token) (int, error) {
	port := cmp.Or(o.Port, portOf(o.Address))
	if port != 0 {
		return port, nil
	}
	port = cmp.Or(portOf(token.Addresses[0]), localnode.DefaultClusterPort)
	address := net.JoinHostPort(cmp.Or(o.Bind, o.Listen), strconv.Itoa(port))
	if listener, err := net.Listen("tcp", address); err == nil { //nolint:noctx // it doesn't block
		return port, listener.Close()
	}
	free, release, err := tcpport.Reserve(1)
	if err != nil {
		return 0, fmt.Errorf("%w; give --port", err)
	}
	release()
	return free[0], nil
}

// portOf returns the port of an address if a node can listen on it, and otherwise 0.
func portOf(address string) int {
	_, text, _ := net.SplitHostPort(address)
	if port, _ := strconv.Atoi(text); port > 1024 && port < 65535 {
		return port
	}
	return 0
}

// ownAddress returns the HOST:PORT at which other voters reach a node that listens on bind
// and port. It returns "" if the master must take the address from the connection.
func (o *Join) ownAddress(bind string, port int) string {
	address, _ := config.MasterAddress(cmp.Or(o.Address, bind), port) // fails for "" and 0.0.0.0
	return address
}
