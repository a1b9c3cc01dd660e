// Package doctor checks a node's home directory, and the node itself if it is running.
// Each check reports its result and, for a problem, a remedy
// (docs/reference/diagnosis.md#testudo-doctor). It changes nothing.
package doctor

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/home"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/lastgood"
	"testudo/internal/installation/layout"
	"testudo/internal/node/preflight"
	"testudo/internal/node/selfcheck"
	"testudo/internal/ops/ctl"
)

// Report is the result of Examine.
type Report struct {
	Home     string    `json:"home"`
	Node     string    `json:"node,omitempty"`
	Role     string    `json:"role,omitempty"`
	Running  bool      `json:"running"` // the node's socket accepts connections
	Worst    Severity  `json:"worst"`
	Findings []Finding `json:"findings"`
	// Unchecked lists the nodes that may have further problems; see health.Assessment.
	Unchecked []string `json:"unchecked,omitempty"`
}

// exam holds the state of one call to Examine.
type exam struct {
	Report
	cfg      *config.Config
	problems []config.Problem
	client   *ctl.Client
	timeout  time.Duration // the timeout for one request to the node
	uid, gid int           // the node's account
	stuck    bool          // the node accepts connections but doesn't answer

	eligible bool // the node is master-eligible, so an election decides its role
}

// checks lists all checks in the order in which they run. Checks that depend on the
// configuration are skipped if it has errors.
var checks = []struct {
	name        string
	run         func(x *exam, ctx context.Context)
	needsConfig bool
}{
	{"configuration", (*exam).configuration, false},
	{"key", (*exam).key, false},
	{"process", (*exam).process, false},
	{"masters", (*exam).masters, false},
	{"sockets", (*exam).sockets, true},
	{"ports", (*exam).ports, true},
	{enrolmentCheck, (*exam).enrolment, true},
	{"certificates", (*exam).otherCertificates, true},
	{"api", (*exam).api, true},
	{"agents", (*exam).agents, true},
	{"queues", (*exam).queues, false},
	{"content", (*exam).content, false},
	{"rootcheck", (*exam).rootcheck, true},
	{"analysis", (*exam).analysis, true},
	{"alerts", (*exam).alerts, true},
	{"indexer", (*exam).indexer, true},
	{"files", (*exam).files, false},
	{"disk", (*exam).disk, false},
	{"databases", (*exam).databases, false},
	{"users", (*exam).users, false},
	{"sso", (*exam).signOn, true},
	{"limits", (*exam).limits, true},
	{"versions", (*exam).versions, true},
	{"clock", (*exam).clock, false},
	{clusterCheck, (*exam).cluster, false},
}

// requestTimeout is the timeout for one request to the node.
const requestTimeout = 10 * time.Second

// Examine runs all checks on the node whose home directory is dir. A check that can't
// complete reports that as a finding. If ctx ends, the remaining checks are skipped.
func Examine(ctx context.Context, dir string) Report { return examine(ctx, dir, requestTimeout) }

// Glance returns the errors in the configuration on disk, a lack of space, and an open enrolment.
// The "status --url" of Testudo 0.3 asks for them.
func Glance(ctx context.Context, dir string) Report {
	x := &exam{Home: dir}
	x.cfg, x.problems = home.ReadConfig(dir, home.StartedAs(dir))
	x.cfg, x.problems = preflight.ReadAgain(ctx, x.cfg, x.problems)
	x.configuration(ctx)
	x.disk(ctx)
	if !x.isUnusable() {
		x.openEnrolment()
	}
	x.Findings = slices.DeleteFunc(x.Findings, func(f Finding) bool { return f.Severity == Fine })
	return x.done()
}

func examine(ctx context.Context, dir string, timeout time.Duration) Report {
	x := &exam{Home: dir, client: ctl.New(dir), timeout: timeout}
	info, err := os.Stat(dir)
	if err == nil {
		_, err = os.Stat(filepath.Join(dir, config.ConfPath))
	}
	if errors.Is(err, fs.ErrPermission) {
		x.add("home", Error, fmt.Sprintf("This user has no access to %s, so it can't be checked.",
			dir), "Run doctor as root, or as the account that runs the node.")
		return x.done()
	}
	if info == nil || !info.IsDir() {
		x.add("home", Error, fmt.Sprintf("There is no home in %s.", dir),
			"Give its path with --home. If it is lost, bring it back with 'testudo restore BACKUP'. "+
				"Only for a new installation, run 'testudo init'.")
		return x.done()
	}
	x.load(ctx)
	skipped := x.runChecks(ctx)
	x.start(ctx)
	x.verdict(ctx)
	firstError := slices.IndexFunc(x.Findings, func(f Finding) bool { return f.Severity == Error })
	if firstError >= 0 && len(skipped) > 0 {
		names := strings.Join(skipped, ", ")
		x.Findings[firstError].Remedy += " Then run doctor again, which has skipped these checks: " + names + "."
	}
	return x.done()
}

// load finds the node's account, configuration and role, and whether the node runs.
func (x *exam) load(ctx context.Context) {
	var isKnown bool
	if x.uid, x.gid, isKnown = home.NodeIdentity(x.Home); !isKnown {
		x.uid = os.Geteuid()
		x.gid = os.Getegid()
	}
	asking, cancel := context.WithTimeout(ctx, x.timeout)
	x.Running = x.client.Running(asking) == nil
	cancel()

	as := ""
	if x.Running {
		as = home.StartedAs(x.Home)
	}
	x.cfg, x.problems = home.ReadConfig(x.Home, as)
	x.problems = append(lastgood.Check(x.cfg), x.problems...)
	x.cfg, x.problems = preflight.ReadAgain(ctx, x.cfg, x.problems)
	x.Node = x.cfg.Cluster.NodeName
	x.Role = string(x.cfg.Cluster.Role)
	x.eligible = ctl.IsEligible(x.cfg)
	if x.eligible {
		x.Role = ctl.RoleEligible // until the node reports its role
	}
}

// runChecks runs all checks. It returns the names of the checks that a broken configuration prevents.
func (x *exam) runChecks(ctx context.Context) (skipped []string) {
	for _, c := range checks {
		if ctx.Err() != nil {
			break
		}
		if c.needsConfig && config.HasErrors(x.problems) {
			skipped = append(skipped, c.name)
			continue
		}
		before := len(x.Findings)
		c.run(x, ctx)
		for i := before; i < len(x.Findings); i++ {
			x.Findings[i].Check = c.name
		}
	}
	return skipped
}

// done orders the findings, sets Worst and returns the report.
func (x *exam) done() Report {
	x.Findings = clusterFirst(x.Findings)
	x.Worst = Fine
	for _, f := range x.Findings {
		x.Worst = max(x.Worst, f.Severity)
	}
	return x.Report
}

// answers reports whether a node runs and answers requests.
func (x *exam) answers() bool { return x.Running && !x.stuck }

// isUnusable reports whether no node starts with the configuration on disk.
func (x *exam) isUnusable() bool { return config.HasErrors(x.problems) || x.cfg.Cluster.Disabled }

// isWorker reports whether the node is a worker. A master-eligible node counts as a worker
// only if it has reported that role.
func (x *exam) isWorker() bool { return x.Role == string(config.Worker) }

// configuration reports the errors and warnings from loading the configuration.
func (x *exam) configuration(context.Context) {
	before := len(x.Findings)
	hasOpenMetrics := false
	for _, p := range x.problems {
		if selfcheck.IsOpenMetrics(p) {
			hasOpenMetrics = true
			continue
		}
		x.addConfigProblem(p)
	}
	if x.cfg.Cluster.Disabled && !config.HasErrors(x.problems) {
		x.fail("Edit etc/ossec.conf; "+preflight.EnableHint(x.cfg)+".",
			"The cluster is disabled: no node runs with this configuration.").
			about(thisNode, selfcheck.SettingsInvalid.Name, "settings-held")
	}
	if len(x.Findings) == before {
		x.fine("The configuration is valid: %s %s of cluster %s.", ctl.ConfiguredRole(x.cfg), x.Node, x.cfg.Cluster.Name)
	}
	if hasOpenMetrics {
		x.fine("The metrics at %s have no password; a firewall should limit who reaches them.", x.cfg.Testudo.Metrics.Address)
	}
}

// addConfigProblem adds the finding for an error or a warning of the configuration.
func (x *exam) addConfigProblem(p config.Problem) {
	text := strings.TrimSuffix(p.String(), ".") + "."
	switch {
	case selfcheck.IsMissingKey(p) && !identity.Exists(x.Home):
		remedy := "If the node joined with a token, restore " + identity.Path + " from a backup. " +
			"Otherwise correct " + p.File + "; 'testudo node -t' checks it again."
		x.fail(remedy, "%s", text).
			quoting(p.Reason()).about(thisNode, selfcheck.SettingsInvalid.Name, "settings-held", selfcheck.StartBlocked.Name)
	case p.Severity == config.SeverityError:
		remedy := "Correct " + p.File
		if _, err := os.Stat(p.File); errors.Is(err, fs.ErrNotExist) {
			remedy = "Put " + p.File + " back, or run 'testudo restore BACKUP'. Only for a new installation, run 'testudo init'"
		}
		x.fail(remedy+"; 'testudo node -t' checks it again.", "%s", text).
			quoting(p.Reason()).about(thisNode, selfcheck.SettingsInvalid.Name, "settings-held")
	case p.Severity == config.SeverityWarning:
		warning := x.warn("Correct it; 'testudo node -t' checks it again.", "%s", text).quoting(p.Reason())
		if x.cfg.APIError != nil && strings.HasSuffix(p.File, config.APIConfPath) {
			warning.about(thisNode, "settings-held")
		}
	}
}

// minDistinct is the minimum number of distinct characters in a cluster key that looks
// random. A random key of 32 hexadecimal digits has fewer with a probability below one
// in a million.
const minDistinct = 7

// key checks the format and strength of the cluster key. It never prints the key.
func (x *exam) key(context.Context) {
	const remedy = "Generate one with 'openssl rand -hex 16' and set it as <key> on all nodes of the cluster."
	key := x.cfg.Cluster.Key.Reveal()
	if key == "" && x.isUnusable() {
		return // the configuration is broken, which another check reports
	}
	isMaster := x.cfg.Cluster.Role == config.Master && !x.cfg.Cluster.Disabled
	if key == "" && (isMaster || !x.cfg.NeedsKey()) {
		x.fine("The node has no shared key, and needs none.")
		return
	}
	if problem := badKey(key); problem != "" {
		x.fail(remedy, "The cluster's key cannot be used: %s.", problem)
		return
	}
	distinct := map[rune]bool{}
	for _, c := range key {
		distinct[c] = true
	}
	if len(distinct) < minDistinct {
		x.warn("Replace it with 'testudo ctl rotate key' on the master.",
			"The cluster's key has only %d different characters and is easily guessed.", len(distinct))
		return
	}
	x.fine("The cluster's key has the right form.")
}

func badKey(key string) string {
	if len(key) != 32 {
		return fmt.Sprintf("it has %d characters, not 32", len(key))
	}
	for _, c := range key {
		isLetter := c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z'
		isDigit := c >= '0' && c <= '9'
		if !isLetter && !isDigit && c != '_' {
			return "it has characters other than letters and digits"
		}
	}
	return ""
}

// process checks whether a node runs, answers, and matches the configuration on disk.
func (x *exam) process(ctx context.Context) {
	pid := x.pid()
	var cfg ctl.Config
	var err error
	if x.Running {
		asking, cancel := context.WithTimeout(ctx, x.timeout)
		cfg, err = x.client.Config(asking)
		cancel()
		x.stuck = errcode.Has(err, errcode.RequestTimeout) || errors.Is(err, ctl.ErrClosed)
		if x.eligible && err == nil {
			x.Role = cfg.Type
		}
	}
	switch {
	case errors.Is(err, ctl.ErrClosed):
		x.fail("Check logs/cluster.log for too many connections; "+
			"stop the programs that hold them, or raise local.connections in "+layout.Settings+".",
			"The node closes the connection without an answer: it is stopping, or has too many local connections.")
	case x.stuck && pid > 0 && isSuspended(pid):
		x.fail(fmt.Sprintf("Resume it with 'kill -CONT %d', and find out what suspended it.",
			pid), "The node, process %d, is suspended by a signal such as SIGSTOP.", pid)
	case x.stuck:
		x.fail("Check logs/cluster.log and the machine's load; restart the node if it doesn't recover.",
			"The node accepts connections, but has not answered in %s.", x.timeout)
	case x.Running && pid > 0:
		x.fine("The node is running as process %d.", pid)
	case x.Running:
		x.fine("The node is running.")
	case pid > 0:
		x.fail(fmt.Sprintf("See logs/cluster.log; if process %d doesn't recover, kill it and restart the node.", pid),
			"Process %d is running and has the node's pid file, but no process answers at queue/cluster/%s.", pid, home.Socket)
	case ctl.HasPIDFile(x.Home):
		x.warn("See logs/cluster.log, and start it again.", "No node is running in this home. It has crashed or was killed.")
	default:
		x.warn("Start it with 'testudo node' or the installation's control script.", "No node is running in this home.")
	}
	if x.answers() {
		x.compareRunning(cfg, err)
	}
}

// compareRunning compares the running node's answer about its configuration with the one on disk.
func (x *exam) compareRunning(cfg ctl.Config, err error) {
	switch {
	case err != nil:
		x.fail("See logs/cluster.log.", "The node answers with an error: %s.", err)
	case x.isUnusable(): // such a configuration may have only default names
		x.Node = cfg.Node
		x.Role = cfg.Type
	case cfg.Node != x.Node || cfg.Type != x.Role || cfg.Cluster != x.cfg.Cluster.Name:
		x.warn("Restart the node to apply the current etc/ossec.conf.",
			"The node is running as %s %s of cluster %s, but etc/ossec.conf says %s %s of cluster %s.",
			cfg.Type, cfg.Node, cfg.Cluster, x.Role, x.Node, x.cfg.Cluster.Name)
	}
}

// reason returns the text of err without the path of a *fs.PathError.
func reason(err error) string {
	if p, ok := errors.AsType[*fs.PathError](err); ok {
		return p.Err.Error()
	}
	return err.Error()
}
