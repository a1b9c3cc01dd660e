package engine

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/testkit/recording"
)

// logLine is a generator of one kind of log line, with its share of the mix in percent.
type logLine struct {
	share int
	make  func(r *rand.Rand, stamp string) string
}

// usualLines is the log mix of a web server that is administered over ssh and under
// attack. 40 % of the lines raise alerts.
var usualLines = []logLine{
	{6, func(r *rand.Rand, stamp string) string {
		return fmt.Sprintf("%s web sshd[%d]: Failed password for invalid user test%d from %s port %d ssh2", stamp, r.IntN(9999), r.IntN(999), foreign(r), 1024+r.IntN(60000))
	}},
	{6, func(r *rand.Rand, stamp string) string {
		return fmt.Sprintf("%s web sshd[%d]: Failed password for root from %s port %d ssh2", stamp, r.IntN(9999), foreign(r), 1024+r.IntN(60000))
	}},
	{6, func(r *rand.Rand, stamp string) string {
		return fmt.Sprintf("%s web sshd[%d]: Accepted publickey for anna from 10.0.0.%d port 5022 ssh2: ED25519 SHA256:%x", stamp, r.IntN(9999), r.IntN(256), r.Uint64())
	}},
	{6, func(r *rand.Rand, stamp string) string {
		return fmt.Sprintf("%s web sshd[%d]: pam_unix(sshd:session): session opened for user anna(uid=1000) by (uid=0)", stamp, r.IntN(9999))
	}},
	{4, func(r *rand.Rand, stamp string) string {
		return fmt.Sprintf("%s web sshd[%d]: Connection closed by %s port 40022 [preauth]", stamp, r.IntN(9999), foreign(r))
	}},
	{11, func(r *rand.Rand, stamp string) string {
		return fmt.Sprintf("%s web sudo:    anna : TTY=pts/0 ; PWD=/home/anna ; USER=root ; COMMAND=/usr/bin/systemctl restart app%d", stamp, r.IntN(99))
	}},
	{7, func(r *rand.Rand, stamp string) string {
		return fmt.Sprintf("%s web CRON[%d]: (root) CMD (cd / && run-parts --report /etc/cron.hourly)", stamp, r.IntN(9999))
	}},
	{7, func(r *rand.Rand, stamp string) string {
		return fmt.Sprintf("%s web systemd[1]: Started session-%d.scope - Session %d of User anna.", stamp, r.IntN(9999), r.IntN(9999))
	}},
	{6, func(r *rand.Rand, stamp string) string {
		return fmt.Sprintf("%s web kernel: [%d.123456] eth0: Link is Up - 1000Mbps/Full - flow control rx/tx", stamp, r.IntN(99999))
	}},
	{33, func(r *rand.Rand, _ string) string { return request(r, "200") }},
	{8, func(r *rand.Rand, _ string) string { return request(r, "404") }},
}

func foreign(r *rand.Rand) string {
	if r.IntN(4) == 0 {
		return fmt.Sprintf("203.0.113.%d", r.IntN(8))
	}
	return fmt.Sprintf("198.51.100.%d", r.IntN(256))
}

func request(r *rand.Rand, status string) string {
	return fmt.Sprintf(`%s - - [18/Dec/2026:21:00:00 +0000] "GET /shop/items/%d?page=%d HTTP/1.1" %s %d "https://shop.example/" "Mozilla/5.0 (X11; Linux x86_64; rv:120.0) Gecko/20100101 Firefox/120.0"`,
		foreign(r), r.IntN(9999), r.IntN(9), status, r.IntN(90000))
}

// usualDay returns count queue socket messages drawn from usualLines.
func usualDay(count int) []string {
	r := rand.New(rand.NewPCG(1, 2))
	var deck []logLine
	for _, line := range usualLines {
		for range line.share {
			deck = append(deck, line)
		}
	}
	messages := make([]string, count)
	for i := range messages {
		agent := 1 + r.IntN(100)
		text := deck[r.IntN(len(deck))].make(r, "Dec 18 21:00:00")
		messages[i] = fmt.Sprintf("1:[%03d] (agent-%d) any->/var/log/syslog:%s", agent, agent, text)
	}
	return messages
}

func BenchmarkProcess(b *testing.B) {
	b.Run("logs", func(b *testing.B) { benchmark(b, shippedFiles(b), usualDay(4096)) })
	b.Run("windows", func(b *testing.B) {
		var messages []string
		for _, a := range recording.Lines[answer](b, "golden/analysis/ruleset-win.jsonl") {
			messages = append(messages, "1:[001] (pc) any->EventChannel:"+a.Event)
		}
		benchmark(b, windowsFiles(b), messages)
	})
}

func benchmark(b *testing.B, files map[string]string, messages []string) {
	e, err := New(load(b, files, shippedSettings), Options{})
	if err != nil {
		b.Fatal(err)
	}
	w := e.Worker()
	parsed := new(event.Event)
	alerts, n := 0, 0
	for b.Loop() {
		if err := parsed.Parse(messages[n%len(messages)], testStart.Add(time.Duration(n/10000)*time.Second), "vm"); err != nil {
			b.Fatal(err)
		}
		if v := w.Process(parsed); v.Rule != nil && v.Rule.Level >= 3 {
			alerts++
		}
		n++
	}
	b.ReportMetric(100*float64(alerts)/float64(n), "alerts%")
}

func BenchmarkLoad(b *testing.B) {
	home := newHome(b, shippedFiles(b))
	for b.Loop() {
		if _, _, err := ruleset.Load(home, shippedSettings); err != nil {
			b.Fatal(err)
		}
	}
}
