package dapi

import (
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/wazuhversion"
)

// daemons lists the names that a request's "basic_services" field may contain.
var daemons = []string{
	"wazuh-agentlessd", "wazuh-analysisd", "wazuh-authd", "wazuh-csyslogd", "wazuh-dbd", "wazuh-monitord",
	"wazuh-execd", "wazuh-integratord", "wazuh-logcollector", "wazuh-maild", "wazuh-remoted", "wazuh-reportd",
	"wazuh-syscheckd", "wazuh-clusterd", "wazuh-modulesd", "wazuh-db", "wazuh-apid",
}

// defaultDaemons lists the daemons that must be running if a request has no
// "basic_services" field. The last one is not required on an installation of type
// "local".
var defaultDaemons = []string{"wazuh-modulesd", "wazuh-analysisd", "wazuh-execd", "wazuh-db", "wazuh-remoted"}

// statusFunction is the API function that reports the state of the daemons, so it must
// work even if they aren't running.
const statusFunction = "wazuh.manager.get_status"

// Daemons reports the state of this node's daemons.
type Daemons interface {
	// State returns "running", "stopped", "failed" or "restarting".
	State(name string) string
}

// Readiness configures the check that the daemons needed by a request are running.
type Readiness struct {
	Daemons   Daemons                  // if nil, all daemons count as running
	Installed func(daemon string) bool // daemons that aren't installed needn't run; if nil, all count as installed
	Embedded  []string                 // daemons that this process replaces; always ready
	Local     bool                     // the installation has type "local", and so no wazuh-remoted
	Release   *wazuhversion.Current    // decides whether error 1017 is an internal error; may be nil
}

// readiness caches the states of the daemons for a short time (readyFor), because
// reading them takes longer than running most API functions.
type readiness struct {
	Readiness

	mu    sync.Mutex
	until time.Time
	known map[string]string
}

const readyFor = 500 * time.Millisecond

var errDaemon = errors.New("basic_services names an unknown daemon")

// check returns error 1017 if a daemon that the request needs isn't ready.
func (r *readiness) check(q *Request, here result.Origin) error {
	if q.Function.Key() == statusFunction {
		return nil
	}
	needed := q.Services
	if len(needed) == 0 {
		needed = defaultDaemons
		if r.Local {
			needed = defaultDaemons[:len(defaultDaemons)-1]
		}
	}
	var missing []string
	for _, name := range needed {
		if !slices.Contains(daemons, name) {
			return errDaemon
		}
		if state := r.state(name); state != "" {
			missing = append(missing, name+"->"+state)
		}
	}
	if len(missing) == 0 {
		return nil
	}
	node := here.Node
	if !here.Readable {
		node = result.UnknownNode
	}
	err := errcode.New(errcode.DaemonsNotReady, map[string]any{
		"node_name": node, "not_ready_daemons": strings.Join(missing, ", "),
	})
	if r.Release.Get().IsNotReadyInternal() {
		err.Class = errcode.ClassInternal
	}
	return err
}

// state returns the state of a daemon that isn't ready, or "" if it is ready.
func (r *readiness) state(name string) string {
	if r.Daemons == nil || slices.Contains(r.Embedded, name) {
		return ""
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if now := time.Now(); !now.Before(r.until) {
		r.known, r.until = make(map[string]string), now.Add(readyFor)
	}
	state, known := r.known[name]
	if !known {
		state = r.readState(name)
		r.known[name] = state
	}
	return state
}

func (r *readiness) readState(name string) string {
	switch state := r.Daemons.State(name); state {
	case "failed", "restarting":
		return state
	case "stopped":
		if r.Installed == nil || r.Installed(name) {
			return state
		}
	}
	return ""
}
