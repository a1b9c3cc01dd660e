package config

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"unicode"

	"testudo/internal/installation/errcode"
	"testudo/internal/platform/sorted"
)

// checker validates an enabled <cluster> section. It runs Wazuh's checks in Wazuh's
// order (docs/reference/settings.md#cluster), then checks for mistakes that Wazuh only notices at
// run time.
type checker struct {
	*report
	config  *Config
	cluster *Cluster
	lines   map[string]int
}

// line returns an option's line, or the section's line if the option is absent.
func (ch *checker) line(option string) int {
	if line, ok := ch.lines[option]; ok {
		return line
	}
	return ch.lines[""]
}

func (ch *checker) refuse(option, format string, args ...any) {
	ch.add(SeverityError, errcode.ClusterConfig, ch.line(option), "cluster."+option, fmt.Sprintf(format, args...))
}

func (ch *checker) warn(option, format string, args ...any) {
	ch.warnf(ch.line(option), "cluster."+option, format, args...)
}

func (ch *checker) deprecatedRole() {
	if ch.cluster.Role == "client" {
		ch.cluster.Role = Worker
		ch.add(SeverityInfo, 0, ch.line("node_type"), "cluster.node_type", "Deprecated node type 'client'. Using 'worker' instead.")
	}
}

func (ch *checker) all() {
	ch.key()
	if role := ch.cluster.Role; role != Master && role != Worker {
		ch.refuse("node_type", "Invalid node type %s. Correct values are master and worker", printable(string(role)))
	}
	if port := ch.cluster.Port; port <= 1024 || port >= 65535 {
		ch.refuse("port", "Port must be higher than 1024 and lower than 65535.")
	}
	ch.nodes()
	ch.names()
	ch.addresses()
	ch.others()
}

func (ch *checker) key() {
	// A fixed master without the element admits only nodes that join. An empty <key> is a mistake, and so
	// is a stray <cluster> that would make the node a master by default.
	_, hasElement := ch.lines["key"]
	_, hasRole := ch.lines["node_type"]
	mayOmit := !hasElement && hasRole && ch.cluster.Role == Master && len(ch.config.Testudo.Masters) == 0
	switch key := ch.cluster.Key.Reveal(); {
	case key == "" && ch.config.NeedsKey() && !mayOmit:
		ch.refuse("key", "Unspecified key")
	case key == "" && !ch.config.HasIdentity && ch.cluster.Role == Worker:
		ch.warn("key", "this worker has neither a key nor an identity, so it can't connect; see 'testudo join --help'")
	case key != "" && !IsClusterKey(key):
		ch.refuse("key", "Key must be 32 characters long and only have alphanumeric characters")
	}
}

var reservedNodes = []string{"localhost", "NODE_IP", "0.0.0.0", "127.0.1.1"}

func (ch *checker) nodes() {
	nodes := ch.cluster.Nodes
	if len(nodes) > 1 {
		ch.warn("nodes", "Found more than one node in configuration. Only master node should be specified. Using %s as master.",
			printable(nodes[0]))
	}
	var reserved []string
	for _, node := range nodes {
		if slices.Contains(reservedNodes, node) && !slices.Contains(reserved, node) {
			reserved = append(reserved, node)
		}
	}
	if len(reserved) > 0 {
		ch.refuse("nodes", "Invalid elements in node fields: %s.", strings.Join(reserved, ", "))
	}
}

// names checks the cluster name and the node name. A worker sends both in its "hello"
// message, whose fields are separated by spaces, so they must not contain any. A master
// can still start with a bad name, so it only gets a warning.
func (ch *checker) names() {
	breaks := func(option, name string) bool {
		if !strings.ContainsFunc(name, func(r rune) bool { return unicode.IsSpace(r) || unicode.IsControl(r) }) {
			return false
		}
		if ch.cluster.Role == Worker {
			ch.refuse(option, "A blank in '%s' breaks the introduction to the master.", option)
		} else {
			ch.warn(option, "a blank in '%s' breaks the workers' handshake with the master", option)
		}
		return true
	}
	breaks("name", ch.cluster.Name)
	name := ch.cluster.NodeName
	switch warning := nodeNameWarning(name, ch.cluster.Role); {
	case breaks("node_name", name):
	case ch.cluster.Role == Worker && (strings.ContainsAny(name, "/*") || name == "." || name == ".."):
		ch.refuse("node_name", "Node name %s cannot be used as the name of a directory.", printable(name))
	case warning != "":
		ch.warn("node_name", "%s", warning)
	}
}

// addresses warns if the address to listen on or connect to is neither an IP address
// nor a host name. As in Wazuh, white space around it isn't trimmed.
func (ch *checker) addresses() {
	if ch.cluster.Role == Master {
		if addr := ch.cluster.BindAddr; !plausibleHost(addr) {
			ch.warn("bind_addr", "'%s' is neither an IP address nor a host name; the node can't listen on it", printable(addr))
		}
		return
	}
	if addr, _ := ch.cluster.MasterHostPort(); !plausibleHost(addr) {
		ch.warn("nodes", "'%s' is neither an IP address nor a host name; the master can't be reached", printable(addr))
	}
}

// others warns about options that only other Wazuh daemons read, and about unknown
// ones.
func (ch *checker) others() {
	if h := ch.cluster.Hidden; h != "yes" && h != "no" {
		ch.warn("hidden", "other daemons accept only 'yes' and 'no' for 'hidden'")
	}
	for _, name := range sorted.Keys(ch.cluster.Extra) {
		switch name {
		case "interval", "socket_timeout", "connection_timeout": // known options without effect; idleOptions has their warnings
		default:
			ch.warn(name, "option '%s' is not a cluster option and is ignored%s", printable(name), didYouMean(name, clusterOptions))
		}
	}
}

func metricsExposed(address string) bool {
	host, _, err := net.SplitHostPort(address)
	if err != nil || host == "localhost" {
		return false
	}
	ip, err := netip.ParseAddr(host)
	return err != nil || !ip.IsLoopback()
}
