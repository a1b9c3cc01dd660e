package filesync_test

import (
	"archive/tar"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/testkit/clustertest"
)

const twoKeys = "001 aa any 1\n002 bb any 2\n"

// archives returns the files in each of a node's backup archives whose name starts with
// series, oldest archive first.
func archives(t *testing.T, n *clustertest.Node, series string) (all []map[string]string) {
	t.Helper()
	entries, _ := os.ReadDir(filepath.Join(n.Home, "backup/db"))
	for _, entry := range entries {
		if !strings.HasPrefix(entry.Name(), series) {
			continue
		}
		if info, err := entry.Info(); err != nil || info.Mode() != 0o640 {
			t.Errorf("%s: %v, %v", entry.Name(), info, err)
		}
		files, r := map[string]string{}, tar.NewReader(strings.NewReader(n.Read("backup/db/"+entry.Name())))
		for header, err := r.Next(); err == nil; header, err = r.Next() {
			content, _ := io.ReadAll(r)
			files[header.Name] = string(content)
		}
		all = append(all, files)
	}
	return all
}

func TestRescue(t *testing.T) {
	run(t, func(t *testing.T, c *clustertest.Cluster) {
		c.Rescue = true
		master, worker := c.StartMaster(), c.StartWorker("1")
		replaceMaster := func(files map[string]string) {
			master.Stop()
			master.Remove("queue/db/testudo-accepted.json")
			for path, content := range files {
				master.Write(path, content)
				if content == "" {
					master.Remove(path)
				}
			}
			c.StartMaster()
		}
		full := map[string]string{keys: twoKeys, ruleA: "a", ruleB: "b"}
		for path, content := range full {
			master.Write(path, content)
		}
		settles(t, worker, full)

		worker.Remove("backup")
		worker.Write("backup", "in the way")
		empty := map[string]string{keys: "", ruleA: "shipped", ruleB: ""}
		replaceMaster(empty)
		settles(t, worker, full)
		worker.Remove("backup")
		settles(t, worker, empty)

		var newer map[string]string
		for i := range 6 { // each time, simulate a master restored from a backup that lacks the newest key
			newer = map[string]string{keys: fmt.Sprintln(twoKeys+"003 cc any", i)}
			master.Write(keys, newer[keys])
			settles(t, worker, newer)
			replaceMaster(map[string]string{keys: twoKeys})
			settles(t, worker, map[string]string{keys: twoKeys})
		}
		master.Write(ruleA, "edited")
		settles(t, worker, map[string]string{ruleA: "edited"})
		if got := archives(t, worker, "files-replaced-"); len(got) != 5 || !maps.Equal(got[4], newer) {
			t.Errorf("replaced: %v", got)
		}
		if got := archives(t, worker, "files-lost-"); len(got) != 1 || !maps.Equal(got[0], full) {
			t.Errorf("lost: %v", got)
		}
		if got := fmt.Sprint(worker.Health.All()); !strings.Contains(got, "agent keys: 2, files deleted: 1, replaced: 2") {
			t.Errorf("conditions: %s", got)
		}
		worker.Remove("backup")
		settles(t, worker, nil)
		if len(worker.Health.All()) > 0 {
			t.Errorf("conditions without an archive: %v", worker.Health.All())
		}
	})
}
