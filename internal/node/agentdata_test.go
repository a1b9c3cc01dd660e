package node

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/freeport"
)

// storeHotfix gives an agent a database with one committed and one queued command.
func (s site) storeHotfix(n *instance, id agent.ID) {
	s.Helper()
	check.Eventually(s.T, "the node knows the agent", func() bool { return n.db.store.Has(id) })
	request := "agent " + id.String() + ` dbsync hotfixes INSERTED {"checksum":"c","hotfix":"KB1"}`
	s.must(n.db.queries.Post(s.Context(), request))
	s.must(n.db.inventory.Commit(s.Context(), id))
	s.must(n.db.queries.Post(s.Context(), request))
}

func (s site) awaitDatabases(n *instance, want string) {
	s.Helper()
	check.Eventually(s.T, n.cfg.Cluster.NodeName+" has the databases "+want, func() bool {
		paths, err := filepath.Glob(filepath.Join(n.cfg.Home, layout.DatabaseDir, "[0-9]*"))
		s.must(err)
		for i := range paths {
			paths[i] = filepath.Base(paths[i])
		}
		return strings.Join(paths, " ") == want
	})
}

// editKeys replaces the line of an agent in client.keys.
func (s site) editKeys(c *config.Config, id agent.ID, replacement string) {
	s.Helper()
	path := filepath.Join(c.Home, layout.Keys)
	text, err := os.ReadFile(path)
	s.must(err)
	var edited strings.Builder
	for line := range strings.Lines(string(text)) {
		if strings.HasPrefix(line, id.String()+" ") {
			line = replacement
		}
		edited.WriteString(line)
	}
	s.must(os.WriteFile(path+".new", []byte(edited.String()), 0o640))
	s.must(os.Rename(path+".new", path))
}

// checkUnchangedChecksums lets agent 005 repeat the checksum of storeHotfix. Only the first one may reach its file.
func (s site) checkUnchangedChecksums(n *instance) {
	const message = `5:[005] (host4) any->syscollector:{"component":"syscollector_hotfixes","type":"integrity_check_global",` +
		`"data":{"begin":"KB1","end":"KB1","checksum":"84a516841ba77a5b4648de2cd0dfcb30ea46dbb4","id":%d}}`
	store := n.db.inventory
	check.Eventually(s.T, "the hotfixes are committed", func() bool { return store.Status().QueuedBytes == 0 })
	before := store.Status().Committed
	for id := 1; id <= 4; id++ {
		s.must(n.analysis.events.Submit(s.Context(), fmt.Appendf(nil, message, id)))
	}
	check.Eventually(s.T, "all checks have matched", func() bool {
		rows, err := store.SQL(s.Context(), 5, "SELECT last_completion, n_completions FROM sync_info WHERE n_attempts > 0")
		s.must(err)
		return string(rows) == `[{"last_completion":4,"n_completions":4}]`
	})
	if ran := store.Status().Committed - before; ran != 1 {
		s.Errorf("%d checks have read the rows", ran)
	}
}

func TestAgentData_DisappearsWithTheAgent(t *testing.T) {
	t.Parallel()
	port := freeport.New(t)
	s := site{t, port, check.NewLog()}
	m, stopMaster := s.start(s.home("m", config.Master))
	w, _ := s.start(s.home("w", config.Worker))
	for i := range 5 {
		key, err := enrol(t, m, enrolment.Request{Name: fmt.Sprint("host", i)})
		s.must(err)
		s.storeHotfix(m, key.ID)
	}
	for id := range agent.ID(5) {
		s.storeHotfix(w, id+1)
	}
	s.checkUnchangedChecksums(m)

	// Remove agent 1 the regular way, through the enrolment socket.
	if answer := callAuthSocket(t, m.cfg, `{"function":"remove","arguments":{"id":"001"}}`); !strings.Contains(answer, `"error":0`) {
		t.Fatal(answer)
	}
	s.awaitDatabases(m, "002.db 003.db 004.db 005.db")
	s.awaitDatabases(w, "002.db 003.db 004.db 005.db")

	// While the master is down, agent 2 loses its key, agent 4 is renamed, and the id 5 passes to
	// another agent. The file 009.db belongs to no agent.
	stopMaster()
	s.editKeys(m.cfg, 2, "")
	kept, _ := m.keys.Text().Key(4)
	s.editKeys(m.cfg, 4, "004 renamed any "+kept.Secret.Reveal()+"\n")
	s.editKeys(m.cfg, 5, "005 another any "+strings.Repeat("f", 64)+"\n")
	s.must(os.WriteFile(filepath.Join(m.cfg.Home, layout.DatabaseDir, "009.db"), nil, 0o640))
	m, _ = s.start(m.cfg)
	s.awaitDatabases(m, "003.db 004.db")
	s.awaitDatabases(w, "003.db 004.db")
	check.Eventually(t, "only the renamed agent keeps its alerts", func() bool {
		return !w.holders.IsFormer(4, agent.HashName("host3")) && w.holders.IsFormer(5, agent.HashName("host4"))
	})
}

func TestAgentData_IsNotInheritedByANewAgent(t *testing.T) {
	t.Parallel()
	port := freeport.New(t)
	s := site{t, port, check.NewLog()}
	m, _ := s.start(s.home("m", config.Master))
	s.must(m.db.rows.Insert(t.Context(), newcomer(7)))
	s.storeHotfix(m, 7)
	s.must(m.db.store.DeleteAgent(t.Context(), 7)) // deletes the row, but leaves the agent's database file
	s.must(m.db.rows.Insert(t.Context(), newcomer(7)))
	if answer, err := m.db.queries.Query(t.Context(), "agent 007 sql select * from sys_hotfixes"); answer != "ok []" {
		t.Errorf("%q, %v", answer, err)
	}
}

func TestAgentData_ArrivesBeforeTheRow(t *testing.T) {
	t.Parallel()
	port := freeport.New(t)
	s := site{t, port, check.NewLog()}
	m, _ := s.start(s.home("m", config.Master))
	key, err := enrol(t, m, enrolment.Request{Name: "host"})
	s.must(err)
	check.Eventually(t, "the node knows the agent", func() bool { return m.db.store.Has(key.ID) })
	post := func(id, hotfix string) {
		s.must(m.db.queries.Post(t.Context(), "agent "+id+` dbsync hotfixes INSERTED {"checksum":"c","hotfix":"`+hotfix+`"}`))
	}
	want := func(request, want string) {
		t.Helper()
		if answer, err := m.db.queries.Query(t.Context(), request); answer != want {
			t.Errorf("%s: %q, %v; want %q", request, answer, err, want)
		}
	}

	// Give agent 2 a key, and send its data at once, without waiting for its row.
	s.editKeys(m.cfg, 1, key.Line()+"\n002 new any "+strings.Repeat("f", 64)+"\n")
	post("002", "KB1")
	// Simulate a restored backup: the agent's row is gone, but its key remains.
	s.must(m.db.store.DeleteAgent(t.Context(), 2))
	want("agent 002 sca query 1", "ok not found")
	s.must(m.db.store.DeleteAgent(t.Context(), 2))
	want("agent 002 commit", "ok")
	_, err = m.db.reconciler.Round(t.Context())
	s.must(err)
	want("agent 002 sql select hotfix from sys_hotfixes", `ok [{"hotfix":"KB1"}]`)

	// Messages that arrive after an agent's removal are dropped and counted in a metric.
	// They must not recreate its row or its database file.
	callAuthSocket(t, m.cfg, `{"function":"remove","arguments":{"id":"002"}}`)
	s.awaitDatabases(m, "")
	post("002", "KB2")
	want("agent 002 sca query 1", "err Agent not found")
	if dropped := metricValues(m)["agent_data_unknown_total"]; dropped != "2" || m.db.store.Has(2) || m.db.inventory.Exists(2) {
		t.Errorf("%q commands were dropped, want 2 and no trace of the agent", dropped)
	}
}
