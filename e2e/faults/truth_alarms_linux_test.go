package faults

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/lab/poll"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/long"
)

var (
	clockFaults   = []string{"clock-ahead", "clock-behind", "start-ahead", "pass-days"} // days pass on one node after another
	networkFaults = []string{"partition", "block-inbound", "block-outbound", "stale-names", "hang-disk"}
)

// causes lists the kinds of steps that may raise a condition. In a story without them, it is a false alarm.
var causes = map[string][]string{
	"agents-refused":              nil,
	"agents-share-key":            {"clone"},
	"agents-turned-away":          nil,
	"clock-differs":               clockFaults,
	"disk-hung":                   {"hang-disk"},
	"heartbeat-failing":           nil,
	"master-takes-no-connections": networkFaults,
	"node-unreachable":            networkFaults,
	"sender-token-removed":        nil,
	"sender-token-unknown":        nil,
	"spool-not-synced":            nil,
	"strangers-refused":           nil,
	"trusted-list-broken":         nil,
}

// falseAlarm returns the first problem that no step of the story explains, or "".
func falseAlarm(problems []problem, story []string) string {
	for _, p := range problems {
		name, _, _ := strings.Cut(p.Name, ":")
		kinds, isListed := causes[name]
		if isListed && !hasStep(story, kinds...) {
			return fmt.Sprintf("status has the false alarm %q", p)
		}
	}
	return ""
}

// hasStep reports whether a story has a step of one of the kinds.
func hasStep(story []string, kinds ...string) bool {
	return slices.ContainsFunc(story, func(step string) bool {
		kind, _, _ := strings.Cut(step, " ")
		return slices.Contains(kinds, kind)
	})
}

// workVariable sets the duration of TestTruth_OrdinaryWork.
const workVariable = "TESTUDO_WORK"

// ordinarySteps are the kinds of steps that are no faults.
var ordinarySteps = []string{"change-rule", "back-up", "transfer", "drain", "move", "install", "flip-check", "scale-down", "reinstall", "scale-out"}

// Ordinary work with rolling restarts raises no false alarm, not even for a moment, and the heartbeat goes on.
func TestTruth_OrdinaryWork(t *testing.T) {
	duration := time.Second // one round
	if text := os.Getenv(workVariable); text == "" {
		long.Only(t, "restarts all nodes, and takes further steps")
	} else {
		var err error
		duration, err = time.ParseDuration(text)
		check.Must(t, err)
	}
	random := rand.New(rand.NewPCG(seedOf(t), 0))
	w := newTruth(t, "elected direct bucket")
	beats := w.addHeartbeat()
	defer poll.Start(t.Context(), func(ctx context.Context) { poll.Every(ctx, time.Second, w.watchForFalseAlarms) })()
	restartAll := []string{"ctl", "restart"}
	for _, m := range w.machines {
		restartAll = append(restartAll, m.Name)
	}
	for began := time.Now(); time.Since(began) < duration; {
		before, roundBegan := beats.Load(), time.Now()
		w.playStep("restart-all", func() { w.operate(restartAll...) })
		for range 2 {
			w.play(w.chooseStep(random, ordinarySteps...))
		}
		w.heal()
		check.Eventually(t, "the heartbeat goes on", func() bool { return beats.Load() > before })
		e2e.Pause(t, time.Until(roundBegan.Add(duration/30)))
	}
	w.finish()
}

// addHeartbeat lets the cluster call a server, and returns the count of its calls.
func (w *truth) addHeartbeat() *atomic.Int64 {
	beats := new(atomic.Int64)
	server := httptest.NewServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { beats.Add(1) }))
	w.t.Cleanup(server.Close)
	master := w.master()
	e2e.Put(w.t, master.Node, layout.Settings, e2e.ReadFile(master.Node, layout.Settings)+fmt.Sprintf("heartbeat: {url: %q, interval: 5s}\n", server.URL))
	return beats
}

// watchForFalseAlarms asks one node for its status, whatever step is under way.
func (w *truth) watchForFalseAlarms() {
	status, _ := w.machines[rand.N(len(w.machines))].status() // it may be restarting
	if wrong := falseAlarm(status.Problems, nil); wrong != "" {
		w.t.Error(wrong)
	}
}
