package cli_test

import (
	"bufio"
	"fmt"
	"io"
	"io/fs"
	"net"
	"net/http"
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rogpeppe/go-internal/testscript"
	"github.com/ulikunitz/xz"

	"testudo/internal/lab/mocks3"
)

// releaseFixture is the homes that a release has written, and the state that they hold.
type releaseFixture struct {
	// homes is an archive with two directories, "home" and "cluster". It is compressed with xz, which
	// stores their common content once.
	homes string
	state []shownState
}

// shownState is a piece of a fixture's state, as a command shows it.
type shownState struct {
	command string
	want    string // a pattern for the standard output and error
	since   string // the first day on which the command shows the state
	until   string // the first day on which the state may have aged away
}

// unpack implements "unpackNN MEMBER...". The unpacked names lack their first directory.
func (f releaseFixture) unpack(ts *testscript.TestScript, _ bool, args []string) {
	packed, err := os.Open(f.homes)
	ts.Check(err)
	defer packed.Close()
	tar := exec.Command("tar", append([]string{"-xf", "-", "--no-same-owner", "--strip-components=1"}, args...)...)
	tar.Dir, tar.Stderr = ts.MkAbs("."), ts.Stderr()
	tar.Stdin, err = xz.NewReader(bufio.NewReader(packed))
	ts.Check(err)
	ts.Check(tar.Run())
}

// hasState implements "hasstateNN HOME [PREFIX...]", which waits until the node's commands show
// the fixture's state. It leaves out the commands that start with one of the prefixes.
func (f releaseFixture) hasState(ts *testscript.TestScript, _ bool, args []string) {
	ts.Setenv("TESTUDO_PASSWORD", "Fixture-passw0rd")
	today := time.Now().UTC().Format(time.DateOnly)
	for _, state := range f.state {
		hasAged := state.until != "" && today >= state.until
		isTooEarly := today < state.since
		if hasAged || isTooEarly || slices.ContainsFunc(args[1:], func(prefix string) bool { return strings.HasPrefix(state.command, prefix) }) {
			continue
		}
		want := regexp.MustCompile(state.want)
		waitUntil(ts, fmt.Sprintf("%q shows %s", state.command, want), func() bool {
			_ = ts.Exec("testudo", append(strings.Fields(state.command), "--home", args[0])...) // absent nodes make it 3
			return want.MatchString(ts.ReadFile("stdout") + ts.ReadFile("stderr"))
		})
	}
}

// serveBucket implements "bucket DIR", which serves the files of DIR as a bucket at the address that
// the fixtures name, and puts its keys into the environment. The same server adds the credentials
// and bodies that their webhook gets to the file "posted". It needs "fixedports".
func serveBucket(ts *testscript.TestScript, _ bool, args []string) {
	store, err := mocks3.Start()
	ts.Check(err)
	ts.Defer(store.Close)
	keys := store.Grant(mocks3.Policy{})
	ts.Setenv("AWS_ACCESS_KEY_ID", keys.ID)
	ts.Setenv("AWS_SECRET_ACCESS_KEY", keys.Secret)
	objects := os.DirFS(ts.MkAbs(args[0]))
	ts.Check(fs.WalkDir(objects, ".", func(key string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := fs.ReadFile(objects, key)
		store.Put(key, data)
		return err
	}))

	posted, err := os.Create(ts.MkAbs("posted"))
	ts.Check(err)
	ts.Defer(func() { posted.Close() })
	routes := http.NewServeMux()
	routes.Handle("/", store)
	routes.HandleFunc("/hook", func(_ http.ResponseWriter, r *http.Request) {
		fmt.Fprintln(posted, r.Header.Get("Authorization"))
		io.Copy(posted, r.Body)
	})

	listener, err := net.Listen("tcp", "127.0.0.1:32150")
	ts.Check(err)
	server := &http.Server{Handler: routes}
	var serving sync.WaitGroup
	serving.Go(func() { server.Serve(listener) })
	ts.Defer(func() {
		server.Close()
		serving.Wait()
	})
}
