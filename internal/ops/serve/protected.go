package serve

import (
	"cmp"
	"context"
	"log/slog"
	"maps"
	"net"
	"net/netip"
	"os"
	"slices"
	"time"

	"testudo/internal/analysis/respond/firewall"
	"testudo/internal/analysis/respond/guard"
	"testudo/internal/analysis/rules/trust"
	"testudo/internal/cluster/exchange/health"
	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/lastgood"
	"testudo/internal/installation/layout"
	"testudo/internal/node/failover"
	"testudo/internal/ops/ctl"
	"testudo/internal/platform/logging"
	"testudo/internal/platform/statefile"
)

const (
	// lookupTimeout limits each of the two slow steps of protected.guard.
	lookupTimeout = 3 * time.Second
	// resolveInterval is the time between two look-ups of a node's name.
	resolveInterval = 10 * time.Second
	// absentInterval is the time between two requests for the absent workers, which are costly for the master.
	absentInterval = time.Minute
	// maxKnownNodes is the number of nodes beyond which the absent ones are forgotten.
	maxKnownNodes = 4096
)

// knownNodes is the content of layout.NodeAddresses. It protects the nodes after a start without a
// master or a name server.
type knownNodes struct {
	Version  int                     `json:"version"`
	Hosts    map[string]string       `json:"hosts"`    // by the node's name
	Resolved map[string][]netip.Addr `json:"resolved"` // by host
}

var knownNodesFile = statefile.File[knownNodes]{Name: layout.NodeAddresses, Mode: 0o640, Version: 1}

// protected finds the addresses that must never be blocked. When a source fails, its last
// answer stays in use.
type protected struct {
	cfg      *config.Config
	files    lastgood.Files // the files from which cfg was read
	log      *slog.Logger
	failures logging.Recurring
	trusted  *trust.File

	own                  []net.Addr // the networks of this machine
	voters               []string   // the hosts of the election's members
	known                knownNodes
	resolvedAt, absentAt time.Time
}

func newProtected(cfg *config.Config, log *slog.Logger) *protected {
	known, _ := statefile.LoadFrom(cfg.Home, knownNodesFile) // the master names the nodes again
	return &protected{cfg: cfg, log: log, known: known, trusted: trust.NewFile(cfg.Home)}
}

// guardWithTrust implements firewall.Config.Guard.
func (p *protected) guardWithTrust(ctx context.Context) firewall.Guard {
	byMachine := p.guard(ctx)
	trusted, _ := p.trusted.List() // the node reports the error
	return func(address netip.Addr) firewall.Protection {
		return guard.ByList(trusted, address).Or(byMachine(address))
	}
}

// guard implements guard.Config.Machine.
func (p *protected) guard(ctx context.Context) firewall.Guard {
	p.readSettings()
	p.findNodes(ctx)
	if own, err := net.InterfaceAddrs(); err == nil {
		p.own = own
	} else if p.own == nil {
		return func(netip.Addr) firewall.Protection {
			return firewall.Protection{Reason: "the addresses of this machine can't be read", IsDoubt: true}
		}
	}

	reasons := map[netip.Addr]string{}
	for _, address := range firewall.NameServers(os.DirFS("/")) {
		reasons[address] = "it is a name server of this machine"
	}
	for _, addresses := range p.known.Resolved {
		for _, address := range addresses {
			reasons[firewall.Plain(address)] = "it is a node of the cluster"
		}
	}
	for _, network := range p.own {
		prefix, _ := netip.ParsePrefix(network.String())
		reasons[prefix.Addr()] = "it is an address of this machine"
	}

	proxies := p.cfg.Testudo.TrustedProxies
	whiteList, _ := guard.NewWhiteList(p.cfg.Analysis.WhiteList) // the node reports invalid entries
	return func(address netip.Addr) firewall.Protection {
		reason := reasons[address]
		switch {
		case slices.ContainsFunc(proxies, func(network netip.Prefix) bool { return network.Contains(address) }):
			reason = "it is in trusted_proxies"
		case whiteList.Contains(address.String()):
			reason = "it is in <white_list>"
		}
		return firewall.Protection{Reason: reason}
	}
}

func (p *protected) readSettings() {
	files := lastgood.Read(p.cfg)
	if files.Equal(p.files) {
		return
	}
	if next, problems := lastgood.Reread(p.cfg); !config.HasErrors(problems) { // the node reports errors
		p.cfg = next
		p.files = files
	}
}

// findNodes renews p.known, and saves it if it has changed.
func (p *protected) findNodes(ctx context.Context) {
	next := knownNodes{Version: knownNodesFile.Version}
	var hosts []string
	if !p.cfg.Cluster.Disabled {
		asking, cancel := context.WithTimeout(ctx, lookupTimeout)
		defer cancel()
		p.askForVoters(asking)
		next.Hosts = p.askForHosts(asking)
		hosts = slices.Concat(slices.Collect(maps.Values(next.Hosts)), p.voters, p.cfg.Cluster.Nodes)
	}
	for _, m := range p.cfg.Testudo.Masters {
		hosts = append(hosts, m.Address)
	}
	for _, m := range ctl.SavedMasters(p.cfg.Home) {
		hosts = append(hosts, m.Address)
	}
	next.Resolved = p.resolve(ctx, hosts)
	if maps.Equal(next.Hosts, p.known.Hosts) && maps.EqualFunc(next.Resolved, p.known.Resolved, slices.Equal) {
		return
	}
	p.known = next
	if err := p.save(); err != nil {
		p.failures.Fail(p.log, slog.LevelWarn, "Can't save the nodes' addresses; "+
			"after a restart, they aren't protected until the master answers.", slog.Any("err", err))
	}
}

func (p *protected) save() error {
	root, err := home.Open(p.cfg.Home)
	if err != nil {
		return err
	}
	defer root.Close()
	return statefile.Save(root, knownNodesFile, p.known)
}

// resolve returns the sorted addresses of each host, which may have a port.
func (p *protected) resolve(ctx context.Context, hosts []string) map[string][]netip.Addr {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	isDue := time.Since(p.resolvedAt) >= resolveInterval
	if isDue {
		p.resolvedAt = time.Now()
	}
	resolved := map[string][]netip.Addr{}
	for _, host := range hosts {
		if name, _, err := net.SplitHostPort(host); err == nil {
			host = name
		}
		if _, isDone := resolved[host]; isDone || host == "" {
			continue
		}
		earlier, isKnown := p.known.Resolved[host]
		resolved[host] = earlier
		if isKnown && !isDue {
			continue
		}
		addresses, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
		if err != nil {
			p.failures.Fail(p.log, slog.LevelWarn, "Can't resolve the name of a node; add its address to <white_list>.",
				slog.String("name", host))
			continue
		}
		slices.SortFunc(addresses, netip.Addr.Compare)
		resolved[host] = addresses
	}
	return resolved
}

// askForVoters renews p.voters. That works without a master.
func (p *protected) askForVoters(ctx context.Context) {
	election, err := ctl.New(p.cfg.Home).Masters(ctx, failover.Request{Op: failover.OpStatus})
	if err != nil {
		return
	}
	p.voters = nil
	for _, m := range election.Masters {
		p.voters = append(p.voters, m.Address)
	}
	if election.Replica == nil {
		return
	}
	for _, m := range election.Replica.Members {
		p.voters = append(p.voters, m.Address)
	}
}

// askForHosts returns the hosts of the connected nodes and of the absent workers, by their names.
func (p *protected) askForHosts(ctx context.Context) map[string]string {
	client := ctl.New(p.cfg.Home)
	nodes, err := client.Nodes(ctx, nil)
	if err != nil {
		p.log.Debug("Can't list the cluster's nodes; the known ones stay protected", slog.Any("err", err))
		return p.known.Hosts
	}
	hosts := map[string]string{}
	if len(p.known.Hosts) <= maxKnownNodes {
		maps.Copy(hosts, p.known.Hosts)
	}
	for _, n := range nodes {
		if n.Type != string(config.Master) || time.Since(p.absentAt) < absentInterval {
			continue
		}
		if reports, err := client.Why(ctx, n.Name); err == nil {
			hosts = absentHosts(reports, hosts)
			p.absentAt = time.Now()
		}
	}
	for _, n := range nodes {
		hosts[n.Name] = n.Address
	}
	return hosts
}

// absentHosts returns the hosts of the workers that a master's report misses. It keeps all known
// hosts unless the report names every absent worker, which a Wazuh master's doesn't.
func absentHosts(reports []health.Report, known map[string]string) map[string]string {
	isComplete := slices.ContainsFunc(reports, func(r health.Report) bool { return r.Checked && !r.Abridged })
	absent := map[string]string{}
	for _, lost := range health.Lost(reports) {
		switch {
		case lost.Kind != health.AbsentWorker:
		case lost.Node == "": // it counts the workers that the report leaves out
			isComplete = false
		default:
			absent[lost.Node] = cmp.Or(lost.Address, known[lost.Node])
		}
	}
	if !isComplete {
		for name, host := range known {
			absent[name] = cmp.Or(absent[name], host)
		}
	}
	return absent
}
