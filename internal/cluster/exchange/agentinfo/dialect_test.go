package agentinfo

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/agentreport"
	"testudo/internal/testkit/pairtest"
)

// scripted is a Wazuh master whose answers a test chooses.
type scripted struct {
	mu       sync.Mutex
	command  string // the command that reports the result; "" sends no report
	result   string
	database func(ids []string) (string, error) // answers a lookup
	uploads  []string
	lookups  int
}

func hasAll(ids []string) (string, error) {
	return `ok [{"id":` + strings.Join(ids, `},{"id":`) + `}]`, nil
}

func (m *scripted) as(e *pairtest.End) {
	e.Mux.Handle(cmdPermission, func(context.Context, *session.Session, []byte) (session.Reply, error) {
		return session.OK("True"), nil
	})
	e.Mux.Handle(cmdString, func(_ context.Context, s *session.Session, id []byte) (session.Reply, error) {
		text, err := s.TakeString(string(id))
		m.mu.Lock()
		defer m.mu.Unlock()
		m.uploads = append(m.uploads, string(text))
		command, result := m.command, m.result
		if command != "" {
			s.Go(func(ctx context.Context) { _, _ = s.Request(ctx, command, []byte(result)) })
		}
		return session.OK(id), err
	})
}

func (m *scripted) ask(_ context.Context, _ string, request []byte) ([]byte, error) {
	var r struct {
		Daemon  string `json:"daemon_name"`
		Message string `json:"message"`
	}
	if err := json.Unmarshal(request, &r); err != nil || r.Daemon != "wazuh-db" {
		return nil, fmt.Errorf("bad request %s", request)
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.lookups++
	answer, err := m.database(regexp.MustCompile(`\d+`).FindAllString(r.Message, -1))
	return []byte(answer), err
}

const storedOne = `{"updated_chunks": 1, "error_messages": [], "time_spent": 0.1}`

// Whatever a master answers, an agent stays pending until its row is stored.
func TestWorker_MarksOnlyStoredAgents(t *testing.T) {
	answers := func(text string, err error) func([]string) (string, error) {
		return func([]string) (string, error) { return text, err }
	}
	for _, c := range []struct {
		name, command, result string
		database              func([]string) (string, error)
		left                  int
	}{
		{"stored", cmdDone, storedOne, hasAll, 0},
		{"HTTP error, timeout or ignored error", cmdDone, `{"updated_chunks": 0, "error_messages": [], "time_spent": 10}`, hasAll, 3},
		{"error in a chunk", cmdDone, `{"updated_chunks": 1, "error_messages": ["Error 2003"]}`, hasAll, 3},
		{"errors by kind", cmdDone, `{"updated_chunks": 1, "error_messages": {"chunks": [], "others": ["Timeout"]}}`, hasAll, 3},
		{"empty result", cmdDone, `{}`, hasAll, 3},
		{"no JSON", cmdDone, `Error`, hasAll, 3},
		{"failure", cmdFailed, `error processing agent-info chunks in process pool`, hasAll, 3},
		{"no result", "", "", hasAll, 3},
		{"unknown agent", cmdDone, storedOne, answers(`ok [{"id":1},{"id":3}]`, nil), 1},
		{"lookup refused", cmdDone, storedOne, answers(`err Cannot execute SQL query`, nil), 3},
		{"lookup garbled", cmdDone, storedOne, answers(`ok [{"id":1},{"id":2},{"id":3}`, nil), 3},
		{"lookup fails", cmdDone, storedOne, answers("", errors.New("Error 1013")), 3},
	} {
		for _, version := range []string{"4.7.5", "4.14.7"} {
			t.Run(version+" "+c.name, func(t *testing.T) {
				inBubble(t, func(t *testing.T) {
					src, m := newSource(3), &scripted{command: c.command, result: c.result, database: c.database}
					w := NewWorker(WorkerConfig{Node: "w1", Ask: m.ask, Patience: 5 * time.Second}, src)
					pairtest.ConnectAs(t, version, "w1", true, m.as, pairtest.Of(w.Offer))
					pairtest.Quiet(7 * time.Second)
					if src.left() != c.left {
						t.Errorf("%d agents are pending, want %d", src.left(), c.left)
					}
					m.mu.Lock()
					m.command, m.result, m.database = cmdDone, storedOne, hasAll
					m.mu.Unlock()
					pairtest.Quiet(10 * time.Second)
					if src.left() != 0 {
						t.Errorf("%d agents are pending after the master has recovered", src.left())
					}
				})
			})
		}
	}
}

func TestWorker_SendsTheMastersDialect(t *testing.T) {
	const rows = `{"id":1,"last_keepalive":1},{"id":2,"last_keepalive":1}`
	for version, want := range map[string]string{
		"4.4.0":  `"chunks": ["[{\"id\":1,`,
		"4.12.0": `"chunks": ["[{\"id\":1,`,
		"4.13.0": `"chunks": {"syncreq": [` + rows + `]}}`,
	} {
		inBubble(t, func(t *testing.T) {
			src, m := newSource(2), &scripted{command: cmdDone, result: `{"updated_chunks": 2}`, database: hasAll}
			src.perChunk = 1
			pairtest.ConnectAs(t, version, "w1", true, m.as, pairtest.Of(NewWorker(WorkerConfig{Node: "w1", Ask: m.ask}, src).Offer))
			synctest.Wait()
			src.set(state{ID: 1, Alive: 2})
			pairtest.Quiet(11 * time.Second)
			if len(m.uploads) != 2 || !strings.Contains(m.uploads[0], want) || m.lookups != 1 {
				t.Errorf("%s: %d lookups, uploads %q", version, m.lookups, m.uploads)
			}
		})
	}
}

func TestWorker_LooksUpLabelledAgentsUnlessTheMasterRefusesThem(t *testing.T) {
	for version, want := range map[string]int{"4.7.0": 1, "4.7.5": 0, "4.12.0": 0, "4.13.0": 1} {
		inBubble(t, func(t *testing.T) {
			src, m := newSource(0), &scripted{command: cmdDone, result: storedOne, database: hasAll}
			src.set(state{ID: 1, Labels: &[]struct{}{{}}})
			pairtest.ConnectAs(t, version, "w1", true, m.as, pairtest.Of(NewWorker(WorkerConfig{Node: "w1", Ask: m.ask}, src).Offer))
			synctest.Wait()
			if m.lookups != want || src.left() != 0 {
				t.Errorf("%s: %d lookups, %d agents pending", version, m.lookups, src.left())
			}
		})
	}
}

// Agents that are unknown to the master don't block the other agents. Their data arrives
// once the master knows them.
func TestExchange_AgentsThatTheMasterLacks(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		src, dst := newSource(10), newSink()
		dst.lacks = map[agent.ID]bool{1: true, 2: true, 3: true}
		w := NewWorker(WorkerConfig{Node: "w1", Agents: 2}, src)
		pairtest.ConnectAs(t, "4.14.7", "w1", false, pairtest.Of(NewMaster(MasterConfig{}, dst).Offer), pairtest.Of(w.Offer))
		pairtest.Quiet(2 * time.Minute)
		if src.left() != 3 || dst.count() != 7 {
			t.Errorf("%d agents are pending, %d stored", src.left(), dst.count())
		}
		dst.change(func() { dst.lacks = nil })
		pairtest.Quiet(11 * time.Second)
		dst.has(t, src)
	})
}

// objectWorker connects a scripted worker of 4.14.7. upload asks for permission, sends an
// object and returns the master's report.
func objectWorker(t *testing.T, m *Master) (master *pairtest.End, upload func(object string) string) {
	t.Helper()
	done := make(chan string, 1)
	master, worker, _ := pairtest.ConnectAs(t, "4.14.7", "w1", true, pairtest.Of(m.Offer), pairtest.ByHand(done, cmdDone, cmdFailed))
	return master, func(object string) string {
		synctest.Wait()
		request(t, worker, cmdPermission, "")
		request(t, worker, cmdString, worker.SendText(t, `{"set_data_command": "`+setCommand+`", "payload": {}, "chunks": `+object+`}`))
		return <-done
	}
}

func TestMaster_StoresObjects(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		dst := newSink()
		_, upload := objectWorker(t, NewMaster(MasterConfig{}, dst))
		first := time.Now().Unix()
		if got := upload(`{"syncreq": [{"id": 1, "last_keepalive": 7}]}`); !strings.HasPrefix(got, `syn_m_a_e {"updated_chunks": 1, "error_messages": []`) {
			t.Error(got)
		}
		pairtest.Quiet(10 * time.Second)
		got := upload(`{"syncreq_keepalive": [{"id": 2, "version": "v"}], "syncreq_status": [{"id": 3, "connection_status": "disconnected", "disconnection_time": 9, "status_code": 3}]}`)
		want := []agentreport.Update{
			{ID: 2, IsKeepalive: true, Status: agent.Active, Version: "v", Node: "w1", Seen: first},
			{ID: 3, Status: agent.Disconnected, DisconnectedAt: 9, Code: 3, Node: "w1"},
		}
		if !strings.HasPrefix(got, `syn_m_a_e {"updated_chunks": 2, `) || dst.agents[1].Alive != 7 || !slices.Equal(dst.updates, want) {
			t.Errorf("%s, rows %v, updates %+v", got, dst.agents, dst.updates)
		}
		if got := upload(`{"syncreq": [{"name": "a"}]}`); !strings.HasPrefix(got, "syn_m_a_err") {
			t.Error(got)
		}
	})
}

func TestMaster_ConvertsTheTimesOfObjects(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		dst := newSink()
		m := NewMaster(MasterConfig{}, dst)
		done := make(chan string, 1)
		_, worker, _ := pairtest.Connect(t, "w1", true, pairtest.Of(m.Offer), pairtest.ByHand(done, cmdDone))
		now := time.Now().Unix()
		request(t, worker, cmdPermission, fmt.Sprint((now+3600)*1000))
		request(t, worker, cmdString, worker.SendText(t, fmt.Sprintf(`{"chunks": {"syncreq": [{"id": 1, "last_keepalive": %[1]d}],
			"syncreq_status": [{"id": 2, "connection_status": "disconnected", "disconnection_time": %[1]d}]}}`, now+3595)))
		<-done
		if dst.agents[1].Alive != now-5 || dst.updates[0].DisconnectedAt != now-5 {
			t.Errorf("now %d, rows %v, updates %+v", now, dst.agents, dst.updates)
		}
	})
}

// The master must keep a row that it can't store yet, because a worker of Wazuh 4.13 or
// later sends each complete row only once.
func TestMaster_KeepsWhatItCantStoreYet(t *testing.T) {
	for _, c := range []struct {
		name   string
		breaks func(*sink)
		wait   time.Duration
		stored bool
	}{
		{"the row comes later", func(s *sink) { s.lacks = map[agent.ID]bool{1: true} }, time.Minute, true},
		{"the agent was removed", func(s *sink) { s.lacks = map[agent.ID]bool{1: true} }, unknownTime + time.Minute, false},
		{"the database fails", func(s *sink) { s.bad = func(state) error { return errDisk } }, unknownTime + time.Minute, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			inBubble(t, func(t *testing.T) {
				dst := newSink()
				c.breaks(dst)
				m := NewMaster(MasterConfig{}, dst)
				_, upload := objectWorker(t, m)
				upload(`{"syncreq": [{"id": 1, "last_keepalive": 7}]}`)
				upload(`{"syncreq_keepalive": [{"id": 1}]}`)
				upload(`{"syncreq_status": [{"id": 1, "connection_status": "disconnected"}]}`)
				pairtest.Quiet(c.wait)
				dst.change(func() { dst.lacks, dst.bad, dst.updates = nil, nil, nil })
				pairtest.Quiet(retryPause)
				stored := dst.agents[1].Alive == 7 && len(dst.updates) == 1 && dst.updates[0].Status == agent.Disconnected
				if stored != c.stored || m.backlog.bytes != 0 {
					t.Errorf("rows %v, updates %+v, %d bytes held", dst.agents, dst.updates, m.backlog.bytes)
				}
			})
		})
	}
}

func TestMaster_RefusedRowAffectsOnlyItsAgent(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		dst := newSink()
		dst.bad = func(a state) error { return map[int]error{1: errDisk}[a.ID] }
		m := NewMaster(MasterConfig{}, dst)
		master, upload := objectWorker(t, m)
		upload(`{"syncreq": [{"id": 1}, {"id": 2}]}`)
		pairtest.Quiet(failureTime / 2)
		if got := upload(`{"syncreq_keepalive": [{"id": 1}]}`); !strings.Contains(got, errDisk.Error()) {
			t.Errorf("the row isn't stored, but the result is %s", got)
		}
		pairtest.Quiet(failureTime/2 + retryPause)
		if dst.count() != 1 || len(dst.updates) != 1 || m.backlog.bytes != 0 {
			t.Errorf("rows %v, %d updates, %d bytes held", dst.agents, len(dst.updates), m.backlog.bytes)
		}
		master.Log.Want(t, "The database has refused agents' states for an hour")
	})
}

func TestMaster_RemovedAgentsUpdateMissesItsSuccessor(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		dst := newSink()
		dst.lacks = map[agent.ID]bool{1: true}
		_, upload := objectWorker(t, NewMaster(MasterConfig{}, dst))
		upload(`{"syncreq_keepalive": [{"id": 1}]}`)
		dst.change(func() { dst.lacks = nil })
		pairtest.Quiet(2 * retryPause)
		if len(dst.updates) > 0 {
			t.Errorf("updates %+v", dst.updates)
		}
	})
}

func TestMaster_BacklogIsBounded(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		dst := newSink()
		dst.lacks = map[agent.ID]bool{1: true, 2: true, 3: true}
		m := NewMaster(MasterConfig{}, dst)
		m.backlog.maxBytes = 3 * stateOverhead
		master, upload := objectWorker(t, m)
		upload(`{"syncreq": [{"id": 1}, {"id": 2}, {"id": 3}, {"id": 4}]}`)
		if len(m.backlog.held) != 2 || dst.count() != 1 {
			t.Errorf("%d states held, %d stored", len(m.backlog.held), dst.count())
		}
		master.Log.Want(t, "Too many agents' states wait for the database")
	})
}
