package setupcmd

import (
	"cmp"
	"fmt"
	"net"
	"os"
	"reflect"
	"strconv"

	"testudo/internal/cli/command"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/identity"
	"testudo/internal/ops/localnode"
)

func (c *Join) planWitness(dir string, token identity.Token) (plan joinPlan, err error) {
	bind, old := cmp.Or(c.Bind, c.Listen, "0.0.0.0"), localnode.Witness{Dir: dir}
	_ = old.UseIdentity() // --again replaces a damaged identity
	if !reflect.DeepEqual(c.initPortFlags, initPortFlags{Listen: c.Listen, Bind: c.Bind, Port: c.Port, Metrics: c.Metrics, Enrol: defaultEnrolPort}) {
		return plan, command.UsageError{Text: "the token is for a witness, which has no ports for agents, syslog or the API"}
	}
	if err := home.CheckUnused(dir); err != nil && !c.Again {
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
	host, _, _ := net.SplitHostPort(old.Listen)
	if c.Bind+c.Listen == "" {
		bind = cmp.Or(host, bind)
	}
	listen, metrics := net.JoinHostPort(bind, strconv.Itoa(port)), cmp.Or(c.Metrics, old.Metrics)
	if metrics == "off" {
		metrics = ""
	}
	check := localnode.Witness{Dir: dir, Name: plan.name, Address: token.Addresses[0], Join: token.Addresses, Listen: listen, Metrics: metrics, ElectionTimeout: localnode.DefaultElectionTimeout}
	if _, err := check.Settings(); err != nil {
		return plan, command.UsageError{Text: err.Error()}
	}
	plan.release, plan.save = func() {}, func(j identity.Joined) error {
		// A witness has no session, from which the master could take its address.
		j.Identity.Address = cmp.Or(c.ownAddress(bind, port), net.JoinHostPort(sourceAddress(j.Via), strconv.Itoa(port)))
		j.Identity.Listen, j.Identity.Metrics = listen, metrics
		if err := setAsideElection(dir); err != nil {
			return err
		}
		return home.WriteIdentity(dir, j.Identity.Text())
	}
	if c.Again {
		plan.release, err = localnode.Reserve(dir)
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
