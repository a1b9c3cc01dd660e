package setup

import (
	"cmp"
	"fmt"
	"net"
	"os"
	"reflect"
	"strconv"

	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/identity"
	"testudo/internal/ops/localnode"
)

func (o *Join) planWitness(dir string, token identity.Token) (plan joinPlan, err error) {
	old := localnode.Witness{Dir: dir}
	_ = old.UseIdentity() // --again replaces a damaged identity
	allowed := Ports{Listen: o.Listen, Bind: o.Bind, Port: o.Port, Metrics: o.Metrics, Enrol: defaultEnrolPort}
	if !reflect.DeepEqual(o.Ports, allowed) {
		return plan, OptionError("the token is for a witness, which has no ports for agents, syslog or the API")
	}
	if err := home.CheckUnused(dir); err != nil && !o.Again {
		return plan, fmt.Errorf("can't keep a witness in %s: the %w; give another --home, or --again if that is a witness's directory",
			dir, err)
	}

	o.Name = cmp.Or(o.Name, old.Name)
	o.Address = cmp.Or(o.Address, old.Address)
	o.Port = cmp.Or(o.Port, portOf(old.Listen))
	if plan.name, err = nodeName(o.Name, config.Worker); err != nil {
		return plan, err
	}
	port, err := o.clusterPort(token)
	if err != nil {
		return plan, err
	}
	host, _, _ := net.SplitHostPort(old.Listen)
	bind := cmp.Or(o.Bind, o.Listen, host, "0.0.0.0")
	listen := net.JoinHostPort(bind, strconv.Itoa(port))
	metrics := cmp.Or(o.Metrics, old.Metrics)
	if metrics == "off" {
		metrics = ""
	}
	check := localnode.Witness{
		Dir:             dir,
		Name:            plan.name,
		Address:         token.Addresses[0],
		Join:            token.Addresses,
		Listen:          listen,
		Metrics:         metrics,
		ElectionTimeout: localnode.DefaultElectionTimeout,
	}
	if _, err := check.Settings(); err != nil {
		return plan, OptionError(err.Error())
	}

	plan.release = func() {}
	plan.save = func(j identity.Joined) error {
		// A witness has no session, from which the master could take its address.
		source := net.JoinHostPort(sourceAddress(j.Via), strconv.Itoa(port))
		j.Identity.Address = cmp.Or(o.ownAddress(bind, port), source)
		j.Identity.Listen = listen
		j.Identity.Metrics = metrics
		if err := setAsideElection(dir); err != nil {
			return err
		}
		return home.WriteIdentity(dir, j.Identity.Text())
	}
	if o.Again {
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
