package faults

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"testudo/internal/lab/localcluster"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
)

// A node is killed while a mail server and a webhook have an alert but haven't answered. It
// repeats neither these deliveries nor the active response, and logs all three.
func TestKill_Deliveries(t *testing.T) {
	t.Parallel()
	posts := check.NewLog()
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		_, _ = posts.Write(body)
		if strings.Contains(string(body), e2e.Unanswered) {
			<-r.Context().Done()
		}
	}))
	t.Cleanup(hook.Close)
	mail := e2e.StartMailServer(t)

	f := e2e.NewCluster(t, localcluster.Options{})
	n := f.Master()
	e2e.Put(t, n, "etc/rules/delivered.xml", `<group name="d,"><rule id="100910" level="13"><match>delivered-event</match><description>D</description></rule></group>`)
	e2e.Put(t, n, "active-response/bin/note", "#!/bin/sh\nhead -1 >> "+n.Home+"/var/responses\n")
	check.Must(t, os.Chmod(filepath.Join(n.Home, "active-response/bin/note"), 0o750), e2e.EditConf(n, "</ossec_config>", fmt.Sprintf(`
<global><email_notification>yes</email_notification><smtp_server>%s</smtp_server><email_from>a@example.com</email_from><email_to>b@example.com</email_to></global>
<integration><name>webhook</name><hook_url>%s</hook_url><rule_id>100910</rule_id><alert_format>json</alert_format></integration>
<command><name>note</name><executable>note</executable></command>
<active-response><command>note</command><location>server</location><rules_id>100910</rules_id></active-response></ossec_config>`, mail.Addr(), hook.URL)))
	e2e.Start(t, f)
	receivers := map[string]func() string{"mail": mail.Texts.String, "webhook": posts.String, "response": func() string { return e2e.ReadFile(n, "var/responses") }}
	deliver := func(text string) {
		e2e.SendEvent(t, n, "1:app:"+text)
		for name, got := range receivers {
			check.Eventually(t, text+" reaches the "+name, func() bool { return strings.Contains(got(), text) })
		}
	}
	deliver(e2e.Unanswered)
	check.Must(t, n.Kill(), n.Start(), n.WaitReady(e2e.Within(t, time.Minute)))
	deliver("delivered-event 2.")
	for name, got := range receivers {
		if strings.Count(got(), e2e.Unanswered) != strings.Count(got(), "delivered-event 2.") {
			t.Errorf("the %s got:\n%s", name, got())
		}
	}
	if log := e2e.LogText(n); strings.Count(log, "crashed during a delivery") != 2 || !strings.Contains(log, "rule 100910 for agent 000") {
		t.Errorf("the log ends:\n%s", e2e.LogTail(n, 30))
	}
}
