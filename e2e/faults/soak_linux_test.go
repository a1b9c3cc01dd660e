package faults

import (
	"context"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/poll"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/freeport"
	"testudo/internal/testkit/indexertest"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/need"
)

// Three master-eligible nodes and a worker run with everything on, for the duration in
// TESTUDO_SOAK. Each round changes rules and settings, takes some soakSteps, and kills a node. After
// each step, the model of truth_* judges the cluster's answers. One node, the survivor, is never
// killed, and is the master in the middle third. It must not grow, and the counts must add up.
func TestSoak(t *testing.T) {
	s := &soak{t: t, random: rand.New(rand.NewPCG(seedOf(t), 0)), round: 4 * time.Second}
	rounds, steps := 3, 0
	if text := os.Getenv(e2e.SoakVariable); text == "" {
		long.Only(t, "runs a cluster with every service under load, and kills its nodes")
	} else {
		duration, err := time.ParseDuration(text)
		check.Must(t, err)
		rounds = max(6, int(duration/(3*time.Minute)))
		steps = 4
		s.round = duration / time.Duration(rounds)
	}
	s.start()
	defer s.checkLogs()
	stopSampling := poll.Start(t.Context(), func(ctx context.Context) { poll.Every(ctx, max(s.round/12, 2*time.Second), func() { s.sample(ctx) }) })
	defer stopSampling()
	stopLoad := s.startLoad()
	defer stopLoad()
	for i := range rounds {
		s.change()
		s.playRandom(steps)
		e2e.Pause(t, time.Until(s.began.Add(time.Duration(i)*s.round+s.round/2)))
		s.kill(s.chooseVictim(i*3/rounds == 1, i%2 == 0))
	}
	s.change()
	e2e.Pause(t, time.Until(s.began.Add(time.Duration(rounds)*s.round)))
	stopSampling()
	stopLoad()
	s.judge.finish()
	s.checkGrowth()
	s.checkCounts()
	s.checkAgents()
}

// soakSteps are the kinds of the judge's steps that neither end a process nor delete alerts.
var soakSteps = []string{"change-rule", "refuse-alerts", "empty-settings", "misplace-rule", "back-up", "partition", "move", "install", "flip-check", "silence"}

// playRandom takes some of soakSteps, and heals the faults that they leave.
func (s *soak) playRandom(steps int) {
	s.disturbed.Add(1)
	defer s.disturbed.Add(1)
	for range steps {
		s.judge.play(s.judge.chooseStep(s.random, soakSteps...))
	}
	s.judge.heal()
}

// soakPace is the time between two events of a source.
const soakPace = 500 * time.Millisecond

// soakPatience bounds each wait.
const soakPatience = 2 * time.Minute

type soak struct {
	t           *testing.T
	random      *rand.Rand
	round       time.Duration
	began       time.Time
	judge       *truth
	fleet       *localcluster.Cluster
	survivor    *localcluster.Node
	syslogPorts map[*localcluster.Node]int
	search      *indexertest.Server // nil if documents reads from a mock
	documents   func() []indexertest.Document
	revision    int // of the rules and settings
	sources     []*eventSource
	residents   []*resident
	samples     []soakSample
	kills       []killWindow
	victim      atomic.Pointer[localcluster.Node] // its sources send faster
	disturbed   atomic.Int64                      // odd during a step
	visitors    atomic.Int64
	calls       atomic.Int64
	failedCalls atomic.Int64
	unconfirmed sync.Map // the lines that the HTTP input hasn't answered with 200
	revisions   sync.Map // by node: the revisions of rule and setting in its latest post

	mu    sync.Mutex
	posts map[storedAlert]int
}

// soakSigma raises an alert for each event, and one more for every tenth of a source.
const soakSigma = `title: One
name: one
logsource: {product: linux, service: syslog}
detection: {keywords: [numbered-event], condition: keywords}
---
title: Ten
correlation: {type: event_count, rules: [one], group-by: [_program], timespan: 30d, condition: {gte: 10}, generate: true}
`

const sigmaOne, sigmaTen = "613125559", "416912518" // the ids of these rules

const soakConf = `<global><rotate_interval>10m</rotate_interval></global>
<localfile><log_format>syslog</log_format><location>var/soak.log</location><only-future-events>no</only-future-events></localfile>
<integration><name>soak</name><type>webhook</type><hook_url>%s</hook_url><rule_id>100901</rule_id><header>Revision: 0</header></integration>
</ossec_config>`

const soakSyslog = `  <remote><connection>syslog</connection><protocol>%s</protocol><port>%d</port><local_ip>127.0.0.1</local_ip><allowed-ips>127.0.0.1</allowed-ips></remote>
`

func (s *soak) start() {
	t := s.t
	var indexer string
	if _, err := need.OpenSearch.Find(); err == nil && os.Getenv(e2e.SoakVariable) != "" {
		s.search = indexertest.Start(t)
		indexer, s.documents = s.search.URL, func() []indexertest.Document { return s.search.Documents(t, alertIndices, storedFields...) }
	} else {
		mock := indexertest.NewMock(t)
		indexer, s.documents = mock.URL, func() []indexertest.Document { return mock.Documents(alertIndices) }
	}
	hook := httptest.NewServer(http.HandlerFunc(s.receivePost))
	t.Cleanup(hook.Close)
	vault := t.TempDir()
	s.judge = planTruth(t, "elected proxied bucket ruleset")
	s.judge.excused = []string{"alerts-lost:integration soak"} // a kill can cost one post; auditCopies counts them
	s.fleet = s.judge.fleet
	s.survivor, s.syslogPorts, s.posts = s.fleet.Nodes()[1], map[*localcluster.Node]int{}, map[storedAlert]int{}
	for _, n := range s.fleet.Nodes() {
		port := freeport.New(t)
		s.syslogPorts[n] = port
		e2e.Put(t, n, "var/soak.log", "")
		e2e.Put(t, n, "etc/overrides.yaml", "metrics.profiles: true\nossec.conf: |\n"+fmt.Sprintf(soakSyslog+soakSyslog, "tcp", port, "udp", port))
	}
	master := s.fleet.Master()
	e2e.Put(t, master, "etc/rules/soak.yml", soakSigma)
	e2e.Put(t, master, "etc/shared/red/agent.conf", "<agent_config></agent_config>\n")
	e2e.Put(t, master, "etc/shared/blue/agent.conf", "<agent_config></agent_config>\n")
	e2e.Put(t, master, layout.Settings, strings.Replace(e2e.ReadFile(master, layout.Settings), "\nindexer:\n",
		fmt.Sprintf("\nindexer:\n  hosts: [%q]\n  alerts: true\n  inventory: %t\n", indexer, s.search != nil), 1))
	// With the judge's upload in each second, an hour would leave as many objects as two real days.
	e2e.Put(t, master, layout.Settings, strings.Replace(e2e.ReadFile(master, layout.Settings), "interval: 1s}", "interval: 15s}", 1))
	check.Must(t, enableArchives(master), e2e.EditConf(master, "</ossec_config>", fmt.Sprintf(soakConf, hook.URL)))
	e2e.Put(t, master, "etc/rules/soak.xml", numberedRules)
	e2e.Put(t, master, layout.Settings, e2e.ReadFile(master, layout.Settings)+fmt.Sprintf("backup: {url: %q}\n", "file://"+vault))
	s.judge.startMachines()
	for _, n := range s.fleet.Nodes() {
		s.await(n.Name+" has its rules, its indexer and the alert about its start", func() bool {
			return e2e.Metric(t.Context(), n, `testudo_notification_backlog_bytes{destination="indexer"}`) >= 0 &&
				e2e.ReadFile(n, "etc/rules/soak.yml") == soakSigma && strings.HasPrefix(e2e.ReadFile(n, layout.AlertsJSON), "{")
		})
	}
	s.began = time.Now().Truncate(time.Second).Add(time.Second)
	e2e.Pause(t, time.Until(s.began))
	s.judge.since = s.began.UTC().Format(time.RFC3339) // for earlier times a node asks the indexer, which a mock can't answer
	s.judge.startHosts()
}

func (s *soak) machineOf(n *localcluster.Node) *machine {
	return s.judge.machines[slices.Index(s.fleet.Nodes(), n)]
}

func (s *soak) receivePost(_ http.ResponseWriter, r *http.Request) {
	var body json.RawMessage
	var alert storedAlert
	var post struct{ Rule struct{ Description string } }
	if json.NewDecoder(r.Body).Decode(&body) != nil || json.Unmarshal(body, &alert) != nil || json.Unmarshal(body, &post) != nil {
		return // the node was killed; checkCounts notices the missing post
	}
	s.revisions.Store(alert.Cluster.Node, post.Rule.Description+" "+r.Header.Get("Revision"))
	s.mu.Lock()
	defer s.mu.Unlock()
	s.posts[alert]++
}

func (s *soak) await(what string, holds func() bool) {
	s.t.Helper()
	if !check.Poll(soakPatience, 100*time.Millisecond, holds) {
		s.t.Fatalf("timed out waiting until %s", what)
	}
}

func (s *soak) master() *localcluster.Node {
	check.Must(s.t, s.fleet.WaitMembers(e2e.Within(s.t, soakPatience)))
	return s.fleet.Master()
}

// change edits a rule and a setting on the master, and waits until every node uses both.
func (s *soak) change() {
	s.revision++
	revision := strconv.Itoa(s.revision)
	for _, n := range s.fleet.Nodes() {
		s.await(n.Name+" uses revision "+revision, func() bool {
			s.edit(revision) // an unplanned failover can undo an edit
			got, _ := s.revisions.Load(n.Name)
			return got == revision+" "+revision
		})
	}
}

var revisionHeader = regexp.MustCompile(`Revision: \d+`)

// edit writes a revision into the master's rule and setting, unless they have it.
func (s *soak) edit(revision string) {
	master := s.judge.master().Node
	rules := strings.Replace(numberedRules, ">Ten<", ">"+revision+"<", 1)
	if e2e.ReadFile(master, "etc/rules/soak.xml") != rules {
		e2e.Put(s.t, master, "etc/rules/soak.xml", rules)
	}
	header := "Revision: " + revision
	if old := revisionHeader.FindString(e2e.ReadFile(master, config.ConfPath)); old != header {
		check.Must(s.t, e2e.EditConf(master, old, header))
	}
}

// chooseVictim gives the survivor its role, and returns another node.
func (s *soak) chooseVictim(survivorIsMaster, preferMaster bool) *localcluster.Node {
	s.setRole(survivorIsMaster)
	if preferMaster && !survivorIsMaster {
		return s.master()
	}
	others := slices.DeleteFunc(slices.Clone(s.fleet.Nodes()), func(n *localcluster.Node) bool { return n == s.survivor })
	return others[s.random.IntN(len(others))]
}

func (s *soak) setRole(survivorIsMaster bool) {
	for master := s.master(); (master == s.survivor) != survivorIsMaster; master = s.master() {
		next := s.survivor
		if master == next {
			next = s.fleet.Nodes()[0]
		}
		s.disturbed.Add(1)
		s.judge.playStep("transfer "+next.Name, func() { s.judge.transfer(s.machineOf(next)) })
		s.awaitCluster()
		s.disturbed.Add(1)
	}
}

func (s *soak) awaitCluster() {
	s.master()
	for _, n := range s.fleet.Nodes() {
		check.Must(s.t, n.WaitReady(e2e.Within(s.t, soakPatience)))
	}
}

// A killWindow is the time in which events sent to a node can be lost.
type killWindow struct {
	node        *localcluster.Node
	from        time.Time // from then on, events may still be in a socket at the kill
	dead, ready time.Time
}

// socketTime is how long an event may wait in a socket, and how long a sender may take to
// notice that its connection is gone. An idle machine needs 10 ms for either.
const socketTime = time.Second

// kill kills a node during a burst of events, and starts it again.
func (s *soak) kill(n *localcluster.Node) {
	role := map[bool]string{true: "the master ", false: ""}[n == s.master()]
	s.victim.Store(n)
	e2e.Pause(s.t, min(s.round/4, 3*socketTime))
	k := killWindow{node: n}
	s.await(n.Name+" answers", func() bool { // a node that gets no processor time also reads nothing
		k.from = time.Now().Add(-socketTime)
		_, err := n.Get(s.t.Context(), "/readyz")
		return err == nil
	})
	s.disturbed.Add(1)
	s.judge.playStep("kill "+n.Name, func() {
		s.judge.kill(s.machineOf(n))
		k.dead = time.Now()
		s.victim.Store(nil)
	})
	e2e.Pause(s.t, time.Duration(s.random.Int64N(int64(s.round/10))))
	s.judge.playStep("start "+n.Name, func() {
		s.judge.start(s.machineOf(n))
		check.Must(s.t, n.WaitReady(e2e.Within(s.t, soakPatience)))
		k.ready = time.Now()
	})
	s.kills = append(s.kills, k)
	s.awaitCluster()
	s.disturbed.Add(1)
	s.t.Logf("%6s: killed %s%s; it was back after %.1f s, and the master is %s",
		k.dead.Sub(s.began).Round(time.Second), role, n.Name, k.ready.Sub(k.dead).Seconds(), s.fleet.Master().Name)
}

var (
	complaint  = regexp.MustCompile(`(?m)^\S+ \S+ (WARNING|ERROR): (?:\[[^]]*\] )*(.*)`)
	logDetails = regexp.MustCompile(` \w+=.*|\d+`)
	// expectedComplaint matches what nodes rightly say about a kill, a handover, a busy machine or a visitor
	// that came or went while they were down.
	expectedComplaint = regexp.MustCompile(`Could not connect to master|not connected to master|Cannot comunicate with master|Can't replicate to|` +
		`can't relay it|crashed during a delivery|has connected again|connection reset|broken pipe|session closed|: EOF|Can't find a master|` +
		`Error 3032|Still waiting for a task|deadline exceeded|[tT]imeout|no answer within|locked by another process|` +
		`own disk|The master has changed|Invalid ID|Agent ('\d+' )?not found`)
	// stepComplaint matches what nodes rightly say about soakSteps.
	stepComplaint = regexp.MustCompile(`integration splunk|testudo.yaml was emptied|Undoing a local change to etc/rules/misplaced|No master is elected`)
)

// checkLogs lists the nodes' unexpected warnings and errors, and fails on the errors.
func (s *soak) checkLogs() {
	counts, examples := map[string]int{}, map[string]string{}
	for _, n := range s.fleet.Nodes() {
		for _, line := range complaint.FindAllStringSubmatch(e2e.LogText(n), -1) {
			kind := line[1] + logDetails.ReplaceAllString(line[2], "")
			if !expectedComplaint.MatchString(line[2]) && !stepComplaint.MatchString(line[2]) {
				counts[kind]++
				examples[kind] = n.Name + ": " + line[0]
			}
		}
	}
	for kind, n := range counts {
		s.t.Logf("%d unexpected lines like %s", n, examples[kind])
		if strings.HasPrefix(kind, "ERROR") {
			s.t.Fail()
		}
	}
}
