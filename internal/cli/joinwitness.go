package cli

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"reflect"
	"strconv"

	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/identity"
)

// witnessPath is the file in a witness's directory with the ports that "testudo join" was given.
const witnessPath = "etc/witness.json"

// witnessPorts is the content of the file at witnessPath.
type witnessPorts struct {
	Version int    `json:"version"`
	Listen  string `json:"listen"`
	Metrics string `json:"metrics"`
}

// isWitness reports whether dir holds a witness that has an identity.
func isWitness(dir string) bool {
	if hasConf(dir) || !identity.Exists(dir) {
		return false
	}
	holder, err := identity.Open(dir)
	if err != nil { // the witness reports the damage when it starts
		_, err = os.Lstat(filepath.Join(dir, witnessPath))
		return err == nil
	}
	self, _ := holder.Self()
	return self.Role == identity.Witness
}

// useIdentity fills in the flags that weren't given from the directory of a witness that has joined.
func (c *witnessCmd) useIdentity() error {
	holder, err := identity.Open(c.Dir)
	if err != nil || !holder.Has() {
		return err
	}
	own, _ := holder.Identity()
	self, _ := holder.Self()
	if self.Role != identity.Witness {
		return fmt.Errorf("%s is the home of node %s, not a witness's directory; start it with 'testudo node'", c.Dir, self.Name)
	}
	c.Name, c.Cluster, c.Address = cmp.Or(c.Name, self.Name), cmp.Or(c.Cluster, own.Cluster), cmp.Or(c.Address, own.Address)
	if len(c.Join) == 0 {
		c.Join = own.Masters
	}
	path := filepath.Join(c.Dir, witnessPath)
	text, err := os.ReadFile(filepath.Clean(path))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	var ports witnessPorts
	if err = cmp.Or(err, json.Unmarshal(text, &ports)); err != nil {
		return fmt.Errorf("read %s: %w", path, err)
	} else if ports.Version != 1 {
		return fmt.Errorf("%s has the unknown version %d", path, ports.Version)
	}
	c.Listen, c.Metrics = cmp.Or(c.Listen, ports.Listen), cmp.Or(c.Metrics, ports.Metrics)
	return nil
}

func (c *joinCmd) planWitness(dir string, token identity.Token) (plan joinPlan, err error) {
	bind, old := cmp.Or(c.Bind, c.Listen, "0.0.0.0"), witnessCmd{Dir: dir}
	_ = old.useIdentity() // --again replaces a damaged identity
	if !reflect.DeepEqual(c.initPortFlags, initPortFlags{Listen: c.Listen, Bind: c.Bind, Port: c.Port, Metrics: c.Metrics, Enrol: defaultEnrolPort}) {
		return plan, usageError{text: "the token is for a witness, which has no ports for agents, syslog or the API"}
	}
	if err := home.CheckUnused(dir, witnessPath); err != nil && !c.Again {
		return plan, fmt.Errorf("can't keep a witness in %s: the %w; give another --home, or --again if that is a witness's directory", dir, err)
	}
	c.Name, c.Address, c.Port = cmp.Or(c.Name, old.Name), cmp.Or(c.Address, old.Address), cmp.Or(c.Port, portOf(old.Listen))
	if plan.name, err = c.nodeName(config.Worker); err != nil {
		return plan, err
	}
	port, err := c.clusterPort(token)
	if err != nil {
		return plan, err
	}
	if host, _, _ := net.SplitHostPort(old.Listen); c.Bind+c.Listen == "" {
		bind = cmp.Or(host, bind)
	}
	ports := witnessPorts{1, net.JoinHostPort(bind, strconv.Itoa(port)), cmp.Or(c.Metrics, old.Metrics)}
	if ports.Metrics == "off" {
		ports.Metrics = ""
	}
	check := witnessCmd{Dir: dir, Name: plan.name, Address: token.Addresses[0], Join: token.Addresses, Listen: ports.Listen, Metrics: ports.Metrics, ElectionTimeout: defaultElectionTimeout}
	if _, err := check.settings(); err != nil {
		return plan, usageError{text: err.Error()}
	}
	plan.release, plan.save = func() {}, func(j identity.Joined) error {
		// A witness has no session, from which the master could take its address.
		j.Identity.Address = cmp.Or(c.ownAddress(bind, port), net.JoinHostPort(sourceAddress(j.Via), strconv.Itoa(port)))
		text, _ := json.MarshalIndent(ports, "", "  ") // can't fail for this type
		if err := home.WriteOwn(dir, witnessPath, append(text, '\n')); err != nil {
			return err
		}
		if err := setAsideElection(dir); err != nil {
			return err
		}
		return home.WriteOwn(dir, identity.Path, j.Identity.Text())
	}
	if c.Again {
		plan.release, err = reserve(dir)
	}
	return plan, err
}

// sourceAddress returns this machine's IP address on the route to another address. It sends nothing.
func sourceAddress(to string) string {
	conn, err := net.Dial("udp", to) //nolint:noctx // the name has just been resolved
	if err != nil {
		host, _ := os.Hostname()
		return host
	}
	defer conn.Close()
	host, _, _ := net.SplitHostPort(conn.LocalAddr().String())
	return host
}
