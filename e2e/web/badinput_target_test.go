package web

import (
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"testudo/internal/api/contract"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/sqlfile"
)

// The credentials of these tests' administrator. Unlike the fixture's passwords, they are
// distinctive enough to search for in logs.
const (
	operator         = "operator"
	operatorPassword = "Tortoise-shell-4711"
	newPassword      = "Terrapin-pond-0815"
)

// targetCluster is a cluster with data. When the test ends, it searches the logs for secrets.
type targetCluster struct {
	*apitest.Fixture
	t          *testing.T
	repository string   // HOST:PORT of an empty repository of packages
	secrets    []string // texts that must not appear in any log
	requests   int
	cases      int // number of cases so far; see skips
}

func startTarget(t *testing.T, users apitest.Users) *targetCluster {
	t.Helper()
	users.Extra = true
	w := &targetCluster{t: t, secrets: []string{
		operatorPassword, newPassword, "$argon2id$", "PRIVATE KEY",
		base64.StdEncoding.EncodeToString([]byte(operator + ":" + operatorPassword)),
	}}
	repository := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(repository.Close)
	w.repository = repository.Listener.Addr().String()
	w.Fixture = apitest.StartFixture(t, apitest.FixtureOptions{Users: users, Options: apitest.Options{
		FewRules: true,
		Prepare: func(n *apitest.Node) {
			prepareTarget(n)
			if n.Name == apitest.MasterName { // agent 001 connects to the master
				n.Write("queue/db/001.db", string(sqlfile.Agent(t)))
			}
		},
	}})
	w.noteKeys()
	t.Cleanup(w.searchLogs)
	return w
}

// skips reports whether to leave out the next case. By default, only every nth
// case runs. All operations share one counter, so with a prime n each operation gets
// different cases.
func (w *targetCluster) skips(n int) bool {
	w.cases++
	return !long.AllCases() && w.cases%n != 0
}

// prepareTarget adds the files that the examples name, and makes the access log as detailed as
// possible.
func prepareTarget(n *apitest.Node) {
	n.Replace(apitest.APISettings, "max_request_per_minute: 10000", "max_request_per_minute: 1000000")
	n.Append(apitest.APISettings, "logs:\n  level: debug2\n  format: plain,json\n")
	n.Write("etc/rules/spare.xml", ruleText)
	n.Write("etc/decoders/spare.xml", decoderText)
	n.Write("etc/lists/spare", listText)
	n.Write("var/upgrade/agent.wpk", "package")
	n.Write("logs/alerts/2020/Mar/ossec-alerts-05.json", `{"timestamp":"2020-03-05T12:00:00.000+0000","rule":{"level":5,"id":"1"},"agent":{"id":"001"}}`+"\n")
}

var clusterKey = regexp.MustCompile(`<key>(\w+)</key>`)

// noteKeys adds the key of the cluster and those of the agents to the secrets.
func (w *targetCluster) noteKeys() {
	w.secrets = append(w.secrets, clusterKey.FindStringSubmatch(w.Master().Read(config.ConfPath))[1])
	for line := range strings.Lines(w.Master().Read(layout.Keys)) {
		if fields := strings.Fields(line); len(fields) == 4 {
			w.secrets = append(w.secrets, fields[3], base64.StdEncoding.EncodeToString([]byte(strings.TrimSpace(line))))
		}
	}
}

// noteToken adds the signature of a token to the secrets.
func (w *targetCluster) noteToken(token string) {
	w.secrets = append(w.secrets, token[strings.LastIndex(token, ".")+1:])
}

func (w *targetCluster) searchLogs() {
	w.t.Logf("%d requests", w.requests)
	w.noteKeys()
	slices.Sort(w.secrets)
	secrets := slices.Compact(w.secrets)
	for _, n := range w.Nodes {
		n.Stop()
		logs := readTree(w.t, n.Path("logs"))
		logs["cluster.log"] = n.Log()
		for name, text := range logs {
			for _, secret := range secrets {
				if i := strings.Index(text, secret); i >= 0 {
					w.t.Errorf("%s of %s holds a secret: %s", name, n.Name, text[max(0, i-200):i+len(secret)])
				}
			}
		}
	}
}

// readTree returns the content of each file below dir, the target of each link, and ""
// for each directory.
func readTree(t *testing.T, dir string) map[string]string {
	t.Helper()
	files := map[string]string{}
	err := filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		name := strings.TrimPrefix(path, dir+"/")
		switch {
		case err != nil:
		case entry.IsDir():
			files[name] = ""
		case entry.Type().IsRegular():
			var content []byte
			content, err = os.ReadFile(path)
			files[name] = string(content)
		case entry.Type() == fs.ModeSymlink:
			files[name], err = os.Readlink(path)
		}
		if os.IsNotExist(err) { // a temporary file has vanished during the walk
			delete(files, name)
			return nil
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return files
}

// addOperator creates the administrator of these tests.
func (w *targetCluster) addOperator() {
	w.t.Helper()
	admin := w.Master().Admin()
	w.noteToken(admin.Token)
	created := admin.Must(http.MethodPost, "/security/users", fmt.Sprintf(`{"username":%q,"password":%q}`, operator, operatorPassword))
	user := fmt.Sprint("/security/users/", apitest.Items[struct{ ID int }](created)[0].ID)
	admin.Must(http.MethodPost, user+"/roles?role_ids=1", "")
	admin.Must(http.MethodPut, user+"/run_as?allow_run_as=true", "")
}

// apiSession is a client that calls one node's API as one user.
type apiSession struct {
	*targetCluster
	node           *apitest.Node
	client         *apitest.Client
	user, password string
}

func (w *targetCluster) logIn(n *apitest.Node, user, password string) *apiSession {
	w.t.Helper()
	s := &apiSession{targetCluster: w, node: n, client: n.Client(), user: user, password: password}
	s.renew()
	return s
}

func (s *apiSession) renew() {
	s.t.Helper()
	s.client.Login(s.user, s.password)
	s.noteToken(s.client.Token)
}

// apiAnswer is an API response, plus the decoded fields of its body that the tests check.
type apiAnswer struct {
	apitest.Answer `json:"-"`
	Error          int
	Data           struct {
		Token    string
		Affected int `json:"total_affected_items"`
		Failed   []struct {
			Error struct{ Code int }
		} `json:"failed_items"`
	}
}

func (a apiAnswer) String() string {
	return fmt.Sprint(a.Status, " ", clip(strings.TrimSpace(string(a.Body))))
}

// codes returns the number of an error answer, or the numbers of the failed items.
func (a apiAnswer) codes() []int {
	if a.Status != http.StatusOK {
		return []int{a.Error}
	}
	codes := make([]int, len(a.Data.Failed))
	for i, f := range a.Data.Failed {
		codes[i] = f.Error.Code
	}
	return codes
}

// send sends a request and runs the checks that apply to every answer: it must match the
// contract, use specific error numbers, and reveal no absolute path in an error.
func (s *apiSession) send(r apiRequest) apiAnswer {
	s.t.Helper()
	s.requests++
	unused := strings.NewReplacer("NEW", fmt.Sprint("new", s.requests))
	sent := s.client.NewRequest(r.op.Method, unused.Replace(r.target()), unused.Replace(r.body))
	if r.contentType != "" {
		sent.Header.Set("Content-Type", r.contentType)
	}
	if r.op.Credentials == contract.Basic && s.user != "" {
		sent.SetBasicAuth(s.user, s.password)
	}
	a := apiAnswer{Answer: s.client.Send(sent)}
	_ = json.Unmarshal(a.Body, &a) // ignore the error: some answers are files or have another shape
	if a.Data.Token != "" && r.op.Credentials == contract.Basic {
		s.noteToken(a.Data.Token)
	}
	if err := checkContract(sent, a.Answer); err != nil {
		s.fail(r, a, "the contract forbids the answer: "+clip(err.Error()))
	}
	if slices.Contains(a.codes(), int(errcode.Unspecified)) {
		s.fail(r, a, "the error has no number of its own")
	}
	root := filepath.Dir(s.node.Home)
	if strings.Contains(string(a.Body), root) && !strings.Contains(r.target()+r.body, filepath.Base(root)) && !showsHome[r.op.ID] {
		s.fail(r, a, "the answer shows an absolute path")
	}
	return a
}

// showsHome lists the operations that are meant to reveal the path of the home directory or
// of files in it.
var showsHome = map[string]bool{"getManagerInfo": true, "getNodeInfo": true, "getAPIConfig": true, "listAPIConfigs": true}

func (s *apiSession) fail(r apiRequest, a apiAnswer, problem string) {
	s.t.Helper()
	s.t.Errorf("%s: %s: %s\n\t%s", s.node.Name, r, problem, a)
}

// do is like send, but leaves the session usable: it waits for the nodes that the request
// has restarted, and logs in again if the request has revoked the token.
func (s *apiSession) do(r apiRequest) apiAnswer {
	s.t.Helper()
	starts := map[string]int{}
	for _, n := range s.Nodes {
		starts[n.Name] = n.Starts()
	}
	a := s.send(r)
	if a.Status != http.StatusOK {
		return a
	}
	switch r.op.ID {
	case "restartNodes", "restartManager":
		restarted := apitest.Items[string](a.Answer)
		for _, n := range s.Nodes {
			s.Wait(n.Name+" has restarted", func() bool { return !slices.Contains(restarted, n.Name) || n.Starts() > starts[n.Name] })
		}
		if len(restarted) > 0 {
			s.client.HTTP.CloseIdleConnections()
			s.Settle()
		}
	case "logOut", "revokeAllTokens", "updateSecurityConfig", "resetSecurityConfig":
		s.renew()
	}
	return a
}

// doBad is like do, for invalid input. It fails the test if the status is 401 or a server
// error.
func (s *apiSession) doBad(r apiRequest) apiAnswer {
	s.t.Helper()
	a := s.do(r)
	if a.Status >= http.StatusInternalServerError || a.Status == http.StatusUnauthorized {
		s.fail(r, a, "wrong status for bad input")
	}
	return a
}

// onMasterAndWorker runs a test as the operator, once on a master and once on a worker,
// each in a new cluster. The master runs only with the long tests.
func onMasterAndWorker(t *testing.T, test func(s *apiSession)) {
	t.Helper()
	t.Parallel()
	for i, name := range []string{"master", "worker"} {
		t.Run(name, func(t *testing.T) {
			if name == "master" {
				long.Only(t, "a variant of the run on a worker, which forwards most requests to the master")
			}
			t.Parallel()
			w := startTarget(t, apitest.Users{})
			w.addOperator()
			test(w.logIn(w.Nodes[i], operator, operatorPassword))
		})
	}
}
