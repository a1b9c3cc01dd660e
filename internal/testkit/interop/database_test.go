//go:build interop

package interop

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/agents/db/inventory"
	"testudo/internal/agents/db/wdb"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/testkit/check"
)

// dbMode selects a non-default way to provide the nodes' agent databases.
type dbMode string

const (
	// Testudo nodes are clients of Wazuh's wazuh-db.
	external dbMode = "beside a real database"
	// Wazuh's cluster daemons are clients of Testudo's database.
	served dbMode = "over our database"
	// Testudo nodes run in a Wazuh installation, but use Testudo's database.
	installed dbMode = "in an installation"
)

// database is an agent database server that runs separately from its node.
type database struct {
	end func(t *testing.T)
}

// isExternal reports whether n is a Testudo node that uses wazuh-db.
func (n *node) isExternal() bool { return n.impl == ours && n.dbMode == external }

// isServed reports whether n is a Wazuh node that uses Testudo's database.
func (n *node) isServed() bool { return n.impl == theirs && n.dbMode == served }

// isInstalled reports whether n is a Testudo node that runs in a Wazuh installation but
// uses Testudo's database.
func (n *node) isInstalled() bool { return n.impl == ours && n.dbMode == installed }

// followsFiles reports whether the node creates database rows from client.keys and
// etc/shared itself. Otherwise the test inserts them, in place of Wazuh's other
// daemons.
func (n *node) followsFiles() bool { return n.impl == ours && !n.isExternal() }

// startDatabase starts the node's separate database server, if it needs one.
func (n *node) startDatabase() {
	n.cluster.t.Helper()
	switch {
	case n.database != nil:
	case n.isExternal():
		n.database = n.runRealDatabase()
	case n.isServed():
		n.database = n.serveOurDatabase()
	}
}

func (n *node) stopDatabase() {
	if d := n.database; d != nil {
		n.database = nil
		d.end(n.cluster.t)
	}
}

// runRealDatabase starts the wazuh-db of the node's installation.
func (n *node) runRealDatabase() *database {
	t := n.cluster.t
	t.Helper()
	output, err := os.OpenFile(filepath.Join(n.home, realDatabaseOutput), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o660)
	if err != nil {
		t.Fatal(err)
	}
	defer output.Close() // the process has its own handle
	cmd := exec.Command(filepath.Join(n.home, "bin/wazuh-db"), "-f")
	cmd.Dir, cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = n.home, output, output, attributes()
	if err := cmd.Start(); err != nil {
		t.Fatalf("start the database of %s: %v", n, err)
	}
	ended := make(chan struct{})
	go func() { // this goroutine ends once database.end has stopped the process
		defer close(ended)
		_ = cmd.Wait()
	}()
	check.Within(t, waitTimeout, func() string {
		c, err := n.dialDatabase()
		if err != nil {
			return err.Error()
		}
		c.conn.Close()
		return ""
	})
	return &database{end: func(t *testing.T) {
		_ = cmd.Process.Signal(syscall.SIGTERM)
		select {
		case <-ended:
		case <-time.After(20 * time.Second):
			t.Errorf("the database of %s does not end", n)
			_ = cmd.Process.Kill()
			<-ended
		}
	}}
}

// realDatabaseOutput is the file that receives wazuh-db's output, including its log
// lines.
const realDatabaseOutput = "logs/wazuh-db.out"

// serveOurDatabase runs Testudo's database server for the node, inside the test
// process.
func (n *node) serveOurDatabase() *database {
	t := n.cluster.t
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	version, _ := wazuhversion.Installed(n.home)
	stored := wazuhversion.NewCurrent(version)
	store, err := agentdb.Open(ctx, agentdb.Options{Path: filepath.Join(n.home, "queue/db/global.db"), Master: n.role == master, Release: stored})
	if err != nil {
		t.Fatal(err)
	}
	inv, err := inventory.Open(inventory.Options{Dir: filepath.Join(n.home, "queue/db")})
	if err != nil {
		t.Fatal(err)
	}
	server := wdb.NewServer(store, inv, wdb.Options{Path: filepath.Join(n.home, socket), Release: stored})
	listener, err := server.Listen()
	if err != nil {
		t.Fatal(err)
	}
	served, endServing := context.WithCancel(ctx)
	var writing, serving sync.WaitGroup
	report := func(t *testing.T, err error) {
		if err != nil {
			t.Errorf("our database of %s: %v", n, err)
		}
	}
	writing.Go(func() { report(t, store.Run(ctx)) })
	serving.Go(func() { report(t, server.Serve(served, listener)) })
	return &database{end: func(t *testing.T) {
		endServing()
		serving.Wait()
		cancel()
		writing.Wait()
		report(t, inv.Close())
		report(t, store.Close())
	}}
}

// databaseErrors returns the unexpected warnings and errors in wazuh-db's output.
func (n *node) databaseErrors(known []explanation) []string {
	content, err := os.ReadFile(filepath.Join(n.home, realDatabaseOutput))
	if err != nil {
		return nil // the node has no wazuh-db
	}
	var bad []string
	for line := range strings.Lines(string(content)) {
		line = strings.TrimSpace(line)
		if databaseTrouble.MatchString(line) && !n.isKnown(line, known) {
			bad = append(bad, "(database) "+line)
		}
	}
	return bad
}
