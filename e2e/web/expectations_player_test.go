package web

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/lab/poll"
	"testudo/internal/testkit/apitest"
)

var linePatience = flag.Duration("patience", 20*time.Second, "how long a line may wait for the effects of earlier lines")

// player sends the requests of one module to the master of its own cluster, and checks the
// answers.
type player struct {
	t         *testing.T
	fixture   *apitest.Fixture
	client    *apitest.Client
	variables variables

	test     string         // the test that the previous line belonged to
	revoked  bool           // an earlier line may have revoked the client's token
	restarts map[string]int // start count of each node and connection count of each agent, before the latest request
}

func newPlayer(t *testing.T, o apitest.FixtureOptions) *player {
	o.FewRules = true
	f := apitest.StartFixture(t, o)
	return &player{t: t, fixture: f, client: f.Master().Client(), variables: newVariables(), revoked: true}
}

// play sends a line's request and checks the answer. Where Wazuh's tests sleep after a
// change, play retries a failing request if that is safe (see mayRepeat). It doesn't retry
// if expectFailure is set.
func (p *player) play(l *expectation, expectFailure bool) (err error) {
	if l.test() != p.test && p.revoked { // each test starts with a valid token
		p.client.Login(apitest.User, apitest.UserPassword)
		p.revoked = false
	}
	p.test = l.test()
	p.prepare(l)
	ctx, cancel := context.WithTimeout(p.t.Context(), *linePatience)
	defer cancel()
	var body any
	var first error
	attempts := 0
	_ = poll.UntilTrue(ctx, 25*time.Millisecond, func() bool { // ignore a timeout: err holds the last attempt's result
		var status int
		status, body, err = p.attempt(l)
		first = cmp.Or(first, err)
		attempts++
		if l.MaxRetries > 0 {
			return err == nil || attempts > l.MaxRetries
		}
		return err == nil || expectFailure || !p.mayRepeat(l, status, body)
	})
	if attempts > 1 && err == nil {
		p.t.Logf("%s passed at attempt %d", l.ID, attempts)
	} else if attempts > 1 && first.Error() != err.Error() {
		p.t.Logf("%s at the first of %d attempts: %v", l.ID, attempts, first)
	}
	p.revoked = p.revoked || l.Method != http.MethodGet && strings.HasPrefix(l.Path, "/security/")
	if l.DelayAfter > 0 {
		p.settle(l, body)
	}
	return err
}

// prepare deletes today's statistics before a line asks for statistics. The lines expect
// that there are none, but a node writes them at each full hour.
func (p *player) prepare(l *expectation) {
	if !strings.HasSuffix(l.Path, "/stats") {
		return
	}
	for _, n := range p.fixture.Nodes {
		if err := os.RemoveAll(n.Path(time.Now().Format("stats/totals/2006/Jan"))); err != nil {
			p.t.Fatal(err)
		}
	}
}

var restartsAgents = regexp.MustCompile(`^/agents/(.*/)?(restart|reconnect)$|^/active-response$`)

// mayRepeat reports whether a failed request may be retried, because it has changed nothing
// or has only restarted agents. In the latter case it first waits for the agents.
//
// Requests about users, tokens and permissions are never retried, since they must be right
// at once. Nor is a request that caused an unexpected internal error.
func (p *player) mayRepeat(l *expectation, status int, body any) bool {
	outcome, _ := findValue(body, "error")
	demandsRefusal := !l.accepts(http.StatusOK) && (l.accepts(http.StatusUnauthorized) || l.accepts(http.StatusForbidden))
	switch {
	case strings.HasPrefix(l.Path, "/security/"),
		demandsRefusal, status == http.StatusUnauthorized, status == http.StatusForbidden,
		status == http.StatusInternalServerError && (outcome == nil || outcome == json.Number("1000")):
		return false
	case restartsAgents.MatchString(l.Path):
		p.settle(l, body)
		return true
	}
	return l.Method == http.MethodGet || status >= http.StatusBadRequest || outcome == json.Number("1")
}

// settle waits for the restarts that an answer has announced, and then for the cluster.
func (p *player) settle(l *expectation, body any) {
	if strings.HasSuffix(l.Path, "/restart") || strings.HasSuffix(l.Path, "/reconnect") {
		affected, _ := findValue(body, "data.affected_items")
		for _, item := range asList(affected) {
			name := fmt.Sprint(item)
			if before, ok := p.restarts[name]; ok {
				p.fixture.Wait(name+" has restarted", func() bool { return p.countRestarts()[name] > before })
			}
		}
		p.client.HTTP.CloseIdleConnections()
	}
	p.fixture.Settle()
}

func (p *player) countRestarts() map[string]int {
	counts := map[string]int{}
	for _, n := range p.fixture.Nodes {
		counts[n.Name] = n.Starts()
	}
	for id := agent.ID(1); p.fixture.Connections(id) > 0; id++ {
		counts[id.String()] = p.fixture.Connections(id)
	}
	return counts
}

// attempt sends a line's request once, and checks the answer.
func (p *player) attempt(l *expectation) (status int, body any, err error) {
	e := &expander{variables: p.variables, node: p.fixture.Master()}
	if i := slices.IndexFunc(p.fixture.Nodes, func(n *apitest.Node) bool { return strings.HasPrefix(l.Path, "/cluster/"+n.Name+"/") }); i >= 0 {
		e.node = p.fixture.Nodes[i]
	}
	r, err := p.request(l, e)
	if err != nil {
		return 0, nil, err
	}
	p.restarts = p.countRestarts()
	a := p.client.Send(r)
	if strings.Contains(a.Header.Get("Content-Type"), "json") {
		err = decodeJSON(a.Body, &body)
	}
	if err == nil {
		err = p.compare(l, e, a, body)
	}
	if violation := checkContract(r, a); violation != nil {
		p.t.Errorf("%s: %s %s: the answer violates the contract: %.600v", l.ID, l.Method, l.Path, violation)
	}
	if err = errors.Join(e.err, err); err != nil {
		err = fmt.Errorf("%s %s: %w\nanswer %d: %.600s", l.Method, r.URL.RequestURI(), err, a.Status, a.Body)
	}
	return a.Status, body, err
}

// request builds a line's request.
func (p *player) request(l *expectation, e *expander) (*http.Request, error) {
	var text []byte
	var err error
	contentType := ""
	if l.Body != nil && l.Body.Raw != nil {
		text = []byte(e.text(*l.Body.Raw))
	} else if l.Body != nil {
		contentType = "application/json"
		text, err = json.Marshal(e.value(l.Body.JSON))
	}
	params, _ := e.value(l.Params).(map[string]any)
	r := p.client.NewRequest(l.Method, targetOf(e.text(l.Path), params), string(text))
	if contentType != "" {
		r.Header.Set("Content-Type", contentType)
	}
	switch kind, name, _ := strings.Cut(l.Role, ":"); {
	case l.Role == "testing(administrator)", restrictedRole.MatchString(l.Role):
	case l.Role == "anonymous":
		r.Header.Del("Authorization")
	case kind == "bearer":
		r.Header.Set("Authorization", "Bearer "+fmt.Sprint(e.variable(strings.Trim(name, "${}"), nil)))
	case kind == "basic" && (name == "wazuh" || name == "wazuh-wui"):
		r.SetBasicAuth(name, name)
	case kind == "basic":
		r.SetBasicAuth(name, apitest.UserPassword)
	default:
		err = fmt.Errorf("unknown role %s", l.Role)
	}
	for name, value := range l.Headers {
		r.Header.Set(name, e.text(value))
	}
	return r, errors.Join(err, e.err)
}

// compare checks an answer against the expectations in l, and saves the variables that l
// extracts from the body.
func (p *player) compare(l *expectation, e *expander, a apitest.Answer, body any) error {
	if !l.accepts(a.Status) {
		return fmt.Errorf("want status %v", l.Expect.Status)
	}
	var errs []error
	for name, from := range l.Saves {
		errs = append(errs, p.save(name, from, body))
	}
	for name, want := range l.Expect.Headers {
		errs = append(errs, matchValue("header "+name, want, a.Header.Get(name)))
	}
	if l.Expect.JSON != nil {
		errs = append(errs, matchValue("body", e.value(l.Expect.JSON), body))
	}
	for _, v := range l.Verify {
		args, _ := e.value(v.Args).(map[string]any)
		if run := verifiers[v.Function]; run == nil {
			errs = append(errs, fmt.Errorf("unknown check %s", v.Function))
		} else if err := run(&verifier{player: p, line: l, args: args, raw: string(a.Body), body: body}); err != nil {
			errs = append(errs, fmt.Errorf("%s%v: %w", v.Function, args, err))
		}
	}
	return errors.Join(errs...)
}

// save keeps a part of a body, named as in "json:data.id", in a variable.
func (p *player) save(name, from string, body any) error {
	path, isJSON := strings.CutPrefix(from, "json:")
	v, ok := findValue(body, path)
	if !isJSON || !ok {
		return fmt.Errorf("there is no %s to save", from)
	}
	p.variables[name] = v
	return nil
}
