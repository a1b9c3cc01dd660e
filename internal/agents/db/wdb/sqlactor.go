package wdb

import (
	"context"
	"fmt"
	"strings"

	"testudo/internal/installation/errcode"
)

// Querier answers requests in the socket's protocol. [Server] and [Client] implement it.
type Querier interface {
	Query(ctx context.Context, request string) (answer string, err error)
}

// Actor sends commands to one database, whether it is embedded or external.
type Actor struct {
	Querier Querier
	Name    string // the start of each request, such as "agent 001" or "task"
}

// Do sends a command and returns the reply after "ok". Its errors are those of
// [Client.Call].
func (a Actor) Do(ctx context.Context, command string) (string, error) {
	answer, err := a.Querier.Query(ctx, a.Name+" "+command)
	status, payload, _ := strings.Cut(answer, " ")
	switch {
	case err != nil:
		return "", err
	case len(answer) >= MaxReply:
		return "", errcode.New(errcode.DatabaseTooLarge, nil)
	case Status(status) == StatusError:
		return "", errcode.New(errcode.DatabaseRefused, payload)
	case Status(status) != StatusOK:
		return "", errcode.New(errcode.DatabaseRead, fmt.Sprintf("not a reply: %.32q", answer))
	}
	return payload, nil
}

// SQL returns the rows of a statement as a JSON array. It replaces bytes that aren't
// UTF-8, and returns errcode.DatabaseTooLarge if the rows don't fit into one reply.
func (a Actor) SQL(ctx context.Context, statement string) ([]byte, error) {
	rows, err := a.Do(ctx, "sql "+statement)
	return []byte(strings.ToValidUTF8(rows, "\ufffd")), err
}
