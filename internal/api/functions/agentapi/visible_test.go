package agentapi

import (
	"fmt"
	"testing"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/rbac"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
	"testudo/internal/testkit/check"
)

func TestVisible(t *testing.T) {
	api := newFixture(t, "m3", func(int) bool { return true }).changes.cfg.Reader
	// Agent 1 is in web, 2 in db, 3 in both and 4 in neither. Agent 99 doesn't exist.
	for _, c := range []struct{ mode, entries, group, want string }{
		{"white", ``, "", "[]"},
		{"white", `"agent:id:*":"allow"`, "", "[000 001 002 003 004 099]"},
		{"white", `"agent:id:*":"allow"`, "db", "[002 003]"},
		{"white", `"agent:group:web":"allow"`, "", "[001 003]"},
		{"white", `"agent:group:web":"allow"`, "db", "[003]"},
		{"white", `"agent:group:*":"allow"`, "", "[001 002 003 004]"},
		{"white", `"agent:id:000":"allow","agent:id:099":"allow"`, "", "[000 099]"},
		{"black", `"agent:id:002":"deny"`, "", "[000 001 003 004 099]"},
		{"black", `"agent:group:web":"deny"`, "", "[000 002 004]"},
		{"black", ``, "none", "[]"},
	} {
		p, err := rbac.Parse(fmt.Appendf(nil, `{"rbac_mode":%q,"agent:read":{%s}}`, c.mode, c.entries))
		check.Must(t, err)
		passes, err := api.Visible(t.Context(), p, c.group)
		check.Must(t, err)
		var visible []agent.ID
		for _, id := range []agent.ID{0, 1, 2, 3, 4, 99} {
			if passes == nil || passes(id) {
				visible = append(visible, id)
			}
		}
		if got := fmt.Sprint(visible); got != c.want {
			t.Errorf("%s {%s} in the group %q: got %s, want %s", c.mode, c.entries, c.group, got, c.want)
		}
	}
}

func TestStartingWorker_RefusesWhatItCannotKnow(t *testing.T) {
	changes := newFixture(t, "m3", allInDatabase).changes
	changes.cfg.Reader.cfg.IsCatchingUp = func() bool { return true }
	limited, err := rbac.Parse([]byte(`{"rbac_mode": "black", "agent:read": {"agent:group:web": "deny"}}`))
	check.Must(t, err)
	if _, err := changes.cfg.Reader.Visible(t.Context(), limited, ""); !errcode.Has(err, errcode.CatchingUp) {
		t.Errorf("a policy with a group: got %v", err)
	}
	call := &dapi.Call{Permissions: limited}
	if _, err := changes.Select(t.Context(), call, "sca:read", nil); !errcode.Has(err, errcode.CatchingUp) {
		t.Errorf("all agents: got %v", err)
	}
	_, err = changes.Select(t.Context(), call, "sca:read", []string{"001"})
	check.Must(t, err)
}

func TestVisible_DeniedAnyGroupCoversAgentWithoutGroup(t *testing.T) {
	w := newFixture(t, "m3", allInDatabase)
	check.Must(t, w.store.InsertAgent(t.Context(), agentdb.NewAgent{ID: 50, Name: "new"}))
	p, err := rbac.Parse([]byte(`{"rbac_mode": "black", "agent:read": {"agent:group:*": "deny"}}`))
	check.Must(t, err)
	passes, err := w.changes.cfg.Reader.Visible(t.Context(), p, "")
	check.Must(t, err)
	if passes(50) || !passes(agent.Manager) {
		t.Errorf("the new agent is visible: %t; the manager: %t", passes(50), passes(agent.Manager))
	}
}
