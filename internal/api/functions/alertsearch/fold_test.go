package alertsearch

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"testudo/internal/api/call/result"
	"testudo/internal/api/functions/inbox"
	"testudo/internal/installation/agent"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/long"
)

// happening is an alert for the tests of rows. Its time counts from a fixed hour of two days ago.
type happening struct {
	minute            int
	rule, level, host int
	text              string
	address, account  string
	group             string // of the rule
	technique         string // of the rule
	data              string // takes the place of address and account
}

var foldStart = time.Now().Add(-60 * time.Hour).Truncate(time.Hour)

func (h happening) line() string {
	data := h.data
	if data == "" {
		data = fmt.Sprintf(`{"srcip":%q,"dstuser":%q}`, h.address, h.account)
	}
	text := h.text
	if text == "" {
		text = fmt.Sprint("Step ", h.rule)
	}
	mitre := ""
	if h.technique != "" {
		mitre = fmt.Sprintf(`,"mitre":{"id":[%q]}`, h.technique)
	}
	at := foldStart.Add(time.Duration(h.minute) * time.Minute)
	return fmt.Sprintf(`{"timestamp":%q,"rule":{"level":%d,"description":%q,"id":"%d","groups":["local",%q]%s},`+
		`"agent":{"id":"%s","name":"host-%d","ip":"10.1.0.%[8]d"},"data":%s}`+"\n",
		at.Format("2006-01-02T15:04:05.000-0700"), h.level, text, h.rule, h.group, mitre, agent.ID(h.host), h.host, data)
}

// happen writes alerts into a file of the last days.
func (n *testNode) happen(days int, list ...happening) {
	var text strings.Builder
	for _, h := range list {
		text.WriteString(h.line())
	}
	n.write(daysAgo(days), text.String())
}

func newInboxWorld(t testing.TB, names ...string) *world {
	w := newWorld(t, names...)
	w.useInbox()
	return w
}

func (w *world) rows(who User, state inbox.State) []InboxRow {
	w.t.Helper()
	found := w.ask(who, Query{State: state, Level: Medium, Fold: &Fold{Rows: 100}})
	if !found.Complete() || len(found.Notes) > 0 {
		w.t.Errorf("gaps %v, notes %q", found.Gaps, found.Notes)
	}
	return found.Folded.Rows
}

// sketch describes rows as "KIND RULE@HOST*COUNT …". Only an incident's steps keep their order.
func sketch(rows []InboxRow) string {
	var lines []string
	for i := range rows {
		var steps []string
		for _, s := range rows[i].Steps {
			steps = append(steps, fmt.Sprintf("%d@%d*%d", s.Rule, s.Agent, s.Count))
		}
		if rows[i].Kind != IncidentRow {
			slices.Sort(steps)
		}
		lines = append(lines, string(rows[i].Kind)+" "+strings.Join(steps, " "))
	}
	return strings.Join(lines, "; ")
}

func (w *world) wantRows(who User, state inbox.State, want string) []InboxRow {
	w.t.Helper()
	rows := w.rows(who, state)
	if got := sketch(rows); got != want {
		w.t.Fatalf("%s rows:\n got %s\nwant %s", state, got, want)
	}
	return rows
}

func (w *world) actOnRow(action inbox.Action, row *InboxRow) {
	w.t.Helper()
	text, _ := json.Marshal(inbox.Request{Action: action, Text: "because", Tickets: row.Tickets})
	r := inboxRequest("act")
	r.Args, _ = result.SplitObject(text)
	a, err := call[answer[inbox.Outcome]](w.t.Context(), w, admin, r)
	if err != nil || len(a.Data.Skipped) > 0 {
		w.t.Fatalf("%s: %v %q", action, err, a.Data.Skipped)
	}
}

// breakIn writes an attack on the hosts 1 and 2, whose groups also have alerts before and after it.
func breakIn(w *world) {
	w.nodes[0].happen(2,
		happening{minute: -300, rule: 10, level: 10, host: 1, address: "198.51.100.1"},
		happening{minute: -5, rule: 10, level: 10, host: 1, address: "203.0.113.66"},
		happening{minute: 0, rule: 20, level: 12, host: 1, address: "203.0.113.66", account: "deploy"},
		happening{minute: 300, rule: 10, level: 10, host: 1, address: "198.51.100.2"})
	w.nodes[1].happen(2,
		happening{minute: 20, rule: 30, level: 8, host: 2, account: "deploy"},
		happening{minute: 26, rule: 40, level: 8, host: 2},
		happening{minute: 61, rule: 30, level: 8, host: 2, account: "deploy"})
}

func TestFold_ClosingCoversExactlyTheRow(t *testing.T) {
	const incident, rest = "incident 10@1*1 20@1*1 30@2*1", "rule 10@1*2; rule 30@2*1; rule 40@2*1"
	for _, isIndexed := range []bool{false, true} {
		w := newInboxWorld(t, "a", "b")
		breakIn(w)
		for _, n := range w.nodes {
			if isIndexed {
				n.compress(daysAgo(2))
				n.index()
			}
		}
		rows := w.wantRows(admin, inbox.Open, incident+"; "+rest)
		got := fmt.Sprint(rows[0].Title, rows[0].Hosts, rows[0].OutsideAddresses(), rows[0].Accounts, len(rows[0].Tickets))
		if want := "Trouble on host-1 and host-2: Step 20[host-1 host-2] [203.0.113.66] [deploy] 1"; got != want {
			t.Errorf("got %s, want %s", got, want)
		}

		if !rows[0].Has(&rows[0].Lead) || rows[0].Has(&rows[1].Lead) {
			t.Error("the incident must have its own alert, but not a later one of the same group")
		}

		w.actOnRow(inbox.Close, &rows[1]) // its alerts lie on both sides of the incident
		w.wantRows(admin, inbox.Open, incident+"; rule 30@2*1; rule 40@2*1")
		w.actOnRow(inbox.Reopen, &rows[1])
		w.actOnRow(inbox.Take, &rows[0])
		if taken := w.rows(admin, inbox.Taken)[0]; taken.Taken != 3 || taken.Standing.TakenBy != "admin" {
			t.Errorf("taken: %+v", taken)
		}

		w.nodes[0].happen(0, happening{minute: 0, rule: 20, level: 12, host: 1, text: "Late"})
		w.actOnRow(inbox.Close, &rows[0])
		w.wantRows(admin, inbox.Open, "rule 20@1*1; "+rest)
		w.wantRows(admin, inbox.Closed, incident)
	}
}

func TestFold_LinksNeedARareParty(t *testing.T) {
	everywhere := func(h happening, hosts, hours int) (list []happening) {
		for i := range hosts * hours {
			h.rule, h.host, h.minute = 50, 11+i%hosts, 10+60*(i/hosts)
			list = append(list, h)
		}
		return list
	}
	for name, c := range map[string]struct {
		party        happening
		hosts, hours int
		isLinked     bool
	}{
		"an address":        {happening{level: 10, address: "203.0.113.66"}, 2, 1, true},
		"with a port":       {happening{level: 10, address: "203.0.113.66:5555"}, 2, 1, true},
		"IPv6 with a port":  {happening{level: 10, address: "[2001:db8::1]:5555"}, 2, 1, true},
		"an account":        {happening{level: 10, account: `CORP\Deploy`}, 2, 1, true},
		"root":              {happening{level: 10, account: "root"}, 1, 1, false},
		"loopback":          {happening{level: 10, address: "127.0.0.1"}, 1, 1, false},
		"a scanner":         {happening{level: 10, address: "203.0.113.66"}, fewHosts, 1, false},
		"a proxy":           {happening{level: 10, address: "10.0.0.1"}, 2, fewHours + 1, false},
		"a low alert":       {happening{level: 3, account: "deploy"}, 1, 1, true},
		"logins everywhere": {happening{level: 3, account: "deploy"}, fewHosts, 1, false},
	} {
		t.Run(name, func(t *testing.T) {
			w := newInboxWorld(t, "a")
			high := c.party
			high.rule, high.level, high.host = 20, 12, 1
			w.nodes[0].happen(2, high, happening{rule: 21, level: 8, host: 1}, happening{minute: 15, rule: 22, level: 12, host: 11})
			w.nodes[0].happen(2, everywhere(c.party, c.hosts, c.hours)...)
			w.nodes[0].index()
			rows := w.rows(admin, inbox.Open)
			own := rows[slices.IndexFunc(rows, func(r InboxRow) bool { return slices.Contains(r.Rules, 20) })]
			if slices.Contains(own.Rules, 22) != c.isLinked || len(own.Hosts) > 1 != c.isLinked {
				t.Error(sketch(rows))
			}
		})
	}
}

// An intruder gets from host 1 to host 2 on a patch day. Only a login of level 3 shows the way.
func TestFold_FollowsTheIntruder(t *testing.T) {
	const intruder, whole, firstHost = "203.0.113.66", "incident 20@1*1 21@1*1 550@2*2", "incident 20@1*1 21@1*1"
	login := func(host int, address, account string) happening {
		return happening{minute: 20, rule: 5715, level: 3, host: host, address: address, account: account, group: "authentication_success"}
	}
	everywhere := func(h happening) (list []happening) {
		for h.host = 11; h.host < 21; h.host++ {
			list = append(list, h)
		}
		return list
	}
	guess := happening{minute: -30, rule: 5763, level: 10, address: intruder, account: "git", group: "authentication_failures"}
	for name, c := range map[string]struct {
		alerts []happening
		want   string
	}{
		"as root from the first host":   {[]happening{login(2, "10.1.0.1", "root")}, whole},
		"with the backup's account":     {append(everywhere(login(0, "10.0.0.9", "backup")), login(2, "10.1.0.1", "backup")), whole},
		"after guessing everywhere":     {append(everywhere(guess), login(2, intruder, "root")), whole},
		"with an account that bots try": {append(everywhere(guess), login(2, "198.51.100.1", "git")), whole},
		"not from a jump host":          {append(everywhere(login(0, "10.1.0.1", "ann")), login(2, "10.1.0.1", "root")), firstHost},
		"not by guessing alone":         {everywhere(guess), firstHost},
		"not into a mere patch day":     {[]happening{login(11, "10.1.0.1", "root")}, firstHost},
	} {
		t.Run(name, func(t *testing.T) {
			patch := happening{minute: 30, rule: 550, level: 7, host: 2, text: "The file /usr/bin/curl was modified."}
			w := newInboxWorld(t, "a", "b")
			w.nodes[0].happen(2,
				happening{rule: 20, level: 12, host: 1, address: intruder, account: "git", technique: validAccounts},
				happening{minute: 1, rule: 21, level: 8, host: 1})
			w.nodes[1].happen(2, slices.Concat(c.alerts, everywhere(patch))...)
			w.nodes[1].happen(2, patch, happening{minute: 70, rule: 550, level: 7, host: 2, text: "The file /etc/passwd was modified."})
			rows := w.rows(admin, inbox.Open)
			if got := sketch(rows[:1]); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}

func TestFold_NamesRootOnlyForItsLogin(t *testing.T) {
	w := newInboxWorld(t, "a")
	w.nodes[0].happen(2,
		happening{rule: 20, level: 12, host: 1, account: "root", technique: validAccounts},
		happening{rule: 21, level: 8, host: 1, account: "daemon"},
		happening{rule: 22, level: 12, host: 2, account: "root"})
	rows := w.wantRows(admin, inbox.Open, "incident 21@1*1 20@1*1; rule 22@2*1")
	if got := fmt.Sprint(rows[0].Accounts, rows[1].Accounts); got != "[root] []" {
		t.Errorf("got the accounts %s", got)
	}
}

func TestFold_UserOfSomeAgents(t *testing.T) {
	w := newInboxWorld(t, "a", "b")
	breakIn(w)
	second := user(t, `{"rbac_mode":"white","agent:read":{"agent:id:002":"allow"}}`)
	w.wantRows(second, inbox.Open, "rule 30@2*2; rule 40@2*1") // a hidden high alert cuts nothing

	for host := 11; host < 21; host++ {
		w.nodes[0].happen(2, happening{rule: 50, level: 10, host: host, account: "deploy"})
	}
	both := user(t, `{"rbac_mode":"white","agent:read":{"agent:id:001":"allow","agent:id:002":"allow"}}`)
	w.wantRows(both, inbox.Open, "incident 10@1*1 20@1*1 30@2*1; rule 10@1*2; rule 30@2*1; rule 40@2*1")
	if hosts := w.rows(admin, inbox.Open)[0].Hosts; len(hosts) != 1 {
		t.Errorf("a widespread account links %q", hosts)
	}
}

func TestFold_SaysThatTheBucketLinksNothing(t *testing.T) {
	w := withBucket(t, newInboxWorld(t, "a", "b"))
	for i, n := range w.nodes {
		n.raise(daysAgo(0), testAlert{name: n.Name, level: High, agent: agent.ID(1 + i)})
		w.upload(n, 0)
	}
	hasNote := func() bool {
		found := w.ask(admin, Query{State: inbox.Open, Level: Medium, Fold: &Fold{Rows: 10}})
		if found.Folded.Alerts != 2 {
			t.Errorf("%d alerts; gaps %v", found.Folded.Alerts, found.Gaps)
		}
		return strings.Contains(strings.Join(found.Notes, " "), "Incidents may lack alerts of b,")
	}
	if hasNote() {
		t.Error("a running node has the note")
	}
	w.stop(w.nodes[1])
	if !hasNote() {
		t.Error("a stopped node lacks the note")
	}
}

func TestFold_SaysThatItSkipsOldDaysOfTheBucket(t *testing.T) {
	w := withBucket(t, newInboxWorld(t, "a"))
	n := w.nodes[0]
	w.upload(n, 40, "old")
	w.upload(n, 0, "new")
	q := Query{State: inbox.Open, Fold: &Fold{Rows: 10}}
	if rows := w.ask(admin, q).Folded; rows.Alerts != 2 || rows.HasOlder {
		t.Errorf("while the node has both days: %+v", rows)
	}
	w.prune(n, 40)
	if rows := w.ask(admin, q).Folded; rows.Alerts != 1 || !rows.HasOlder {
		t.Errorf("after it has deleted one: %+v", rows)
	}
}

func TestFold_OneRuleIsOneRow(t *testing.T) {
	w := newInboxWorld(t, "a")
	modified := func(host int, path string) happening {
		return happening{rule: 550, level: 7, host: host, text: "The file " + path + " was modified."}
	}
	var list []happening
	for host := 1; host <= 44; host++ {
		list = append(list, modified(host, "/usr/bin/curl"), modified(host, "/usr/bin/ssh"), happening{rule: 60154, level: 12, host: host},
			happening{rule: 19007, level: 7, host: host}, happening{rule: 5712 + host%2, level: 10, host: host, group: "authentication_failures"})
	}
	w.nodes[0].happen(2, append(list, modified(7, "/etc/passwd"), modified(8, "/etc/motd"))...)
	found := w.ask(admin, Query{State: inbox.Open, Level: Medium, Fold: &Fold{Rows: 10}}).Folded
	var got []string
	for _, r := range found.Rows {
		got = append(got, fmt.Sprint(r.Title, " ", len(r.Hosts), r.Outlier))
	}
	want := []string{
		"Step 60154 44 []",
		"The file /usr/bin/curl (and 3 others) was modified. 44 [{/etc/passwd host-7} {/etc/motd host-8}]",
		"Password guessing 44 []",
	}
	if !slices.Equal(got, want) || found.Settled.FirstScans != 44 {
		t.Errorf("got %q and %+v", got, found.Settled)
	}
}

func TestFold_LimitsSpareHighAlerts(t *testing.T) {
	long.SkipUnderRace(t)
	w := newInboxWorld(t, "a")
	list := []happening{{minute: -900, rule: 20, level: 12, host: 9001}, {minute: -900, rule: 21, level: 12, host: 9002}}
	for host := 1; host <= maxFoldedGroups+10; host++ {
		list = append(list, happening{rule: 10, level: 11, host: host})
	}
	w.nodes[0].happen(2, list...)
	found := w.ask(admin, Query{State: inbox.Open, Level: Medium, Fold: &Fold{Rows: 1}})
	if got := sketch(found.Folded.Rows); got != "rule 20@9001*1; rule 21@9002*1" || !found.Folded.More || found.Complete() {
		t.Errorf("%s; %v", got, found.Gaps)
	}

	large := w.ask(admin, Query{State: inbox.Open, Level: Medium, Fold: &Fold{Rows: 3}}).Folded.Rows[2]
	w.actOnRow(inbox.Close, &large)
	if left := w.rows(admin, inbox.Open)[2].Count; large.Count <= inbox.MaxGroups || large.Count+left != maxFoldedGroups+10 {
		t.Errorf("closing %d alerts has left %d", large.Count, left)
	}
}

func TestFold_EndedProblemsNeedNoAction(t *testing.T) {
	health := func(minute, rule int, state, node string, since int) happening {
		data := fmt.Sprintf(`{"cluster_health":{"state":%q,"condition":"node-down","node":%q,"since":%q}}`,
			state, node, foldStart.Add(time.Duration(since)*time.Minute).UTC().Format(time.RFC3339))
		return happening{minute: minute, rule: rule, level: 12, group: "cluster_health", text: node + " " + state, data: data}
	}
	w := newInboxWorld(t, "a", "b")
	w.nodes[0].happen(2, health(0, 181, "began", "c", 0), health(0, 181, "began", "d", 0))
	w.nodes[1].happen(2, health(-1, 182, "ended", "c", 0)) // the next master, whose clock is behind
	if rows := w.wantRows(admin, inbox.Open, "rule 181@0*1"); rows[0].Title != "d began" {
		t.Errorf("title %q", rows[0].Title)
	}
	takeover := health(1, 183, "happened", "b", 1)
	takeover.data = strings.Replace(takeover.data, "node-down", "new-master", 1)
	w.nodes[1].happen(2, takeover, health(2, 182, "ended", "d", 0))
	w.wantRows(admin, inbox.Open, "")
	w.nodes[1].happen(2, health(3, 181, "began", "d", 3))
	w.wantRows(admin, inbox.Open, "rule 181@0*1")
}

func TestFold_TracesAreBounded(t *testing.T) {
	w := newInboxWorld(t, "a")
	list := []happening{{minute: -900, rule: 20, level: 12, host: 2}, {minute: -900, rule: 21, level: 8, host: 2}}
	for i := range 2 * maxSubjectTraces {
		list = append(list, happening{rule: 10, level: 12, host: 1, address: fmt.Sprintf("2001:db8::%x", i)})
	}
	w.nodes[0].happen(2, list...)
	r := request{Level: High, Now: time.Now(), Trace: new(traceRequest)}
	found, err := w.nodes[0].search(t.Context(), "admin", admin.Permissions, &r, time.Minute)
	check.Must(t, err)
	if n := len(found.Traces.List); n != maxSubjectTraces+1 {
		t.Errorf("%d traces", n)
	}
	w.wantRows(admin, inbox.Open, "incident 21@2*1 20@2*1; rule 10@1*1200")
}

func TestTitleOf(t *testing.T) {
	for want, texts := range map[string][]string{
		"User ann (and bob) was created.":            {"User ann was created.", "User bob was created."},
		"Attack from 192.0.2.1 (and 2 others).":      {"Attack from 192.0.2.1.", "Attack from 192.0.2.2.", "Attack from 192.0.2.3."},
		"A feed is old (debian and kev)":             {"A feed is old (debian)", "A feed is old (kev)"},
		"A feed is old (a and 2 others)":             {"A feed is old (a)", "A feed is old (b)", "A feed is old (c)"},
		"From a (and b), a scan.":                    {"From a, a scan.", "From b, a scan."},
		"a is down · b has no disk":                  {"a is down", "b has no disk"},
		"User ann was created. (Others may differ.)": {"User ann was created.", ""},
		"User ann (and others) was created.":         {"User ann was created.", "User bob was created.", ""},
		"Rule 7":                                     {""},

		"File /etc/gshadow (and /etc/ssh/sshd_config and 2 others)": {
			"File /etc/group", "File /etc/gshadow", "File /etc/passwd", "File /etc/ssh/sshd_config",
		},
		"File /a (and /etc/passwd and /etc/sudoers)":       {"File /a", "File /a", "File /etc/passwd", "File /etc/sudoers"},
		"File /ssh1 (and /ssh2, /ssh3, /ssh4 and 1 other)": {"File /ssh1", "File /ssh2", "File /ssh3", "File /ssh4", "File /ssh5"},
	} {
		p := &piece{Rule: 7, Content: &content{Texts: map[string]int{}}, listed: len(texts)}
		for _, text := range texts {
			if text != "" { // it stands for an unread alert
				p.Content.Texts[text]++
			}
		}
		if got := newRowBuilder([]*piece{p}).titleOf(p); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

// BenchmarkFold asks for the rows of 500,000 open alerts of a week. A fifth of them are in 4,000 groups
// from level 7, and there is a high alert every six hours.
func BenchmarkFold(b *testing.B) {
	const alerts, days, hosts = 500_000, 7, 200
	w := newInboxWorld(b, "a")
	for day := range days {
		list := make([]happening, alerts/days)
		for i := range list {
			rule := i / hosts % 100
			list[i] = happening{
				minute: (i*1440)/len(list) - 1440*day, rule: 1 + rule, level: 3 + when(rule%5 == 0, 7), host: 1 + i%hosts,
				address: fmt.Sprintf("198.51.%d.%d", i%7, i%251), account: fmt.Sprint("user", i%97),
			}
			if i%(len(list)/4) == 1 {
				list[i].rule, list[i].level = 200+i%3, High
			}
		}
		w.nodes[0].happen(2+day, list...)
		w.nodes[0].compress(daysAgo(2 + day))
	}
	w.nodes[0].index()
	for name, q := range map[string]Query{
		"count":    {Count: true},
		"overview": {State: inbox.Open, Level: Medium, Fold: &Fold{Rows: 5, Level: High}},
		"inbox":    {State: inbox.Open, Level: Medium, Fold: &Fold{Rows: 50}, Bars: 100},
	} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				w.ask(admin, q)
			}
		})
	}
}

func TestParties_AreSourcesAndAccounts(t *testing.T) {
	const line = `{"rule":{"groups":["a"]},"predecoder":{"hostname":"web-01"},` +
		`"data":{"srcip":"203.0.113.66","dstip":"198.51.100.1","dstuser":"deploy"}}`
	if got := fmt.Sprint(appendParties(nil, valuesIn([]byte(line)))); got != "[{203.0.113.66 false} {deploy true}]" {
		t.Errorf("got %s", got)
	}
}
