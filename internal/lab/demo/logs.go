package demo

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"testudo/api/client"
	"testudo/internal/analysis/input/source"
	"testudo/internal/lab/poll"
)

// logInterval is the pause between the rounds of productLogs while the demo keeps running.
const logInterval = time.Minute

// productLogs are the lines that agents send. NOW stands for the time, in the given layout.
var productLogs = []struct{ host, location, layout, line string }{
	{victimName, "/var/log/nginx/access.log", "02/Jan/2006:15:04:05 -0700",
		`198.51.100.23 - - [NOW] "GET /item?id=1%20UNION%20SELECT%20NULL HTTP/1.1" 404 512 "-" "made-up"`},
	{lastName, "/var/log/postgresql/main.log", time.DateTime + ".000 MST",
		`NOW [811] 192.0.2.31(4022) reports@shop FATAL:  password authentication failed for user "reports"`},
	{"host-01", "/var/log/okta.json", time.RFC3339,
		`{"published":"NOW","eventType":"user.session.start","actor":{"alternateId":"clerk-1@example.org"},` +
			`"client":{"ipAddress":"198.51.100.80"},"outcome":{"result":"FAILURE"}}`},
	{"host-02", "Wazuh-AWS", time.RFC3339,
		`{"integration":"aws","aws":{"source":"cloudtrail","eventTime":"NOW","eventSource":"cloudtrail.amazonaws.com",` +
			`"eventName":"StopLogging","sourceIPAddress":"198.51.100.81","userIdentity":{"userName":"deploy"}}}`},
	{noisyName, "/var/log/auth.log", time.Stamp,
		`NOW ` + noisyName + ` sudo: backup : PWD=/srv ; USER=root ; COMMAND=/usr/local/bin/made-up-backup`},
}

// sendProductLogs makes the agents send each of productLogs once.
func (s *show) sendProductLogs() {
	for _, l := range productLogs {
		line := strings.Replace(l.line, "NOW", time.Now().Format(l.layout), 1)
		s.agentNamed(l.host).line.Offer([]byte("1:" + l.location + ":" + line))
	}
}

// agentNamed returns the latest agent with this name.
func (s *show) agentNamed(name string) (latest *liveAgent) {
	for _, a := range s.agents {
		if a.key.Name == name {
			latest = a
		}
	}
	return latest
}

const (
	firewallName = "gate-01"

	firewallAttack = `logid="0419016384" type="utm" subtype="ips" vd="root" severity="high" ` +
		`srcip=198.51.100.23 dstip=192.0.2.10 action="dropped" attack="Made.Up.Overflow"`
	firewallTraffic = `logid="0000000013" type="traffic" subtype="forward" vd="root" ` +
		`srcip=198.51.100.5 dstip=192.0.2.10 dstport=443 proto=6 action="accept"`
)

// runFirewall sends a firewall's syslog until the master finds that source steady.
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
	defer stop()
	return awaitFirewall(ctx, api, source.Steady)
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
