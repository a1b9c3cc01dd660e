package session

import (
	"crypto/sha256"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"
)

const upload = "/queue/cluster/w1/w1-1795347359.224402-64bc3410.zip"

func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return string(sum[:])
}

func TestUpload_WholeFile(t *testing.T) {
	fx := newFixture(t, Config{}).run()
	if got := fx.p.OK("new_file", upload); got != "Ready to receive new file" {
		t.Errorf("new_file: %q", got)
	}
	for _, chunk := range []string{"PK", "", " with spaces\x00 "} {
		if got := fx.p.OK("file_upd", upload+" "+chunk); got != "File updated" {
			t.Errorf("file_upd: %q", got)
		}
	}
	text := "PK with spaces\x00 "
	if got := fx.p.OK("file_end", upload+" "+digest(text)); got != "File received correctly" {
		t.Errorf("file_end: %q", got)
	}
	u, err := fx.uploads.take(upload[1:]) // the command that ends a file sync gives this path without its leading slash
	if err != nil {
		t.Fatal(err)
	}
	got, err := io.ReadAll(u.Reader())
	if err != nil || string(got) != text || u.Size() != int64(len(text)) {
		t.Errorf("%q, %v, size %d", got, err, u.Size())
	}
	if err := u.Close(); err != nil {
		t.Error(err)
	}
	if left := fx.files(); len(left) != 0 {
		t.Errorf("left on disk: %v", left)
	}
}

// A full disk gives the same error text for every upload.
func TestUpload_FailuresAreAlike(t *testing.T) {
	st := uploadStore{dir: "queue/cluster/w1"}
	seen := map[string]bool{}
	for _, name := range []string{"a.zip", "b.zip"} {
		err := st.failed("store upload", &fs.PathError{Op: "write", Path: "/home/queue/cluster/w1/" + name, Err: syscall.ENOSPC})
		if !errors.Is(err, syscall.ENOSPC) {
			t.Errorf("%v is not %v", err, syscall.ENOSPC)
		}
		seen[err.Error()] = true
	}
	if want := "store upload in queue/cluster/w1: no space left on device"; len(seen) != 1 || !seen[want] {
		t.Errorf("%v, want %q only", seen, want)
	}
	fx := newFixture(t, Config{}).run()
	fx.p.OK("new_file", upload)
	fx.p.Refused("new_file", upload, "begin upload in queue/cluster/w1: file exists")
}

func TestUpload_Directory(t *testing.T) {
	fx := newFixture(t, Config{}).run()
	fx.p.OK("echo", "")
	info, err := os.Stat(filepath.Join(fx.home, "queue/cluster/w1"))
	if err != nil || info.Mode() != os.ModeDir|0o770 {
		t.Errorf("%v, %v", info.Mode(), err)
	}
}

func TestUpload_Refused(t *testing.T) {
	fx := newFixture(t, Config{}).run()
	fx.p.OK("new_file", upload)
	fx.p.OK("file_upd", upload+" whole")
	for _, c := range []struct{ command, payload, want string }{
		{"new_file", upload, "file exists"},
		{"file_upd", upload, "expected"},
		{"file_upd", "/queue/cluster/w1/other.zip x", ErrUnknownUpload.Error()},
		{"file_upd", "/tmp/none x", ErrUploadPath.Error()},
		{"file_end", "/queue/cluster/w1/other.zip " + digest(""), ErrUnknownUpload.Error()},
		{"file_end", upload, "expected"},
		{"file_end", upload + " " + strings.Repeat("0", 64), "File wasn't correctly received. Checksums aren't equal."},
		{"file_upd", upload + " x", ErrUnknownUpload.Error()}, // the upload was deleted because of the wrong digest in the previous case
	} {
		fx.p.Refused(c.command, c.payload, c.want)
	}
	if left := fx.files(); len(left) != 0 {
		t.Errorf("left on disk: %v", left)
	}
}

func TestUpload_Empty(t *testing.T) {
	fx := newFixture(t, Config{}).run()
	fx.p.OK("new_file", upload)
	fx.p.OK("file_end", upload+" "+digest(""))
	fx.p.Refused("file_upd", upload+" more", "finished")
}

func TestUpload_TakenBeforeItsEnd(t *testing.T) {
	fx := newFixture(t, Config{}).run()
	fx.p.OK("new_file", upload)
	if _, err := fx.uploads.take(upload); !errors.Is(err, ErrIncomplete) {
		t.Errorf("%v, want %v", err, ErrIncomplete)
	}
}

func TestUpload_Expires(t *testing.T) {
	inBubble(t, func(t *testing.T) {
		fx := newFixture(t, Config{Limits: Limits{UploadAge: 10 * time.Minute}}).run()
		fed := "/queue/cluster/w1/fed.zip"
		fx.p.OK("new_file", upload)
		fx.p.OK("new_file", fed)
		for range 4 {
			time.Sleep(4 * time.Minute)
			fx.p.OK("file_upd", fed+" x")
		}
		fx.p.Refused("file_upd", upload+" x", ErrUnknownUpload.Error())
		if left := fx.files(); len(left) != 1 || left[0] != fed[1:] {
			t.Errorf("on disk: %v", left)
		}
	})
}

// Uploads are deleted when their session ends.
func TestUpload_EndsWithTheSession(t *testing.T) {
	fx := newFixture(t, Config{}).run()
	fx.p.OK("new_file", upload)
	fx.p.OK("file_upd", upload+" x")
	fx.p.OK("new_file", upload+"2")
	fx.p.OK("file_end", upload+"2 "+digest(""))
	fx.p.Close()
	_ = fx.end()
	if left := fx.files(); len(left) != 0 {
		t.Errorf("left on disk: %v", left)
	}
	if err := fx.uploads.create(upload); !errors.Is(err, ErrClosed) {
		t.Errorf("a file afterwards: %v", err)
	}
}

// A session without Config.Home refuses uploads.
func TestUpload_WithoutAHome(t *testing.T) {
	fx := newFixture(t, Config{})
	fx.uploads.home = nil
	fx.run()
	fx.p.Refused("new_file", upload, ErrClosed.Error())
}

// If an upload can't be created, the peer gets an error and the session goes on.
func TestUpload_CannotBegin(t *testing.T) {
	fx := newFixture(t, Config{}).run()
	fx.p.OK("echo", "")
	if err := os.RemoveAll(filepath.Join(fx.home, "queue")); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(fx.home, "queue"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	fx.p.Refused("new_file", upload, "begin upload in queue/cluster/w1")
	fx.p.OK("echo", "still there")
}

func TestUpload_DirectoryVanishes(t *testing.T) {
	for _, dir := range []string{"queue/cluster/w1", "queue/cluster", "queue"} {
		fx := newFixture(t, Config{}).run()
		fx.p.OK("echo", "") // ensures that the session has created its directory
		if err := os.RemoveAll(filepath.Join(fx.home, dir)); err != nil {
			t.Fatal(err)
		}
		fx.p.OK("new_file", upload)
		if files := fx.files(); len(files) != 1 {
			t.Errorf("without %s: %v", dir, files)
		}
	}
}
