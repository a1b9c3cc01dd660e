package node

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/agents/db/wdb"
	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/freeport"
)

func TestReservedNames_AreRefused(t *testing.T) {
	t.Parallel()
	c := enrolmentHome(t, "m", config.Master, 0)
	n := run(t, c)
	awaitReady(t, n)
	db := wdb.Dial(filepath.Join(c.Home, layout.DatabaseSocket), wdb.ClientOptions{})
	defer db.Close()
	refused := func(function, args string) bool {
		answer, err := localClient(t, c)("dapi", apiRequest(function, "local_master", args))
		return err != nil || strings.Contains(answer, "exception")
	}
	for _, name := range []string{"..", ".git", "all", "ar.conf", "agent-template.conf", "files.yml", "merged.mg", "ossec.conf", "a.tmp", "a.lock", "a.swp"} {
		_, _, err := db.Call(t.Context(), "global insert-agent-group "+name)
		if err == nil || !refused("create_group", `{"group_id": "`+name+`"}`) {
			t.Errorf("the group %s is accepted; the socket says %v", name, err)
		}
	}
	for _, name := range []string{".", "..", "../rids", "!gone", "#gone"} {
		answer := callAuthSocket(t, c, `{"function":"add","arguments":{"name":"`+name+`","ip":"any"}}`)
		if strings.Contains(answer, `"error":0`) || enrolment.CheckName(name) == nil || !refused("add_agent", `{"name": "`+name+`"}`) {
			t.Errorf("the agent %s is accepted; the socket says %s", name, answer)
		}
	}
	for _, name := range []string{"..", ".spool", "c-internal.sock", "unknown", "all"} {
		for _, role := range []string{"master", "worker"} {
			_, err := home.Init(t.TempDir(), home.Spec{Role: role, Name: name, Key: strings.Repeat("k", 32), Master: "127.0.0.1"}, false)
			if err == nil || !strings.Contains(err.Error(), "node_name") {
				t.Errorf("a %s called %s: %v", role, name, err)
			}
		}
	}
}

func TestReservedNames_InOldDataDoNoHarm(t *testing.T) {
	t.Parallel()
	port := freeport.New(t)
	s, c := site{T: t}, enrolmentHome(t, "m", config.Master, port)
	for _, dir := range []string{"etc/shared/all", "etc/shared/agent-template.conf", "etc/shared/ar.conf", "queue/diff/file"} {
		s.must(os.Mkdir(filepath.Join(c.Home, dir), 0o770))
	}
	keys := strings.ReplaceAll("000 zero;001 web-01;002 ..;003 file;", ";", " any "+strings.Repeat("a", 64)+"\n")
	s.must(os.WriteFile(filepath.Join(c.Home, layout.Keys), []byte(keys), 0o640))
	n := run(t, c)
	awaitReady(t, n)
	s.call(n, "create_group", `{"group_id": "web"}`)
	s.call(n, "delete_groups", `{"group_list": ["all", "agent-template.conf", "ar.conf"]}`)
	check.Eventually(t, "only default and web are left", func() bool {
		names, err := n.db.store.GroupNames(t.Context())
		return err == nil && len(names) == 2
	})
	for _, id := range []string{"000", "002", "003"} {
		if answer := callAuthSocket(t, c, `{"function":"remove","arguments":{"id":"`+id+`"}}`); !strings.Contains(answer, `"error":0`) {
			t.Errorf("removing %s: %s", id, answer)
		}
	}
	if _, err := os.Stat(filepath.Join(c.Home, "queue/diff/file")); err != nil || rowOf(t, n, 0) == "" {
		t.Errorf("the manager's snapshots: %v; its row: %s", err, rowOf(t, n, 0))
	}
	awaitReady(t, run(t, enrolmentHome(t, "unknown", config.Worker, port)))
	answer, err := localClient(t, c)("dapi", `{"f": {"__callable__": {"__name__": "get_node_wrapper", "__module__": "wazuh.cluster", "__qualname__": "get_node_wrapper",`+
		` "__type__": "function"}}, "f_kwargs": {"node_id": "unknown"}, "request_type": "distributed_master"}`)
	if err != nil || !strings.Contains(answer, `"worker"`) {
		t.Errorf("a call for the worker called unknown: %s, %v", answer, err)
	}
}
