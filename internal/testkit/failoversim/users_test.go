package failoversim

import (
	"context"
	"errors"

	"testudo/internal/api/access/userdb"
)

// users is the key space of users, with one key per name. A key's state is the hash of the
// user's password, or empty if there is no such user.
var users = &space{
	name: "user",
	apply: func(state string, op operation) (answer, next string) {
		switch {
		case op.verb == "add" && state != "":
			return "taken", state
		case op.verb != "add" && state == "":
			return "absent", state
		}
		return answerOK, op.arg
	},
	read: func(ctx context.Context, m *master, k key) (hash string, err error) {
		snapshot, err := m.users.Read(ctx)
		if err != nil {
			return "", err
		}
		if u := snapshot.User(k.String()); u != nil {
			hash = u.Hash
		}
		return hash, m.lease.Commit(ctx)
	},
}

func (c *client) changeUser(m *master) {
	op := operation{key: c.pick(users, 2), verb: oneOf(c.rand, "add", "password", "delete")}
	if op.verb != "delete" {
		op.arg = c.token()
	}
	c.updateUser(m, op)
}

func (c *client) updateUser(m *master, op operation) {
	c.call(m, op, func(ctx context.Context) (string, error) {
		_, err := m.users.Update(ctx, func(tx *userdb.Tx) error {
			switch u := tx.Before.User(op.key.String()); {
			case op.verb == "add":
				_, err := tx.AddUser(op.key.String(), op.arg)
				return err
			case u == nil:
				return userdb.ErrNotFound
			case op.verb == "password":
				return tx.SetPassword(u.ID, op.arg)
			default:
				return tx.Delete(userdb.Users, u.ID)
			}
		})
		switch {
		case errors.Is(err, userdb.ErrExists):
			return "taken", nil
		case errors.Is(err, userdb.ErrNotFound):
			return "absent", nil
		}
		return answerOK, err
	})
}
