package simulate

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/agents/agentline"
	"testudo/internal/agents/envelope"
	"testudo/internal/installation/agent"
	"testudo/internal/lab/eventmix"
	"testudo/internal/lab/poll"
)

// FleetOptions says how simulated agents connect to real nodes and send events.
type FleetOptions struct {
	Keys    []agent.Key        // one for each agent
	Servers []agentline.Server // the agents begin at them in turn
	Cipher  envelope.Cipher

	Rate     float64       // events a second of all agents together
	Ramp     float64       // agents a second that connect at first; 0 for all at once
	Duration time.Duration // from the start; 0 until ctx of Run ends

	Keepalive     time.Duration // between two keep-alives of an agent; 0 for 10 s
	Retries       int           // failed attempts until an agent tries the next server; 0 for 5
	RetryInterval time.Duration // between two attempts; 0 for 10 s

	// Homes are those of the nodes, if the events are to be looked for in their
	// archives. With Alerts all events are logins, each of which raises an alert, and
	// they are looked for among the alerts. Patience bounds the wait for the last one;
	// 0 for 30 s.
	Homes    []string
	Alerts   bool
	Patience time.Duration

	// Risk is how long before the end of a connection events may be lost, since the node
	// was killed. A node that is short of CPU time may be so far behind. 0 for 1 s.
	Risk time.Duration

	// Status is told each second how it goes; it may be nil.
	Status func(FleetStatus)
}

// Bounds of FleetOptions.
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
	if o.Status == nil {
		o.Status = func(FleetStatus) {}
	}
	return o, nil
}

// Fleet is a number of agents that connect to real nodes and send numbered events.
type Fleet struct {
	o       FleetOptions
	mark    string // in the host names of the events
	began   time.Time
	members []*fleetMember
	started atomic.Int64 // members that were told to connect
	tally   fleetTally
	arrived *arrivals // nil without homes
}

// NewFleet prepares a run. The error is ErrOptions, or says why archives can't be read.
func NewFleet(o FleetOptions) (*Fleet, error) {
	o, err := o.withDefaults()
	if err != nil {
		return nil, err
	}
	f := &Fleet{o: o, mark: randomHex(8), began: time.Now()}
	f.tally.refusals = map[string]int{}
	for i, key := range o.Keys {
		m := &fleetMember{f: f, number: i}
		// Each agent knows all servers and begins at another one.
		at := i % len(o.Servers)
		m.Agent, err = agentline.New(agentline.Config{
			Key: key, Servers: append(o.Servers[at:len(o.Servers):len(o.Servers)], o.Servers[:at]...), Cipher: o.Cipher,
			NotifyTime: o.Keepalive, Retries: o.Retries, RetryInterval: o.RetryInterval, Dialer: dialer(i, o.Servers), Watcher: m,
		})
		if err != nil {
			return nil, fmt.Errorf("%w: agent %d: %w", ErrOptions, i+1, err)
		}
		f.members = append(f.members, m)
	}
	if len(o.Homes) > 0 {
		path := archivePath
		if o.Alerts {
			path = AlertPath
		}
		f.arrived, err = newArrivals(o.Homes, path, f.mark, len(o.Keys), f.began)
	}
	return f, err
}

// portsEach is how many connections are made from one address: a system has about
// 28,000 ports for them.
const portsEach = 20_000

// dialer lets agent i connect from one of several addresses of this machine, if all
// servers are on it; nil if it doesn't matter.
func dialer(i int, servers []agentline.Server) *net.Dialer {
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

// Run connects the agents and has them send events, for the duration or until ctx
// ends. Then the agents send what they still have and leave, and the last events are
// looked for.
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
	leave()
	agents.Wait()
	f.tally.ended(time.Since(f.began))
	if f.arrived != nil {
		patience, cancel := context.WithTimeout(context.WithoutCancel(ctx), f.o.Patience)
		defer cancel()
		_ = poll.UntilTrue(patience, countEvery, func() bool { return f.missing().lost == 0 }) // Report counts the rest
	}
}

// connect starts the agents, so many a second until starting ends. They stay until
// online ends.
func (f *Fleet) connect(starting, online context.Context, agents *sync.WaitGroup) {
	for i, m := range f.members {
		if f.o.Ramp > 0 && poll.Sleep(starting, time.Until(dueAt(f.began, i, f.o.Ramp))) != nil {
			return
		}
		agents.Go(func() { m.Run(online) })
		f.started.Add(1)
	}
}

// send gives events to the agents in turn, until ctx ends.
func (f *Fleet) send(ctx context.Context) {
	mix := "sshd:28,sudo:11,noise:20"
	if f.o.Alerts {
		mix = "login:1"
	}
	events, err := eventmix.New(mix, 1)
	if err != nil {
		panic(err) // both mixes are valid
	}
	made, at := 0.0, 0
	poll.Every(ctx, paceEvery, func() {
		due := time.Since(f.began).Seconds() * f.o.Rate
		made = max(made, due-f.o.Rate*maxBurst.Seconds()) // what is later than that is left out
		for started := int(f.started.Load()); made < due && started > 0; made++ {
			f.members[at%started].send(events)
			at++
		}
	})
}

// countEvery is how often all events are compared at the end.
const countEvery = 50 * time.Millisecond
