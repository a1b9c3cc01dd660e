package clustercmd

import (
	"fmt"
	"strings"

	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/cli/command"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/platform/spelling"
	"testudo/internal/platform/terminal"
)

type ctlForgetCmd struct {
	command.ClusterFlags
	Node string `arg:"" name:"node" help:"Name of the node."`
}

// Run revokes a node's identity, and removes the node from the master's list of known nodes.
func (c *ctlForgetCmd) Run(e *command.Env) error {
	client, dir, err := c.Connect(e)
	if err != nil {
		return err
	}
	result, err := client.Forget(e.Ctx, c.Node)
	switch {
	case err != nil:
		return command.WithRemedy(err, dir)
	case result.Outcome != health.Forgotten:
		return notForgotten(result)
	case c.JSON:
		return command.WriteJSON(e.Out, result)
	}
	return e.Print(forgottenText(result) + lostDataText(result))
}

// forgottenText describes the outcome of the command.
func forgottenText(r health.ForgetResult) string {
	name := terminal.Printable(r.Node)
	switch {
	case r.Revoked.Votes():
		return fmt.Sprintf("Revoked the identity of %s, and its vote. It has held all the cluster's secrets; "+
			"if others may have its disk, run 'testudo ctl rotate authority', forget the strangers in 'testudo ctl identities', "+
			"and set refuse_shared_key or edit <key> on every node.\n", name)
	case r.Revoked != "":
		return fmt.Sprintf("Revoked the identity of %s. It needs a new token to join again.\n", name)
	}
	return fmt.Sprintf("Forgot %s. It can join again as long as it has the cluster's key.\n", name)
}

// lostDataText says which data leaves the cluster with the node.
func lostDataText(r health.ForgetResult) string {
	if len(r.Alerts) == 0 {
		return ""
	}
	all := alertsearch.Loss{From: r.Alerts[0].From, Until: r.Alerts[len(r.Alerts)-1].Until}
	return fmt.Sprintf("Its alerts %s go with it, and so do its archives and any events in its spool.\n"+
		"Searches of that period report the gap until the node or its files are back, or you run 'testudo alerts gaps accept %s'.\n",
		all.Period(), terminal.Printable(r.Node))
}

// notForgotten returns an error that explains why the master refused to forget a node.
func notForgotten(r health.ForgetResult) error {
	name := terminal.Printable(r.Node)
	switch r.Outcome {
	case health.StillConnected:
		return fmt.Errorf("%s is connected with the shared key; stop that node first, then forget it", name)
	case health.IsMaster:
		return fmt.Errorf("%s is the master; only another node can be forgotten", name)
	case health.NoSuchNode:
		if len(r.Absent) == 0 {
			return fmt.Errorf("the master knows no node %s, and no worker is absent", name)
		}
		absent := strings.Join(r.Absent, ", ") + spelling.SuggestAmong(r.Absent, r.Node)
		return fmt.Errorf("the master knows no node %s; absent workers: %s", name, terminal.Printable(absent))
	}
	return fmt.Errorf("can't forget %s: this node or its master runs Wazuh, which lacks the command", name)
}
