package faults

import (
	"context"
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"testudo/api/client"
	"testudo/internal/installation/config"
	"testudo/internal/installation/diskreserve"
	"testudo/internal/lab/localcluster"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/shortdir"
)

// Three nodes fill their small volumes and are killed. They start again, serve a first login and a
// search, and recover through one setting in their mounted directory. Each event that a node has
// read then has one alert.
func TestFull_VolumesRecoverThroughOneSetting(t *testing.T) {
	t.Parallel()
	const volumeKiB, oldDays, dayBytes = 26 << 10, 4, 2 << 20
	top := shortdir.New(t)
	mounted := t.TempDir()
	for _, name := range []string{"node1", "node2", "node3"} {
		check.Must(t, os.Mkdir(filepath.Join(top, name), 0o770))
		e2e.MountTmpfs(t, filepath.Join(top, name), volumeKiB)
	}
	f := e2e.NewCluster(t, localcluster.Options{
		Workers: 2, Masters: 3, Join: true, API: true, Dir: top, Keep: true, Flags: []string{"--settings", mounted},
		Env: []string{"TZ=" + long.DaytimeZone(time.Now())}, // midnight's compression would make room
		BeforeJoin: func(n *localcluster.Node) error {
			e2e.Put(t, n, config.APIConfPath, e2e.ReadFile(n, config.APIConfPath)+"access:\n  max_request_per_minute: 0\n")
			return e2e.Save(n.Home, saleRulePath, []byte(saleRule(0)))
		},
	})
	t.Cleanup(func() {
		for _, n := range f.Nodes() {
			if t.Failed() {
				t.Logf("%s has %+v, and this log:\n%s", n.Name, diskreserve.At(n.Home), fullLog(n))
			}
		}
	})
	var days []string // the newest first
	for age := 1; age <= oldDays; age++ {
		days = append(days, "")
		for _, n := range f.Nodes() {
			days[age-1] = addOldDay(t, n, age+4, base64.StdEncoding.EncodeToString(randomBytes(t, dayBytes)))
		}
	}
	e2e.Start(t, f)
	check.Must(t, f.WaitMembers(e2e.Within(t, e2e.Patience)))
	awaitStatus(t, f.Master(), "It lasts about")

	read := map[string]int{}
	for _, n := range f.Nodes() {
		read[n.Name] = sellUntilFull(t, n)
	}
	for _, n := range f.Nodes() {
		check.Must(t, n.Kill())
	}
	fillDisk(t, f.Nodes()[2].Home) // another program takes the floor of one reserve
	for _, n := range f.Nodes() {
		check.Must(t, n.Start())
	}
	first := f.Nodes()[0]
	// The free space isn't a sign: it ends a little above or below the floor.
	awaitStatus(t, first, "The files in logs/alerts can't be written: "+diskreserve.ErrReached.Error())
	awaitSales(t, f, func(found map[string]int, isComplete bool) bool { return len(found) == len(read) && !isComplete })

	check.Must(t, os.WriteFile(filepath.Join(mounted, "testudo.yaml"), []byte(withRetention(first, "max_size", "28%")), 0o600))
	awaitStatus(t, first, "Everything is well.")
	awaitSales(t, f, func(found map[string]int, isComplete bool) bool {
		for name, count := range read {
			isComplete = isComplete && found[name] >= count
		}
		return isComplete
	})
	for _, n := range f.Nodes() {
		check.Within(t, e2e.Patience, func() string {
			if hasDayFile(n, days[oldDays-1]) || !hasDayFile(n, days[0]) {
				return n.Name + " must delete its oldest day, and keep its newest"
			}
			return ""
		})
	}
}

// sellUntilFull sends long, numbered events until a node is no longer ready. It returns how many of
// them the node has stored at least.
func sellUntilFull(t *testing.T, n *localcluster.Node) (read int) {
	const maxInSocket = 64 // far more than the sender's buffer holds
	conn := e2e.DialEvents(t, n.Home)
	sent := 0
	var sending sync.WaitGroup
	sending.Go(func() {
		padding := strings.Repeat("a ", 8<<10)
		for ; ; sent++ {
			if _, err := fmt.Fprintf(conn, "1:till:sold %d %s", sent, padding); err != nil {
				return
			}
		}
	})
	stop := context.AfterFunc(t.Context(), func() { conn.Close() })
	defer stop()
	check.Within(t, e2e.Patience, func() string {
		if text, _ := n.Get(t.Context(), "/status"); !strings.Contains(string(text), "apart from the node's reserve") {
			return n.Name + " still writes alerts"
		}
		return ""
	})
	check.Must(t, conn.Close())
	sending.Wait()
	return sent - maxInSocket
}

func awaitStatus(t *testing.T, n *localcluster.Node, want string) {
	t.Helper()
	check.Within(t, e2e.Patience, func() string {
		if output, _ := (&machine{Node: n}).command("status"); !strings.Contains(output, want) {
			return fmt.Sprintf("status lacks %q:\n%s", want, output)
		}
		return ""
	})
}

// awaitSales logs in at the last node, and searches until the number of each node's alerts is right.
// Those of a complete search must be numbered without gaps or repeats.
func awaitSales(t *testing.T, f *localcluster.Cluster, isRight func(found map[string]int, isComplete bool) bool) {
	t.Helper()
	w := &truth{t: t, fleet: f}
	api := w.newClient(&machine{Node: f.Nodes()[2]}, localcluster.APIUser)
	var wrong string
	check.PollSparingly(e2e.Patience, time.Second, func() bool {
		answer, err := w.search(api, "rule:100530")
		found, sums := countSales(t, answer.alerts)
		for name, count := range found {
			if err == nil && answer.isComplete && sums[name] != count*(count-1)/2 {
				t.Fatalf("the %d alerts of %s have a gap or a repeat", count, name)
			}
		}
		wrong = ""
		if err != nil || !isRight(found, answer.isComplete) {
			wrong = fmt.Sprint("a search finds ", found, answer.remarks, err)
		}
		return wrong == ""
	})
	if wrong != "" {
		t.Fatal(wrong)
	}
}

// countSales returns the number of each node's alerts, and the sum of their events' numbers.
func countSales(t *testing.T, alerts []client.Alert) (counts, sums map[string]int) {
	counts, sums = map[string]int{}, map[string]int{}
	for _, alert := range alerts {
		var number int
		_, err := fmt.Sscanf(lineOf(alert), "sold %d", &number)
		check.Must(t, err)
		counts[alert.Node]++
		sums[alert.Node] += number
	}
	return counts, sums
}
