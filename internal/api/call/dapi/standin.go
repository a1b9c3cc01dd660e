package dapi

import "testudo/internal/cluster/transport/session"

// This file lets a worker run a function that its master can't run for it; see Function.Feature.

// offerFunctions announces the features of a master's functions.
func (e *engine) offerFunctions(mux *session.Mux) {
	if !e.master {
		return
	}
	isOffered := map[string]bool{}
	for _, f := range e.registry.Functions() {
		if f.Feature != "" && !isOffered[f.Feature] {
			isOffered[f.Feature] = true
			mux.Offer(f.Feature)
		}
	}
}

// whyAlone returns the value of Call.WhyAlone for a request that starts on this node.
func (e *engine) whyAlone(r *Request, token string) string {
	f := e.registry.find(r.Function)
	if f == nil || f.Feature == "" || e.cfg.Alone {
		return ""
	}
	switch l := e.link(masterName); {
	case e.cfg.Single:
		return "the distributed API is off"
	case e.master:
		return ""
	case l == nil:
		return "it isn't connected to the master"
	case !l.s.PeerHas(f.Feature) && l.s.PeerIsTestudo():
		return "the master runs an older Testudo"
	case !l.s.PeerHas(f.Feature):
		return "the master runs Wazuh"
	case token == "" && l.s.PeerHas(session.FeatureGuarded):
		return "a joined worker needs a login; ask on the master, or use --url"
	}
	return ""
}

// StandsIn reports whether the worker answers a local program's request itself.
func (w *Worker) StandsIn(request []byte) bool {
	r, err := DecodeRequest(request, w.cfg.RequestBytes)
	return err == nil && w.whyAlone(r, r.Token) != ""
}
