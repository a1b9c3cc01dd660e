package agenttable

import (
	"context"
	"errors"
	"strings"
	"time"

	"testudo/internal/platform/sqlitedb"
)

// Memory holds agents' databases in memory, for trying rules without a node. Every agent
// exists and starts with empty tables. The zero value is ready to use. It is not safe
// for concurrent use.
type Memory struct {
	agents map[string]*sqlitedb.Conn
}

// Query executes a request "agent ID COMMAND" and returns the reply.
func (m *Memory) Query(_ context.Context, request string) (string, error) {
	id, command, _ := strings.Cut(strings.TrimPrefix(request, "agent "), " ")
	c := m.agents[id]
	if c == nil {
		var err error
		if c, err = sqlitedb.OpenMemory(); err != nil {
			return "", err
		}
		if err := sqlitedb.Exec(c, "BEGIN"); err != nil {
			return "", errors.Join(err, c.Close())
		}
		if err := Create(c, Newest); err != nil {
			return "", errors.Join(err, c.Close())
		}
		if m.agents == nil {
			m.agents = map[string]*sqlitedb.Conn{}
		}
		m.agents[id] = c
	}
	return Run(c, Newest, command, time.Now())
}

// Post is Query without the reply.
func (m *Memory) Post(ctx context.Context, request string) error {
	_, err := m.Query(ctx, request)
	return err
}

// Close discards the databases.
func (m *Memory) Close() (err error) {
	for _, c := range m.agents {
		err = errors.Join(err, c.Close())
	}
	m.agents = nil
	return err
}
