package node

import (
	"context"
	"math"
	"time"

	"testudo/internal/platform/lifecycle"
)

const (
	// moveTime limits the wait for agents that a restarting node has asked to reconnect.
	moveTime = 10 * time.Second
	moveStep = 20 * time.Millisecond
)

// LeaveBalancers moves agents to other nodes before a restart, if a load balancer asks /readyz and
// hasOthers reports that another node takes agents. Busy agents stay, because a kept connection is
// safer for them than even a quick move (docs/reference/agents.md#restarts).
func (n *instance) LeaveBalancers(ctx context.Context, hasOthers func() bool) {
	port := n.listen.listener
	notice := n.balancers.NoticeTime(time.Now())
	if port == nil || notice == 0 {
		return
	}
	if agents, _ := port.Count(); agents == 0 || !hasOthers() {
		return
	}

	n.taskLog("Agents").Info("Waiting for the load balancer to notice the restart.", "wait", notice.Round(time.Second))
	n.isLeaving.Store(true)
	lifecycle.Sleep(ctx, notice)
	port.Shed(math.MaxInt, false, true)

	ctx, cancel := context.WithTimeout(ctx, moveTime)
	defer cancel()
	for lifecycle.Sleep(ctx, moveStep) {
		if _, leaving := port.Count(); leaving <= 0 {
			return
		}
	}
}
