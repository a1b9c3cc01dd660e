package node

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/installation/layout"
	"testudo/internal/node/preflight"
)

func TestCheck_AgreesWithStart(t *testing.T) {
	t.Parallel()
	tcp := takenPort(t)
	conn, err := net.ListenPacket("udp4", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	udp := config.RemotePort{UDP: true, LocalIP: netip.MustParseAddr("127.0.0.1"), Port: conn.LocalAddr().(*net.UDPAddr).Port}
	junk := func(name string) func(*config.Config) {
		return func(c *config.Config) {
			path := filepath.Join(c.Home, name)
			if err := errors.Join(os.RemoveAll(path), os.WriteFile(path, []byte("junk"), 0o600)); err != nil {
				t.Fatal(err)
			}
		}
	}
	for want, change := range map[string]func(*config.Config){
		"":                    junk(layout.ClusterDB),
		"databases":           junk(layout.GlobalDB),
		"wdb: error: sockets": junk(layout.DatabaseSocket),
		"must be a directory": junk(layout.DatabaseDir),
		"cluster.port":        func(c *config.Config) { c.Cluster.Port = tcp },
		"cluster.bind_addr":   func(c *config.Config) { c.Cluster.BindAddr = "192.0.2.1" },
		"also the port of":    func(c *config.Config) { c.Cluster.Port, c.Auth.Port = tcp, tcp },
		"remote.secure":       func(c *config.Config) { c.Remote.Secure = &udp },
		"remote.syslog": func(c *config.Config) {
			c.Remote.Syslog, c.Remote.Allowed = []config.RemotePort{udp}, []netip.Prefix{netip.PrefixFrom(udp.LocalIP, 8)}
		},
		"<tls_client_ca>": func(c *config.Config) {
			c.Remote.Syslog = []config.RemotePort{{TCP: true, LocalIP: udp.LocalIP, TLS: config.RemoteTLS{Enabled: true, ClientCA: "etc/missing.pem"}}}
			c.Remote.Allowed = []netip.Prefix{netip.PrefixFrom(udp.LocalIP, 8)}
		},
		"shorter link": func(c *config.Config) {
			c.Home = filepath.Join(c.Home, strings.Repeat("x", 100))
			os.Symlink(".", c.Home)
		},
	} {
		c := enrolmentHome(t, "m", config.Master, 0)
		c.Testudo.Services.Choice[config.AnalysisService] = config.External
		change(c)
		checked := config.Error(preflight.Check(t.Context(), c, true))
		n, started := build(t, c)
		if started == nil {
			n.Close()
		}
		if (checked == nil) != (started == nil) || !strings.Contains(fmt.Sprint(checked), want) {
			t.Errorf("%s: the check says %v, the start %v", want, checked, started)
		}
	}
}

func TestCheckConf_RefusesWhatTheStartRefuses(t *testing.T) {
	c := enrolmentHome(t, "m", config.Master, 0)
	c.Testudo.Services.Choice[config.AnalysisService] = config.External
	hold, err := home.Lock(c.Home)
	if err != nil {
		t.Fatal(err)
	}
	defer hold.Release()
	own := takenPort(t)
	good := fmt.Sprintf("<cluster><key>%s</key><port>%d</port><bind_addr>127.0.0.1</bind_addr><nodes><node>127.0.0.1</node></nodes></cluster>",
		c.Cluster.Key.Reveal(), own)
	os.WriteFile(filepath.Join(c.Home, layout.Settings), []byte("enrolment: {address: 127.0.0.1}\nmetrics: {address: ''}"), 0o600)
	for sections, want := range map[string]string{
		good: "<nil>",
		good + "<ruleset><for_the_other_daemon/></ruleset>": "<nil>",
		"": "no section <cluster>",
		good + "<auth><ssl_manager_cert>none</ssl_manager_cert></auth>": "auth.ssl_manager_cert",
	} {
		problems := preflight.CheckConf(t.Context(), c, []byte("<ossec_config>"+sections+"</ossec_config>"))
		if err := config.Error(problems); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v", sections, err)
		}
	}
}
