package setup

import (
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"time"

	"testudo/internal/api/access/userdb"
	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/exchange/authority"
	"testudo/internal/cluster/exchange/settings"
	"testudo/internal/cluster/exchange/sharedkey"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/layout"
	"testudo/internal/ops/localnode"
	"testudo/internal/platform/fileowner"
)

// joinPlan holds the steps of "testudo join" for one directory. Making the plan runs all checks
// that don't need the master, so that a mistake doesn't use up the token.
type joinPlan struct {
	name    string
	save    func(identity.Joined) error // writes the identity last, so a home with an identity is complete
	release func()                      // unlocks the directory; may be called twice
}

func (o *Join) plan(dir string, token identity.Token) (joinPlan, error) {
	cfg, _ := config.Load(config.LoadOptions{Home: dir}) // the checks below cover the problems that matter
	forWitness := token.Role == identity.Witness
	interrupted := localnode.HasConf(dir) && !cfg.HasIdentity && isKeylessWorker(cfg)
	switch {
	case home.IsAgent(dir):
		return joinPlan{}, agentHomeError(dir)
	case localnode.IsHome(dir) && !o.Again && !interrupted:
		return joinPlan{}, fmt.Errorf("%s is already a home; give another --home, or --again to give its node a new identity", dir)
	case !home.CanCreate(dir):
		return joinPlan{}, fmt.Errorf("can't write to %s; run this as root or as its owner, or give another --home", dir)
	case forWitness && localnode.HasConf(dir):
		return joinPlan{}, fmt.Errorf("the token is for a witness, but %s is a node's home; give another --home", dir)
	case !forWitness && localnode.IsWitness(dir):
		return joinPlan{}, fmt.Errorf("%s holds a witness; "+
			"give another --home, or a token of 'testudo ctl invite --witness' on the master", dir)
	case forWitness:
		return o.planWitness(dir, token)
	case localnode.HasConf(dir):
		return o.planAgain(cfg, token)
	case o.Again:
		return joinPlan{}, fmt.Errorf("%s has no %s; for a new node, leave out --again", dir, config.ConfPath)
	}
	return o.planNew(dir, token)
}

// isKeylessWorker reports whether a node can reach its master only with an identity.
func isKeylessWorker(cfg *config.Config) bool {
	return cfg.Cluster.Role == config.Worker && cfg.Cluster.Key == ""
}

func (o *Join) planNew(dir string, token identity.Token) (plan joinPlan, err error) {
	if err := home.CheckUnused(dir); err != nil {
		return plan, fmt.Errorf("can't make a home in %s: the %w", dir, err)
	}
	spec := home.Spec{Joins: true, Role: string(config.Worker), Cluster: token.Cluster, NoLogs: !o.Logs}
	spec.Master, _, _ = net.SplitHostPort(token.Addresses[0]) // addTo needs only the host
	if spec.Name, err = nodeName(o.Name, config.Worker); err != nil {
		return plan, err
	}
	if err := o.addTo(&spec, true); err != nil {
		return plan, err
	}
	if spec.Port, err = o.clusterPort(token); err != nil {
		return plan, err
	}
	spec.Master = nodeAddress(token.Addresses[0])
	if err := spec.Check(dir); err != nil {
		return plan, OptionError(err.Error())
	}

	save := func(j identity.Joined) error {
		spec.Master = nodeAddress(j.Via)
		made, err := home.Init(dir, spec, true)
		if err == nil {
			err = o.finish(dir, j)
		}
		if err != nil {
			return errors.Join(err, made.Undo(dir))
		}
		return nil
	}
	return joinPlan{name: spec.Name, save: save, release: func() {}}, nil
}

// nodeAddress returns a master's address for <node>, which refuses "localhost".
func nodeAddress(address string) string {
	if host, port, _ := net.SplitHostPort(address); host == "localhost" || host == "127.0.1.1" {
		return net.JoinHostPort("127.0.0.1", port)
	}
	return address
}

// planAgain plans for an existing home, or the remains of an interrupted join.
func (o *Join) planAgain(cfg *config.Config, token identity.Token) (plan joinPlan, err error) {
	dir := cfg.Home
	name := cfg.Cluster.NodeName
	path := filepath.Join(cfg.Home, config.ConfPath)
	_, listed := cfg.OwnMasterEntry()
	hasLogsFlag := !o.Logs && os.Getenv("TESTUDO_LOCAL_LOGS") == ""
	hasPortFlags := !reflect.DeepEqual(o.Ports, Ports{Enrol: defaultEnrolPort})
	switch {
	case o.Again && (hasLogsFlag || hasPortFlags):
		return plan, OptionError("the flags for ports and logs are only for a new home; edit " + path + " instead")
	case o.Name != "" && o.Name != name:
		return plan, fmt.Errorf("the node in %s is named %s; leave out --name, or change <node_name> in %s", dir, name, path)
	case cfg.Cluster.Name != token.Cluster:
		return plan, fmt.Errorf("the token is for cluster %s, but %s belongs to %s; give another --home",
			token.Cluster, dir, cfg.Cluster.Name)
	case listed && !token.Role.Votes():
		return plan, fmt.Errorf("%s is among the masters in its testudo.yaml; "+
			"delete that list, or use a token of 'testudo ctl invite --master-eligible' on the master", name)
	case token.Role.Votes():
		err = cfg.CheckEligible()
	default:
		err = config.CheckWorkerName(name)
	}
	if err != nil {
		return plan, err
	}
	if _, err := home.JoinedConf(dir, nodeAddress(token.Addresses[0])); err != nil {
		return plan, err
	}

	plan.name = name
	plan.save = func(j identity.Joined) error {
		return home.Rejoin(dir, nodeAddress(j.Via), func() error {
			if err := setAsideElection(filepath.Join(dir, layout.MastersDir)); err != nil {
				return err
			}
			if !j.Self.Role.Votes() {
				o.result.Secrets = mastersSecrets(dir, cfg.Cluster.Role != config.Worker)
			}
			return o.finish(dir, j)
		})
	}
	plan.release, err = localnode.Reserve(dir)
	return plan, err
}

// mastersSecrets returns the paths in a home that hold secrets from its time as a master or a
// standby. The join doesn't delete them, because they may be the last copy of a cluster's data.
func mastersSecrets(dir string, wasMaster bool) (paths []string) {
	add := func(names ...string) {
		for _, name := range names {
			if _, err := os.Lstat(filepath.Join(dir, name)); err == nil {
				paths = append(paths, filepath.Join(dir, name))
			}
		}
	}
	add(filepath.Join(layout.MastersDir, beforeJoin), layout.MastersKey)
	add(authority.Table.Path(), sharedkey.Table.Path())
	if wasMaster || len(paths) > 0 {
		add(userdb.PrivateKeyFile, userdb.File, userdb.PasswordsFile)
	}
	return paths
}

// beforeJoin is the subdirectory that setAsideElection fills.
const beforeJoin = "before-join"

// setAsideElection moves the state that a voter had under its old identity into a subdirectory.
// The voter then starts without state.
func setAsideElection(dir string) error {
	if !replica.HasState(dir) {
		return nil
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	aside := filepath.Join(dir, beforeJoin, time.Now().Format("20060102-150405"))
	if err := fileowner.MkdirAll(aside, 0o750); err != nil {
		return err
	}
	for _, entry := range entries {
		name := entry.Name()
		if slices.Contains([]string{beforeJoin, "etc", "logs", "var", "lost+found"}, name) {
			continue
		}
		if err := os.Rename(filepath.Join(dir, name), filepath.Join(aside, name)); err != nil {
			return err
		}
	}
	return nil
}

// finish writes the cluster's settings and then the identity into a node's home.
func (o *Join) finish(dir string, j identity.Joined) (err error) {
	cfg, _ := config.Load(config.LoadOptions{Home: dir, Joining: true}) // settings.Join checks the result
	j.Identity.Address = o.ownAddress("", cfg.Cluster.Port)             // the node falls back to <bind_addr>, which may change
	if cfg.Follows() && len(j.Settings) > 0 {
		if o.result.SavedIn, err = settings.Join(dir, j.Settings, o.Again); err != nil {
			return err
		}
	}
	return home.WriteIdentity(dir, j.Identity.Text())
}
