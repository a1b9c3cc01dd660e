package localfile

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"go.uber.org/goleak"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/long"
	"testudo/internal/testkit/need"
)

func TestMain(m *testing.M) {
	long.UseMemory()
	goleak.VerifyTestMain(m)
}

// rig is a test fixture: a home with a collector. The test runs the collector's rounds
// itself unless it calls run.
type rig struct {
	testing.TB
	dir     string // the home directory, written as DIR in sections and events
	options Options
	c       *Collector
	log     bytes.Buffer
	events  chan string
}

func newRig(t testing.TB, sections ...string) *rig {
	t.Helper()
	r := &rig{TB: t, dir: realName(t.TempDir()), events: make(chan string, 10_000)}
	check.Must(r, os.MkdirAll(r.path(layout.DatabaseDir), 0o750))
	home, err := confine.Open(r.dir)
	check.Must(r, err)
	t.Cleanup(func() { r.kill(); home.Close() })
	r.options = Options{
		Home: home, MaxOpen: 4, Log: slog.New(slog.NewTextHandler(&r.log, nil)), Health: status.NewBoard(),
		Submit: func(_ context.Context, message []byte) error {
			r.events <- strings.ReplaceAll(string(message), r.dir+"/", "")
			return nil
		},
	}
	r.configure(sections...)
	return r
}

func (r *rig) configure(sections ...string) {
	r.Helper()
	text := "<ossec_config><localfile>" + strings.Join(sections, "</localfile><localfile>") + "</localfile></ossec_config>"
	c, _ := config.Load(config.LoadOptions{Home: r.dir, ConfText: []byte(strings.ReplaceAll(text, "DIR", r.dir))})
	r.options.Files = &c.LocalFiles
	if len(c.LocalFiles.List) != len(sections) {
		r.Fatalf("unusable sections: %v", c.LocalFiles.Unusable)
	}
}

func fileSection(format, location string, options ...string) string {
	return "<log_format>" + format + "</log_format><location>DIR/" + location + "</location>" + strings.Join(options, "")
}

func (r *rig) path(name string) string { return filepath.Join(r.dir, name) }

func (r *rig) write(name, text string) {
	r.Helper()
	check.Must(r, os.MkdirAll(filepath.Dir(r.path(name)), 0o750))
	file, err := os.OpenFile(r.path(name), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o640)
	check.Must(r, err)
	_, err = file.WriteString(text)
	check.Must(r, errors.Join(err, file.Close()))
}

// start replaces the collector with a new one. The old one saves nothing, as after kill -9.
func (r *rig) start() {
	r.kill()
	r.c = New(r.options)
	r.c.files.s = &sender{c: r.c, ctx: context.Background()}
}

func (r *rig) kill() {
	for r.c != nil && len(r.c.files.open) > 0 {
		r.c.files.close(r.c.files.open[0])
	}
}

// stop shuts the collector down cleanly, saving its positions.
func (r *rig) stop() { r.c.files.checkpoint(); r.kill() }

// read runs rounds until nothing is left to read, and returns the events. The rounds see
// the current time plus the duration "later".
func (r *rig) read(later time.Duration) (events []string) {
	for r.c.files.round(time.Now().Add(later)) {
	}
	for len(r.events) > 0 {
		events = append(events, <-r.events)
	}
	return events
}

func (r *rig) expect(want ...string) { r.Helper(); r.expectLater(0, want...) }

func (r *rig) expectLater(later time.Duration, want ...string) {
	r.Helper()
	if got := r.read(later); !slices.Equal(got, want) {
		r.Fatalf("got  %.200q\nwant %.200q\nlog: %s", got, want, &r.log)
	}
}

func (r *rig) expectFlaw(f flaw, want bool) {
	r.Helper()
	if strings.Contains(r.log.String(), f.text) != want {
		r.Errorf("the log should have %q: %v\n%s", f.reason, want, &r.log)
	}
}

// run starts a new collector with all its goroutines, until stop is called.
func (r *rig) run() (stop func()) {
	r.c = New(r.options)
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error)
	go func() { done <- r.c.Run(ctx) }()
	stop = sync.OnceFunc(func() { cancel(); check.Must(r, <-done) })
	r.Cleanup(stop)
	return stop
}

func (r *rig) await(want ...string) {
	r.Helper()
	for _, text := range want {
		select {
		case got := <-r.events:
			if got != text {
				r.Fatalf("got %q, want %q", got, text)
			}
		case <-time.After(time.Minute):
			r.Fatalf("no event %q; conditions: %v", text, r.options.Health.All())
		}
	}
}

func (r *rig) condition(name string) string {
	for _, c := range r.options.Health.All() {
		if c.Name == name {
			return c.Detail + " " + c.Remedy
		}
	}
	return ""
}

func TestRun_ResumesAfterStop(t *testing.T) {
	r := newRig(t, fileSection("syslog", "a.log"))
	r.write("a.log", "old\n")
	stop := r.run()
	r.write("a.log", "one\n")
	r.await("1:a.log:one")
	stop()
	r.write("a.log", "two\n")
	r.run()
	r.await("1:a.log:two")
}

func TestRun_Commands(t *testing.T) {
	for _, test := range []struct {
		section string
		want    []string
	}{
		{`<log_format>command</log_format><command>printf 'a:1\n\nb'</command><alias>[x]</alias>`, []string{"1: [x]:ossec: output: '[x]': a:1", "1: [x]:ossec: output: '[x]': b"}},
		{`<log_format>command</log_format><command>echo a:b</command>`, []string{"1:echo a|:b:ossec: output: 'echo a:b': a:b"}},
		{`<log_format>full_command</log_format><command>printf 'a\r\n\nb\n'; echo "$SECRET"</command><alias>x</alias>`, []string{"1:x:ossec: output: 'x':\na\nb"}},
		{`<log_format>command</log_format><command>echo 1</command><frequency>1</frequency><out_format>$(command)!</out_format>`, []string{"1:echo 1:echo 1!", "1:echo 1:echo 1!"}},
	} {
		t.Setenv("SECRET", "key")
		r := newRig(t, test.section)
		stop := r.run()
		r.await(test.want...)
		stop()
	}
}

func TestCommand_FailureIsLogged(t *testing.T) {
	for command, want := range map[string]bool{"no-such-program | sort": true, "kill -9 $$": true, "exit 1": false} {
		r := newRig(t, "<log_format>command</log_format><command>"+command+"</command>")
		r.start()
		r.c.sections[0].runCommand(t.Context(), r.c.files.s, newOutlet("x"))
		r.expectFlaw(badCommand, want)
	}
}

func TestAnswer(t *testing.T) {
	r := newRig(t, fileSection("json", "a.log", `<label key="k">v</label><ignore type="osmatch">x</ignore>`))
	r.start()
	r.write("a.log", "{}\n{}\n")
	r.read(0)
	r.c.endInterval(time.Now().Add(intervalTime))
	r.write("a.log", "{}\n")
	r.read(0)
	var state struct {
		Data map[string]struct{ Files []struct{ Events, Bytes int } }
	}
	check.Must(r, json.Unmarshal(r.c.Answer("getstate"), &state))
	if got := fmt.Sprint(state.Data); got != "map[global:{[{3 30}]} interval:{[{1 10}]}]" {
		t.Errorf("statistics: %s", got)
	}
	want := `ok {"localfile":[{"file":"` + r.path("a.log") + `","ignore":[{"value":"x","type":"osmatch"}],"ignore_binaries":"no","labels":{"k":"v"},` +
		`"logformat":"json","only-future-events":"yes","target":["agent"]}]}`
	if got := string(r.c.Answer("getconfig localfile")); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestCheck(t *testing.T) {
	r := newRig(t, fileSection("syslog", "a.log"))
	r.write("a.log", "")
	for section, want := range map[string]string{
		fileSection("syslog", "a.log"):                                   "",
		fileSection("syslog", "none*.log"):                               "finds no file",
		fileSection("syslog", "b.log"):                                   "finds no file",
		fileSection("syslog", "queue"):                                   "not a regular file",
		fileSection("syslog", "a.log", "<ignore>(</ignore>"):             `<ignore> "("`,
		fileSection("syslog", "a.log", "<out_format>$(lg)</out_format>"): `no parameter "lg"`,
	} {
		r.configure(section)
		if got := strings.Join(Check(&r.options.Files.List[0], r.dir), ""); !strings.Contains(got, want) || want == "" && got != "" {
			t.Errorf("%s: got %q, want %q", section, got, want)
		}
	}
}

func TestObstacle_NamesTheGroup(t *testing.T) {
	r := newRig(t, fileSection("syslog", "a.log"))
	r.write("a.log", "")
	if os.Getegid() == 0 {
		check.Must(r, os.Chown(r.path("a.log"), -1, 4242))
	}
	if o := obstacleAt(r.path("a.log"), os.ErrPermission); !strings.Contains(o.remedy, " to the group ") || os.Getegid() == 0 && !strings.Contains(o.remedy, "usermod -aG 4242 ") {
		t.Errorf("remedy: %s", o.remedy)
	}
	check.Must(r, os.Chmod(r.path("a.log"), 0o600))
	if o := obstacleAt(r.path("a.log"), os.ErrPermission); !strings.Contains(o.remedy, "to the group adm with read access") {
		t.Errorf("remedy: %s", o.remedy)
	}
}

func TestUnreadable_LosesNothingAndRepeatsNothing(t *testing.T) {
	need.NotRoot.Require(t)
	r := newRig(t, fileSection("syslog", "a.log"), fileSection("syslog", "closed/*.log"))
	r.write("a.log", "old\n")
	r.write("closed/b.log", "old\n")
	check.Must(r, errors.Join(os.Chmod(r.path("a.log"), 0o200), os.Chmod(r.path("closed"), 0)))
	r.start()
	r.write("a.log", "new\n")
	r.expect()
	if got := r.condition("localfile-unreadable"); !strings.Contains(got, "a.log") || !strings.Contains(got, "1 more") {
		t.Errorf("condition: %s", got)
	}
	r.stop()
	check.Must(r, errors.Join(os.Chmod(r.path("a.log"), 0o600), os.Chmod(r.path("closed"), 0o700)))
	r.start()
	r.expect("1:a.log:new")
}
