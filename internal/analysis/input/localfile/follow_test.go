package localfile

import (
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"testudo/internal/installation/eventloss"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
)

const (
	renamed = "1:logcollector:ossec: File rotated (inode changed): 'a.log'."
	reduced = "1:logcollector:ossec: File size reduced (inode remained): 'a.log'."
)

// following returns a rig that has read the line "one" of a.log, and has saved its
// position.
func following(t *testing.T, location string) *rig {
	r := newRig(t, fileSection("syslog", location))
	r.write("a.log", "old\n")
	r.start()
	r.write("a.log", "one\n")
	r.expect("1:a.log:one")
	r.c.files.checkpoint()
	return r
}

func (r *rig) rename(from, to string) { r.Helper(); check.Must(r, os.Rename(r.path(from), r.path(to))) }

func (r *rig) copyAndTruncate(to string) {
	text, err := os.ReadFile(r.path("a.log"))
	r.write(to, string(text))
	check.Must(r, errors.Join(err, os.Truncate(r.path("a.log"), 0)))
}

func (r *rig) compress(name string) {
	text, err := os.ReadFile(r.path(name))
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	_, _ = w.Write(text)
	check.Must(r, errors.Join(err, w.Close()))
	r.write(name+".gz", packed.String())
	check.Must(r, os.Remove(r.path(name)))
}

func TestRotation_LosesNoLine(t *testing.T) {
	const long = "a line that is longer than all that was in the file"
	for name, rotate := range map[string]func(r *rig){
		"rename":               func(r *rig) { r.rename("a.log", "a.log.1") },
		"rename to a new name": func(r *rig) { r.rename("a.log", "other") },
		"rename into old":      func(r *rig) { r.write("old/x", ""); r.rename("a.log", "old/a.log.1") },
		"rename and compress":  func(r *rig) { r.rename("a.log", "a.log-20240131"); r.compress("a.log-20240131") },
		"copy":                 func(r *rig) { r.copyAndTruncate("a.log.1") },
		"copy and compress":    func(r *rig) { r.copyAndTruncate("a.log.1"); r.compress("a.log.1") },
	} {
		for _, location := range []string{"a.log", "a.log*"} {
			for _, isDown := range []bool{false, true} {
				t.Run(fmt.Sprint(name, " ", location, " ", isDown), func(t *testing.T) {
					r := following(t, location)
					if isDown {
						r.kill()
					}
					r.write("a.log", "two\n")
					rotate(r)
					r.write("a.log", long+"\n")
					if isDown {
						r.start()
					}
					r.expectLines("two", long)
					r.expectFlaw(notFound, false)
					r.stop()
					r.start()
					r.expect()
				})
			}
		}
	}
}

// expectLines compares the texts of the events, without those about rotation.
func (r *rig) expectLines(want ...string) {
	r.Helper()
	var got []string
	for _, event := range r.read(0) {
		if parts := strings.SplitN(event, ":", 3); parts[1] != "logcollector" {
			got = append(got, parts[2])
		}
	}
	if !slices.Equal(got, want) {
		r.Fatalf("got %q, want %q\nlog: %s", got, want, &r.log)
	}
}

func TestRename_WriterKeepsTheOldFile(t *testing.T) {
	r := following(t, "a.log")
	r.rename("a.log", "a.log.1")
	r.write("a.log", "new\n")
	r.expect(renamed, "1:a.log:new")
	r.write("a.log.1", "late\n")
	r.expect("1:a.log:late")
	r.stop()
	r.write("a.log.1", "later\nhalf")
	r.start()
	r.expect("1:a.log:later")
	r.expectLater(2*rotatedTime, "1:a.log:half")
	if len(r.c.files.Files) != 1 || len(r.c.files.open) != 1 {
		t.Errorf("the old file is still followed: %d files, %d open", len(r.c.files.Files), len(r.c.files.open))
	}
}

func TestRotation_SeveralTimesWhileDown(t *testing.T) {
	for _, isEmpty := range []bool{false, true} {
		for _, copies := range []bool{false, true} {
			r := newRig(t, fileSection("syslog", "a.log"))
			age := func(name string, by time.Duration) {
				check.Must(r, os.Chtimes(r.path(name), time.Time{}, time.Now().Add(-by)))
			}
			r.write("a.log.9", "ancient\n")
			age("a.log.9", 9*time.Hour)
			r.write("a.log", map[bool]string{false: "old\n"}[isEmpty])
			age("a.log", 8*time.Hour)
			r.start()
			r.c.files.Files[0].Seen = time.Now().Add(-7 * time.Hour)
			r.stop()
			for i := 3; i > 0; i-- {
				name := fmt.Sprint("a.log.", i)
				r.write("a.log", fmt.Sprintln("line", i))
				if copies {
					r.copyAndTruncate(name)
				} else {
					r.rename("a.log", name)
				}
				age(name, time.Duration(i)*time.Hour)
			}
			r.compress("a.log.2")
			age("a.log.2.gz", 2*time.Hour)
			r.start()
			r.expectLines("line 3", "line 2", "line 1")
		}
	}
}

// Rotated files such as a.1.log must be found too. log4j, logback and logrotate's option
// "extension" produce such names.
func TestRotation_NumberInTheMiddle(t *testing.T) {
	r := following(t, "a.log")
	r.stop()
	r.write("a.log", "two\n")
	r.rename("a.log", "a.2.log")
	r.compress("a.2.log")
	r.write("a.1.log", "three\n")
	r.write("a-1.log", "another log\n")
	r.write("a.log", "four\n")
	r.start()
	r.expectLines("two", "three", "four")
}

// A saved inode number may belong to a different file after a restart, and the collector
// must notice. This is common: compressing a log frees its inode, and the next new file
// often gets it.
func TestRotation_InodeReusedWhileDown(t *testing.T) {
	for _, owner := range []string{"a.log", "b.log"} {
		r := newRig(t, fileSection("syslog", "a.log"), fileSection("syslog", "b.log"))
		r.write("a.log", "old a\n")
		r.write("b.log", "old b\n")
		r.start()
		r.rename("a.log", "a.log.3")
		r.write("a.log", "one\n")
		r.expectLines("one")
		r.stop()
		r.write("a.log", "two\n")
		r.rename("a.log", "a.log.2")
		r.write("a.log.1", "three\n")
		r.write("a.log", "four\n")
		r.start()
		files := r.c.files.Files // in this order: a.log.3, b.log, a.log
		files[1], files[2] = files[2], files[1]
		info, err := os.Stat(r.path("a.log.1"))
		check.Must(r, err)
		stale := files[slices.IndexFunc(files, func(t *tail) bool { return t.Path == r.path(owner) })]
		stale.ID = idOf(info)
		if stale.Rotated {
			stale.Name = r.path("a.log.1")
		}
		r.expectLines("two", "three", "four")
	}
}

func TestRotation_UnreadGenerationIsCompressed(t *testing.T) {
	r := following(t, "a.log")
	r.write("a.log.1", "unread\n")
	r.c.files.adoptMissed(r.c.files.Files[0], "")
	modified := r.c.files.Files[1].Modified
	r.c.files.Files[0].Seen = time.Now().Add(time.Hour)
	r.c.files.checkpoint()
	r.kill()
	r.compress("a.log.1")
	check.Must(r, os.Chtimes(r.path("a.log.1.gz"), time.Time{}, modified))
	r.start()
	r.expectLines("unread")
}

func TestReadDir_CachesUntilAChange(t *testing.T) {
	r := following(t, "a.log")
	r.write("many/a", "")
	dir, f := r.path("many"), r.c.files
	check.Must(r, os.Chtimes(dir, time.Time{}, time.Now().Add(-time.Hour)))
	if first, second := f.readDir(dir), f.readDir(dir); &first[0] != &second[0] {
		t.Error("an unchanged directory is read again")
	}
	r.write("many/b", "")
	if n := len(f.readDir(dir)); n != 2 {
		t.Errorf("%d entries after a change", n)
	}
}

func TestCopy_WhileLinesArrive(t *testing.T) {
	for _, location := range []string{"a.log", "a.log*"} {
		for copied, unread := range map[string][]string{"e\n": nil, "e\ntwo\nthree\n": {"three"}} {
			r := following(t, location)
			r.write("a.log.1", "old\non")
			r.expect()
			r.write("a.log.1", copied)
			r.write("a.log", "two\n")
			r.expect("1:a.log:two")
			check.Must(r, os.Truncate(r.path("a.log"), 0))
			r.write("a.log", "new\n")
			r.expectLines(append(unread, "new")...)
			r.expect()
		}
	}
}

func TestTruncation_WithoutCopy(t *testing.T) {
	r := following(t, "a.log")
	r.write("a.log", "half")
	r.expect()
	check.Must(r, os.Truncate(r.path("a.log"), 0))
	r.write("a.log", strings.Repeat("\x00", 2*readBytes+5)+"after the hole\n")
	r.expect("1:a.log:half", reduced, "1:a.log:after the hole")
	r.expectFlaw(notFound, true)
	r.expectFlaw(hasNUL, true)
}

func TestStart_Positions(t *testing.T) {
	const past = "<only-future-events>no</only-future-events>"
	t.Run("the end is saved at once", func(t *testing.T) {
		r := newRig(t, fileSection("syslog", "*.log"))
		r.write("a.log", "old\nha")
		r.start()
		r.write("a.log", "lf\n")
		r.write("b.log", "new file\n")
		r.start()
		r.expect("1:a.log:half", "1:b.log:new file")
	})
	t.Run("the past", func(t *testing.T) {
		r := newRig(t, fileSection("syslog", "a.log", past), fileSection("syslog", "b.log", `<only-future-events max-size="8B">no</only-future-events>`))
		r.write("a.log", "old\n")
		r.write("b.log", "one\ntwo\nsix\n")
		r.start()
		r.expect("1:a.log:old", "1:b.log:two", "1:b.log:six")
		r.expectFlaw(overSize, true)
	})
	t.Run("an existing home", func(t *testing.T) {
		r := newRig(t, fileSection("syslog", "a.log", past))
		r.write("a.log", "old\n")
		r.write("logs/alerts/alerts.log", "")
		r.start()
		r.expect()
	})
	t.Run("a changed or broken section", func(t *testing.T) {
		r := following(t, "a.log")
		r.write("a.log", "two\n")
		r.configure(fileSection("syslog", "a.log", "<ignore>(</ignore>"))
		r.start()
		r.expect()
		r.stop()
		r.configure(fileSection("syslog", "*.log"))
		r.start()
		r.expect("1:a.log:two")
	})
	t.Run("a later version", func(t *testing.T) {
		r := following(t, "a.log")
		check.Must(r, os.WriteFile(r.path(layout.LogPositions), []byte(`{"version":2}`), 0o640))
		r.options.Losses = eventloss.Open(r.path(""), check.NewLog().Logger)
		r.start()
		r.expect()
		if !strings.Contains(r.log.String(), "has format 2") || r.options.Losses.Latest().Until == 0 {
			t.Errorf("log: %s", &r.log)
		}
	})
}

func TestCheckpoint_WaitsForTheAnalysis(t *testing.T) {
	r := following(t, "a.log")
	r.write("a.log", "two\n")
	r.c.o.Submit = func(context.Context, []byte) error { return context.Canceled }
	r.expect()
	r.stop()
	r.start()
	r.expect("1:a.log:two")
}

func TestLocation_Patterns(t *testing.T) {
	r := newRig(t, fileSection("syslog", "*/[!x]*", "<exclude>*.tmp</exclude><exclude>DIR/queue/*</exclude><age>1d</age>"), fileSection("syslog", "%F.log"))
	r.start()
	r.c.files.Scanned = time.Now().Add(-72 * time.Hour)
	r.stop()
	yesterday := time.Now().Add(-30*time.Hour).Format(time.DateOnly) + ".log"
	for _, name := range []string{"d/a", "d/x", "d/.a", "d/a.tmp", "d/a.gz", "d/stale", yesterday, "1999-01-01.log"} {
		r.write(name, "line\n")
	}
	check.Must(r, os.Symlink("a", r.path("d/link")))
	check.Must(r, os.Chtimes(r.path("d/stale"), time.Time{}, time.Now().Add(-48*time.Hour)))
	r.start()
	r.expect("1:d/a:line", "1:"+yesterday+":line")
	r.write("d/stale", "fresh\n")
	r.expect("1:d/stale:fresh")
}

func TestManyFiles_AreBounded(t *testing.T) {
	r := newRig(t, fileSection("syslog", "*.log"))
	r.start()
	for range 2 {
		for i := range 20 {
			r.write(fmt.Sprint(i, ".log"), "the same line\n")
		}
		if events := r.read(0); len(events) != 20 || len(r.c.files.open) != r.options.MaxOpen {
			t.Fatalf("%d events, %d open files", len(events), len(r.c.files.open))
		}
	}
	for len(r.c.files.Files) < maxFiles {
		r.c.files.Files = append(r.c.files.Files, new(tail))
	}
	r.write("more.log", "line\n")
	r.expect()
	if got := r.condition("localfile-unreadable"); !strings.Contains(got, "10000 files") {
		t.Errorf("condition: %q", got)
	}
}

func TestRotation_WhileDownWithTheClockSetBack(t *testing.T) {
	r := following(t, "a.log")
	ahead := time.Now().Add(time.Hour)
	r.c.files.Files[0].Seen, r.c.files.Files[0].Modified = ahead, ahead
	r.stop()
	r.write("a.log.3", "read long ago\n")
	check.Must(r, os.Chtimes(r.path("a.log.3"), time.Time{}, time.Now().Add(-time.Hour)))
	r.write("a.log", "two\n")
	r.rename("a.log", "a.log.2")
	r.compress("a.log.2")
	r.write("a.log.1", "three\n")
	r.write("a.log", "four\n")
	r.start()
	r.expectLines("two", "three", "four")
}

func TestLocation_NamesSkippedFiles(t *testing.T) {
	r := newRig(t, fileSection("syslog", "d/*", "<exclude>*.zip</exclude>"))
	for _, name := range []string{"d/a.log", "d/a.log.2.gz", "d/b.json.gz", "d/c.zip", "d/sub/x"} {
		r.write(name, "")
	}
	const want = `b.json.gz", because`
	if got := Check(&r.options.Files.List[0], r.dir); len(got) != 1 || !strings.Contains(got[0], want) {
		t.Errorf("the check finds %q", got)
	}
	r.start()
	r.expect()
	check.Must(t, syscall.Mkfifo(r.path("d/pipe"), 0o600))
	r.expect()
	log := r.log.String()
	if strings.Count(log, "<localfile> skips") != 2 || !strings.Contains(log, "b.json.gz") || !strings.Contains(log, "d/pipe") {
		t.Errorf("log: %s", log)
	}
}
