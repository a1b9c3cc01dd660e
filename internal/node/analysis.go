package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"testudo/internal/agents/link/eventsocket"
	"testudo/internal/analysis/alerts/alert"
	"testudo/internal/analysis/alerts/enrich"
	"testudo/internal/analysis/module"
	"testudo/internal/analysis/module/builtin"
	"testudo/internal/analysis/respond/outbox"
	"testudo/internal/analysis/respond/response"
	"testudo/internal/analysis/service"
	"testudo/internal/cluster/exchange/sightings"
	"testudo/internal/files/filetree"
	"testudo/internal/files/manifest"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/logging"
)

// mitreFile is the database of MITRE techniques.
const mitreFile = "var/db/mitre.db"

// analysis holds the embedded analysis service, or the client of an external one.
type analysis struct {
	service *service.Service    // nil when external
	socket  *eventsocket.Socket // nil when embedded
	outbox  *outbox.Outbox      // nil when external
	rules   *filetree.Tree      // watches the files of the ruleset; nil when external

	responses *response.Responder // nil when external
	sightings *sightings.Worker   // sends events to the master for cluster-wide correlation; may be nil
	sharing   sync.RWMutex        // keeps an event from entering sightings after a new master has drained it

	reloaded atomic.Pointer[config.Config] // the latest valid result of reloadAnalysis; nil before the first
}

// events is the input of the analysis service. It accepts messages of the form
// "QUEUE:LOCATION:TEXT".
type events interface {
	Submit(ctx context.Context, message []byte) error
}

// addAnalysis sets up the analysis service. The service must outlive the tasks that
// send it events. Tasks stop in reverse order, so it must be added before them.
func (n *Node) addAnalysis(ctx context.Context, o Options) error {
	if !n.cfg.AnalysisEmbedded() {
		n.analysis.socket = eventsocket.New(filepath.Join(n.cfg.Home, layout.EventSocket), n.log, n.metrics)
		return nil
	}
	var err error
	if n.analysis.rules, err = filetree.Open(n.cfg.Home, filetree.Options{Items: ruleFiles()}); err != nil {
		return fmt.Errorf("open files of the ruleset: %w", err)
	}
	log := n.log.With(logging.Tag("Analysis"))
	n.analysis.outbox = outbox.New(n.cfg.Home, log)
	modules := builtin.New(builtin.Options{
		Env:      module.Env{Database: n.agents.queries, Sender: n.analysis.outbox, Log: log},
		Settings: &n.cfg.Analysis, Home: n.cfg.Home, UID: o.UID, GID: o.GID,
	})
	settings := n.cfg.Analysis
	settings.Release = n.homeRelease()
	c := service.Config{
		Home: n.cfg.Home, Settings: &settings, NodeName: n.cfg.Cluster.NodeName,
		UID: o.UID, GID: o.GID, Health: n.board, Metrics: n.metrics, Log: n.log, Descriptors: n.budget,
		Database: n.agents.queries, Labels: n.labels(), Techniques: n.techniques(ctx),
		Modules: modules.Worker, Responses: n.addResponses(o, log),
		Watch: n.analysis.rules.Watch, Replacing: n.tree.IsApplying, ConfFile: n.cfg.ConfFile,
		Reload: n.reloadAnalysis, Loaded: n.warnOfUnused(), MemoryBytes: int64(n.cfg.Testudo.Correlation.MemoryBytes),
	}
	if n.countsOverCluster() {
		c.Share, c.CountsCluster = n.shareSighting, true
	}
	if n.cfg.Cluster.Hidden != "yes" {
		c.Cluster = &alert.Cluster{Name: n.cfg.Cluster.Name, Node: n.cfg.Cluster.NodeName}
	}
	if n.analysis.service, err = service.New(c); err != nil {
		return fmt.Errorf("analyse events: %w", err)
	}
	n.group.Add("analysis", n.analysis.service.Run)
	return nil
}

// reloadAnalysis rereads the configuration files and returns the analysis settings.
func (n *Node) reloadAnalysis() (*config.Analysis, error) {
	cfg, problems := config.Load(loadOptions(n.cfg))
	cfg.Analysis.Release = n.homeRelease()
	if !config.HasErrors(problems) {
		n.analysis.reloaded.Store(cfg)
	}
	return &cfg.Analysis, config.Error(problems)
}

// ruleDirs are the usual directories of rules, decoders and lists.
var ruleDirs = []string{layout.DecodersDir + "/", layout.ListsDir + "/", layout.RulesDir + "/", layout.ShippedDecodersDir + "/", layout.ShippedRulesDir + "/"}

// ruleFiles returns the files to watch for ruleset changes: ossec.conf and ruleDirs.
// Ruleset files in other directories aren't watched; the analysis service polls them.
func ruleFiles() manifest.Items {
	items := manifest.Items{List: []manifest.Item{{Key: "etc/", Files: []string{filepath.Base(config.ConfPath)}}}}
	for _, dir := range ruleDirs {
		items.List = append(items.List, manifest.Item{Key: dir, Files: []string{manifest.AllFiles}, Recursive: dir == layout.ListsDir+"/"})
	}
	return items
}

// labels returns the cache of agent labels for alerts.
func (n *Node) labels() *enrich.LabelCache {
	set := &n.cfg.Analysis
	o := enrich.LabelOptions{MaxAge: set.Options.LabelCacheAge, ShowHidden: set.Options.ShowHiddenLabels, Log: n.log}
	for _, l := range set.Labels {
		o.Own = append(o.Own, alert.Label{Key: l.Key, Value: l.Value, Hidden: l.Hidden})
	}
	return enrich.NewLabelCache(n.agents.queries, o)
}

// techniquesTime is the timeout for loading the MITRE data at start-up.
const techniquesTime = 10 * time.Second

// techniques loads the MITRE data for alerts. It returns nil if the data isn't
// available.
func (n *Node) techniques(ctx context.Context) alert.Techniques {
	ctx, cancel := context.WithTimeout(ctx, techniquesTime)
	defer cancel()
	const missing = "Alerts lack the names of MITRE techniques. To get them, copy " + mitreFile + " from a 4.7.5 installation and restart the node."
	if _, err := n.home.Stat(mitreFile); errors.Is(err, fs.ErrNotExist) {
		n.log.Info(missing)
		return nil
	}
	techniques, err := enrich.LoadTechniques(ctx, n.agents.queries)
	if err != nil {
		n.log.Warn(missing, "err", err)
		return nil
	}
	return techniques
}

// events returns the destination of this node's events: the embedded or the external
// analysis.
func (n *Node) events() events {
	if n.analysis.socket != nil {
		return n.analysis.socket
	}
	return n.analysis.service
}

// close releases the resources that addAnalysis opened.
func (a *analysis) close() (err error) {
	if a.socket != nil {
		err = a.socket.Close()
	}
	if a.outbox != nil {
		a.outbox.Close()
	}
	if a.rules != nil {
		err = errors.Join(err, a.rules.Close())
	}
	return err
}
