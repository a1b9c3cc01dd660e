package faults

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"testudo/internal/cli"
	"testudo/internal/installation/config"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
)

// truthStep is something that an operator or a machine does. Its name is its kind, and the
// number of a node or a host.
type truthStep struct {
	name       string
	isPossible bool
	take       func()
}

// steps lists all steps. Whether one is possible follows from the earlier steps alone, so a
// seed always gives the same sequence.
func (w *truth) steps() []truthStep {
	steps := []truthStep{{"change-rule", w.hasMaster(), w.changeRule}, {"refuse-alerts", w.hasMaster(), w.refuseAlerts}}
	steps = append(steps, w.retentionSteps()...)
	steps = append(steps, w.editSteps()...)
	steps = append(steps, w.timeSteps()...)
	steps = append(steps, truthStep{"scale-out", w.bucket != nil && w.isCalm(), w.scaleOut})
	for i, m := range w.machines {
		for _, s := range slices.Concat(w.machineSteps(m), w.restoreSteps(m), w.bucketSteps(m), w.clockSteps(m), w.churnSteps(m), w.hostSteps(w.hosts[i])) {
			s.name += fmt.Sprint(" ", i+1)
			steps = append(steps, s)
		}
	}
	return steps
}

func (w *truth) machineSteps(m *machine) []truthStep {
	exists := func(has func(*machine) bool) bool { return slices.ContainsFunc(w.machines, has) }
	var (
		isFixedMaster = !w.isElected && m == w.machines[0]
		isSpare       = exists(func(o *machine) bool { return o != m && o.takesAgents() })
		// Two members don't elect by themselves, so neither may fail.
		isNeeded = m.Eligible && exists(func(o *machine) bool { return o.Eligible && (o.isForgotten || o.isDiskLost || o.isUnreachable) })
		mayFail  = m.isPresent() && isSpare && !isNeeded
		// The cluster has a master without this node.
		mayLeave = isSpare && !m.isForgotten && !m.isCutOff && !m.isUnreachable && w.hasMaster() && !isFixedMaster && (!m.Eligible || len(w.presentVoters(m)) == 2)
		isWhole  = !exists(func(o *machine) bool { return !o.isPresent() || o.isUnreachable })
		mayPart  = w.isProxied && mayFail && !exists(func(o *machine) bool { return o.isCutOff || o.isUnreachable })
		mayDrain = w.reachesMaster(m) && exists(func(o *machine) bool { return o != m && o.takesAgents() && o.isPresent() })
	)
	return []truthStep{
		{"kill", mayFail, func() { w.kill(m) }},
		{"stop", mayFail, func() { w.stop(m) }},
		{"start", m.isDown && !m.isDiskLost && !m.isForgotten, func() { w.start(m) }},
		{"restart", w.reachesMaster(m) && (!m.Eligible || len(w.presentVoters(m)) == 2), func() { w.restart(m) }},
		{"transfer", m.Eligible && !m.isUnreachable && w.reachesMaster(m), func() { w.transfer(m) }},
		{"drain", mayDrain && !m.isDrained, func() { w.drain(m) }},
		{"undrain", w.reachesMaster(m) && m.isDrained, func() { w.undrain(m) }},
		{"forget", mayLeave, func() { w.forget(m) }},
		{"join", w.hasMaster() && (m.isForgotten || m.isDiskLost), func() { w.join(m) }},
		{"back-up", w.reachesMaster(m), func() { w.backUp(m) }},
		{"lose-disk", !m.isDiskLost && (mayLeave || isFixedMaster && mayFail && m.backup != nil), func() { w.loseDisk(m) }},
		{"restore", m.backup != nil && m.isDown && (isFixedMaster || mayLeave), func() { w.restore(m) }},
		{"cut-power", m.disk != nil && mayFail && w.reachesMaster(m), func() { w.cutPower(m) }},
		{"hang-disk", m.disk != nil && w.isCalm(), func() { w.hangDisk(m) }},
		{"partition", mayPart, func() { w.partition(m, true) }},
		{"block-outbound", mayPart && m.Eligible, func() { w.partition(m, false) }},
		{"block-inbound", mayPart && m.Eligible && isWhole, func() { w.blockInbound(m) }},
		{"reconnect", m.isCutOff || m.isUnreachable, func() { w.reconnect(m) }},
		{"stale-names", w.isProxied && m.Eligible && isWhole && !w.machines[3].isDrained, func() { w.staleNames(m) }},
		{"change-address", !w.isProxied && m.Eligible && mayFail && mayLeave, func() { w.changeAddress(m) }},
	}
}

func (w *truth) hostSteps(h *truthHost) []truthStep {
	lives := h.silentSince.IsZero()
	return []truthStep{
		{"move", lives && len(w.selectMachines((*machine).takesAgents)) > 1, func() { w.move(h) }},
		{"install", lives, h.install},
		{"flip-check", lives, h.flipCheck},
		{"clone", lives && w.isCalm(), func() { w.clone(h) }},
		{"silence", lives, func() { w.silence(h) }},
		{"wake", !lives && w.hasMaster(), func() { w.wake(h) }},
	}
}

// command runs a command in a node's home, and returns its output and exit code.
func (m *machine) command(args ...string) (output string, code int) {
	if m.zone != "" || m.clock != nil && m.clock.Offset() != 0 {
		return m.commandInItsTime(args)
	}
	var out strings.Builder
	code = cli.Main(slices.Concat([]string{"testudo"}, args, []string{"--home", m.Home}), cli.Streams{Out: &out, Err: &out})
	return out.String(), code
}

// commandInItsTime runs a command as a process, which has the node's clock and zone.
func (m *machine) commandInItsTime(args []string) (output string, code int) {
	output, err := m.Run(context.Background(), "", args...)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return cmp.Or(output, err.Error()), exit.ExitCode()
	}
	if err != nil {
		return err.Error(), -1
	}
	return output, 0
}

// operate repeats a command at the master until it succeeds, as an operator does if the master has just changed.
func (w *truth) operate(args ...string) {
	check.Within(w.t, settleTime, func() string {
		if output, code := w.master().command(args...); code != 0 {
			return fmt.Sprintf("%q has exit code %d: %s", args, code, output)
		}
		return ""
	})
}

func (w *truth) kill(m *machine) {
	w.record(func() {
		m.isDown, m.isKilled = true, true
		for _, h := range w.hosts {
			h.stay.isKilled = h.stay.isKilled || h.stay.at == m
		}
		w.allowRepeats(m)
	})
	check.Must(w.t, m.Kill())
}

func (w *truth) stop(m *machine) {
	m.isDown = true
	check.Must(w.t, m.Stop(e2e.Within(w.t, e2e.Patience)))
}

// start starts a node. Its first agent comes back at once, without asking whether it is ready.
func (w *truth) start(m *machine) {
	w.startAlone(m)
	if h := w.hosts[slices.Index(w.machines, m)]; h.silentSince.IsZero() && m.takesAgents() {
		w.steer(h, func(other *machine) bool { return other == m })
	}
}

func (w *truth) startAlone(m *machine) {
	w.record(func() {
		if w.hasMaster() {
			m.rule = w.rule
		}
		m.isDown, m.isKilled = false, false
	})
	check.Must(w.t, m.Start())
}

func (w *truth) restart(m *machine) {
	w.record(func() { m.refusals = 0 })
	w.operate("ctl", "restart", m.Name)
	w.record(func() {
		if m.refusals > 0 && !m.isDrained {
			w.t.Errorf("%s has refused %d attempts of agents during its restart", m.Name, m.refusals)
		}
	})
}

func (w *truth) transfer(m *machine) {
	if w.master() != m {
		w.operate("ctl", "masters", "transfer", m.Name)
	}
}

func (w *truth) drain(m *machine) {
	w.operate("ctl", "drain", m.Name)
	m.isDrained = true
}

// undrain doesn't wait for the node's agents. The master brings them back during the next steps.
func (w *truth) undrain(m *machine) {
	check.Within(w.t, settleTime, func() string {
		output, _ := w.master().command("ctl", "undrain", m.Name, "--timeout", "1s")
		if _, err := m.Get(w.t.Context(), "/readyz"); err != nil {
			return fmt.Sprint(err, " after: ", output)
		}
		return ""
	})
	m.isDrained = false
}

func (w *truth) forget(m *machine) {
	if w.master() == m {
		w.transfer(w.presentVoters(m)[0])
	}
	w.operate("ctl", "forget", m.Name)
	m.isForgotten = true
	w.outdateBackups(m)
}

// outdateBackups drops the backups that would bring back an earlier identity of m.
func (w *truth) outdateBackups(m *machine) {
	m.backup = nil
	if !w.isElected {
		w.machines[0].backup = nil
	}
}

func (w *truth) join(m *machine) {
	if !m.isForgotten {
		w.forget(m)
	}
	if !m.isDown {
		w.stop(m)
	}
	check.Must(w.t, m.Join(w.t.Context(), w.master().Node))
	m.isForgotten, m.isDiskLost = false, false
	w.outdateBackups(m)
	w.trust(m)
	w.giveKeys(m)
	w.start(m)
}

// linesAt returns the lines that agents and the shipper have sent to m. The caller holds truth.mu.
func (w *truth) linesAt(m *machine) []*logLine {
	lines := slices.Clone(w.shipper.lines)
	for _, h := range w.hosts {
		lines = append(lines, h.lines...)
	}
	return slices.DeleteFunc(lines, func(line *logLine) bool { return line.stay == nil || line.stay.at != m })
}

// allowRepeats lets m deliver its alerts so far again. The caller holds truth.mu.
func (w *truth) allowRepeats(m *machine) {
	for _, line := range w.linesAt(m) {
		line.mayRepeat = true
	}
}

func (w *truth) backUp(m *machine) {
	m.backup = &machineBackup{path: filepath.Join(w.t.TempDir(), "backup.tar.gz"), rule: w.rule}
	w.record(func() {
		m.backup.lines = slices.DeleteFunc(w.linesAt(m), func(l *logLine) bool { return !l.isFound || l.isLost })
	})
	e2e.MustRun(w.t, m.Node, "backup", m.backup.path)
}

func (w *truth) loseDisk(m *machine) {
	if !m.isDown {
		w.kill(m)
	}
	entries, err := os.ReadDir(m.Home) // the home may be a mount point
	check.Must(w.t, err)
	for _, entry := range entries {
		check.Must(w.t, os.RemoveAll(filepath.Join(m.Home, entry.Name())))
	}
	m.isDiskLost, m.isDrained, w.hasLost = true, false, true
	w.record(func() {
		for _, line := range w.linesAt(m) {
			line.isLost = true
		}
	})
}

func (w *truth) restore(m *machine) {
	e2e.MustRun(w.t, m.Node, "restore", m.backup.path, "--yes")
	m.isDiskLost = false
	w.record(func() {
		for _, line := range m.backup.lines {
			line.isLost = false
		}
		w.allowRepeats(m)
		if !w.isElected && m == w.machines[0] { // the whole cluster goes back
			w.rule = m.backup.rule
			for _, other := range w.machines {
				other.rule = min(other.rule, w.rule)
			}
		}
	})
	w.start(m)
}

// partition ends a node's connections to the others, and may end theirs to it. Agents and users still reach it.
func (w *truth) partition(m *machine, isBothWays bool) {
	w.record(func() { m.isCutOff = true })
	for _, other := range w.machines {
		other.address.block(func(c net.Conn) bool { return isBothWays && other == m || comesFrom(c, m.PID()) })
	}
}

// blockInbound closes the cluster port of a node whose own connections work.
func (w *truth) blockInbound(m *machine) {
	m.isUnreachable = true
	m.address.block(func(net.Conn) bool { return true })
}

func (w *truth) reconnect(m *machine) {
	for _, other := range w.machines {
		other.address.block(nil)
	}
	w.record(func() { m.isCutOff, m.isUnreachable = false, false })
}

// staleNames kills all master-eligible nodes. The two besides m return, and for a while the
// name of each leads to the other.
func (w *truth) staleNames(m *machine) {
	pair := w.presentVoters(m)
	for _, voter := range w.presentVoters(nil) {
		w.kill(voter)
	}
	for i, voter := range pair {
		voter.address.leadTo(pair[1-i].ElectionAddress())
	}
	for _, voter := range pair {
		w.startAlone(voter)
	}
	e2e.Pause(w.t, 3*time.Second)
	for _, voter := range pair {
		voter.address.leadTo(voter.ElectionAddress())
	}
}

func (w *truth) changeAddress(m *machine) {
	w.stop(m)
	old := regexp.MustCompile(`<bind_addr>[^<]*`).FindString(e2e.ReadFile(m.Node, config.ConfPath))
	check.Must(w.t, e2e.EditConf(m.Node, old, fmt.Sprint("<bind_addr>127.0.1.", len(w.story))))
	w.start(m)
}

// changeRule saves a new version of the rule, and waits until the nodes that are present use it.
// A busy machine can cause a failover meanwhile. The former master then undoes the edit, so its
// alerts prove nothing, and the step begins again.
func (w *truth) changeRule() {
	present := w.selectMachines((*machine).isPresent)
	var edited *machine
	for master := w.master(); master != edited; master = w.master() {
		edited = master
		w.spreadNewRule(present)
	}
	for _, m := range present {
		w.record(func() { m.rule = w.rule })
	}
}

func (w *truth) spreadNewRule(machines []*machine) {
	w.ruleEdits++
	w.rule = w.ruleEdits
	for _, m := range machines {
		check.Within(w.t, settleTime, func() string {
			if master := w.master(); e2e.ReadFile(master.Node, saleRulePath) != saleRule(w.rule) {
				e2e.Put(w.t, master.Node, saleRulePath, saleRule(w.rule))
			}
			e2e.SendEvent(w.t, m.Node, "1:probe:sold nothing")
			if !strings.Contains(e2e.ReadFile(m.Node, "logs/alerts/alerts.json"), fmt.Sprintf("Sale %d.", w.rule)) {
				return m.Name + " doesn't use the new rule"
			}
			return ""
		})
	}
}

func (w *truth) move(h *truthHost) {
	var from *machine
	w.record(func() { from = h.stay.at })
	w.steer(h, func(m *machine) bool { return m != from })
}

// steer lets an agent reach only some nodes, until it is connected to one of them.
func (w *truth) steer(h *truthHost, reaches func(*machine) bool) {
	w.record(func() { h.reaches = reaches })
	check.Within(w.t, settleTime, func() (wrong string) {
		w.record(func() {
			if !h.stay.isOver && !reaches(h.stay.at) {
				h.agent.Line.Reconnect()
			}
			if h.stay.isOver || !reaches(h.stay.at) {
				wrong = "agent " + h.id + " doesn't reach its next node"
			}
		})
		return wrong
	})
	w.record(func() { h.reaches = nil })
}

// silence cuts an agent off. It doesn't wait for the alert, so the next steps can get in its way.
func (w *truth) silence(h *truthHost) {
	w.record(func() {
		if h.isAbsent() {
			h.absences++
		}
		h.silentSince = time.Now()
	})
	h.agent.Line.Reconnect()
}

// wake ends a silence, once its alert was due.
func (w *truth) wake(h *truthHost) {
	w.isInStep.Store(false)
	e2e.Pause(w.t, time.Until(h.silentSince.Add(silenceTime)))
	w.settle()
	w.record(func() {
		h.silences++
		h.silentSince, h.lastHeard = time.Time{}, time.Time{}
	})
}

// acceptGaps accepts the outages, and the loss of the alerts on lost disks.
func (w *truth) acceptGaps() {
	if w.hasLost || w.outages+w.pauses > 0 {
		w.operate("alerts", "gaps", "accept", "--all")
	}
}
