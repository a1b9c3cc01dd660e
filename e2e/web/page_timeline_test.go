package web

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/analysis/dayfile"
	"testudo/internal/testkit/apitest"
)

// breakInWithSequel returns the lines of a login, and of the alerts around it.
func breakInWithSequel(at time.Time) string {
	var lines strings.Builder
	raise := func(offset time.Duration, rule int, what, command string) {
		fmt.Fprintf(&lines, `{"timestamp":%q,"rule":{"level":5,"description":%q,"id":"%d"},"agent":{"id":"001","name":"web-01"},"data":{"command":%q}}`+"\n",
			at.Add(offset).Format("2006-01-02T15:04:05.000-0700"), what, rule, command)
	}
	raise(-2*time.Minute, 1, "Login", "usual")
	raise(-time.Minute, 2, "Sudo", "uptime")
	raise(0, 2, "Sudo", "date")
	raise(0, 1, "Login", "intruder")
	raise(0, 2, "Sudo", "whoami")
	raise(time.Millisecond, 2, "Sudo", "bash")
	raise(time.Second, 2, "Sudo", "uptime")
	raise(2*time.Second, 2, "Sudo", "uptime")
	raise(3*time.Second, 1, "Login", "again")
	for i := range 30 {
		raise(time.Minute, 100+i, fmt.Sprint("Step ", i), "")
		raise(2*time.Minute, 3, "Script", fmt.Sprint("line-", i))
	}
	for range 2100 {
		raise(3*time.Minute, 4, "Noise", "")
	}
	return lines.String()
}

func TestPage_TimelineKeepsLaterStepsApart(t *testing.T) {
	t.Parallel()
	// All alerts lie in the last whole quarter of an hour, and so on one day.
	at := time.Now().Truncate(15 * time.Minute).Add(-10 * time.Minute)
	c := apitest.Start(t, apitest.Options{Alone: true, FewRules: true, Prepare: func(n *apitest.Node) {
		withAgents(2)(n)
		n.Write(alertindex.Dir{}.Name(dayfile.ID{Day: dayfile.DayOf(at)}), breakInWithSequel(at)+botAndLogin(at)+takeover(at))
		n.Write(alertindex.Dir{Archives: true}.Name(dayfile.ID{Day: dayfile.DayOf(at)}), botAndLogin(at)+download(at))
	}})
	admin := visit(t, c.Master(), apitest.Admin, apitest.AdminPassword)
	t.Run("entities", func(t *testing.T) { testEntityTimelines(t, admin) })
	t.Run("closing", func(t *testing.T) { testClosingFromAnAccount(t, admin) })
	text := admin.get(admin.get("/page/alerts?view=list&query=intruder").link("Login")).text()
	rest := strings.ReplaceAll(text, "5 Low", ":")
	for _, step := range []string{
		"2 min before: Login usual 1", "1 min before: Sudo uptime 1", "just before: Sudo date 1", "this alert: Login intruder 1",
		"just after: Sudo whoami 1", "just after: Sudo bash 1", "1 s after: Sudo uptime until 2 s after 2", "3 s after: Login again 1",
		"Step 0 1", "Step 29 1", "Script line-24 1", "Script (these may differ; the count lists them) 5",
		"3 min after: Noise (these may differ; the count lists them) 2,100", "2,169 alerts in these two hours",
	} {
		_, after, found := strings.Cut(rest, step)
		if !found {
			t.Fatalf("%q is missing or out of order in: %s", step, text)
		}
		rest = after
	}
}
