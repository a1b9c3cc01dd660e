package guard

import (
	"path"
	"slices"
	"strings"

	"testudo/internal/platform/cjson"
)

// This file tells what the programs that come with Wazuh's agents do with an alert.

var (
	blockers = []string{
		"firewall-drop", "default-firewall-drop", "firewalld-drop", "host-deny", "ip-customblock", "ipfw", "ipfw_mac",
		"netsh", "npf", "pf", "route-null",
	}
	// nonBlockers never act against an address.
	nonBlockers = []string{"disable-account", "kaspersky", "ossec-slack", "restart", "restart-ossec", "restart-wazuh", "wazuh-slack"}
)

// programName returns a program's name without what varies between systems and releases.
func programName(program string) string {
	name := strings.ToLower(path.Base(program))
	return strings.TrimSuffix(name, path.Ext(name))
}

// Blocks reports whether a program of active-response/bin is known to block an address.
func Blocks(program string) bool { return slices.Contains(blockers, programName(program)) }

// MayBlock is like Blocks, but is also true for a program that Wazuh doesn't ship.
func MayBlock(program string) bool { return !slices.Contains(nonBlockers, programName(program)) }

// Targets returns the texts in an alert's JSON object that a program could take for the address to
// block. It reads names as agents do: the first one, in any letter case.
func Targets(alert string) (targets []string) {
	var document cjson.Document
	root, _ := document.Parse(alert)
	data := root.Get("data")
	windows := data.Get("win").Get("eventdata")
	peer := windows.Get("ipAddress")
	if !peer.IsString() {
		peer = windows.Get("destinationIp")
	}
	for _, value := range []cjson.Value{peer, data.Get("srcip")} {
		if value.IsString() {
			targets = append(targets, value.Text())
		}
	}
	return targets
}
