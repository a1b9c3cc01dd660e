package session

// These tests play a hostile or broken peer that misuses the transfer of long strings,
// files and packages. Their names give the row in docs/internals/hostile-peers.md.

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/installation/errcode"
)

// plant creates a file in the installation directory that the session must leave alone.
func (fx *fixture) plant(name, text string) {
	fx.t.Helper()
	path := filepath.Join(fx.home, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o770); err != nil {
		fx.t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o640); err != nil {
		fx.t.Fatal(err)
	}
}

func (fx *fixture) wantFile(name, text string) {
	fx.t.Helper()
	if got, err := os.ReadFile(filepath.Join(fx.home, name)); err != nil || string(got) != text {
		fx.t.Errorf("%s is %q now, %v", name, got, err)
	}
}

// outside lists paths that a peer must not upload to. Only plain file names in the
// peer's own directory, /queue/cluster/w1, are allowed.
var outside = []string{
	"/etc/client.keys", "etc/client.keys", "/../../../../tmp/x", "/queue/cluster/w1/../../../etc/client.keys",
	"/queue/cluster/w2/a.zip", "/queue/cluster/a.zip", "/queue/cluster/w1", "/queue/cluster/w1/", "/queue/cluster/w1/.", "/queue/cluster/w1/..",
	"/queue/cluster/w1/sub/a.zip", "/queue/cluster/w1//a.zip", "//queue/cluster/w1/a.zip", "/queue/cluster/./w1/a.zip",
	"/queue/cluster/w1/.hidden", "/queue/cluster/w1/a\x00.zip", "/queue/cluster/w1/a\n.zip", "/queue/cluster/w1/\xff", `/queue/cluster/w1/a\b`,
	"/queue/cluster/w1/" + strings.Repeat("a", 300), "", "/",
}

func TestHostile_Row08_NewFileOnlyInTheOwnDirectory(t *testing.T) {
	fx := newFixture(t, Config{}).run()
	fx.plant("etc/client.keys", "001 a any key")
	fx.plant("queue/cluster/w2/a.zip", "another's")
	for _, path := range outside {
		fx.p.Refused("new_file", path, ErrUploadPath.Error())
	}
	fx.wantFile("etc/client.keys", "001 a any key")
	fx.wantFile("queue/cluster/w2/a.zip", "another's")
	if n := len(fx.files()); n != 2 {
		t.Errorf("files: %v", fx.files())
	}
}

func TestHostile_Row08_ExistingFilesAndLinksStay(t *testing.T) {
	fx := newFixture(t, Config{}).run()
	fx.plant("etc/client.keys", "001 a any key")
	fx.plant("queue/cluster/w1/old.zip", "old")
	if err := os.Symlink("../../../etc/client.keys", filepath.Join(fx.home, "queue/cluster/w1/link.zip")); err != nil {
		t.Fatal(err)
	}
	fx.p.Refused("new_file", "/queue/cluster/w1/old.zip", "file exists")
	fx.p.Refused("new_file", "/queue/cluster/w1/link.zip", "file exists")
	fx.wantFile("etc/client.keys", "001 a any key")
	fx.wantFile("queue/cluster/w1/old.zip", "old")
}

// An upload directory is not followed if it is a symbolic link that leads out of the
// installation directory.
func TestHostile_Row08_LinkedDirectory(t *testing.T) {
	fx := newFixture(t, Config{})
	elsewhere := t.TempDir()
	if err := os.MkdirAll(filepath.Join(fx.home, "queue/cluster"), 0o770); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(elsewhere, filepath.Join(fx.home, "queue/cluster/w1")); err != nil {
		t.Fatal(err)
	}
	fx.run()
	fx.p.Refused("new_file", upload, `"code": 1000`)
	if left, _ := os.ReadDir(elsewhere); len(left) != 0 {
		t.Errorf("written outside: %v", left)
	}
}

func TestHostile_Row09_EndOfAPackageTouchesOnlyUploads(t *testing.T) {
	for _, known := range []bool{false, true} {
		for _, path := range append([]string{"queue/cluster/w1/planted.zip"}, outside...) {
			fx := newFixture(t, Config{}).run(waitForPackage(time.Hour, make(chan received, 2), open()))
			fx.plant("etc/client.keys", "001 a any key")
			fx.plant("queue/cluster/w2/a.zip", "another's")
			fx.plant("queue/cluster/w1/planted.zip", "not uploaded")
			fx.plant("queue/cluster/w1/planted.zipdir/a", "not unpacked")
			task, want := "no-such-task", `"code": 3027`
			if known {
				task, want = fx.p.OK("syn_i_w_m", ""), `"code": 1000`
			}
			fx.p.Refused("syn_i_w_m_e", task+" "+path, want)
			fx.wantFile("etc/client.keys", "001 a any key")
			fx.wantFile("queue/cluster/w2/a.zip", "another's")
			fx.wantFile("queue/cluster/w1/planted.zip", "not uploaded")
			fx.wantFile("queue/cluster/w1/planted.zipdir/a", "not unpacked")
		}
	}
}

func TestHostile_Row09_UploadForAnUnknownTaskIsRemoved(t *testing.T) {
	fx := newFixture(t, Config{}).run(waitForPackage(time.Hour, make(chan received, 1), open()))
	fx.p.Refused("syn_i_w_m_e", "no-such-task "+uploaded(fx.p, "a.zip", "x"), `"extra_message": "no-such-task"`)
	if left := fx.files(); len(left) != 0 {
		t.Errorf("left on disk: %v", left)
	}
}

func TestHostile_Row10_OpenUploadsAreBounded(t *testing.T) {
	t.Run("number", func(t *testing.T) {
		fx := newFixture(t, Config{Limits: Limits{Uploads: 3}}).run()
		for i := range 3 {
			fx.p.OK("new_file", fmt.Sprintf("/queue/cluster/w1/%d.zip", i))
		}
		fx.p.Refused("new_file", "/queue/cluster/w1/more.zip", ErrTooMuch.Error())
		// When the limit is reached, a finished upload that no handler has claimed is
		// deleted to make room for a new one.
		fx.p.OK("file_end", "/queue/cluster/w1/1.zip "+digest(""))
		fx.p.OK("new_file", "/queue/cluster/w1/more.zip")
		if n := len(fx.files()); n != 3 {
			t.Errorf("files: %v", fx.files())
		}
	})
	t.Run("size", func(t *testing.T) {
		fx := newFixture(t, Config{Limits: Limits{UploadBytes: 1000}}).run()
		fx.p.OK("new_file", upload)
		fx.p.OK("file_upd", upload+" "+strings.Repeat("x", 1000))
		fx.p.Refused("file_upd", upload+" x", ErrTooMuch.Error())
		if left := fx.files(); len(left) != 0 {
			t.Errorf("left on disk: %v", left)
		}
	})
	t.Run("age", func(t *testing.T) {
		inBubble(t, func(t *testing.T) {
			fx := newFixture(t, Config{Limits: Limits{UploadAge: time.Minute}}).run()
			fx.p.OK("new_file", upload)
			time.Sleep(2 * time.Minute)
			synctest.Wait()
			if left := fx.files(); len(left) != 0 {
				t.Errorf("left on disk: %v", left)
			}
		})
	})
	t.Run("same path twice", func(t *testing.T) {
		fx := newFixture(t, Config{}).run()
		fx.p.OK("new_file", upload)
		fx.p.Refused("new_file", upload, "file exists")
		fx.p.OK("file_upd", upload+" x")
		fx.p.OK("file_end", upload+" "+digest("x"))
	})
	t.Run("disconnect", func(t *testing.T) {
		fx := newFixture(t, Config{}).run()
		fx.p.OK("new_file", upload)
		fx.p.Close()
		_ = fx.end()
		if left := fx.files(); len(left) != 0 {
			t.Errorf("left on disk: %v", left)
		}
	})
}

func TestHostile_Row11_StringsAreBounded(t *testing.T) {
	t.Run("size", func(t *testing.T) {
		fx := newFixture(t, Config{}).run()
		for _, size := range []string{"268435457", "4294967296", "4611686018427387903", "18446744073709551615"} {
			fx.p.Refused("new_str", size, `"code": 1000`)
		}
		if got := allocated(func() { fx.p.OK("new_str", "268435456") }); got > 1<<20 {
			t.Errorf("%d bytes allocated for an announcement", got)
		}
		fx.p.Refused("new_str", "1", ErrTooMuch.Error()) // the size limit applies to all open transfers together
	})
	t.Run("number", func(t *testing.T) {
		fx := newFixture(t, Config{}).run()
		for range DefaultLimits().Strings {
			fx.p.OK("new_str", "0")
		}
		fx.p.Refused("new_str", "0", ErrTooMuch.Error())
	})
	t.Run("age", func(t *testing.T) {
		inBubble(t, func(t *testing.T) {
			fx := newFixture(t, Config{}).run()
			for range 3 {
				for range DefaultLimits().Strings {
					id := fx.p.OK("new_str", "5")
					fx.p.OK("str_upd", id+" whole")
				}
				fx.p.Refused("new_str", "0", ErrTooMuch.Error())
				time.Sleep(20 * time.Minute)
			}
		})
	})
}

func TestHostile_Row12_StringMustBeWhole(t *testing.T) {
	fx := newFixture(t, Config{}).run()
	id := fx.p.OK("new_str", "10")
	fx.p.OK("str_upd", id+" 12345")
	if _, err := fx.TakeString(id); !errors.Is(err, ErrIncomplete) {
		t.Errorf("%v, want %v", err, ErrIncomplete)
	}
	fx.p.OK("str_upd", id+" 67890")
	if got, err := fx.TakeString(id); err != nil || string(got) != "1234567890" {
		t.Errorf("%q, %v", got, err)
	}
}

func TestHostile_Row25_OneTaskOfAKind(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		got, release := make(chan received, 2000), make(chan struct{})
		fx := newFixture(t, Config{}).run(waitForPackage(time.Hour, got, release))
		for range 1000 {
			fx.p.OK("syn_i_w_m", "")
		}
		synctest.Wait()
		fx.inbound.mu.Lock()
		if k := fx.inbound.open["syn_i_w_m"]; len(fx.inbound.open) != 1 || k.active == nil || k.next == nil {
			t.Errorf("%d kinds open, %+v", len(fx.inbound.open), k)
		}
		fx.inbound.mu.Unlock()
		fx.p.Close()
		close(release)
		_ = fx.end()
		if n := len(got); n != 2 {
			t.Errorf("%d tasks ran, want the first and the last", n)
		}
	})
}

func TestHostile_Row26_CancelledTasksAreNotKept(t *testing.T) {
	fx := newFixture(t, Config{}).run()
	text := string(errcode.New(errcode.ReceiveTimeout, nil).JSON())
	for i := range 1000 {
		fx.p.OK("cancel_task", fmt.Sprint(i)+" "+text)
	}
	fx.transfers.mu.Lock()
	defer fx.transfers.mu.Unlock()
	if n := len(fx.transfers.open); n != 0 {
		t.Errorf("%d tasks kept", n)
	}
	if n := strings.Count(fx.lines.String(), "no task_id was received"); n != 1 {
		t.Errorf("%d lines in the log", n)
	}
}

func TestHostile_Row32_PeerTextInTheLogIsQuoted(t *testing.T) {
	fx := newFixture(t, Config{}).run(waitForPackage(time.Hour, make(chan received, 1), open()))
	forged := "x\n2026/11/22 11:29:01 ERROR: [Master] forged \x1b[31m\x00"
	for _, send := range []func(){
		func() { fx.p.Ask("a\nb\x1bc", "") },
		func() { fx.p.Ask("cancel_task", "None "+string(errcode.New(errcode.Unspecified, forged).JSON())) },
		func() { fx.p.Ask("syn_i_w_m_r", "None "+string(errcode.New(errcode.Unspecified, forged).JSON())) },
		func() { fx.p.Ask("syn_i_w_m_r", "None "+forged) },
		func() { fx.p.Ask("new_str", forged) },
		func() { fx.p.Ask("syn_i_w_m_e", forged+" "+forged) },
		func() { fx.p.Ask(introduce, forged) },
	} {
		send()
	}
	records := strings.Split(strings.TrimSpace(fx.lines.String()), "\n")
	for _, record := range records {
		if !strings.HasPrefix(record, "time=") || strings.ContainsAny(record, "\x00\x1b\r") {
			t.Errorf("record %q", record)
		}
		// The session must escape the peer's newline. The test's log handler escapes
		// the text again, so the backslash must appear doubled.
		if strings.Contains(record, `\n2026`) && !strings.Contains(record, `\\n2026`) {
			t.Errorf("the line was given raw: %q", record)
		}
	}
	if !strings.Contains(fx.lines.String(), "forged") {
		t.Error("nothing was logged at all")
	}
}

func TestHostile_Row32_LogIsNotFilled(t *testing.T) {
	fx := newFixture(t, Config{}).run()
	fx.lines.SetLevel(slog.LevelInfo)
	for i := range 1000 {
		fx.p.Ask(fmt.Sprint("cmd", i), "")
		fx.p.Ask("new_str", fmt.Sprint("x", i))
		fx.p.Ask("cancel_task", "None "+string(errcode.New(errcode.Unspecified, fmt.Sprint(i)).JSON()))
	}
	if n := strings.Count(fx.lines.String(), "\n"); n > 64+1 { // logging.Refusals allows 64 distinct lines, and one for all others
		t.Errorf("%d lines", n)
	}
}
