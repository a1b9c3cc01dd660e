package wdb

import (
	"context"
	"errors"
	"log/slog"
	"time"

	"testudo/internal/agents/db/taskdb"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/cjson"
	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/sqlitedb"
)

// taskVerbs returns the verbs of the task database, which Wazuh's wazuh-modulesd uses
// for the upgrades of agents (docs/internals/agentdb.md#the-actor-task).
func (s *Server) taskVerbs() []verb {
	return []verb{
		{name: "sql", group: "db", do: s.taskSQL},
		s.taskVerb("delete_old", "delete old task", s.deleteOldTasks, "timestamp"),
		s.taskVerb("set_timeout", "set timeout task", s.expireTasks, "now", "interval"),
		s.taskVerb("upgrade", "insert task", s.addTask("upgrade"), "agent", "node", "module"),
		s.taskVerb("upgrade_cancel_tasks", "upgrade cancel task", s.cancelTasks, "node"),
		s.taskVerb("upgrade_custom", "insert task", s.addTask("upgrade_custom"), "agent", "node", "module"),
		s.taskVerb("upgrade_get_status", "get upgrade task status", s.taskStatus, "agent", "node"),
		s.taskVerb("upgrade_result", "upgrade result task", s.taskResult, "agent"),
		s.taskVerb("upgrade_update_status", "upgrade update status task", s.setTaskStatus, "agent", "node", "status"),
	}
}

// taskArgs is a verb's JSON argument. It has already been checked to contain the required
// members.
type taskArgs struct{ cjson.Value }

// number returns a numeric member, or 0 if it is missing or has another type.
func (a taskArgs) number(name string) int32 {
	if v := a.Get(name); v.IsNumber() {
		return int32(v.Int())
	}
	return 0
}

func (a taskArgs) string(name string) string { return a.Get(name).Text() }

// taskHandler executes a verb. On success it adds the reply's JSON members to out.
type taskHandler func(ctx context.Context, args taskArgs, out *jsontext.Object) error

// taskVerb returns a verb whose JSON argument must have the required members. title is the
// verb's name in the error reply for a missing member.
func (s *Server) taskVerb(name, title string, handle taskHandler, required ...string) verb {
	return verb{name: name, group: "tasks", do: func(ctx context.Context, text string) reply {
		args, err := decodePrefix(text)
		if err != nil {
			return near("Invalid command parameters", text)
		}
		for _, member := range required {
			hasType := cjson.Value.IsNumber
			if member == "node" || member == "module" || member == "status" {
				hasType = cjson.Value.IsString
			}
			if !hasType(args.Get(member)) {
				return fail("Error " + title + ": 'parsing " + member + " error'")
			}
		}
		var out jsontext.Object
		out.Add("error", 0)
		if err := handle(ctx, taskArgs{args}, &out); err != nil {
			return s.taskError(err)
		}
		members, err := jsontext.Marshal(&out)
		if err != nil {
			return s.taskError(err)
		}
		return okText(string(members))
	}}
}

// taskError returns the reply for an error of the task database.
func (s *Server) taskError(err error) reply {
	if errors.Is(err, taskdb.ErrNoTask) {
		return okText(`{"error":-2}`)
	}
	if !errors.Is(err, taskdb.ErrStatus) {
		s.taskFailures.Fail(s.o.Log, slog.LevelWarn, "Can't use the task database; upgrades of agents fail.", slog.Any("err", err))
	}
	if errors.Is(err, taskdb.ErrOpen) {
		return fail("Couldn't open DB task")
	}
	return okText(`{"error":-1}`)
}

func (s *Server) addTask(command string) taskHandler {
	return func(ctx context.Context, a taskArgs, out *jsontext.Object) error {
		id, err := s.tasks.Add(ctx, taskdb.Task{
			Agent: a.number("agent"), Node: a.string("node"), Module: a.string("module"), Command: command, Created: time.Now().Unix(),
		})
		out.Add("task_id", id)
		return err
	}
}

func (s *Server) taskStatus(ctx context.Context, a taskArgs, out *jsontext.Object) error {
	status, err := s.tasks.Status(ctx, a.number("agent"), a.string("node"))
	if status != "" {
		out.Add("status", status)
	}
	return err
}

func (s *Server) setTaskStatus(ctx context.Context, a taskArgs, _ *jsontext.Object) error {
	return s.tasks.SetStatus(ctx, taskdb.Task{
		Agent: a.number("agent"), Node: a.string("node"), Status: a.string("status"),
		Error: optionalText(a.Get("error_msg")), Updated: time.Now().Unix(),
	})
}

func (s *Server) taskResult(ctx context.Context, a taskArgs, out *jsontext.Object) error {
	t, err := s.tasks.Latest(ctx, a.number("agent"))
	out.Add("task_id", t.ID)
	out.Add("node", t.Node)
	out.Add("module", t.Module)
	out.Add("command", t.Command)
	out.Add("status", t.Status)
	if t.Error != nil {
		out.Add("error_msg", *t.Error)
	}
	out.Add("create_time", t.Created)
	out.Add("update_time", t.Updated)
	return err
}

func (s *Server) cancelTasks(ctx context.Context, a taskArgs, _ *jsontext.Object) error {
	return s.tasks.Cancel(ctx, a.string("node"), time.Now().Unix())
}

func (s *Server) expireTasks(ctx context.Context, a taskArgs, out *jsontext.Object) error {
	next, err := s.tasks.Expire(ctx, int64(a.number("now")), int64(a.number("interval")))
	out.Add("timestamp", next)
	return err
}

func (s *Server) deleteOldTasks(ctx context.Context, a taskArgs, _ *jsontext.Object) error {
	return s.tasks.DeleteUntil(ctx, int64(a.number("timestamp")))
}

func (s *Server) taskSQL(ctx context.Context, statement string) reply {
	const text = "Cannot execute Tasks database query; "
	rows, err := s.tasks.SQL(ctx, statement, replyBytes, s.o.SQLWrites)
	switch {
	case errors.Is(err, taskdb.ErrOpen):
		return s.taskError(err)
	case errors.Is(err, taskdb.ErrWriteRefused):
		return fail(text + "statements that write are refused here (setting agentdb.sql_writes)")
	case err != nil:
		return fail(text + sqlitedb.Text(err))
	}
	return okText(string(rows))
}

// Tasks returns the server's task database for the API's queries.
func (s *Server) Tasks() EmbeddedTasks { return EmbeddedTasks{s.tasks} }

// EmbeddedTasks is like [Tasks], for the task database of a Server.
type EmbeddedTasks struct{ db *taskdb.DB }

// DB returns the underlying task database.
func (t EmbeddedTasks) DB() *taskdb.DB { return t.db }

// SQL runs a query on the task database, like External.SQL.
func (t EmbeddedTasks) SQL(ctx context.Context, statement string) ([]byte, error) {
	rows, err := t.db.SQL(ctx, statement, replyBytes, false)
	switch {
	case errors.Is(err, taskdb.ErrOpen):
		return nil, errcode.Wrap(errcode.DatabaseUnreachable, "the task database", err)
	case err != nil:
		return nil, errcode.Wrap(errcode.DatabaseRefused, "the task database", err)
	case len(rows) > replyBytes:
		return nil, errcode.New(errcode.DatabaseTooLarge, nil)
	}
	return rows, nil
}
