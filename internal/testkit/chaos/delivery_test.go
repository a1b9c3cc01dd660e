package chaos

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"testudo/internal/installation/layout"
	"testudo/internal/lab/fleet"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/long"
)

// serveMail is a mail server that writes its mails to got. It never answers the mail of event 1.
func serveMail(conn net.Conn, got io.Writer) {
	defer conn.Close()
	fmt.Fprint(conn, "220 ok\r\n")
	var text string
	for lines, isText := bufio.NewScanner(conn), false; lines.Scan(); {
		switch line := lines.Text(); {
		case line == "DATA":
			isText = true
			fmt.Fprint(conn, "354 ok\r\n")
		case isText && line != ".":
			text += line + "\n"
		default:
			_, _ = io.WriteString(got, text)
			if !strings.Contains(text, "delivered-event 1.") {
				fmt.Fprint(conn, "250 ok\r\n")
			}
			text, isText = "", false
		}
	}
}

// A node is killed while a mail server and a webhook have an alert but haven't answered. It
// repeats neither these deliveries nor the active response, and logs all three.
func TestKill_Deliveries(t *testing.T) {
	long.Only(t)
	t.Parallel()
	mails, posts := check.NewLog(), check.NewLog()
	hook := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		_, _ = posts.Write(body)
		if strings.Contains(string(body), "delivered-event 1.") {
			<-r.Context().Done()
		}
	}))
	t.Cleanup(hook.Close)
	mail, err := net.Listen("tcp", "127.0.0.1:0")
	check.Must(t, err)
	var serving sync.WaitGroup
	t.Cleanup(func() { mail.Close(); serving.Wait() })
	serving.Go(func() {
		for conn, err := mail.Accept(); err == nil; conn, err = mail.Accept() {
			serving.Go(func() { serveMail(conn, mails) })
		}
	})

	f := newCluster(t, fleet.Options{})
	n := f.Master()
	put(t, n, "etc/rules/delivered.xml", `<group name="d,"><rule id="100910" level="13"><match>delivered-event</match><description>D</description></rule></group>`)
	put(t, n, "active-response/bin/note", "#!/bin/sh\nhead -1 >> "+n.Home+"/var/responses\n")
	check.Must(t, os.Chmod(filepath.Join(n.Home, "active-response/bin/note"), 0o750), editConf(n, "</ossec_config>", fmt.Sprintf(`
<global><email_notification>yes</email_notification><smtp_server>%s</smtp_server><email_from>a@example.com</email_from><email_to>b@example.com</email_to></global>
<integration><name>webhook</name><hook_url>%s</hook_url><rule_id>100910</rule_id><alert_format>json</alert_format></integration>
<command><name>note</name><executable>note</executable></command>
<active-response><command>note</command><location>server</location><rules_id>100910</rules_id></active-response></ossec_config>`, mail.Addr(), hook.URL)))
	start(t, f)
	receivers := map[string]func() string{"mail": mails.String, "webhook": posts.String, "response": func() string { return readFile(n, "var/responses") }}
	deliver := func(text string) {
		conn, err := net.Dial("unixgram", filepath.Join(n.Home, layout.EventSocket))
		check.Must(t, err)
		_, err = io.WriteString(conn, "1:app:"+text)
		check.Must(t, err, conn.Close())
		for name, got := range receivers {
			check.Eventually(t, text+" reaches the "+name, func() bool { return strings.Contains(got(), text) })
		}
	}
	deliver("delivered-event 1.")
	check.Must(t, n.Kill(), n.Start(), n.WaitReady(within(t, time.Minute)))
	deliver("delivered-event 2.")
	for name, got := range receivers {
		if strings.Count(got(), "delivered-event 1.") != strings.Count(got(), "delivered-event 2.") {
			t.Errorf("the %s got:\n%s", name, got())
		}
	}
	if log := logText(n); strings.Count(log, "crashed during a delivery") != 2 || !strings.Contains(log, "rule 100910 for agent 000") {
		t.Errorf("the log ends:\n%s", tail(n, 30))
	}
}
