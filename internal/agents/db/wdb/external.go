package wdb

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"strings"
	"sync"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/logging"
)

// ErrBadName is returned for an invalid group name. Such a name isn't sent, because it
// could change the meaning of the command.
var ErrBadName = errors.New("invalid group name")

// External accesses an agent database that belongs to another program, by sending
// commands to its socket. Its methods behave like those of the same name in
// agentdb.Store, as far as the socket's commands allow.
type External struct {
	client *Client
	log    *slog.Logger
	info   unconfirmed
	groups unconfirmed

	partialMu sync.Mutex
	partial   []agent.ID // agents that wazuh-db returned with only some columns; see PendingInfo
}

// NewExternal returns an External that uses client; log may be nil.
func NewExternal(client *Client, log *slog.Logger) *External {
	log = logging.OrDiscard(log)
	return &External{client: client, log: log, info: newUnconfirmed(), groups: newUnconfirmed()}
}

// page sends a request and returns one page of rows as JSON.
func (e *External) page(ctx context.Context, request string) (agentdb.Page, error) {
	status, payload, err := e.client.Call(ctx, request)
	if err != nil {
		return agentdb.Page{}, err
	}
	return agentdb.Page{JSON: payload, More: status == StatusMore}, nil
}

// rowsOf sends a request and decodes the rows of the reply.
func rowsOf[T any](ctx context.Context, e *External, request string) (rows []T, err error) {
	p, err := e.page(ctx, request)
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(p.JSON, &rows); err != nil {
		return nil, errcode.Wrap(errcode.DatabaseRead, "the reply is not a list of rows", err)
	}
	return rows, nil
}

// SQL returns the rows of a statement as a JSON array. It returns
// errcode.DatabaseTooLarge if they don't fit into one reply.
func (e *External) SQL(ctx context.Context, statement string) ([]byte, error) {
	p, err := e.page(ctx, "global sql "+statement)
	return p.JSON, err
}

// Tasks returns a client for Wazuh's task database, which is served on the same socket.
func (e *External) Tasks() Tasks { return Tasks{e} }

// Tasks is the database of Wazuh's task manager, which tracks agent upgrades.
type Tasks struct{ e *External }

// SQL runs a statement on the task database, like External.SQL.
func (t Tasks) SQL(ctx context.Context, statement string) ([]byte, error) {
	p, err := t.e.page(ctx, "task sql "+statement)
	return p.JSON, err
}

// globalCommand returns "global VERB {...}". fields alternates member names and values;
// nil values are omitted.
func globalCommand(verb string, fields ...any) string {
	out := append(append([]byte("global "), verb...), " {"...)
	first := true
	for i := 1; i < len(fields); i += 2 {
		name, value := fields[i-1].(string), fields[i]
		if p, is := value.(*string); is {
			if p == nil {
				continue
			}
			value = *p
		}
		if !first {
			out = append(out, ',')
		}
		first = false
		out = append(jsontext.AppendRaw(out, name), ':')
		switch v := value.(type) {
		case string:
			out = jsontext.AppendRaw(out, v)
		case agent.ID:
			out = strconv.AppendInt(out, int64(v), 10)
		case int64:
			out = strconv.AppendInt(out, v, 10)
		}
	}
	return string(append(out, '}'))
}

// InsertAgent adds an agent.
func (e *External) InsertAgent(ctx context.Context, a agentdb.NewAgent) error {
	return e.client.run(ctx, globalCommand("insert-agent", "id", a.ID, "name", a.Name, "date_add", a.DateAdd, "ip", a.IP,
		"register_ip", a.RegisterIP, "internal_key", a.InternalKey, "group", a.Group))
}

// RenameAgent changes an agent's name.
func (e *External) RenameAgent(ctx context.Context, id agent.ID, name string) error {
	return e.client.run(ctx, globalCommand("update-agent-name", "id", id, "name", name))
}

// UpdateData writes all the data that an agent reports about itself.
func (e *External) UpdateData(ctx context.Context, d agentdb.Data) error {
	return e.client.run(ctx, globalCommand("update-agent-data", "id", d.ID, "os_name", d.OSName, "os_version", d.OSVersion,
		"os_major", d.OSMajor, "os_minor", d.OSMinor, "os_codename", d.OSCodename, "os_platform", d.OSPlatform,
		"os_build", d.OSBuild, "os_uname", d.OSUname, "os_arch", d.OSArch, "version", d.Version, "config_sum", d.ConfigSum,
		"merged_sum", d.MergedSum, "manager_host", d.ManagerHost, "node_name", d.NodeName, "agent_ip", d.AgentIP,
		"connection_status", d.ConnectionStatus, "sync_status", d.SyncStatus,
		"group_config_status", d.GroupConfigStatus, "labels", d.Labels))
}

// UpdateKeepalive records a keep-alive from an agent.
func (e *External) UpdateKeepalive(ctx context.Context, id agent.ID, status, sync string) error {
	return e.client.run(ctx, globalCommand("update-keepalive", "id", id, "connection_status", status, "sync_status", sync))
}

// DeleteAgent removes an agent.
func (e *External) DeleteAgent(ctx context.Context, id agent.ID) error {
	return e.client.run(ctx, fmt.Sprintf("global delete-agent %d", id))
}

// RemoveFiles deletes the agents' own databases. A missing database is not an error.
func (e *External) RemoveFiles(ctx context.Context, ids []agent.ID) error {
	const batchSize = 4096 // ids per request, about 45 kB
	for len(ids) > 0 {
		n := min(len(ids), batchSize)
		var b strings.Builder
		b.WriteString("wazuhdb remove")
		for _, id := range ids[:n] {
			b.WriteByte(' ')
			b.WriteString(id.String())
		}
		if err := e.client.run(ctx, b.String()); err != nil {
			return err
		}
		ids = ids[n:]
	}
	return nil
}

// AgentInfo returns the agent's whole row.
func (e *External) AgentInfo(ctx context.Context, id agent.ID) (agentdb.Page, error) {
	return e.page(ctx, fmt.Sprintf("global get-agent-info %d", id))
}

// ResetConnections sets all connected agents to disconnected.
func (e *External) ResetConnections(ctx context.Context, sync string) error {
	return e.client.run(ctx, "global reset-agents-connection "+sync)
}

// InsertGroup adds a group.
func (e *External) InsertGroup(ctx context.Context, name string) error {
	if err := checkName(name); err != nil {
		return err
	}
	return e.client.run(ctx, "global insert-agent-group "+name)
}

// DeleteGroup removes a group from the table and from all agents.
func (e *External) DeleteGroup(ctx context.Context, name string) error {
	if err := checkName(name); err != nil {
		return err
	}
	return e.client.run(ctx, "global delete-group "+name)
}

func checkName(name string) error {
	if err := agent.CheckGroupName(name); err != nil {
		return fmt.Errorf("%w: %w", ErrBadName, err)
	}
	return nil
}

// quote returns text as an SQL string literal. It drops everything from the first NUL
// byte.
func quote(text string) string {
	text, _, _ = strings.Cut(text, "\x00")
	return "'" + strings.ReplaceAll(text, "'", "''") + "'"
}
