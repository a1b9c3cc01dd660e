//go:build interop

package interop

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/testkit/freeport"
	"testudo/internal/testkit/shortdir"
)

// key is the cluster key in all tests.
const key = "0123456789abcdefGHIJKLMNOPQRSTUV"

// plan describes a test cluster: which implementation each node runs, and which
// services.
type plan struct {
	master    impl
	workers   []impl
	dbMode    dbMode // by default each node uses its own implementation's database
	enrols    bool   // agents enrol at all nodes
	listens   bool   // agents connect to all nodes
	servesAPI bool   // Testudo nodes serve the HTTP API
	eligible  int    // number of master-eligible nodes, counted from the master

	// releases holds the Wazuh release, such as "4.14", of each node, starting with the
	// master. For a Testudo node, it is the release of the installation that it runs in.
	// The last entry applies to all further nodes. An empty list means 4.7.5.
	releases []string
}

// Common combinations of Testudo ("ours") and Wazuh ("theirs"). "xUnderY" is an x
// worker with a Y master. "xOverY" is a cluster of x nodes that use Y's agent database.
var (
	oursUnderTheirs = plan{master: theirs, workers: []impl{ours}}
	theirsUnderOurs = plan{master: ours, workers: []impl{theirs}}
	theirsOverOurs  = plan{master: theirs, workers: []impl{theirs}, dbMode: served}
	oursOverTheirs  = plan{master: ours, workers: []impl{ours}, dbMode: external}
	mixedUnder      = func(m impl) plan { return plan{master: m, workers: []impl{ours, theirs}} }
)

func (p plan) String() string {
	names := make([]string, 0, len(p.workers))
	for _, w := range p.workers {
		names = append(names, string(w)+" worker")
	}
	text := strings.Join(names, " and ") + " under " + string(p.master) + " master"
	if p.dbMode != "" {
		text += ", " + string(p.dbMode)
	}
	if p.releases != nil {
		text += ", " + strings.Join(p.releases, " ")
	}
	return text
}

// each runs test once per plan, in parallel with other tests.
func each(t *testing.T, test func(t *testing.T, p plan), plans ...plan) {
	t.Helper()
	plans[0].need().Require(t)
	t.Parallel()
	eachAlone(t, test, plans...)
}

// eachAlone is like each, but doesn't run in parallel with other tests. It is for tests
// that are sensitive to timing.
func eachAlone(t *testing.T, test func(t *testing.T, p plan), plans ...plan) {
	t.Helper()
	plans[0].need().Require(t)
	for _, p := range plans {
		t.Run(p.String(), func(t *testing.T) {
			t.Parallel()
			test(t, p)
		})
	}
}

// cluster is a master and its workers.
type cluster struct {
	t         *testing.T
	plan      plan
	reference string // directory of the programs for the master's release
	program   string
	dir       string
	port      int
	settings  map[string]string // cluster.json settings by dotted path
	dbMode    dbMode
	enrols    bool
	listens   bool
	servesAPI bool
	masters   []config.MasterEntry // nil without an election
	master    *node
	workers   []*node
	made      []*node // every node created, for cleanup
	known     []explanation
}

// fastIntervals returns the cluster.json settings of all nodes, with intervals cut to
// seconds.
func fastIntervals() map[string]string {
	return map[string]string{
		"intervals.worker.sync_integrity":              "1",
		"intervals.worker.sync_agent_info":             "2",
		"intervals.worker.keep_alive":                  "2",
		"intervals.worker.connection_retry":            "1",
		"intervals.worker.agent_groups_mismatch_limit": "2",
		"intervals.master.recalculate_integrity":       "1",
		"intervals.master.sync_agent_groups":           "2",
		"intervals.master.agent_group_start_delay":     "2",
		"intervals.master.check_worker_lastkeepalive":  "2",
	}
}

// newCluster installs the nodes of a cluster without starting them. The optional
// functions in change may modify the cluster.json settings first. The workers start
// without any synchronised files.
func newCluster(t *testing.T, p plan, change ...func(settings map[string]string)) *cluster {
	t.Helper()
	executable, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	// Keep the path short, because it is part of the nodes' Unix socket paths.
	dir, err := os.MkdirTemp(shortdir.Parent(), "interop")
	if err != nil {
		t.Fatal(err)
	}
	c := &cluster{t: t, plan: p, reference: p.reference(t, 0), program: executable, dir: dir, port: freeport.New(t), settings: fastIntervals(), dbMode: p.dbMode, enrols: p.enrols, listens: p.listens, servesAPI: p.servesAPI}
	t.Cleanup(c.close)
	c.explain(incompleteRuleset()...)
	if p.releases != nil {
		c.explain(
			explanation{"their master", wrongVersion, "a Testudo worker learns the version from its first refusal"},
			explanation{"our worker", `Ruleset reload failed .* the analysis isn't running`, "the installation has no wazuh-analysisd"},
		)
	}
	if p.eligible > 0 {
		c.explain(explanation{"our", `WARNING: .*(Raised the election's timeout|the first master is still importing its files)`, "nodes stall on a busy machine"})
	}
	for _, f := range change {
		f(c.settings)
	}
	for i := range p.eligible {
		name, port := "m", c.port
		if i > 0 {
			name, port = fmt.Sprintf("w%d", i), freeport.New(t)
		}
		c.masters = append(c.masters, config.MasterEntry{Name: name, Address: fmt.Sprint("127.0.0.1:", port)})
	}
	c.master = c.add(p.master, master, "m", "m")
	for i, m := range p.workers {
		c.workers = append(c.workers, c.addWorker(m, fmt.Sprintf("w%d", i+1)))
	}
	return c
}

// addWorker installs a worker that has no synchronised files yet.
func (c *cluster) addWorker(m impl, name string) *node { return c.addWorkerIn(name, m, name) }

// addWorkerIn is like addWorker, but installs the worker in dir. It doesn't add the
// node to c.workers.
func (c *cluster) addWorkerIn(dir string, m impl, name string) *node {
	c.t.Helper()
	n := c.add(m, worker, name, dir)
	for _, path := range n.files() {
		n.remove(path)
	}
	return n
}

func (c *cluster) add(m impl, role, name, dir string) *node {
	c.t.Helper()
	n := &node{impl: m, role: role, name: name, home: filepath.Join(c.dir, dir), dbMode: c.dbMode, cluster: c}
	n.programs = c.plan.reference(c.t, len(c.made))
	c.made = append(c.made, n)
	if m == theirs && role == worker {
		c.explain(explanation{"their master", `\[Worker ` + name + `\] .*'syn_wgc_e'': time data 'n/a'`, "a real worker can be too fast for a real master"})
	}
	var err error
	switch {
	case n.isExternal(), n.isInstalled():
		err = c.makeExternal(n)
	case m == ours:
		err = c.makeOurs(n)
	default:
		err = c.makeTheirs(n)
	}
	if err != nil {
		c.t.Fatalf("make %s: %v", n, err)
	}
	return n
}

func (c *cluster) makeOurs(n *node) error {
	spec := home.Spec{Role: n.role, Name: n.name, Key: key, Master: "127.0.0.1", Bind: "127.0.0.1", Port: c.port, Metrics: "off", EnrolPort: -1, AgentPort: -1}
	if c.enrols {
		n.enrolPort = freeport.New(c.t)
		spec.EnrolPort, spec.EnrolBind = n.enrolPort, "127.0.0.1"
	}
	if c.listens {
		n.agentPort = freeport.New(c.t)
		spec.AgentPort, spec.AgentBind = n.agentPort, "127.0.0.1"
	}
	if c.servesAPI {
		n.apiPort = freeport.New(c.t)
		spec.APIPort = n.apiPort
	}
	if c.masters != nil {
		spec.Masters, spec.MastersKey = c.masters, mastersKey
	}
	if _, err := home.Init(n.home, spec, false); err != nil {
		return err
	}
	// Rename the example rules and decoders to Wazuh's file names, which the tests expect.
	for from, to := range map[string]string{home.ExampleRules: rules, home.ExampleDecoders: "etc/decoders/local_decoder.xml"} {
		if err := os.Rename(filepath.Join(n.home, from), filepath.Join(n.home, to)); err != nil {
			return err
		}
	}
	if err := os.RemoveAll(filepath.Join(n.home, wazuhversion.FirstPath)); err != nil { // so that the node takes its release from the Wazuh nodes, not from this file
		return err
	}
	return os.WriteFile(filepath.Join(n.home, "etc/cluster.json"), c.clusterJSON(), 0o640)
}

// makeExternal creates a Wazuh installation for a Testudo node to run in. There are two
// ways to make the node use wazuh-db, and both are tested: a master gets a setting, and
// a worker is started under the name wazuh-clusterd.
func (c *cluster) makeExternal(n *node) error {
	if err := c.makeTheirs(n); err != nil {
		return err
	}
	settings := "metrics:\n  address: \"\"\nservices:\n  api: external\n  execd: external\n" // execd is external because the home has a fake pid file of wazuh-execd
	if n.isExternal() && n.role == master {
		settings += "  agentdb: external\n"
	}
	if !c.listens { // don't let a <remote> section open the default agent port
		settings += "  listener: external\n"
	}
	if c.enrols {
		settings += "  enrolment: external\n"
	}
	if err := os.WriteFile(filepath.Join(n.home, "etc/testudo.yaml"), []byte(settings), 0o640); err != nil {
		return err
	}
	return os.WriteFile(filepath.Join(n.home, "etc/cluster.json"), c.clusterJSON(), 0o640)
}

func (c *cluster) makeTheirs(n *node) error {
	cmd := exec.Command(filepath.Join(n.programs, "mkhome"), n.home, n.role, n.name, key, fmt.Sprint(c.port), "127.0.0.1", "wazuh")
	settings := make([]string, 0, len(c.settings))
	for path, value := range c.settings {
		settings = append(settings, path+"="+value)
	}
	cmd.Env = append(n.environment(), "REFERENCE_SET="+strings.Join(settings, " "))
	if output, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("mkhome: %w: %s", err, output)
	}
	// Create an empty wazuh-apid, since every Wazuh installation has one. If it exists and
	// a main service is external, a Testudo node leaves the API to Wazuh too.
	if err := os.WriteFile(filepath.Join(n.home, "bin/wazuh-apid"), nil, 0o640); err != nil {
		return err
	}
	if c.enrols {
		return n.addAuth()
	}
	return nil
}

// clusterJSON returns the settings as a cluster.json for Testudo nodes.
func (c *cluster) clusterJSON() []byte {
	sections := map[string][]string{}
	for path, value := range c.settings {
		part := strings.Split(path, ".")
		sections[part[1]] = append(sections[part[1]], fmt.Sprintf("%q: %s", part[2], value))
	}
	var text []string
	for section, values := range sections {
		text = append(text, fmt.Sprintf("%q: {%s}", section, strings.Join(values, ", ")))
	}
	return []byte(`{"intervals": {` + strings.Join(text, ", ") + "}}\n")
}

// explain adds warnings and errors that the test expects in the logs.
func (c *cluster) explain(e ...explanation) { c.known = append(c.known, e...) }

// nodes returns all nodes, the master first.
func (c *cluster) nodes() []*node { return append([]*node{c.master}, c.workers...) }

// start starts all nodes, the master first, and waits until all workers are
// connected.
func (c *cluster) start() {
	c.t.Helper()
	c.startMaster()
	for _, w := range c.workers {
		w.start()
	}
	for _, w := range c.workers {
		w.waitFor(0, connected)
	}
}

// Log lines that both Testudo and Wazuh nodes write.
const (
	serving   = `INFO: \[Master\] \[Main\] Serving on \('127\.0\.0\.1', \d+\)`
	connected = `INFO: \[Worker [^\]]+\] \[Main\] Successfully connected to master\.`
	inStep    = `INFO: \[Worker [^\]]+\] \[Integrity check\] Finished in \d+\.\d{3}s\. Sync not required\.`
)

// startMaster starts the master and waits until it listens.
func (c *cluster) startMaster() {
	c.t.Helper()
	before := c.master.count(serving)
	c.master.start()
	c.master.waitFor(before, serving)
}

// close stops all nodes and removes their directories. If the test failed, it prints
// the logs.
func (c *cluster) close() {
	for _, n := range slices.Backward(c.made) {
		n.stop()
		n.stopDatabase()
		if c.t.Failed() {
			c.t.Log(n.tail())
		}
	}
	if c.t.Failed() && os.Getenv("INTEROP_KEEP") != "" {
		c.t.Log("homes are kept in", c.dir)
		return
	}
	for _, n := range c.made {
		if err := n.removeHome(); err != nil {
			c.t.Error(err)
		}
	}
	if err := os.RemoveAll(c.dir); err != nil {
		c.t.Error(err)
	}
}
