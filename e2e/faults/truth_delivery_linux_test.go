package faults

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"

	"testudo/internal/lab/localcluster"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
)

// truthCollector is the destination of all sales. It stands for Splunk, because a node repeats a
// delivery to Splunk that a kill has interrupted.
type truthCollector struct {
	isRefusing atomic.Bool

	mu       sync.Mutex
	arrivals map[string]int // by the text of the line
}

func (c *truthCollector) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if c.isRefusing.Load() {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	var envelope struct {
		Event struct {
			Log string `json:"full_log"`
		}
	}
	for in := json.NewDecoder(r.Body); in.Decode(&envelope) == nil; {
		c.mu.Lock()
		c.arrivals[envelope.Event.Log]++
		c.mu.Unlock()
	}
}

func (c *truthCollector) arrivalsOf(line *logLine) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.arrivals[line.text]
}

// addCollector starts the collector, and names it in the first master's settings.
func (w *truth) addCollector(n *localcluster.Node) {
	w.collector.arrivals = map[string]int{}
	server := httptest.NewServer(&w.collector)
	w.t.Cleanup(server.Close)
	section := "<integration><name>splunk</name><hook_url>" + server.URL + "</hook_url><api_key>token</api_key><rule_id>100530</rule_id></integration>"
	check.Must(w.t, e2e.EditConf(n, "</ossec_config>", section+"</ossec_config>"))
}

// refuseAlerts lets the collector refuse everything, until "testudo status" reports that.
func (w *truth) refuseAlerts() {
	w.collector.isRefusing.Store(true)
	defer w.collector.isRefusing.Store(false)
	check.Within(w.t, settleTime, func() string {
		master := w.master()
		e2e.SendEvent(w.t, master.Node, "1:probe:sold nothing")
		if output, _ := master.command("status", "--json"); !strings.Contains(output, "alerts-undelivered") {
			return "status doesn't report the refusals: " + output
		}
		return ""
	})
}

// askCollector demands every sale that a search has found on a running node, once.
func (w *truth) askCollector(*machine) string {
	return w.judgeHosts(func(h *truthHost) string {
		for _, line := range h.lines {
			isDue := line.isFound && !line.isLost && !line.isTooOld && line.stay.at.isPresent() && strings.HasPrefix(line.text, "sold ")
			switch arrivals := w.collector.arrivalsOf(line); {
			case isDue && arrivals == 0:
				return fmt.Sprintf("has sent %q to %s, but the collector lacks it", line.text, line.stay.at.Name)
			case arrivals > 1 && !line.mayRepeat && !line.stay.isKilled:
				return w.lie(fmt.Sprintf("has sent %q to %s, and the collector has got it %d times", line.text, line.stay.at.Name, arrivals))
			}
		}
		return ""
	})
}
