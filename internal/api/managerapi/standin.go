package managerapi

import (
	"context"
	"fmt"
	"slices"

	"testudo/internal/installation/fault"
	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/unixsock"
)

// frameworkDir holds the code of the original's API.
const frameworkDir = "framework/wazuh"

// ListenAsExecutor makes the socket of wazuh-execd in a home that has the original's
// API but not that daemon. The API asks there before it shows logs or accepts a
// configuration. In other homes the listener is nil. Call it before any function runs.
func (a *API) ListenAsExecutor(uid, gid int) (*unixsock.Listener, error) {
	if !slices.Contains(a.cfg.StandIns, executorDaemon) || !present(a.path(frameworkDir)) {
		return nil, nil
	}
	listener, err := unixsock.Listen(a.path(comSocket), 0o660, uid, gid)
	a.ownsComSocket = err == nil
	return listener, err
}

// AnswerAsExecutor is the handler of that socket. It executes no commands.
func (a *API) AnswerAsExecutor(ctx context.Context, _ *unixsock.Conn, request []byte) []byte {
	switch string(request) {
	case "getconfig logging":
		if a.onlyJSONLog() {
			return []byte(`ok {"logging":{"plain":"no","json":"yes"}}`)
		}
		return []byte(`ok {"logging":{"plain":"yes","json":"no"}}`)
	case "check-manager-configuration":
		err := a.validate(ctx)
		if err == nil {
			return []byte(`{"error":0,"message":"ok"}`)
		}
		finding := err.Error()
		if fault.Has(err, fault.ValidationFound) { // the API adds this number itself
			finding = fmt.Sprint(fault.From(err).Extra)
		}
		return append(jsontext.AppendASCII([]byte(`{"error":1,"message":`), "ERROR: "+finding), '}')
	}
	return []byte("err " + executorDaemon + " is not installed")
}
