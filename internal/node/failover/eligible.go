package failover

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sort"
	"strings"

	"testudo/internal/cluster/election/findmaster"
	"testudo/internal/cluster/election/replica"
	"testudo/internal/cluster/exchange/authority"
	"testudo/internal/feature/statetables"
	"testudo/internal/installation/config"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/atomicfile"
	"testudo/internal/platform/confine"
)

// AddressPath is the file with the address at which the others reach this node. It is
// needed because a node that was added while running has no entry in testudo.yaml.
const AddressPath = layout.MastersDir + "/address"

func (c *Controller) path(name string) string { return filepath.Join(c.cfg.Node.Home, name) }

// listed returns the list of masters in testudo.yaml.
func listed(cfg *config.Config) (list []findmaster.Master) {
	for _, e := range cfg.Testudo.Masters {
		list = append(list, findmaster.Master{Name: e.Name, Address: e.Address, Witness: e.Witness})
	}
	return list
}

// joinSeeds returns the addresses of the node's token, until a master has sent its list. It
// returns none if the cluster had no second voter, because they then all lead to one node.
func (c *Controller) joinSeeds() (seeds []findmaster.Master) {
	own, _ := c.cfg.Identity.Identity()
	self, _ := c.cfg.Identity.Self()
	others := slices.DeleteFunc(slices.Clone(own.Trust.Voters), func(key identity.Fingerprint) bool { return key == self.Key })
	if _, err := os.Lstat(c.path(layout.KnownMasters)); err == nil || len(others) < 2 || len(own.Masters) < 2 {
		return nil
	}
	for _, address := range own.Masters {
		seeds = append(seeds, findmaster.Master{Name: address, Address: address})
	}
	return seeds
}

// electionAddress returns the node's address in the election, or "" if it takes no part.
func (c *Controller) electionAddress() (string, error) {
	cfg := c.cfg.Node
	self, hasIdentity := c.cfg.Identity.Self()
	if cfg.Cluster.Disabled || hasIdentity && !self.Role.Votes() { // a joined worker may still be listed from before its migration
		return "", nil
	}
	if own, ok := cfg.OwnMasterEntry(); ok {
		return own.Address, nil
	}
	if replica.HasState(c.path(layout.MastersDir)) {
		address, err := savedAddress(cfg)
		if err != nil {
			return "", fmt.Errorf("%w; add this node to the list \"masters\" in %s", err, layout.Settings)
		}
		return address, nil
	}
	// A member that has lost its state mustn't become a second master just because its
	// ossec.conf still says "master". A sole member may, because no other node can be the
	// master.
	saved := c.follower.Masters()
	if i := slices.IndexFunc(saved, func(m findmaster.Master) bool { return m.Name == c.name() }); i >= 0 && len(saved) > 1 && (c.fixedMaster.Load() || self.Role.Votes()) {
		address, _ := savedAddress(cfg) // missing, unless the node has started since the loss
		return cmp.Or(address, saved[i].Address), nil
	}
	if own, _ := c.cfg.Identity.Identity(); c.fixedMaster.Load() && self.Role.Votes() && len(own.Trust.Voters) > 1 {
		if _, err := os.Lstat(c.path(authority.Table.Path())); err != nil {
			return "", fmt.Errorf("this node was one of several masters, and has lost its state; set <node_type> to worker and <node> to another master in %s, "+
				"start it, and run 'testudo ctl masters add %s' on the master", config.ConfPath, c.name())
		}
	}
	return "", nil
}

// JoinedAddress returns the address of a node that has state in the election, or else "".
func JoinedAddress(cfg *config.Config) string {
	if !replica.HasState(filepath.Join(cfg.Home, layout.MastersDir)) {
		return ""
	} else if own, ok := cfg.OwnMasterEntry(); ok {
		return own.Address
	}
	address, _ := savedAddress(cfg) // the node reports a missing address when it starts
	return address
}

// savedAddress returns the content of AddressPath.
func savedAddress(cfg *config.Config) (string, error) {
	path := filepath.Join(cfg.Home, AddressPath)
	text, err := os.ReadFile(filepath.Clean(path))
	if err != nil {
		return "", err
	}
	address, err := config.MasterAddress(strings.TrimSpace(string(text)), cfg.Cluster.Port)
	if err != nil {
		return "", fmt.Errorf("%s is damaged: %w", path, err)
	}
	return address, nil
}

// startElection makes the node master-eligible at address. A node without election state
// asks to join; it contacts the nodes in testudo.yaml and in the argument others.
func (c *Controller) startElection(ctx context.Context, address string, others []findmaster.Master) error {
	cfg := c.cfg.Node
	if err := cfg.CheckEligible(); err != nil {
		return err
	}
	bind, err := bindAddress(cfg.Cluster.BindAddr, address)
	if err != nil {
		return err
	}
	_, isListed := cfg.OwnMasterEntry()
	seeds := addresses(slices.Concat(listed(cfg), others))
	if !isListed {
		address, err = followMachine(c.path(layout.MastersDir), cfg.Cluster.BindAddr, address, c.cfg.Log, c.saveMove)
		if err != nil {
			return fmt.Errorf("record this node's address: %w", err)
		}
		if configured, err := config.MasterAddress(cfg.Cluster.MasterAddress(), cfg.Cluster.Port); err == nil {
			seeds = append(seeds, configured) // the only lead if all other members have moved
		}
	}
	mayFound := isListed && c.fixedMaster.Load()
	if mayFound && !replica.HasState(c.path(layout.MastersDir)) {
		if created, err := c.ensureKey(); err != nil {
			return err
		} else if created {
			c.cfg.Log.Warn("Created " + layout.MastersKey + ". Copy it to the other master-eligible nodes, or replace it with theirs.")
		}
	}
	port := portConfig{
		bind:         bind,
		keyPath:      c.path(layout.MastersKey),
		identity:     c.cfg.Identity,
		helloTimeout: cfg.Testudo.Limits.HelloTimeout,
		descriptors:  c.cfg.Descriptors,
	}
	e, err := openElection(ctx, port, replica.Config{
		Dir: c.path(layout.MastersDir), Cluster: cfg.Cluster.Name, Name: c.name(), Address: address,
		Seeds: seeds, MayFound: mayFound, Timeout: cfg.Testudo.Limits.ElectionTimeout, Declared: statetables.All(),
		Log: c.cfg.Log, Metrics: c.cfg.Metrics, Health: c.cfg.Health, Readiness: c.readiness, Feed: &c.feed,
	}, c.announce)
	if err != nil {
		return err
	}
	if err := c.saveAddress(address); err != nil && !isListed { // a node listed in testudo.yaml doesn't need the file, so ignore its error
		return errors.Join(err, e.close())
	}
	e.tasks.Add("leases", func(ctx context.Context) error { return e.passLeases(ctx, c.leases) })
	e.start(c.cfg.Log, c.failed)
	c.election.Store(e)
	return nil
}

func (c *Controller) saveAddress(address string) error {
	if old, _ := savedAddress(c.cfg.Node); old == address {
		return nil // skip the write, which could fail on a full disk
	}
	return WriteAddress(c.cfg.Home, address)
}

func (c *Controller) saveMove(address string) error {
	if err := readdressIdentity(c.cfg.Identity, address); err != nil {
		return err
	}
	return c.saveAddress(address)
}

// WriteAddress replaces AddressPath in a home. The node reads it when it starts.
func WriteAddress(home confine.Dir, address string) error {
	return atomicfile.Write(home, AddressPath, []byte(address+"\n"), atomicfile.Options{Mode: 0o640, Sync: true})
}

// announce passes the list of members to the connected workers, and to this node's own
// worker role.
func (c *Controller) announce(s replica.Status) {
	if len(s.Members) == 0 || s.Removed || s.State == replica.StateJoining {
		return // our list is missing or stale, so keep the one from the master
	}
	c.announcer.Set(membersOf(s))
	c.follower.Set(membersOf(s))
}

// addresses returns the distinct addresses of a list.
func addresses(list []findmaster.Master) []string {
	all := make([]string, len(list))
	for i, m := range list {
		all[i] = m.Address
	}
	sort.Strings(all)
	return slices.Compact(all)
}

// leaveElection deletes the node's state and stops the election. If it returns an error,
// the election goes on.
func (c *Controller) leaveElection(e *election) error {
	if err := e.replica.Disband(); err != nil {
		if replica.HasState(c.path(layout.MastersDir)) {
			return err
		}
		c.cfg.Log.Warn("Can't delete all files of the election; empty "+layout.MastersDir+" by hand.", slog.Any("error", err))
	}
	e.stop()
	c.election.Store(nil)
	return nil
}
