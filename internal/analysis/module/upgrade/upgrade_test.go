package upgrade

import (
	"testing"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
)

type sender map[module.Socket]string

func (s sender) Send(to module.Socket, message string) { s[to] += message }

func TestDecode(t *testing.T) {
	const report = `{"command":"upgrade_update_status","parameters":{"status":"Done","agents":[7]}}`
	for name, test := range map[string]struct{ message, want string }{
		"report":               {`{"command":"upgrade_update_status","parameters":{"status":"Done"}}`, report},
		"ids of other agents":  {`{"command":"upgrade_update_status","parameters":{"agents":[1],"status":"Done","AGENTS":[2]}}`, report},
		"a second command":     {`{"Command":"upgrade_update_status","command":"upgrade","parameters":{"status":"Done"}}`, report},
		"a command of the API": {`{"command":"upgrade_custom","parameters":{"file_path":"etc/client.keys"}}`, ""},
		"no parameters":        {`{"command":"upgrade_update_status"}`, ""},
		"no JSON":              {`{x`, ""},
	} {
		sent := sender{}
		toRules, err := New(module.Env{Sender: sent}).Decode(t.Context(), &event.Event{AgentID: "007", Log: test.message})
		if got := sent[module.UpgradeSocket]; got != test.want || toRules || (err != nil) != (test.want == "") {
			t.Errorf("%s: sent %q, to the rules %t, %v", name, got, toRules, err)
		}
	}
}
