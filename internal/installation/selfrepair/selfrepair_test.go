package selfrepair

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/confine"
	"testudo/internal/platform/status"
	"testudo/internal/platform/unixsock"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/shortdir"
)

// site is an installation directory with a Keeper. The test triggers the Keeper's
// checks itself, by calling round.
type site struct {
	*Keeper
	t      *testing.T
	dir    string
	socket *unixsock.Listener
	log    strings.Builder
}

func newSite(t *testing.T) *site {
	t.Helper()
	s := &site{t: t, dir: shortdir.New(t)}
	home.MakeWorkDirectories(s.dir)
	root, err := confine.Open(s.dir)
	check.Must(s.t, err)
	lock, err := home.Lock(s.dir)
	check.Must(s.t, err)
	s.socket, err = unixsock.Listen(s.dir+"/queue/db/wdb", 0o660)
	check.Must(s.t, err)
	t.Cleanup(func() { check.Must(s.t, s.socket.Close(), lock.Release(), root.Close()) })
	s.Keeper = New(Config{
		Home: root, Lock: lock, Daemons: []string{home.Daemon, home.DatabaseDaemon},
		Sockets: func() []Socket { return []Socket{{s.socket, home.DatabaseDaemon, "services.agentdb", false}} },
		Log:     slog.New(slog.NewTextHandler(&s.log, nil)), Health: status.NewBoard(),
	})
	check.Must(s.t, s.round(s.t.Context(), time.Now()))
	return s
}

// wantWhole checks that the socket, the pid file and the lock are all in place.
func (s *site) wantWhole() {
	s.t.Helper()
	_, err := os.Stat(fmt.Sprintf("%s/var/run/wazuh-db-%d.pid", s.dir, os.Getpid()))
	check.Must(s.t, err, s.socket.Check())
	if _, err := home.Lock(s.dir); !errors.Is(err, home.ErrInUse) {
		s.t.Errorf("a second lock: %v", err)
	}
}

func (s *site) wantConditions(want string) {
	s.t.Helper()
	var names []string
	for _, c := range s.cfg.Health.All() {
		names = append(names, c.Name)
	}
	if got := strings.Join(names, " "); got != want {
		s.t.Errorf("conditions %q, want %q", got, want)
	}
}

func TestKeeper_RestoresDeletedFiles(t *testing.T) {
	for _, name := range []string{"queue/db/wdb", "queue/db", "queue", layout.Lock, "var/run", "logs", "backup/db"} {
		t.Run(name, func(t *testing.T) {
			s := newSite(t)
			check.Must(s.t, os.RemoveAll(filepath.Join(s.dir, name)), s.round(s.t.Context(), time.Now()), s.round(s.t.Context(), time.Now()))
			_, err := os.Stat(filepath.Join(s.dir, name))
			check.Must(s.t, err)
			s.wantWhole()
			s.wantConditions("")
		})
	}
}

func TestKeeper_LetsAMoveFinish(t *testing.T) {
	s, target := newSite(t), shortdir.New(t)+"/queue"
	check.Must(s.t, os.Rename(s.dir+"/queue", target), s.round(s.t.Context(), time.Now()), os.Symlink(target, s.dir+"/queue"), s.round(s.t.Context(), time.Now()))
	s.wantWhole()
	if s.log.Len() > 0 {
		t.Errorf("log: %s", &s.log)
	}
}

func TestKeeper_ReportsAnObstacleOnce(t *testing.T) {
	s := newSite(t)
	check.Must(s.t, os.Remove(s.socket.Path()), os.WriteFile(s.socket.Path(), nil, 0o600), s.round(s.t.Context(), time.Now()), s.round(s.t.Context(), time.Now()))
	s.wantConditions("home-incomplete")
	if strings.Count(s.log.String(), "level=ERROR") != 1 {
		t.Errorf("log: %s", &s.log)
	}
	check.Must(s.t, os.Remove(s.socket.Path()), s.round(s.t.Context(), time.Now()))
	s.wantWhole()
	s.wantConditions("")
}

func TestKeeper_TakenSocket(t *testing.T) {
	s := newSite(t)
	check.Must(s.t, os.Remove(s.socket.Path()))
	other, err := net.Listen("unix", s.socket.Path())
	check.Must(s.t, err)
	defer other.Close()

	s.cfg.StepAside = true
	if taken, ok := errors.AsType[*TakenError](s.round(s.t.Context(), time.Now())); !ok || taken.PID != os.Getpid() || s.socket.Check() == nil {
		t.Errorf("stepping aside: %+v, socket: %v", taken, s.socket.Check())
	}

	s.cfg.StepAside = false
	check.Must(s.t, s.round(s.t.Context(), time.Now()), s.round(s.t.Context(), time.Now().Add(2*rivalMemory)))
	s.wantWhole()
	s.wantConditions("socket-taken-wazuh-db") // the warning stays, since the other process still runs
}

func TestKeeper_ForgetsAnUnknownRival(t *testing.T) {
	s := newSite(t)
	check.Must(s.t, os.Remove(s.socket.Path()))
	other, err := net.ListenPacket("unixgram", s.socket.Path())
	check.Must(s.t, err)
	defer other.Close()
	check.Must(s.t, s.round(s.t.Context(), time.Now()))
	s.wantConditions("socket-taken-wazuh-db")
	check.Must(s.t, s.round(s.t.Context(), time.Now().Add(2*rivalMemory)))
	s.wantConditions("")
}
