package response

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/installation/config"
)

func TestRespond_AgentOfAnotherNode(t *testing.T) {
	for _, test := range []struct {
		name      string
		response  config.ActiveResponse
		ofCluster bool
		failure   error
		relayed   bool
	}{
		{"defined agent", at(definedAgent), false, nil, true},
		{"agent of a cluster-wide alert", at(local), true, nil, true},
		{"agent that has just moved here", at(local), false, nil, false},
		{"agent that is connected nowhere", at(definedAgent), false, errors.New("not active"), true},
	} {
		t.Run(test.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				n, a := nodeWith("", "Wazuh v4.7.5"), alertOf("002", "x")
				n.agents[1].Node, a.OfCluster = "there", test.ofCluster
				r := n.responder(test.response)
				var got, want []Command
				r.c.Relay = func(_ context.Context, c Command) (Relayed, error) {
					got = append(got, c)
					return Relayed{Sent: 1}, test.failure
				}
				defer start(t, r)()
				r.Respond(t.Context(), a)
				synctest.Wait()
				if test.relayed {
					want = []Command{{Agents: []int{2}, Name: "block60", Arguments: []string{"-x", "a;b"}, Alert: []byte(`{"full_log":"x"}`)}}
				}
				s := r.Stats()
				if diff := cmp.Diff(want, got, cmp.AllowUnexported(Command{})); diff != "" || len(got)+len(n.sent) != 1 || (s.Failed == 1) != (test.failure != nil) {
					t.Errorf("counters %+v, sent %q, relayed (-want +got):\n%s", s, n.sent, diff)
				}
			})
		})
	}
}

// Each agent of the list gets the command, wherever it is, and although another one doesn't exist.
func TestRespond_SeveralDefinedAgents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := nodeWith("Wazuh v4.7.5", "Wazuh v4.7.5", "Wazuh v4.7.5", "Wazuh v4.7.5")
		n.agents[2].Node = "there"
		response := at(definedAgent)
		response.AgentID = "077, 001 3,004,1"
		r := n.responder(response)
		var relayed []int
		r.c.Relay = func(ctx context.Context, c Command) (Relayed, error) {
			relayed, _, _ = c.Permitted(ctx, r.Settings(), n)
			return Relayed{Sent: 1}, nil
		}
		defer start(t, r)()
		r.Respond(t.Context(), alertOf("002", "x"))
		synctest.Wait()
		if r.Stats() != (Stats{Sent: 3, Failed: 1}) || len(n.sent) != 2 || !cmp.Equal(relayed, []int{3}) {
			t.Errorf("counters %+v, sent %q, relayed to %v", r.Stats(), n.sent, relayed)
		}
	})
}

func TestForRelay(t *testing.T) {
	for _, test := range []struct{ name, version, alert, want string }{
		{"plain", "Wazuh v4.2.5", `{"a":["it's\n",1,{},[]],"b":null}`, `{"a":["it's\n",1,{},[]],"b":null}`},
		{"markers", "Wazuh v4.7.5", `{"data":{"__wazuh_datetime__":"x","a":[{"_b":"__c","\u005f_d__":{}}]}}`, `{"data":{"a":[{"_b":"__c"}]}}`},
		{"4.2.4", "Wazuh v4.2.4", `{"a":"it's"}`, `{"a":"it\\x27s"}`},
		{"unknown version", "", `{"a":"it's"}`, `{"a":"it\\x27s"}`},
		{"4.1", "Wazuh v4.1.5", `{}`, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			m := &message{definition: &definition{}, alert: test.alert}
			commands, err := m.forRelay([]agentRow{{ID: 2, Version: test.version}})
			c := append(commands, Command{})[0]
			if string(c.Alert) != test.want || (err != nil) != (test.want == "") {
				t.Errorf("got %s, %v; want %s", c.Alert, err, test.want)
			}
		})
	}
}
