package response

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/installation/errcode"
)

func TestRespond_AllAgents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const agents = 5*pageSize + 1
		n := nodeWith(strings.Split(strings.Repeat("Wazuh v4.7.5,", agents), ",")...) // the trailing comma adds an agent without a version
		n.gate = make(chan struct{})
		r := n.responder(at(all))
		defer start(t, r)()
		r.Respond(t.Context(), alertOf("001", "x")) // must return although the listener is blocked
		close(n.gate)
		synctest.Wait()
		if s := r.Stats(); s != (Stats{Sent: agents, Failed: 1}) {
			t.Fatalf("counters: %+v", s)
		}
		for i, got := range n.sent {
			if want := fmt.Sprintf("queue/alerts/ar (local_source) [] NNS %03d %s", i+1, command("x")); got != want {
				t.Fatalf("sent %s, want %s", got, want)
			}
		}
	})
}

func TestRespond_CountsWhatItDrops(t *testing.T) {
	r := nodeWith("Wazuh v4.7.5").responder(at(all))
	for range maxQueued + 3 {
		r.Respond(t.Context(), alertOf("001", ""))
	}
	if s := r.Stats(); s != (Stats{Failed: 3}) {
		t.Errorf("with a full queue: %+v", s)
	}
	start(t, r)()
	if s := r.Stats(); s.Sent+s.Failed != maxQueued+3 {
		t.Errorf("after the stop: %+v", s)
	}
}

func TestRespond_AllAgentsOfTheCluster(t *testing.T) {
	for isMaster, want := range map[bool]struct {
		relayed []int
		stats   Stats
	}{
		true:  {[]int{2, 3}, Stats{Sent: 2, WhiteListed: 1, Absent: 2, Failed: 2}},
		false: {[]int{2, 3, 4}, Stats{Sent: 2, WhiteListed: 1, Absent: 1, Failed: 2}},
	} {
		synctest.Test(t, func(t *testing.T) {
			n := nodeWith("Wazuh v4.7.5", "Wazuh v4.7.5", "Wazuh v4.7.5", "Wazuh v4.7.5", "Wazuh v4.1.5")
			n.agents[1].Node, n.agents[2].Node, n.agents[4].Node = "there", "yonder", "there"
			n.agents[3].Status = "disconnected"
			r := n.responder(at(all))
			r.c.KnowsAllAgents = func() bool { return isMaster }
			var relayed []int
			r.c.Relay = func(_ context.Context, c Command) (Relayed, error) {
				relayed = append(relayed, c.Agents...)
				return Relayed{Sent: 1, Missed: []Missed{
					{[]string{"007"}, errcode.New(errcode.AgentInactive, nil)},
					{[]string{"008"}, errcode.New(errcode.BlockRefused, nil)},
					{[]string{"yonder"}, errcode.New(errcode.UnknownNode, nil)},
				}}, nil
			}
			defer start(t, r)()
			r.Respond(t.Context(), alertOf("001", "x"))
			synctest.Wait()
			if !cmp.Equal(relayed, want.relayed) || r.Stats() != want.stats {
				t.Errorf("master %t: relayed to %v with %+v, want %+v", isMaster, relayed, r.Stats(), want)
			}
		})
	}
}

func TestRespond_GroupWithoutAgents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		response := at(definedGroup)
		response.AgentGroup = "web"
		r := nodeWith().responder(response)
		defer start(t, r)()
		r.Respond(t.Context(), alertOf("001", "x"))
		synctest.Wait()
		if r.Stats() != (Stats{Failed: 1}) {
			t.Errorf("counters: %+v", r.Stats())
		}
	})
}
