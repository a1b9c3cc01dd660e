package web

import (
	"net/http"
	"slices"
	"testing"

	"testudo/internal/api/contract"
	"testudo/internal/installation/errcode"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/long"
)

// excused maps operations to the error that they may return even for a valid request.
var excused = map[string]errcode.Code{
	"changeOwnPassword": errcode.PasswordLength,
	"editDestination":   errcode.UnknownDestination,
	"testDestination":   errcode.UnknownDestination,
	"removeAPIToken":    errcode.UnknownAPIToken,
	"removeDestination": errcode.UnknownDestination,
	"triageAlerts":      errcode.InvalidAct,
	"acceptSource":      errcode.UnknownSource, "revokeAcceptance": errcode.UnknownAcceptance, "revokeKind": errcode.NotAccepted,
	"getBlock": errcode.UnknownBlock, "liftBlock": errcode.UnknownBlock,
	"addSilence": errcode.InvalidSilence, "setSilenceExpiry": errcode.UnknownSilence, "removeSilence": errcode.UnknownSilence,
	"removeTrustedAddress": errcode.UnknownTrust,
	"putFileText":          errcode.FileChanged, "deleteFileText": errcode.FileChanged,
	"listUpdates": errcode.NoScanner, "listCVEs": errcode.NoScanner, "listExposure": errcode.NoScanner, "listFindings": errcode.NoScanner,
	"listUncovered": errcode.NoScanner, "listUncoveredAgents": errcode.NoScanner,
	"clearSyscheck": errcode.AgentVersion, "clearAllSyscheck": errcode.AgentVersion, // these work only for agents older than 3.12
	"getNodeRemotedStats": errcode.StatsAbsent, "getManagerRemotedStats": errcode.StatsAbsent, // a node has no statistics in its first seconds
	"getNodeAnalysisdStats": errcode.StatsAbsent, "getManagerAnalysisdStats": errcode.StatsAbsent,
	// These need a policy or a table that a 4.7.5 node lacks.
	"checkUninstall": errcode.PermissionDenied, "listAccounts": errcode.DatabaseRead, "listAccountGroups": errcode.DatabaseRead,
	"listServices": errcode.DatabaseRead, "listBrowserExtensions": errcode.DatabaseRead,
}

func (s *apiSession) checkValid(r apiRequest) {
	s.t.Helper()
	code, ok := excused[r.op.ID]
	if r.op.Tag == "Vulnerability" {
		code, ok = errcode.NoScanner, true
	}
	if a := s.do(r); len(a.codes()) > 0 && (!ok || !slices.Equal(a.codes(), []int{int(code)})) {
		s.fail(r, a, "a valid request failed")
	}
}

// Each operation gets a valid request, and then requests with one flaw each.
func TestBadInput_EveryFlaw(t *testing.T) {
	long.Only(t, "sends flawed requests to every operation, and restarts nodes")
	onMasterAndWorker(t, func(s *apiSession) {
		for _, op := range operations() {
			valid := s.valid(op)
			s.checkValid(valid)
			s.checkImpossibleAgent(valid)
			for _, v := range s.variants(valid) {
				if s.skips(23) {
					continue
				}
				a := s.doBad(v.apiRequest)
				if a.Error == int(errcode.TooManyEvents) { // rate-limited: retry at another node, which has its own limit
					a = s.logIn(s.Nodes[2], s.user, s.password).doBad(v.apiRequest)
				}
				if v.refused && a.Status != http.StatusBadRequest && a.Status != http.StatusNotAcceptable {
					s.fail(v.apiRequest, a, "not refused")
				}
				if op.ID == "runActiveResponse" && len(v.body) > longMember && a.Data.Affected > 0 {
					s.fail(v.apiRequest, a, "no agent can receive so long a command")
				}
			}
		}
	})
}

// checkImpossibleAgent checks that a request with an out-of-range agent ID doesn't affect
// any real agent.
func (s *apiSession) checkImpossibleAgent(valid apiRequest) {
	s.t.Helper()
	if r, named := onNode(valid, "", "99999999999"); named {
		if a := s.doBad(r); a.Data.Affected > 0 {
			s.fail(r, a, "the request affected an agent")
		}
	}
}

// onNode returns a copy of r that targets the given node and agent. named is false if the
// operation has no parameter for either.
func onNode(r apiRequest, node, agent string) (_ apiRequest, named bool) {
	for name, value := range map[string]string{"node_id": node, "nodes_list": node, "agent_id": agent, "agents_list": agent} {
		if r.op.Param(name) != nil && value != "" {
			r, named = r.with(name, value), true
		}
	}
	return r.noted("for " + node + agent), named
}

func TestBadInput_NodeGone(t *testing.T) {
	onMasterAndWorker(t, func(s *apiSession) {
		gone := s.Nodes[2]
		agent := s.AgentsOf(gone.Name)[0].String()
		gone.Stop()
		s.Wait("the master misses the worker", func() bool { return len(apitest.Items[any](s.client.Get("/cluster/nodes"))) == 2 })
		for _, op := range long.Sample(operations(), 3) {
			for _, node := range []string{"nosuch", gone.Name} {
				if r, named := onNode(s.valid(op), node, ""); named {
					if a := s.doBad(r); a.Data.Affected > 0 || !slices.Contains(a.codes(), int(errcode.NodeAbsent)) && op.ID != "getClusterHealth" { // getClusterHealth treats the node as a filter and reports no error
						s.fail(r, a, "the answer doesn't say that the node is unknown")
					}
				}
			}
			if r, named := onNode(s.valid(op), "", agent); named {
				s.do(r)
			}
			if op.ID != "restartNodes" && op.ID != "restartManager" { // skip restarts: Settle would then wait for the stopped worker's agents
				s.do(s.valid(op))
			}
		}
	})
}

func TestBadInput_MasterGone(t *testing.T) {
	t.Parallel()
	w := startTarget(t, apitest.Users{})
	s := w.logIn(w.Nodes[1], apitest.User, apitest.UserPassword)
	w.Master().Stop()
	w.Wait("the worker misses the master", func() bool { return s.send(s.valid(contract.Find(http.MethodGet, "/"))).Status != http.StatusOK })
	for _, op := range long.Sample(operations(), 3) {
		r := s.valid(op)
		if a := s.send(r); a.Error != int(errcode.NotConnected) {
			s.fail(r, a, "the answer doesn't say that the master is gone")
		}
	}
}
