package faults

import (
	"encoding/pem"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"testudo/api/client"
	"testudo/internal/installation/certificate"
	"testudo/internal/installation/config"
	"testudo/internal/lab/localcluster"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/clockshift"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/faultdisk"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/shortdir"
)

const (
	// silenceTime is the cluster's agents_disconnection_time.
	silenceTime = 10 * time.Second
	// truthIntervals shortens the intervals between nodes as much as the agents' are shortened.
	truthIntervals = `{"intervals": {"worker": {"sync_integrity": 1, "sync_agent_info": 1, "connection_retry": 1}, "master": {"recalculate_integrity": 1}}}`
	// shopUser may read only the agents of shopGroup.
	shopUser, shopGroup = "clerk", "shop"
	// burstGroup is ephemeral.
	burstGroup = "burst"
)

// truth is a cluster with its agents, and the model of what has happened to them.
type truth struct {
	t               *testing.T
	fleet           *localcluster.Cluster
	dir             string // holds the homes
	shape           string
	isElected       bool
	isProxied       bool
	machines        []*machine
	hosts           []*truthHost
	visitors        []truthVisitor
	bursts          []string // the names of the ephemeral agents
	autoscalerToken string   // empty unless all ephemeral workers share one invitation
	since           string   // the start of every search
	excused         []string // conditions that may outlast all faults
	story           []string // the steps so far
	rule            int      // the version of the cluster's rule
	ruleEdits       int      // the highest version so far; a restore can lower rule
	isHealed        bool
	hasLied         bool // see lie
	hasLost         bool // a disk was lost

	passed          time.Duration // on all clocks, beyond the real time
	outages, pauses int           // how often days have passed with the nodes ended, and with them running
	wrongClock      *machine      // nil if all clocks are right

	collector truthCollector
	shipper   truthShipper
	bucket    *truthBucket // nil unless the shape has one

	isInStep atomic.Bool // the hosts write log lines

	mu sync.Mutex // guards the hosts' records, and a machine's isKilled, isCutOff, isHung, rule and refusals
}

// machine is a node and its state in the model.
type machine struct {
	*localcluster.Node
	address      *proxy // leads to the node's cluster port, as a DNS name does; nil unless proxied
	admin, clerk *client.Client

	disk  *faultdisk.Disk   // nil unless the shape has disks
	clock *clockshift.Clock // nil unless the shape has clocks
	zone  string            // "" for the test's

	isDown, isKilled, isCutOff, isUnreachable, isHung, isDrained, isForgotten, isDiskLost bool

	rule     int // the oldest version of the rule that the node may use
	refusals int // attempts of agents that found its port closed
	backup   *machineBackup

	oldestDay string // a file that only a waiting retention keeps, or ""
}

// machineBackup is an archive, and what a restore must bring back.
type machineBackup struct {
	path  string
	rule  int
	lines []*logLine
}

// newTruth starts a cluster of joined nodes, with an agent on each. Its shape is "elected" or
// "fixed", and "proxied" or "direct". Only proxies can part nodes, and only direct nodes can move.
func newTruth(t *testing.T, shape string) *truth {
	w := planTruth(t, shape)
	w.startMachines()
	w.startHosts()
	return w
}

// planTruth makes the homes of a cluster.
func planTruth(t *testing.T, shape string) *truth {
	w := &truth{t: t, shape: shape, since: "24h", isElected: strings.Contains(shape, "elected"), isProxied: strings.Contains(shape, "proxied")}
	o := localcluster.Options{Workers: 2, Join: true, API: true, ClusterJSON: truthIntervals, Publish: w.addMachine, BeforeJoin: w.prepare}
	w.dir = shortdir.New(t)
	o.Dir, o.Keep, o.Ruleset = w.dir, true, truthRuleset
	if strings.Contains(shape, "ruleset") {
		o.Ruleset = e2e.WholeRuleset
	}
	if w.isElected {
		o.Workers, o.Masters = 3, 3
	}
	w.fleet = e2e.NewCluster(t, o)
	t.Cleanup(func() { w.explainFailure(shape) })
	for _, m := range w.machines {
		w.giveKeys(m)
	}
	return w
}

func (w *truth) startMachines() {
	e2e.Start(w.t, w.fleet)
	for _, m := range w.machines {
		w.trust(m)
	}
	w.addShop()
	w.operate("groups", "add", burstGroup, "--ephemeral", "15s")
	w.addShipper()
	w.importFeed()
	w.addExpiringState()
	w.syncDisks()
}

func (w *truth) startHosts() {
	for i := range w.machines {
		w.hosts = append(w.hosts, newTruthHost(w, i))
	}
	w.settle()
}

// addMachine returns the address of the node's proxy, if it gets one.
func (w *truth) addMachine(n *localcluster.Node) (address string) {
	m := &machine{Node: n}
	w.machines = append(w.machines, m)
	w.addDisk(m)
	w.addClock(m)
	if w.isProxied {
		address = fmt.Sprint("127.0.0.2:", n.ElectionPort)
		m.address = newProxyAt(w.t, address)
		m.address.leadTo(n.ElectionAddress())
	}
	return address
}

// prepare gives the first master the cluster's rules and settings.
func (w *truth) prepare(n *localcluster.Node) error {
	w.addCollector(n)
	w.addBucket(n)
	e2e.Put(w.t, n, saleRulePath, saleRule(0))
	e2e.Put(w.t, n, rushRulePath, rushRule)
	e2e.Put(w.t, n, "etc/rules/visits.xml", visitRule)
	e2e.Put(w.t, n, config.APIConfPath, e2e.ReadFile(n, config.APIConfPath)+"experimental_features: yes\naccess:\n  max_request_per_minute: 0\n")
	return e2e.EditConf(n, ">10m</agents_disconnection_time>", fmt.Sprintf(">%v</agents_disconnection_time>", silenceTime))
}

// truthRuleset selects the sample of the ruleset, and the files whose alerts the model expects.
func truthRuleset(path string) bool {
	return long.SampleRuleset(path) || slices.Contains([]string{
		"ruleset/decoders/0020-testudo-agent.xml",
		"ruleset/rules/0020-testudo-agent.xml",
		"ruleset/rules/0027-testudo-sca.xml",
		"ruleset/rules/0455-testudo-unclaimed.xml",
		"ruleset/rules/0496-testudo-vulnerabilities.xml",
	}, path)
}

const saleRulePath = "etc/rules/sales.xml"

// saleRule returns the rule for the agents' log lines. Its alerts show its version.
func saleRule(version int) string {
	return fmt.Sprintf(`<group name="shop,"><rule id="100530" level="3"><match>^sold </match><description>Sale %d.</description></rule></group>`, version)
}

// trust makes the clients for the certificate that the node has now.
func (w *truth) trust(m *machine) {
	m.admin = w.newClient(m, localcluster.APIUser)
	m.clerk = w.newClient(m, shopUser)
}

func (w *truth) newClient(m *machine, user string) *client.Client {
	c := w.clientConfig(m)
	c.User, c.Password = user, w.fleet.APIPassword()
	api, err := client.New(c)
	check.Must(w.t, err)
	w.t.Cleanup(api.Close)
	return api
}

// clientConfig pins the node's certificate, which may be of a day that the test's clock hasn't reached.
func (w *truth) clientConfig(m *machine) client.Config {
	text, err := os.ReadFile(m.APICertificate())
	check.Must(w.t, err)
	block, _ := pem.Decode(text)
	return client.Config{URL: m.APIURL(), Fingerprint: certificate.Fingerprint(block.Bytes)}
}

// addShop creates shopGroup and shopUser.
func (w *truth) addShop() {
	for _, call := range [][2]string{
		{"/groups", `{"group_id": "` + shopGroup + `"}`},
		{"/security/policies", `{"name": "shop", "policy": {"actions": ["agent:read", "syscollector:read", "sca:read"], "resources": ["agent:group:` + shopGroup + `"], "effect": "allow"}}`},
		{"/security/roles", `{"name": "shop"}`},
		{"/security/users", fmt.Sprintf(`{"username": %q, "password": %q}`, shopUser, w.fleet.APIPassword())},
		{"/security/roles/100/policies?policy_ids=100"},
		{"/security/users/100/roles?role_ids=100"},
	} {
		_, err := w.master().admin.Do(w.t.Context(), http.MethodPost, call[0], "application/json", []byte(call[1]))
		check.Must(w.t, err)
	}
}

// explainFailure says how to repeat a failed sequence, and saves the nodes' logs.
func (w *truth) explainFailure(shape string) {
	if !w.t.Failed() {
		return
	}
	w.t.Logf("to repeat: %s='%s: %s'", storyVariable, shape, strings.Join(w.story, ", "))
	for _, m := range w.machines {
		log := e2e.LogText(m.Node)
		check.Must(w.t, os.WriteFile(filepath.Join(w.t.ArtifactDir(), m.Name+".log"), []byte(log), 0o600))
		warnings := slices.DeleteFunc(strings.SplitAfter(log, "\n"), func(line string) bool { return strings.Contains(line, " INFO: ") })
		w.t.Logf("the last warnings of %s:\n%s", m.Name, strings.Join(warnings[max(0, len(warnings)-10):], ""))
	}
}

// isPresent reports whether the node works, belongs to the cluster and can reach the others.
func (m *machine) isPresent() bool { return !m.isDown && !m.isHung && !m.isCutOff && !m.isForgotten }

func (m *machine) takesAgents() bool { return !m.isDown && !m.isHung && !m.isDrained && !m.isForgotten }

// isCalm reports whether no node has a fault, or is drained.
func (w *truth) isCalm() bool {
	return !slices.ContainsFunc(w.machines, func(m *machine) bool { return !m.isPresent() || m.isUnreachable || m.isDrained })
}

// selectMachines returns the machines for which has is true.
func (w *truth) selectMachines(has func(*machine) bool) []*machine {
	return slices.DeleteFunc(slices.Clone(w.machines), func(m *machine) bool { return !has(m) })
}

// presentVoters returns the master-eligible nodes that are present and can be reached, without except.
func (w *truth) presentVoters(except *machine) []*machine {
	return w.selectMachines(func(m *machine) bool { return m != except && m.Eligible && m.isPresent() && !m.isUnreachable })
}

// hasMaster reports whether the nodes that are present must have a master.
func (w *truth) hasMaster() bool {
	if w.isElected {
		return len(w.presentVoters(nil)) >= 2
	}
	return w.machines[0].isPresent()
}

// isUnheard reports whether the master may not hear of the agents at m. The caller holds truth.mu.
func (w *truth) isUnheard(m *machine) bool {
	first := w.machines[0]
	return m.isCutOff || m.isHung || !w.isElected && (first.isCutOff || first.isHung)
}

// reachesMaster reports whether m must be the master or its worker.
func (w *truth) reachesMaster(m *machine) bool { return m.isPresent() && w.hasMaster() }

// master waits until there is a master. The model doesn't predict who wins an election.
func (w *truth) master() *machine {
	master := w.machines[0]
	if !w.isElected {
		return master
	}
	check.Within(w.t, settleTime, func() string {
		for _, master = range w.presentVoters(nil) {
			if r, err := master.Election(w.t.Context()); err == nil && r.Role == string(config.Master) {
				return ""
			}
		}
		return "there is no master"
	})
	return master
}

// record changes the part of the model that the agents' goroutines use.
func (w *truth) record(change func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	change()
}
