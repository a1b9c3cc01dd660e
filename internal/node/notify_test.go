package node

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
	"testudo/internal/platform/unixsock"
	"testudo/internal/testkit/check"
)

// Each kind of destination gets an alert exactly once, including a destination that is down
// until after the node has restarted.
func TestNotifications_ReachAllDestinations(t *testing.T) {
	// Not parallel: a starting program briefly holds the ports that other tests have closed.
	var hookIsUp atomic.Bool
	posts := make(chan string, 16)
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if hookIsUp.Load() {
			posts <- string(body)
		} else {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
	}))
	defer hook.Close()
	syslog, err := net.ListenUDP("udp", &net.UDPAddr{IP: net.IPv4(127, 0, 0, 1)})
	if err != nil {
		t.Fatal(err)
	}
	defer syslog.Close()

	c := eventHome(t, goodRules)
	mailbox := filepath.Join(c.Home, "mailbox")
	filter := config.AlertFilter{RuleIDs: []int{100}}
	c.Analysis.EmailAlertLevel = 5
	c.Notifications = config.Notifications{
		Mail:         config.Mail{Enabled: true, Server: "/usr/bin/env tee -a mailbox", From: "node", To: []string{"ops"}, MaxPerHour: 12},
		Integrations: []config.Integration{{Name: "hook", HookURL: config.Secret(hook.URL), Timeout: time.Minute, AlertFilter: filter}},
		Syslog:       []config.SyslogOutput{{Server: "127.0.0.1", Port: syslog.LocalAddr().(*net.UDPAddr).Port, Format: "cef", MaxSize: 8000, AlertFilter: filter}},
	}
	alarm := func(t *testing.T, n *instance, text string) {
		t.Helper()
		awaitReady(t, n)
		if err := n.analysis.events.Submit(t.Context(), []byte("1:/var/log/app:"+text)); err != nil {
			t.Fatal(err)
		}
		buffer := make([]byte, 4096)
		_ = syslog.SetReadDeadline(time.Now().Add(time.Minute))
		if size, err := syslog.Read(buffer); err != nil || !strings.HasSuffix(string(buffer[:size]), " msg="+text) {
			t.Fatalf("the syslog server got %q: %v", buffer[:size], err)
		}
		check.Eventually(t, "the mail is sent", func() bool {
			// The webhook's outage is mailed too, if it lasts for some seconds.
			delivered, _ := strconv.Atoi(metricValues(n)[`notification_alerts_total{destination="mail ops",result="delivered"}`])
			return delivered > 0 && strings.Contains(contentOf(c, "mailbox"), text)
		})
	}

	t.Run("before the restart", func(t *testing.T) {
		n := run(t, c)
		alarm(t, n, "first alarm")
		check.Eventually(t, "the node warns", func() bool {
			return strings.Contains(fmt.Sprint(n.health.All()), "alerts-undelivered:integration hook")
		})
		socket := filepath.Join(c.Home, forward.ConfigSocket(config.MailService))
		reply, err := unixsock.Ask(t.Context(), socket, unixsock.DefaultLimits(), []byte("getconfig global"))
		if err != nil || !strings.HasPrefix(string(reply), `ok {"global":{"email_to":["ops"]`) {
			t.Errorf("the active configuration is %s: %v", reply, err)
		}
	})
	hookIsUp.Store(true)
	t.Run("after the restart", func(t *testing.T) {
		alarm(t, run(t, c), "second alarm")
		check.Eventually(t, "the webhook has both alerts", func() bool { return len(posts) == 2 })
	})
	mails, _ := os.ReadFile(mailbox)
	for _, text := range []string{"first alarm", "second alarm"} {
		if len(posts) == 0 || !strings.Contains(<-posts, text) || strings.Count(string(mails), text) != 1 {
			t.Errorf("%q didn't arrive exactly once; the mails are %q", text, mails)
		}
	}
}

// A chat that was down gets the urgent alert first, with its advice, and then one message for the alike ones.
func TestNotifications_FoldABacklog(t *testing.T) {
	t.Parallel()
	posts := make(chan string, 100)
	var hasUrgent atomic.Bool
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		if !hasUrgent.Load() && !strings.Contains(string(body), "Urgent.") {
			w.WriteHeader(http.StatusTooManyRequests)
			return
		}
		hasUrgent.Store(true)
		posts <- string(body)
	}))
	defer hook.Close()
	c := eventHome(t,
		goodRules+`<group name="g,"><rule id="299" level="15"><if_sid>100</if_sid><match>urgent</match><description>Urgent.</description>
		<info>Do: Ring the owner.</info></rule></group>`)
	filter := config.AlertFilter{RuleIDs: []int{100, 299}}
	c.Notifications.Integrations = []config.Integration{{
		Name:        "slack",
		HookURL:     config.Secret(hook.URL),
		Timeout:     time.Minute,
		AlertFilter: filter,
	}}
	n := run(t, c)
	awaitReady(t, n)
	for range 50 {
		check.Must(t, n.analysis.events.Submit(t.Context(), []byte("1:/var/log/app:an alarm")))
	}
	check.Must(t, n.analysis.events.Submit(t.Context(), []byte("1:/var/log/app:an urgent alarm")))
	check.Eventually(t, "the chat has two messages", func() bool { return len(posts) >= 2 })
	if urgent := <-posts; !strings.Contains(urgent, "Ring the owner.") {
		t.Errorf("the first message lacks the rule's advice: %s", urgent)
	}
	if folded := <-posts; !strings.Contains(folded, `"50 alerts: `) {
		t.Errorf("the second message is %s", folded)
	}
}
