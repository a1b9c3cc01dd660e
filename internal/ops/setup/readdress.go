package setup

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"net/netip"

	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/layout"
	"testudo/internal/node/failover"
	"testudo/internal/ops/ctl"
	"testudo/internal/ops/localnode"
)

// Readdress holds the new addresses of a node or a joined witness. An empty one stays as it is, and
// one without a port keeps its port. Errors name them by their flags.
type Readdress struct {
	Address string // at which the others reach it
	Bind    string // the IP address of its cluster port
	Master  string // address of the master, or of any member of the election
}

// Save writes the addresses to the home in dir. They apply from the node's next start.
func (o Readdress) Save(dir string) error {
	if _, err := netip.ParseAddr(o.Bind); err != nil && o.Bind != "" {
		return OptionError("--bind must be an IP address")
	}
	holder, err := identity.Open(dir)
	if err != nil {
		return err
	}
	own, _ := holder.Identity()
	if localnode.IsWitness(dir) {
		return o.saveWitness(dir, own)
	}
	return o.saveNode(dir, own)
}

// addPorts validates the addresses, and gives them these ports unless they have their own.
func (o *Readdress) addPorts(ownPort, masterPort int) (err error) {
	if o.Address != "" {
		if o.Address, err = config.MasterAddress(o.Address, ownPort); err != nil {
			return OptionError("--address: " + err.Error())
		}
	}
	if o.Master != "" {
		if o.Master, err = config.MasterAddress(o.Master, masterPort); err != nil {
			return OptionError("--master: " + err.Error())
		}
	}
	return nil
}

// followBind makes the new bind address the node's address too, if the old ones were equal.
func (o *Readdress) followBind(oldAddress, oldBind string) {
	host, _, _ := net.SplitHostPort(oldAddress)
	if o.Address == "" && cmp.Or(host, oldAddress) == oldBind && !net.ParseIP(o.Bind).IsUnspecified() {
		o.Address = o.Bind
	}
}

func (o Readdress) saveWitness(dir string, own identity.Identity) error {
	const usual = localnode.DefaultClusterPort
	old, port, _ := net.SplitHostPort(own.Listen) // join has written it
	o.followBind(own.Address, old)
	ownPort := cmp.Or(portOf(own.Address), usual)
	firstMaster := cmp.Or(own.Masters...)
	masterPort := cmp.Or(portOf(firstMaster), usual)
	if err := o.addPorts(ownPort, masterPort); err != nil {
		return err
	}
	if own.Address == "" {
		return OptionError("this witness takes its addresses from the flags of the command witness; change them there")
	}
	own.Address = cmp.Or(o.Address, own.Address)
	if o.Master != "" {
		own.Masters = []string{o.Master}
	}
	if o.Bind != "" {
		own.Listen = net.JoinHostPort(o.Bind, port)
		if host, metricsPort, _ := net.SplitHostPort(own.Metrics); host == old && net.ParseIP(old).IsGlobalUnicast() {
			own.Metrics = net.JoinHostPort(o.Bind, metricsPort)
		}
	}
	return home.WriteIdentity(dir, own.Text())
}

func (o Readdress) saveNode(dir string, own identity.Identity) error {
	cfg, problems := home.ReadConfig(dir, home.StartedAs(dir))
	if err := config.Error(problems); err != nil {
		return err
	}
	cluster := &cfg.Cluster
	if _, listed := cfg.OwnMasterEntry(); listed {
		return fmt.Errorf("this node takes its addresses from the list %q in %s; correct that list, and restart the node",
			config.MastersSetting, layout.Settings)
	}

	current := cmp.Or(failover.JoinedAddress(cfg), own.Address)
	isFixedMaster := cluster.Role == config.Master && !ctl.IsEligible(cfg)
	if isFixedMaster { // <node> is its own address
		current = cluster.MasterAddress()
	}
	o.followBind(current, cluster.BindAddr)
	ownPort := cmp.Or(portOf(current), cluster.Port)
	masterPort := cmp.Or(portOf(cluster.MasterAddress()), cluster.Port)
	if err := o.addPorts(ownPort, masterPort); err != nil {
		return err
	}
	if isFixedMaster {
		o.Master = cmp.Or(o.Address, o.Master)
	}
	master := nodeAddress(o.Master)
	if portOf(master) == cluster.Port {
		master, _, _ = net.SplitHostPort(master) // Wazuh's daemons expect no port
	}

	root, err := home.Open(dir)
	if err != nil {
		return err
	}
	defer root.Close()
	if err := home.SetClusterAddresses(root, o.Bind, master); err != nil || o.Address == "" {
		return err
	}
	if identity.Exists(dir) {
		own.Address = o.Address
		if err := home.WriteIdentity(dir, own.Text()); err != nil {
			return err
		}
	}
	if _, err := root.Lstat(failover.AddressPath); errors.Is(err, fs.ErrNotExist) && !ctl.IsEligible(cfg) {
		return nil
	}
	return failover.WriteAddress(home.ForNode(root), o.Address)
}
