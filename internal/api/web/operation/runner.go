package operation

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"testudo/internal/api/access/audit"
	"testudo/internal/api/access/auth"
	"testudo/internal/api/call/dapi"
	"testudo/internal/api/call/result"
	"testudo/internal/api/contract"
	"testudo/internal/installation/errcode"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/platform/logging"
)

// Tokens issues the token of a login. *auth.Service implements it.
type Tokens interface {
	NewToken(ctx context.Context, who auth.Identity, authContext json.RawMessage) (string, error)
}

// Config holds the settings and dependencies of a Runner.
type Config struct {
	Calls  dapi.Caller
	Tokens Tokens
	Alerts Alerts
	Audit  *audit.Log // may be nil
	Log    *slog.Logger

	Commands Commands // may be nil

	Node    string // name of this node
	Home    string // absolute path of the node's home directory
	Cluster bool   // the cluster is enabled

	Release *wazuhversion.Current // the version that the node presents; may be nil

	// Nodes returns the names of the master and the connected workers. It is only called
	// if Cluster is set.
	Nodes func(context.Context) ([]string, error)
	// TestudoMaster reports whether this worker's master is a Testudo node. Requests that a
	// Testudo master runs itself don't need the list of nodes. It may be nil.
	TestudoMaster func() bool
	// IsMaster reports whether this node is the master itself; TestudoMaster isn't called
	// then. It may be nil.
	IsMaster func() bool

	Experimental bool          // experimental_features of api.yaml
	Timeout      time.Duration // intervals.request_timeout of api.yaml; 0 means 10 s
}

// Runner runs operations. It is safe for concurrent use.
type Runner struct {
	cfg      Config
	paths    pathCutter
	failures logging.Refusals
	exports  atomic.Int32 // see maxExports
}

// New returns a Runner.
func New(cfg Config) *Runner {
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	return &Runner{cfg: cfg, paths: pathCutter{cfg.Home}}
}

// Input is the part of an HTTP request that an operation reads.
type Input struct {
	Path        map[string]string // the decoded path parameters
	RawQuery    string            // the query as it was sent, without the question mark
	ContentType string            // the value of the Content-Type header, or ""
	Body        []byte
}

// request is a request that has passed the checks of the contract.
type request struct {
	who     auth.Identity
	op      *contract.Operation
	params  params
	body    []byte
	members result.Object // the top-level members, if the body is JSON
}

// Run runs an operation for an authenticated caller. It audits changes, and refusals for
// lack of permission. For a login, the caller must have checked the password, and only
// who.User and who.Address need to be set. The caller must call the answer's Done method.
func (r *Runner) Run(ctx context.Context, who auth.Identity, op *contract.Operation, in Input) *Answer {
	q, err := r.check(op, in)
	if err != nil {
		return problem(err, r.paths)
	}
	q.who = who
	ctx = dapi.WithToken(ctx, who.Token)
	ctx = dapi.WithClient(ctx, who.Address)
	ctx, endAudit := r.beginAudit(ctx, q)
	a, err := r.run(ctx, q)
	switch {
	case errcode.Has(err, errcode.TokenRefused): // the token has ended since this node checked it
		a = Refusal(http.StatusUnauthorized, "Invalid token")
	case err != nil:
		a = r.fail(op, err)
	case op.Deprecated:
		a.Header = deprecationHeader(op)
	}
	endAudit(a)
	return a
}

// check checks a request against the contract, in the order that clients expect
// (docs/internals/http.md#order-of-checks).
func (r *Runner) check(op *contract.Operation, in Input) (q *request, err error) {
	q = &request{op: op, body: in.Body}
	rules := checker{r.cfg.Home}
	if q.members, err = rules.body(op.Body, in.Body); err != nil {
		return nil, err
	}
	if q.params, err = rules.params(op, in); err != nil {
		return nil, err
	}
	if op.Body == nil || op.Body.FreeForm {
		return q, nil
	}
	if err := checkContentType(op.Body, in.ContentType); err != nil {
		return nil, err
	}
	if op.Body.Type == contract.String {
		return q, checkUpload(op.Body, in.Body)
	}
	return q, checkKnown(&op.Body.Schema, q.members)
}

func (r *Runner) run(ctx context.Context, q *request) (*Answer, error) {
	switch {
	case q.op.Experimental && !r.cfg.Experimental:
		return nil, errcode.New(errcode.Experimental, nil)
	case q.who.Stale && (q.op.Method != http.MethodGet || q.op.Path == "/agents/uninstall"): // an unconfirmed token may have been revoked, so allow only reads
		return nil, errcode.New(errcode.NotConnected, nil)
	}
	if special := specials[q.op.String()]; special != nil {
		return special(r, ctx, q)
	}
	if q.op.RawType == "text/csv" {
		return r.askFleet(ctx, q)
	}
	if q.params.flag("wait_for_sync") {
		return r.runAndWait(ctx, q)
	}
	return r.answer(q, r.call(ctx, q, &q.op.Calls[0], nil))
}

// fail converts an operation's error into an answer. It logs errors that have no error
// code, because the answer doesn't show their text.
func (r *Runner) fail(op *contract.Operation, err error) *Answer {
	_, numbered := errcode.As(err)
	if _, refused := errors.AsType[*refusal](err); !numbered && !refused && !errors.Is(err, context.Canceled) {
		r.failures.Log(r.cfg.Log, slog.LevelError, "An API request failed: "+logging.Quote(err.Error()), slog.String("operation", op.String()))
	}
	return problem(err, r.paths)
}

func deprecationHeader(op *contract.Operation) http.Header {
	h := http.Header{"Deprecated": {"true"}}
	if op.Credentials == contract.Basic {
		h.Set("Link", `</ui>; rel="Deprecated"`)
	}
	return h
}

// Do is like Run, for callers in this process. target is an escaped path with its query. Do
// decodes the JSON answer into v, or stores the body as it is if v is a *string or a
// *[]byte. v may be nil. An error answer is returned as an *errcode.Error, whose Code is 0 if
// the request violates the contract. Do refuses the logins, as it checks no password.
func (r *Runner) Do(ctx context.Context, who auth.Identity, method, target string, body []byte, v any) error {
	escaped, rawQuery, _ := strings.Cut(target, "?")
	path, err := url.PathUnescape(escaped)
	op, values, noMatch := contract.Match(method, path)
	if err != nil || noMatch != nil || op.Credentials == contract.Basic ||
		strings.Count(path, "/") != strings.Count(escaped, "/") { // a slash in a value must not select another operation
		return Refusal(http.StatusNotFound, "There is no such operation").err
	}
	in := Input{Path: values, RawQuery: rawQuery, Body: body}
	if op.Body != nil {
		in.ContentType = op.Body.ContentType
	}
	a := r.Run(ctx, who, op, in)
	defer a.Done()
	if a.err != nil {
		return a.err
	}
	if err := a.decode(v); err != nil {
		return errcode.Wrap(errcode.Unspecified, nil, fmt.Errorf("decode the answer of %s: %w", op, err))
	}
	return nil
}
