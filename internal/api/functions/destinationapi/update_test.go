package destinationapi

import (
	"fmt"
	"maps"
	"strings"
	"testing"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/cluster/exchange/fanout"
	"testudo/internal/cluster/exchange/settings"
	"testudo/internal/installation/confedit"
	"testudo/internal/testkit/check"
)

const newURL = "https://new.example.com/hook"

func (h testHome) edit(u Update) (isChanged bool, _ error) {
	edited, err := settings.EditHome(h.dir, func(d *confedit.Draft) error {
		_, err := Edit(d, u)
		return err
	})
	return len(edited.Files) > 0, err
}

// mustEdit also checks that a repetition changes nothing.
func (h testHome) mustEdit(u Update) {
	h.t.Helper()
	_, err := h.edit(u)
	check.Must(h.t, err)
	if u.To+u.Server+u.Format+u.Protocol != "" { // the name may have changed
		return
	}
	if isChanged, err := h.edit(u); isChanged || err != nil {
		h.t.Errorf("%+v again: %t, %v", u, isChanged, err)
	}
}

func TestEdit_Integrations(t *testing.T) {
	h := newHome(t, `<integration><name>slack</name><hook_url>`+hookURL+`</hook_url><rule_id>7</rule_id><!-- mine --></integration>`+"\n")
	h.mustAdd(Spec{Type: "webhook", URL: hookURL, Key: "hunter2", Groups: []string{"web"}})
	h.mustEdit(Update{Name: "slack", URL: newURL, Level: 5, Groups: []string{"web"}, Noise: "fold"})
	h.mustEdit(Update{Name: "webhook", URL: newURL, Key: "new", CA: certificate(), Unset: []string{"groups"}})
	h.expect("slack (slack): from level 5, agents in web, rule 7; bots' noise folded", "webhook (webhook): from level 10")
	for _, i := range h.config().Notifications.Integrations {
		if !hasSecret(i.HookURL, i.HookURLFile, newURL) {
			t.Errorf("%s has its old URL", i.Name)
		}
	}
	if files := fmt.Sprint(h.files()); strings.Contains(files, "hunter2") || !strings.Contains(files, "<!-- mine -->") {
		t.Errorf("got %s", files)
	}
	h.mustEdit(Update{Name: "webhook", Unset: []string{"key", "ca"}})
	if i := h.config().Notifications.Integrations[1]; i.HasAPIKey() || strings.Contains(fmt.Sprint(h.files()), "CERTIFICATE") {
		t.Errorf("got %q", h.files())
	}
}

func TestEdit_MailAndSyslog(t *testing.T) {
	h := newHome(t, mailOn+`<email_alerts><email_to>a@example.com</email_to><email_to>b@example.com</email_to>
		<level>12</level><rule_id>7</rule_id><do_not_delay/></email_alerts>
		<syslog_output><server>logs</server></syslog_output>
`)
	h.mustEdit(Update{Name: "all@example.com", Level: 9})
	h.mustEdit(Update{Name: "a@example.com", Level: 3, To: "c@example.com", Username: "me", Password: "hunter2"})
	h.mustEdit(Update{Name: "logs:514", Protocol: "tls", Format: "json", Level: 7, CA: certificate()})
	h.expect("b@example.com do_not_delay (mail): from level 12, rule 7", "all@example.com (mail): from level 9",
		"c@example.com do_not_delay (mail): from level 3, rule 7", "logs:6514 json (syslog): from level 7")
	h.mustEdit(Update{Name: "logs:6514", Server: "other:6514", Protocol: "tcp"})
	h.mustEdit(Update{Name: "c@example.com", Unset: []string{"username"}})
	n := h.config().Notifications
	if out := n.Syslog[0]; out.Server != "other" || out.Port != 6514 || out.Protocol != "tcp" || n.Mail.Username != "" || n.Unusable != nil {
		t.Errorf("got %+v", n)
	}
}

func TestEdit_AMistakeChangesNothing(t *testing.T) {
	h := newHome(t, mailOn+`<integration><name>own</name><hook_url>`+hookURL+`</hook_url><header>X-Key: hunter2</header></integration>
		<integration><name>broken</name><lvl>3</lvl></integration>
`)
	h.mustAdd(Spec{Type: "webhook", URL: hookURL, Key: "hunter2"})
	h.mustAdd(Spec{Type: "mail", To: "a@example.com", Username: "me", Password: "hunter2"})
	before := h.files()
	for want, u := range map[string]Update{
		"no such destination":           {Name: "other", Level: 5},
		"nothing to change":             {Name: "webhook"},
		"key: give it again":            {Name: "webhook", URL: newURL},
		"url: give it again":            {Name: "webhook", Key: "k", CA: certificate()},
		"which may hold secrets":        {Name: "own", URL: newURL},
		"url: must begin":               {Name: "webhook", URL: "hunter2", Key: "k"},
		"to: doesn't apply":             {Name: "webhook", To: "b@example.com"},
		"both set and unset":            {Name: "webhook", Key: "k", Unset: []string{"key"}},
		"unset: must name":              {Name: "webhook", Unset: []string{"url"}},
		`no group of agents named "db"`: {Name: "webhook", Groups: []string{"db"}},
		"is a destination already":      {Name: "a@example.com", To: "all@example.com"},
		"the queue can't move":          {Name: "a@example.com", To: "b@example.com"},
		"password: is missing":          {Name: "a@example.com", Server: "new.example.com"},
		"give all@example.com more":     {Name: "a@example.com", Level: 3},
	} {
		if _, err := h.edit(u); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	if !maps.Equal(before, h.files()) {
		t.Errorf("got %q", h.files())
	}
}

func TestQueues_UnknownIsNotEmpty(t *testing.T) {
	check.Must(t, new(Queues).check("ops"))
	for want, q := range map[string]Queues{
		"discard 1 queued alert":                                   {Queue: forward.Queue{Alerts: 1}},
		"discard at least 0 queued alerts":                         {Queue: forward.Queue{IsPartial: true}},
		"discard any alerts queued on node b (it isn't connected)": {Unknown: []fanout.Gap{fanout.NewGap("b", fanout.ErrAbsent)}},
	} {
		if err := q.check("ops"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}
