package demo

import (
	"context"
	"fmt"
	"net"
	"slices"
	"time"

	"testudo/api/client"
	"testudo/internal/analysis/input/source"
	"testudo/internal/lab/poll"
)

const (
	firewallName = "gate-01"

	firewallAttack = `logid="0419016384" type="utm" subtype="ips" vd="root" severity="high" ` +
		`srcip=198.51.100.23 dstip=192.0.2.10 action="dropped" attack="Made.Up.Overflow"`
	firewallTraffic = `logid="0000000013" type="traffic" subtype="forward" vd="root" ` +
		`srcip=198.51.100.5 dstip=192.0.2.10 dstport=443 proto=6 action="accept"`
)

// runFirewall sends a firewall's syslog until the master finds that source steady, and then waits
// until the master misses it.
func (s *show) runFirewall(ctx context.Context, api *client.Client) error {
	conn, err := new(net.Dialer).DialContext(ctx, "udp", fmt.Sprint("127.0.0.1:", s.syslogPort))
	if err != nil {
		return err
	}
	defer conn.Close()
	send := func(fields string) {
		fmt.Fprintf(conn, "<189>1 %s %s - - - - %s\n", time.Now().Format(time.RFC3339), firewallName, fields)
	}
	send(firewallAttack)
	stop := poll.Start(ctx, func(ctx context.Context) {
		poll.Every(ctx, 100*time.Millisecond, func() { send(firewallTraffic) })
	})
	err = awaitFirewall(ctx, api, source.Steady)
	stop()
	if err != nil {
		return err
	}
	return awaitFirewall(ctx, api, source.Silent)
}

// awaitFirewall waits until the list of sources shows the firewall in a state.
func awaitFirewall(ctx context.Context, api *client.Client, state source.State) error {
	return poll.Until(ctx, apiInterval, func() (bool, error) {
		answer, err := api.ListSources(ctx, nil)
		if err != nil {
			return false, err
		}
		isFirewall := func(s client.LogSource) bool { return s.Name == firewallName && s.State == string(state) }
		return slices.ContainsFunc(answer.Data.Sources, isFirewall), nil
	})
}
