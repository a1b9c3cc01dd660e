package doctor

import (
	"fmt"
	"testing"

	"testudo/internal/installation/home"
	"testudo/internal/testkit/freeport"
)

func TestExamine_Events(t *testing.T) {
	port := freeport.New(t)
	b := newHome(t, func(s *home.Spec) { s.AgentPort, s.AgentBind = port, "127.0.0.1" })
	r := Examine(t.Context(), b.dir)
	wantFinding(t, r, "agents", Fine, "is free", "")
	wantFinding(t, r, "analysis", Fine, "The ruleset is valid: ", "")

	b.listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
	broken := "<group name=\"a,\">\n<rule id=\"100001\" level=\"x\">\n</rule></group>"
	b.write("etc/rules/broken_rules.xml", broken)
	r = Examine(t.Context(), b.dir)
	wantFinding(t, r, "agents", Error, "is in use by another program", "services.listener: external")
	wantFinding(t, r, "analysis", Error, "broken_rules.xml:2", "on the master")
}

func TestExamine_EventsOfOtherPrograms(t *testing.T) {
	b := newHome(t, nil)
	b.write("etc/testudo.yaml", "services:\n  listener: external\n  analysis: external\n")
	r := Examine(t.Context(), b.dir)
	wantFinding(t, r, "agents", Warning, "no process answers at queue/sockets/remote", "services.listener to embedded")
	wantFinding(t, r, "analysis", Warning, "no process answers at queue/sockets/analysis", "services.analysis to embedded")

	b.listen("unix", b.path("queue/sockets/remote"))
	b.listen("unix", b.path("queue/sockets/analysis"))
	r = Examine(t.Context(), b.dir)
	wantFinding(t, r, "agents", Fine, "answers at queue/sockets/remote", "")
	wantFinding(t, r, "analysis", Fine, "answers at queue/sockets/analysis", "")
}

// Without an explicit setting, a service counts as external if another program already
// serves its socket.
func TestExamine_EventsLeftToOthers(t *testing.T) {
	b := newHome(t, nil)
	b.listen("unix", b.path("queue/sockets/remote"))
	b.listen("unix", b.path("queue/sockets/analysis"))
	r := Examine(t.Context(), b.dir)
	wantFinding(t, r, "agents", Fine, "another program, which answers at queue/sockets/remote", "")
	wantFinding(t, r, "analysis", Fine, "another program, which answers at queue/sockets/analysis", "")
}
