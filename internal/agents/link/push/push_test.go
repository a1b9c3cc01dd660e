package push

import (
	"context"
	"crypto/md5"
	"encoding/hex"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/agents/link/listener"
	"testudo/internal/installation/agent"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/recording"
)

// fakeSender records the messages sent to agents.
type fakeSender struct {
	mu       sync.Mutex
	messages map[string][]string
	errs     map[string]error
	open     map[string]bool // agents with a push in progress
	maxOpen  int
}

func (l *fakeSender) Reply(to listener.Peer, message []byte) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if err := l.errs[to.ID]; err != nil {
		return err
	}
	l.messages[to.ID] = append(l.messages[to.ID], string(message))
	switch {
	case strings.HasPrefix(string(message), "#!-up file"):
		l.open[to.ID] = true
		l.maxOpen = max(l.maxOpen, len(l.open))
	case string(message) == "#!-close file ":
		delete(l.open, to.ID)
	}
	return nil
}

func (l *fakeSender) Send(id string, message []byte) error {
	return l.Reply(listener.Peer{ID: id}, message)
}

func (l *fakeSender) take(id string) []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	messages := l.messages[id]
	delete(l.messages, id)
	return messages
}

func (l *fakeSender) set(id string, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.errs[id] = err
}

// start runs a Pusher on a temporary installation directory with the given files, keyed
// by path. Call it inside a synctest bubble.
func start(t *testing.T, files map[string]string, change ...func(*Config)) (*Pusher, *fakeSender, string) {
	t.Helper()
	home := t.TempDir()
	for name, text := range files {
		write(t, home, name, text)
	}
	root, err := os.OpenRoot(home)
	if err != nil {
		t.Fatal(err)
	}
	c := Config{Home: root}
	for _, f := range change {
		f(&c)
	}
	p, line := New(c), &fakeSender{messages: map[string][]string{}, errs: map[string]error{}, open: map[string]bool{}}
	p.Attach(line)
	ctx, cancel := context.WithCancel(context.WithoutCancel(t.Context()))
	ended := make(chan error, 1)
	go func() { ended <- p.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
		if err := root.Close(); err != nil {
			t.Error(err)
		}
	})
	return p, line, home
}

func write(t *testing.T, home, name, text string) {
	t.Helper()
	path := filepath.Join(home, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o770); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path+".new", []byte(text), 0o660); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(path+".new", path); err != nil {
		t.Fatal(err)
	}
}

func sumOf(text string) string {
	sum := md5.Sum([]byte(text))
	return hex.EncodeToString(sum[:])
}

func peer(id int) listener.Peer { return listener.Peer{ID: fmt.Sprintf("%03d", id)} }

const defaultFile = "etc/shared/default/merged.mg"

func TestSum_ChecksOnlyNamedFiles(t *testing.T) {
	var changed []string
	p, _, home := start(t, map[string]string{"etc/shared/a/merged.mg": "1", "etc/shared/b/merged.mg": "1"}, func(c *Config) {
		c.Interval, c.Changes = time.Hour, func() ([]string, bool) { return changed, false }
	})
	p.Sum("a")
	p.Sum("b")
	step := func(content, wantB string) {
		t.Helper()
		write(t, home, "etc/shared/a/merged.mg", content)
		write(t, home, "etc/shared/b/merged.mg", content)
		p.sums.refresh()
		a, _ := p.Sum("a")
		if b, _ := p.Sum("b"); a != sumOf(content) || b != sumOf(wantB) {
			t.Errorf("wrong sums after writing %q", content)
		}
	}
	step("22", "22") // a new entry is checked once, because its event may have come before it
	p.sums.refresh()
	changed = []string{"etc/shared/a/merged.mg"}
	step("333", "22")
}

func TestSum(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, _, home := start(t, map[string]string{defaultFile: "one", "var/multigroups/5288d400/merged.mg": "two", "etc/merged.mg": "secret"})
		check := func(groups, want string) {
			t.Helper()
			sum := ""
			if want != "" {
				sum = sumOf(want)
			}
			if got, ok := p.Sum(groups); got != sum || ok != (want != "") {
				t.Errorf("%q: got %q, %v, want %q", groups, got, ok, sum)
			}
		}
		check("default", "one")
		check("default,web", "two")
		for _, groups := range []string{"web", "", "..", "../..", "default,..", "a/b"} {
			check(groups, "")
		}
		write(t, home, defaultFile, "new")
		write(t, home, "etc/shared/web/merged.mg", "late")
		time.Sleep(2 * time.Second)
		check("default", "new")
		check("web", "late")
		if err := os.Remove(filepath.Join(home, defaultFile)); err != nil {
			t.Fatal(err)
		}
		time.Sleep(2 * time.Second)
		check("default", "")
	})
}

// TestPush_Recorded checks that a file is split into the same messages that a Wazuh
// manager sent in a recording.
func TestPush_Recorded(t *testing.T) {
	for _, name := range []string{"tcp-start-000", "group-change-000", "shared-files-000", "udp-start-000", "agent-3.13-000"} {
		t.Run(name, func(t *testing.T) {
			for _, want := range recordedPushes(t, name) {
				content := strings.Join(want[1:len(want)-1], "")
				synctest.Test(t, func(t *testing.T) {
					p, line, _ := start(t, map[string]string{defaultFile: content})
					to := peer(1)
					to.UDP = strings.HasPrefix(name, "udp")
					p.Push(to, "default")
					time.Sleep(time.Minute)
					if diff := cmp.Diff(want, line.take("001")); diff != "" {
						t.Errorf("messages (-want +got):\n%s", diff)
					}
				})
			}
		})
	}
}

// recordedPushes reads a recorded connection and returns the messages of its file
// transfers, one slice per file.
func recordedPushes(t *testing.T, name string) (pushes [][]string) {
	const header = len("000010000000000:0001:")
	var push []string
	for _, line := range recording.Lines[struct {
		Dir, Message string
		Binary       []byte `json:"message_base64"`
	}](t, "golden/agent/"+name+".jsonl") {
		message := line.Message + string(line.Binary)
		if line.Dir != "s2c" || len(message) < header {
			continue
		}
		switch message = message[header:]; {
		case strings.HasPrefix(message, "#!-up file "):
			push = []string{message}
		case message == "#!-close file ":
			pushes = append(pushes, append(push, message))
			push = nil
		case push != nil && !strings.HasPrefix(message, "#!-"):
			push = append(push, message)
		}
	}
	if len(pushes) == 0 {
		t.Error("no file was sent in the recording")
	}
	return pushes
}

// TestPush_Bounds checks that Config.Parallel is respected and that duplicate pushes
// are ignored.
func TestPush_Bounds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, line, _ := start(t, map[string]string{defaultFile: strings.Repeat("x", 5000)}, func(c *Config) { c.Parallel = 2 })
		const agents = 20
		line.mu.Lock() // block sending, so that no push ends before its duplicate is queued
		for id := range agents {
			p.Push(peer(id), "default")
			p.Push(peer(id), "default")
		}
		line.mu.Unlock()
		time.Sleep(time.Minute)
		for id := range agents {
			if got := len(line.take(peer(id).ID)); got != 8 {
				t.Errorf("agent %d got %d messages, want 8", id, got)
			}
		}
		if line.maxOpen > 2 {
			t.Errorf("%d agents were served at a time, want 2", line.maxOpen)
		}
	})
}

func TestSendFile(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, line, _ := start(t, map[string]string{defaultFile: "x"})
		piece := strings.Repeat("a", pieceSize)
		check.Must(t, p.SendFile(1, "ar.conf", []byte(piece+"b")))
		want := []string{"#!-up file " + sumOf(piece+"b") + " ar.conf\n", piece, "b", "#!-close file "}
		if got := line.take("001"); !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}

		line.set("001", listener.ErrQueueFull)
		p.Push(peer(1), "default")
		synctest.Wait()
		line.set("001", nil)
		if err := p.SendFile(1, "ar.conf", nil); !errors.Is(err, ErrBusy) {
			t.Errorf("during a push: %v", err)
		}
	})
}

// TestPush_SlowAgent checks that a push is aborted after stallTimeout, and
// completes if the agent resumes reading before then.
func TestPush_SlowAgent(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, line, _ := start(t, map[string]string{defaultFile: "x"})
		line.set("001", listener.ErrQueueFull)
		line.set("002", listener.ErrQueueFull)
		p.Push(peer(1), "default")
		p.Push(peer(2), "default")
		time.Sleep(20 * time.Second)
		line.set("002", nil)
		time.Sleep(20 * time.Second)
		line.set("001", nil)
		time.Sleep(time.Second)
		if one, two := len(line.take("001")), len(line.take("002")); one != 0 || two != 3 {
			t.Errorf("%d and %d messages, want 0 and 3", one, two)
		}
		p.Push(peer(1), "default")
		time.Sleep(time.Second)
		if got := len(line.take("001")); got != 3 {
			t.Errorf("%d messages for the next push, want 3", got)
		}
	})
}

// TestPush_SlowAgentsDelayNobody checks that stalled agents don't block a push, even if
// they outnumber Config.Parallel.
func TestPush_SlowAgentsDelayNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, line, _ := start(t, map[string]string{defaultFile: "x"}, func(c *Config) { c.Parallel = 2 })
		for id := 1; id <= 10; id++ {
			line.set(peer(id).ID, listener.ErrQueueFull)
			p.Push(peer(id), "default")
		}
		p.Push(peer(11), "default")
		time.Sleep(time.Second)
		if got := len(line.take("011")); got != 3 {
			t.Errorf("%d messages, want 3", got)
		}
	})
}

func TestPush_AnnouncesOnlyNewFiles(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var count atomic.Int32
		p, _, home := start(t, map[string]string{defaultFile: "a"}, func(c *Config) { c.Delivered = func(agent.ID) { count.Add(1) } })
		for _, text := range []string{"a", "a", "changed"} {
			write(t, home, defaultFile, text)
			time.Sleep(time.Minute)
			p.Push(peer(1), "default")
			time.Sleep(time.Minute)
		}
		if got := count.Load(); got != 2 {
			t.Errorf("%d announcements, want 2", got)
		}
	})
}

func TestStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, line, _ := start(t, map[string]string{defaultFile: strings.Repeat("x", 900*100)})
		to := peer(1)
		to.UDP = true // use UDP, whose pauses let Stop interrupt the push
		p.Push(to, "default")
		time.Sleep(50 * time.Millisecond)
		p.Stop("001")
		before := len(line.take("001"))
		time.Sleep(time.Minute)
		if after := len(line.take("001")); before != 31 || after != 0 {
			t.Errorf("%d messages before Stop and %d after it, want 31 and 0", before, after)
		}
		p.Push(to, "default")
		time.Sleep(time.Minute)
		if got := len(line.take("001")); got != 102 {
			t.Errorf("%d messages for the next push, want 102", got)
		}
	})
}
