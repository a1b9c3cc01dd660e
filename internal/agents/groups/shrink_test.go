package groups

import (
	"fmt"
	"os"
	"testing"
	"testing/synctest"
	"time"

	"testudo/internal/installation/layout"
)

// While a group is deleted file by file, the Builder doesn't recreate its merged.mg,
// which would make rm -r fail.
func TestBuilder_LeavesADirectoryAloneThatShrinks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newFixture(t)
		w.shrinkWait = shrinkWait
		const group = layout.SharedDir + "/web"
		for i := range 3 {
			w.put(fmt.Sprintf("%s/file%d", group, i), "text")
		}
		scanOnce := func() Result {
			t.Helper()
			r, err := w.Scan(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			return r
		}
		remove := func(name string) {
			t.Helper()
			if err := os.Remove(w.path(name)); err != nil {
				t.Fatal(err)
			}
		}
		scanOnce()
		for _, name := range []string{"merged.mg", "file0", "file1"} {
			remove(group + "/" + name)
			time.Sleep(shrinkWait - time.Millisecond)
			if r := scanOnce(); r.Written > 0 || !r.postponed {
				t.Fatalf("%s has gone: %+v", name, r)
			}
		}
		time.Sleep(shrinkWait)
		if r := scanOnce(); r.Written != 1 || r.postponed {
			t.Errorf("one file is left for good: %+v", r)
		}
		remove(group + "/merged.mg")
		remove(group + "/file2")
		scanOnce()
		remove(group)
		if r := scanOnce(); r.Groups != 1 || r.postponed {
			t.Errorf("the group is gone: %+v", r)
		}
	})
}
