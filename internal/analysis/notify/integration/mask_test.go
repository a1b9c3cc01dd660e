package integration

import (
	"fmt"
	"strings"
	"testing"

	"testudo/internal/installation/config"
	"testudo/internal/testkit/check"
)

// auditRecord has the password "open sesame" in auditd's hexadecimal, in a decoded field and in the description.
var auditRecord = fmt.Sprintf(`{"timestamp":"2026-12-18T21:38:02.882+0000","rule":{"level":12,"description":"Ran with open sesame","id":"1"},`+
	`"agent":{"id":"001","name":"db"},"full_log":"type=EXECVE msg=audit(1.1:2): argc=3 a0=\"mysqldump\" a1=\"--password\" a2=%[1]X",`+
	`"data":{"audit":{"execve":{"a0":"mysqldump","a1":"--password","a2":"%[1]X"},"command_line":"mysqldump --password %[1]s"}}}`, "open sesame")

func hasPassword(text string) bool {
	return strings.Contains(text, "sesame") || strings.Contains(text, fmt.Sprintf("%X", "sesame"))
}

func TestSend_MasksSecretsOnlyForChatsAndPagers(t *testing.T) {
	for _, test := range []struct {
		integration config.Integration
		isMasked    bool
	}{
		{config.Integration{Name: "ops", Type: "slack"}, true}, {config.Integration{Name: "teams"}, true},
		{config.Integration{Name: "discord"}, true}, {config.Integration{Name: "pagerduty", APIKey: "k"}, true},
		{config.Integration{Name: "slack", Webhook: withTemplate(`[{{alert}}, "{{data.audit.execve.a2}}", "mysqldump"]`)}, true},
		{config.Integration{Name: "slack", Type: "webhook"}, false}, {config.Integration{Name: "splunk"}, false},
	} {
		body := posted(t, test.integration, auditRecord).body
		if hasPassword(body) == test.isMasked || !strings.Contains(body, "mysqldump") {
			t.Errorf("%s: %s", test.integration.Name, body)
		}
	}
	for name, isMasked := range map[string]bool{"custom-teams": true, "ticket": false} {
		home := newHome(t, map[string]string{name: "#!/bin/sh\ncp \"$1\" got\n"})
		check.Must(t, deliver(t, newDestination(t, config.Integration{Name: name, Format: "json"}, home), auditRecord))
		if got, err := home.ReadFile("got"); err != nil || hasPassword(string(got)) == isMasked {
			t.Errorf("%s: %s, %v", name, got, err)
		}
	}
}
