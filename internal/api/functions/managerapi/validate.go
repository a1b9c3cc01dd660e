package managerapi

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/lazyregexp"
)

// executorDaemon is the Wazuh daemon that validates configurations and restarts the
// node. It need not be installed.
const executorDaemon = "wazuh-execd"

const maxFindings = 100

func (a *API) validation(ctx context.Context, c *dapi.Call, _ noArgs) (result.Result, error) {
	r := &result.Affected{
		SortFields: []string{"name"}, SortCasting: []string{"str"},
		AllMsg:  "Validation was successfully checked in all nodes",
		SomeMsg: "Could not check validation in some nodes",
		NoneMsg: "Could not check validation in any node",
	}
	if a.cfg.Alone {
		r.AllMsg, r.NoneMsg = "Validation was successfully checked", "Could not check validation"
	}
	return a.runIfPermitted(c, "read", r, func() error {
		if err := a.validate(ctx); err != nil {
			return a.failNode(c, r, a.hideQuoted(err))
		}
		item := result.Object{}
		if err := errors.Join(item.Set("name", a.nodeName(c)), item.Set("status", "OK")); err != nil {
			return err
		}
		return r.Add(item)
	})
}

// hasExecutor reports whether the real wazuh-execd is available. It is if Testudo doesn't
// replace it, and either it is installed or another process has created its socket.
func (a *API) hasExecutor() bool {
	return !a.ownsComSocket && !a.ReplacesExecutor() && (a.daemons.Installed(executorDaemon) || exists(a.path(comSocket)))
}

// ReplacesExecutor reports whether this node or "testudo execd" does the work of wazuh-execd.
func (a *API) ReplacesExecutor() bool {
	files, _ := a.daemons.files() // without var/run, no daemon has a pid file
	return slices.Contains(a.cfg.Embedded, executorDaemon) || a.daemons.hasSeparateExecd(files)
}

// validate checks the stored configuration in the same way that update_ossec_conf
// checks a new one. It returns the errors of confText, askExecutor and checkOwn.
func (a *API) validate(ctx context.Context) error {
	if a.hasExecutor() {
		if err := a.askExecutor(ctx); err != nil {
			return err
		}
	}
	text, err := a.confText()
	if err != nil {
		return err
	}
	return a.checkOwn(ctx, text)
}

// askExecutor asks wazuh-execd to validate the stored configuration. It returns
// errcode.ValidationFailed if the configuration is invalid, and ExecQueueMissing,
// SocketMissing, SocketIO or BadAnswer if the request itself fails.
func (a *API) askExecutor(ctx context.Context) error {
	answer, err := a.ask(ctx, comSocket, []byte("check-manager-configuration"))
	switch {
	case errors.Is(err, errNoSocket):
		return errcode.New(errcode.ExecQueueMissing, nil)
	case errcode.Has(err, errcode.SocketRefused):
		return &errcode.Error{
			Code: errcode.SocketMissing, Class: errcode.ClassInternal,
			Extra: "Socket: WAZUH_PATH/" + comSocket + ". Error " + errcode.From(err).Message(), Err: err,
		}
	case err != nil:
		return err
	}
	return parseValidation(answer)
}

// parseValidation converts wazuh-execd's validation reply to an error, or to nil if the
// configuration is valid.
func parseValidation(answer []byte) error {
	var v struct {
		Error   json.RawMessage `json:"error"`
		Message *string         `json:"message"`
	}
	if err := json.Unmarshal(answer, &v); err != nil || v.Error == nil {
		return errcode.Wrap(errcode.BadAnswer, "malformed reply", err)
	}
	if string(v.Error) == "0" {
		return nil
	}
	if v.Message == nil {
		return errcode.New(errcode.BadAnswer, "the reply has no message")
	}
	return errcode.New(errcode.ValidationFailed, strings.Join(findings(*v.Message), ", "))
}

var findingLine = lazyregexp.New(`^.*(?:ERROR|CRITICAL): (.*)$`)

// findings returns the distinct messages of the ERROR and CRITICAL lines in a log. The
// list is cut off after maxFindings messages.
func findings(lines string) (list []string) {
	for line := range strings.SplitSeq(lines, "\n") {
		parts := findingLine.FindStringSubmatch(strings.TrimSuffix(line, "\r"))
		if parts == nil || slices.Contains(list, parts[1]) {
			continue
		}
		if len(list) == maxFindings {
			return append(list, "and more")
		}
		list = append(list, parts[1])
	}
	return list
}

// checkOwn checks that Testudo itself can start with the configuration. It fails with
// errcode.ValidationFailed.
func (a *API) checkOwn(ctx context.Context, text []byte) error {
	var problems []config.Problem
	if a.cfg.Check != nil {
		problems = a.cfg.Check(ctx, text)
	} else {
		_, problems = config.CheckConf(config.ConfPath, bytes.NewReader(text))
	}
	var list []string
	for _, p := range problems {
		finding := p.Text // a problem with an error code has Wazuh's exact wording, so add nothing to it
		if p.Code == 0 {
			finding = a.relative(p.String())
		}
		if p.Severity == config.SeverityError && !slices.Contains(list, finding) {
			list = append(list, finding)
		}
	}
	if len(list) == 0 {
		return nil
	}
	if more := len(list) - maxFindings; more > 0 {
		list = append(list[:maxFindings], fmt.Sprintf("and %d more", more))
	}
	return errcode.New(errcode.ValidationFailed, strings.Join(list, ", "))
}
