package doctor

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"testudo/internal/cluster/exchange/health"
	"testudo/internal/cluster/transport/member"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/node/failover"
)

// dialTimeout is the timeout for dialling a socket or port.
const dialTimeout = 5 * time.Second

// sockets checks the node's Unix sockets.
func (x *exam) sockets(ctx context.Context) {
	external := !x.cfg.Runs(config.AgentDBService)

	err := x.dial(ctx, "unix", filepath.Join(x.Home, layout.DatabaseSocket))
	switch {
	case x.stuck: // the kernel still accepts connections, so dialling proves nothing
		return
	case err == nil && (external || x.Running):
		x.fine("The agent database answers at %s.", layout.DatabaseSocket)
	case external:
		x.fail("Start the daemon that serves it, or set services.agentdb to embedded in etc/testudo.yaml.",
			"The agent database is left to another program (services.agentdb: external), and no process answers at %s: %s.",
			layout.DatabaseSocket, dialReason(err))
	case x.Running:
		x.fail("See logs/cluster.log, then restart the node.",
			"The node is running, but its agent database does not answer at %s: %s.", layout.DatabaseSocket, dialReason(err))
	}
	if x.Running {
		x.fine("The node answers at %s/%s.", layout.ClusterDir, home.Socket)
		return
	}
	x.ownSocket(ctx, home.LocalSocket)
	if !external {
		x.ownSocket(ctx, layout.DatabaseSocket)
	}
	if x.cfg.Enrols() {
		x.ownSocket(ctx, layout.EnrolSocket)
	}
}

// ownSocket checks that nothing would keep a starting node from creating one of its
// sockets.
func (x *exam) ownSocket(ctx context.Context, name string) {
	path := filepath.Join(x.Home, name)
	info, err := os.Lstat(path)
	if err != nil {
		return // the file doesn't exist, or the error is one that the "files" check reports
	}
	err = x.dial(ctx, "unix", path)
	switch {
	case info.Mode().Type() != fs.ModeSocket && filepath.Dir(name) == layout.ClusterDir: // harmless: a starting node empties that directory
	case info.Mode().Type() != fs.ModeSocket:
		x.fail("Move it away.", "%s is not a socket, and the node does not start while it is there.", name)
	case err == nil && x.pid() == 0: // no node is running, so another program has answered
		x.fail("Stop that program, or leave the service to it: see services in "+layout.Settings+".",
			"Another program answers at %s, and the node does not start while it does.", name)
	case errors.Is(err, fs.ErrPermission), err != nil && !x.accountMayWrite(info):
		x.fail(fmt.Sprintf("Stop any program that serves it, then remove the file as root: rm %s.", path),
			"The socket %s was left behind by another account. The node can't use it and does not start while it is there.", name)
	}
}

// accountMayWrite reports whether the node's account may write a file. It returns true
// if doctor doesn't run as root or the node does.
func (x *exam) accountMayWrite(info fs.FileInfo) bool {
	owner, group, known := ownerOf(info)
	if os.Geteuid() != 0 || x.uid == 0 || !known {
		return true
	}
	return writableBy(info.Mode(), owner == x.uid, group == x.gid)
}

// writableBy reports whether mode allows writing by an account, given whether the
// account is the file's owner and whether it is in the file's group.
func writableBy(mode fs.FileMode, owner, group bool) bool {
	return owner && mode&0o200 != 0 || group && mode&0o020 != 0 || mode&0o002 != 0
}

// dialReason returns a short description of a dial error.
func dialReason(err error) string {
	var system syscall.Errno
	var name *net.DNSError
	var timeout net.Error
	switch {
	case errors.As(err, &name):
		return "the name " + name.Name + " is not known"
	case errors.As(err, &timeout) && timeout.Timeout():
		return "no answer in " + dialTimeout.String()
	case errors.As(err, &system):
		return system.Error()
	}
	return err.Error()
}

func (x *exam) dial(ctx context.Context, network, address string) error {
	d := net.Dialer{Timeout: dialTimeout}
	conn, err := d.DialContext(ctx, network, address)
	if err != nil {
		return err
	}
	return conn.Close()
}

// ports checks the cluster and metrics ports. On a plain worker, which has no cluster
// port, it checks that the master's port is reachable.
func (x *exam) ports(ctx context.Context) {
	cluster := &x.cfg.Cluster
	port := strconv.Itoa(cluster.Port)
	switch known := x.knownMasters(); {
	case x.eligible:
		x.port(ctx, "cluster", failover.ListenAddress(x.cfg), Error, "Stop the other program, "+
			"or give this node another port under masters in "+layout.Settings+".")
	case x.isWorker() && len(known) > 0:
		x.anyMaster(ctx, known)
	case x.isWorker():
		host, port := cluster.MasterHostPort()
		x.master(ctx, net.JoinHostPort(host, strconv.Itoa(port)))
	case !cluster.Disabled:
		x.port(ctx, "cluster", net.JoinHostPort(cluster.BindAddr, port), Error,
			"Stop the other program, or set another <port> on all nodes of the cluster.")
	}
	if address := x.cfg.Testudo.Metrics.Address; address != "" {
		x.port(ctx, "metrics", address, Warning, "Stop the other program, or set another metrics.address in etc/testudo.yaml.",
			"metrics-unserved")
	}
}

// master checks that a worker can connect to its master.
func (x *exam) master(ctx context.Context, address string) {
	if err := x.dial(ctx, "tcp", address); err != nil {
		x.fail("Check that the master is running, that <nodes> and <port> point to it, and that no firewall blocks the port. "+
			member.MovedRemedy,
			"The master cannot be reached at %s: %s.", address, dialReason(err)).about(thisNode, health.NoMaster.Name)
		return
	}
	x.fine("The master's port answers at %s.", address)
}

// port checks one of the node's ports. If the node is running, the port must accept
// connections; otherwise it must be free. A running node raises conditions if it can't open the port.
func (x *exam) port(ctx context.Context, what, address string, severity Severity, remedy string, conditions ...string) {
	if x.stuck {
		return // a hung node's kernel still accepts connections, so dialling proves nothing
	}
	if x.Running {
		if err := x.dial(ctx, "tcp", dialAddress(address)); err != nil {
			x.add("", severity, fmt.Sprintf("The node is running, but does not answer on its %s port %s: %s.",
				what, address, dialReason(err)),
				"See logs/cluster.log, then restart the node.").about(thisNode, conditions...)
			return
		}
		x.fine("The %s port %s answers.", what, address)
		return
	}
	var lc net.ListenConfig
	ln, err := lc.Listen(ctx, "tcp", address)
	var system syscall.Errno
	switch {
	case err == nil:
		if err := ln.Close(); err == nil {
			x.fine("The %s port %s is free.", what, address)
		}
	case errors.As(err, &system) && errors.Is(system, syscall.EADDRINUSE):
		x.add("", severity, fmt.Sprintf("The %s port %s is in use by another program.", what, address), remedy)
	case errors.As(err, &system) && errors.Is(system, syscall.EADDRNOTAVAIL):
		x.add("", severity, fmt.Sprintf("The %s port cannot be opened: %s is not an address of this machine.", what, address),
			"Set an address of this machine, or 0.0.0.0 for all.")
	default:
		x.add("", severity, fmt.Sprintf("The %s port %s cannot be opened: %s.", what, address, dialReason(err)), remedy)
	}
}

// dialAddress converts a listen address into one that can be dialled.
func dialAddress(address string) string {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return address
	}
	if ip, err := netip.ParseAddr(host); host == "" || err == nil && ip.IsUnspecified() {
		host = "127.0.0.1" // a minimal system may not resolve "localhost"
	}
	return net.JoinHostPort(host, port)
}

const (
	// Thresholds for the difference between two nodes' clocks. At skewWarning or more,
	// the nodes' timestamps can't be compared reliably. At skewError or more, a search
	// of the last minutes misses alerts.
	skewWarning = 5 * time.Second
	skewError   = 5 * time.Minute
)

// clock compares this machine's clock with the master's clock and with the modification
// times of files.
func (x *exam) clock(ctx context.Context) {
	n := len(x.Findings)
	now := time.Now()
	if newest, path := x.newest(); newest.After(now.Add(time.Hour)) {
		x.warn("Check the system clock; if it is right, 'touch' the file.",
			"%s was changed at %s, which is in the future: the clock has been set back, or was wrong.",
			path, newest.UTC().Format(time.DateTime+" MST"))
	}
	if x.answers() && x.isWorker() {
		asked := time.Now()
		reports, err := x.client.Why(ctx, x.Node)
		answered := time.Now()
		for _, r := range reports {
			if err == nil && r.ToldBy != x.Node && !r.At.IsZero() {
				x.skew(r.ToldBy, skew(r.At, asked, answered))
			}
		}
	}
	if len(x.Findings) == n {
		x.fine("The local checks found no problem with the clock: %s.", now.UTC().Format(time.DateTime+" MST"))
	}
}

// skew returns how far another node's clock is ahead of ours. other is the time in that
// node's reply; asked and answered are our times before and after the request. If other
// lies between the two, the skew is 0.
func skew(other, asked, answered time.Time) time.Duration {
	switch {
	case other.After(answered):
		return other.Sub(answered)
	case other.Before(asked):
		return other.Sub(asked)
	}
	return 0
}

func (x *exam) skew(master string, d time.Duration) {
	const remedy = "Synchronise the clocks of all nodes with NTP."
	switch ahead := d.Abs(); {
	case ahead >= skewError:
		x.fail(remedy, "The clock of the master %s differs from this one by %s, so alerts get wrong times.",
			master, ahead.Round(time.Second))
	case ahead >= skewWarning:
		x.warn(remedy, "The clock of the master %s differs from this one by %s.", master, ahead.Round(time.Millisecond))
	default:
		x.fine("The clock agrees with that of the master %s.", master)
	}
}

// clockFiles lists the files whose modification times the "clock" check reads.
var clockFiles = []string{config.ConfPath, layout.Keys, layout.GlobalDB, layout.ClusterDB, layout.ClusterLog}
