package web

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"

	"testudo/internal/analysis/event"
	"testudo/internal/installation/config"
	"testudo/internal/lab/localcluster"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/freeport"
	"testudo/internal/testkit/need"
)

// chat is a webhook that keeps one line for each alert of level 5 or more, but for the records of
// the test's own commands.
type chat struct {
	url   string
	mu    sync.Mutex
	posts []string
}

func startChat(t *testing.T) *chat {
	c := new(chat)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var alert struct {
			Location string
			Data     struct {
				SrcIP  string
				Health event.Health `json:"cluster_health"`
			}
		}
		if json.NewDecoder(r.Body).Decode(&alert) != nil {
			return // its node was killed
		}
		if alert.Location == event.RecordSource {
			return
		}
		line := "login from " + alert.Data.SrcIP
		if h := alert.Data.Health; h.State != "" {
			line = fmt.Sprint(h.Condition, " ", h.State, " ", h.Node)
		}
		c.mu.Lock()
		defer c.mu.Unlock()
		c.posts = append(c.posts, line)
	}))
	t.Cleanup(server.Close)
	c.url = server.URL
	return c
}

func webhookSection(url string) string {
	return "<integration><name>chat</name><type>webhook</type><hook_url>" + url + "</hook_url><level>5</level></integration>"
}

// expect waits for posts that begin with the given texts. It fails if there were other posts about
// nodes or masters since its last call; the machine's own disk may be the subject of further ones.
func (c *chat) expect(t *testing.T, want ...string) {
	t.Helper()
	check.Within(t, e2e.Patience, func() string {
		c.mu.Lock()
		defer c.mu.Unlock()
		got := slices.DeleteFunc(slices.Clone(c.posts), e2e.IsAboutMachine)
		if !slices.EqualFunc(got, want, strings.HasPrefix) {
			return fmt.Sprintf("the webhook has got %q, want %q", got, want)
		}
		c.posts = nil
		return ""
	})
}

func TestHealthAlerts_JoinedCluster(t *testing.T) {
	t.Parallel()
	chat := startChat(t)
	f := e2e.StartWithRules(t, localcluster.Options{Workers: 2, Masters: 3, Join: true})
	check.Must(t, f.WaitMembers(e2e.Within(t, e2e.Patience)))
	master := e2e.ElectedMaster(t, f)
	worker := f.Workers()[0]
	pager, pages := startHooks(t)
	const pagerSection = "<integration><name>pagerduty</name><api_key>k</api_key><hook_url>%s</hook_url><level>12</level></integration>"
	check.Must(t, e2e.AddSection(master, webhookSection(chat.url)+fmt.Sprintf(pagerSection, pager)))
	e2e.AwaitText(t, f.Nodes(), config.ConfPath, chat.url)

	check.Must(t, worker.Kill())
	chat.expect(t, "node-down began "+worker.Name)

	// The next master knows of the open alert, and a planned change raises nothing high.
	e2e.MustRun(t, master, "ctl", "masters", "transfer", f.Workers()[1].Name)
	master = e2e.ElectedMaster(t, f, master, worker)
	check.Must(t, worker.Start())
	chat.expect(t, "node-down ended "+worker.Name)
	check.Within(t, e2e.Patience, func() string {
		trigger := regexp.MustCompile(`("dedup_key":"\w+"),"event_action":"trigger".*"node-down"`).FindStringSubmatch(pages.String())
		if trigger == nil || pages.Count(trigger[1]+`,"event_action":"resolve"`) == 0 {
			return fmt.Sprintf("the incident isn't resolved: %s", pages)
		}
		return ""
	})

	check.Must(t, f.WaitMembers(e2e.Within(t, e2e.Patience)))
	check.Must(t, master.Kill())
	chat.expect(t, "new-master happened", "node-down began "+master.Name)
}

func TestHealthAlerts_FixedMaster(t *testing.T) {
	t.Parallel()
	chat := startChat(t)
	f := e2e.StartCluster(t, localcluster.Options{
		Workers: 3,
		Prepare: func(n *localcluster.Node) error { return e2e.AddSection(n, webhookSection(chat.url)) },
	})
	stopped, frozen := f.Workers()[0], f.Workers()[1]

	// A frozen node keeps its connection, like one that has lost its power.
	check.Must(t, stopped.Stop(e2e.Within(t, e2e.Patience)))
	check.Must(t, frozen.Signal(syscall.SIGSTOP))
	chat.expect(t, "node-down began "+frozen.Name)
	check.Must(t, frozen.Signal(syscall.SIGCONT))
	chat.expect(t, "node-down ended "+frozen.Name)

	// Only one of the two workers reports the loss of the master.
	check.Must(t, f.Master().Signal(syscall.SIGSTOP))
	chat.expect(t, "no-master began")
	check.Must(t, f.Master().Signal(syscall.SIGCONT))
	chat.expect(t, "no-master ended")
}

func TestWebhook_FailedLoginFromLogger(t *testing.T) {
	logger := need.Logger.Require(t)
	t.Parallel()
	chat := startChat(t)
	port := freeport.New(t)
	e2e.StartWithRules(t, localcluster.Options{Prepare: func(n *localcluster.Node) error {
		return e2e.AddSection(n, webhookSection(chat.url)+e2e.SyslogSection("tcp", port))
	}})
	const line = "Failed password for root from 192.0.2.7 port 4242 ssh2"
	args := []string{"--tcp", "--server", "127.0.0.1", "--port", strconv.Itoa(port), "--tag", "sshd", line}
	check.Must(t, exec.CommandContext(t.Context(), logger, args...).Run())
	chat.expect(t, "login from 192.0.2.7")
}
