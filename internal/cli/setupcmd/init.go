// Package setupcmd has the commands that create a node's home: init and join.
package setupcmd

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"testudo/internal/api/access/userdb"
	"testudo/internal/cli/command"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/release"
	"testudo/internal/ops/localnode"
)

// Init implements "testudo init", which creates a node's home directory.
type Init struct {
	command.HomeFlag
	Role string `enum:"master,worker," default:"" placeholder:"master|worker" help:"Role of the node. Default: master. A cluster has one; with --masters it is only the first."`
	newNodeFlags
	Cluster string `default:"wazuh" help:"Name of the cluster, the same on all nodes."`
	Master  string `placeholder:"ADDR" help:"Address or host name of the master. Required for workers, unless --masters is given."`
	Version string `default:"auto" placeholder:"VERSION" help:"Wazuh version that the node presents, such as 4.14.7. Default: auto, which follows the cluster."`
	Force   bool   `help:"Add missing files to a non-empty directory; existing files are kept. A home with etc/ossec.conf needs no other flags."`
	Verbose bool   `short:"v" help:"List the directories and files."`
	JSON    bool   `name:"json" help:"Write JSON."`

	Unattended bool `help:"For services and containers: create the home only if there is none, and print no secrets."`

	initSecretFlags
	initPortFlags
	initMastersFlags
}

// newNodeFlags are flags of both "testudo init" and "testudo join".
type newNodeFlags struct {
	Name string `help:"Name of the node, unique in its cluster. Default: the machine's name."`
	Logs bool   `name:"local-logs" default:"true" negatable:"" env:"TESTUDO_LOCAL_LOGS" help:"Let the node read this machine's logs. On by default."`
}

// nodeName returns --name, or else a name after this machine.
func (f *newNodeFlags) nodeName(role config.Role) (string, error) {
	if f.Name != "" {
		return f.Name, nil
	}
	host, err := os.Hostname()
	if err != nil {
		return "", fmt.Errorf("name the node after this machine: %w; give --name", err)
	}
	if role == config.Worker { // newer Wazuh masters reject worker names that contain dots
		host = strings.ReplaceAll(host, ".", "-")
	}
	return host, nil
}

// initReport is the JSON output of "testudo init".
type initReport struct {
	Home    string   `json:"home"`
	Created []string `json:"created"`
	Kept    []string `json:"kept"`
	Key     string   `json:"key,omitempty"` // the cluster key, only if newly generated

	Fingerprint string `json:"fingerprint,omitempty"` // fingerprint of the enrolment certificate, if newly generated
	API         string `json:"api,omitempty"`         // URL of the HTTP API, if the node serves it

	Users []userdb.Credential `json:"users,omitempty"` // the API's users, only if newly created

	EnrolPassword string `json:"enrol_password,omitempty"` // only if newly generated
	OpenEnrolment bool   `json:"open_enrolment"`           // anyone who reaches the port can enrol
}

// Validate rejects missing, conflicting and out-of-range flags.
func (c *Init) Validate() error {
	if c.Unattended && (c.Force || c.JSON) {
		return errors.New("--unattended can't be used with --force or --json")
	}
	if r, err := release.Parse(c.Version); c.Version != release.Auto && (err != nil || !r.IsSupported()) {
		return fmt.Errorf("--version: give auto or a version such as %s; Testudo supports %s", release.Newest, release.SupportedRange)
	}
	_, err := c.list()
	return cmp.Or(c.checkSecrets(), c.checkPorts(), err)
}

// apiURL returns the URL of the node's API, or "" if the node doesn't serve it.
func apiURL(cfg *config.Config) string {
	if !cfg.ServesAPI() {
		return ""
	}
	return cfg.API.URL()
}

// Run creates the node's home directory and prints a summary.
func (c *Init) Run(e *command.Env) error {
	dir, _ := home.Locate(c.Home)
	if c.Unattended {
		return c.runUnattended(e, dir)
	}
	if !c.Force {
		dir = home.LocateNew(c.Home)
	}
	if home.IsAgent(dir) {
		return fmt.Errorf("%s holds a Wazuh agent; give the node another --home, such as %s", dir, home.BesideAgent)
	}
	made, err := c.create(dir, c.Force)
	switch {
	case errors.Is(err, home.ErrNotEmpty):
		return fmt.Errorf("%w; nothing was changed; --force adds missing files and keeps existing ones", err)
	case err != nil:
		return err
	}
	if made.users, err = createUsers(e.Ctx, made.cfg, &made.Report); err != nil {
		return err
	}
	if c.JSON {
		return command.WriteJSON(e.Out, initReport{
			Home: dir, Created: command.OrEmpty(made.Created), Kept: command.OrEmpty(made.Kept), Key: made.Key, Fingerprint: made.Fingerprint,
			API: apiURL(made.cfg), Users: made.users, EnrolPassword: made.password.Reveal(), OpenEnrolment: made.cfg.IsEnrolmentOpen(),
		})
	}
	e.Hints.SetHome(dir) // check again whether hints need --home: the new home may now be the default
	return e.Print(made.summary(c.Verbose))
}

// create creates the home directory as the flags specify.
func (c *Init) create(dir string, force bool) (made *madeHome, err error) {
	made = &madeHome{isNew: !localnode.HasConf(dir)}
	spec := home.Spec{Role: c.Role, Cluster: c.Cluster, Master: c.Master, Version: c.Version}
	switch flag := c.newHomeFlag(); {
	case made.isNew:
		err = c.identify(&spec, dir)
	case force && flag != "":
		err = fmt.Errorf("%s is only for a new home; edit %s instead", flag, filepath.Join(dir, config.ConfPath))
	}
	if err != nil {
		return nil, err
	}
	if made.isNew && c.Logs {
		var hasLogins bool
		spec.Logs, hasLogins = home.FindLogs()
		made.logs, made.lacksLogins = spec.Logs, !hasLogins
	}
	if err := cmp.Or(c.addSecrets(&spec), c.addPorts(&spec, made.isNew), c.addMasters(&spec, made.isNew)); err != nil {
		return nil, err
	}
	if made.Report, err = home.Init(dir, spec, force); errors.Is(err, home.ErrSpec) {
		return nil, command.UsageError{Text: err.Error()}
	} else if err != nil {
		return nil, err
	}
	if c.Password && slices.Contains(made.Created, layout.EnrolPassword) {
		made.password = spec.EnrolPassword
	}
	made.cfg, _ = config.Load(config.LoadOptions{Home: dir}) // ignore problems here: "testudo node -t" reports them
	return made, nil
}

// newHomeFlag returns the name of a given flag that is valid only when ossec.conf is newly
// created, or "" if there is none.
func (c *Init) newHomeFlag() string {
	switch {
	case c.Listen != "":
		return "--listen"
	case len(c.SyslogFrom) > 0:
		return "--syslog-from"
	case c.Password:
		return "--enrol-password"
	case c.PasswordFile != "":
		return "--enrol-password-file"
	}
	return ""
}

// identify fills in a new node's default role and name. It requires --role in the cases
// where defaulting to master could create a second cluster.
func (c *Init) identify(spec *home.Spec, dir string) (err error) {
	switch {
	case spec.Role != "":
	case c.Master != "":
		return command.UsageError{Text: "--master needs --role"}
	case len(c.Masters) > 0 && !c.Unattended:
		return command.UsageError{Text: "--masters needs --role: master on the node that founds the cluster, worker on the others"}
	case c.Force && home.CheckUnused(dir) != nil:
		return command.UsageError{Text: fmt.Sprintf("%s has files but no %s; give the node's --role", dir, config.ConfPath)}
	default:
		spec.Role = string(config.Master)
	}
	spec.Name, err = c.nodeName(config.Role(spec.Role))
	return err
}
