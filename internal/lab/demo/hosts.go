package demo

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"testudo/internal/agents/vulnerability/feed"
	"testudo/internal/lab/agentmodel"
	"testudo/internal/lab/mockfeed"
	"testudo/internal/lab/week"
)

const (
	// watchedFiles is the number of files that each agent monitors.
	watchedFiles = 10
	agentVersion = "4.14.7"
)

// advisories are the demo's feed. No real CVE has the year 0000.
var advisories = []mockfeed.Advisory{
	{Package: "nginx", CVE: "CVE-0000-1001", Fixed: "1.22.1-10", Severity: feed.Critical, IsExploited: true},
	{Package: "openssl", CVE: "CVE-0000-1002", Fixed: "3.0.15-1", Severity: feed.High},
	{Package: "openssl", CVE: "CVE-0000-1003", Fixed: "3.0.14-1", Severity: feed.Medium},
	{Package: "postgresql-15", CVE: "CVE-0000-1004", Fixed: "15.9-1", Severity: feed.High},
	{Package: "sudo", CVE: acceptedCVE, Fixed: "1.9.13-2", Severity: feed.Low},
	{Package: "curl", CVE: "CVE-0000-1008", Fixed: "7.88.1-10", Severity: feed.High, IsExploited: true}, // the patch day has fixed it
	{Package: "linux", CVE: "CVE-0000-1007", Fixed: "6.1.76-1", Severity: feed.High},
	{Package: "curl", CVE: "CVE-0000-1006", Severity: feed.Medium},
}

const acceptedCVE = "CVE-0000-1005"

// debianFeed returns the advisories, and enough about other packages for a feed that isn't a fragment.
func debianFeed() []mockfeed.Advisory {
	const others = 100
	all := slices.Clone(advisories)
	for i := range others {
		all = append(all, mockfeed.Advisory{Package: fmt.Sprint("made-up-", i), CVE: fmt.Sprint("CVE-0000-", 1100+i), Fixed: "1.0-1"})
	}
	return all
}

// isBehind reports whether a host lacks an update, as every third one does.
func isBehind(h *week.Host) bool { return h.Number%3 == 1 }

func (s *show) windowsOf(h *week.Host) agentmodel.Windows {
	now := s.week.End.UTC()
	version := agentmodel.Windows{Name: "Microsoft Windows 11 Pro", Release: "24H2", Build: mockfeed.WindowsBuild(now)}
	if h.Role == week.DomainController {
		version.Name = "Microsoft Windows Server 2025 Standard"
	}
	if isBehind(h) {
		version.Build = mockfeed.WindowsBuild(now.AddDate(0, 0, -now.Day()))
	}
	return version
}

// tablesOf returns a host's watched files and its inventory.
func (s *show) tablesOf(h *week.Host) []*agentmodel.Table {
	seed := uint32(h.Number)
	tables := []*agentmodel.Table{agentmodel.Files(seed, watchedFiles)}
	if h.IsWindows() {
		tables = append(tables, agentmodel.WindowsInventory(seed, h.Name, s.windowsOf(h))...)
	} else {
		tables = append(tables, debianInventory(h)...)
	}
	for _, t := range tables {
		t.SetTime(time.Now())
	}
	return tables
}

// debianInventory returns the inventory of a Linux host. No feed covers Wazuh's and Docker's packages.
func debianInventory(h *week.Host) []*agentmodel.Table {
	openssl := "3.0.15-1"
	if isBehind(h) {
		openssl = "3.0.11-1"
	}
	packages := []agentmodel.Package{
		{Name: "curl", Source: "curl", Version: "7.88.1-10"},
		{Name: "libssl3", Source: "openssl", Version: openssl},
		{Name: "linux-image-6.1.0-20-amd64", Source: "linux-signed-amd64", Version: "6.1.85-1"},
		{Name: "openssh-server", Source: "openssh", Version: "1:9.2p1-2"},
		{Name: "sudo", Source: "sudo", Version: "1.9.13-1"},
		{Name: "wazuh-agent", Version: agentVersion + "-1", Vendor: "Wazuh <info@wazuh.com>"},
	}
	ports := []agentmodel.Port{{Number: 22, Process: "sshd"}}
	switch h.Role {
	case week.WebServer:
		packages = append(packages, agentmodel.Package{Name: "nginx", Source: "nginx", Version: "1.22.1-9"})
		packages = append(packages, agentmodel.Package{Name: "docker-ce", Version: "5:24.0.2-1~debian.12~bookworm", Vendor: "Docker <support@docker.com>"})
		ports = append(ports, agentmodel.Port{Number: 443, Process: "nginx"})
	case week.Database:
		packages = append(packages, agentmodel.Package{Name: "postgresql-15", Source: "postgresql-15", Version: "15.6-1"})
		ports = append(ports, agentmodel.Port{Number: 5432, Process: "postgres"})
	}
	for i := range packages {
		packages[i].Vendor = cmp.Or(packages[i].Vendor, "Made-up Maintainers <made-up@lists.debian.org>")
	}
	return agentmodel.NamedInventory(uint32(h.Number), packages, ports)
}
