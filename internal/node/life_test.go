package node

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/freeport"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/shortdir"
)

// site is a test cluster whose nodes share one log of warnings and errors.
type site struct {
	*testing.T
	port int
	log  *check.Log
}

func (s site) must(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

func (s site) home(name string, role config.Role) *config.Config {
	const here = "127.0.0.1"
	dir := shortdir.New(s.T)
	_, err := home.Init(dir, home.Spec{
		Role: string(role), Name: name, Key: strings.Repeat("k", 32), Port: s.port, Metrics: "off",
		Master: here, Bind: here, EnrolBind: here, AgentBind: here, Ruleset: long.SampleRuleset,
	}, false)
	s.must(err)
	c, problems := config.Load(config.LoadOptions{Home: dir})
	if len(problems) > 0 {
		s.Fatal(problems)
	}
	c.Auth.Port, c.Remote.Secure.Port = 0, 0
	c.Intervals.Master.AgentGroupStartDelay, c.Intervals.Master.SyncAgentGroups = 0, 200*time.Millisecond
	c.Intervals.Worker.SyncAgentInfo, c.Intervals.Worker.SyncIntegrity = 50*time.Millisecond, 200*time.Millisecond
	return c
}

// background runs work until stop is called or the test ends.
func (s site) background(work func(context.Context)) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { work(ctx) })
	stop = func() {
		cancel()
		running.Wait()
	}
	s.Cleanup(stop)
	return stop
}

func (s site) start(c *config.Config) (n *instance, stop func()) {
	name := c.Cluster.NodeName
	n, err := newInstance(s.Context(), Options{
		Config: c, Log: s.log.Logger().With("at", name), Metrics: NewRegistry(name, string(c.Cluster.Role)),
	})
	s.must(err)
	stop = s.background(func(ctx context.Context) {
		if err := n.Run(ctx); err != nil {
			s.Error(err)
		}
		n.Close()
	})
	awaitReady(s.T, n)
	return n, stop
}

// connect connects an agent to the node "at", and waits until the master shows the agent as
// active on that node.
func (s site) connect(key agent.Key, at, master *instance) (stop func()) {
	a, err := fakeagent.New(fakeagent.Config{
		Key: key, Servers: []fakeagent.Server{{Address: at.listen.listener.Addr().String()}}, NotifyTime: 200 * time.Millisecond,
	})
	s.must(err)
	stop = s.background(func(ctx context.Context) { a.Run(ctx) })
	check.Eventually(s.T, "the master shows the agent at its node", func() bool {
		row := rowOf(s.T, master, key.ID)
		return strings.Contains(row, `"node_name":"`+at.cfg.Cluster.NodeName) && strings.Contains(row, `"active"`)
	})
	return stop
}

func (s site) call(n *instance, function, args string) {
	s.Helper()
	answer, err := localClient(s.T, n.cfg)("dapi", apiRequest(function, "local_master", args))
	if err != nil || strings.Contains(answer, "exception") {
		s.Fatalf("%s: %s, %v", function, answer, err)
	}
}

func (s site) awaitSameGroups(master *instance, workers ...*instance) {
	s.Helper()
	hash := func(n *instance) string {
		sum, _, err := n.db.store.GroupsHash(s.Context())
		s.must(err)
		return sum
	}
	for _, w := range workers {
		check.Eventually(s.T, "the worker has the master's groups", func() bool { return hash(w) == hash(master) })
	}
}

// probe connects and disconnects like a load balancer's health check, once with FIN and
// once with RST.
func (s site) probe(addresses ...string) {
	for _, address := range addresses {
		for _, linger := range []int{-1, 0} {
			conn, err := net.Dial("tcp", address)
			s.must(err)
			conn.(*net.TCPConn).SetLinger(linger)
			conn.Close()
		}
	}
}

// edit appends a newline to a file the way editors do: it also creates the temporary
// files of vim and sed, and the lock symlink of Emacs.
func (s site) edit(path string) {
	dir, name := filepath.Split(path)
	text, err := os.ReadFile(path)
	s.must(err)
	s.must(os.Symlink("user@host.1", dir+".#"+name))
	for _, temporary := range []string{"4913", "." + name + ".swp", name + "~"} {
		s.must(os.WriteFile(dir+temporary, text, 0o660))
		defer os.Remove(dir + temporary)
	}
	s.must(os.WriteFile(dir+"sedAb12Cd", append(text, '\n'), 0o660))
	s.must(os.Rename(dir+"sedAb12Cd", path))
}

func TestOrdinaryLife_LogsNoWarning(t *testing.T) {
	t.Parallel()
	port := freeport.New(t)
	s := site{t, port, check.NewLog()}
	s.log.SetLevel(slog.LevelWarn)
	t.Cleanup(func() { // runs after the nodes have stopped
		if lines := s.log.String(); lines != "" {
			t.Errorf("nothing was wrong, but the logs say:\n%s", lines)
		}
	})
	m, stopMaster := s.start(s.home("m", config.Master))
	w1, stopW1 := s.start(s.home("w1", config.Worker))
	s.probe(fmt.Sprint("127.0.0.1:", port), m.enrol.port().Addresses()[0], m.listen.listener.Addr().String())

	var keys []agent.Key
	for i := range 8 {
		group := fmt.Sprint("g", i)
		s.call(w1, "create_group", `{"group_id": "`+group+`"}`)
		key, err := enrol(t, []*instance{m, w1}[i%2], enrolment.Request{Name: fmt.Sprint("host", i), Groups: []string{group}})
		s.must(err)
		keys = append(keys, key)
		s.call(m, "assign_agents_to_group", `{"group_list": ["`+group+`"], "agent_list": ["001"]}`)
	}
	leave := s.connect(keys[1], w1, m)
	w2, _ := s.start(s.home("w2", config.Worker))
	s.awaitSameGroups(m, w1, w2)

	s.edit(filepath.Join(m.cfg.Home, "etc/rules/example_rules.xml"))
	s.edit(filepath.Join(m.cfg.Home, "etc/shared/g1/agent.conf"))
	leave()
	leave = s.connect(keys[1], w2, m)
	s.call(w2, "delete_groups", `{"group_list": ["g1", "g2"]}`)
	s.awaitSameGroups(m, w1, w2)

	stopW1()
	leave()
	for _, message := range []string{
		`{"function":"remove","arguments":{"id":"002"}}`,
		`{"function":"add","arguments":{"name":"host3","ip":"any","groups":"g4","force":{"enabled":true,"key_mismatch":false,` +
			`"disconnected_time":{"enabled":false,"value":0},"after_registration_time":0}}}`,
	} {
		if answer := callAuthSocket(t, m.cfg, message); !strings.Contains(answer, `"error":0`) {
			t.Fatalf("%s: %s", message, answer)
		}
	}
	_, err := m.db.store.Backup(t.Context())
	s.must(err)
	stopMaster()
	m, _ = s.start(m.cfg)
	w1, _ = s.start(w1.cfg) // w1 will send info about an agent that has been removed
	s.awaitSameGroups(m, w1, w2)
}
