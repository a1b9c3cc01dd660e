package registrar

import (
	"context"
	"path/filepath"
	"time"

	"testudo/internal/agents/enrol/enrolment"
	"testudo/internal/installation/layout"
	"testudo/internal/platform/unixsock"
)

// Ask sends one message to the enrolment socket in the installation directory home, and
// waits up to timeout for the answer. The server may be a Testudo node or wazuh-authd.
// A refusal is part of the answer, not an error. The error is a *unixsock.DialError if
// Ask can't connect, and enrolment.ErrAnswer if the answer is malformed.
func Ask(ctx context.Context, home string, timeout time.Duration, m enrolment.Message) (enrolment.Answer, error) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	limits := unixsock.Limits{Message: enrolment.MaxMessage, Reply: enrolment.MaxMessage, Read: timeout, Write: timeout}
	reply, err := unixsock.Ask(ctx, filepath.Join(home, layout.EnrolSocket), limits, m.JSON())
	if err != nil {
		return enrolment.Answer{}, err
	}
	return enrolment.ParseAnswer(reply)
}
