package config

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"testudo/internal/installation/layout"
)

// Paths of the configuration files, relative to the installation directory.
const (
	ConfPath          = "etc/ossec.conf"
	OptionsPath       = "etc/internal_options.conf"
	InstalledJSONPath = "framework/wazuh/core/cluster/cluster.json"
	OwnJSONPath       = "etc/cluster.json"
)

// LoadOptions selects the files that Load reads.
type LoadOptions struct {
	Home     string // the node's installation directory
	ConfFile string // if not empty, this file is read instead of Home/etc/ossec.conf
	ConfText []byte // if not nil, used as the content of ossec.conf, to validate a change
	// Files, by their paths in the home, replaces the content of the files of settings, to
	// validate a change. A nil content stands for a missing file.
	Files map[string][]byte
	// External lists the services that are external unless testudo.yaml says otherwise.
	External []Service
	// AsClusterd says that the node was started under the name of a Wazuh daemon. Auto
	// then means external for each service.
	AsClusterd bool
	// Joining reads the home as if it had its identity already.
	Joining bool

	running *Config // see Config.Reread
}

// Load reads all configuration files of an installation. It always returns a Config,
// with defaults in place of unreadable or invalid values; use HasErrors to decide
// whether a node may start. If the cluster is disabled, the <cluster> section is not
// validated.
//
// Load reads two cluster.json files. The one that Wazuh installs replaces the list of
// synchronised directories. etc/cluster.json then adds or changes directories, or
// removes one by setting it to null.
func Load(o LoadOptions) (*Config, []Problem) {
	c := Default(o.Home)
	c.files = o.Files
	c.readOverrides()
	in := c.in
	conf := in(ConfPath)
	if o.ConfFile != "" {
		conf.file = o.ConfFile
	}
	c.ConfFile = conf.file
	installed, own := in(InstalledJSONPath), in(OwnJSONPath)
	shipped, local := in(OptionsPath).readOptionFile(), in(layout.LocalInternalOptions).readOptionFile()
	settings := in(layout.Settings)

	for _, s := range o.External {
		c.Testudo.Services.Choice[s], c.sources[s.Setting()] = External, AsStarted
	}
	settings.readSettings(c) // read this first: it decides which services the node runs itself
	c.findDaemons(o.AsClusterd, enabledUnit)
	c.external = o.External
	if o.running != nil {
		c.keepServices(o.running)
	}
	c.findRelease()
	_, err := os.Stat(filepath.Join(o.Home, layout.Identity))
	c.HasIdentity = err == nil || o.Joining
	installed.readClusterJSON(c, false)
	installed.compareImportedJSON(o.Home)
	own.readClusterJSON(c, true)
	if lines := conf.readClusterFile(c, o.ConfText); lines != nil {
		conf.check(c, lines)
	}
	c.readDebug(shipped, local)
	c.readMailOptions(shipped, local)
	if c.Runs(MonitorService) {
		c.readLenientOptions(dailyOptionFields(), shipped, local)
	}
	if c.Runs(ExecService) {
		c.readLenientOptions(execdOptionFields(), shipped, local)
	}
	if c.usesMonitorOptions() {
		c.readLenientOptions(monitorOptionFields(), shipped, local)
	}
	c.readDaemonOptions(shipped, local)
	c.overrideOptions()
	c.unusedInternalOptions(shipped, local)
	apiProblems := c.readAPI()

	problems := slices.Concat(
		installed.problems, own.problems, c.clusterRelations(),
		conf.problems, c.overrides.problems, shipped.problems, local.problems, settings.problems,
		c.settingsRelations(), c.mastersRelations(), c.authRelations(),
		c.remoteRelations(), c.analysisRelations(), c.retentionRelations(),
	)
	problems = append(problems, c.finishIndexer()...)
	problems = append(problems, c.finishStores()...)
	problems = append(problems, c.finishSSO()...)
	problems = append(problems, c.finishHeartbeat()...)
	problems = append(problems, c.finishSigma()...)
	problems = append(problems, apiProblems...)
	problems = append(problems, c.unusedSettings()...)
	return c, c.locateOverrides(problems)
}

// source names a line of the report's file, as Config.sources does.
func (r *report) source(line int) string { return fmt.Sprintf("%s:%d", r.file, line) }

// in returns a new report for a file of the home.
func (c *Config) in(name string) *report {
	r := &report{file: filepath.Join(c.Home, name)}
	r.content, r.isGiven = c.files[name]
	return r
}

// read returns the content of the report's file.
func (r *report) read() ([]byte, error) {
	switch {
	case !r.isGiven:
		return readSmall(r.file)
	case r.content == nil:
		return nil, fs.ErrNotExist
	case len(r.content) > maxFileBytes:
		return nil, fmt.Errorf("the file is larger than %s", ByteSize(maxFileBytes))
	}
	return r.content, nil
}

// check validates the <cluster> section, unless the cluster is disabled.
func (r *report) check(c *Config, lines map[string]int) {
	ch := checker{report: r, config: c, cluster: &c.Cluster, lines: lines}
	ch.deprecatedRole()
	if !c.Cluster.Disabled {
		ch.all()
	}
}

// CheckConf validates the text of an ossec.conf before it is written. file is the name
// to use in problems.
func CheckConf(file string, text io.Reader) (Cluster, []Problem) {
	return checkConf(file, text, false)
}

// CheckJoinedConf is like CheckConf for a home with an identity, which needs no <key>.
func CheckJoinedConf(file string, text io.Reader) (Cluster, []Problem) {
	return checkConf(file, text, true)
}

func checkConf(file string, text io.Reader, hasIdentity bool) (Cluster, []Problem) {
	c := Default("")
	c.HasIdentity = hasIdentity
	r := &report{file: file}
	if lines := r.readCluster(c, text); lines != nil {
		r.check(c, lines)
	}
	return c.Cluster, slices.Concat(r.problems, c.authRelations(), c.remoteRelations(), c.analysisRelations())
}

// CheckSettings validates the text of a testudo.yaml before it is written. file is the
// name to use in problems.
func CheckSettings(file string, text []byte) (Settings, []Problem) {
	c := Default("")
	r := &report{file: file}
	r.settings(c, text)
	return c.Testudo, append(r.problems, c.settingsRelations()...)
}

// Error returns an error that wraps ErrInvalid and lists the problems with
// SeverityError, one per line. It returns nil if there are none.
func Error(problems []Problem) error {
	var lines []string
	for _, p := range problems {
		if p.Severity == SeverityError {
			lines = append(lines, p.String())
		}
	}
	if lines == nil {
		return nil
	}
	return fmt.Errorf("%w:\n%s", ErrInvalid, strings.Join(lines, "\n"))
}

// ErrInvalid is returned when a configuration has errors that prevent a node from
// starting.
var ErrInvalid = errors.New("configuration is not valid")
