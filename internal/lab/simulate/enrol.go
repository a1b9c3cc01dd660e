package simulate

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/enrolport"
	"testudo/internal/installation/agent"
	"testudo/internal/lab/poll"
	"testudo/internal/platform/lazyregexp"
)

// Upper limits for the values in EnrolOptions.
const (
	maxEnrolments = 1_000_000
	maxServers    = 64
	maxClients    = 4096
	maxTries      = 100
	maxEnrolRate  = 100_000
)

// EnrolOptions configures an Enrolment. The servers may be Testudo or Wazuh nodes
// (docs/internals/enrolment-messages.md). The keys that they hand out are real.
type EnrolOptions struct {
	Servers  []string      // enrolment addresses as HOST or HOST:PORT, used round-robin
	Count    int           // number of agents, 1 to 1,000,000
	Rate     float64       // agents started per second, regardless of earlier answers; 0 for as fast as possible
	Clients  int           // maximum number of concurrent requests; 0 for 256
	Duration time.Duration // how long new agents keep starting; 0 for no limit
	Tries    int           // attempts per agent, each at the next server; 0 for one
	Pause    time.Duration // delay between an agent's attempts
	Timeout  time.Duration // timeout for each attempt; 0 for ten seconds
	Groups   []string      // groups that each agent requests
	Password agent.Secret  // enrolment password; empty for none
	CA       string        // CA certificate file to verify the servers; empty to skip verification
	Mark     string        // hexadecimal run id in the agents' names; empty for eight random digits

	// Status, if not nil, is called once a second with the progress.
	Status func(EnrolStatus)

	// Enrolled, if not nil, is called as soon as an agent has its key, with the time at
	// which the successful attempt began. Calls may be concurrent.
	Enrolled func(began time.Time)

	// ask requests one key. Tests replace it.
	ask func(ctx context.Context, server, name string) (agent.Key, error)
}

// enrolVersion is the Wazuh version that the simulated agents announce.
const enrolVersion = "v4.7.5"

// EnrolStatus is the progress of a running Enrolment.
type EnrolStatus struct {
	Elapsed  time.Duration
	Begun    int
	Enrolled int
	Failed   int // failed attempts
	Open     int // agents currently waiting for a key
	Latency  Latency
}

var enrolMark = lazyregexp.New(`^[0-9a-f]{1,16}$`)

func (o EnrolOptions) withDefaults() (EnrolOptions, error) {
	if err := checkLimits([]limit{
		{len(o.Servers) < 1 || len(o.Servers) > maxServers, fmt.Sprintf("1 to %d servers", maxServers)},
		{o.Count < 1 || o.Count > maxEnrolments, fmt.Sprintf("1 to %d agents", maxEnrolments)},
		{!(o.Rate >= 0 && o.Rate <= maxEnrolRate), fmt.Sprintf("a rate of 0 to %d a second", maxEnrolRate)},
		{o.Clients < 0 || o.Clients > maxClients, fmt.Sprintf("1 to %d clients", maxClients)},
		{o.Tries < 0 || o.Tries > maxTries, fmt.Sprintf("1 to %d tries", maxTries)},
		{o.Duration < 0 || o.Pause < 0 || o.Timeout < 0, "no negative times"},
		{o.Mark != "" && !enrolMark.MatchString(o.Mark), "a mark of 1 to 16 hexadecimal digits"},
	}); err != nil {
		return o, err
	}
	o.Clients = min(cmp.Or(o.Clients, 256), o.Count)
	o.Tries = cmp.Or(o.Tries, 1)
	o.Timeout = cmp.Or(o.Timeout, 10*time.Second)
	o.Mark = cmp.Or(o.Mark, randomHex(8))
	if o.Status == nil {
		o.Status = func(EnrolStatus) {}
	}
	if o.Enrolled == nil {
		o.Enrolled = func(time.Time) {}
	}
	if o.ask == nil {
		return o, o.makeClients()
	}
	return o, nil
}

// makeClients sets o.ask to a function that contacts the real servers.
func (o *EnrolOptions) makeClients() error {
	clients := map[string]*enrolport.Client{}
	for _, server := range o.Servers {
		c, err := enrolport.NewClient(enrolport.ClientConfig{Address: server, CA: o.CA, Timeout: o.Timeout})
		if err != nil {
			return err
		}
		clients[server] = c
	}
	groups, password := o.Groups, o.Password
	o.ask = func(ctx context.Context, server, name string) (agent.Key, error) {
		return clients[server].Enrol(ctx, enrolment.Request{Name: name, Version: enrolVersion, Groups: groups}, password)
	}
	return nil
}

// enrolPrefix is the prefix of the agent names in an Enrolment. It is followed by the
// run id (EnrolOptions.Mark) and the agent's number, as in sim-enrol-1f-12.
const enrolPrefix = "sim-enrol-"

func enrolName(mark string, i int) string { return enrolPrefix + mark + "-" + strconv.Itoa(i) }

// isEnrolName reports whether enrolName could have produced name for the run id "mark".
// An empty mark matches any run.
func isEnrolName(name, mark string) bool {
	rest, ok := strings.CutPrefix(name, enrolPrefix)
	found, number, parted := strings.Cut(rest, "-")
	if !ok || !parted || !enrolMark.MatchString(found) || mark != "" && found != mark {
		return false
	}
	_, err := strconv.ParseUint(number, 10, 31)
	return err == nil
}

// errOtherName is returned when a server answers with a key for a different agent name.
var errOtherName = errors.New("a key for another name")

// Enrolment is one run of simulated agents that request keys. It is not safe for
// concurrent use.
type Enrolment struct {
	o     EnrolOptions
	began time.Time
	next  atomic.Int64
	tally enrolTally
}

// NewEnrolment validates the options and prepares a run. Invalid options give
// ErrOptions.
func NewEnrolment(o EnrolOptions) (*Enrolment, error) {
	o, err := o.withDefaults()
	if err != nil {
		return nil, err
	}
	e := &Enrolment{o: o}
	e.tally.init(o)
	return e, nil
}

// Run enrols the agents and returns when each has a key or has given up. When ctx ends,
// no more agents start, but requests in flight are completed.
func (e *Enrolment) Run(ctx context.Context) {
	e.began = time.Now()
	beginning := ctx
	if e.o.Duration > 0 {
		limited, cancel := context.WithDeadline(ctx, e.began.Add(e.o.Duration))
		defer cancel()
		beginning = limited
	}
	stop := poll.Start(ctx, func(ctx context.Context) {
		poll.Every(ctx, time.Second, func() { e.o.Status(e.tally.status(time.Since(e.began))) })
	})
	var clients sync.WaitGroup
	for range e.o.Clients {
		clients.Go(func() { e.client(beginning, ctx) })
	}
	clients.Wait()
	stop()
	e.tally.ended(time.Since(e.began))
}

// client enrols one agent after another, until all agents have started or the context
// "beginning" ends. Several clients run concurrently. If all are busy, an agent starts
// late, but its latency is still measured from its scheduled start.
func (e *Enrolment) client(beginning, ctx context.Context) {
	for beginning.Err() == nil {
		i := int(e.next.Add(1)) - 1
		if i >= e.o.Count {
			return
		}
		intended := time.Now()
		if e.o.Rate > 0 {
			intended = dueAt(e.began, i, e.o.Rate)
			if poll.Sleep(beginning, time.Until(intended)) != nil {
				return
			}
		}
		e.enrol(ctx, i, intended)
	}
}

// dueAt returns the scheduled start of agent i, given the number of agents that start
// per second.
func dueAt(began time.Time, i int, rate float64) time.Time {
	return began.Add(time.Duration(float64(i) / rate * float64(time.Second)))
}

// enrol requests a key for agent i, with retries. When ctx ends, it stops retrying but
// lets a request in flight finish.
func (e *Enrolment) enrol(ctx context.Context, i int, intended time.Time) {
	e.tally.begin(time.Since(intended))
	name := enrolName(e.o.Mark, i)
	for try := range e.o.Tries {
		if try > 0 && poll.Sleep(ctx, e.o.Pause) != nil {
			break
		}
		at := (i + try) % len(e.o.Servers)
		limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), e.o.Timeout)
		began := time.Now()
		key, err := e.o.ask(limited, e.o.Servers[at], name)
		cancel()
		if err == nil && key.Name != name {
			err = errOtherName
		}
		if err == nil {
			e.tally.enrolled(at, time.Since(intended), key)
			e.o.Enrolled(began)
			return
		}
		e.tally.failed(at, outcomeOf(err, name))
	}
	e.tally.gaveUp()
}
