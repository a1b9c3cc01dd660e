package faults

import (
	"bufio"
	"cmp"
	"compress/gzip"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/poll"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/indexertest"
	"testudo/internal/testkit/long"
)

// Three nodes send numbered alerts to OpenSearch while one fault follows another. In the
// end, each alert in the nodes' files is in the index exactly once. TESTUDO_ALERTS sets the
// number of alerts.
func TestOpenSearch_IndexesEachAlertOnce(t *testing.T) {
	long.Only(t, "starts OpenSearch")
	total, err := strconv.Atoi(cmp.Or(os.Getenv("TESTUDO_ALERTS"), "30000"))
	check.Must(t, err)
	s := startIndexing(t)
	faults := []func(){s.awaitDeliveries, s.reachShardLimit, s.killIndexer, s.dropAnswersAndKillWorker, s.killMaster}
	s.share, s.patience = total/len(faults), 5*time.Minute+time.Duration(total)*time.Millisecond

	stopTrickle := poll.Start(t.Context(), s.trickle)
	defer stopTrickle()
	for _, fault := range faults {
		fault()
	}
	s.awaitRotation()
	stopTrickle()
	s.raise(total-len(alertsInFiles(s.t, s.nodes)), fromAgent) // a killed node loses the events in its queue
	s.compare(total)
}

const (
	alertIndices = "wazuh-alerts-4.x-*"

	// Origins of events. A node's own alerts have a label, which gives them their own index.
	fromAgent = "[001] (web-01) any->/var/log/auth.log"
	fromNode  = "/var/log/auth.log"
)

type indexing struct {
	t        *testing.T
	began    time.Time
	indexer  *indexertest.Server
	proxy    *indexertest.Proxy
	nodes    []*localcluster.Node
	zoneFile string
	patience time.Duration // bounds each wait
	share    int           // alerts for each fault
	number   atomic.Int64  // of the latest event
}

func startIndexing(t *testing.T) *indexing {
	s := &indexing{t: t, indexer: indexertest.Start(t), zoneFile: filepath.Join(t.TempDir(), "zone")}
	s.proxy = indexertest.NewProxy(t, s.indexer.URL)
	s.proxy.RequirePassword("testudo", "soak")
	s.setZone(-12 * time.Hour)
	s.began = time.Now().Local() // this loads our own zone, so that TZ affects only the nodes
	t.Setenv("TZ", s.zoneFile)
	s.nodes = e2e.StartCluster(t, localcluster.Options{Workers: 2, Prepare: s.configure}).Nodes()
	return s
}

func (s *indexing) configure(n *localcluster.Node) error {
	conf, err := os.ReadFile(filepath.Join(n.Home, "etc/ossec.conf"))
	for path, text := range map[string]string{
		layout.Settings: fmt.Sprintf(`metrics: {address: %q}
indexer: {alerts: true, hosts: [%q], ca_files: [%q], username: testudo, password_file: etc/indexer.pass,
  suffix_from: "label:site", suffixes: [own]}`, n.Metrics, s.proxy.URL, s.proxy.CAFile),
		// Without the alert about its start, a node creates its own index only when the test wants it.
		"etc/rules/start.xml":       `<group name="soak,"><rule id="100001" level="0"><if_sid>502</if_sid><description>Start</description></rule></group>`,
		"etc/indexer.pass":          "soak",
		layout.LocalInternalOptions: "auth.open_enrolment=1\nanalysisd.min_rotate_interval=10\nmonitord.day_wait=0",
		"etc/ossec.conf": string(conf) + `<ossec_config><global><rotate_interval>10s</rotate_interval></global>
<labels><label key="site">own</label></labels></ossec_config>`,
	} {
		err = errors.Join(err, os.WriteFile(filepath.Join(n.Home, path), []byte(text+"\n"), 0o640))
	}
	return err
}

// setZone writes the time zone that nodes get when they start, in the format of RFC 8536.
// Moving it by 24 hours lets a node start on the next day.
func (s *indexing) setZone(offset time.Duration) {
	header := append([]byte("TZif"), make([]byte, 40)...)
	header[39], header[43] = 1, 2 // one type of local time, and two bytes for its name
	zone := append(binary.BigEndian.AppendUint32(header, uint32(int32(offset.Seconds()))), 0, 0, 'X', 0)
	check.Must(s.t, os.WriteFile(s.zoneFile, zone, 0o600))
}

// send sends numbered logins to a node. Each raises one alert.
func (s *indexing) send(n *localcluster.Node, events int, origin string) error {
	conn, err := net.Dial("unixgram", filepath.Join(n.Home, layout.EventSocket))
	if err != nil {
		return err
	}
	defer conn.Close()
	err = conn.SetDeadline(time.Now().Add(s.patience))
	for ; events > 0 && err == nil; events-- {
		number := s.number.Add(1)
		_, err = fmt.Fprintf(conn, "1:%s:Jan  2 03:04:05 web-01 sshd[7]: Accepted password for user%d from 10.0.0.%d port 4000 ssh2", origin, number, number%250)
	}
	return err
}

// raise spreads events over all nodes, as fast as they take them.
func (s *indexing) raise(events int, origin string) {
	for _, n := range s.nodes {
		check.Must(s.t, s.send(n, (events+len(s.nodes)-1)/len(s.nodes), origin))
	}
}

// trickle keeps alerts flowing at all nodes, however long a fault lasts.
func (s *indexing) trickle(ctx context.Context) {
	poll.Every(ctx, 50*time.Millisecond, func() {
		for _, n := range s.nodes {
			_ = s.send(n, 1, fromAgent) // the node may be down
		}
	})
}

// delivery is a node's view of its destination.
type delivery struct {
	forward.Status
	conditions status.Conditions
}

func (s *indexing) delivery(n *localcluster.Node) (d delivery) {
	var page struct {
		Notifications forward.Statuses
		Conditions    status.Conditions
	}
	s.await(n.Name+"'s status", func() bool {
		text, err := n.Get(s.t.Context(), "/status")
		if n.PID() == 0 {
			s.t.Fatalf("%s has ended:\n%s", n.Name, e2e.LogTail(n, 20))
		}
		return err == nil && json.Unmarshal(text, &page) == nil
	})
	if len(page.Notifications) != 1 {
		s.t.Fatalf("%s has the destinations %+v", n.Name, page.Notifications)
	}
	d = delivery{page.Notifications[0], page.Conditions}
	if d.Failed+d.Skipped+d.Unreadable > 0 {
		s.t.Fatalf("%s reports losses: %+v", n.Name, d)
	}
	return d
}

// advises reports whether one of the node's conditions has text in its remedy.
func (d delivery) advises(text string) bool {
	for _, c := range d.conditions {
		if strings.Contains(c.Remedy, text) {
			return true
		}
	}
	return false
}

func (s *indexing) await(what string, holds func() bool) {
	s.t.Helper()
	if !check.Poll(s.patience, 100*time.Millisecond, holds) {
		s.t.Fatalf("timed out waiting for %s; the master's log ends:\n%s", what, e2e.LogTail(s.nodes[0], 20))
	}
}

// awaitAll waits until a condition holds for each node, and logs that.
func (s *indexing) awaitAll(what string, holds func(now, before delivery) bool) {
	s.t.Helper()
	before := make([]delivery, len(s.nodes))
	for i, n := range s.nodes {
		before[i] = s.delivery(n)
	}
	for i, n := range s.nodes {
		s.await(what+" at "+n.Name, func() bool { return holds(s.delivery(n), before[i]) })
	}
	s.logf("%s", what)
}

func (s *indexing) logf(format string, args ...any) {
	s.t.Helper()
	s.t.Logf("%4.0f s, %7d events: %s", time.Since(s.began).Seconds(), s.number.Load(), fmt.Sprintf(format, args...))
}

func isDelivering(now, before delivery) bool {
	return now.Delivered > before.Delivered && now.Error == ""
}

func isFailing(now, _ delivery) bool { return now.Error != "" }

func (s *indexing) awaitDeliveries() {
	s.raise(s.share, fromAgent)
	s.awaitAll("the first deliveries", isDelivering)
}

// reachShardLimit lets the indexer refuse the alerts that need a new index, while it accepts
// others in the same requests.
func (s *indexing) reachShardLimit() {
	const setting, own = "cluster.max_shards_per_node", "wazuh-alerts-4.x-own-*"
	s.indexer.Set(s.t, setting, 1)
	for range 50 {
		s.raise(s.share/100, fromAgent)
		s.raise(s.share/100, fromNode)
	}
	s.awaitAll("the condition for the shard limit", func(now, _ delivery) bool { return now.advises(setting) })
	if n := s.indexer.Count(s.t, own); n != 0 {
		s.t.Fatalf("%d alerts have passed the limit", n)
	}
	s.indexer.Set(s.t, setting, nil)
	s.awaitAll("the end of that condition", func(now, before delivery) bool { return isDelivering(now, before) && !now.advises(setting) })
	if s.indexer.Count(s.t, own) == 0 {
		s.t.Fatalf("%s has no alerts", own)
	}
}

// killIndexer kills OpenSearch during a request, just after it has acknowledged another.
// The nodes don't send acknowledged alerts again, so compare notices if these are lost.
func (s *indexing) killIndexer() {
	s.raise(s.share, fromAgent)
	s.awaitAll("deliveries before the indexer's kill", isDelivering)
	s.awaitRequest()
	s.indexer.Kill()
	s.awaitAll("errors without an indexer", isFailing)
	s.indexer.Restart(s.t)
	s.awaitAll("deliveries after the indexer's restart", isDelivering)
}

func (s *indexing) awaitRequest() {
	if !check.Poll(s.patience, time.Millisecond, s.proxy.IsBusy) {
		s.t.Fatal("no request reaches the indexer")
	}
}

// dropAnswersAndKillWorker kills a worker that has alerts in the index without knowing it.
// The worker returns on the next day, and compresses the files with its backlog.
func (s *indexing) dropAnswersAndKillWorker() {
	worker := s.nodes[1]
	s.proxy.DropAnswersTo("/_bulk")
	s.raise(s.share, fromAgent)
	s.awaitAll("errors without answers", isFailing)
	var indexed struct{ Count int }
	s.indexer.Count(s.t, alertIndices) // for its refresh
	s.indexer.Do(s.t, "GET", "/"+alertIndices+"/_count?q=cluster.node:"+worker.Name, nil, &indexed)
	unknown := indexed.Count - int(s.delivery(worker).Delivered)
	if unknown <= 0 {
		s.t.Fatalf("%s knows of all its %d indexed alerts; the dropped answers prove nothing", worker.Name, indexed.Count)
	}
	check.Must(s.t, worker.Kill())
	s.logf("killed %s with %d indexed alerts that weren't acknowledged", worker.Name, unknown)

	files := alertFiles(s.t, worker)
	s.setZone(12 * time.Hour)
	s.restart(worker)
	for _, name := range files {
		s.await("the compression of "+name, func() bool {
			_, err := os.Stat(strings.TrimSuffix(name, ".gz"))
			return errors.Is(err, os.ErrNotExist)
		})
	}
	s.proxy.DropAnswers(false)
	s.logf("%d files with the backlog are compressed; %d answers were dropped", len(files), s.proxy.Dropped())
	s.awaitAll("deliveries with answers", isDelivering)
}

// killMaster kills the master while it is behind, and the indexer works.
func (s *indexing) killMaster() {
	master := s.nodes[0]
	check.Must(s.t, s.send(master, s.share, fromAgent))
	var behind float64
	s.await("a backlog at the master", func() bool { behind = s.delivery(master).Behind; return behind > 0 })
	check.Must(s.t, master.Kill())
	s.logf("killed the master, %.1f s behind", behind)
	s.restart(master)
	s.awaitAll("deliveries after the master's restart", isDelivering)
}

func (s *indexing) restart(n *localcluster.Node) {
	check.Must(s.t, n.Start(), n.WaitReady(e2e.Within(s.t, s.patience)))
}

func (s *indexing) awaitRotation() {
	for _, n := range s.nodes {
		s.await("a rotation at "+n.Name, func() bool { return strings.Contains(strings.Join(alertFiles(s.t, n), " "), "-001.json") })
	}
}

// alertFiles returns the paths of a node's files of alerts.
func alertFiles(t *testing.T, n *localcluster.Node) (paths []string) {
	for _, pattern := range []string{"*/*/*.json", "*/*/*.json.gz"} {
		found, err := filepath.Glob(filepath.Join(n.Home, layout.AlertsDir, pattern))
		check.Must(t, err)
		paths = append(paths, found...)
	}
	return paths
}

// storedAlert identifies an alert in a file or in the index.
type storedAlert struct {
	Timestamp string
	Cluster   struct{ Node string }
	Rule      struct{ ID string }
	Agent     struct{ ID string }
	Location  string
	Log       string `json:"full_log"`
}

// storedFields are the fields of a storedAlert.
var storedFields = []string{"timestamp", "cluster.node", "rule.id", "agent.id", "location", "full_log"}

// alertsInFiles counts the copies of each alert in all files of the nodes. A file that is
// being compressed may be read twice, or not at all.
func alertsInFiles(t *testing.T, nodes []*localcluster.Node) map[storedAlert]int {
	all := map[storedAlert]int{}
	for _, n := range nodes {
		for _, path := range alertFiles(t, n) {
			if err := readAlerts(path, all); !errors.Is(err, os.ErrNotExist) {
				check.Must(t, err)
			}
		}
	}
	return all
}

func readAlerts(path string, all map[storedAlert]int) error {
	file, err := os.Open(path)
	if err != nil {
		return err
	}
	defer file.Close()
	var in io.Reader = file
	if strings.HasSuffix(path, ".gz") {
		if in, err = gzip.NewReader(file); err != nil {
			return err
		}
	}
	for lines := bufio.NewReader(in); ; {
		var a storedAlert
		line, err := lines.ReadBytes('\n')
		if errors.Is(err, io.EOF) { // the node may be writing the last line
			return nil
		}
		if err = errors.Join(err, json.Unmarshal(line, &a)); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		all[a]++
	}
}

// compare waits until the nodes are idle and stops them. It then checks that the index has
// exactly the alerts of the files.
func (s *indexing) compare(least int) {
	// A node delivers its files in order, so it has caught up when a last alert is indexed
	// and nothing waits for another attempt.
	for _, n := range s.nodes {
		check.Must(s.t, s.send(n, 1, fromAgent))
		query := fmt.Sprintf("/%s/_count?q=data.dstuser:user%d", alertIndices, s.number.Load())
		s.await("the last alert of "+n.Name, func() bool {
			var found struct{ Count int }
			s.indexer.Do(s.t, "GET", query, nil, &found)
			return found.Count > 0 && s.delivery(n).Behind == 0
		})
	}
	files := 0
	for _, n := range s.nodes {
		check.Must(s.t, n.Stop(e2e.Within(s.t, time.Minute)))
		files += len(alertFiles(s.t, n))
	}
	want, copies := alertsInFiles(s.t, s.nodes), map[storedAlert]int{}
	documents := s.indexer.Documents(s.t, alertIndices, storedFields...)
	for _, d := range documents {
		var a storedAlert
		check.Must(s.t, json.Unmarshal(d.Source, &a))
		copies[a]++
	}
	s.logf("%d alerts in %d files, %d documents in the index", len(want), files, len(documents))
	wrong := 0
	for a := range want {
		if copies[a] != 1 {
			wrong++
			if wrong <= 5 {
				s.t.Errorf("%d copies of %+v", copies[a], a)
			}
		}
	}
	if wrong > 0 || len(documents) != len(want) || len(want) < least {
		s.t.Errorf("%d alerts are missing or repeated; want %d documents, and at least %d", wrong, len(want), least)
	}
}
