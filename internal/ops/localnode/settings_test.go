package localnode

import (
	"testing"

	"testudo/internal/installation/config"
)

func TestIsOwnSetting(t *testing.T) {
	all := []config.Setting{{Path: "remote.1.connection", Value: `"secure"`}, {Path: "remote.2.connection", Value: `"syslog"`}}
	for path, want := range map[string]bool{
		"remote.1.port": true, "remote.1.protocol": false, "remote.2.port": false, "remote.2.local_ip": true, "remote.2.ipv6": true,
		"remote.secure": true, "remote.allowed-ips": false, "cluster.port": true, "cluster.hidden": false,
	} {
		if got := isOwnSetting(path, all); got != want {
			t.Errorf("%s is the node's own: %t", path, got)
		}
	}
}
