package setup

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"testudo/internal/api/access/userdb"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/ops/localnode"
)

// Init holds the options for the home of a first node, or of one with the shared key.
type Init struct {
	Role    string // the default is master
	Name    string // the default is the machine's name
	Cluster string
	Master  string // its address, for a worker
	Version string // the Wazuh release to present
	Logs    bool   // read this machine's logs
	Force   bool   // add missing files to a directory that isn't empty

	Retention config.RetentionSettings

	Masters        []config.MasterEntry // the members of the election, if there is one
	MastersKeyFile string

	Ports
	Secrets

	unattended bool
}

// Home describes a home that has been created or completed.
type Home struct {
	home.Report
	IsNew         bool // the directory had no ossec.conf
	Config        *config.Config
	Users         []userdb.Credential // the API's users, only if they are new
	PasswordsFile string              // where their passwords are instead, after [Init.Ensure]
	EnrolPassword config.Secret       // only if it is new

	Logs        []home.LocalLog
	LacksLogins bool // this machine has no system log that records logins
}

// Create creates the home in dir, with the API's users.
func (o *Init) Create(ctx context.Context, dir string) (*Home, error) {
	if home.IsAgent(dir) {
		return nil, agentHomeError(dir)
	}
	made, err := o.create(dir, o.Force)
	switch {
	case errors.Is(err, home.ErrNotEmpty):
		return nil, fmt.Errorf("%w; nothing was changed; --force adds missing files and keeps existing ones", err)
	case err != nil:
		return nil, err
	}
	if made.Users, err = createUsers(ctx, made.Config, &made.Report); err != nil {
		return nil, err
	}
	return made, nil
}

// create creates the home directory as the options specify.
func (o *Init) create(dir string, force bool) (made *Home, err error) {
	made = &Home{IsNew: !localnode.HasConf(dir)}
	spec := home.Spec{Role: o.Role, Cluster: o.Cluster, Master: o.Master, Version: o.Version, Retention: o.Retention}
	spec.NoKey = len(o.Masters) == 0 // the members of --masters have no identities
	switch flag := o.newHomeFlag(); {
	case made.IsNew:
		err = o.identify(&spec, dir)
	case force && o.Retention.Limits() != nil:
		err = fmt.Errorf("--retention is only for a new home; edit %s instead", filepath.Join(dir, layout.Settings))
	case force && o.Open:
		err = errors.New("--open-enrolment is only for a new home; run 'testudo config set enrolment.open true' instead")
	case force && flag != "":
		err = fmt.Errorf("%s is only for a new home; edit %s instead", flag, filepath.Join(dir, config.ConfPath))
	}
	if err != nil {
		return nil, err
	}
	if made.IsNew && o.Logs {
		var hasLogins bool
		spec.Logs, hasLogins = home.FindLogs()
		made.Logs = spec.Logs
		made.LacksLogins = !hasLogins
	}
	if err := o.Secrets.addTo(&spec); err != nil {
		return nil, err
	}
	if err := o.Ports.addTo(&spec, made.IsNew); err != nil {
		return nil, err
	}
	if err := o.addMasters(&spec, made.IsNew); err != nil {
		return nil, err
	}
	if made.Report, err = home.Init(dir, spec, force); errors.Is(err, home.ErrSpec) {
		return nil, OptionError(err.Error())
	}
	if err != nil {
		return nil, err
	}
	if o.PasswordFile == "" && slices.Contains(made.Created, layout.EnrolPassword) {
		made.EnrolPassword = spec.EnrolPassword
	}
	made.Config, _ = config.Load(config.LoadOptions{Home: dir}) // ignore problems here: "testudo node -t" reports them
	return made, nil
}

// newHomeFlag returns the name of a given flag that is valid only when ossec.conf is newly
// created, or "" if there is none.
func (o *Init) newHomeFlag() string {
	switch {
	case o.Listen != "":
		return "--listen"
	case len(o.SyslogFrom) > 0:
		return "--syslog-from"
	case o.Password:
		return "--enrol-password"
	case o.PasswordFile != "":
		return "--enrol-password-file"
	}
	return ""
}

// identify fills in a new node's default role and name. It requires --role in the cases
// where defaulting to master could create a second cluster.
func (o *Init) identify(spec *home.Spec, dir string) (err error) {
	switch {
	case spec.Role != "":
	case o.Master != "":
		return OptionError("--master needs --role")
	case len(o.Masters) > 0 && !o.unattended:
		return OptionError("--masters needs --role: master on the node that founds the cluster, worker on the others")
	case o.Force && home.CheckUnused(dir) != nil:
		return OptionError(fmt.Sprintf("%s has files but no %s; give the node's --role", dir, config.ConfPath))
	default:
		spec.Role = string(config.Master)
	}
	spec.Name, err = nodeName(o.Name, config.Role(spec.Role))
	return err
}
