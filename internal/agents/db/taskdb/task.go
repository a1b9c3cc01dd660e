package taskdb

import (
	"context"
	"errors"

	"testudo/internal/platform/sqlitedb"
)

// The statuses of a task.
const (
	Pending    = "Pending"
	InProgress = "In progress"
	Done       = "Done"
	Failed     = "Failed"
	Legacy     = "Legacy" // the agent was upgraded to a version that reports no result
	Cancelled  = "Cancelled"
	TimedOut   = "Timeout"
)

var (
	// ErrNoTask is returned when an agent has no upgrade task, or none that can take
	// the requested status.
	ErrNoTask = errors.New("no such task")

	// ErrStatus is returned by SetStatus for a status that can't be requested.
	ErrStatus = errors.New("invalid status of a task")
)

// Task is one attempt to upgrade an agent. Its times are Unix times.
type Task struct {
	ID      int64
	Agent   int32
	Node    string // the cluster node that performs the upgrade
	Module  string
	Command string // "upgrade" or "upgrade_custom"
	Created int64
	Updated int64 // 0 while the task is pending
	Status  string
	Error   *string // nil if there is no error message
}

const isUpgrade = `COMMAND IN ('upgrade', 'upgrade_custom')`

// Add stores a pending task with t's Agent, Node, Module, Command and Created, and
// returns its id.
func (db *DB) Add(ctx context.Context, t Task) (id int64, err error) {
	err = db.write(ctx, func(c *sqlitedb.Conn) error {
		err := sqlitedb.Exec(c, `INSERT INTO TASKS (AGENT_ID, NODE, MODULE, COMMAND, CREATE_TIME, STATUS)
			VALUES (?1, ?2, ?3, ?4, ?5, ?6)`, t.Agent, t.Node, t.Module, t.Command, t.Created, Pending)
		id = c.LastInsertRowID()
		db.agents.Store(nil)
		return err
	})
	return id, err
}

// Latest returns the agent's newest upgrade task, or ErrNoTask.
func (db *DB) Latest(ctx context.Context, agent int32) (t Task, err error) {
	err = db.write(ctx, func(c *sqlitedb.Conn) (err error) {
		t, err = latest(c, agent)
		return err
	})
	return t, err
}

func latest(c *sqlitedb.Conn, agent int32) (t Task, err error) {
	err = sqlitedb.Select(c, `SELECT TASK_ID, NODE, MODULE, COMMAND, CREATE_TIME, LAST_UPDATE_TIME, STATUS, ERROR_MESSAGE
		FROM TASKS WHERE AGENT_ID = ?1 AND `+isUpgrade+` ORDER BY TASK_ID DESC LIMIT 1`, func(row *sqlitedb.Stmt) error {
		t = Task{
			ID: row.ColumnInt64(0), Agent: agent, Node: row.ColumnText(1), Module: row.ColumnText(2), Command: row.ColumnText(3),
			Created: row.ColumnInt64(4), Updated: row.ColumnInt64(5), Status: row.ColumnText(6),
		}
		if !row.ColumnIsNull(7) {
			t.Error = new(row.ColumnText(7))
		}
		return nil
	}, agent)
	if err == nil && t.ID == 0 {
		err = ErrNoTask
	}
	return t, err
}

// Status returns the status of the agent's newest upgrade task, or "" if there is none.
// node is the node that wants to upgrade the agent. If the task is pending on another node,
// the agent has left that node, so Status deletes the task and returns "".
func (db *DB) Status(ctx context.Context, agent int32, node string) (status string, err error) {
	err = db.write(ctx, func(c *sqlitedb.Conn) error {
		t, err := latest(c, agent)
		switch {
		case errors.Is(err, ErrNoTask):
			return nil
		case err == nil && t.Status == Pending && t.Node != node:
			return sqlitedb.Exec(c, `DELETE FROM TASKS WHERE TASK_ID = ?1`, t.ID)
		}
		status = t.Status
		return err
	})
	return status, err
}

// SetStatus copies Status, Updated and Error from change to the newest upgrade task of
// change.Agent. change.Node is the node that requests this. SetStatus returns ErrStatus or
// ErrNoTask if the change isn't allowed.
//
// Only a task's own node can start it or mark it as Legacy. Any node can end a task in
// progress, because the upgraded agent may connect to another node.
func (db *DB) SetStatus(ctx context.Context, change Task) error {
	required, ownNodeOnly := InProgress, true
	switch change.Status {
	case InProgress:
		required = Pending
	case Done, Failed:
		ownNodeOnly = false
	case Legacy:
	default:
		return ErrStatus
	}
	var message any
	if change.Error != nil {
		message = *change.Error
	}
	return db.write(ctx, func(c *sqlitedb.Conn) error {
		t, err := latest(c, change.Agent)
		if err != nil {
			return err
		}
		if t.Status != required || ownNodeOnly && t.Node != change.Node {
			return ErrNoTask
		}
		return sqlitedb.Exec(c, `UPDATE TASKS SET STATUS = ?2, LAST_UPDATE_TIME = ?3, ERROR_MESSAGE = ?4 WHERE TASK_ID = ?1`,
			t.ID, change.Status, change.Updated, message)
	})
}

// Cancel cancels the pending upgrade tasks of a node at the Unix time now.
func (db *DB) Cancel(ctx context.Context, node string, now int64) error {
	return db.write(ctx, func(c *sqlitedb.Conn) error {
		return sqlitedb.Exec(c, `UPDATE TASKS SET STATUS = ?1, LAST_UPDATE_TIME = ?2 WHERE NODE = ?3 AND STATUS = ?4 AND `+isUpgrade,
			Cancelled, now, node, Pending)
	})
}

// Expire sets tasks to TimedOut if they have been in progress for at least limit seconds at
// the Unix time now. It returns the earliest time at which another task can time out.
func (db *DB) Expire(ctx context.Context, now, limit int64) (next int64, err error) {
	err = db.write(ctx, func(c *sqlitedb.Conn) error {
		err := sqlitedb.Exec(c, `UPDATE TASKS SET STATUS = ?1, LAST_UPDATE_TIME = ?2, ERROR_MESSAGE = NULL
			WHERE STATUS = ?3 AND coalesce(LAST_UPDATE_TIME, 0) + ?4 <= ?2`, TimedOut, now, InProgress, limit)
		if err != nil {
			return err
		}
		return sqlitedb.Select(c, `SELECT min(?1, coalesce(min(LAST_UPDATE_TIME), ?1)) FROM TASKS WHERE STATUS = ?2`,
			func(row *sqlitedb.Stmt) error {
				next = row.ColumnInt64(0) + limit
				return nil
			}, now, InProgress)
	})
	return next, err
}

// DeleteUntil deletes the tasks that were created at or before a Unix time.
func (db *DB) DeleteUntil(ctx context.Context, created int64) error {
	return db.write(ctx, func(c *sqlitedb.Conn) error {
		return sqlitedb.Exec(c, `DELETE FROM TASKS WHERE CREATE_TIME <= ?1`, created)
	})
}

// DeleteOf deletes the tasks of an agent. Most agents have none, and then it rarely opens the file.
func (db *DB) DeleteOf(ctx context.Context, agent int32) error {
	if known := db.agents.Load(); known != nil && !(*known)[agent] {
		return nil
	}
	return db.write(ctx, func(c *sqlitedb.Conn) error {
		if db.agents.Load() == nil {
			agents := map[int32]bool{}
			err := sqlitedb.Select(c, `SELECT DISTINCT AGENT_ID FROM TASKS`, func(row *sqlitedb.Stmt) error {
				agents[int32(row.ColumnInt(0))] = true
				return nil
			})
			if err != nil {
				return err
			}
			db.agents.Store(&agents)
		}
		return sqlitedb.Exec(c, `DELETE FROM TASKS WHERE AGENT_ID = ?1`, agent)
	})
}
