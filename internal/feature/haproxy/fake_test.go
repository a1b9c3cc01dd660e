package haproxy

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/platform/sorted"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/memnet"
)

const (
	password   = "open-sesame"
	globalText = "# global\nglobal # of the site\n  tune.bufsize 32768\n"
)

// world is a cluster, its agents, and an HAProxy with its Data Plane API. Lock it to change
// it while a helper runs.
type world struct {
	sync.Mutex
	t       *testing.T
	network *memnet.Network
	log     *check.Log
	health  *status.Board
	set     *config.HAProxy

	major   int
	answer  http.HandlerFunc          // replaces the API if it isn't nil
	refuse  string                    // requests that begin with this fail
	slow    func(request string) bool // selects the requests that take effect only after a second
	version int
	conf    map[string]object // keyed by API version 3 path, such as "backends/b/servers/m"
	draft   map[string]object // the open transaction
	text    string            // the configuration as a file; only hard-stop-after takes effect
	reloads int

	states  map[string]string // "drain" or "maint", for servers whose state was set explicitly
	down    map[string]time.Time
	sticky  bool   // agents return to their server, as with "balance source"
	silent  string // a node that reports no agents, although its server has connections
	nodes   []Node
	agents  map[string]*connection
	asked   []int // size of each chunk
	refused int   // agents that found no server
}

type connection struct {
	server string
	old    bool // the connection belongs to a process from before a reload
}

func newWorld(t *testing.T, major int, nodes ...string) *world {
	w := &world{
		t: t, network: memnet.New(), log: check.NewLog(), health: status.NewBoard(), set: config.DefaultHAProxy(), major: major, version: 1, text: globalText,
		conf: map[string]object{"global": {"maxconn": 4000}}, states: map[string]string{}, down: map[string]time.Time{}, agents: map[string]*connection{},
	}
	w.set.Address, w.set.User, w.set.Password, w.set.Backend, w.set.AgentPort = "10.0.0.9", "admin", password, "b", 1600
	for _, name := range nodes {
		w.nodes = append(w.nodes, Node{name, name + ".example"})
	}
	listener, err := w.network.Host("10.0.0.9").Listen("tcp", ":5555")
	if err != nil {
		t.Fatal(err)
	}
	server := &http.Server{Handler: w, ReadHeaderTimeout: time.Minute}
	go func() { _ = server.Serve(listener) }()
	t.Cleanup(func() { _ = server.Close() })
	return w
}

// configure gives HAProxy the configuration that a Wazuh master leaves behind, with a
// server for each node.
func (w *world) configure() *world {
	w.conf["global"]["hard_stop_after"] = 600_000
	w.conf["backends/b"], w.conf["frontends/b_front"] = object{"name": "b"}, object{"name": "b_front"}
	w.conf["frontends/b_front/binds/b_front_bind"] = object{"name": "b_front_bind", "port": 1600}
	for _, n := range w.nodes {
		w.conf["backends/b/servers/"+n.Name] = object{"name": n.Name, "address": n.Address}
	}
	return w
}

func (w *world) connect(server string, agents int) {
	for range agents {
		w.agents[fmt.Sprintf("%04d", len(w.agents)+1)] = &connection{server: server}
	}
}

// start runs a helper until stop is called or the test ends.
func (w *world) start() (h *Helper, stop func()) {
	h = New(Config{
		Settings: w.set, Self: "m", Cluster: w, Grace: 12 * time.Second, Dial: w.network.Host("10.0.0.1").DialContext,
		Log: slog.New(slog.NewTextHandler(w.log, nil)), Health: w.health, Lookup: lookup,
	})
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { _ = h.Run(ctx) })
	stop = func() { cancel(); running.Wait() }
	w.t.Cleanup(stop)
	return h, stop
}

// after lets virtual time pass, and then calls f with the world locked.
func (w *world) after(d time.Duration, f func()) {
	<-time.After(d)
	synctest.Wait()
	w.Lock()
	defer w.Unlock()
	f()
}

// want waits for d, and then checks the number of reloads and each server's connections in
// HAProxy's current process.
func (w *world) want(d time.Duration, want string) {
	w.t.Helper()
	var got string
	w.after(d, func() { got = fmt.Sprintf("%d reloads %v", w.reloads, w.load()) })
	if got != want || w.refused > 0 {
		w.t.Fatalf("got %s, want %s; %d agents found no server\n%s", got, want, w.refused, w.log)
	}
}

func (w *world) load() map[string]int {
	load := map[string]int{}
	for _, s := range below(w.conf, "backends/b/servers") {
		load[s["name"].(string)] = 0
	}
	for _, c := range w.agents {
		if !c.old {
			load[c.server]++
		}
	}
	return load
}

func (w *world) Nodes() []Node {
	w.Lock()
	defer w.Unlock()
	return slices.Clone(w.nodes)
}

func (w *world) Agents(context.Context) (map[string][]string, error) {
	w.Lock()
	defer w.Unlock()
	byNode := map[string][]string{}
	for _, id := range sorted.Keys(w.agents) {
		byNode[w.agents[id].server] = append(byNode[w.agents[id].server], id)
	}
	delete(byNode, w.silent)
	return byNode, nil
}

// Reconnect connects each agent to the usable server with the fewest connections.
func (w *world) Reconnect(_ context.Context, ids []string) (int, error) {
	w.Lock()
	defer w.Unlock()
	w.asked = append(w.asked, len(ids))
	if w.sticky {
		return len(ids), nil
	}
	for _, id := range ids {
		w.agents[id].old = true
	}
	load := w.load()
	usable := slices.DeleteFunc(sorted.Keys(load), func(name string) bool { return w.state(name) != "UP" })
	if len(usable) == 0 {
		w.refused += len(ids)
		return len(ids), nil
	}
	for _, id := range ids {
		name := slices.MinFunc(usable, func(a, b string) int { return load[a] - load[b] })
		w.agents[id] = &connection{server: name}
		load[name]++
	}
	return len(ids), nil
}

func (w *world) state(server string) string {
	switch {
	case !w.down[server].IsZero():
		return "DOWN"
	case w.states[server] != "":
		return strings.ToUpper(w.states[server])
	}
	return "UP"
}

func below(conf map[string]object, path string) []object {
	list := []object{}
	for _, key := range sorted.Keys(conf) {
		if name, ok := strings.CutPrefix(key, path+"/"); ok && !strings.Contains(name, "/") {
			list = append(list, conf[key])
		}
	}
	return list
}

var flatPath = regexp.MustCompile(`^(configuration|runtime)/(servers|binds)`)

func (w *world) ServeHTTP(out http.ResponseWriter, r *http.Request) {
	if w.slow != nil && w.slow(r.Method+" "+r.URL.Path) {
		body, _ := io.ReadAll(r.Body)
		r.Body = io.NopCloser(bytes.NewReader(body))
		<-time.After(time.Second)
	}
	w.Lock()
	if answer := w.answer; answer != nil {
		w.Unlock()
		answer(out, r)
		return
	}
	defer w.Unlock()
	path, known := strings.CutPrefix(r.URL.Path, fmt.Sprintf("/v%d/services/haproxy/", w.major))
	if q := r.URL.Query(); w.major == 2 && q.Has("backend") {
		path = flatPath.ReplaceAllString(path, "$1/backends/"+q.Get("backend")+"/$2")
	} else if w.major == 2 && q.Has("frontend") {
		path = flatPath.ReplaceAllString(path, "$1/frontends/"+q.Get("frontend")+"/$2")
	}
	var answer any
	code := http.StatusNotFound
	switch user, given, _ := r.BasicAuth(); {
	case !known:
	case user != "admin" || given != password:
		code = http.StatusUnauthorized
	case w.refuse != "" && strings.HasPrefix(r.Method+" "+path, w.refuse):
		code, answer = http.StatusInternalServerError, object{"message": "it failed"}
	case path == "configuration/raw" && r.Method == http.MethodGet && w.major == 3:
		_, _ = io.WriteString(out, w.text)
		return
	case path == "configuration/raw" && r.Method == http.MethodPost:
		code = w.replaceText(r)
	default:
		if answer = w.serve(r, path); answer != nil {
			code = http.StatusOK
		}
	}
	out.WriteHeader(code)
	_ = json.NewEncoder(out).Encode(answer)
}

// replaceText handles the upload of a whole configuration, and returns the status.
func (w *world) replaceText(r *http.Request) int {
	text, _ := io.ReadAll(r.Body)
	q, found := r.URL.Query(), regexp.MustCompile(`hard-stop-after (\d+)ms`).FindSubmatch(text)
	if found == nil || r.Header.Get("Content-Type") != "text/plain" || q.Get("skip_reload") != "true" || q.Get("version") != fmt.Sprint(w.version) {
		return http.StatusBadRequest
	}
	w.text, w.version, w.conf["global"]["hard_stop_after"] = string(text), w.version+1, json.Number(found[1])
	return http.StatusCreated
}

// serve handles one request and returns the reply, or nil if the real API would refuse the
// request.
func (w *world) serve(r *http.Request, path string) any {
	body := object{}
	_ = json.NewDecoder(r.Body).Decode(&body)
	key, isConf := strings.CutPrefix(path, "configuration/")
	switch request := r.Method + " " + path; {
	case request == "GET configuration/version":
		return w.version
	case request == "POST transactions" && w.draft == nil && r.URL.Query().Get("version") == fmt.Sprint(w.version):
		w.draft = maps.Clone(w.conf)
		return object{"id": "t1"}
	case request == "DELETE transactions/t1":
		w.draft = nil
	case request == "PUT transactions/t1" && w.draft != nil && r.URL.Query().Get("force_reload") == "true":
		w.conf, w.draft, w.version, w.reloads = w.draft, nil, w.version+1, w.reloads+1
		for _, c := range w.agents {
			c.old = true
		}
	case request == "GET stats/native":
		return w.statistics()
	case strings.HasPrefix(request, "PUT runtime/backends/b/servers/"):
		name := path[strings.LastIndex(path, "/")+1:]
		if w.states[name] = body["admin_state"].(string); w.states[name] == "ready" {
			delete(w.states, name)
		} else if !slices.ContainsFunc(slices.Collect(maps.Keys(w.load())), func(s string) bool { return s != "m" && w.state(s) == "UP" }) && name != "m" {
			w.t.Errorf("with %s drained, no agent could connect if the master died", name)
		}
	case request == "GET configuration/raw" && w.major == 2:
		return object{"_version": w.version, "data": w.text}
	case isConf && r.Method == http.MethodGet:
		var data any = below(w.conf, key)
		if key == "global" {
			data = w.conf[key]
		}
		if w.major == 2 {
			return object{"_version": w.version, "data": data}
		}
		return data
	case !isConf || w.draft == nil || r.URL.Query().Get("transaction_id") != "t1":
		return nil
	case r.Method == http.MethodPost && w.draft[fmt.Sprint(key, "/", body["name"])] == nil:
		w.draft[fmt.Sprint(key, "/", body["name"])] = body
	case r.Method == http.MethodDelete && w.draft[key] != nil:
		delete(w.draft, key)
	default:
		return nil
	}
	return body
}

func (w *world) statistics() any {
	var list []object
	for name, connections := range w.load() {
		stats := object{"status": w.state(name), "scur": connections, "weight": 1}
		if since := w.down[name]; !since.IsZero() {
			stats["lastchg"] = time.Since(since) / time.Second
		}
		list = append(list, object{"name": strings.ToLower(name), "stats": stats})
	}
	if w.major == 2 {
		return []object{{"stats": list}}
	}
	return object{"stats": list}
}
