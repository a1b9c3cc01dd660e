package faults

import (
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/installation/home"
	"testudo/internal/lab/localcluster"
	"testudo/internal/testkit/check"
	"testudo/internal/testkit/e2e"
	"testudo/internal/testkit/need"
)

// asAccount returns the path of a script that runs testudo as the wazuh account.
func asAccount(t *testing.T) string {
	t.Helper()
	need.Account.Require(t)
	setpriv := need.Setpriv.Require(t)
	dir := t.TempDir()
	if err := os.Chmod(filepath.Dir(dir), 0o755); err != nil {
		t.Fatal(err)
	}
	binary := filepath.Join(dir, "testudo")
	if err := copyProgram(binary); err != nil {
		t.Fatal(err)
	}
	script := filepath.Join(dir, "as-account")
	text := fmt.Sprintf("#!/bin/sh\nexec %s --reuid=%s --regid=%s --clear-groups %s \"$@\"\n", setpriv, home.Account, home.Account, binary)
	if err := os.WriteFile(script, []byte(text), 0o755); err != nil {
		t.Fatal(err)
	}
	return script
}

func copyProgram(to string) error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	from, err := os.Open(program)
	if err != nil {
		return err
	}
	defer from.Close()
	f, err := os.OpenFile(to, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o755)
	if err != nil {
		return err
	}
	if _, err := io.Copy(f, from); err != nil {
		return err
	}
	return f.Close()
}

// If a node can't read or write a file or directory, the workers lose no files, the
// recorded sync state gives the reason, and synchronisation resumes once access is
// restored.
func TestPermission_DeniedOnEitherEnd(t *testing.T) {
	uid, gid, _ := home.Identity()
	f := e2e.StartCluster(t, localcluster.Options{Workers: 1, Program: asAccount(t), Prepare: func(n *localcluster.Node) error {
		// The wazuh account must be able to enter the temporary directory that holds
		// the nodes.
		if err := os.Chmod(filepath.Dir(n.Home), 0o755); err != nil {
			return err
		}
		return os.Chown(filepath.Join(n.Home, "etc/cluster.json"), uid, gid)
	}})
	master, worker := f.Master(), f.Workers()[0]
	for _, path := range []string{"etc/rules/a.txt", "etc/shared/group/agent.conf"} {
		e2e.Put(t, master, path, "readable")
		chmod(t, master, path, 0o644)
	}
	check.Must(t, os.Chown(filepath.Join(master.Home, "etc/shared/group"), uid, gid)) // the master writes merged.mg there
	e2e.WaitEqual(t, f, 15*time.Second)

	chmod(t, master, "etc/rules/a.txt", 0)
	chmod(t, master, "etc/shared/group", 0)
	waitFailed(t, master, master.Name, "etc/rules/a.txt", "permission denied")
	waitFailed(t, master, master.Name, "etc/shared/group", "permission denied")
	e2e.Put(t, master, "etc/lists/after", "")
	chmod(t, master, "etc/lists/after", 0o644)
	check.Within(t, 15*time.Second, func() string {
		if _, err := os.Stat(filepath.Join(worker.Home, "etc/lists/after")); err != nil {
			return err.Error()
		}
		return ""
	})
	for _, path := range []string{"etc/rules/a.txt", "etc/shared/group/agent.conf"} {
		if content, err := os.ReadFile(filepath.Join(worker.Home, path)); string(content) != "readable" {
			t.Errorf("the worker's %s holds %q, %v", path, content, err)
		}
	}
	chmod(t, master, "etc/rules/a.txt", 0o644)
	chmod(t, master, "etc/shared/group", 0o755)

	// Now make the worker's target directory unwritable.
	rules := filepath.Join(worker.Home, "etc/rules")
	if err := os.Chown(rules, 0, 0); err != nil {
		t.Fatal(err)
	}
	chmod(t, worker, "etc/rules", 0o755)
	e2e.Put(t, master, "etc/rules/a.txt", "changed")
	chmod(t, master, "etc/rules/a.txt", 0o644)
	waitFailed(t, master, worker.Name, "etc/rules/a.txt", "permission denied")
	waitFailed(t, worker, worker.Name, "etc/rules/a.txt", "permission denied")
	if err := os.Chown(rules, uid, gid); err != nil {
		t.Fatal(err)
	}
	e2e.WaitEqual(t, f, 15*time.Second)
	verify(t, f)
}

func chmod(t *testing.T, n *localcluster.Node, path string, mode os.FileMode) {
	t.Helper()
	if err := os.Chmod(filepath.Join(n.Home, path), mode); err != nil {
		t.Fatal(err)
	}
}

// waitFailed waits until the database of the node "at" records that the file failed to
// sync on the given node, for the given reason.
func waitFailed(t *testing.T, at *localcluster.Node, node, file, why string) {
	t.Helper()
	check.Within(t, 15*time.Second, func() string {
		if row := failedRow(t, at, node, file); row.State != filestate.Failed || !strings.Contains(row.Reason, why) {
			return fmt.Sprintf("%s records %s on %s as %q, %s; its log ends:\n%s", at.Name, file, node, row.State, row.Reason, e2e.LogTail(at, 8))
		}
		return ""
	})
}
