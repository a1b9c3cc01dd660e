package faults

import (
	"context"
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"
	"time"

	"testudo/internal/lab/fakeagent"
	"testudo/internal/lab/localcluster"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/freeport"
)

// A node that stops with a full spool keeps the events in an agent's socket. What a stop does lose is a gap.
func TestStop_KeepsWaitingEventsOrReportsAGap(t *testing.T) {
	t.Parallel()
	const (
		events = 350 // more than the spool holds
		limit  = "<global><limits><eps><maximum>1</maximum><timeframe>1</timeframe></eps></limits></global>"
	)
	f := e2e.NewCluster(t, localcluster.Options{})
	n, port := f.Master(), freeport.New(t)
	e2e.Put(t, n, "etc/rules/numbered.xml", numberedRules)
	e2e.Put(t, n, "etc/overrides.yaml", "spool:\n  bytes: 4MiB\n")
	check.Must(t, e2e.AddSection(n, e2e.SyslogSection("tcp", port)), e2e.AddSection(n, limit))
	e2e.Start(t, f)
	restart := func(meanwhile func()) {
		check.Must(t, n.Stop(e2e.Within(t, time.Minute)))
		meanwhile()
		check.Must(t, n.Start(), n.WaitReady(e2e.Within(t, time.Minute)))
	}

	watcher := new(sentWatcher)
	a, err := fakeagent.New(fakeagent.Config{
		Key: e2e.NewKeys(t, n, 1)[0], Servers: []fakeagent.Server{{Address: n.AgentAddress()}}, Watcher: watcher, RetryInterval: 100 * time.Millisecond,
	})
	check.Must(t, err)
	ctx, stopAgent := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { a.Run(ctx) })
	defer running.Wait()
	defer stopAgent()
	for i := range events {
		event := fmt.Appendf(nil, "1:/log:numbered-event agent %d. %s", i, strings.Repeat("x", 16_000))
		check.Eventually(t, "the agent takes the event", func() bool { return a.Offer(event) })
	}
	check.Eventually(t, "the agent has sent all events", func() bool { return watcher.sent.Load() == events })
	check.Eventually(t, "the agent has used up its share", func() bool { return e2e.Metric(t.Context(), n, "testudo_spool_bytes") >= 2<<20 })

	restart(func() { check.Must(t, e2e.EditConf(n, limit, "")) })
	check.Eventually(t, "each event has its alert", func() bool {
		return strings.Count(e2e.ReadFile(n, numberedFiles[1]), "\nRule: 10090") == events
	})
	e2e.MustRun(t, n, "alerts", "count") // it fails if there is a gap

	device, err := net.Dial("tcp", fmt.Sprintf("127.0.0.1:%d", port))
	check.Must(t, err)
	defer device.Close()
	_, err = fmt.Fprint(device, "<13>numbered-event device 0.\n<13>numbered-event dev")
	check.Must(t, err)
	e2e.AwaitText(t, []*localcluster.Node{n}, numberedFiles[0], "numbered-event device 0.")
	restart(func() {})
	if got := e2e.MustRun(t, n, "alerts", "gaps"); !strings.Contains(got, "events were lost") {
		t.Errorf("the gaps are:\n%s", got)
	}
}
