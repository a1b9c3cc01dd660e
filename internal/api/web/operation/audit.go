package operation

import (
	"cmp"
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"testudo/internal/api/access/audit"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/api/contract"
	"testudo/internal/api/functions/inbox"
	"testudo/internal/installation/errcode"
)

// record is the audit entry of a change that is under way.
type record struct {
	audit.Entry
	q     *request
	pairs audit.Pairs
	store func(audit.Entry)
}

// recordKey is the key of the context's *record, to which Runner.send reports.
type recordKey struct{}

// beginAudit begins the audit record of a request. The caller must run the request with the returned
// context, and then call end. A request that changes nothing gets a line only if it isn't a GET, or
// is refused as a whole or in part for lack of permission. Logins have records of their own.
func (r *Runner) beginAudit(ctx context.Context, q *request) (_ context.Context, end func(*Answer)) {
	if r.cfg.Audit == nil {
		return ctx, func(*Answer) {}
	}
	entry := audit.Entry{User: q.who.User, Address: q.who.Address, Change: q.change(r.cfg.Commands)}
	if entry.Change == noChange {
		return ctx, func(a *Answer) {
			isDenied := a.Status == http.StatusForbidden || a.itemCode == errcode.PermissionDenied
			isLogin := q.op.Credentials == contract.Basic
			if mayWrite(q.op) || isDenied && !isLogin {
				entry.Action = q.op.String()
				entry.Object = q.object(nil).String()
				entry.Status = a.Status
				entry.Code = cmp.Or(a.Code, int(a.itemCode))
				r.cfg.Audit.Record(entry)
			}
		}
	}
	entry.Action = q.op.String()
	kind := dapi.LocalAny
	if r.cfg.Cluster {
		kind = dapi.LocalMaster
	}
	c := &record{Entry: entry, q: q}
	c.begin(ctx, r.cfg.Audit, finder{r.cfg.Calls, kind})
	return context.WithValue(ctx, recordKey{}, c), c.endWithAnswer
}

// change returns the change that the request makes, or noChange.
func (q *request) change(commands Commands) audit.Change {
	switch q.op.ID {
	case runCommand:
		return commands.changeOf(q.params.text("command"), q.params.text("request"))
	case triageAlerts:
		var action inbox.Action
		_ = json.Unmarshal(q.members.Get("action"), &action) // an invalid action keeps the operation's title
		return cmp.Or(triageChanges[action], ChangeOf(q.op))
	}
	return ChangeOf(q.op)
}

// begin looks the names up while their objects still exist, and announces the change.
func (c *record) begin(ctx context.Context, log *audit.Log, objects finder) {
	for _, p := range c.q.op.Params {
		if d, ok := directories[p.Name]; ok {
			c.pairs.Add(d.label, objects.names(ctx, d, c.q.params[p.Name])...)
		}
	}
	if objects.makesAdministrator(ctx, c.q) {
		c.Kind = audit.Administrator
	}
	c.pairs = c.q.object(c.pairs)
	c.Object = c.pairs.String()
	c.store = log.Begin(c.Entry)
}

// noteCall tells the record in ctx, if there is one, about the answer to a call.
func noteCall(ctx context.Context, r *dapi.Request, answer dapi.Answer) {
	c, ok := ctx.Value(recordKey{}).(*record)
	if !ok || c.Outcome != "" || !slices.ContainsFunc(origins()[r.Function.Key()], origin.writes) {
		return
	}
	c.IsOnMaster = answer.IsRecorded
	c.note(answer.Outcome)
}

// note takes the outcome from the answer of the function that makes the change.
func (c *record) note(o result.Outcome) {
	if o.Err != nil {
		c.noteError(o.Err)
		return
	}
	c.Outcome = audit.Success
	switch r := o.Result.(type) {
	case *result.Affected:
		c.noteItems(r)
	case *result.Plain:
		body, _ := result.SplitObject(r.Body) // another form of answer adds nothing
		c.noteData(body.Get("data"))
		c.pairs.Add("history", string(body.Get(dapi.HistoryMember)))
	}
}

// lostAnswers lists the errors after which the change may still have been made.
var lostAnswers = []errcode.Code{
	errcode.APITimeout,
	errcode.RequestTimeout,
	errcode.NotConnected,
	errcode.NotReplicated,
	errcode.MasterChanged,
}

func (c *record) noteError(err *errcode.Error) {
	c.Code = int(err.Code)
	isInterrupted := err.Code == errcode.Unspecified && err.Class != errcode.ClassBadRequest
	switch {
	case err.Code == errcode.PermissionDenied:
		c.Outcome = audit.Denied
	case isInterrupted, slices.Contains(lostAnswers, err.Code):
		c.Outcome = audit.Unknown
	default:
		c.Outcome = audit.Failure
	}
}

// noteItems adds the items that have changed or failed, because a request can select them by a filter.
func (c *record) noteItems(list *result.Affected) {
	var failed []string
	for _, f := range list.Failed {
		if c.Outcome != audit.Denied {
			c.noteError(f.Err)
		}
		for _, id := range f.IDs[:min(len(f.IDs), maxListed)] {
			failed = append(failed, id.String())
		}
	}
	if len(list.Items) > 0 {
		c.Outcome = outcomeOfItems(len(list.Items), len(failed))
	}
	if len(list.Items) != 1 {
		c.pairs.Add("items", strconv.Itoa(len(list.Items)))
	}
	changed := strings.Join(namesOf(list.Items), ",")
	isNamedAlready := strings.Contains(c.Object+" ", "="+changed+" ")
	if !isNamedAlready {
		c.pairs.Add("changed", changed)
	}
	c.pairs.Add("failed", failed...)
}

// noteData reads an answer that isn't a list, such as a revoked acceptance.
func (c *record) noteData(data json.RawMessage) {
	switch c.q.op.ID {
	case runCommand:
		if command := c.q.params.text("command"); command == "t_import" || command == "t_prune" {
			c.Outcome = outcomeOfCommand(unquote(data))
		}
	case triageAlerts:
		var o inbox.Outcome
		_ = json.Unmarshal(data, &o) // another form of answer adds nothing
		c.pairs.Add("alerts", o.Names()...)
		c.Outcome = outcomeOfItems(len(o.Changed), len(o.Skipped))
	case addAPIToken:
		members, _ := result.SplitObject(data) // likewise
		addMembers(&c.pairs, members)
		if string(members.Get("manages_users")) == "true" {
			c.Kind = audit.Administrator
		}
	default:
		members, _ := result.SplitObject(data) // likewise
		addMembers(&c.pairs, members)
	}
}

func (c *record) endWithAnswer(a *Answer) {
	switch {
	case c.Outcome == audit.Success && a.err != nil: // a later step has failed
		c.Outcome = audit.Partial
	case c.Outcome != "":
	case a.err != nil:
		c.noteError(a.err)
	case a.itemCode != 0:
		c.Outcome = audit.Partial
	default:
		c.Outcome = audit.Success
	}
	c.Status = a.Status
	c.Code = cmp.Or(a.Code, int(a.itemCode))
	c.end()
}

func (c *record) end() {
	c.Object = c.pairs.String()
	c.store(c.Entry)
}
