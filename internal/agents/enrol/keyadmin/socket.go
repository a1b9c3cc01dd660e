package keyadmin

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/agents/enrol/registrar"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/unixsock"
)

// socketTimeout bounds one request.
const socketTimeout = time.Minute

// socketKeys changes keys through the enrolment socket in the installation directory
// home.
type socketKeys struct{ home string }

// ping returns ErrNoService if no process serves the socket.
func (s socketKeys) ping(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, socketTimeout)
	defer cancel()
	_, err := unixsock.Ask(ctx, s.path(), unixsock.Limits{}, []byte("getconfig auth"))
	return s.explain(err)
}

func (s socketKeys) path() string { return filepath.Join(s.home, layout.EnrolSocket) }

func (s socketKeys) ask(ctx context.Context, m enrolment.Message) (enrolment.Answer, error) {
	answer, err := registrar.Ask(ctx, s.home, socketTimeout, m)
	if answer.Refusal != nil {
		return answer, describeRefusal(answer.Refusal)
	}
	return answer, s.explain(err)
}

// explain adds the socket's path to an error that lacks it.
func (s socketKeys) explain(err error) error {
	switch {
	case unixsock.IsUnserved(err):
		return fmt.Errorf("%s: %w", s.path(), ErrNoService)
	case err == nil, unixsock.IsDialError(err):
		return err
	}
	return fmt.Errorf("ask the enrolment service at %s: %w", s.path(), err)
}

func (s socketKeys) add(ctx context.Context, a Addition) (agent.Key, error) {
	answer, err := s.ask(ctx, enrolment.Message{Function: enrolment.FunctionAdd, Arguments: enrolment.Arguments{
		Name: a.Name, IP: a.Address, ID: a.ID, Key: a.Key, Groups: a.Groups,
		Force: &enrolment.Force{Enabled: a.Replace}, // set no conditions, so that Replace always removes a conflicting agent
	}})
	if err != nil {
		return agent.Key{}, err
	}
	id, err := agent.ParseID(answer.ID)
	if err != nil {
		return agent.Key{}, enrolment.ErrAnswer
	}
	return agent.Key{ID: id, Text: answer.ID, Name: answer.Name, Address: answer.IP, Secret: answer.Key}, nil
}

func (s socketKeys) remove(ctx context.Context, id string, purge bool) error {
	_, err := s.ask(ctx, enrolment.Message{
		Function: enrolment.FunctionRemove, Arguments: enrolment.Arguments{ID: id, Purge: purge},
	})
	return err
}

func (socketKeys) close() error { return nil }

// describeRefusal turns an *enrolment.Refusal into an error for the operator. It
// returns other errors unchanged.
func describeRefusal(err error) error {
	r, ok := errors.AsType[*enrolment.Refusal](err)
	switch {
	case !ok:
		return err
	case r.Code == enrolment.CodeUnknownID:
		return ErrUnknown
	case r.Code == enrolment.CodeMasterChanged:
		return ledger.ErrDeposed
	case r.Code == 0:
		return fmt.Errorf("refused: %q", r.Text)
	}
	if meaning := meanings[r.Code]; meaning != "" {
		return fmt.Errorf("refused: %q (%d): %s", r.Text, r.Code, meaning)
	}
	return fmt.Errorf("refused: %q (%d)", r.Text, r.Code)
}

// meanings explains the error codes of the enrolment socket. It is never modified.
var meanings = map[int]string{
	enrolment.CodeInternal:    "the node's log says why",
	enrolment.CodeAddressUsed: "another agent has this address",
	enrolment.CodeNameUsed:    "another agent has this name, or it is the name of this host",
	enrolment.CodeKey:         "a key has 1 to 128 characters and no spaces",
	enrolment.CodeNoID:        "an id has 1 to 8 digits and is not 0",
	enrolment.CodeIDUsed:      "another agent has this id",
	enrolment.CodeGroups:      "one of the groups does not exist, or there are too many",
}
