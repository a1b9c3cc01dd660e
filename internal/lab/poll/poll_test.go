package poll

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/testkit/check"
)

func TestUntil(t *testing.T) {
	errCheck := errors.New("check failed")
	for name, c := range map[string]struct {
		doneAt, failAt int // which call reports done, and which fails; counted from 1, 0 for never
		want           error
		took           time.Duration
	}{
		"done at once": {1, 0, nil, 0},
		"done later":   {3, 0, nil, 2 * time.Second},
		"check fails":  {0, 2, errCheck, time.Second},
		"timeout":      {0, 0, context.DeadlineExceeded, 5500 * time.Millisecond},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ctx, cancel := context.WithTimeout(t.Context(), 5500*time.Millisecond)
				defer cancel()
				began, calls := time.Now(), 0
				err := Until(ctx, time.Second, func() (bool, error) {
					calls++
					if calls == c.failAt {
						return false, errCheck
					}
					return calls == c.doneAt, nil
				})
				if !errors.Is(err, c.want) || time.Since(began) != c.took {
					t.Errorf("got %v after %v, want %v after %v", err, time.Since(began), c.want, c.took)
				}
			})
		})
	}
}

func TestStart_RunsUntilStopped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ended, cancel := context.WithCancel(t.Context())
		cancel()
		calls := 0
		stop := Start(ended, func(ctx context.Context) { Every(ctx, time.Second, func() { calls++ }) })
		if Sleep(ended, time.Hour) == nil || Sleep(ended, 0) == nil || Sleep(t.Context(), 3500*time.Millisecond) != nil {
			t.Error("Sleep must fail exactly when its context has ended")
		}
		stop()
		stop()
		if calls != 3 {
			t.Errorf("got %d calls, want 3", calls)
		}
	})
}

func TestTail(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	if err := os.WriteFile(path, []byte("old\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	tail, err := OpenTail(path)
	if err != nil {
		t.Fatal(err)
	}
	defer tail.Close()
	longest := strings.Repeat("x", maxLine-1) + "\n"
	for i, step := range []struct {
		rotate       bool
		append, want string
		fails        bool
	}{
		{append: "one\ntw", want: "one\n"},
		{append: "o\n", want: "two\n"},
		{rotate: true, append: "three\n", want: "three\n"},
		{append: longest + "four\n", want: longest + "four\n"},
		{append: "x" + longest, fails: true},
	} {
		if step.rotate {
			if err := os.Rename(path, path+".1"); err != nil {
				t.Fatal(err)
			}
		}
		f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
		if err != nil {
			t.Fatal(err)
		}
		_, err = f.WriteString(step.append)
		if err := errors.Join(err, f.Close()); err != nil {
			t.Fatal(err)
		}
		got := ""
		err = tail.Drain(func(line []byte) { got += string(line) })
		if got != step.want || (err != nil) != step.fails {
			t.Errorf("step %d: got %.20q, %v; want %.20q", i, got, err, step.want)
		}
	}
}

func TestTail_FileAppearsLater(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	tail, err := OpenTail(path)
	if err != nil {
		t.Fatal(err)
	}
	defer tail.Close()
	if lines, err := tail.Next(); len(lines) > 0 || err != nil {
		t.Fatalf("got %q, %v", lines, err)
	}
	if err := os.WriteFile(path, []byte("first\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	if lines, err := tail.Next(); string(lines) != "first\n" || err != nil {
		t.Errorf("got %q, %v", lines, err)
	}
}

func TestTail_ReadsTheLastLineBeforeARotation(t *testing.T) {
	path := filepath.Join(t.TempDir(), "log")
	check.Must(t, os.WriteFile(path, nil, 0o600))
	for round := range 500 {
		tail, err := OpenTail(path)
		check.Must(t, err, os.WriteFile(path+".new", []byte("first\n"), 0o600))
		rotated := make(chan error, 1)
		go func() { rotated <- appendAndRotate(path, "last\n") }()
		var got []byte
		for len(got) == 0 && err == nil {
			got, err = tail.Next()
			runtime.Gosched()
		}
		tail.Close()
		check.Must(t, err, <-rotated)
		if string(got) != "last\n" {
			t.Fatalf("round %d: got %q first", round, got)
		}
	}
}

// appendAndRotate appends a line to a file, and replaces the file with path.new.
func appendAndRotate(path, line string) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	_, writeErr := file.WriteString(line)
	return errors.Join(writeErr, os.Rename(path+".new", path))
}
