package fim

import (
	"context"
	"errors"
	"strconv"
	"strings"

	"testudo/internal/analysis/event"
)

// maxScanEnds is the maximum number of legacy agents for which a Decoder caches the end
// time of the last scan.
const maxScanEnds = 1 << 14

var errScanMark = errors.New("(1277): Invalid syscheck message received")

// decodeScanMark handles a message such as "fim-db-start-scan", with which an old agent
// marks the start or the end of a scan.
func (d *Decoder) decodeScanMark(ctx context.Context, e *event.Event) error {
	now := strconv.FormatInt(e.Received.Unix(), 10)
	update := func(column string) error { return d.post(ctx, d.request(e, "scan_info_update ", column, " ", now)) }
	switch e.Log {
	case "fim-db-start-first-scan":
		return errors.Join(update("first_start"), d.post(ctx, d.request(e, "control ", now)))
	case "fim-db-start-scan":
		return update("start_scan")
	case "fim-db-end-first-scan", "fim-db-end-scan":
		// Ignore the end of a scan whose start is unknown: the table may be incomplete.
		if start, err := d.query(ctx, d.request(e, "scan_info_get start_scan")); err != nil || toNumber(start) == 0 {
			return err
		}
	case "syscheck-db-completed":
	default:
		return errScanMark
	}
	end := e.Received.Unix()
	if _, ok := d.scanEnds[e.AgentID]; !ok {
		end += 2 // as in Wazuh: reports that arrive just after the mark still belong to the first scan
	}
	d.cacheScanEnd(e.AgentID, end)
	if e.Log == "fim-db-end-first-scan" {
		return errors.Join(update("first_end"), d.post(ctx, d.request(e, "cleandb ")))
	}
	return update("end_scan")
}

// reportsNewFiles reports whether a new file of an old agent raises an event. That requires
// the agent's first scan to have ended, because in that scan every file is new.
func (d *Decoder) reportsNewFiles(ctx context.Context, e *event.Event) (bool, error) {
	end, ok := d.scanEnds[e.AgentID]
	if !ok {
		text, err := d.query(ctx, d.request(e, "scan_info_get end_scan"))
		if err != nil {
			return false, err
		}
		end = toNumber(text)
		d.cacheScanEnd(e.AgentID, end)
	}
	return d.settings.AlertNewFiles && end != 0 && end <= e.Received.Unix(), nil
}

func (d *Decoder) cacheScanEnd(agent string, end int64) {
	if len(d.scanEnds) >= maxScanEnds {
		clear(d.scanEnds) // safe: this is only a cache of the times in the database
	}
	d.scanEnds[strings.Clone(agent)] = end
}
