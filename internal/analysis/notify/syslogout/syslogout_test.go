package syslogout

import (
	"net"
	"strings"
	"testing"
	"time"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
)

func textAlert(t *testing.T, description, user, log string) *forward.Alert {
	t.Helper()
	a, ok := forward.Text.Parse("** Alert 1797629882.0: - syscheck,\n2026 Dec 08 21:38:02 (a) 192.0.2.4->syscheck\nRule: 550 (level 12) -> '" + description +
		"'\nSrc IP: 192.0.2.1\nSrc Port: 22\nDst IP: 192.0.2.2\nDst Port: 80x\nUser: " + user + "\n" + log + "\nsecond line\n")
	if !ok {
		t.Fatal("not an alert")
	}
	return a
}

func listen(t *testing.T, address string) *net.UDPConn {
	t.Helper()
	conn, err := net.ListenPacket("udp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	return conn.(*net.UDPConn)
}

func destination(t *testing.T, server *net.UDPConn, c config.SyslogOutput) forward.Destination {
	t.Helper()
	c.Server, c.Port = "127.0.0.1", server.LocalAddr().(*net.UDPAddr).Port
	d, err := Destination(&c, "m.example.com", nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(d.Close)
	return d
}

// exchange sends an alert and returns the datagram that arrives.
func exchange(t *testing.T, d forward.Destination, server *net.UDPConn, a *forward.Alert) string {
	t.Helper()
	if err := d.Send(t.Context(), []*forward.Alert{a}); err != nil {
		t.Fatal(err)
	}
	_ = server.SetReadDeadline(time.Now().Add(time.Minute))
	buffer := make([]byte, 1<<16)
	n, err := server.Read(buffer)
	if err != nil {
		t.Fatal(err)
	}
	return string(buffer[:n])
}

func TestDestination_Formats(t *testing.T) {
	const (
		log    = "Integrity checksum changed for: '/etc/x'"
		record = `{"timestamp":"2026-12-08T21:38:02.882+0900","rule":{"level":12,"id":"550"}}`
	)
	text := textAlert(t, "Changed.", "root", log)
	object, _ := forward.JSON.Parse(record)
	for _, test := range []struct {
		output config.SyslogOutput
		want   string
	}{
		{config.SyslogOutput{Format: "default"}, "m ossec: Alert Level: 12; Rule: 550 - Changed.; Location: (a) 192.0.2.4->syscheck; " +
			"classification: syscheck,; srcip: 192.0.2.1; dstip: 192.0.2.2; user: root; " + log},
		{config.SyslogOutput{Format: "cef"}, "CEF:0|Wazuh Inc.|Wazuh|v4.7.5|550|Changed.|10|dvc=m cs1=(a) 192.0.2.4->syscheck cs1Label=Location " +
			"cat=syscheck, src=192.0.2.1 dpt=80 spt=22 fname=/etc/x dhost=192.0.2.2 shost=192.0.2.1 suser=root dst=192.0.2.2 suser=root dst=192.0.2.2 msg=" + log},
		{config.SyslogOutput{Format: "splunk"}, `m ossec: crit=12 id=550 description="Changed." component="(a) 192.0.2.4->syscheck", classification="syscheck,", ` +
			`src_ip="192.0.2.1", src_port=22, dst_ip="192.0.2.2", dst_port=80, file="/etc/x", acct="root", message="` + log + `"`},
		{config.SyslogOutput{Format: "json", UseFQDN: true}, "m.example.com ossec: " + record},
	} {
		server := listen(t, "127.0.0.1:0")
		d := destination(t, server, test.output)
		a := map[forward.Source]*forward.Alert{forward.Text: text, forward.JSON: object}[d.Source]
		if got, want := exchange(t, d, server, a), "<132>Dec  8 21:38:02 "+test.want; got != want {
			t.Errorf("%s:\n got %s\nwant %s", test.output.Format, got, want)
		}
	}
}

func TestFormatter_Limits(t *testing.T) {
	long := strings.Repeat("x", 70000)
	for _, test := range []struct {
		name   string
		alert  *forward.Alert
		length int
		end    string
	}{
		{"long description", textAlert(t, long, "root", "log"), 2052, "xx  log"},
		{"long field", textAlert(t, "d", long, "log"), 2052, "xx log"},
		{"long log", textAlert(t, "d", "root", long), 61439, "xx.."},
		{"no user", textAlert(t, "d", "(none)", "log"), 163, "dstip: 192.0.2.2; log"},
	} {
		if got := string(formatter{"default", "m", nil}.append(nil, test.alert)); len(got) != test.length || !strings.HasSuffix(got, test.end) {
			t.Errorf("%s: %d bytes that end in %q", test.name, len(got), got[len(got)-30:])
		}
	}
}

func TestDestination_NoticesThatNoServerListens(t *testing.T) {
	// Simulate a server that is down without freeing its port: a UDP socket that is
	// connected to another peer refuses our datagrams.
	peer := listen(t, "127.0.0.1:0")
	server, err := net.DialUDP("udp", nil, peer.LocalAddr().(*net.UDPAddr))
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	d := destination(t, server, config.SyslogOutput{Format: "default"})
	alerts := []*forward.Alert{textAlert(t, "d", "root", "log")}
	for range 3 {
		if err := d.Send(t.Context(), alerts); err == nil || !strings.Contains(err.Error(), "refused") {
			t.Fatalf("error is %v", err)
		}
	}
}
