// Package filecheck validates synchronised files before a master distributes them:
// client.keys, the ruleset, accepted vulnerabilities, trusted addresses, and the agent.conf and expiry of each group
// (docs/files.md#repair-a-file-that-is-held-back).
package filecheck

import (
	"context"
	"errors"
	"fmt"
	"path"
	"strings"

	"testudo/internal/agents/groups"
	"testudo/internal/agents/vulnerability/accepted"
	"testudo/internal/analysis/rules/geoip"
	"testudo/internal/analysis/rules/ruleset"
	"testudo/internal/analysis/rules/sigma"
	"testudo/internal/analysis/rules/trust"
	"testudo/internal/analysis/service"
	"testudo/internal/cluster/exchange/filesync"
	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/logging"
)

// Checker implements [filesync.Checker] for one node.
type Checker struct {
	cfg           *config.Config
	foreignMerger bool

	conf     ruleset.FileStamp // stamp of ossec.conf when the settings field was loaded
	settings ruleset.Settings
	kindOf   func(path string) ruleset.Kind
	compiled compilation

	oversized map[string]error // see ruleset.Oversized; nil until CheckSize needs it after a Select
}

// New returns the Checker of a node. Set foreignMerger if another program writes the
// groups' merged.mg files. The Checker then checks those files too, because that
// program may have merged a broken agent.conf into them.
func New(cfg *config.Config, foreignMerger bool) *Checker {
	// Leave conf zero to make Select read <ruleset>, which may have changed since cfg was loaded.
	return &Checker{cfg: cfg, foreignMerger: foreignMerger, settings: service.RulesetSettings(&cfg.Analysis)}
}

// Select implements filesync.Checker. It rereads the <ruleset> section whenever
// ossec.conf has changed.
func (c *Checker) Select() func(path string) bool {
	if conf := ruleset.NewFileStamp(c.cfg.ConfFile); !conf.Equal(c.conf) {
		c.conf = conf
		if analysis, ok := config.LoadAnalysis(c.cfg.Home, c.cfg.ConfFile); ok {
			c.settings = service.RulesetSettings(analysis)
		}
	}
	c.kindOf = c.settings.Kinds(c.cfg.Home)
	c.oversized = nil
	return func(file string) bool {
		return file == layout.Keys || file == accepted.Path || file == layout.TrustedList ||
			isAgentConf(file) || groups.IsExpiryPath(file) || c.isForeignMerged(file) ||
			ruleset.IsGeoIP(file) || c.kindOf(file) != ruleset.Unused
	}
}

func isAgentConf(file string) bool {
	below, shared := strings.CutPrefix(file, layout.SharedDir+"/")
	_, name, _ := strings.Cut(below, "/")
	return shared && name == agentConf && below[0] != '.'
}

func (c *Checker) isForeignMerged(file string) bool {
	return c.foreignMerger && path.Base(file) == layout.MergedName
}

// CheckSize implements filesync.Checker. Select must be called first.
func (c *Checker) CheckSize(file string, size int64) error {
	if file == accepted.Path {
		return accepted.CheckSize(size)
	}
	if file == layout.TrustedList {
		return trust.CheckSize(size)
	}
	if isAgentConf(file) || groups.IsExpiryPath(file) {
		return agentConfSize(size)
	}
	if c.kindOf(file) == ruleset.Unused && !ruleset.IsGeoIP(file) {
		return nil
	}
	if c.oversized == nil {
		c.oversized = ruleset.Oversized(c.cfg.Home, c.settings)
	}
	err := c.oversized[file]
	if err == nil {
		return nil
	}
	if problem, ok := errors.AsType[*ruleset.Problem](err); ok {
		return problemError(problem, problem.Text)
	}
	return lineError(1, err.Error())
}

// Check implements filesync.Checker. Select must be called first.
func (c *Checker) Check(ctx context.Context, changes []*filesync.Change) {
	var ofRuleset []*filesync.Change
	for _, change := range changes {
		switch {
		case change.Err != nil: // the rules must compile with the previous version of an oversized file
			ofRuleset = append(ofRuleset, change)
		case change.Path == layout.Keys:
			change.Err = checkKeys(change)
		case change.Path == accepted.Path:
			_, change.Err = accepted.Parse(change.Content)
		case isAgentConf(change.Path):
			change.Err = AgentConf(change.Content)
		case groups.IsExpiryPath(change.Path):
			change.Err = groups.CheckExpiryFile(change.Path, change.Content)
		case c.isForeignMerged(change.Path):
			change.Err = checkMerged(change.Content)
		case ruleset.IsGeoIP(change.Path):
			change.Err = c.checkGeoIP(change)
		case c.kindOf(change.Path) == ruleset.List:
			change.Err = checkList(change.Content)
			if change.Err != nil { // only a broken list can keep the rules from compiling, so checkRuleset needn't see a valid one
				ofRuleset = append(ofRuleset, change)
			}
		case change.Path == layout.TrustedList: // each node copes with invalid lines
		case c.kindOf(change.Path) == ruleset.Sigma:
			change.Err = checkSigma(change.Content)
		default:
			change.Err = c.checkSyntax(change)
			ofRuleset = append(ofRuleset, change)
		}
	}
	c.checkRuleset(ctx, ofRuleset)
}

// lineError returns an error for a line of a broken file. The reason is escaped, so
// that it is safe to log.
func lineError(line int, reason string) error {
	return fmt.Errorf("line %d: %s", max(line, 1), logging.Printable(strings.TrimSuffix(reason, ".")))
}

func (c *Checker) checkGeoIP(change *filesync.Change) error {
	data, err := geoip.Unpack(change.Content, ruleset.Room(c.cfg.Home, c.settings, change.Path))
	if err != nil {
		return err
	}
	_, err = geoip.Parse(data)
	return err
}

// checkSigma returns an error if a node would leave out a whole Sigma file.
func checkSigma(content []byte) error {
	if broken := sigma.Check(sigma.File{Text: content}); broken != nil {
		return lineError(broken.Line, broken.Reason)
	}
	return nil
}

// readXML reads the ruleset without its Sigma files, which can't keep it from loading.
func (c *Checker) readXML() (*ruleset.Source, error) {
	return ruleset.ReadXML(c.cfg.Home, c.settings)
}
