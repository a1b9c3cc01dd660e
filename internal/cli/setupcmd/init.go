// Package setupcmd has the commands that create a node's home: init and join.
package setupcmd

import (
	"cmp"
	"errors"
	"fmt"

	"testudo/internal/api/access/userdb"
	"testudo/internal/cli/command"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/ops/setup"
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

	Retention []string `placeholder:"LIMIT" help:"Delete the oldest alerts and archives beyond this limit: days (90d), a size (50GiB) or a share of the disk (70%). Default: nothing is deleted."`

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
	r, err := wazuhversion.Parse(c.Version)
	isSupported := err == nil && r.IsSupported()
	if c.Version != wazuhversion.Auto && !isSupported {
		return fmt.Errorf("--version: give auto or a version such as %s; Testudo supports %s",
			wazuhversion.Newest, wazuhversion.SupportedRange)
	}
	_, err = c.list()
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
	masters, err := c.list()
	if err != nil {
		return err
	}
	retention, err := config.ParseRetention(c.Retention)
	if err != nil {
		return command.UsageError{Text: "--retention: " + err.Error()}
	}
	o := setup.Init{
		Role:           c.Role,
		Name:           c.Name,
		Cluster:        c.Cluster,
		Master:         c.Master,
		Version:        c.Version,
		Logs:           c.Logs,
		Force:          c.Force,
		Retention:      retention,
		Masters:        masters,
		MastersKeyFile: c.MastersKeyFile,
		Ports:          setup.Ports(c.initPortFlags),
		Secrets:        setup.Secrets(c.initSecretFlags),
	}

	dir, _ := home.Locate(c.Home)
	if c.Unattended {
		return runUnattended(e, &o, dir)
	}
	if !c.Force {
		dir = home.LocateNew(c.Home)
	}
	made, err := o.Create(e.Ctx, dir)
	if err != nil {
		return asUsage(err)
	}
	if c.JSON {
		return command.WriteJSON(e.Out, initReport{
			Home:          dir,
			Created:       command.OrEmpty(made.Created),
			Kept:          command.OrEmpty(made.Kept),
			Key:           made.Key,
			Fingerprint:   made.Fingerprint,
			API:           apiURL(made.Config),
			Users:         made.Users,
			EnrolPassword: made.EnrolPassword.Reveal(),
			OpenEnrolment: made.Config.IsEnrolmentOpen(),
		})
	}
	e.Hints.SetHome(dir) // check again whether hints need --home: the new home may now be the default
	return e.Print(madeHome{Home: made}.summary(c.Verbose))
}

// runUnattended creates the home if there is none. It prints no secret.
func runUnattended(e *command.Env, o *setup.Init, dir string) error {
	made, err := o.Ensure(e.Ctx, dir)
	if made == nil {
		return asUsage(err)
	}
	return errors.Join(err, e.Print(madeHome{Home: made}.unattendedSummary()))
}

// asUsage turns an error about the options into a usage error, and returns others unchanged.
func asUsage(err error) error {
	if wrong, ok := errors.AsType[setup.OptionError](err); ok {
		return command.UsageError{Text: wrong.Error()}
	}
	return err
}
