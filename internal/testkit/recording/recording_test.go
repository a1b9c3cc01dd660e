package recording

import (
	"runtime"
	"sync"
	"testing"

	"testudo/internal/testkit/need"
)

// fakeT records how a test ends.
type fakeT struct {
	testing.TB
	outcome string
}

func (f *fakeT) Fatalf(string, ...any) { f.outcome = "failed"; runtime.Goexit() }
func (f *fakeT) Skipf(string, ...any)  { f.outcome = "skipped"; runtime.Goexit() }

func TestMissingFile_FailsIfTheDirectoryIsNamed(t *testing.T) {
	for dir, want := range map[string]string{"": "skipped", t.TempDir(): "failed"} {
		t.Setenv(need.RecordingsVariable, dir)
		for name, ask := range map[string]func(testing.TB){
			"Read": func(t testing.TB) { Read(t, "no/such/file") },
			"Glob": func(t testing.TB) { Glob(t, "no/such/*") },
		} {
			f := &fakeT{TB: t}
			var test sync.WaitGroup
			test.Go(func() { ask(f) })
			test.Wait()
			if f.outcome != want {
				t.Errorf("%s with the directory %q: the test %s, want %s", name, dir, f.outcome, want)
			}
		}
	}
}
