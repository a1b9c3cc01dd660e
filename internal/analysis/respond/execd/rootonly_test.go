package execd

import (
	"errors"
	"os"
	"testing"

	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

const nobody = 65534

// rootFixture returns a fixture whose service runs as root.
func rootFixture(t *testing.T) *fixture {
	t.Helper()
	f := newFixture(t)
	if err := CheckRootOnly(f.Home); err != nil {
		need.Root.Skip(t, err.Error())
	}
	f.AsRoot = true
	return f
}

func TestAsRoot_Programs(t *testing.T) {
	const program = layout.ResponseProgramsDir + "/plain"
	link := func(f *fixture) error {
		return errors.Join(os.Remove(f.path(program)), os.Symlink("../../outside", f.path(program)))
	}
	for _, test := range []struct {
		name    string
		change  func(f *fixture) error
		refusal string
	}{
		{"root's program", func(*fixture) error { return nil }, ""},
		{"root's link", link, ""},
		{"another owner", func(f *fixture) error { return os.Chown(f.path(program), nobody, -1) }, "plain doesn't belong to root"},
		{"writable program", func(f *fixture) error { return os.Chmod(f.path(program), 0o770) }, "plain, so root won't use it"},
		{"writable parent", func(f *fixture) error { return os.Chmod(f.path("active-response"), 0o757) }, "active-response, so root won't use it"},
		{"sticky directory", func(f *fixture) error { return os.Chmod(f.path(layout.ResponseProgramsDir), os.ModeSticky|0o777) }, "bin, so root won't use it"},
		{"home of another owner", func(f *fixture) error { return os.Chown(f.Home, nobody, -1) }, "doesn't belong to root"},
		{"link to a writable file", func(f *fixture) error { return errors.Join(link(f), os.Chmod(f.path("outside"), 0o777)) }, "outside, so root won't use it"},
	} {
		t.Run(test.name, func(t *testing.T) {
			f := rootFixture(t)
			check.Must(f, test.change(f))
			f.start()
			f.send(request("plain60", "a"))
			if test.refusal == "" {
				f.await(Stats{Done: 1})
				return
			}
			f.expectLog(test.refusal)
			f.expectRuns()
		})
	}
}

func TestAsRoot_StateFiles(t *testing.T) {
	f := rootFixture(t)
	for _, asRoot := range []bool{true, false} {
		store := newStore(f.Home, asRoot)
		check.Must(f, store.save("theirs", record{"block", input("block", "delete", "theirs")}))
		check.Must(f, os.Chown(store.dir+"/theirs", nobody, -1))
	}
	check.Must(f, newStore(f.Home, true).save("ours", record{"block", input("block", "delete", "ours")}))
	f.start()
	f.await(Stats{Undone: 1, Failed: 1})
	f.expectRuns(input("block", "delete", "ours"))
	f.expectLog("theirs doesn't belong to root")
	f.expectLog("Responses that ran under another account")
}
