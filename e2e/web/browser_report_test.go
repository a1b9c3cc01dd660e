//go:build browser

package web

import (
	"context"
	"encoding/base64"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"testudo/internal/analysis/coverage"
	"testudo/internal/api/functions/inbox"
	"testudo/internal/api/functions/searchapi"
	"testudo/internal/api/webui"
	"testudo/internal/api/webui/report"
)

// printReport asks for a report by keyboard, and prints it beside the screenshots.
func printReport(b *tab) {
	b.open("/page/report")
	b.evaluate("document.querySelector('[name=group]').focus()")
	b.press(kb.Tab + "30d" + kb.Enter)
	b.until("location.search.includes('since=30d')")
	b.sees("#closed", "Reopened")
	b.until("!window.pwned")
	checkBothLayouts(b, "report")

	sendCommand(b, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Media: "print"})
	defer b.setScheme("light")
	b.until("![...document.querySelectorAll('nav, button, input')].some((element) => element.checkVisibility())")
	if dir := os.Getenv("TESTUDO_SCREENSHOTS"); dir != "" {
		runAction(b, chromedp.Func(func(ctx context.Context, t *chromedp.Target) error {
			printed, err := cdp.Call(ctx, t, page.PrintToPDF, page.PrintToPDFParams{})
			if err != nil {
				return err
			}
			return os.WriteFile(filepath.Join(dir, "report.pdf"), printed.Data, 0o600)
		}))
	}
	checkFullSummary(b)
	b.open("/page/report")
}

// checkFullSummary renders a summary in which every list and text is as long as it can be. It must fit
// within the margins of both A4, which is narrower, and Letter, which is shorter.
func checkFullSummary(b *tab) {
	const width, height = 672, 935
	long := strings.Repeat("a long text ", 40)
	gaps := report.Limits{Gaps: []string{long}}
	row := report.Row{InboxRow: searchapi.InboxRow{
		Title: long, Level: 12, Hosts: []string{long, long}, Inbox: &inbox.Standing{Open: 1, TakenBy: long},
	}}
	incident := report.Incident{Row: row, Latest: &report.Action{User: long, Kind: inbox.Note, Text: strings.Repeat("a line\n", 40)}}
	r := &report.Report{Scope: report.Scope{Group: long, Since: time.Now()}, FailedChecks: 1_000_000}
	r.Open.Table = report.Table[report.Row]{Limits: gaps, Rows: slices.Repeat([]report.Row{row}, 50), Total: 1000}
	r.Incidents = report.Table[report.Incident]{Limits: gaps, Rows: slices.Repeat([]report.Incident{incident}, 50), Total: 1000}
	r.Absent = report.Table[report.Agent]{Limits: gaps, Rows: []report.Agent{{Name: long}}, Total: 1000}
	r.Losses = report.Table[searchapi.Item]{Limits: gaps, Rows: make([]searchapi.Item, 1)}
	r.Coverage = report.Coverage{Limits: gaps, Report: &coverage.Report{Tally: coverage.Tally{Blind: 1000, Unknown: 1000}}}
	r.Coverage.Report.Unjudged = make([]coverage.Finding, 1)
	r.Alerts = report.Alerts{Limits: gaps, Oldest: time.Now()}
	r.Updates.IsOff = true
	r.Compliance.Limits, r.Actions.Limits, r.Exploited.Limits, r.Checks.Limits, r.Silent.Limits = gaps, gaps, gaps, gaps, gaps
	file, err := webui.ReportFile(r, long)
	if err != nil {
		b.t.Fatal(err)
	}
	runAction(b, chromedp.Navigate("data:text/html;base64,"+base64.StdEncoding.EncodeToString(file)))
	b.evaluate(fmt.Sprintf("document.querySelector('.paper').style.width = '%dpx'", width))
	b.until(fmt.Sprintf("document.querySelector('.first-page').offsetHeight <= %d", height))
}
