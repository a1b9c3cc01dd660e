package setupcmd

import (
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"

	"testudo/internal/cli/command"
	"testudo/internal/feature/mounted"
	"testudo/internal/installation/config"
	"testudo/internal/installation/identity"
	"testudo/internal/ops/localnode"
	"testudo/internal/ops/setup"
)

// PeerFlags are the flags with which "testudo node" makes its own home (docs/containers.md).
type PeerFlags struct {
	Peers    []string `placeholder:"HOST" group:"In containers:" help:"Host names of all master-eligible nodes. A node without a home joins them, as a worker unless its own host name is the first label of one. The first founds the cluster if no other has a home."`
	Secrets  string   `placeholder:"DIR" group:"In containers:" help:"With --peers: directory with the secrets for joining, in the files masters and workers. A worker needs only the second. The master takes other files over as with --settings."`
	Settings string   `placeholder:"DIR" group:"In containers:" help:"Directory of settings, rules and groups' files. While this node is the master, it keeps the cluster's etc/ equal to them."`

	EphemeralWorkers bool `group:"In containers:" help:"With --peers, on each master-eligible node: the workers that join with --secrets are ephemeral."`
}

// CheckPeers rejects invalid and conflicting flags.
func (f *PeerFlags) CheckPeers() error {
	if (len(f.Peers) > 0) != (f.Secrets != "") {
		return errors.New("--peers and --secrets need each other")
	}
	if f.EphemeralWorkers && len(f.Peers) == 0 {
		return errors.New("--ephemeral-workers needs --peers; without that, use 'testudo ctl invite --ephemeral'")
	}
	for i, host := range f.Peers {
		_, err := config.MasterAddress(host, localnode.DefaultClusterPort)
		if err != nil || strings.Contains(host, ":") || net.ParseIP(host) != nil {
			return fmt.Errorf("--peers: %.80q isn't a host name without a port", host)
		}
		name, _, _ := strings.Cut(host, ".")
		hasSameName := func(other string) bool { return strings.HasPrefix(other+".", name+".") }
		if slices.ContainsFunc(f.Peers[:i], hasSameName) {
			return fmt.Errorf("--peers: two nodes would be named %s; the host names must differ before the first dot", name)
		}
	}
	return nil
}

// PrepareHome makes dir the home of a node of the peers' cluster, and returns the node's standing
// invitations.
func (f *PeerFlags) PrepareHome(e *command.Env, dir string, dirs mounted.Dirs) ([]*identity.Standing, error) {
	host, err := os.Hostname()
	if err != nil {
		return nil, fmt.Errorf("name the node after this machine: %w", err)
	}
	p := setup.Peer{
		Dir: dir, Host: host, Hosts: f.Peers, Mounted: dirs, EphemeralWorkers: f.EphemeralWorkers,
		Notice: func(line string) { fmt.Fprintln(e.Err, line) },
		Joined: func(j *setup.Joined) error { return (&Join{Unattended: true}).report(e, dir, j) },
	}
	invitations, err := p.Prepare(e.Ctx)
	return invitations, asUsage(err)
}

// Rejoin gives the ephemeral worker in dir, which has left its cluster, a new identity.
func Rejoin(e *command.Env, dir string) error {
	joined, err := setup.Rejoin(e.Ctx, dir, func(line string) { fmt.Fprintln(e.Err, line) })
	if err != nil {
		return err
	}
	return (&Join{Unattended: true}).report(e, dir, joined)
}
