package faults

import (
	"context"
	"errors"
	"fmt"
	"net"
	"regexp"
	"slices"
	"strconv"
	"sync"
	"syscall"
	"time"

	"testudo/internal/lab/agentmodel"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/simulate"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
)

const (
	truthAgentVersion = "v4.14.7"
	// agentSpeed is how much faster than a real agent a truthHost's clock runs.
	agentSpeed = 20
	// linesASecond is the rate of a host's log. One logLine stands for one second of it.
	linesASecond = 200
)

// truthHost is a simulated agent and its state in the model. Like a real agent, it sleeps between
// attempts, drops the lines that its queue can't hold meanwhile, and doesn't synchronise its
// inventory when it reconnects.
type truthHost struct {
	fakeagent.NopWatcher
	w        *truth
	id, name string
	isInShop bool
	isSetUp  bool // as "testudo agents setup" says

	retrySeconds, queueSize int // retry_interval and logcollector.queue_size

	config      fakeagent.Config
	agent       *agentmodel.Agent
	packages    *agentmodel.Table
	inventories []string // its packages over time, from the last that an answer has shown
	flips       int      // how often the result of its policy's check has changed

	// The fields below are guarded by truth.mu.
	stay        *hostStay           // the latest connection
	reaches     func(*machine) bool // nil unless a step steers it
	silentSince time.Time           // zero unless it reaches no node
	silences    int                 // how many silences have ended
	lastHeard   time.Time           // its latest keep-alive that a master could hear of
	absences    int                 // how often no master could hear of it for about silenceTime, although it lived

	installs map[findingChange]*hostStay // where it has reported each change of its packages

	lines   []*logLine
	unsent  []*logLine // the agent's queue; nil stands for a message that raises no alert
	dropped int
}

// hostStay is one connection of an agent.
type hostStay struct {
	at       *machine
	isOver   bool
	isListed bool // the list of agents has shown the agent at this node
	isKilled bool // the node was killed, so the lines in its socket may be lost
}

// logLine is a message that must raise one alert.
type logLine struct {
	text    string
	stay    *hostStay // nil until it is sent
	rule    int       // the oldest version of the rule that it may meet
	isFound bool      // a search has found it
	foundIn int       // the number of the step in which it was first found
	isLost  bool      // its alert went with a disk

	isMisdated bool // its alert may have the time of a wrong clock
	isTooOld   bool // days have passed before its delivery, so notifications.max_age may skip it
	mayRepeat  bool // its node may have forgotten that it has delivered the alert
}

// newTruthHost starts the nth agent, which lists all nodes and begins with the nth.
func newTruthHost(w *truth, nth int) *truthHost {
	h := &truthHost{w: w, isInShop: nth%2 == 0, isSetUp: nth != 1, retrySeconds: 10, queueSize: 1024, stay: &hostStay{isOver: true}}
	if h.isSetUp {
		h.followSetup()
	}
	o := simulate.EnrolOptions{Servers: []string{w.master().EnrolAddress()}, Count: 1, Tries: 3}
	if h.isInShop {
		o.Groups = []string{shopGroup}
	}
	enrolment, err := simulate.NewEnrolment(o)
	check.Must(w.t, err)
	enrolment.Run(w.t.Context())
	check.Must(w.t, enrolment.CheckHomes(w.t.Context(), localcluster.Homes(w.fleet.Nodes()), e2e.Patience))
	c := fakeagent.Config{
		Key: enrolment.Keys()[0], Version: truthAgentVersion, Watcher: h, Dialer: &net.Dialer{Control: h.checkRoute},
		NotifyTime: 20 * time.Second / agentSpeed, RetryInterval: time.Duration(h.retrySeconds) * time.Second / agentSpeed, LeaveTime: e2e.Patience,
	}
	for _, m := range slices.Concat(w.machines[nth:], w.machines[:nth]) {
		c.Servers = append(c.Servers, fakeagent.Server{Address: m.AgentAddress()})
	}
	h.config, h.id, h.name = c, c.Key.Text, c.Key.Name
	tables := agentmodel.Inventory(uint32(nth), 10)
	h.packages = tableOf(tables, "packages")
	h.installs = map[findingChange]*hostStay{}
	h.agent, err = agentmodel.NewAgent(c, []*agentmodel.Table{tableOf(tables, "osinfo"), h.packages})
	check.Must(w.t, err)
	h.agent.Offer = h.offer
	h.agent.Synchronise() // the next one would be due in an hour
	h.noteInventory()

	var running sync.WaitGroup
	running.Go(func() { h.agent.Run(w.t.Context()) })
	running.Go(func() { h.writeDuringSteps(w.t.Context()) })
	w.t.Cleanup(running.Wait)
	return h
}

// followSetup takes the settings that "testudo agents setup" gives.
func (h *truthHost) followSetup() {
	commands := e2e.RunInProcess("agents", "setup", "--home", h.w.master().Home)
	for pattern, setting := range map[string]*int{`<retry_interval>(\d+)`: &h.retrySeconds, `logcollector.queue_size=(\d+)`: &h.queueSize} {
		if found := regexp.MustCompile(pattern).FindStringSubmatch(commands); found != nil {
			*setting, _ = strconv.Atoi(found[1])
		}
	}
}

func (h *truthHost) writeDuringSteps(ctx context.Context) {
	for ctx.Err() == nil {
		pause := 100 * time.Millisecond
		h.w.record(func() {
			if !h.w.isInStep.Load() || h.stay.isOver {
				return
			}
			h.writeLine()
			if h.stay.at.isHung { // the node's deadline for its disk doesn't run faster
				pause = time.Second
			}
		})
		lifecycle.Sleep(ctx, pause)
	}
}

// writeLine adds a line to the host's log. The caller holds truth.mu.
func (h *truthHost) writeLine() {
	switch {
	case !h.silentSince.IsZero():
	case h.stay.isOver && len(h.unsent) >= h.queueSize/linesASecond:
		h.dropped += linesASecond
	default:
		text := fmt.Sprintf("sold %s-%d", h.id, len(h.lines))
		h.queue([]byte("1:/var/log/till:"+text), &logLine{text: text})
	}
}

// queue hands a message to the agent. The caller holds truth.mu.
func (h *truthHost) queue(message []byte, line *logLine) {
	if !h.agent.Line.Offer(message) {
		h.w.t.Errorf("the buffer of agent %s is full", h.id)
		return
	}
	h.unsent = append(h.unsent, line)
	if line != nil {
		h.lines = append(h.lines, line)
	}
}

// offer queues a message that raises no alert.
func (h *truthHost) offer(message []byte) bool {
	h.w.record(func() { h.queue(message, nil) })
	return true
}

var packageName = regexp.MustCompile(`"name":"(\w+)"`)

func packageIn(message []byte) string { return string(packageName.FindSubmatch(message)[1]) }

// noteInventory adds the present packages to h.inventories.
func (h *truthHost) noteInventory() {
	names := make([]string, h.packages.Len())
	for i := range names {
		names[i] = packageIn(h.packages.State(i).Text)
	}
	slices.Sort(names)
	h.inventories = append(h.inventories, fmt.Sprint(names))
}

// install replaces one package by another.
func (h *truthHost) install() {
	h.agent.Change(func() {
		h.reportPackage(h.packages.Delete(0).Append(nil), "Solved")
		h.reportPackage(h.packages.Add().Append(nil), "Active")
	})
}

// reportPackage sends a change that gives a package's finding the status.
func (h *truthHost) reportPackage(message []byte, status string) {
	h.w.record(func() { h.installs[findingChange{packageIn(message), status}] = h.stay })
	h.offer(message)
	h.noteInventory()
}

// flipCheck changes the result of a policy's check.
func (h *truthHost) flipCheck() {
	h.flips++
	message := fmt.Appendf(nil, `p:sca:{"type":"check","id":%d,"policy":"Tills","policy_id":"tills","check":{"id":1,"title":"The till is locked","result":%q}}`,
		h.flips, []string{"passed", "failed"}[h.flips%2])
	h.w.record(func() { h.queue(message, &logLine{text: fmt.Sprintf("scan %s-%d", h.id, h.flips)}) })
}

// dialerFrom returns a dialer for a machine with another address.
func dialerFrom(address string) *net.Dialer {
	return &net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(address)}}
}

var errNoRoute = errors.New("the test has cut this route")

func (h *truthHost) checkRoute(_, address string, _ syscall.RawConn) (err error) {
	h.w.record(func() {
		if !h.silentSince.IsZero() || h.reaches != nil && !h.reaches(h.machineAt(address)) {
			err = errNoRoute
		}
	})
	return err
}

func (h *truthHost) machineAt(address string) *machine {
	return h.w.selectMachines(func(m *machine) bool { return m.AgentAddress() == address })[0]
}

func (h *truthHost) Connected(server fakeagent.Server, _ time.Duration) {
	h.w.record(func() {
		m := h.machineAt(server.Address)
		h.stay = &hostStay{at: m, isKilled: m.isKilled}
		h.writeLine()
	})
}

func (h *truthHost) Disconnected(error) { h.w.record(func() { h.stay.isOver = true }) }

// Refused writes the lines of the sleep that follows. So their number doesn't depend on this machine's speed.
func (h *truthHost) Refused(server fakeagent.Server, err error) {
	h.w.record(func() {
		if h.reaches != nil || errors.Is(err, errNoRoute) {
			return
		}
		if errors.Is(err, syscall.ECONNREFUSED) {
			h.machineAt(server.Address).refusals++
		}
		for range h.retrySeconds {
			h.writeLine()
		}
	})
}

func (h *truthHost) Sent(count int) {
	h.w.record(func() {
		for _, line := range h.unsent[:count] {
			if line != nil {
				line.stay, line.rule = h.stay, h.stay.at.rule
			}
		}
		h.unsent = h.unsent[count:]
	})
}

func (h *truthHost) Acknowledged(time.Duration) {
	h.w.record(func() {
		if h.w.isUnheard(h.stay.at) {
			return
		}
		if h.isAbsent() {
			h.absences++
		}
		h.lastHeard = time.Now()
	})
}

// isOverdue reports whether the agent has been silent for long enough to count as disconnected.
func (h *truthHost) isOverdue() bool {
	return !h.silentSince.IsZero() && time.Since(h.silentSince) >= silenceTime
}

// isAbsent reports whether a master may take the living agent for disconnected. The margin
// is for the delay of reports. The caller holds truth.mu.
func (h *truthHost) isAbsent() bool {
	return !h.lastHeard.IsZero() && h.silentSince.IsZero() && time.Since(h.lastHeard) > silenceTime/2
}
