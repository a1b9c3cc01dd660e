package searchapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"testudo/internal/analysis/alerts/alertquery"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/platform/lazyregexp"
)

// ReferenceOf returns the text by which Get finds an alert, such as "node01:20260514-0-4711-c5e03a9".
// It has no slash or space, whatever the node's name and the position are.
func ReferenceOf(row *alertsearch.Row) string {
	return url.QueryEscape(row.Node) + ":" + url.PathEscape(row.Reference().String())
}

func parseReference(text string) (node string, at alertsearch.Position, err error) {
	node, position, _ := strings.Cut(text, ":")
	node, nodeErr := url.QueryUnescape(node)
	position, positionErr := url.PathUnescape(position)
	if at, err = alertsearch.ParsePosition(position); err != nil || nodeErr != nil || positionErr != nil {
		return "", at, fmt.Errorf("%.80q is neither the reference of a listed alert nor an id such as 1797629512.123", text)
	}
	return node, at, nil
}

// idForm matches an alert's own id, which begins with its time in Unix seconds.
var idForm = lazyregexp.New(`^(\d{1,11})\.\d{1,20}$`)

const (
	// idMargin is how far an alert's timestamp may be from the time in its id.
	idMargin = 10 * time.Minute

	// maxNamesakes is the most alerts with the same id that an error lists.
	maxNamesakes = 20

	whyNoAlert = "Its file may have been deleted or replaced, or you may lack the permission agent:read for its agent."
)

func (s *Service) get(ctx context.Context, who alertsearch.User, r *Request) (*Answer, error) {
	if m := idForm.FindStringSubmatch(r.Reference); m != nil {
		second, _ := strconv.ParseInt(m[1], 10, 64) // the pattern admits only digits
		return s.getByID(ctx, who, r, time.Unix(second, 0).UTC())
	}
	node, at, _ := parseReference(r.Reference) // the request is valid
	found, err := s.cluster.Alert(ctx, who, node, at)
	switch isUnasked := len(s.unasked) > 0 && node != s.node; {
	case err == nil:
		a := newAnswer(nil, nil)
		s.setItem(a, &found.Row)
		return a, nil
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case !errors.Is(err, alertsearch.ErrNoAlert):
		return nil, unavailable("The alert can't be read.", alertsearch.Gap{Node: node, Reason: err.Error()})
	case isUnasked:
		return nil, unavailable("The alert can't be read.", s.unasked...)
	}
	return nil, &Refusal{Status: http.StatusNotFound, Text: "There is no such alert. " + whyNoAlert}
}

func (s *Service) getByID(ctx context.Context, who alertsearch.User, r *Request, raised time.Time) (*Answer, error) {
	q := alertsearch.Query{
		Text: alertquery.Term("id", r.Reference), Archives: r.Archives, Rows: maxNamesakes, JSON: true,
		Since: time.Unix(max(raised.Add(-idMargin).Unix(), 0), 0).UTC().Format(time.RFC3339), Until: raised.Add(idMargin).Format(time.RFC3339),
	}
	found, err := s.cluster.Finish(ctx, who, q, nil)
	if err != nil {
		return nil, err
	}
	a := s.withUnasked(newAnswer(found.Gaps, found.Notes))
	q.Archives = true
	if !r.Archives && len(found.Rows) <= 1 { // an event without an alert can share the id of the next alert
		events, err := s.cluster.Finish(ctx, who, q, nil)
		if err != nil {
			return nil, err
		}
		isOther := func(e alertsearch.Row) bool { return len(found.Rows) == 0 || !isSameEvent(&e, &found.Rows[0]) }
		if i := slices.IndexFunc(events.Rows, isOther); i >= 0 {
			note := "An event in the archives has this id, and isn't shown. To see it, give its reference " + ReferenceOf(&events.Rows[i]) + ", or search the archives (--archives)."
			if len(found.Rows) == 0 && a.Complete {
				return nil, &Refusal{Status: http.StatusNotFound, Text: "No alert has this id. " + note}
			}
			a.Notes = append(a.Notes, note)
		}
	}
	switch {
	case len(found.Rows) == 0 && a.Complete:
		return nil, &Refusal{Status: http.StatusNotFound, Text: "No alert has this id. " + whyNoAlert}
	case len(found.Rows) == 0:
		return nil, unavailable("None of the searched alerts has this id.", a.Gaps...)
	case len(found.Rows) == 1 && found.Older == "":
		s.setItem(a, &found.Rows[0])
		return a, nil
	}
	var references []string
	for i := range found.Rows {
		references = append(references, ReferenceOf(&found.Rows[i]))
	}
	if found.Older != "" {
		references = append(references, "or one of the others that the query id:"+r.Reference+" lists")
	}
	return nil, invalid(fmt.Errorf("several alerts have this id; choose one by its reference: %s", strings.Join(references, ", ")))
}

// setItem makes an alert the result of a Get. Whoever may read the alert gets its advice, as they
// get its description, even without the permission to read rules.
func (s *Service) setItem(a *Answer, row *alertsearch.Row) {
	a.Item = new(itemOf(row))
	if s.advise == nil || row.Rule == 0 {
		return
	}
	advice, note := s.advise(row.Citation())
	a.Item.Advice = advice
	if note != "" {
		a.Notes = append(a.Notes, note)
	}
}

// isSameEvent reports whether an archived event is the one that raised an alert.
func isSameEvent(e, alert *alertsearch.Row) bool {
	return e.Node == alert.Node && e.Agent == alert.Agent && e.Rule == alert.Rule && e.Time.Equal(alert.Time)
}

func unavailable(text string, gaps ...alertsearch.Gap) *Refusal {
	for _, gap := range gaps {
		text += " " + GapText(gap)
	}
	return &Refusal{Status: http.StatusServiceUnavailable, Text: text}
}
