package simulate

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/agents/link/envelope"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/eventmix"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/lab/poll"
)

// FleetOptions configures a Fleet.
type FleetOptions struct {
	Keys    []agent.Key        // one key per simulated agent
	Servers []fakeagent.Server // node addresses; the agents are spread over them round-robin
	Cipher  envelope.Cipher

	ReusesKeys bool // earlier runs may have used the keys; see fakeagent.Config.ReusesKey

	Rate     float64       // events per second, for all agents together
	Ramp     float64       // agents that connect per second at the start; 0 for all at once
	Duration time.Duration // how long to send; 0 means until Run's context ends

	Keepalive     time.Duration // keep-alive interval of each agent; 0 for 10 s
	Retries       int           // failed attempts before an agent tries the next server; 0 for 5
	RetryInterval time.Duration // pause between two attempts; 0 for 10 s

	// Homes lists the installation directories of the nodes. Their event archives are
	// searched to check that the sent events arrived. If it is empty, nothing is
	// checked.
	//
	// If Alerts is set, every event is a login that raises an alert, and the alert
	// files are searched instead. Patience is how long to wait for the last event to
	// appear; 0 means 30 s.
	Homes    []string
	Alerts   bool
	Patience time.Duration

	// Risk is for tests that kill nodes, since a killed node loses the events that it has
	// read but not yet written. A missing event isn't counted as lost if it was sent at
	// most Risk before its connection broke. A node that is short of CPU time needs a
	// larger value. 0 means 1 s.
	Risk time.Duration

	// Killed, if not nil, reports whether a server has been killed since the given time.
	// Risk then applies only to connections that broke because of a kill.
	Killed func(server fakeagent.Server, since time.Time) bool

	// Status, if not nil, is called once a second with the progress.
	Status func(FleetStatus)
}

// Upper limits for the values in FleetOptions.
const (
	maxFleet     = 100_000
	maxEventRate = 1_000_000
)

func (o FleetOptions) withDefaults() (FleetOptions, error) {
	if err := checkLimits([]limit{
		{len(o.Servers) < 1 || len(o.Servers) > maxServers, fmt.Sprintf("1 to %d servers", maxServers)},
		{len(o.Keys) < 1 || len(o.Keys) > maxFleet, fmt.Sprintf("keys for 1 to %d agents", maxFleet)},
		{!(o.Rate >= 0 && o.Rate <= maxEventRate), fmt.Sprintf("a rate of 0 to %d events a second", maxEventRate)},
		{!(o.Ramp >= 0), "no negative ramp"},
		{min(o.Duration, o.Keepalive, o.RetryInterval, o.Patience, o.Risk) < 0 || o.Retries < 0, "no negative times and counts"},
	}); err != nil {
		return o, err
	}
	o.Patience = cmp.Or(o.Patience, 30*time.Second)
	o.Risk = cmp.Or(o.Risk, time.Second)
	if o.Killed == nil {
		o.Killed = func(fakeagent.Server, time.Time) bool { return true }
	}
	if o.Status == nil {
		o.Status = func(FleetStatus) {}
	}
	return o, nil
}

// Fleet is a set of simulated agents that connect to real nodes and send numbered
// events.
type Fleet struct {
	o       FleetOptions
	mark    string // random run id in the host name of each event
	began   time.Time
	members []*fleetMember
	started atomic.Int64 // number of agents that have been started
	tally   fleetTally
	arrived *arrivals // nil if FleetOptions.Homes is empty
}

// NewFleet prepares a run. It returns ErrOptions for invalid options, and another error
// if a node's archive or alert file can't be opened.
func NewFleet(o FleetOptions) (*Fleet, error) {
	o, err := o.withDefaults()
	if err != nil {
		return nil, err
	}
	f := &Fleet{o: o, mark: randomHex(8), began: time.Now()}
	f.tally.refusals = map[string]int{}
	for i, key := range o.Keys {
		m := &fleetMember{f: f, number: i}
		// Each agent knows all servers, but the list is rotated to spread the load.
		at := i % len(o.Servers)
		m.Agent, err = fakeagent.New(fakeagent.Config{
			Key: key, Servers: append(o.Servers[at:len(o.Servers):len(o.Servers)], o.Servers[:at]...), Cipher: o.Cipher,
			NotifyTime: o.Keepalive, Retries: o.Retries, RetryInterval: o.RetryInterval, Dialer: dialer(i, o.Servers), Watcher: m,
			ReusesKey: o.ReusesKeys,
		})
		if err != nil {
			return nil, fmt.Errorf("%w: agent %d: %w", ErrOptions, i+1, err)
		}
		f.members = append(f.members, m)
	}
	if len(o.Homes) > 0 {
		path := layout.ArchivesJSON
		if o.Alerts {
			path = layout.AlertsJSON
		}
		f.arrived, err = newArrivals(o.Homes, path, f.mark, len(o.Keys), f.began)
	}
	return f, err
}

// portsEach is the number of connections per source address. Linux has about 28,000
// ephemeral ports per address.
const portsEach = 20_000

// dialer returns the dialer for agent i, or nil for the default. If all servers use TCP
// on IPv4 loopback, each block of portsEach agents gets its own source address, so that
// the ephemeral ports don't run out.
func dialer(i int, servers []fakeagent.Server) *net.Dialer {
	for _, s := range servers {
		host, _, _ := net.SplitHostPort(s.Address)
		if ip := net.ParseIP(host).To4(); ip == nil || !ip.IsLoopback() || s.UDP {
			return nil
		}
	}
	if i < portsEach {
		return nil
	}
	return &net.Dialer{Timeout: 10 * time.Second, LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 1, byte(i/portsEach))}}
}

// Run connects the agents and sends events until the duration is over or ctx ends. The
// agents then flush their buffers and disconnect, and Run waits for the last events to
// appear in the nodes' files.
func (f *Fleet) Run(ctx context.Context) {
	f.began = time.Now()
	sending := ctx
	if f.o.Duration > 0 {
		limited, cancel := context.WithTimeout(ctx, f.o.Duration)
		defer cancel()
		sending = limited
	}
	watchers := []func(context.Context){func(ctx context.Context) {
		poll.Every(ctx, time.Second, func() { f.o.Status(f.status()) })
	}}
	if f.arrived != nil {
		watchers = append(watchers, f.arrived.follow)
	}
	stop := poll.Start(ctx, watchers...)
	defer stop()
	var agents sync.WaitGroup
	online, leave := context.WithCancel(context.WithoutCancel(ctx))
	defer leave()
	agents.Go(func() { f.connect(sending, online, &agents) })
	f.send(sending)
	f.awaitAnswers(ctx)
	leave()
	agents.Wait()
	f.tally.ended(time.Since(f.began))
	if f.arrived != nil {
		patience, cancel := context.WithTimeout(context.WithoutCancel(ctx), f.o.Patience)
		defer cancel()
		_ = f.AwaitSent(patience) // Report counts the missing and doubled events
	}
}

// connect starts the agents at the rate FleetOptions.Ramp, until the context "starting"
// ends. Each agent runs until the context "online" ends.
func (f *Fleet) connect(starting, online context.Context, agents *sync.WaitGroup) {
	for i, m := range f.members {
		if f.o.Ramp > 0 && poll.Sleep(starting, time.Until(dueAt(f.began, i, f.o.Ramp))) != nil {
			return
		}
		agents.Go(func() { m.Run(online) })
		f.started.Add(1)
	}
}

// answerTime bounds the wait of awaitAnswers.
const answerTime = 10 * time.Second

// awaitAnswers waits for the outcome of the agents' first attempts to connect. Otherwise a short run
// would report that they can't connect to a node that is only busy.
func (f *Fleet) awaitAnswers(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, answerTime)
	defer cancel()
	_ = poll.UntilTrue(ctx, countEvery, func() bool { // Report counts the agents without a connection
		return f.tally.connections.Load()+int64(f.status().Failed) >= f.started.Load()
	})
}

// send generates events at the configured rate and hands them to the agents
// round-robin, until ctx ends.
func (f *Fleet) send(ctx context.Context) {
	mix := "sshd:28,sudo:11,noise:20"
	if f.o.Alerts {
		mix = "login:1"
	}
	events, err := eventmix.New(mix, 1)
	if err != nil {
		panic(err) // can't happen: both mixes are valid
	}
	made, at := 0.0, 0
	poll.Every(ctx, paceEvery, func() {
		due := time.Since(f.began).Seconds() * f.o.Rate
		made = max(made, due-f.o.Rate*maxBurst.Seconds()) // skip events that are more than maxBurst overdue
		for started := int(f.started.Load()); made < due && started > 0; made++ {
			f.members[at%started].send(events)
			at++
		}
	})
}

// countEvery is the interval between checks for missing events at the end of a run.
const countEvery = 50 * time.Millisecond
