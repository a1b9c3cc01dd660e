package localcluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"testudo/internal/lab/poll"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/platform/tcpport"
)

// Run runs a command of the node's program in the node's home, such as "ctl invite", and
// returns its standard output. input is its standard input.
func (n *Node) Run(ctx context.Context, input string, args ...string) (string, error) {
	return n.runCommand(ctx, input, args, (*exec.Cmd).Run)
}

// Measure is like Run, but returns the command's usage. It samples the peak memory, because the kernel's
// final figure is at least that of the parent process.
func (n *Node) Measure(ctx context.Context, args ...string) (usage Usage, err error) {
	_, err = n.runCommand(ctx, "", args, func(cmd *exec.Cmd) error {
		if err := cmd.Start(); err != nil {
			return err
		}
		pid := cmd.Process.Pid
		stop := poll.Start(ctx, func(ctx context.Context) {
			for lifecycle.Sleep(ctx, 5*time.Millisecond) {
				now, _ := UsageOf(pid) // fails once the command has ended
				usage.PeakRSS = max(usage.PeakRSS, now.PeakRSS)
			}
		})
		defer stop()
		if err := cmd.Wait(); err != nil {
			return err
		}
		usage.CPU = usageAfter(cmd.ProcessState).CPU
		return nil
	})
	return usage, err
}

func (n *Node) runCommand(ctx context.Context, input string, args []string, run func(*exec.Cmd) error) (string, error) {
	n.mu.Lock()
	cmd := exec.CommandContext(ctx, n.program, append(args, "--home", n.Home)...) //nolint:gosec // this very program
	cmd.Env = append(environment(), n.env...)
	n.mu.Unlock()
	var out, problem bytes.Buffer
	cmd.Args[0] = "testudo"
	cmd.Stdin = strings.NewReader(input)
	cmd.Stderr = &problem
	cmd.Stdout = &out
	err := run(cmd)
	if err != nil {
		err = fmt.Errorf("%s on %s: %w: %s", strings.Join(args, " "), n.Name, err, bytes.TrimSpace(problem.Bytes()))
	}
	return out.String(), err
}

// joinAll runs the master for as long as it takes to invite the other nodes and to let
// them join.
func (c *Cluster) joinAll(ctx context.Context, others []*Node) (err error) {
	master := c.Master()
	if c.options.BeforeJoin != nil {
		if err := c.options.BeforeJoin(master); err != nil {
			return err
		}
	}
	if err := master.Start(); err != nil {
		return err
	}
	if err := master.WaitReady(ctx); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, master.Stop(ctx)) }()
	for _, n := range others {
		if err := n.Join(ctx, master); err != nil {
			return err
		}
		c.add(n)
	}
	return nil
}

// NewWorker returns a further worker of a cluster with Options.Join. It has no home until it joins,
// and isn't among Nodes. After its last run, call release.
func (c *Cluster) NewWorker(name string) (n *Node, release func() error, err error) {
	ports, freePorts, err := tcpport.Reserve(portsPerNode)
	if err != nil {
		return nil, nil, err
	}
	n = c.newWorker(name, c.nodes[0].Port, ports)
	n.Home = filepath.Join(c.dir, name)
	release = func() error {
		<-n.Ended()
		freePorts()
		return errors.Join(os.RemoveAll(n.Home), removeFile(n.OutputPath()))
	}
	return n, release, nil
}

// Join lets the stopped node join with an invitation of master. It creates the node's home, or
// gives an existing home a new identity. The flags are for "ctl invite".
func (n *Node) Join(ctx context.Context, master *Node, flags ...string) error {
	invite := append([]string{"ctl", "invite"}, flags...)
	switch {
	case n.Role == roleWitness:
		invite = append(invite, "--witness")
	case n.Eligible:
		invite = append(invite, "--master-eligible")
	}
	if master.published != "" {
		invite = append(invite, "--address", master.published)
	}
	token, err := master.Run(ctx, "", invite...)
	if err != nil {
		return err
	}
	return n.JoinWith(ctx, token)
}

// JoinWith is like Join, with the token of an existing invitation.
func (n *Node) JoinWith(ctx context.Context, token string) error {
	_, err := n.Run(ctx, token, n.joinArguments()...)
	return err
}

func (n *Node) joinArguments() []string {
	args := []string{"join", "--token-file", "-"}
	if n.published != "" && (n.Eligible || n.Role == roleWitness) {
		args = append(args, "--address", n.published)
	}
	if entries, _ := os.ReadDir(n.Home); len(entries) > 0 { // an empty home may be a mount point
		return append(args, "--again")
	}
	args = append(args, "--name", n.Name, "--listen", "127.0.0.1", "--port", strconv.Itoa(n.ElectionPort), "--metrics", n.Metrics)
	if n.Role == roleWitness {
		return args
	}
	return append(args, "--no-local-logs",
		"--enrol-port", strconv.Itoa(n.EnrolPort), "--agent-port", strconv.Itoa(n.AgentPort), "--api-port", strconv.Itoa(n.APIPort))
}
