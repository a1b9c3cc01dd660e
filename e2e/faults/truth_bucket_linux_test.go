package faults

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"testudo/api/client"
	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/mocks3"
	"testudo/internal/platform/objectstore"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/storetest"
)

const (
	floodRule = `<group name="shop,"><rule id="100550" level="3"><match>^counted </match><description>Count.</description></rule></group>`
	keysPath  = "etc/bucket.keys"

	floodCrashes = 3 // floodAndLose kills the first machines
)

// TestTruth_Stories has the same step on the mock.
func TestTruth_MillionAlertsInSeaweedFS(t *testing.T) {
	w := newTruth(t, "fixed direct seaweedfs")
	w.play("flood-and-lose 3")
	w.finish()
}

// truthBucket is the cluster's bucket. The nodes reach it through a proxy that can drop its answers.
type truthBucket struct {
	storetest.Server
	proxy             *http.Server
	kill, start       func()
	mock              *storetest.MockServer // nil for another server
	floodSize         int
	isDropping, isCut atomic.Bool
}

// addBucket starts the store that the shape names, if any, and puts it into the first master's settings.
func (w *truth) addBucket(n *localcluster.Node) {
	switch {
	case strings.Contains(w.shape, "seaweedfs"):
		var prefixes []string
		for _, m := range w.machines {
			prefixes = append(prefixes, "prod/"+m.Name+"/")
		}
		s := storetest.SeaweedFS(w.t, prefixes...)
		w.bucket = &truthBucket{Server: s, kill: s.Kill, start: s.Start, floodSize: 1_000_000}
	case strings.Contains(w.shape, "bucket"):
		s := storetest.Mock(w.t)
		w.bucket = &truthBucket{Server: s, kill: func() { s.Set(mocks3.Faults{Down: true}) }, start: func() { s.Set(mocks3.Faults{}) }, mock: s, floodSize: 3000}
		w.t.Cleanup(func() {
			if keys := s.Rewritten(); len(keys) > 0 {
				w.t.Errorf("rewritten: %q", keys)
			}
		})
	default:
		return
	}
	store := w.bucket.Config("prod")
	store.Endpoint = w.bucket.startProxy(w.t, store.Endpoint)
	setBucket(w.t, n, store, "1s")
	e2e.Put(w.t, n, "etc/rules/flood.xml", floodRule)
}

func setBucket(t *testing.T, n *localcluster.Node, store objectstore.Config, interval string) {
	copyKeys(t, n, store.CredentialsFile)
	section := fmt.Sprintf("\nbucket: {url: %q, endpoint: %q, credentials_file: %s, interval: %s}\n", store.URL, store.Endpoint, keysPath, interval)
	e2e.Put(t, n, layout.Settings, e2e.ReadFile(n, layout.Settings)+section)
}

func copyKeys(t *testing.T, n *localcluster.Node, from string) {
	keys, err := os.ReadFile(from)
	check.Must(t, err)
	e2e.Put(t, n, keysPath, string(keys))
}

// giveKeys gives a node its keys. Those of a plain worker can only add objects.
func (w *truth) giveKeys(m *machine) {
	switch {
	case w.bucket == nil:
	case m.Eligible || m == w.machines[0]:
		copyKeys(w.t, m.Node, w.bucket.Config("prod").CredentialsFile)
	default:
		copyKeys(w.t, m.Node, w.bucket.AddOnly("prod/"+m.Name+"/"))
	}
}

func (b *truthBucket) startProxy(t *testing.T, endpoint string) string {
	target, err := url.Parse(endpoint)
	check.Must(t, err)
	var writes atomic.Int64
	proxy := httputil.NewSingleHostReverseProxy(target)
	proxy.Transport = &http.Transport{DisableKeepAlives: true, DisableCompression: true}
	proxy.ErrorHandler = func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) }
	proxy.ModifyResponse = func(r *http.Response) error {
		if r.Request.Method == http.MethodPut && b.isDropping.Load() && writes.Add(1)%3 == 0 {
			return errors.New("dropped")
		}
		return nil
	}
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case b.isCut.Load():
			panic(http.ErrAbortHandler)
		case b.mock != nil && !b.isDropping.Load(): // that saves a connection for each request
			b.mock.ServeHTTP(w, r)
		default:
			proxy.ServeHTTP(w, r)
		}
	}))
	t.Cleanup(server.Close)
	b.proxy = server.Config
	return server.URL
}

func (w *truth) bucketSteps(m *machine) []truthStep {
	// The step needs a cluster without faults, so it comes first.
	return []truthStep{{"flood-and-lose", w.bucket != nil && len(w.story) == 0 && !w.isElected && m != w.machines[0], func() { w.floodAndLose(m) }}}
}

// floodAndLose sends numbered alerts to all nodes, while nodes and the store are killed and answers are
// dropped. Then one node raises an alert that it can't upload, and loses its disk.
func (w *truth) floodAndLose(victim *machine) {
	b := w.bucket
	w.isInStep.Store(false)
	b.isDropping.Store(true)
	crash := func(m *machine) func() {
		return func() {
			w.kill(m)
			w.startAlone(m)
		}
	}
	faults := []func(){crash(w.machines[1]), b.kill, crash(w.machines[0]), b.start, crash(w.machines[2])}
	sent, began := 0, time.Now()
	for _, fault := range faults {
		sent = w.flood(sent, b.floodSize/len(faults))
		fault()
	}
	last := sent
	sent = w.flood(sent, 1)
	uploaded := map[*machine][]int{}
	for _, m := range w.machines {
		uploaded[m] = w.awaitUpload(m, last)
	}
	w.checkSent(uploaded, last, len(faults))
	b.isDropping.Store(false)
	b.isCut.Store(true)
	e2e.SendEvent(w.t, victim.Node, fmt.Sprint("1:flood:counted ", sent))
	awaitStatus(w.t, victim.Node, "Can't deliver alerts to bucket")
	lostAt := time.Now()
	w.loseDisk(victim)
	b.isCut.Store(false)
	w.settle()
	w.askFlood(victim, uploaded)
	w.checkGapStart(victim, began, lostAt)
	w.forget(victim)
	if output, _ := w.master().command("alerts", "gaps"); !strings.Contains(output, victim.Name) {
		w.t.Errorf("the gaps lack the last alert: %s", output)
	}
}

// checkSent compares the alerts with the numbers below sent. A node is killed at most once, which can
// cost only events that it has just got: those of its last two rounds at most.
func (w *truth) checkSent(uploaded map[*machine][]int, sent, rounds int) {
	share := sent / rounds / len(w.machines)
	for i, m := range w.machines {
		missing := 0
		for n := range sent {
			_, isStored := slices.BinarySearch(uploaded[m], n)
			if n/share%len(w.machines) == i && !isStored {
				missing++
			}
		}
		if missing > 2*share || missing > 0 && i >= floodCrashes {
			w.t.Errorf("%s lacks %d of its %d events", m.Name, missing, share*rounds)
		}
	}
}

// checkGapStart checks that the victim's gap begins between the start of the flood and its loss.
func (w *truth) checkGapStart(victim *machine, began, lostAt time.Time) {
	check.Within(w.t, settleTime, func() string {
		output, _ := w.master().command("alerts", "count", "node:"+victim.Name)
		output = strings.Join(strings.Fields(output), " ")
		for at := began.Add(-time.Minute).Truncate(time.Minute); at.Before(lostAt); at = at.Add(time.Minute) {
			if strings.Contains(output, "last upload, from "+at.UTC().Format("2006-01-02 15:04")) {
				return ""
			}
		}
		return "the gap has another start: " + output
	})
}

// flood spreads about count events over the nodes. It returns the next number.
func (w *truth) flood(first, count int) (next int) {
	share := count/len(w.machines) + 1
	var senders errgroup.Group
	for i, m := range w.machines {
		conn := e2e.DialEvents(w.t, m.Home)
		senders.Go(func() (err error) {
			defer conn.Close()
			for n := 0; n < share && err == nil; n++ {
				_, err = fmt.Fprint(conn, "1:flood:counted ", first+i*share+n)
			}
			return err
		})
	}
	check.Must(w.t, senders.Wait())
	return first + share*len(w.machines)
}

// numbersIn returns the numbers of the flood's alerts in a text.
func numbersIn(text []byte) (numbers []int) {
	for _, part := range bytes.Split(text, []byte(`"full_log":"counted `))[1:] {
		digits, _, _ := bytes.Cut(part, []byte(`"`))
		n, _ := strconv.Atoi(string(digits))
		numbers = append(numbers, n)
	}
	return numbers
}

// zcatNumbers returns the sorted numbers in the objects below a prefix.
func zcatNumbers(t *testing.T, store objectstore.Store, prefix string) (numbers []int, _ error) {
	for entry, err := range store.List(t.Context(), objectstore.Query{Prefix: prefix}) {
		if err != nil {
			return nil, err
		}
		data, _, err := objectstore.ReadRange(t.Context(), store, entry.Name, objectstore.Range{Length: entry.Size})
		if err != nil {
			return nil, err
		}
		in, err := gzip.NewReader(bytes.NewReader(data))
		check.Must(t, err)
		text, err := io.ReadAll(in)
		check.Must(t, err)
		numbers = append(numbers, numbersIn(text)...)
	}
	slices.Sort(numbers)
	return numbers, nil
}

// numbersAt returns the sorted numbers in a node's files.
func numbersAt(n *localcluster.Node) (numbers []int) {
	dir := alertindex.Dir{Home: n.Home}
	listing, _ := dir.List()
	var r alertindex.Reader
	for _, id := range listing.Files {
		f, err := dir.Open(id)
		if err != nil {
			continue
		}
		stream := f.From(0, false)
		for _, err = stream.Next(&r); err == nil; _, err = stream.Next(&r) {
			numbers = append(numbers, numbersIn(r.Text())...)
		}
		f.Close()
	}
	slices.Sort(numbers)
	return numbers
}

// awaitUpload waits until zcat prints exactly a node's alerts, including one from the number last on.
func (w *truth) awaitUpload(m *machine, last int) (numbers []int) {
	store := storetest.Open(w.t, w.bucket.Config("prod"))
	var stored []int
	var err error
	isUploaded := check.PollSparingly(4*settleTime, 500*time.Millisecond, func() bool {
		numbers = numbersAt(m.Node)
		stored, err = zcatNumbers(w.t, store, m.Name+"/")
		return len(numbers) > 0 && slices.Max(numbers) >= last && slices.Equal(stored, numbers)
	})
	if !isUploaded {
		w.t.Fatalf("%s has %d alerts, and the bucket %d (%v)", m.Name, len(numbers), len(stored), err)
	}
	return numbers
}

// askFlood lists the victim's alerts, the first page at a worker, and counts those of all nodes.
func (w *truth) askFlood(victim *machine, uploaded map[*machine][]int) {
	present := w.selectMachines((*machine).isPresent)
	var found []int
	params := client.ListAlertsParams{Query: "rule:100550 node:" + victim.Name, Limit: min(w.bucket.floodSize/10, 5000)}
	for asked := present[len(present)-1]; len(found) == 0 || params.Cursor != ""; asked = present[0] {
		check.Within(w.t, settleTime, func() string { // a busy machine may miss a timeout
			page, err := asked.admin.ListAlerts(w.t.Context(), &params)
			if err != nil {
				return err.Error()
			}
			if gaps := page.Data.Gaps; len(page.Data.Items) == 0 || len(gaps) != 1 || !strings.Contains(fmt.Sprint(gaps), "after its last upload") {
				return fmt.Sprintf("%d alerts, and the gaps %v", len(page.Data.Items), gaps)
			}
			for _, alert := range page.Data.Items {
				found = append(found, numbersIn(alert.Alert)...)
			}
			params.Cursor = page.Data.Cursor
			return ""
		})
	}
	slices.Sort(found)
	if !slices.Equal(found, uploaded[victim]) {
		w.t.Errorf("a search finds %d of the %d alerts of %s", len(found), len(uploaded[victim]), victim.Name)
	}
	all := slices.Concat(slices.Collect(maps.Values(uploaded))...)
	slices.Sort(all)
	output, _ := w.master().command("alerts", "count", "rule:100550")
	if want := len(slices.Compact(all)); !strings.Contains(strings.ReplaceAll(output, ",", ""), fmt.Sprintf("\n%d alerts", want)) {
		w.t.Errorf("want %d alerts, but the count is %s", want, output)
	}
}
