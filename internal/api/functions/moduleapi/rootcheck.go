package moduleapi

import (
	"context"
	"errors"
	"slices"

	"testudo/internal/api/call/result"
	"testudo/internal/api/functions/agentapi"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
)

// SQL expressions for the times of the last rootcheck scan. The table of findings also
// holds the messages that announce the start and the end of a scan.
const (
	rootcheckStart = "(SELECT max(date_last) FROM pm_event WHERE log = 'Starting rootcheck scan.')"
	rootcheckEnd   = "(SELECT max(date_last) FROM pm_event WHERE log = 'Ending rootcheck scan.')"
)

// findingView lists rootcheck findings. A finding is solved if the agent last reported
// it at least a day before its last scan ended.
var findingView = &view{
	from: "(SELECT *, CASE WHEN date_last <= " + rootcheckEnd + " - 86400 THEN 'solved' ELSE 'outstanding' END AS status FROM pm_event" +
		" WHERE log NOT IN ('Starting rootcheck scan.', 'Ending rootcheck scan.', 'Starting syscheck scan.', 'Ending syscheck scan.'))",
	key: "id", fields: fields("status log date_first@ date_last@ pci_dss cis"), order: "date_last", descending: true,
	formats: map[string]format{"date_first": asTimeText, "date_last": asTimeText},
}

// findings implements rootcheck.get_rootcheck_agent.
func (a *API) findings(ctx context.Context, s *agentapi.Selection, args listArgs) (*result.Affected, error) {
	id, err := first(s)
	if err != nil {
		return nil, err
	}
	db, err := a.openKnown(ctx, id)
	if err != nil {
		return nil, err
	}
	for _, status := range args.Filters["status"] {
		if !slices.Contains([]string{"all", "outstanding", "solved"}, status) {
			return nil, errcode.New(errcode.BadFindingStatus, status)
		}
	}
	l, err := a.newListing(findingView, &args)
	if err != nil {
		return nil, err
	}
	r := &result.Affected{
		AllMsg: "All selected rootcheck information was returned", SomeMsg: "Some rootcheck information was not returned",
		NoneMsg: "No rootcheck information was returned",
	}
	return r, l.addTo(ctx, r, db)
}

// lastRootcheck implements rootcheck.get_last_scan.
func (a *API) lastRootcheck(ctx context.Context, s *agentapi.Selection, _ agentArgs) (*result.Affected, error) {
	id, err := first(s)
	if err != nil {
		return nil, err
	}
	var last scan
	db, err := a.openKnown(ctx, id)
	if err == nil {
		last, err = readScan(ctx, db, "SELECT "+rootcheckStart+", "+rootcheckEnd)
	}
	if err != nil && !errors.Is(err, errNoDatabase) {
		return nil, err
	}
	return last.answer("rootcheck", asTimeText), nil
}

// clearFindings implements rootcheck.clear.
func (a *API) clearFindings(ctx context.Context, s *agentapi.Selection, _ agentArgs) (*result.Affected, error) {
	r := &result.Affected{
		AllMsg: "Rootcheck database was cleared on returned agents", SomeMsg: "Rootcheck database was not cleared on some agents",
		NoneMsg: "No rootcheck database was cleared",
	}
	return r, clearEach(ctx, r, s, func(id agent.ID) error { return a.clear(ctx, id, "rootcheck delete") })
}
