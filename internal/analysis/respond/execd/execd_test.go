package execd

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/installation/layout"
	"testudo/internal/platform/unixsock"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/shortdir"
)

// programs are the test's programs. They append their input to the file "runs".
var programs = map[string]string{
	"plain": `read -r line; printf '%s\n' "$line" >>runs`,
	"block": `read -r line; printf '%s\n' "$line" >>runs
case $line in *'"command":"delete"'*) exit; esac
offender=${line#*'"srcip":"'}; offender=${offender%%'"'*}
echo '{"version":1,"origin":{},"command":"check_keys","parameters":{"keys":["'$offender'"]}}'
read -r line; printf '%s\n' "$line" >>runs`,
	"environment": `env >runs`,
	"failing":     `echo "no permission" >&2; exit 3`,
	"hanging":     `mkfifo fifo; cat fifo & echo $! >child; wait`,
}

const commands = `block1 - block - 1
block3600 - block.exe - 3600
block3600 - block - 3600
plain60 - plain - 60
outside0 - ../../outside - 0
malformed line
`

// fixture is a temporary home directory with test programs for active responses.
type fixture struct {
	*testing.T
	Config
	settings Settings
	log      *check.Log
	service  *Service
}

func newFixture(t *testing.T) *fixture {
	t.Helper()
	f := &fixture{T: t, log: check.NewLog()}
	f.Config = Config{Home: shortdir.New(t), Settings: func() Settings { return f.settings }, Log: f.log.Logger()}
	f.settings.TimeLimit = time.Minute
	for _, dir := range []string{layout.ResponseProgramsDir, "etc/shared", "queue/alerts", "var"} {
		check.Must(f, os.MkdirAll(f.path(dir), 0o750))
	}
	for name, text := range programs {
		check.Must(f, os.WriteFile(f.path(layout.ResponseProgramsDir+"/"+name), []byte("#!/bin/sh\n"+text+"\n"), 0o750))
	}
	check.Must(f, os.WriteFile(f.path("outside"), []byte("#!/bin/sh\n"+programs["plain"]+"\n"), 0o750))
	check.Must(f, os.WriteFile(f.path(commandsFile), []byte(commands), 0o640))
	return f
}

func (f *fixture) path(name string) string { return filepath.Join(f.Home, name) }

// start runs a service until stop is called or the test ends.
func (f *fixture) start() (stop func()) {
	f.Helper()
	socket, err := unixsock.ListenDatagrams(f.path(layout.ExecSocket), 0o660)
	check.Must(f, err)
	service, err := New(f.Config)
	check.Must(f, err)
	f.service = service
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		if err := service.Run(ctx, socket); err != nil {
			f.Error(err)
		}
	})
	stop = func() {
		cancel()
		running.Wait()
	}
	f.Cleanup(stop)
	return stop
}

func (f *fixture) send(datagrams ...string) {
	f.Helper()
	conn, err := net.Dial("unixgram", f.path(layout.ExecSocket))
	check.Must(f, err)
	defer conn.Close()
	for _, datagram := range datagrams {
		_, err := conn.Write([]byte(datagram + "\x00"))
		check.Must(f, err)
	}
}

func (f *fixture) eventually(what string, holds func() bool) {
	f.Helper()
	if !check.Poll(time.Minute, 2*time.Millisecond, holds) {
		f.Fatalf("timed out waiting for %s; counters %+v, log:\n%s", what, f.service.Stats(), f.log)
	}
}

func (f *fixture) await(want Stats) {
	f.Helper()
	f.eventually(fmt.Sprintf("%+v", want), func() bool { return f.service.Stats() == want })
}

func (f *fixture) read(name string) string {
	text, _ := os.ReadFile(f.path(name))
	return string(text)
}

func (f *fixture) expectRuns(want ...string) {
	f.Helper()
	if diff := cmp.Diff(strings.Join(want, ""), f.read("runs")); diff != "" {
		f.Errorf("input of the programs (-want +got):\n%s", diff)
	}
}

func (f *fixture) expectLog(text string) {
	f.Helper()
	f.eventually("the log line "+text, func() bool { return strings.Contains(f.log.String(), text) })
}

// request returns a command as the analysis sends it.
func request(name, offender string) string {
	return `{"version":1,"origin":{"name":"n","module":"wazuh-analysisd"},"command":"` + name +
		`","parameters":{"extra_args":["$(x)"],"alert":{"srcip":"` + offender + `"}}}`
}

// input returns the line that a program gets for a request.
func input(program, action, offender string) string {
	return `{"version":1,"origin":{"name":"n","module":"wazuh-execd"},"command":"` + action +
		`","parameters":{"extra_args":["$(x)"],"alert":{"srcip":"` + offender + `"},"program":"active-response/bin/` + program + "\"}}\n"
}

func TestRun_UndoesAfterTheTimeout(t *testing.T) {
	f := newFixture(t)
	f.start()
	sent := time.Now()
	f.send(request("block1", "a"))
	f.await(Stats{Done: 1, Undone: 1})
	if took := time.Since(sent); took < time.Second {
		t.Errorf("undone after %v", took)
	}
	f.send(request("block3600", "a"))
	f.await(Stats{Done: 2, Undone: 1, InForce: 1})
	f.expectRuns(input("block", "add", "a"), input("block", "continue", "a"), input("block", "delete", "a"),
		input("block", "add", "a"), input("block", "continue", "a"))
}

func TestRun_AbortsARepetitionAndUndoesAtTheStop(t *testing.T) {
	f := newFixture(t)
	stop := f.start()
	f.send(request("block3600", "a"), request("block3600", "a"))
	f.await(Stats{Done: 1, Repeated: 1, InForce: 1})
	f.expectRuns(input("block", "add", "a"), input("block", "continue", "a"), input("block", "add", "a"), input("block", "abort", "a"))
	f.send(request("block3600", "b"))
	f.await(Stats{Done: 2, Repeated: 1, InForce: 2})
	stop()
	files, err := os.ReadDir(f.path(layout.ResponsesDir))
	runs := f.read("runs")
	if len(files) > 0 || err != nil || !strings.Contains(runs, input("block", "delete", "a")) || !strings.Contains(runs, input("block", "delete", "b")) {
		t.Errorf("files %v, %v; input of the programs:\n%s", files, err, runs)
	}
}

func TestRun_UndoesAfterACrash(t *testing.T) {
	crashed, f := newFixture(t), newFixture(t)
	crashed.start()
	crashed.send(request("block3600", "a"))
	crashed.await(Stats{Done: 1, InForce: 1})
	check.Must(f, os.CopyFS(f.path(layout.ResponsesDir), os.DirFS(crashed.path(layout.ResponsesDir))))
	check.Must(f, os.WriteFile(f.path(layout.ResponsesDir+"/damaged"), []byte("block\n{"), 0o600))
	f.start()
	f.await(Stats{Undone: 1, Failed: 1})
	f.expectRuns(input("block", "delete", "a"))
	f.expectLog("damaged is damaged")
}

func TestRun_KeepsAResponseThatItCannotUndo(t *testing.T) {
	f := newFixture(t)
	stop := f.start()
	f.send(request("block3600", "a"))
	f.await(Stats{Done: 1, InForce: 1})
	program := f.path(layout.ResponseProgramsDir + "/block")
	check.Must(f, os.Rename(program, program+".away"))
	stop()
	f.expectLog("the next start undoes them")
	check.Must(f, os.Rename(program+".away", program))
	f.start()
	f.await(Stats{Undone: 1})
}

func TestRun_AbortsAResponseThatItCannotRecord(t *testing.T) {
	f := newFixture(t)
	check.Must(f, os.Symlink("missing/directory", f.path(layout.ResponsesDir)))
	f.start()
	f.send(request("block3600", "a"))
	f.await(Stats{Failed: 1})
	f.expectRuns(input("block", "add", "a"), input("block", "abort", "a"))
}

// A response isn't undone if its program prints nothing, or if the command names the
// program directly, as "!PROGRAM".
func TestRun_WithoutUndoing(t *testing.T) {
	f := newFixture(t)
	stop := f.start()
	f.send(request("plain60", "a"))
	f.await(Stats{Done: 1})
	f.send(request("!block", "a"))
	f.await(Stats{Done: 2})
	stop()
	f.expectRuns(input("plain", "add", "a"), input("block", "add", "a"), input("block", "continue", "a"))
}

func TestRun_Refusals(t *testing.T) {
	for _, test := range []struct{ name, datagram, log string }{
		{"not JSON", "block1 - 192.0.2.1", "(1315): Invalid JSON message"},
		{"no command", `{"command":7}`, "(1316): Invalid AR command"},
		{"not listed", request("plain", "a"), "etc/shared/ar.conf doesn't list it"},
		{"listed outside", request("outside0", "a"), "is not a file in active-response/bin"},
		{"named outside", request("!../../outside", "a"), "can't have a slash"},
		{"directory", request("!.", "a"), "is not a regular file"},
		{"parent directory", request("!..", "a"), "is not a file in active-response/bin"},
		{"missing", request("!missing", "a"), "no such file"},
		{"failing", request("!failing", "a"), "no permission"},
		{"restart", request(restartCommand, "a"), "The API has asked for a restart, but nothing was restarted."},
		{"disabled", request("plain60", "a"), "(1350): Active response disabled."},
	} {
		t.Run(test.name, func(t *testing.T) {
			f := newFixture(t)
			f.settings.Disabled = test.name == "disabled"
			f.start()
			f.send(test.datagram)
			f.await(Stats{Failed: 1})
			f.expectLog(test.log)
			f.expectRuns()
		})
	}
}

func TestRun_HidesTheEnvironment(t *testing.T) {
	t.Setenv("SECRET", "x")
	f := newFixture(t)
	f.start()
	f.send(request("!environment", "a"))
	f.await(Stats{Done: 1})
	if got := f.read("runs"); strings.Contains(got, "SECRET") || !strings.Contains(got, "PATH=") {
		t.Errorf("environment:\n%s", got)
	}
}

// A hanging program delays only its own commands, and only a limited number of them are
// queued.
func TestRun_HangingProgram(t *testing.T) {
	f := newFixture(t)
	stop := f.start()
	f.send(request("!hanging", "a"))
	f.eventually("the program's child", func() bool { return f.read("child") != "" })
	for range maxQueued + 2 {
		f.send(request("!hanging", "a"))
	}
	f.send(request("!plain", "a"))
	f.await(Stats{Done: 1, Failed: 2})
	check.Must(f, os.Remove(f.path(layout.ResponseProgramsDir+"/hanging"))) // so that the waiting commands fail quickly
	check.Must(f, os.WriteFile(f.path("fifo"), nil, 0))
	stop()
	if s := f.service.Stats(); s != (Stats{Done: 2, Failed: maxQueued + 2}) {
		t.Errorf("counters: %+v", s)
	}
}

func TestExecute_KillsTheProcessGroup(t *testing.T) {
	f := newFixture(t)
	s, err := New(f.Config)
	check.Must(f, err)
	f.service = s
	ctx, kill := context.WithCancel(t.Context())
	ended := make(chan error)
	// Make the write to stdin block: the input exceeds the pipe's buffer, and the program
	// never reads it.
	go func() { ended <- s.execute(ctx, "hanging", strings.Repeat("x", 1<<20), nil) }()
	f.eventually("the program's child", func() bool { return f.read("child") != "" })
	kill()
	if err := <-ended; !errors.Is(err, context.Canceled) {
		t.Errorf("got %v", err)
	}
	f.eventually("the end of the child", func() bool {
		state, err := os.ReadFile("/proc/" + strings.TrimSpace(f.read("child")) + "/stat")
		return errors.Is(err, os.ErrNotExist) || errors.Is(err, syscall.ESRCH) || strings.Contains(string(state), ") Z ")
	})

	f.settings.TimeLimit = 50 * time.Millisecond
	if err := s.execute(t.Context(), "hanging", "", nil); err == nil || !strings.Contains(err.Error(), "killed after 50ms") {
		t.Errorf("at the time limit: %v", err)
	}
}

func TestRunner_RepeatedOffenders(t *testing.T) {
	s, _ := New(Config{Settings: func() Settings { return Settings{RepeatedOffenders: []time.Duration{time.Minute, time.Hour}} }})
	r := s.newRunner("block")
	var got []time.Duration
	for _, offender := range []string{"a", "a", "b", "a", "a"} {
		got = append(got, r.timeoutFor(offender, time.Second))
	}
	if diff := cmp.Diff([]time.Duration{time.Second, time.Minute, time.Second, time.Hour, time.Hour}, got); diff != "" {
		t.Errorf("timeouts (-want +got):\n%s", diff)
	}
	for i := range maxOffenders {
		r.timeoutFor(fmt.Sprint(i), time.Second)
	}
	if len(r.offences) != maxOffenders {
		t.Errorf("%d offenders are remembered", len(r.offences))
	}
}

func TestRunner_NeverShortensAResponse(t *testing.T) {
	f := newFixture(t)
	s, _ := New(f.Config)
	r := s.newRunner("block")
	start := time.Now()
	for _, timeout := range []time.Duration{time.Minute, 24 * time.Hour, time.Second} {
		_, err := r.schedule(command{timeout: timeout}, "a")
		check.Must(f, err)
	}
	if _, p := r.earliest(); p.due.Sub(start) < 24*time.Hour {
		t.Errorf("undone after %v", p.due.Sub(start))
	}
}

func TestRunner_LimitsResponsesInForce(t *testing.T) {
	s, _ := New(newFixture(t).Config)
	r := s.newRunner("block")
	r.remember("other", &pending{message: strings.Repeat("x", maxPendingBytes)})
	if _, err := r.schedule(command{timeout: time.Hour}, "b"); !errors.Is(err, errTooMany) {
		t.Errorf("got %v", err)
	}
}

// A sender can't override the action or the program by sending a duplicate JSON member.
func TestReadCommand_RepeatedMembers(t *testing.T) {
	s, _ := New(newFixture(t).Config)
	c, refused := s.readCommand([]byte(`{"Command":"!plain","command":"delete","parameters":{"program":"x","a":1},"origin":7}`))
	const want = `{"command":"add","parameters":{"a":1,"program":"active-response/bin/plain"},"origin":7}` + "\n"
	if refused != nil || c.input("add") != want {
		t.Errorf("got %s, %v", c.input("add"), refused)
	}
}

// A home's own firewall-drop runs only while the firewall service has no socket.
func TestService_ChoosesTheFirewall(t *testing.T) {
	f := newFixture(t)
	f.start()
	const command = `{"command":"!firewall-drop","parameters":{"alert":{"data":{"srcip":"192.0.2.7"}}}}`
	f.send(command)
	f.await(Stats{Failed: 1})
	f.expectLog("systemctl enable --now testudo-firewall")

	check.Must(t, os.Link(f.path(layout.ResponseProgramsDir+"/plain"), f.path(layout.ResponseProgramsDir+"/firewall-drop")))
	f.send(command)
	f.await(Stats{Failed: 1, Done: 1})

	check.Must(t, os.WriteFile(f.path("queue/alerts/testudo-firewall"), nil, 0o600))
	f.send(command, strings.Replace(command, "192.0.2.7", "example.com", 1))
	f.await(Stats{Failed: 2, Done: 1, Refused: 1})
}
