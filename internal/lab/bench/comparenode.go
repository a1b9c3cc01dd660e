package bench

import (
	"context"
	"fmt"
	"html"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"time"

	"testudo/internal/analysis/alerts/alertindex"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/platform/blockgzip"
	"testudo/internal/platform/unixsock"
)

// comparedNode is Testudo as a manager. It judges the node by its files, so that the node may be
// of an earlier release.
type comparedNode struct {
	*localcluster.Node
	zone      zone
	zoneFile  string        // the node reads it at its start
	startTime time.Duration // of the last start
}

func zoneFileIn(dir string) string { return filepath.Join(dir, "zone") }

// newComparedFleet installs one node below dir.
func newComparedFleet(ctx context.Context, dir string, o CompareOptions, z zone, keys []agent.Key) (*localcluster.Cluster, error) {
	zoneFile := zoneFileIn(dir)
	if err := os.WriteFile(zoneFile, z.file(), 0o640); err != nil {
		return nil, err
	}
	prepare := func(n *localcluster.Node) error {
		if err := install(n.Home, o.Ruleset, keys); err != nil {
			return err
		}
		lists, err := listElements(n.Home)
		if err != nil {
			return err
		}
		// The lists replace a new home's examples, which Wazuh doesn't get.
		ruleset := strings.NewReplacer(
			"<decoder_dir>"+layout.DecodersDir+"</decoder_dir>", "",
			"<rule_dir>"+layout.RulesDir+"</rule_dir>", lists,
		)
		if err := rewrite(filepath.Join(n.Home, config.ConfPath), ruleset); err != nil {
			return err
		}
		if o.Wazuh == "" { // the sampling of locks would distort a comparison
			profiles := strings.NewReplacer("#profiles: false", "profiles: true")
			if err := rewrite(filepath.Join(n.Home, layout.Settings), profiles); err != nil {
				return err
			}
		}
		// The pause after midnight only has to cover the rotation.
		return os.WriteFile(filepath.Join(n.Home, layout.LocalInternalOptions), []byte("auth.open_enrolment=1\nmonitord.day_wait=2\n"), 0o640)
	}
	return localcluster.New(ctx, localcluster.Options{
		Dir:     dir,
		Program: o.Program,
		API:     true,
		Env:     []string{"TZ=" + zoneFile},
		Prepare: prepare,
	})
}

// listElements returns the elements of ossec.conf that name all lists of a home.
func listElements(home string) (elements string, err error) {
	err = fs.WalkDir(os.DirFS(home), layout.ListsDir, func(name string, entry fs.DirEntry, err error) error {
		if err == nil && entry.Type().IsRegular() && path.Ext(name) != ".cdb" {
			elements += "<list>" + html.EscapeString(name) + "</list>\n"
		}
		return err
	})
	return elements, err
}

// start starts the node, and waits until it analyses events. With a broken ruleset it never does.
func (n *comparedNode) start(ctx context.Context) error {
	began := time.Now()
	defer func() { n.startTime = time.Since(began) }()
	if err := n.Start(); err != nil {
		return err
	}
	limited, cancel := context.WithTimeout(ctx, 2*loadTime)
	defer cancel()
	if err := n.WaitReady(limited); err != nil {
		reason, _ := n.Get(ctx, "/readyz") // the page of a node that isn't ready says why
		return fmt.Errorf("%w\n%s", err, reason)
	}
	return waitForRules(ctx, n.Home)
}

func (n *comparedNode) processes() []int { return []int{n.PID()} }

func (n *comparedNode) String() string {
	return fmt.Sprintf("process %d, metrics at http://%s", n.PID(), n.Metrics)
}

func (n *comparedNode) isIndexed() bool {
	dir := alertindex.Dir{Home: n.Home}
	listing, err := dir.List()
	if err != nil {
		return false
	}
	for _, id := range listing.Files {
		f, err := dir.Open(id)
		if err != nil {
			return false
		}
		f.ReadIndex()
		awaitsFullBlock := !f.Compressed && f.Stored-f.Indexed() < blockgzip.BlockSize
		isDone := f.IsIndexed() || awaitsFullBlock
		f.Close()
		if !isDone {
			return false
		}
	}
	return true
}

func (n *comparedNode) replaceDatabases(ctx context.Context, replace func() error) error {
	if err := n.Stop(ctx); err != nil {
		return err
	}
	if err := replace(); err != nil {
		return err
	}
	return n.start(ctx)
}

// shortenDay restarts the node in a zone that leaves it time to start and to come to rest.
func (n *comparedNode) shortenDay(ctx context.Context) (time.Time, error) {
	if err := n.Stop(ctx); err != nil {
		return time.Time{}, err
	}
	n.zone = n.zone.until(time.Now().Add(3*n.startTime + 4*time.Second))
	if err := os.WriteFile(n.zoneFile, n.zone.file(), 0o640); err != nil {
		return time.Time{}, err
	}
	if err := n.start(ctx); err != nil {
		return time.Time{}, err
	}
	if time.Now().After(n.zone.midnight) {
		return time.Time{}, errMidnight
	}
	return n.zone.midnight, nil
}

func (n *comparedNode) finishDay(ctx context.Context) (expense, error) {
	// Without an event, the node would keep yesterday's files open for a minute.
	err := unixsock.SendDatagram(ctx, filepath.Join(n.Home, layout.EventSocket), []byte("1:bench:a new day"), eventSettle)
	if err != nil {
		return expense{}, err
	}
	return expense{}, dayFiles{n.Home, n.zone}.awaitFinished(ctx, n.PID())
}
