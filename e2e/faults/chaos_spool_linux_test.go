package faults

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"maps"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/fakeagent"
	"testudo/internal/lab/localcluster"
	"testudo/internal/platform/lifecycle"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/freeport"
	"testudo/internal/testkit/long"
)

// numberedRules make an alert of each numbered event. Every tenth alert of a source is rule 100901.
const numberedRules = `<group name="numbered,">
<rule id="100900" level="5"><match>numbered-event </match><description>One</description></rule>
<rule id="100901" level="6" frequency="10" timeframe="9000"><if_matched_sid>100900</if_matched_sid><same_location/><description>Ten</description></rule>
</group>`

// numberedFiles are the outputs in which each event must be once.
var numberedFiles = []string{"logs/alerts/alerts.json", "logs/alerts/alerts.log", "logs/archives/archives.json"}

// numbered sends numbered events to a node, from agents and by all other ways.
type numbered struct {
	t      *testing.T
	node   *localcluster.Node
	keys   []agent.Key
	syslog string         // address of the TCP port
	alerts map[string]int // by source, over all rounds

	mu   sync.Mutex
	sent map[string]int // by source, in this round
}

func startNumbered(t *testing.T, f *localcluster.Cluster, agents int) *numbered {
	t.Helper()
	n, port := f.Master(), freeport.New(t)
	l := &numbered{t: t, node: n, syslog: fmt.Sprintf("127.0.0.1:%d", port), alerts: map[string]int{}}
	e2e.Put(t, n, "etc/rules/numbered.xml", numberedRules)
	e2e.Put(t, n, "var/numbered.log", "")
	check.Must(t, enableArchives(n), e2e.EditConf(n, "</ossec_config>", fmt.Sprintf(`<remote><connection>syslog</connection><port>%d</port><protocol>tcp</protocol>
<local_ip>127.0.0.1</local_ip><allowed-ips>127.0.0.1</allowed-ips></remote>
<localfile><log_format>syslog</log_format><location>%s/var/numbered.log</location></localfile></ossec_config>`, port, n.Home)))
	e2e.Start(t, f)
	l.keys = e2e.NewKeys(t, n, agents)
	return l
}

// sentWatcher counts the events that an agent has written to its connection.
type sentWatcher struct {
	fakeagent.NopWatcher
	sent atomic.Int64
}

func (w *sentWatcher) Sent(events int) { w.sent.Add(int64(events)) }

// send lets each source send an event every interval, or as fast as it can if that is 0. The
// returned function stops the sources, and waits until the agents have left.
func (l *numbered) send(interval time.Duration) (stop func()) {
	ctx, cancel := context.WithCancel(l.t.Context())
	var sources sync.WaitGroup
	l.sent = map[string]int{}
	source := func(name string, write func(text string) bool, finish func(written int) int) {
		sources.Go(func() {
			n := 0
			for ctx.Err() == nil {
				if !write(fmt.Sprintf("Dec 18 21:00:00 host app[1]: numbered-event %s %d.", name, n)) {
					lifecycle.Sleep(ctx, 5*time.Millisecond)
				} else {
					n++
					if interval > 0 {
						lifecycle.Sleep(ctx, interval)
					}
				}
			}
			n = finish(n)
			l.mu.Lock()
			defer l.mu.Unlock()
			l.sent[name] = n
		})
	}
	for _, key := range l.keys {
		watcher := new(sentWatcher)
		a, err := fakeagent.New(fakeagent.Config{
			Key: key, Servers: []fakeagent.Server{{Address: l.node.AgentAddress()}}, Watcher: watcher, RetryInterval: 100 * time.Millisecond,
		})
		check.Must(l.t, err)
		left := make(chan struct{})
		sources.Go(func() { a.Run(ctx); close(left) })
		source("agent"+key.ID.String(), func(text string) bool { return a.Offer([]byte("1:/log:" + text)) },
			func(int) int { <-left; return int(watcher.sent.Load()) })
	}
	for name, to := range map[string][3]string{"syslog": {"tcp", l.syslog, "%s\n"}, "socket": {"unixgram", filepath.Join(l.node.Home, layout.EventSocket), "1:socket:%s"}} {
		conn, err := net.Dial(to[0], to[1])
		check.Must(l.t, err)
		source(name, func(text string) bool { _, err := fmt.Fprintf(conn, to[2], text); return err == nil }, func(n int) int { conn.Close(); return n })
	}
	file, err := os.OpenFile(filepath.Join(l.node.Home, "var/numbered.log"), os.O_WRONLY|os.O_APPEND, 0)
	check.Must(l.t, err)
	end, _ := file.Seek(0, io.SeekEnd)
	source("file", func(text string) bool {
		n, err := file.WriteString(text + "\n")
		if err != nil { // the disk is full; a line is written at once or not at all
			_ = file.Truncate(end)
			return false
		}
		end += int64(n)
		lifecycle.Sleep(ctx, 100*time.Microsecond) // nothing else holds this source back
		return true
	}, func(n int) int { file.Close(); return n })
	return func() {
		cancel()
		sources.Wait()
	}
}

// metric returns the value of a metric, given its name without the prefix.
func (l *numbered) metric(name string) int {
	l.t.Helper()
	var page []byte
	check.Within(l.t, e2e.Patience, func() string { // a request can time out at full load
		var err error
		if page, err = l.node.Get(l.t.Context(), "/metrics"); err != nil {
			return err.Error()
		}
		return ""
	})
	_, rest, found := strings.Cut(string(page), "\ntestudo_"+name+" ")
	value, err := strconv.ParseFloat(rest[:max(0, strings.IndexByte(rest, '\n'))], 64)
	if !found || err != nil {
		l.t.Fatalf("no metric %s: %v", name, err)
	}
	return int(value)
}

var numberedEvent = regexp.MustCompile(`numbered-event (\w+) (\d+)\.`)

// read returns how many events of each source a file has. It fails the test unless they are
// numbered from 0 without gaps or repeats. It calls each, unless nil, with their lines.
func (l *numbered) read(path string, each func(source, line string)) map[string]int {
	l.t.Helper()
	file, err := os.Open(filepath.Join(l.node.Home, path))
	check.Must(l.t, err)
	defer file.Close()
	next, lines := map[string]int{}, bufio.NewScanner(file)
	for lines.Scan() {
		line := lines.Text()
		if strings.HasSuffix(path, ".json") && (!strings.HasPrefix(line, `{"timestamp"`) || !strings.HasSuffix(line, "}")) {
			l.t.Fatalf("%s has a torn line: %s", path, line)
		}
		at := strings.LastIndex(line, "numbered-event ") // the earlier ones are the previous output of rule 100901
		if at < 0 {
			continue
		}
		m := numberedEvent.FindStringSubmatch(line[at:])
		if m == nil || m[2] != strconv.Itoa(next[m[1]]) {
			l.t.Fatalf("%s: after %v comes %s", path, next, line)
		}
		next[m[1]]++
		if each != nil {
			each(m[1], line)
		}
	}
	check.Must(l.t, lines.Err())
	return next
}

// collect waits until the node has analysed everything, checks the output files and empties
// them. It returns the number of events of each source.
func (l *numbered) collect() (got map[string]int) {
	l.t.Helper()
	last := fmt.Sprintf("numbered-event file %d.", l.sent["file"]-1)
	var before int
	check.Within(l.t, 5*time.Minute, func() string {
		e2e.Pause(l.t, 500*time.Millisecond)
		stored := l.metric("events_spooled_total")
		if stored != before || l.metric("spool_bytes") > 0 || l.metric("agent_connections") > 0 || !strings.Contains(e2e.ReadFile(l.node, numberedFiles[1]), last) {
			before = stored
			return "events still arrive, or are missing; the log ends:\n" + e2e.LogTail(l.node, 10)
		}
		return ""
	})
	got = l.read(numberedFiles[0], func(source, line string) {
		l.alerts[source]++
		if strings.Contains(line, `"id":"100901"`) != (l.alerts[source]%10 == 0) {
			l.t.Fatalf("the frequency rule has miscounted at alert %d of %s: %s", l.alerts[source], source, line)
		}
	})
	if archived := l.read(numberedFiles[2], nil); !maps.Equal(archived, got) {
		l.t.Fatalf("archived %v, but the alerts are %v", archived, got)
	}
	if alerts := strings.Count(e2e.ReadFile(l.node, numberedFiles[1]), "\nRule: 10090"); alerts != sumOfSources(got, "") {
		l.t.Fatalf("alerts.log has %d alerts, alerts.json %d", alerts, sumOfSources(got, ""))
	}
	for _, path := range numberedFiles {
		check.Must(l.t, os.Truncate(filepath.Join(l.node.Home, path), 0))
	}
	return got
}

// sumOfSources adds up the numbers of the sources whose name starts with prefix.
func sumOfSources(bySource map[string]int, prefix string) (total int) {
	for source, n := range bySource {
		if strings.HasPrefix(source, prefix) {
			total += n
		}
	}
	return total
}

// A node that is killed at full load loses no event that it has read, and repeats none. In
// every second round it is killed again while it analyses its backlog. TESTUDO_KILLS sets the
// number of rounds.
func TestKill_EventsAtFullLoad(t *testing.T) {
	long.Only(t, "keeps all processors busy while it kills nodes")
	rounds, err := strconv.Atoi(os.Getenv("TESTUDO_KILLS"))
	if err != nil {
		rounds = 2
	}
	l, random := startNumbered(t, e2e.NewCluster(t, localcluster.Options{}), 20), rand.New(rand.NewPCG(seedOf(t), 0))
	restart := func() { check.Must(t, l.node.Start(), l.node.WaitReady(e2e.Within(t, time.Minute))) }
	for round := range rounds {
		const received = `agent_messages_received_total{kind="event"}`
		readBefore, storedBefore := l.metric(received), l.metric("events_spooled_total")
		stop := l.send(0)
		check.Eventually(t, "events arrive", func() bool { return l.metric(received) > readBefore+5000 })
		e2e.Pause(t, time.Duration(random.IntN(1000))*time.Millisecond)
		read, stored := l.metric(received)-readBefore, l.metric("events_spooled_total")-storedBefore
		if round == 0 {
			stored -= len(l.keys) // the count may include the record of each enrolment
		}
		check.Must(t, l.node.Kill())
		stop()
		restart()
		if round%2 == 1 {
			check.Must(t, l.node.Kill())
			restart()
		}
		got := l.collect()
		t.Logf("round %d: %d events analysed; agents had sent %d, of which %d were lost in socket buffers",
			round+1, sumOfSources(got, ""), sumOfSources(l.sent, "agent"), sumOfSources(l.sent, "agent")-sumOfSources(got, "agent"))
		// The listener counts an event just before it stores it, so each connection may be one ahead.
		if sumOfSources(got, "agent") < read-len(l.keys) || sumOfSources(got, "") < stored || got["file"] != l.sent["file"] {
			t.Fatalf("the node had read %d events of agents and stored %d in all; sent %v, got %v", read, stored, l.sent, got)
		}
	}
	if log := e2e.LogText(l.node); strings.Contains(log, "damaged") || strings.Contains(log, "Repaired") {
		t.Errorf("the log ends:\n%s", e2e.LogTail(l.node, 30))
	}
}

// A node with a full disk isn't ready and sends its agents away. It recovers by itself, and has
// lost no event. TESTUDO_FULL_FOR sets how long the disk stays full, such as "60s".
func TestFull_EventsWait(t *testing.T) {
	t.Parallel()
	duration, err := time.ParseDuration(os.Getenv("TESTUDO_FULL_FOR"))
	if err != nil {
		duration = 2 * time.Second
	}
	top := t.TempDir()
	e2e.MountTmpfs(t, top, roomyKiB)
	l := startNumbered(t, e2e.NewCluster(t, localcluster.Options{Dir: top, Keep: true}), 10)
	isReady := func() bool { _, err := l.node.Get(t.Context(), "/readyz"); return err == nil }
	stop := l.send(10 * time.Millisecond)
	check.Eventually(t, "the agents are connected", func() bool { return l.metric("agent_connections") == len(l.keys) })
	check.Eventually(t, "the node isn't ready, and the agents have left", func() bool {
		fillDisk(t, top) // again, because the node deletes files too
		return !isReady() && l.metric("agent_connections") == 0
	})
	if why, _ := l.node.Run(t.Context(), "", "ctl", "why"); !strings.Contains(why, "no space left") {
		t.Errorf("ctl why says:\n%s", why)
	}
	e2e.Pause(t, duration)
	growDisk(t, top, 16*roomyKiB)
	check.Eventually(t, "the node is ready, and the agents are back", func() bool { return isReady() && l.metric("agent_connections") == len(l.keys) })
	stop()
	got := l.collect()
	t.Logf("%d events", sumOfSources(got, ""))
	if !maps.Equal(got, l.sent) {
		t.Errorf("sent %v, got %v", l.sent, got)
	}
}
