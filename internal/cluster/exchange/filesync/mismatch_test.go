package filesync_test

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/testkit/clustertest"
)

// The master announces the digest of a partial file but sends the complete one. The
// worker rejects the file the first time, accepts it the second time, and doesn't
// rewrite it the third time.
func TestMismatch_AcceptedTheSecondTime(t *testing.T) {
	const file = "etc/rules/x.xml"
	bubble(t, func(t *testing.T, c *clustertest.Cluster) {
		worker := c.Node("1")
		var seen []string // the content of the worker's file before each sync from the master
		var written []os.FileInfo
		sendAs := func(class string) attack {
			return func(ctx context.Context, s *session.Session) error {
				seen = append(seen, worker.Read(file))
				info, _ := os.Stat(filepath.Join(worker.Home, file))
				written = append(written, info)
				list := map[string][]string{class: {entry(file, "etc/rules/", "wh")}}
				return sends(text(file, "whole"), metadata(list["missing"], nil, list["shared"]))(ctx, s)
			}
		}
		h := serveHostile(t, c, sendAs("missing"), sendAs("missing"), sendAs("shared"), sendAs("shared"))
		c.Plain = true
		c.StartWorker("1")
		h.wait()
		if len(seen) != 4 || !strings.Contains(seen[1], "no such file") || seen[2] != "whole" || seen[3] != "whole" {
			t.Fatalf("before each package the file was %q", seen)
		}
		if !os.SameFile(written[2], written[3]) {
			t.Error("the same content was written again")
		}
		if n := worker.Log.Count("INFO .*Files changed on the master while they were being sent"); n != 1 {
			t.Errorf("left for the next round %d times", n)
		}
		if n := worker.Log.Count("WARN .*The master has outdated digests"); n != 1 {
			t.Errorf("warned %d times", n)
		}
		if bad := worker.Log.Errors(); len(bad) > 0 {
			t.Errorf("errors: %q", bad)
		}
	})
}

// A Wazuh 4.7.5 master that hasn't hashed its files yet tells a worker to delete all of
// its files. The worker does so only if the master asks a second time.
func TestWorker_PostponesWipe(t *testing.T) {
	const keys, rules = "etc/client.keys", "etc/rules/x.xml"
	bubble(t, func(t *testing.T, c *clustertest.Cluster) {
		worker := c.Node("1")
		worker.Write(keys, "keys")
		worker.Write(rules, "rules")
		var seen []string // the content of the worker's files before each sync from the master
		wipe := func(ctx context.Context, s *session.Session) error {
			seen = append(seen, worker.Read(keys)+" "+worker.Read(rules))
			extra := []string{entry(keys, "etc/", "keys"), entry(rules, "etc/rules/", "rules")}
			return sends(metadata(nil, extra, nil))(ctx, s)
		}
		h := serveHostile(t, c, wipe, wipe, wipe)
		c.Plain = true
		c.StartWorker("1")
		h.wait()
		if len(seen) != 3 || seen[1] != "keys rules" || strings.Count(seen[2], "no such file") != 2 {
			t.Fatalf("before each package the files were %q", seen)
		}
	})
}
