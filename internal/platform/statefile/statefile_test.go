package statefile

import (
	"errors"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"testudo/internal/platform/confine"
	"testudo/internal/platform/openfile"
	"testudo/internal/testkit/check"
)

type counter struct {
	Version int     `json:"version"`
	Count   float64 `json:"count"`
}

var counterFile = File[counter]{Name: "count.json", Mode: 0o640, Version: 2, Newline: true}

func openDir(t *testing.T) confine.Dir {
	t.Helper()
	dir, err := confine.Open(t.TempDir())
	check.Must(t, err)
	t.Cleanup(func() { dir.Close() })
	return dir
}

func TestSave(t *testing.T) {
	dir := openDir(t)
	want := counter{2, 7}
	check.Must(t, Save(dir, counterFile, want))
	if Save(dir, counterFile, counter{2, math.NaN()}) == nil {
		t.Error("saved a value that JSON can't hold")
	}
	text, err := dir.ReadFile(counterFile.Name)
	check.Must(t, err)
	info, err := dir.Stat(counterFile.Name)
	check.Must(t, err)
	if string(text) != `{"version":2,"count":7}`+"\n" || info.Mode() != 0o640 {
		t.Errorf("the file holds %q, with mode %v", text, info.Mode())
	}
	if got, err := LoadFrom(dir.Name(), counterFile); got != want || err != nil {
		t.Errorf("loaded %v, %v", got, err)
	}
}

func TestLoad_TellsFailuresApart(t *testing.T) {
	dir := openDir(t)
	expect := func(what string, want error) {
		t.Helper()
		got, err := Load(dir, counterFile)
		for _, kind := range []error{fs.ErrNotExist, ErrDamaged, ErrTooNew, openfile.ErrNotRegular} {
			if errors.Is(err, kind) != errors.Is(want, kind) {
				t.Fatalf("%s: got %v, want %v", what, err, want)
			}
		}
		if got != (counter{}) || !strings.Contains(err.Error(), counterFile.Name) {
			t.Errorf("%s: got %v, %v; want no value, and the file's name", what, got, err)
		}
	}
	expect("no file", fs.ErrNotExist)
	for text, want := range map[string]error{
		``:                           ErrDamaged,
		`null`:                       ErrDamaged,
		`{"count":1}`:                ErrDamaged,
		`{"version":1}`:              ErrDamaged,
		`{"version":"3"}`:            ErrDamaged,
		`{"version":2,"count":`:      ErrDamaged,
		`{"version":2,"count":"x"}`:  ErrDamaged,
		`{"version":2}{"version":2}`: ErrDamaged,
		`{"version":3,"count":"x"}`:  ErrTooNew,
	} {
		check.Must(t, dir.WriteFile(counterFile.Name, []byte(text), 0o600))
		expect(text, want)
	}
	path := filepath.Join(dir.Name(), counterFile.Name)
	check.Must(t, os.Truncate(path, maxBytes+1))
	expect("a huge file", ErrDamaged)
	check.Must(t, os.Remove(path), syscall.Mkfifo(path, 0o600))
	expect("a pipe", openfile.ErrNotRegular)
}

func TestDecode_OtherVersionFields(t *testing.T) {
	if got, err := Decode((File[[]int]{}), []byte(`[4]`)); len(got) != 1 || err != nil {
		t.Errorf("without a version: got %v, %v", got, err)
	}
	named := File[counter]{Version: 1, VersionKey: "format"}
	if got, err := Decode(named, []byte(`{"format":1,"version":9}`)); got.Version != 9 || err != nil {
		t.Errorf("with another key: got %v, %v", got, err)
	}
}

// FuzzDecode checks that every text is damaged, too new, or a value that survives saving.
func FuzzDecode(f *testing.F) {
	for _, seed := range []string{`{"version":2,"count":7}`, `{"version":3}`, `[]`, `{"version":null}`} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		value, err := Decode(counterFile, text)
		if err != nil {
			if errors.Is(err, ErrDamaged) == errors.Is(err, ErrTooNew) || value != (counter{}) {
				t.Fatalf("got %v, %v", value, err)
			}
			return
		}
		value.Version = counterFile.Version
		saved, err := Encode(counterFile, value)
		check.Must(t, err)
		if again, err := Decode(counterFile, saved); again != value || err != nil {
			t.Fatalf("saved %v, and loaded %v, %v", value, again, err)
		}
	})
}
