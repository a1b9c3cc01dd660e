package haproxy

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func eachVersion(t *testing.T, test func(t *testing.T, major int)) {
	for _, major := range []int{2, 3} {
		t.Run(fmt.Sprint("v", major), func(t *testing.T) { synctest.Test(t, func(t *testing.T) { test(t, major) }) })
	}
}

func (w *world) wantCondition(text string) {
	w.t.Helper()
	all := w.health.All()
	if text == "" && len(all) > 0 || text != "" && (len(all) != 1 || !strings.Contains(all[0].Detail, text) || all[0].Remedy == "") {
		w.t.Fatalf("conditions: got %+v, want %q", all, text)
	}
}

func TestCreatesEverythingWithOneReload(t *testing.T) {
	eachVersion(t, func(t *testing.T, major int) {
		w := newWorld(t, major, "M", "spare")
		w.set.Resolver, w.set.Excluded = "dns", []string{"spare"}
		h, _ := w.start()
		w.after(10*time.Second, func() { w.nodes = append(w.nodes, Node{"w1", "10.0.0.2"}) })
		w.want(time.Hour, "1 reloads map[M:0 w1:0]")
		got, _ := json.Marshal(w.conf)
		want := `{"backends/b":{"balance":{"algorithm":"leastconn"},"mode":"tcp","name":"b"},` +
			`"backends/b/servers/M":{"address":"M.example","check":"enabled","init-addr":"last,libc,none","name":"M","port":1600,"resolvers":"dns"},` +
			`"backends/b/servers/w1":{"address":"10.0.0.2","check":"enabled","name":"w1","port":1600},` +
			`"frontends/b_front":{"default_backend":"b","mode":"tcp","name":"b_front"},` +
			`"frontends/b_front/binds/b_front_bind":{"name":"b_front_bind","port":1600},"global":{"hard_stop_after":120000,"maxconn":4000}}`
		if string(got) != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
		if s := h.Status(); len(s.Servers) != 2 || s.Servers[0].State != "UP" || s.Problem != "" {
			t.Errorf("status: %+v", s)
		}
	})
}

func TestNewNode_OnlyTheSurplusChangesItsNode(t *testing.T) {
	eachVersion(t, func(t *testing.T, major int) {
		w := newWorld(t, major, "m", "w1").configure()
		w.connect("m", 600)
		w.connect("w1", 600)
		before := maps.Clone(w.agents)
		w.nodes = append(w.nodes, Node{"w2", "10.0.0.3"})
		w.start()
		w.want(12*time.Second+hardStopAfter(1200, 3, w.set), "1 reloads map[m:400 w1:400 w2:400]")
		w.want(time.Hour, "1 reloads map[m:400 w1:400 w2:400]")
		for id, c := range w.agents {
			if c.server != "w2" && c.server != before[id].server {
				t.Fatalf("agent %s went from %s to %s", id, before[id].server, c.server)
			}
		}
		if got := fmt.Sprint(w.asked, w.states, w.conf["global"]["hard_stop_after"]); got != "[300 100 300 100 300 100] map[] 600000" {
			t.Errorf("chunks, states and hard-stop-after: %s", got)
		}
	})
}

func TestNewMaster_WaitsForItsWorkers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 2, "m", "w1", "w2", "w3").configure()
		w.connect("m", 100)
		w.nodes, w.states["w1"], w.states["w3"], w.down["w2"] = w.nodes[:1], "drain", "maint", time.Now()
		w.start()
		w.after(time.Second, func() {
			if fmt.Sprint(w.states) != "map[w3:maint]" {
				t.Errorf("states: %v", w.states)
			}
		})
		w.want(239*time.Minute, "0 reloads map[m:100 w1:0 w2:0 w3:0]")
		w.want(5*time.Minute, "1 reloads map[m:50 w1:50 w3:0]")
	})
}

func TestExcludedNodeLosesItsAgents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 2, "m", "w1", "w2").configure()
		w.connect("m", 20)
		w.connect("w1", 20)
		w.connect("w2", 20)
		w.set.Excluded = []string{"m"}
		w.start()
		w.want(time.Minute, "1 reloads map[w1:30 w2:30]")
	})
}

// migrating returns a world whose helper reloads HAProxy at 12 s. At 17 s it drains all
// servers but w1, and moves w1's agents in three chunks.
func migrating(t *testing.T) *world {
	w := newWorld(t, 2, "m", "w1", "w2").configure()
	for _, n := range w.nodes {
		w.connect(n.Name, 1200)
	}
	w.nodes = append(w.nodes, Node{"w3", "10.0.0.3"})
	return w
}

func TestMigration_NeverLeavesServersDrained(t *testing.T) {
	for name, interrupt := range map[string]func(w *world, stop func()){
		"the role ends":           func(_ *world, stop func()) { stop() },
		"hard-stop-after is near": func(w *world, _ func()) { w.after(13*time.Second+time.Millisecond, func() { w.wantCondition("") }) },
		"the only ready server dies": func(w *world, _ func()) {
			w.after(0, func() { w.down["w1"], w.down["w2"], w.down["w3"] = time.Now(), time.Now(), time.Now() })
			w.after(5*time.Second, func() {})
		},
		"the API fails for a moment": func(w *world, _ func()) {
			w.after(0, func() { w.refuse = "PUT runtime" })
			w.after(15*time.Second, func() { w.refuse = "" })
			w.after(settleTime, func() {})
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := migrating(t)
				w.conf["global"]["hard_stop_after"] = 20_000
				_, stop := w.start()
				w.after(18*time.Second, func() {
					if w.states["m"] != "drain" {
						t.Fatalf("no migration: %s", w.log)
					}
				})
				interrupt(w, stop)
				w.after(0, func() {
					if len(w.states) > 0 || w.refused > 0 {
						t.Errorf("states %v; %d agents found no server", w.states, w.refused)
					}
				})
			})
		})
	}
}

func TestMigration_KeepsMaintenance(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := migrating(t)
		w.start()
		w.after(18*time.Second, func() { w.states["w1"] = "maint" })
		w.after(time.Hour, func() {
			if fmt.Sprint(w.states) != "map[w1:maint]" {
				t.Errorf("states: %v", w.states)
			}
		})
	})
}

// If the role ends during a slow request, no server may stay drained and HAProxy must
// reload once. The API completes a request even if its client has disconnected.
func TestRoleEndsDuringRequest(t *testing.T) {
	for path, at := range map[string]time.Duration{"transactions/t1": 12 * time.Second, "runtime/servers/m": 17 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			w := migrating(t)
			var delayed atomic.Bool
			w.slow = func(request string) bool { return request == "PUT /v2/services/haproxy/"+path && !delayed.Swap(true) }
			_, stop := w.start()
			w.after(at+time.Millisecond, func() {})
			stop()
			w.after(time.Minute, func() {
				if !delayed.Load() || w.reloads != 1 || len(w.states) > 0 {
					t.Errorf("%s: delayed %v, %d reloads, states %v", path, delayed.Load(), w.reloads, w.states)
				}
			})
		})
	}
}

func TestRebalance(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 2, "m", "w1").configure()
		w.connect("m", 1000)
		w.start()
		w.want(71*time.Second, "0 reloads map[m:1000 w1:0]")
		w.want(2*time.Second, "0 reloads map[m:700 w1:300]")
		w.want(5*time.Second, "0 reloads map[m:500 w1:500]")
		w.after(time.Hour, func() { w.sticky = true; w.asked = nil; w.connect("m", 400) })
		w.after(5*time.Hour, func() {
			if len(w.asked) < 5 || len(w.asked) > 11 {
				t.Errorf("moves that don't help were made %d times", len(w.asked))
			}
		})
	})
}

func TestBrokenAPI(t *testing.T) {
	text := func(code int, text string) http.HandlerFunc {
		return func(out http.ResponseWriter, _ *http.Request) {
			out.Header().Set("Location", "/elsewhere")
			out.WriteHeader(code)
			_, _ = io.WriteString(out, text)
		}
	}
	for want, damage := range map[string]func(w *world){
		"Error 3044":                 func(w *world) { w.answer = func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() } },
		"Error 3046":                 func(w *world) { w.answer = text(401, password) },
		"Error 3047":                 func(w *world) { w.answer = text(404, "") },
		"Error 3049":                 func(w *world) { w.answer = text(200, "<html>") },
		"status 307":                 func(w *world) { w.answer = text(307, "") },
		"more than 8388608 bytes":    func(w *world) { w.answer = text(200, strings.Repeat(" ", maxAnswer)+"1") },
		"Error 3048":                 func(w *world) { w.refuse = "GET stats" },
		`500 "it failed"`:            func(w *world) { w.refuse = "PUT transactions" },
		"POST configuration/servers": func(w *world) { w.refuse = "POST configuration/backends/b/servers" },
	} {
		t.Run(want, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t, 2, "m").configure()
				w.nodes = append(w.nodes, Node{"w1", "10.0.0.2"})
				damage(w)
				w.start()
				w.want(150*time.Second, "0 reloads map[m:0]")
				w.wantCondition(want)
				if log := w.log.String(); strings.Count(log, "level=WARN") != 1 || strings.Contains(log, password) {
					t.Errorf("want one warning, without the password:\n%s", log)
				}
				w.after(0, func() { w.answer, w.refuse = nil, "" })
				w.want(2*time.Minute, "1 reloads map[m:0 w1:0]")
				w.wantCondition("")
			})
		})
	}
}

func TestOddConfiguration(t *testing.T) {
	for want, damage := range map[string]func(w *world){
		`frontend "old" binds port 1600`: func(w *world) {
			w.conf["frontends/old"], w.conf["frontends/old/binds/x"] = object{"name": "old"}, object{"port": 1600}
		},
		`node "a#b"`:        func(w *world) { w.nodes = append(w.nodes, Node{"a#b", "10.0.0.2"}) },
		`node ".."`:         func(w *world) { w.nodes = append(w.nodes, Node{"..", "10.0.0.2"}) },
		"no section global": func(w *world) { w.conf["global"], w.text = nil, "defaults\n" },
		"too many servers": func(w *world) {
			for i := range maxServers {
				w.conf[fmt.Sprint("backends/b/servers/", i)] = object{"name": fmt.Sprint(i)}
			}
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, 2, "m").configure()
			damage(w)
			w.start()
			w.after(time.Minute, func() {
				w.wantCondition(want)
				if w.reloads > 0 {
					t.Errorf("%s: HAProxy was reloaded", want)
				}
			})
		})
	}
}

func TestUndoneChangeIsRepeatedRarely(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, 2, "m").configure()
		w.nodes = append(w.nodes, Node{"w1", "10.0.0.2"})
		w.start()
		w.after(time.Minute, func() { delete(w.conf, "backends/b/servers/w1") })
		w.want(8*time.Minute, "1 reloads map[m:0]")
		w.wantCondition("undone")
		w.want(2*time.Minute, "2 reloads map[m:0 w1:0]")
	})
}
