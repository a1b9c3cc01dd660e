package agentapi

import (
	"context"
	"strconv"
	"time"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/query"
	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/sorted"
)

const taskStatus = "task:status"

// errNoTasks is returned on a node without a task database.
var errNoTasks = errcode.New(errcode.DatabaseUnreachable, "this node has no task database")

// taskFields describes the task table for API queries (docs/internals/functions.md#tasks).
var taskFields = []query.Field{
	{Name: "task_id", Column: "TASK_ID", Kind: query.Number},
	{Name: "agent_id", Column: "AGENT_ID", Kind: query.Number},
	{Name: "node", Column: "NODE"},
	{Name: "module", Column: "MODULE"},
	{Name: "command", Column: "COMMAND"},
	{Name: "create_time", Column: "CREATE_TIME", Kind: query.Timestamp},
	{Name: "last_update_time", Column: "LAST_UPDATE_TIME", Kind: query.Timestamp},
	{Name: "status", Column: "STATUS"},
	{Name: "error_message", Column: "ERROR_MESSAGE"},
}

// taskFilters maps a filter's name to the field that it tests, where the two names
// differ.
var taskFilters = map[string]string{"task_list": "task_id", "agent_list": "agent_id"}

type tasksArgs struct {
	query.Args
	Filters query.Filters `json:"filters"`
}

// tasks implements get_task_status: it lists agent upgrade tasks.
func (a *API) tasks(ctx context.Context, c *dapi.Call, args tasksArgs) (result.Result, error) {
	if !c.Permissions.Allows(taskStatus, noResource+":*") {
		return nil, rbac.Denied(noResource)
	}
	if a.cfg.Tasks == nil {
		return nil, errNoTasks
	}
	req, err := args.TableRequest(defaultLimit)
	if err != nil {
		return nil, err
	}
	always := []string{"task_id"}
	if req.Distinct {
		always = nil
	}
	t := &query.Table{From: "TASKS", Key: "task_id", Fields: taskFields, Now: a.cfg.Now, Plain: true}
	fields, err := t.Selected(req.Select, always)
	if err != nil {
		return nil, err
	}
	w, err := tasksWhere(t, args.Filters, &req)
	if err != nil {
		return nil, err
	}
	if err := a.limitTasks(ctx, c.Permissions, w); err != nil {
		return nil, err
	}
	r := &result.Affected{
		AllMsg: "All specified task's status were returned", SomeMsg: "Some status were not returned", NoneMsg: "No status was returned",
	}
	r.Items, r.Total, err = rowReader{pagedSource{a.cfg.Tasks}}.page(ctx, t, w, &req, fields, taskWriter(fields), false)
	return r, err
}

// limitTasks hides the tasks of other agents from a user who may read only some agents. An account
// without agent:read has task:status for its own sake, and keeps all tasks.
func (a *API) limitTasks(ctx context.Context, p rbac.Permissions, w *query.Where) error {
	if p.DeniesAll(agentRead, agentID) {
		return nil
	}
	visible, err := a.Visible(ctx, p, "")
	if visible == nil {
		return err
	}
	var ids []int64
	s := query.Statement{SQL: "SELECT DISTINCT AGENT_ID FROM TASKS ORDER BY AGENT_ID", Columns: 1}
	err = pagedSource{a.cfg.Tasks}.Rows(ctx, s, func(r Row) error {
		if visible(agent.ID(r.Int64(0))) {
			ids = append(ids, r.Int64(0))
		}
		return nil
	})
	if err != nil {
		return err
	}
	return w.In("AGENT_ID", ids)
}

func tasksWhere(t *query.Table, f query.Filters, req *query.Request) (*query.Where, error) {
	w := t.Where()
	for _, name := range sorted.Keys(f) {
		field := name
		if other, ok := taskFilters[name]; ok {
			field = other
		}
		if err := w.Filter(field, f[name]); err != nil {
			return nil, err
		}
	}
	if err := w.Q(req.Q); err != nil {
		return nil, err
	}
	w.Search(req.Search)
	return w, nil
}

// taskWriter returns an encoder for task rows. It omits NULL columns and, unlike
// rowWriter, encodes timestamps as plain strings.
func taskWriter(fields []*query.Field) rowEncoder {
	var scratch []byte
	return func(dst []byte, r Row) []byte {
		dst = append(dst, '{')
		for i, f := range fields {
			if r.Null(i) {
				continue
			}
			if dst[len(dst)-1] != '{' {
				dst = append(dst, ',')
			}
			dst = append(append(append(dst, '"'), f.Name...), `":`...)
			switch {
			case f.Name == "agent_id":
				dst = append(appendID(append(dst, '"'), r.Int64(i)), '"')
			case f.Kind == query.Number:
				dst = strconv.AppendInt(dst, r.Int64(i), 10)
			case f.Kind == query.Timestamp:
				dst = time.Unix(r.Int64(i), 0).UTC().AppendFormat(dst, `"2006-01-02T15:04:05Z"`)
			default:
				scratch = r.AppendText(scratch[:0], i)
				dst = appendText(dst, scratch)
			}
		}
		return append(dst, '}')
	}
}
