package reconcile

import (
	"context"
	"fmt"
	"os"
	"strings"

	"testudo/internal/installation/agent"
)

// updateSelf writes the row of agent 0, unless it is already up to date.
func (r *Reconciler) updateSelf(ctx context.Context) error {
	if r.selfDone {
		return nil
	}
	host, err := os.Hostname()
	if err != nil {
		return fmt.Errorf("find host name: %w", err)
	}
	if err := r.cfg.Self.RenameAgent(ctx, agent.Manager, host); err != nil {
		return fmt.Errorf("rename agent 0: %w", err)
	}
	release, err := os.ReadFile("/etc/os-release")
	if err != nil {
		release = nil // not every system has this file
	}
	columns := parseOSRelease(string(release))
	machine := readMachine()
	columns["os_uname"], columns["os_arch"] = machine.uname(), machine.arch
	columns["version"] = "Wazuh v" + r.cfg.Release.Get().String()
	columns["manager_host"], columns["node_name"] = host, r.cfg.NodeName
	columns["connection_status"], columns["sync_status"], columns["group_config_status"] = "active", "synced", "synced"
	for name, value := range columns {
		if value == "" {
			delete(columns, name)
		}
	}
	if err := r.cfg.Self.UpdateSelf(ctx, columns); err != nil {
		return fmt.Errorf("update agent 0: %w", err)
	}
	r.selfDone = true
	return nil
}

// machine holds the fields of uname(2).
type machine struct{ system, node, release, version, arch string }

// uname formats m as agents report it (docs/internals/agent-messages.md#keep-alives).
func (m machine) uname() string {
	if m.system == "" {
		return ""
	}
	return strings.Join([]string{m.system, m.node, m.release, m.version, m.arch}, " |")
}

// parseOSRelease converts /etc/os-release into the os_* columns, with the values that
// an agent on the same system would report.
func parseOSRelease(text string) map[string]string {
	values := map[string]string{}
	for line := range strings.Lines(text) {
		name, value, ok := strings.Cut(strings.TrimSpace(line), "=")
		if !ok {
			continue
		}
		if n := len(value); n >= 2 && (value[0] == '"' || value[0] == '\'') && value[n-1] == value[0] {
			value = value[1 : n-1]
		}
		values[name] = strings.ToValidUTF8(value, "\uFFFD")
	}
	version := values["VERSION"]
	if version == "" {
		version = values["VERSION_ID"]
	}
	columns := map[string]string{"os_name": values["NAME"], "os_platform": values["ID"]}
	if before, inside, ok := strings.Cut(version, "("); ok {
		columns["os_codename"] = strings.TrimSuffix(inside, ")")
		version = before
	}
	version = strings.TrimSpace(version)
	columns["os_version"] = version
	number := version[:len(version)-len(strings.TrimLeft(version, "0123456789."))]
	major, rest, _ := strings.Cut(number, ".")
	minor, _, _ := strings.Cut(rest, ".")
	columns["os_major"], columns["os_minor"] = major, minor
	return columns
}
