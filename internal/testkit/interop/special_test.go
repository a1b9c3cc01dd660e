//go:build interop

package interop

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"testudo/internal/testkit/check"
)

const (
	fileSeparator = "|@@//@@|"
	pathSeparator = "|//@@//|"
)

// withSeparators returns file contents that contain the separators of the archive
// format in which the master sends files. The contents are incompressible, so the
// separators still appear after compression.
func withSeparators() map[string]string {
	return map[string]string{
		"one":        noise(3, 40) + fileSeparator + noise(4, 5000),
		"both":       noise(5, 100) + pathSeparator + fileSeparator + fileSeparator + noise(6, 5000),
		"many":       noise(7, 64) + strings.Repeat(fileSeparator+"@@|//", 60) + strings.Repeat(noise(8, 7)+fileSeparator, 60),
		"at the end": noise(9, 3000) + fileSeparator,
		"across":     noise(10, 70_000) + "|@@//@@" + fileSeparator + "@@//@@|" + noise(11, 70_000),
		"plain":      fileSeparator,
	}
}

// A Testudo master can send files whose content includes the separators of the archive
// format.
func TestSeparators_FromOurs(t *testing.T) {
	each(t, func(t *testing.T, p plan) {
		c := newCluster(t, p)
		c.start()
		c.waitInStep()
		for name, content := range withSeparators() {
			c.master.write(lists+"separator "+name, content)
		}
		c.master.write(lists+"large", noise(12, 23<<20)+fileSeparator+noise(13, 1000))
		c.waitInStep()
		c.verify()
	}, mixedUnder(ours))
}

// A Wazuh master doesn't escape the archive's separators inside files, so Wazuh workers
// can't read such an archive. A Testudo worker can, because it reads each compressed
// file to its end.
func TestSeparators_FromTheirs(t *testing.T) {
	each(t, func(t *testing.T, p plan) {
		c := newCluster(t, p)
		c.start()
		c.waitInStep()
		for name, content := range withSeparators() {
			c.master.write(lists+"separator "+name, content)
		}
		c.master.write(rules, ruleFile("beside them"))
		c.waitInStep()
		c.verify()
	}, oursUnderTheirs)
}

// A Wazuh master keeps announcing an old digest if a file's modification time is
// unchanged. A Testudo worker still accepts the file and logs a warning.
func TestOldDigest(t *testing.T) {
	each(t, func(t *testing.T, p plan) {
		const file = lists + "old"
		c := newCluster(t, p)
		c.explain(explanation{"our worker", `The master has outdated digests`, "the master announces another digest than the file has"})
		c.explain(explanation{"our worker", `Undoing a local change to etc/lists/old;`, "the test edits the worker's copy"})
		c.master.write(file, "first\n")
		c.start()
		c.waitInStep()
		full := filepath.Join(c.master.home, file)
		info, err := os.Stat(full)
		if err != nil {
			t.Fatal(err)
		}
		c.master.write(file, "other\n")
		if err := os.Chtimes(full, info.ModTime(), info.ModTime()); err != nil {
			t.Fatal(err)
		}
		c.workers[0].write(file, "a worker's own")
		c.waitEqual()
		c.workers[0].waitFor(0, `The master has outdated digests`)
		c.master.write(file, "other\n")
		c.waitInStep()
		c.verify()
	}, oursUnderTheirs)
}

// A file above the archive size limit is transferred only between Testudo nodes;
// otherwise it is reported as too large. All other files arrive, split over several
// archives.
func TestTooLarge(t *testing.T) {
	each(t, testTooLarge, mixedUnder(ours), mixedUnder(theirs))
}

func testTooLarge(t *testing.T, p plan) {
	c := newCluster(t, p, func(s map[string]string) {
		s["intervals.communication.max_zip_size"] = "2000000"
		s["intervals.communication.min_zip_size"] = "1000000"
	})
	c.explain(
		explanation{"their master", `\[Integrity sync\] .*(File too large|Maximum zip size exceeded)`, "the limit is lowered"},
		explanation{"our master", `\[Integrity sync\] .*too large: `, "the limit is lowered"},
	)
	c.start()
	c.waitInStep()
	const large = lists + "large"
	c.master.write(large, noise(14, 3<<20))
	for i := range 40 {
		c.master.write(lists+string(rune('a'+i%26))+strings.Repeat("x", i/26), noise(uint64(100+i), 150_000))
	}
	for _, w := range c.workers {
		check.Within(t, waitTimeout, func() string {
			if why := w.differs(); why != "" && !strings.Contains(why, large) {
				return why + w.tail()
			}
			return ""
		})
		if w.impl == ours && c.master.impl == ours {
			check.Within(t, waitTimeout, w.differs)
		} else if w.has(large) {
			t.Errorf("%s has the large file", w)
		}
	}
	if c.master.impl == ours {
		check.Within(t, waitTimeout, func() string { return c.failedState(large, "w2", "too large") })
	}
	c.master.remove(large)
	c.waitInStep()
	c.verify()
}

// failedState returns "" if "testudo files" shows that the file failed to sync on the
// node for the given reason. Otherwise it describes the problem.
func (c *cluster) failedState(file, node, reason string) string {
	cmd := exec.Command(c.program, "files", "--home", c.master.home, "--node", node, "--state", "failed", "--json")
	cmd.Args[0] = program
	output, err := cmd.Output()
	if err != nil {
		return "testudo files: " + err.Error()
	}
	for line := range strings.Lines(string(output)) {
		if strings.Contains(line, file) && strings.Contains(line, reason) {
			return ""
		}
	}
	if !json.Valid(output) {
		return "testudo files: no JSON: " + string(output)
	}
	return "testudo files does not show that " + file + " is " + reason + ": " + string(output)
}

// A file name that Testudo doesn't support, such as one with control characters,
// doesn't stop other files from being synchronised. If a Wazuh worker has an extra file
// with such a name, a Testudo master still tells it to delete the file.
func TestNamesThatDoNotTravel(t *testing.T) {
	each(t, testNamesThatDoNotTravel, theirsUnderOurs, oursUnderTheirs)
}

func testNamesThatDoNotTravel(t *testing.T, p plan) {
	c := newCluster(t, p)
	names := `(line|tab|bell|not |their)`
	c.explain(
		explanation{"our worker", `Can't read metadata from file etc/lists/` + names, "it says why a file of its own is left alone"},
		explanation{"our worker", `Error processing missing file 'etc/lists/their`, "it refuses a file with such a name"},
	)
	c.start()
	c.waitInStep()
	w := c.workers[0]
	own := []string{"line\nend", "tab\tstop", "bell\a", "not \xff utf-8"}
	for _, name := range own {
		w.write(lists+name, "a worker's own")
	}
	if c.master.impl == theirs {
		c.master.write(lists+"their\ttab", "a master's own")
	}
	c.master.write(rules, ruleFile("beside them"))
	c.master.write(lists+"beside", "them\n")
	check.Within(t, waitTimeout, func() string {
		for _, path := range []string{rules, lists + "beside"} {
			if w.read(path) != c.master.read(path) {
				return path + " does not arrive" + w.tail() + c.master.tail()
			}
		}
		return ""
	})
	for _, name := range own {
		path := lists + name
		// A Testudo master can't send a name that isn't valid UTF-8.
		if w.impl == theirs && !strings.Contains(name, "\xff") {
			check.Within(t, waitTimeout, func() string {
				if w.has(path) {
					return strconv.Quote(path) + " is still there"
				}
				return ""
			})
		}
		w.remove(path)
	}
	c.master.remove(lists + "their\ttab")
	c.waitInStep()
	c.verify()
}
