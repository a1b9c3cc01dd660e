package syslogout

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"testudo/internal/analysis/notify/forward"
	"testudo/internal/installation/config"
	"testudo/internal/platform/credential"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/freeport"
	"testudo/internal/testkit/need"
)

// rsyslog is a real server with its default limits. It writes each message as a line
// "HOST PROGRAM TEXT".
type rsyslog struct {
	t            *testing.T
	program, dir string
	port         int
	client       credential.TLS
	cmd          *exec.Cmd
}

func newRsyslog(t *testing.T, protocol string) *rsyslog {
	t.Helper()
	r := &rsyslog{t: t, program: need.Rsyslog.Require(t), dir: t.TempDir(), port: freeport.New(t)}
	input := `module(load="imtcp")`
	if protocol == "tls" {
		own := selfSigned(t)
		r.client = selfSigned(t)
		r.client.CAFiles = own.CAFiles
		input = fmt.Sprintf(`global(defaultNetstreamDriverCAFile=%q defaultNetstreamDriverCertFile=%q defaultNetstreamDriverKeyFile=%q)
			module(load="imtcp" streamDriver.name="gtls" streamDriver.mode="1" streamDriver.authMode="x509/certvalid")`, r.client.Certificate, own.Certificate, own.Key)
	}
	check.Must(t, os.WriteFile(filepath.Join(r.dir, "conf"), fmt.Appendf(nil, `%s
		module(load="imudp")
		input(type="imudp" address="127.0.0.1" port="%[2]d")
		input(type="imtcp" address="127.0.0.1" port="%[2]d")
		template(name="line" type="string" string="%%hostname%% %%programname%% %%msg%%\n")
		if $inputname != "rsyslogd" then action(type="omfile" file="%s/out" template="line")`, input, r.port, r.dir), 0o600))
	r.start()
	t.Cleanup(func() { r.stop(syscall.SIGKILL) })
	return r
}

func (r *rsyslog) start() {
	r.cmd = exec.Command(r.program, "-n", "-f", filepath.Join(r.dir, "conf"), "-i", "NONE")
	check.Must(r.t, r.cmd.Start())
	check.Eventually(r.t, "rsyslog listens", func() bool {
		conn, err := net.Dial("tcp", "127.0.0.1:"+strconv.Itoa(r.port))
		datagrams, _ := os.ReadFile("/proc/net/udp") // it opens the two ports in any order
		return err == nil && conn.Close() == nil && strings.Contains(string(datagrams), fmt.Sprintf(":%04X 00000000:0000", r.port))
	})
}

func (r *rsyslog) stop(signal syscall.Signal) {
	check.Must(r.t, r.cmd.Process.Signal(signal))
	_ = r.cmd.Wait() // a signal makes it fail
}

// lines returns the complete lines that the server has written.
func (r *rsyslog) lines() []string {
	text, _ := os.ReadFile(filepath.Join(r.dir, "out"))
	lines := strings.Split(string(text), "\n")
	return lines[:len(lines)-1]
}

func TestRsyslog_ReadsEveryForm(t *testing.T) {
	for _, c := range []config.SyslogOutput{
		{Protocol: "udp", Header: "rfc3164"},
		{Protocol: "tcp", Header: "rfc3164", Framing: "line"},
		{Protocol: "tcp", Header: "rfc5424", Framing: "octet-counting"},
		{Protocol: "tls", Header: "rfc5424", Framing: "octet-counting"},
	} {
		t.Run(c.Protocol+" "+c.Header, func(t *testing.T) {
			r := newRsyslog(t, c.Protocol)
			var want []string
			for _, c.Format = range formats {
				c.TLS = r.client
				d := destination(t, r.port, c)
				for _, log := range []string{"x\n<13>Dec  8 21:38:02 forged app: \xfc", strings.Repeat("long ä\n", 9000)} {
					a := sample{description: "d", log: log}.read(t, forward.JSON)
					check.Must(t, d.Send(t.Context(), []*forward.Alert{a}))
					c.MaxSize = 8000
					f := formatter{&c, "m", nil}
					want = append(want, string(f.message(a)[len(f.header(a)):]))
					check.Eventually(t, "the message is written", func() bool { return len(r.lines()) >= len(want) })
				}
			}
			for i, line := range r.lines() {
				text, ok := strings.CutPrefix(line, "m ossec ")
				if text = strings.TrimPrefix(text, " "); !ok || i >= len(want) || text != want[i] || text[0] == '{' && !json.Valid([]byte(text)) {
					t.Fatalf("line %d is %.300s", i+1, line)
				}
			}
		})
	}
}

func TestRsyslog_RefusesAnUnknownClient(t *testing.T) {
	r := newRsyslog(t, "tls")
	d := destination(t, r.port, config.SyslogOutput{Protocol: "tls", Framing: "line", TLS: credential.TLS{CAFiles: r.client.CAFiles}})
	if d.Send(t.Context(), []*forward.Alert{sample{log: "log"}.read(t, forward.JSON)}) == nil {
		check.Eventually(t, "the refusal is noticed", d.Unconfirmed)
	}
}

// The server hangs while alerts fill its receive buffer, and is then killed.
func TestRsyslog_RestartLosesNothing(t *testing.T) {
	for _, protocol := range []string{"tcp", "tls"} {
		t.Run(protocol, func(t *testing.T) {
			const total = 90
			r := newRsyslog(t, protocol)
			d := destination(t, r.port, config.SyslogOutput{Protocol: protocol, Framing: "octet-counting", TLS: r.client})
			arrived := func(n int) func() bool {
				return func() bool {
					if d.Unconfirmed() {
						_ = d.Send(t.Context(), nil) // repeated until it succeeds
					}
					numbers := map[string]bool{}
					for _, line := range r.lines() {
						numbers[line] = true
					}
					return len(numbers) == n
				}
			}
			for n := range total {
				switch n {
				case 20:
					check.Eventually(t, "the first alerts arrive", arrived(n))
					r.stop(syscall.SIGTERM)
					r.start()
				case 40:
					check.Eventually(t, "the next alerts arrive", arrived(n))
					check.Must(t, r.cmd.Process.Signal(syscall.SIGSTOP))
					_, err := syscall.Wait4(r.cmd.Process.Pid, nil, syscall.WUNTRACED, nil)
					check.Must(t, err)
				case 60:
					r.stop(syscall.SIGKILL)
					r.start()
				}
				alerts := []*forward.Alert{sample{log: strconv.Itoa(n)}.read(t, forward.JSON)}
				check.Eventually(t, "the alert is sent", func() bool { return d.Send(t.Context(), alerts) == nil })
			}
			check.Eventually(t, "all alerts arrive", arrived(total))
		})
	}
}
