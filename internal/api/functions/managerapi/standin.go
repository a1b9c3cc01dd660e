package managerapi

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"

	"testudo/internal/installation/errcode"
	"testudo/internal/platform/jsontext"
	"testudo/internal/platform/unixsock"
)

// frameworkDir holds the Python code of Wazuh's API.
const frameworkDir = "framework/wazuh"

// ListenAsExecutor creates the socket of wazuh-execd, so that Testudo can answer in
// that daemon's place. Wazuh's API queries this socket before it shows logs or accepts
// a configuration. ListenAsExecutor returns a nil listener unless Wazuh's API is
// installed, and wazuh-execd is missing or replaced by this node. Call it before any API
// function runs.
func (a *API) ListenAsExecutor() (*unixsock.Listener, error) {
	if !slices.Contains(slices.Concat(a.cfg.StandIns, a.cfg.Embedded), executorDaemon) || !exists(a.path(frameworkDir)) {
		return nil, nil
	}
	listener, err := unixsock.Listen(a.path(comSocket), 0o660)
	a.ownsComSocket = err == nil
	return listener, err
}

// LogFormats says which of ossec.log and ossec.json the API reads to answer requests for
// logs.
func (a *API) LogFormats() json.RawMessage {
	if a.onlyJSONLog() {
		return json.RawMessage(`{"plain":"no","json":"yes"}`)
	}
	return json.RawMessage(`{"plain":"yes","json":"no"}`)
}

// AnswerAsExecutor handles a request on the socket from ListenAsExecutor. It reports
// the log format and validates the configuration, but never executes commands.
func (a *API) AnswerAsExecutor(ctx context.Context, _ *unixsock.Conn, request []byte) []byte {
	switch string(request) {
	case "getconfig logging":
		return fmt.Appendf(nil, `ok {"logging":%s}`, a.LogFormats())
	case "check-manager-configuration":
		err := a.validate(ctx)
		if err == nil {
			return []byte(`{"error":0,"message":"ok"}`)
		}
		finding := err.Error()
		if errcode.Has(err, errcode.ValidationFailed) { // strip the error number: the API adds it again
			finding = fmt.Sprint(errcode.From(err).Extra)
		}
		return append(jsontext.AppendASCII([]byte(`{"error":1,"message":`), "ERROR: "+finding), '}')
	}
	return []byte("err " + executorDaemon + " is not installed")
}
