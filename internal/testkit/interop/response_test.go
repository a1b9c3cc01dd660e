//go:build interop

package interop

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

// responseSettings makes a manager answer a failed login with the program "note" on the
// agent, and undo that after three seconds.
const responseSettings = `</cluster>
  <command>
    <name>note</name>
    <executable>note</executable>
    <extra_args>one two</extra_args>
    <timeout_allowed>yes</timeout_allowed>
  </command>
  <active-response>
    <command>note</command>
    <location>local</location>
    <rules_id>5710</rules_id>
    <timeout>3</timeout>
  </active-response>`

// noteScript is an active response that appends its request to a file. For an "add" request
// it first sends "check_keys", with which wazuh-execd detects repeated responses, and reads
// the answer.
const noteScript = `#!/bin/sh
read -r request
case "$request" in *'"command":"add"'*)
	echo '{"version":1,"origin":{"name":"note","module":"active-response"},"command":"check_keys","parameters":{"keys":["k"]}}'
	read -r answer
esac
printf '%s\n' "$request" >> logs/notes
`

// An alert makes the wazuh-execd of a Wazuh agent run a program, and run it again after
// the timeout to undo its effect. The program gets the same requests under both managers.
func TestActiveResponse(t *testing.T) {
	need.Reference.Require(t)
	t.Parallel()
	wazuh, testudo := newManager(t, theirs), newManager(t, ours)
	testudo.master.useRulesetOf(wazuh.master)
	h := testudo.newHost(0)
	requests := map[impl][]string{}
	for _, c := range []*cluster{wazuh, testudo} {
		m := c.master
		m.replace("etc/ossec.conf", "</cluster>", responseSettings)
		c.startManager()
		a := testudo.startModules(string(m.impl), h, m.agentPort)
		a.write("active-response/bin/note", noteScript, 0o750)
		a.waitFor(0, "Analyzing file") //nolint:misspell // the agent's words
		check.Within(t, agentTimeout, func() string {
			if definitions := a.read("etc/shared/ar.conf"); !strings.Contains(definitions, "note3 - note - 3\n") {
				return fmt.Sprintf("the ar.conf from %s lacks the response: %q", m, definitions)
			}
			return ""
		})
		a.failLogin("guest", m)
		requests[m.impl] = a.waitNotes("add", "delete")
	}
	if diff := cmp.Diff(requests[theirs], requests[ours]); diff != "" {
		t.Errorf("requests (-Wazuh +Testudo):\n%s", diff)
	}
	testudo.checkLogs()
}

// waitNotes waits until noteScript has run with the given commands. It returns the
// requests without their variable parts.
func (a *realAgent) waitNotes(commands ...string) (requests []string) {
	a.c.t.Helper()
	check.Within(a.c.t, agentTimeout, func() string {
		var got []string
		requests = nil
		for line := range strings.Lines(a.read("logs/notes")) {
			var request struct{ Command string }
			if err := json.Unmarshal([]byte(line), &request); err != nil {
				return err.Error()
			}
			got = append(got, request.Command)
			requests = append(requests, stablePart(strings.ReplaceAll(line, a.log, "LOG")))
		}
		return cmp.Diff(commands, got)
	})
	return requests
}
