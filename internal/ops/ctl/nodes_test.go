package ctl

import (
	"strings"
	"testing"

	"testudo/internal/cluster/exchange/nodeinfo"
	"testudo/internal/cluster/exchange/rollout"
)

func TestNodesTable_AdvisesNoRestartForAFailedChange(t *testing.T) {
	state := rollout.State{Node: "m", Run: "1", NeedsRestart: []string{"remote.syslog"}, Unapplied: []string{"syslog ports: denied"}}
	nodes := WithStates([]Node{{Node: nodeinfo.Node{Name: "m"}}}, rollout.Report{Nodes: []rollout.State{state}})
	got := NodesTable(nodes, 0)
	if !strings.Contains(got, "m can't apply a change: syslog ports: denied.") || strings.Contains(got, "restart") {
		t.Error(got)
	}
}
