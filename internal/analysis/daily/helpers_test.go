package daily

import (
	"bytes"
	"compress/gzip"
	"context"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"testudo/internal/installation/config"
	"testudo/internal/platform/status"
	"testudo/internal/testkit/check"
)

// today is the date that the tests pass to a round.
var today = time.Date(2026, 12, 18, 0, 0, 0, 0, time.UTC)

const december = "logs/alerts/2026/Dec/ossec-alerts-"

// files maps paths to their content, which is uncompressed even if the path ends in ".gz".
type files map[string]string

// newWorker returns a worker with the default settings in a home that has the given files.
// It marks alerts.json as unused (see Options.Unused).
func newWorker(t *testing.T, content files) *worker {
	t.Helper()
	w := &worker{Options: Options{
		Home: t.TempDir(), Settings: config.Default("").Daily, Unused: []string{"alerts.json"},
		Log: slog.New(slog.DiscardHandler), Health: status.NewBoard(),
	}}
	put(t, w, content)
	return w
}

func put(t *testing.T, w *worker, content files) {
	t.Helper()
	for name, text := range content {
		data := []byte(text)
		if strings.HasSuffix(name, ".gz") {
			var out bytes.Buffer
			z := gzip.NewWriter(&out)
			_, _ = z.Write(data)
			check.Must(t, z.Close())
			data = out.Bytes()
		}
		check.Must(t, os.MkdirAll(filepath.Dir(w.path(name)), 0o750))
		check.Must(t, os.WriteFile(w.path(name), data, 0o600))
	}
}

func read(t *testing.T, w *worker, name string) string {
	t.Helper()
	data, err := os.ReadFile(w.path(name))
	check.Must(t, err)
	if strings.HasSuffix(name, ".gz") {
		z, err := gzip.NewReader(bytes.NewReader(data))
		check.Must(t, err)
		data, err = io.ReadAll(z)
		check.Must(t, err)
	}
	return string(data)
}

// wantFiles compares all files of the home with want. Checksum files count as empty.
func wantFiles(t *testing.T, w *worker, want files) {
	t.Helper()
	got := files{}
	check.Must(t, fs.WalkDir(os.DirFS(w.Home), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() && entry.Name() != ".pruned" {
			got[name] = ""
			if !strings.HasSuffix(name, ".sum") {
				got[name] = read(t, w, name)
			}
		}
		return err
	}))
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("files (-want +got):\n%s", diff)
	}
}

// runRound runs one round on a fake clock, so that its pauses take no time.
func runRound(t *testing.T, round func(context.Context, time.Time) error, date time.Time) (err error) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) { err = round(t.Context(), date) })
	return err
}

func problems(t *testing.T, w *worker) (all []string) {
	t.Helper()
	chains, err := Verify(t.Context(), w.Home, time.Time{})
	check.Must(t, err)
	for i := range chains {
		all = append(all, chains[i].Problems...)
		all = append(all, chains[i].Restarts...)
	}
	return all
}

// start calls Run in the background. The returned function stops it.
func start(t *testing.T, w *worker) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error)
	go func() { done <- NewKeeper(w.Options).Run(ctx) }()
	return func() {
		cancel()
		check.Must(t, <-done)
	}
}

// advance lets d pass on the fake clock.
func advance(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

// untilMidnight returns the time until the next local day begins.
func untilMidnight() time.Duration {
	year, month, day := time.Now().Date()
	return time.Until(time.Date(year, month, day+1, 0, 0, 0, 0, time.Local))
}
