package operation

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"testudo/internal/api/call/rbac"
	"testudo/internal/api/functions/alertsearch"
	"testudo/internal/api/functions/searchapi"
	"testudo/internal/installation/errcode"
)

// Alerts searches the alerts of all nodes. *searchapi.Service implements it.
type Alerts interface {
	Run(ctx context.Context, who alertsearch.User, r searchapi.Request) (*searchapi.Answer, error)
}

// defaultTimeout stands in for a Config.Timeout of 0.
const defaultTimeout = 10 * time.Second

// searchAlerts returns the handler of an operation on alerts. It sends no call of the contract,
// because a search asks each node several times.
func searchAlerts(operation searchapi.Operation) func(*Runner, context.Context, *request) (*Answer, error) {
	return func(r *Runner, ctx context.Context, q *request) (*Answer, error) {
		if q.who.Permissions.DeniesAll("agent:read", "agent:id") {
			return nil, rbac.Denied("agent:id")
		}
		search := searchapi.Request{Operation: operation}
		params, err := json.Marshal(q.params)
		if err != nil {
			return nil, err
		}
		if err := json.Unmarshal(params, &search); err != nil {
			return nil, err
		}
		if !q.params.flag("wait_for_complete") && !search.Progress && operation != searchapi.Follow { // the last two limit themselves
			var cancel context.CancelFunc
			ctx, cancel = context.WithTimeout(ctx, cmp.Or(r.cfg.Timeout, defaultTimeout))
			defer cancel()
		}
		found, err := r.cfg.Alerts.Run(ctx, alertsearch.User{Name: q.who.User, Permissions: q.who.Permissions}, search)
		if refused, ok := errors.AsType[*searchapi.Refusal](err); ok {
			return refuseSearch(refused)
		}
		if errors.Is(err, context.DeadlineExceeded) {
			late := errcode.New(errcode.APITimeout, nil)
			late.Remedy = "Add wait_for_complete=true, or search a shorter period."
			return nil, late
		}
		if err != nil {
			return nil, err
		}
		return renderSearch(found, q.params.flag("pretty"))
	}
}

func refuseSearch(refused *searchapi.Refusal) (*Answer, error) {
	a := Refusal(refused.Status, refused.Text)
	if refused.Mistake == nil {
		return a, nil
	}
	place, err := json.Marshal(refused.Mistake)
	a.body = fmt.Appendf(problemHead(a.err.Title, refused.Text), `, "mistake": %s}`+"\n", place)
	return a, err
}

// renderSearch doesn't use a printer, which would rewrite an alert that has a member named
// like the cluster protocol's timestamps.
func renderSearch(found *searchapi.Answer, pretty bool) (*Answer, error) {
	envelope := struct {
		Data    *searchapi.Answer `json:"data"`
		Message string            `json:"message,omitempty"`
		Error   int               `json:"error"`
	}{Data: found}
	switch {
	case found.Search != nil && !found.Done:
		envelope.Message, envelope.Error = "The search isn't done; repeat the request with now="+found.Now, someFailed
	case !found.Complete:
		envelope.Message, envelope.Error = "Some alerts couldn't be searched; see data.gaps", someFailed
	}
	indent := ""
	if pretty {
		indent = "   "
	}
	body, err := searchapi.Encode(envelope, indent)
	return &Answer{Status: http.StatusOK, ContentType: typeJSON, body: body}, err
}
