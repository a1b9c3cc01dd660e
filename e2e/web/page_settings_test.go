package web

import (
	"html"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/ops/recovery"
	"testudo/internal/testkit/alertfile"
	"testudo/internal/testkit/apitest"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
)

const settingsView = "/page/settings"

var (
	inputTag    = regexp.MustCompile(`<input [^>]*>`)
	chosenValue = regexp.MustCompile(`(?s)<select [^>]*name="([^"]*)".*?<option value="([^"]*)" selected`)
)

// attribute returns the value of an attribute of a tag.
func attribute(tag, name string) string {
	_, rest, _ := strings.Cut(tag, " "+name+`="`)
	value, _, _ := strings.Cut(rest, `"`)
	return html.UnescapeString(value)
}

// tag returns the start tag of the element with an id, from that attribute on, or "".
func (v view) tag(id string) string {
	return regexp.MustCompile(` id="` + id + `"[^>]*>`).FindString(v.html)
}

// settingsForm returns what a browser would send for a form of the settings, after the user has typed
// pairs of a name and a value.
func (v view) settingsForm(name string, typed ...string) url.Values {
	_, form, _ := strings.Cut(v.html, `id="`+name+`-form"`)
	form, _, _ = strings.Cut(form, "</form>")
	values := url.Values{}
	for _, tag := range inputTag.FindAllString(form, -1) {
		isUnticked := attribute(tag, "type") == "checkbox" && !strings.Contains(tag, " checked")
		if !isUnticked && !strings.Contains(tag, " disabled") {
			values.Add(attribute(tag, "name"), attribute(tag, "value"))
		}
	}
	for _, match := range chosenValue.FindAllStringSubmatch(form, -1) {
		values.Set(match[1], match[2])
	}
	for i := 0; i < len(typed); i += 2 {
		values.Set(typed[i], typed[i+1])
	}
	return values
}

// sendForm sends a form of the page "from".
func (v *siteUser) sendForm(from view, name string, typed ...string) view {
	v.t.Helper()
	return v.post(from, settingsView, from.settingsForm(name, typed...))
}

// saveForm opens the settings, and sends a form.
func (v *siteUser) saveForm(name string, typed ...string) view {
	v.t.Helper()
	return v.sendForm(v.get(settingsView), name, typed...)
}

// awaitItem waits until an item of the overview's checklist has a state.
func (v *siteUser) awaitItem(name, state string) (page view) {
	v.t.Helper()
	check.Within(v.t, e2e.Patience, func() string {
		page = v.get("/")
		if attribute(page.tag("item-"+name), "data-state") == state {
			return ""
		}
		return name + " isn't " + state + ": " + page.text()
	})
	return page
}

func TestFailover_SettingsAndChecklist(t *testing.T) {
	t.Parallel()
	c := e2e.StartElectionWith(t, apitest.Options{Eligible: 3, BackUp: recovery.SaveDaily, Prepare: func(n *apitest.Node) {
		withAgents(1)(n)
		n.Replace(layout.Settings, `#follow: "auto"`, "follow: true")
		for age := range 6 {
			day := time.Now().AddDate(0, 0, -1-age)
			n.Write(day.Format("logs/alerts/2006/Jan/ossec-alerts-02.json"), day.Format(`{"timestamp":"2006-01-02T15:04:05.000-0700"}`)+"\n")
		}
	}})
	master := c.WaitMaster(c.Nodes...)
	rest := c.Others(master)
	admin := visit(t, rest[0], apitest.Admin, apitest.AdminPassword)

	expectView(t, admin.awaitItem("agent", "waiting"), 200, "Finish the setup", "none has connected yet", "!Enrolment is open")
	connectSender(t, 1, rest[1].AgentAddress)
	admin.awaitItem("agent", "done")

	testEnrolmentForm(t, admin, rest[1])
	testFormKeepsMistakesAndNewerChanges(t, admin)
	testSuggestedLimits(t, admin)
	testRetentionAsksFirst(t, admin)
	testFailingItems(t, admin)
	testSettingsRights(t, master, rest[0], admin)

	expectView(t, admin.post(admin.get("/"), "/page/checklist/dismiss", url.Values{"item": {"feeds"}}), 200, "by "+apitest.Admin, "Bring back")
	c.Wait("the dismissal is recorded", func() bool {
		text, _ := alertfile.Read(rest[0].Home, layout.AlertsJSON) // an unreadable file makes the wait fail
		return strings.Contains(string(text), "Dismiss item of checklist")
	})
	master.Stop()
	c.WaitMaster(rest...)
	admin.awaitItem("feeds", "dismissed")
	for _, item := range []string{"enrolment", "retention", "backup", "heartbeat"} {
		admin.awaitItem(item, "done")
	}

	expectView(t, admin.post(admin.get("/"), "/page/checklist/dismiss", url.Values{"item": {"destination"}}), 200, "!Finish the setup")
	page := admin.post(admin.get(settingsView), "/page/checklist/restore", url.Values{"item": {"feeds"}, "back": {settingsView}})
	expectView(t, page, 200, "Dismissed steps of the setup", "!Turn on the feeds")
	expectView(t, admin.awaitItem("feeds", "todo"), 200, "1 of 7 steps left")
}

func testEnrolmentForm(t *testing.T, admin *siteUser, other *apitest.Node) {
	const password = "a password of my own"
	page := admin.saveForm("enrolment", "enrolment.password", password)
	expectView(t, page, 200, "Saved. In force on master-node, worker1, worker2.", "New agents need the password.", "Remove")
	if strings.Contains(page.html, password) || other.Read(layout.EnrolPassword) != password+"\n" {
		t.Errorf("the page shows the password, or %s lacks it", other.Name)
	}
	expectView(t, admin.get("/page/agents/add"), 200, password)

	expectView(t, admin.saveForm("enrolment", "clear:enrolment.password", "on"), 200, "Saved.", "Use a random password")
	admin.awaitItem("enrolment", "todo")
	isConfirmed := func() bool { return strings.Contains(other.Read(layout.LocalInternalOptions), "open_enrolment=1") }
	if isConfirmed() {
		t.Error("open enrolment is confirmed, although a password was set since")
	}
	expectView(t, admin.saveForm("enrolment", "keep-open", "1"), 200, "In force on master-node, worker1, worker2.", "!Keep enrolment open")
	if !isConfirmed() {
		t.Errorf("%s lacks the confirmation", other.Name)
	}
	expectView(t, admin.saveForm("enrolment", "random", "1"), 200, "Saved.", "!Use a random password")
	admin.awaitItem("enrolment", "done")
}

func testFormKeepsMistakesAndNewerChanges(t *testing.T, admin *siteUser) {
	const secret = "never-shown-again"
	page := admin.saveForm("backup", "backup.url", "s3://backups", "backup.secret_key", secret, "backup.time", hostile)
	expectView(t, page, 200, "Nothing was saved. Correct the field “Time”.", "Enter it again")
	isKept := attribute(page.tag("set-backup-url"), "value") == "s3://backups" && attribute(page.tag("set-backup-time"), "value") == hostile
	isMarked := attribute(page.tag("set-backup-time"), "aria-invalid") != "" && attribute(page.tag("set-backup-url"), "aria-invalid") == ""
	if !isKept || !isMarked || strings.Contains(page.html, secret) || strings.Contains(page.html, hostile) {
		t.Errorf("after a mistake, the form is %v", page.settingsForm("backup"))
	}

	stale := admin.get(settingsView)
	expectView(t, admin.saveForm("backup", "backup.time", "04:00"), 200, "Saved.")
	page = admin.sendForm(stale, "backup", "backup.time", "05:00")
	expectView(t, page, 200, "Nothing was saved", "Someone has changed this to “04:00” meanwhile.")
	saved := admin.sendForm(stale, "backup", "backup.region", "eu-west-1").settingsForm("backup")
	if saved.Get("shown:backup.time") != "04:00" || saved.Get("shown:backup.region") != "eu-west-1" {
		t.Errorf("after a change of another field, the form is %v", saved)
	}
}

func testSuggestedLimits(t *testing.T, admin *siteUser) {
	saved := admin.saveForm("archives", "archives.enabled", "true").settingsForm("archives")
	if saved.Get("shown:retention.archive_days") != "30" || saved.Get("shown:retention.archive_size") != "20%" {
		t.Errorf("limits that delete nothing aren't saved at once: %v", saved)
	}
}

func testRetentionAsksFirst(t *testing.T, admin *siteUser) {
	expectView(t, admin.saveForm("retention", "retention.alert_days", "a year"), 200, "Correct the field “Days of alerts”")
	admin.awaitItem("retention", "todo")

	page := admin.saveForm("retention", "retention.alert_days", "3")
	expectView(t, page, 200, "Nothing is saved yet", "worker2 deletes ", " days of alerts.json")
	confirmed := attribute(page.tag("confirm-deletion"), "value")
	expectView(t, admin.sendForm(page, "retention", "confirmed", confirmed, "retention.alert_days", "1"), 200, "Nothing is saved yet")
	expectView(t, admin.sendForm(page, "retention", "confirmed", confirmed), 200, "Saved.")
}

func testFailingItems(t *testing.T, admin *siteUser) {
	service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/right" {
			http.NotFound(w, r)
		}
	}))
	t.Cleanup(service.Close)
	for _, step := range [][2]string{{"/wrong", "failing"}, {"/right", "done"}} {
		expectView(t, admin.saveForm("heartbeat", "heartbeat.url", service.URL+step[0]), 200, "Saved.", "!"+step[0])
		admin.awaitItem("heartbeat", step[1])
	}

	share := t.TempDir()
	expectView(t, admin.saveForm("backup", "backup.url", filepath.Join(share, "absent")), 200, "Saved.")
	expectView(t, admin.awaitItem("backup", "failing"), 200, "The backup fails: ")
	expectView(t, admin.saveForm("backup", "backup.url", share), 200, "Saved.")
	admin.awaitItem("backup", "done")
	if archives, _ := filepath.Glob(filepath.Join(share, "*.tar.gz")); len(archives) != 1 {
		t.Errorf("the share has the backups %q", archives)
	}
}

func testSettingsRights(t *testing.T, master, worker *apitest.Node, admin *siteUser) {
	addUser(master.Admin(), "reader", `{"actions":["agent:read","cluster:read"],"resources":["agent:id:*","node:id:*"],"effect":"allow"}`)
	addUser(master.Admin(), "watcher", `{"actions":["agent:read"],"resources":["agent:id:*"],"effect":"allow"}`)
	reader := visit(t, worker, "reader", sitePassword)
	watcher := visit(t, worker, "watcher", sitePassword)
	expectView(t, reader.get("/"), 200, "Finish the setup", "!Dismiss")
	expectView(t, reader.get(settingsView), 200, "You may read these settings, but not change them.", "!Save")
	expectView(t, watcher.get("/"), 200, "!setup")
	expectView(t, watcher.get(settingsView), 403)

	for path, form := range map[string]url.Values{
		settingsView:              admin.get(settingsView).settingsForm("links", "notifications.page_url", "https://other.invalid"),
		"/page/checklist/dismiss": {"item": {"feeds"}},
		"/page/checklist/restore": {"item": {"feeds"}},
	} {
		expectView(t, reader.post(reader.get("/"), path, form), 403, "permission")
		expectView(t, admin.post(view{}, path, form), 403, "came from another site") // it has the reader's token
	}
	if strings.Contains(master.Read(layout.Settings), "other.invalid") {
		t.Error("a refused form has changed a setting")
	}
	admin.awaitItem("feeds", "todo")
}
