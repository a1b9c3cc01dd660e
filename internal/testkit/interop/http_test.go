//go:build interop

package interop

import (
	"encoding/json"
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"testing"

	gocmp "github.com/google/go-cmp/cmp"

	"testudo/internal/testkit/need"
)

// httpAnswer is the answer to one request.
type httpAnswer struct {
	Status int
	Body   any // decoded JSON, or the text
}

// Testudo's HTTP API answers like Wazuh's. The reference is wazuh-apid on a Wazuh worker
// under a Wazuh master. A Testudo worker in that cluster must give the same answers. In a
// second cluster, a Testudo master and the wazuh-apid of its worker must give the same
// statuses and error numbers as the reference.
func TestHTTP(t *testing.T) {
	need.Reference.Require(t)
	t.Parallel()
	first, second := httpCluster(t, theirs), httpCluster(t, ours)
	reference, our := first.workers[1].api(), first.workers[0].api()
	checkNoEscape(our)
	want, ourWorker := reference.play(), our.play()
	ourMaster, theirWorker := second.master.api().play(), second.workers[1].api().play()

	for i, request := range httpRequests() {
		compareOutcome := func(where string, got httpAnswer) {
			if got.outcome() != want[i].outcome() {
				t.Errorf("%s at %s: got %s, want %s\n%.600s", request, where, got.outcome(), want[i].outcome(), text(got.Body))
			}
		}
		if matchesAny(otherOutcomes, request) {
			continue
		}
		compareOutcome("our worker", ourWorker[i])
		if diff := gocmp.Diff(want[i], ourWorker[i], ignoreWording); diff != "" && !matchesAny(otherBodies, request) {
			t.Errorf("%s at our worker (-Wazuh +Testudo):\n%s", request, short(diff))
		}
		if !matchesAny(otherOutcomesByMaster, request) {
			compareOutcome("our master", ourMaster[i])
			compareOutcome("the Wazuh worker of our master", theirWorker[i])
		}
	}
}

// checkNoEscape checks that an "or" in the parameter q can't bypass the filter agents_list
// on a Wazuh master. The last two queries would bypass it even if they were wrapped in
// parentheses.
func checkNoEscape(our httpAPI) {
	token := our.goodToken("wazuh:wazuh")
	for _, q := range []string{"id=1,id>0", "id=1;(&id>0),(id>0;&)id>0", "name=a[,(&id>0),(id>0,&)id>0]"} {
		if _, answer := our.send(token, "GET", "/agents?agents_list=001&select=id&q="+url.QueryEscape(q), ""); strings.Contains(answer, `"002"`) {
			our.cluster.t.Errorf("%s escapes the list of agents: %s", q, answer)
		}
	}
}

// httpCluster starts a mixed cluster with four agents. Agents with odd IDs report to the
// Wazuh worker w2, and the others to the Testudo worker w1.
func httpCluster(t *testing.T, m impl) *cluster {
	c := apiCluster(t, mixedUnder(m))
	k := newAgentSet(c, 4)
	c.master.write("etc/lists/audit-keys", "key:value\n")
	c.master.write(shared+"agent-template.conf", "<agent_config>\n</agent_config>\n")
	for _, n := range c.nodes() {
		if n.impl == ours {
			n.write("api/configuration/api.yaml", fmt.Sprintf("host: 127.0.0.1\nport: %d\naccess:\n  max_request_per_minute: 0\n", n.apiPort))
		}
	}
	c.start()
	k.enrol()
	k.report(1, k.ids(nil))
	k.assign(someGroups(k.ids(nil), 0))
	for id, n := range k.at {
		n.exec(fmt.Sprintf("agent %03d sql SELECT 1", id)) // creates the agent's database
	}
	k.waitAlike()
	c.master.api() // starting Wazuh's API creates the user database
	return c
}

// play sends all requests in order.
func (a httpAPI) play() (answers []httpAnswer) {
	token := a.goodToken("wazuh:wazuh")
	for _, request := range httpRequests() {
		method, rest, _ := strings.Cut(request, " ")
		target, body, _ := strings.Cut(rest, " ")
		status, raw := a.send(token, method, target, body)
		answer := httpAnswer{Status: status, Body: raw}
		_ = json.Unmarshal([]byte(raw), &answer.Body) // if this fails, Body keeps the raw text
		answers = append(answers, answer)
	}
	return answers
}

// ignoreWording removes error messages from the comparison, because Testudo words them
// differently.
var ignoreWording = gocmp.FilterPath(func(p gocmp.Path) bool {
	var names []string
	for _, step := range p {
		if member, ok := step.(gocmp.MapIndex); ok {
			names = append(names, member.Key().String())
		}
	}
	return wording.MatchString(strings.Join(names, "/"))
}, gocmp.Ignore())

var wording = regexp.MustCompile(`^(detail|remediation|dapi_errors/.*/error|data/failed_items/error/(message|remediation))$`)

// outcome returns the status and the error numbers of an answer.
func (a httpAnswer) outcome() string {
	var v struct {
		Error int
		Data  struct {
			Failed []struct{ Error struct{ Code int } } `json:"failed_items"`
		}
	}
	_ = json.Unmarshal([]byte(text(a.Body)), &v) // ignore the error: a body of another shape has no error numbers
	return fmt.Sprintf("status %d, error %d, failed items %v", a.Status, v.Error, v.Data.Failed)
}

func matchesAny(patterns []string, request string) bool {
	return regexp.MustCompile(strings.Join(patterns, "|")).MatchString(request)
}

// otherBodies matches the requests for which Testudo and Wazuh return the same status and
// error numbers, but different bodies.
var otherBodies = []string{
	`^GET /$`, // the licence and the time differ
	`^GET /(manager|cluster/local)/|endpoint=nothing`,            // the answer describes or names the node that was asked
	`/daemons/stats|/stats/analysisd|/logs|/info$|/healthcheck$`, // times and counters change
	`^GET /(rules|decoders)[a-z/]*\?limit`,                       // each node has its own ruleset
	`^GET /security/(actions|resources)`,                         // the descriptions are our own
	`^GET /agents/stats/distinct\?limit`,                         // Wazuh shows the agents' keys
}

// otherOutcomes matches the requests for which a Testudo node returns a different status or
// error.
var otherOutcomes = []string{
	`^GET /cluster/w2/stats/analysisd`,                            // Wazuh looks for this file under the home path of the node that got the request
	`^GET /manager/(daemons|logs|configuration/|stats/analysisd)`, // the Wazuh nodes run without these daemons
	`^GET /(manager|cluster/w1)/stats$`,                           // a running analysis writes today's file at the next full hour
	`^GET /mitre/`,                                                // the Wazuh nodes have no MITRE database
	`^PUT /rules/files/new\.xml$`,                                 // we refuse an empty upload with error 1912, as specified
}

// otherOutcomesByMaster matches the requests whose status or error depends on whether the
// master is Testudo or Wazuh.
var otherOutcomesByMaster = []string{
	`^PUT /(agents/restart|agents/reconnect|active-response|syscheck)\?`, // the Wazuh master runs without wazuh-remoted
	`^DELETE /agents\?`, // enrolment is off, and Testudo says so before it looks at the agents
}
