package home

import (
	"os"
	"path/filepath"
	"testing"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/fileowner"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/need"
)

func TestOwner(t *testing.T) {
	need.Root.Require(t)
	user, other, root := fileowner.Owner{UID: 4711, GID: 4712}, fileowner.Owner{UID: 4713, GID: 4714}, fileowner.Owner{}
	for name, c := range map[string]struct{ top, databases, want fileowner.Owner }{
		"a user's home":                       {user, user, user},
		"root's home":                         {root, root, account()},
		"a user's directory that root filled": {user, root, account()},
		"root's volume that a user filled":    {root, user, user},
		"the databases of another user":       {user, other, account()},
	} {
		dir := t.TempDir()
		databases := filepath.Join(dir, layout.DatabaseDir)
		check.Must(t, os.MkdirAll(databases, 0o750), os.Chown(dir, c.top.UID, c.top.GID),
			os.Chown(databases, c.databases.UID, c.databases.GID))
		if got := Owner(dir); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}

// Testudo before 0.4 left root's files in a user's home.
func TestHandOver_Leftovers(t *testing.T) {
	need.Root.Require(t)
	const user = 4711
	const dated = "logs/alerts/2024/Jan/ossec-alerts-01.json"
	dir := t.TempDir()
	want := map[string]int{"etc/shared/web/agent.conf": user, "queue/fts/fts-queue": user, dated: user, "bin/program": 0}
	in := func(name string) string { return filepath.Join(dir, name) }
	for name := range want {
		check.Must(t, os.MkdirAll(filepath.Dir(in(name)), 0o750), os.WriteFile(in(name), nil, 0o640))
	}
	check.Must(t, os.Link(in(dated), in(layout.AlertsJSON)), os.Link(in("bin/program"), in(dated+".log")),
		os.Symlink("../bin", in("etc/rules")))
	check.Must(t, os.Chown(dir, user, user), ChownToNode(config.Default(dir)))
	want[layout.Reserve] = user // ChownToNode creates it
	for name, uid := range want {
		info, err := os.Stat(in(name))
		check.Must(t, err)
		if got := fileowner.Of(info).UID; got != uid {
			t.Errorf("%s belongs to %d, want %d", name, got, uid)
		}
	}
}
