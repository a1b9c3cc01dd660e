package fleet

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
)

// Run runs a command of the node's program in the node's home, such as "ctl invite", and
// returns its standard output. input is its standard input.
func (n *Node) Run(ctx context.Context, input string, args ...string) (string, error) {
	n.mu.Lock()
	cmd := exec.CommandContext(ctx, n.program, append(args, "--home", n.Home)...) //nolint:gosec // this very program
	n.mu.Unlock()
	var problem bytes.Buffer
	cmd.Args[0], cmd.Env, cmd.Stdin, cmd.Stderr = "testudo", environment(), strings.NewReader(input), &problem
	out, err := cmd.Output()
	if err != nil {
		err = fmt.Errorf("%s on %s: %w: %s", strings.Join(args, " "), n.Name, err, bytes.TrimSpace(problem.Bytes()))
	}
	return string(out), err
}

// joinAll runs the master for as long as it takes to invite the other nodes and to let
// them join.
func (f *Fleet) joinAll(ctx context.Context, others []*Node) (err error) {
	master := f.Master()
	if err := master.Start(); err != nil {
		return err
	}
	if err := master.WaitReady(ctx); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, master.Stop(ctx)) }()
	for _, n := range others {
		invite := []string{"ctl", "invite"}
		switch {
		case n.Role == roleWitness:
			invite = append(invite, "--witness")
		case n.Eligible:
			invite = append(invite, "--master-eligible")
		}
		token, err := master.Run(ctx, "", invite...)
		if err == nil {
			_, err = n.Run(ctx, token, n.joinArguments()...)
		}
		if err != nil {
			return err
		}
		f.add(n)
	}
	return nil
}

func (n *Node) joinArguments() []string {
	args := []string{ //nolint:prealloc // runs once for each node
		"join", "--token-file", "-", "--name", n.Name, "--listen", "127.0.0.1", "--port", strconv.Itoa(n.ElectionPort), "--metrics", n.Metrics,
	}
	if n.Role == roleWitness {
		return args
	}
	return append(args, "--no-local-logs",
		"--enrol-port", strconv.Itoa(n.EnrolPort), "--agent-port", strconv.Itoa(n.AgentPort), "--api-port", strconv.Itoa(n.APIPort))
}
