package demo

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"testudo/api/client"
	"testudo/internal/analysis/input/source"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/mockfeed"
	"testudo/internal/lab/poll"
)

const (
	// clusterName stands at the top of every view of the web UI.
	clusterName = "made-up-demo"
	// noisyName is the host whose alerts get a silence.
	noisyName = "host-03"
	// apiInterval keeps polls below the API's limit of requests.
	apiInterval = 500 * time.Millisecond
)

// sourceOverrides makes the master notice a silent source within seconds.
const sourceOverrides = `sources.learn_time: 3s
sources.silence_time: 2s
`

const syslogOverrides = `ossec.conf: |
  <remote>
    <connection>syslog</connection>
    <protocol>udp</protocol>
    <port>%d</port>
    <local_ip>127.0.0.1</local_ip>
    <allowed-ips>127.0.0.1</allowed-ips>
  </remote>
`

// prepare gives a node the settings that furnish needs. One node takes syslog, at the UDP port with
// the number of its enrolment port.
func (s *show) prepare(n *localcluster.Node) error {
	path := filepath.Join(n.Home, layout.Overrides)
	text, _ := os.ReadFile(path) // only some nodes have the file
	text = append(text, sourceOverrides...)
	if s.syslogPort == 0 {
		s.syslogPort = n.EnrolPort
		text = fmt.Appendf(text, syslogOverrides, s.syslogPort)
	}
	return os.WriteFile(path, text, 0o640) //nolint:gosec // the demo's own directory
}

// furnish gives each view of the web UI something to show, through the ports and commands that
// real hosts and operators use.
func (s *show) furnish(ctx context.Context) error {
	s.out.Linef("\n6. More for the page. All hosts, logs and vulnerabilities in this demo are made up")
	api, err := client.New(s.login(s.fleet.Master()))
	if err != nil {
		return err
	}
	defer api.Close()
	s.sendProductLogs()
	s.sendProductLogs() // a user's first sudo has a rule of its own
	for _, a := range s.agents {
		a.model.Synchronise()
		for _, message := range policyScan(a.key.Name) {
			a.line.Offer([]byte(message))
		}
	}
	s.say("nginx, PostgreSQL, Okta, CloudTrail and a firewall send logs; agents send their inventory.")
	for _, step := range []func(context.Context, *client.Client) error{s.runFirewall, s.importFeeds, s.addGroup, s.workInbox} {
		if err := step(ctx, api); err != nil {
			return err
		}
	}
	if err := awaitFirewall(ctx, api, source.Silent); err != nil {
		return err
	}
	s.say("The firewall %s falls silent. 'status' warns: here after 2 s, by default after 15 min.", firewallName)
	return nil
}

// importFeeds imports the advisories, accepts one, and waits for the most urgent finding.
func (s *show) importFeeds(ctx context.Context, api *client.Client) error {
	command := []string{"vulnerabilities", "import"}
	for name, write := range map[string]func(io.Writer, []mockfeed.Advisory) error{"osv.zip": mockfeed.WriteOSV, "kev.json": mockfeed.WriteKEV} {
		var content bytes.Buffer
		if err := write(&content, advisories); err != nil {
			return err
		}
		path := filepath.Join(s.fleet.Dir(), "made-up-"+name)
		if err := os.WriteFile(path, content.Bytes(), 0o600); err != nil {
			return err
		}
		command = append(command, path)
	}
	if _, err := s.fleet.Master().Run(ctx, "", command...); err != nil {
		return err
	}
	urgent := advisories[0]
	err := poll.Until(ctx, apiInterval, func() (bool, error) {
		answer, err := api.Do(ctx, http.MethodGet, "/vulnerabilities/findings", "", nil)
		return bytes.Contains(answer, []byte(urgent.CVE)), err
	})
	if err != nil {
		return err
	}
	s.say("A feed of advisories arrives. %s on %s is the first thing to patch.", urgent.Package, victimName)
	_, err = api.AcceptFindings(ctx, nil, client.NewAcceptance{
		Cve:     acceptedCVE,
		Reason:  "Made up: it waits for the next maintenance.",
		Expires: time.Now().AddDate(0, 1, 0).Format(time.RFC3339),
	})
	return err
}

// addGroup puts the two named servers into a group.
func (s *show) addGroup(ctx context.Context, api *client.Client) error {
	const group = "shop"
	if _, err := api.CreateGroup(ctx, nil, client.CreateGroupBody{GroupID: group}); err != nil {
		return err
	}
	for _, name := range []string{victimName, lastName} {
		if _, err := api.AddAgentToGroup(ctx, s.agentNamed(name).key.Text, group, nil); err != nil {
			return err
		}
	}
	return nil
}

// workInbox does an analyst's work: it takes the break-in, closes a scan, and silences a backup job.
func (s *show) workInbox(ctx context.Context, api *client.Client) error {
	const reason = "Made up: the backup job."
	if _, err := triage(ctx, api, attacker+" level:12", "take", "Made up: root's password is being changed."); err != nil {
		return err
	}
	if _, err := triage(ctx, api, "rule:31103", "close", "Made up: our own scanner."); err != nil {
		return err
	}
	noise, err := triage(ctx, api, "rule:5402 agent:"+noisyName, "close", reason)
	if err != nil {
		return err
	}
	_, err = api.AddSilence(ctx, nil, client.NewSilence{Alert: noise.Latest, Reason: reason, Expires: "7d"})
	return err
}

// triage waits for a group of alerts that matches a query, and acts on it.
func triage(ctx context.Context, api *client.Client, query, action, text string) (group client.AlertGroup, err error) {
	err = poll.Until(ctx, apiInterval, func() (bool, error) {
		answer, err := api.GroupAlerts(ctx, &client.GroupAlertsParams{Query: query, State: "open"})
		if err != nil || len(answer.Data.Groups) == 0 {
			return false, err
		}
		group = answer.Data.Groups[0]
		return true, nil
	})
	if err != nil {
		return group, err
	}
	_, err = api.TriageAlerts(ctx, nil, client.InboxRequest{Action: action, Text: text, Tickets: []string{group.Inbox.Ticket}})
	return group, err
}
