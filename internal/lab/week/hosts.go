package week

import (
	"context"
	"fmt"
	"slices"

	"testudo/api/client"
	"testudo/internal/agents/enrol/keyadmin"
	"testudo/internal/installation/agent"
)

// The limits of Options.Hosts.
const (
	MinHosts = 8
	MaxHosts = 10_000
)

// Role says what a host is for. It begins the host's name.
type Role string

// The roles. A firm has one jump host and one domain controller.
const (
	WebServer        Role = "web"
	Database         Role = "db"
	JumpHost         Role = "jump"
	DomainController Role = "dc"
	Server           Role = "app"
	Desktop          Role = "pc"
)

// The firm's machines without an agent.
const (
	// ScannerAddress is the address of the firm's vulnerability scanner.
	ScannerAddress = "10.20.0.9"
	// ProxyAddress is the address from which the office reaches the web servers.
	ProxyAddress = "10.20.0.8"
	// builderAddress is the address of the server that deploys the shop.
	builderAddress = "10.20.0.7"
)

// Host is a machine with an agent.
type Host struct {
	ID      string // such as "001"
	Number  int    // the id as a number
	Name    string // such as "web-01"
	Role    Role
	Address string
	Group   string // one of Groups

	results []bool // for each check of its policy, whether it passes
}

// Groups lists the groups of agents.
var Groups = []string{"shop", "servers", "office"}

// IsWindows reports whether the host runs Windows rather than Debian.
func (h *Host) IsWindows() bool { return h.Role == Desktop || h.Role == DomainController }

// firstRoles are the roles of the first hosts. The further ones repeat furtherRoles.
var (
	firstRoles   = [MinHosts]Role{WebServer, Database, JumpHost, DomainController, WebServer, Server, Desktop, Desktop}
	furtherRoles = []Role{Server, Desktop, Server, Desktop, Desktop, Server, Desktop, Server, Desktop, WebServer}
)

func newHosts(count int) []*Host {
	hosts := make([]*Host, count)
	numbers := map[Role]int{}
	for i := range hosts {
		role := furtherRoles[i%len(furtherRoles)]
		if i < MinHosts {
			role = firstRoles[i]
		}
		numbers[role]++
		h := &Host{
			ID:      fmt.Sprintf("%03d", i+1),
			Number:  i + 1,
			Name:    fmt.Sprintf("%s-%02d", role, numbers[role]),
			Role:    role,
			Address: fmt.Sprintf("10.20.%d.%d", 1+i/200, 11+i%200),
			Group:   "servers",
		}
		switch {
		case h.IsWindows():
			h.Group = "office"
		case role == WebServer || role == Database:
			h.Group = "shop"
		}
		hosts[i] = h
	}
	return hosts
}

// With returns the hosts that have one of the roles.
func (w *Week) With(roles ...Role) []*Host {
	return slices.DeleteFunc(slices.Clone(w.Hosts), func(h *Host) bool { return !slices.Contains(roles, h.Role) })
}

func (w *Week) linuxHosts() []*Host { return w.With(WebServer, Database, JumpHost, Server) }

// CreateGroups creates Groups in a running cluster.
func CreateGroups(ctx context.Context, api *client.Client) error {
	for _, group := range Groups {
		if _, err := api.CreateGroup(ctx, nil, client.CreateGroupBody{GroupID: group}); err != nil {
			return fmt.Errorf("create the group %s: %w", group, err)
		}
	}
	return nil
}

// Enrol registers hosts with their ids, names and groups at the running node in home. The groups
// must exist, and the ids must be free. It returns the keys in the order of hosts.
func Enrol(ctx context.Context, home string, hosts []*Host) ([]agent.Key, error) {
	registrar, err := keyadmin.OpenSocket(ctx, home)
	if err != nil {
		return nil, err
	}
	defer registrar.Close()
	keys := make([]agent.Key, len(hosts))
	for i, h := range hosts {
		keys[i], err = registrar.Add(ctx, keyadmin.Addition{ID: h.ID, Name: h.Name, Groups: []string{h.Group}})
		if err != nil {
			return nil, fmt.Errorf("enrol %s: %w", h.Name, err)
		}
	}
	return keys, nil
}
