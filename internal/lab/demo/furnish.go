package demo

import (
	"bytes"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"time"

	"testudo/api/client"
	"testudo/internal/lab/mockfeed"
	"testudo/internal/lab/poll"
	"testudo/internal/lab/week"
)

const (
	// clusterName stands at the top of every view of the web UI.
	clusterName = "made-up-demo"
	// wholeWeek is the start of a search that covers the made-up week.
	wholeWeek = "8d"
	// maxClosed is the number of groups that one action closes at most.
	maxClosed = 1000
	// silentHost is the index of the host whose agent stops.
	silentHost = 5
	// repeatInterval is how long the demo waits for the agents' data before they send it again.
	repeatInterval = 15 * time.Second
	// apiInterval keeps polls below the API's limit of requests.
	apiInterval = 500 * time.Millisecond
)

// furnish gives each view of the web UI something to show, through the ports and commands that
// real hosts and operators use.
func (s *show) furnish(ctx context.Context) error {
	s.out.Linef("\n6. A made-up week. Its hosts, logs and vulnerabilities don't exist")
	s.say("The shipped rules have raised %d alerts for %d hosts: office hours, a patch day, bots.", s.result.Week.Alerts, s.result.Week.Hosts)
	s.sendRoutine()
	return s.withAPI(func(api *client.Client) error {
		if err := s.showBreakIn(ctx, api); err != nil {
			return err
		}
		if err := s.workInbox(ctx, api); err != nil {
			return err
		}
		if err := s.importFeeds(ctx, api); err != nil {
			return err
		}
		silent := s.agents[silentHost]
		silent.stop()
		s.say("%s on the web servers is the first thing to patch.", advisories[0].Package)
		s.say("%s has blind spots, and the agent of %s has just stopped.", s.week.HalfBlind().Name, silent.host.Name)
		return nil
	})
}

// importFeeds imports the advisories, waits until all hosts are scanned, and accepts one finding.
func (s *show) importFeeds(ctx context.Context, api *client.Client) error {
	command := []string{"vulnerabilities", "import"}
	for name, write := range map[string]func(io.Writer) error{
		"osv.zip":     func(w io.Writer) error { return mockfeed.WriteOSV(w, debianFeed()) },
		"kev.json":    func(w io.Writer) error { return mockfeed.WriteKEV(w, advisories) },
		"windows.zip": func(w io.Writer) error { return mockfeed.WriteWindows(w, s.week.End.UTC()) },
	} {
		var content bytes.Buffer
		if err := write(&content); err != nil {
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
	if err := s.awaitFacts(ctx, api); err != nil {
		return err
	}
	_, err := api.AcceptFindings(ctx, nil, client.NewAcceptance{
		Cve:     acceptedCVE,
		Reason:  "Made up: it waits for the next maintenance.",
		Expires: time.Now().AddDate(0, 1, 0).Format(time.RFC3339),
	})
	return err
}

// awaitFacts waits until the cluster has the whole inventory and the policy's results of each host.
// The agents repeat these if that takes long, because one may have changed its node meanwhile.
func (s *show) awaitFacts(ctx context.Context, api *client.Client) error {
	stop := poll.Start(ctx, func(ctx context.Context) { poll.Every(ctx, repeatInterval, s.sendRoutine) })
	defer stop()
	return poll.Until(ctx, apiInterval, func() (bool, error) {
		findings, err := api.ListFindings(ctx, &client.ListFindingsParams{Limit: 1})
		if err != nil || findings.Data.Covered < len(s.week.Hosts) || len(findings.Data.Lacks) > 0 {
			return false, err
		}
		checks, err := api.ListFleetChecks(ctx, nil)
		if err != nil {
			return false, err
		}
		return len(checks.Data.Lacks) == 0, nil
	})
}

// workInbox does some of an administrator's work. It leaves the break-in to the user.
func (s *show) workInbox(ctx context.Context, api *client.Client) error {
	if err := closeAll(ctx, api, "rule:(2902 or 61138)", "Made up: the patch day."); err != nil {
		return err
	}
	if err := closeAll(ctx, api, "rule:(5701 or 31508)", "Made up: our own scanner."); err != nil {
		return err
	}
	backups, err := api.ListAlerts(ctx, &client.ListAlertsParams{Query: "rule:5402 user:" + week.BackupAccount, Since: wholeWeek, Limit: 1})
	if err != nil {
		return err
	}
	if len(backups.Data.Items) == 0 {
		return errors.New("the search finds no alert of the backup job")
	}
	_, err = api.AddSilence(ctx, nil, client.NewSilence{Alert: backups.Data.Items[0].Reference, Reason: "Made up: the backup job.", Expires: "7d"})
	return err
}

// closeAll closes the groups of alerts that match a query, in one action.
func closeAll(ctx context.Context, api *client.Client, query, note string) error {
	answer, err := api.GroupAlerts(ctx, &client.GroupAlertsParams{Query: query, Since: wholeWeek, State: "open", Limit: maxClosed})
	if err != nil {
		return err
	}
	request := client.InboxRequest{Action: "close", Text: note}
	for _, group := range answer.Data.Groups {
		request.Tickets = append(request.Tickets, group.Inbox.Ticket)
	}
	_, err = api.TriageAlerts(ctx, nil, request)
	return err
}
