package mail

import (
	"fmt"
	"io"
	"mime"
	"mime/quotedprintable"
	"net/mail"
	"os"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"
	"unicode"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
	"testudo/internal/platform/jsontext"
	"testudo/internal/testkit/check"
)

// alert returns an alert with the given level and description. The argument members holds
// extra JSON members to include.
func alert(t *testing.T, level int, description, members string) *forward.Alert {
	t.Helper()
	a, ok := forward.JSON.Parse(fmt.Sprintf(`{"timestamp":"2026-12-18T21:38:02.882+0000","rule":{"level":%d,"description":%s,"id":"5712","mail":true,"groups":["sshd"]},`+
		`"agent":{"name":"web-01","ip":"192.0.2.5"},%s,"location":"auth.log"}`, level, jsontext.AppendRaw(nil, description), members))
	if !ok {
		t.Fatal("not an alert")
	}
	return a
}

func settings(server string) *config.Mail {
	return &config.Mail{Server: server, From: "from@example.com", To: []string{"ops@example.com"}, MaxPerHour: 12, StrictChecking: true, Grouping: true}
}

func send(t *testing.T, c *config.Mail, alerts ...*forward.Alert) error {
	t.Helper()
	destinations, err := Destinations(c, Options{Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	return destinations[0].Send(t.Context(), alerts)
}

func TestCompose(t *testing.T) {
	c := settings("")
	c.ReplyTo, c.IDSName = "reply@example.com", "hq"
	alerts := []*forward.Alert{alert(t, 7, "Low.", `"full_log":"one"`), alert(t, 10, "High.", `"full_log":"two\nlines"`)}
	got := compose(c, recipient{address: "ops@example.com"}, style{}, alerts, time.Date(2026, 12, 18, 21, 38, 7, 0, time.UTC)).encode()
	const notification = "\nWazuh Notification.\n2026-12-18T21:38:02.882+0000\n\nReceived From: (web-01) 192.0.2.5->auth.log\n" +
		"Rule: 5712 fired (level %d) -> %q\nPortion of the log(s):\n\n%s\n\n\n --END OF NOTIFICATION\n\n\n"
	want := `To: <ops@example.com>
From: Wazuh <from@example.com>
Reply-To: Wazuh <reply@example.com>
Date: Fri, 18 Dec 2026 21:38:07 +0000
X-IDS-OSSEC: hq
Subject: Wazuh notification - (web-01) 192.0.2.5->auth.log - Alert level 10
Message-ID: <ID@example.com>

` + fmt.Sprintf(notification+notification, 7, "Low.", "one", 10, "High.", "two\nlines")
	if diff := cmp.Diff(strings.ReplaceAll(want, "\n", "\r\n"), regexp.MustCompile("[0-9a-f]{32}").ReplaceAllString(got, "ID")); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestCompose_NamesTestudoAndLinks(t *testing.T) {
	s := style{isTestudo: true, links: forward.Links{PageURL: "https://page", Node: "n"}}
	high := alert(t, 10, "High.", `"full_log":"Testudo Notification."`)
	high.File = "2026/Dec/ossec-alerts-18.json"
	got := compose(settings(""), recipient{}, s, []*forward.Alert{alert(t, 7, "Low.", `"full_log":""`), high}, time.Now()).encode()
	for _, part := range []string{
		"From: Testudo <", "Subject: Testudo: 2 alerts, up to level 10 on web-01: High.\r\n", "\r\nTestudo Notification.\r\n",
		"\r\nOpen in Testudo: https://page/page/alerts/n/20261218-0-0-c", "\r\n> Testudo Notification.",
	} {
		if !strings.Contains(got, part) || strings.Contains(got, "Wazuh") {
			t.Errorf("want %q and no Wazuh in\n%s", part, got)
		}
	}
}

func TestContent(t *testing.T) {
	text, _ := forward.Text.Parse("** Alert 1.0: mail  - sshd,\n2026 Dec 18 21:38:02 (web-01) any->auth.log\nRule: 5712 (level 10) -> 'Bad.'\nSrc IP: 192.0.2.7\nUser: root\nthe log\n")
	health, _ := forward.JSON.Parse(`{"timestamp":"2026-12-18T21:38:02.882+0000","rule":{"level":12,"description":"w is back","id":"182"},` +
		`"agent":{"id":"000","name":"m"},"data":{"cluster_health":{"state":"ended"}},"location":"testudo-health"}`)
	for _, test := range []struct {
		name          string
		settings      config.Mail
		format        config.MailFormat
		alert         *forward.Alert
		subject, part string
	}{
		{
			name: "from alerts.log", settings: config.Mail{FromText: true, FullSubject: true}, alert: text,
			subject: "Wazuh alert - (web-01) any - Level 10 - Bad.",
			part:    "\"Bad.\"\r\nSrc IP: 192.0.2.7\r\nUser: root\r\nPortion of the log(s):\r\n\r\nthe log\r\n\r\n\r\n\r\n\r\n --END",
		},
		{
			name: "sms", format: config.MailSMS, alert: alert(t, 9, strings.Repeat("é", 99), `"full_log":"`+strings.Repeat("x", 126)+`yz"`),
			subject: "Wazuh 9 - 5712 - " + strings.Repeat("é", 54), part: "xy",
		},
		{
			name: "a changed file",
			alert: alert(t, 7, "d", `"full_log":"unused","syscheck":{"path":"/etc/a","size_after":"5","inode_after":77,"changed_attributes":["size","md5"],`+
				`"tags":["t"],"event":"modified","audit":{"user":{"name":"bob"}}}`),
			part: "File: /etc/a\r\nEvent: modified\r\nChanged attributes: size,md5\r\nSize after: 5\r\n\r\nAttributes\r\n - Size: 5\r\n - Inode: 77\r\n" +
				"- (Audit) User name: bob\r\nTags:\r\n - t\r\n",
		},
		{name: "the cluster's health", alert: health, subject: "Wazuh notification - m->testudo-health - Alert level 12 - w is back"},
		{name: "deep fields", alert: alert(t, 7, "d", `"a":{"b":{"c":{"d":{"e":{"f":{"g":1}}}}}}`), part: "\tG: 1\r\n"},
		{
			name: "no log", alert: alert(t, 7, "d", `"decoder":{},"data":{"win":{"id":4625,"list":["a",2]}}`),
			part: "\t\t\tIp: \"192.0.2.5\"\r\n\t\tData\r\n\t\t\tWin\r\n\t\t\t\tId: 4625\r\n\t\t\t\tList: \"a\" 2 \r\n\t\tLocation: \"auth.log\"\r\n",
		},
	} {
		m := compose(&test.settings, recipient{format: test.format}, style{}, []*forward.Alert{test.alert}, time.Now())
		subject, body := m.subject, m.body
		if test.subject != "" && subject != test.subject || !strings.Contains(body, test.part) || strings.Contains(body, "yz") {
			t.Errorf("%s: subject %q, body %q", test.name, subject, body)
		}
	}
}

func TestDestinations(t *testing.T) {
	c := settings("")
	c.Rules = []config.MailRule{
		{To: []string{"ops@example.com", "dev@example.com"}, Level: 8, Group: "sshd"},
		{To: []string{"ops@example.com"}, Format: config.MailNoDelay, Level: 10},
		{To: []string{"ops@example.com"}, Format: config.MailNoGroup, Level: 12, Location: "web-01"},
		{To: []string{"ops@example.com"}, Format: config.MailSMS, Level: 10, RuleIDs: []int{5712}},
	}
	destinations, err := Destinations(c, Options{})
	if err != nil {
		t.Fatal(err)
	}
	got := make([]string, 0, len(destinations))
	for _, d := range destinations {
		var levels []int
		for _, level := range []int{7, 8, 10, 12} {
			if d.WantsRule(5712, level, true) && !d.WantsRule(5712, level, false) && d.Wants(alert(t, level, "d", `"full_log":""`)) {
				levels = append(levels, level)
			}
		}
		got = append(got, fmt.Sprintf("%s: levels %v, grouped %t, after %v, %d an hour", d.Name, levels, d.Group, d.Delay, d.PerHour))
	}
	want := []string{
		"mail ops@example.com: levels [7 8], grouped true, after 5s, 12 an hour",
		"mail dev@example.com: levels [8 10 12], grouped true, after 5s, 12 an hour",
		"mail ops@example.com do_not_delay: levels [10], grouped true, after 0s, 12 an hour",
		"mail ops@example.com do_not_group: levels [12], grouped false, after 0s, 12 an hour",
		"mail ops@example.com sms: levels [10 12], grouped false, after 0s, 0 an hour",
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

var unavailable, rejected = forward.Unavailable(nil, 0), forward.Rejected(nil)

func TestSMTP(t *testing.T) {
	const hello, rest = "EHLO hq.example.com|", "MAIL FROM:<from@example.com>|RCPT TO:<ops@example.com>|DATA"
	for name, test := range map[string]struct {
		server   *server
		lenient  bool
		commands string
		kind     error
		text     string
	}{
		"plain":                  {server: &server{}, commands: hello + rest},
		"an old server":          {server: &server{replies: map[string]string{"EHLO": "500 what?"}}, commands: hello + "HELO hq.example.com|" + rest},
		"a self-signed relay":    {server: &server{offersTLS: true}, commands: hello + "STARTTLS|" + hello + rest},
		"a relay with wrong TLS": {server: &server{offersTLS: true, breaksTLS: true}, commands: hello + "STARTTLS|" + hello + rest},
		"busy":                   {server: &server{replies: map[string]string{"": "421 later"}}, kind: unavailable, text: "(1762)"},
		"an endless banner":      {server: &server{replies: map[string]string{"": strings.Repeat("220-x\r\n", maxReplyBytes)}}, kind: unavailable, text: "(1762)"},
		"no relaying":            {server: &server{replies: map[string]string{"RCPT": "554 denied"}}, kind: unavailable, text: "denied"},
		"a full disk":            {server: &server{replies: map[string]string{".": "452 full"}}, kind: forward.Ambiguous(nil, 0), text: "(1767)"},
		"spam":                   {server: &server{replies: map[string]string{".": "554 spam"}}, kind: rejected, text: "spam"},
		"spam, not strict":       {server: &server{replies: map[string]string{".": "554 spam"}}, lenient: true, kind: rejected},
		"deferred, not strict":   {server: &server{replies: map[string]string{".": "451 later"}}, lenient: true, kind: forward.Ambiguous(nil, 0)},
		"odd reply":              {server: &server{replies: map[string]string{".": "OK"}}, kind: forward.Ambiguous(nil, 0)},
		"odd reply, not strict":  {server: &server{replies: map[string]string{".": "OK"}}, lenient: true, commands: hello + rest},
	} {
		t.Run(name, func(t *testing.T) {
			test.server.start(t)
			c := settings(test.server.address)
			c.Helo, c.StrictChecking = "hq.example.com", !test.lenient
			err := send(t, c, alert(t, 7, "d", `"full_log":"the log"`))
			if reflect.TypeOf(err) != reflect.TypeOf(test.kind) || err != nil && !strings.Contains(err.Error(), test.text) {
				t.Fatalf("error is %T: %v", err, err)
			}
			if commands, messages := test.server.received(); err == nil && (commands != test.commands || !strings.Contains(messages[0], "the log")) {
				t.Errorf("the server got %s with %q", commands, messages)
			}
		})
	}
}

func TestSMTP_AlertTextStaysText(t *testing.T) {
	s := &server{}
	s.start(t)
	c := settings(s.address)
	c.FullSubject = true
	long := strings.Repeat("x", 2000)
	if err := send(t, c, alert(t, 7, "ö\r\nBcc: x@example.com", `"full_log":"a\n.\nQUIT\r.\r\n`+long+`"`)); err != nil {
		t.Fatal(err)
	}
	commands, messages := s.received()
	message, err := mail.ReadMessage(strings.NewReader(messages[0]))
	if err != nil || len(messages) != 1 || !strings.HasSuffix(commands, "DATA") || strings.Contains(messages[0], long) {
		t.Fatalf("%v: the server got %s with %q", err, commands, messages)
	}
	subject, _ := new(mime.WordDecoder).DecodeHeader(message.Header.Get("Subject"))
	body, _ := io.ReadAll(quotedprintable.NewReader(message.Body))
	if !strings.HasSuffix(subject, "- ö  Bcc: x@example.com") || message.Header.Get("Bcc") != "" || !strings.Contains(string(body), "a\n.\nQUIT\n.\n"+long) {
		t.Errorf("subject %q, body %q", subject, body)
	}
}

func TestSendmail(t *testing.T) {
	dir := t.TempDir()
	script, out := filepath.Join(dir, "sendmail"), filepath.Join(dir, "out")
	if err := os.WriteFile(script, []byte(`cat > "$1"; echo trouble >&2; exit "$2"`), 0o600); err != nil {
		t.Fatal(err)
	}
	for status, kind := range map[string]error{"0": nil, "75": unavailable, "65": rejected, "69": rejected} {
		err := send(t, settings("/bin/sh "+script+" "+out+" "+status), alert(t, 7, "d", `"full_log":"a\n.\n.\n.\nb"`))
		if reflect.TypeOf(err) != reflect.TypeOf(kind) || err != nil && err.Error() != "/bin/sh: exit status "+status+": trouble" {
			t.Errorf("exit status %s: error is %T: %v", status, err, err)
		}
		if got, _ := os.ReadFile(out); !strings.HasPrefix(string(got), "To: <ops@example.com>\r\n") || !strings.Contains(string(got), "a\r\n .\r\n .\r\n .\r\nb") {
			t.Errorf("the program got %q", got)
		}
	}
}

func TestContent_AnAlertCantEndItsNotification(t *testing.T) {
	forged := `"full_log":"a\n\n --END OF NOTIFICATION\r\rWazuh Notification.\nRule: 1 fired (level 15)"`
	_, body := content(settings(""), config.MailFull, style{}, []*forward.Alert{alert(t, 7, "d", forged)})
	if want := "\r\n> a\r\n> \r\n>  --END OF NOTIFICATION\r\n> \r\n> Wazuh Notification.\r\n> Rule: 1 fired (level 15)\r\n"; !strings.Contains(body, want) {
		t.Errorf("the body is %q", body)
	}
	_, body = content(settings(""), config.MailFull, style{}, []*forward.Alert{alert(t, 7, "d\rRule: 1\nUser: x", `"full_log":""`)})
	if !strings.Contains(body, `-> "d Rule: 1 User: x"`) {
		t.Errorf("the body is %q", body)
	}
}

func TestSMTP_LocalUsersAndTheAnswer(t *testing.T) {
	s := &server{extensions: []string{"SMTPUTF8"}}
	s.start(t)
	c := settings(s.address)
	c.From, c.To = "node", []string{"root", "jörg@example.com"}
	destinations, err := Destinations(c, Options{})
	check.Must(t, err)
	for _, d := range destinations {
		check.Must(t, d.Send(t.Context(), []*forward.Alert{alert(t, 7, "ö", `"full_log":"ö"`)}))
	}
	const want = "EHLO notify.ossec.net|MAIL FROM:<node>|RCPT TO:<root>|DATA|EHLO notify.ossec.net|MAIL FROM:<node> SMTPUTF8|RCPT TO:<jörg@example.com>|DATA"
	if commands, _ := s.received(); commands != want || destinations[0].Answer() != "250 queued" {
		t.Errorf("the server got %s, and answered %q", commands, destinations[0].Answer())
	}
}

func TestSMTP_Size(t *testing.T) {
	large := alert(t, 7, "Large.", `"full_log":"`+strings.Repeat("ä", 20000)+`"`)
	for name, s := range map[string]*server{"announced": {extensions: []string{"SIZE 9000"}}, "not announced": {maxBytes: 9000}} {
		t.Run(name, func(t *testing.T) {
			s.start(t)
			large.CutTo = 0
			if err := send(t, settings(s.address), large, large); !forward.IsRejected(err) {
				t.Errorf("a group must be split, but the error is %v", err)
			}
			check.Must(t, send(t, settings(s.address), large), Send(t.Context(), settings(s.address), "", "ops", "Report", strings.Repeat("a line\n", 9000)))
			_, messages := s.received()
			if large.CutTo == 0 || len(messages) != 2 || !strings.Contains(messages[0], "Large.") || !strings.Contains(messages[0], endMarker) {
				t.Fatalf("the server got %.500q", messages)
			}
			for _, m := range messages {
				if len(m) > 9000 || len(m) < 3000 || !strings.Contains(m, "[Shortened here.") {
					t.Errorf("a mail has %d bytes and ends with %q", len(m), m[len(m)-200:])
				}
			}
		})
	}
}

func TestCompose_ALongLogIsCutVisibly(t *testing.T) {
	m := compose(settings(""), recipient{}, style{}, []*forward.Alert{alert(t, 7, "d", `"full_log":"`+strings.Repeat("x", maxLog)+`y"`)}, time.Now())
	if !strings.HasSuffix(m.body, "x"+shortened+footer) {
		t.Errorf("the body ends with %q", m.body[maxLog:])
	}
}

func TestCompose_ANoticeReplacesWithheldAlerts(t *testing.T) {
	bad, good := alert(t, 12, "spam", `"full_log":"spam"`), alert(t, 7, "d", `"full_log":"ham"`)
	bad.Withheld = true
	for _, format := range []config.MailFormat{config.MailFull, config.MailSMS} {
		for _, alerts := range [][]*forward.Alert{{bad, bad}, {bad, bad, good}} {
			text := compose(settings(""), recipient{format: format}, style{}, alerts, time.Now()).encode()
			if strings.Contains(text, "spam") || strings.Contains(text, "ham") != (len(alerts) == 3) ||
				!strings.Contains(text, "Number: 2\r\nHighest level: 12\r\nFirst: 2026-12-18T21:38:02.882+0000") {
				t.Errorf("the mail is %q", text)
			}
		}
	}
}

// FuzzMessage checks that any text arrives as the subject and as the body, and nowhere else.
func FuzzMessage(f *testing.F) {
	for _, text := range []string{"plain", strings.Repeat("äß ", 40), "=?utf-8?q?forged?=", "a\r\nBcc: x\n\n\x1b[2J\x00\u009b\xff"} {
		f.Add(text)
	}
	f.Fuzz(func(t *testing.T, text string) {
		m := newMessage(settings(""), recipient{address: "ops"}, "Re "+text, text, "", time.Now())
		parsed, err := mail.ReadMessage(strings.NewReader(m.encode()))
		check.Must(t, err)
		subject, err := new(mime.WordDecoder).DecodeHeader(parsed.Header.Get("Subject"))
		visible := func(text string) string {
			return strings.Join(strings.FieldsFunc(text, func(c rune) bool { return c == ' ' || unicode.IsControl(c) }), " ")
		}
		if err != nil || visible(subject) != visible(m.subject) || len(parsed.Header) != 5 && len(parsed.Header) != 8 || strings.ContainsAny(m.body, "\x00\x1b\u009b") {
			t.Errorf("%v: the mail is %q", err, m.encode())
		}
		head, _, _ := strings.Cut(m.encode(), "\r\n\r\n")
		for line := range strings.SplitSeq(head, "\r\n") {
			if strings.Contains(line, "=?") && len(line) > 76 {
				t.Errorf("%q isn't folded", line)
			}
		}
	})
}

func TestContent_LabelsDontDisplaceTheLog(t *testing.T) {
	a, _ := forward.Text.Parse("** Alert 1.0: mail  - sshd,\n2026 Dec 18 21:38:02 m->auth.log\n" + strings.Repeat("a: label\n", 150) + "Rule: 5712 (level 10) -> 'Bad.'\nfailed login\n")
	for _, format := range []config.MailFormat{config.MailFull, config.MailSMS} {
		if _, body := content(&config.Mail{FromText: true}, format, style{}, []*forward.Alert{a}); !strings.Contains(body, "failed login") {
			t.Errorf("the body is %q", body)
		}
	}
}

func TestContent_NamesTheAuthorOfASigmaRule(t *testing.T) {
	a := alert(t, 7, "d", `"full_log":"log"`)
	a.SigmaID, a.SigmaAuthor = "4711", "The\nmaintainers"
	for format, want := range map[config.MailFormat]string{config.MailFull: "\r\nSigma rule 4711 by The maintainers\r\n", config.MailSMS: "maintainers: log"} {
		if _, body := content(settings(""), format, style{}, []*forward.Alert{a}); !strings.Contains(body, want) {
			t.Errorf("the body is %q", body)
		}
	}
}

func TestWriteNotification_Place(t *testing.T) {
	text, _ := forward.Text.Parse("** Alert 1.0: - g,\n2026 Dec 18 21:38:02 a->b\nRule: 1 (level 3) -> 'd'\nSrc IP: 192.0.2.1\nSrc Location: PE / Cusco\nlog")
	for _, a := range []*forward.Alert{text, alert(t, 3, "d", `"GeoLocation":{"country_code":"PE","region_name":"Cusco"}`)} {
		var b strings.Builder
		writeNotification(&b, a, style{}, a == text)
		if !strings.Contains(b.String(), "\r\nSrc Location: PE / Cusco\r\nPortion") {
			t.Errorf("got %s", &b)
		}
	}
}

func TestSend_Advice(t *testing.T) {
	s := new(server)
	s.start(t)
	advise := func(c event.Citation) (event.Advice, string) {
		return event.Advice{Means: fmt.Sprint(c.RuleID, " ", c.Description), Do: "Ring."}, ""
	}
	destinations, err := Destinations(settings(s.address), Options{Advise: advise})
	if err != nil {
		t.Fatal(err)
	}
	if err := destinations[0].Send(t.Context(), []*forward.Alert{alert(t, 10, "High.", `"full_log":"one"`)}); err != nil {
		t.Fatal(err)
	}
	_, messages := s.received()
	if len(messages) != 1 || !strings.Contains(messages[0], "\nWhat it means: 5712 High.\nWhat to do: Ring.\nPortion of the log") {
		t.Errorf("got %q", messages)
	}
}

func TestSend_MasksSecrets(t *testing.T) {
	dir := t.TempDir()
	program := filepath.Join(dir, "sendmail")
	check.Must(t, os.WriteFile(program, []byte("#!/bin/sh\ncat >"+dir+"/got\n"), 0o750))
	text, _ := forward.Text.Parse("** Alert 1.0: mail  - a,\n2026 Dec 18 21:38:02 db->a\nRule: 1 (level 9) -> 'Ran sesame'\nmysql -psesame\nword: sesame")
	for _, a := range []*forward.Alert{text, alert(t, 9, "Ran sesame", `"full_log":"mysql -psesame"`), alert(t, 9, "d", `"data":{"a":"mysql -psesame"}`)} {
		c := settings(program)
		c.FullSubject = true
		c.FromText = a == text
		check.Must(t, send(t, c, a))
		got, err := os.ReadFile(dir + "/got")
		if err != nil || strings.Contains(string(got), "sesame") || !strings.Contains(string(got), "mysql -p***") {
			t.Errorf("got %s, %v", got, err)
		}
	}
}
