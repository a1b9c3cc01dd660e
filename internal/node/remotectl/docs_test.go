package remotectl

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"testudo/internal/api/access/userdb"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/docpage"
)

const referencePage = "../../../docs/reference/remote.md"

// documented pairs what a user types with the request that decides on its permissions. The names in
// capitals stand for the user's own.
var documented = []struct{ typed, command, request string }{
	{"`status`", "t_status", ""},
	{"`doctor`", Doctor.Name, `{}`},
	{"`doctor NODE`", "t_why", "NODE"},
	{"`alerts gaps list`", "t_gaps", `{}`},
	{"`alerts gaps accept`", "t_gaps", `{"accept": "NODE"}`},
	{"`alerts prune`, to show its plan", "t_prune", `{"keep": ["1d"]}`},
	{"`alerts prune`, to delete", "t_prune", `{"node": "NODE", "consent": {}}`},
	{"`agents setup`", Setup.Name, `{}`},
	{"`agents add`", Add.Name, `{}`},
	{"`agents add --group GROUP`", Add.Name, `{"groups": ["GROUP"]}`},
	{"`agents add --replace`", Add.Name, `{"replace": true}`},
	{"`agents import`", Import.Name, `{}`},
	{"`agents export`", Export.Name, ""},
	{"`vulnerabilities feeds`", "t_feeds", `{"op": "list"}`},
	{"`vulnerabilities import`", "t_feeds", `{"op": "install"}`},
	{"`vulnerabilities update`", "t_feeds", `{"op": "update"}`},
	{"`vulnerabilities remove`", "t_feeds", `{"op": "remove"}`},
	{"`logtest`", Logtest.Name, `{}`},
	{"`config history`", "t_history", `{"op": "list"}`},
	{"`config diff`", "t_history", `{"op": "diff"}`},
	{"`config rollback`", "t_history", `{"op": "rollback"}`},
	{"`restart NODE`", "t_restart", `{"restart": "NODE"}`},
	{"`senders list`", "t_senders", `{"op": "list"}`},
	{"`senders add`", "t_senders", `{"op": "add"}`},
	{"`senders remove`", "t_senders", `{"op": "remove"}`},
	{"`files --summary`", Files.Name, `{"summary": true}`},
	{"`files`", Files.Name, `{}`},
	{"`files --accept`", Files.Name, `{"accept_shrink": true}`},
	{"`ctl nodes`", "get_health", ""},
	{"`ctl forget`", "t_forget", "NODE"},
	{"`ctl drain NODE`", "t_balance", `{"node": "NODE", "drained": true}`},
	{"`ctl drain` and `ctl rebalance`, to warn of agents that may drop lines", "t_lossy", `{}`},
	{"`ctl undrain NODE`", "t_balance", `{"node": "NODE"}`},
	{"`ctl rebalance`", "t_balance", `{"rebalance": true}`},
	{"`ctl identities`, `ctl invitations list`", "t_identity", `{"op": "list"}`},
	{"`ctl invite`", "t_identity", `{"op": "invite"}`},
	{"`ctl invitations revoke`", "t_identity", `{"op": "revoke"}`},
	{"`ctl rotate key`", "t_key", `{"rotate": true}`},
	{"`ctl rotate authority`", "t_identity", `{"op": "rotate"}`},
	{"`ctl migrate`", "t_identity", `{"op": "migrate"}`},
	{"`ctl masters status`", "t_masters", `{"op": "status"}`},
	{"`ctl masters add`", "t_masters", `{"op": "add"}`},
	{"`ctl masters remove`", "t_masters", `{"op": "remove"}`},
	{"`ctl masters transfer`", "t_masters", `{"op": "transfer"}`},
}

// shorthands name the sets of permissions that many commands need. Each includes the one before it.
var shorthands = []struct {
	name  string
	needs []need
}{{"read nodes", nodes}, {"read files", allFiles}, {"administer", admin}}

func TestDocs_Permissions(t *testing.T) {
	users := defaultUsers(t)
	text := "| Command | Answered by | The user needs | Default roles | In the audit log |\n|---|---|---|---|---|\n"
	isDocumented := map[string]bool{"get_nodes": true} // a part of other commands
	for _, d := range documented {
		r, _, err := parse(d.command, []byte(d.request))
		if err != nil {
			t.Fatalf("%s: %v", d.typed, err)
		}
		isDocumented[d.command] = true
		node := "the master"
		if r.Local {
			node = "the node at the URL"
		}
		needs := describeNeeds(r.needs, len(shorthands))
		text += fmt.Sprintf("| %s | %s | %s | %s | %s |\n", d.typed, node, needs, rolesWith(t, users, r.needs), r.record.Title)
	}
	for command := range table {
		if !isDocumented[command] {
			t.Errorf("add the command that sends %s to documented", command)
		}
	}
	docpage.Check(t, referencePage, "permissions", text)
}

func TestDocs_Shorthands(t *testing.T) {
	text := "| Short for | Permissions |\n|---|---|\n"
	for i, s := range shorthands {
		text += fmt.Sprintf("| *%s* | %s |\n", s.name, describeNeeds(s.needs, i))
	}
	docpage.Check(t, referencePage, "shorthands", text)
}

// describeNeeds words a list of permissions. It uses the largest that fits of the first n shorthands.
func describeNeeds(needs []need, n int) string {
	var words []string
	var said []need
	isMissing := func(one need) bool { return !slices.Contains(needs, one) }
	for _, s := range slices.Backward(shorthands[:n]) {
		if !slices.ContainsFunc(s.needs, isMissing) {
			words = append(words, "*"+s.name+"*")
			said = s.needs
			break
		}
	}
	for _, one := range needs {
		if !slices.Contains(said, one) {
			words = append(words, describeNeed(one))
		}
	}
	return strings.Join(words, "; ")
}

func describeNeed(n need) string {
	action := "`" + n.action + "`"
	noun := strings.ReplaceAll(strings.TrimSuffix(n.kind, ":id"), ":", " ") // "node", "rule file"
	switch {
	case n.kind == "*:*":
		return action
	case n.id == "*":
		return action + " on all " + noun + "s"
	}
	return action + " on `" + n.id + "`"
}

// defaultUsers returns the users and roles of a new master.
func defaultUsers(t *testing.T) *userdb.Snapshot {
	store := userdb.New(userdb.Config{
		Home:        t.TempDir(),
		AddsAnalyst: true,
		NewPassword: func(context.Context, string) (string, string, error) { return "password", "hash", nil },
	})
	t.Cleanup(store.Close)
	users, err := store.Read(t.Context())
	check.Must(t, err)
	return users
}

// rolesWith lists the roles that meet all needs.
func rolesWith(t *testing.T, users *userdb.Snapshot, needs []need) string {
	var names []string
	for _, id := range slices.Sorted(maps.Keys(users.Roles)) {
		p, err := users.Permissions([]int{id})
		check.Must(t, err)
		if !slices.ContainsFunc(needs, func(n need) bool { return !n.isMet(p) }) {
			names = append(names, "`"+users.Roles[id].Name+"`")
		}
	}
	return strings.Join(names, ", ")
}
