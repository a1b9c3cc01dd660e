package dapi

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"testudo/internal/api/call/rbac"
	"testudo/internal/api/call/result"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/jsontext"
)

// Limits of a request, besides Config.RequestBytes.
const (
	maxDepth    = 64
	maxNames    = 4096 // maximum number of arguments, nodes or daemons
	maxNameText = 256  // maximum length of a name in bytes
)

// minTimeout is the default and minimum timeout of a function. It equals Wazuh's
// intervals.request_timeout.
const minTimeout = 10 * time.Second

// RequestType specifies which nodes run a request.
type RequestType string

// Types of requests.
const (
	LocalAny          RequestType = "local_any"          // runs on the node that receives it
	LocalMaster       RequestType = "local_master"       // runs on the master
	DistributedMaster RequestType = "distributed_master" // runs on the nodes that the master selects
)

// Request is a decoded request (docs/internals/dapi.md#requests).
type Request struct {
	Function     result.Callable
	Args         result.Object
	Type         RequestType // not validated here; routing rejects an unknown type
	Wait         bool        // wait for completion, ignoring Timeout
	FromCluster  bool        // the master has already routed the request, so it is not distributed again
	Async        bool
	ClientArg    string // name of the argument in which Wazuh gives the function a local socket client, or ""
	Services     []string
	Permissions  rbac.Permissions
	User         string
	Broadcasting bool
	Nodes        []string
	Timeout      time.Duration // time limit for running the function; at least minTimeout

	RemoveDenied bool // omit denied nodes instead of listing them as failed

	// Token is the user's token in a request of a restricted worker. JSON leaves it out.
	Token string
	// Client is the address of the user's client, which a worker tells a Testudo master. JSON leaves it out too.
	Client netip.Addr
}

var fields = map[string]func(r *Request, value json.RawMessage) error{
	"f":                 func(r *Request, v json.RawMessage) error { return readCallable(v, &r.Function) },
	"f_kwargs":          readArgs,
	"request_type":      func(r *Request, v json.RawMessage) error { return readText(v, (*string)(&r.Type)) },
	"wait_for_complete": func(r *Request, v json.RawMessage) error { return readBool(v, &r.Wait) },
	"from_cluster":      func(r *Request, v json.RawMessage) error { return readBool(v, &r.FromCluster) },
	"is_async":          func(r *Request, v json.RawMessage) error { return readBool(v, &r.Async) },
	"local_client_arg":  func(r *Request, v json.RawMessage) error { return readText(v, &r.ClientArg) },
	"basic_services":    func(r *Request, v json.RawMessage) error { return readTexts(v, &r.Services) },
	"rbac_permissions":  readPermissions,
	"current_user":      func(r *Request, v json.RawMessage) error { return readText(v, &r.User) },
	"broadcasting":      func(r *Request, v json.RawMessage) error { return readBool(v, &r.Broadcasting) },
	"nodes":             func(r *Request, v json.RawMessage) error { return readTexts(v, &r.Nodes) },
	"api_timeout":       readTimeout,
	"debug":             func(_ *Request, v json.RawMessage) error { return readBool(v, new(bool)) },
	"token":             func(r *Request, v json.RawMessage) error { return json.Unmarshal(v, &r.Token) },
	"client":            func(r *Request, v json.RawMessage) error { return json.Unmarshal(v, &r.Client) },
	"remove_denied_nodes": func(r *Request, v json.RawMessage) error {
		return readBool(v, &r.RemoveDenied)
	},
}

// DecodeRequest decodes a request of at most limit bytes. The result shares memory with
// data, which the caller must not modify afterwards. The error is an *errcode.Error that
// is safe to return to the request's sender.
func DecodeRequest(data []byte, limit int) (*Request, error) {
	object, err := result.ReadObject(data, result.Limits{Bytes: limit, Depth: maxDepth})
	if err != nil {
		return nil, undecodable(err)
	}
	r := &Request{Type: LocalMaster, Permissions: rbac.All(), Timeout: minTimeout}
	found := false
	for _, m := range object {
		read, known := fields[m.Name]
		switch {
		case m.Name == "node" || m.Name == "logger":
			return nil, badRequest("got multiple values for keyword argument '%s'", m.Name)
		case !known:
			return nil, badRequest("got an unexpected keyword argument '%.64s'", m.Name)
		case string(m.Value) == "null" && m.Name != "f":
			continue
		}
		if err := read(r, m.Value); err != nil {
			return nil, undecodable(fmt.Errorf("%s: %w", m.Name, err))
		}
		found = found || m.Name == "f"
	}
	if !found {
		return nil, badRequest("'f'")
	}
	return r, nil
}

// badRequest returns error 1000 with a formatted reason.
func badRequest(format string, args ...any) *errcode.Error {
	return errcode.New(errcode.Unspecified, fmt.Sprintf(format, args...))
}

func undecodable(err error) *errcode.Error {
	reason := strings.ReplaceAll(err.Error(), errcode.New(errcode.Unspecified, "result: ").Error(), "")
	return errcode.Wrap(errcode.Unspecified, reason, err)
}

func readArgs(r *Request, v json.RawMessage) (err error) {
	r.Args, err = result.SplitObject(v)
	if err == nil && len(r.Args) > maxNames {
		err = fmt.Errorf("%d arguments, at most %d", len(r.Args), maxNames)
	}
	return err
}

// maxCallable limits the size of the JSON that names the function.
const maxCallable = 64 << 10

func readCallable(v json.RawMessage, to *result.Callable) error {
	if len(v) > maxCallable {
		return fmt.Errorf("%d bytes, at most %d", len(v), maxCallable)
	}
	return to.Split(v)
}

func readPermissions(r *Request, v json.RawMessage) (err error) {
	r.Permissions, err = rbac.Parse(v)
	return err
}

func readBool(v json.RawMessage, to *bool) error {
	if *to = string(v) == "true"; !*to && string(v) != "false" {
		return errors.New("neither true nor false")
	}
	return nil
}

func readText(v json.RawMessage, to *string) error {
	s := jsontext.NewScanner([]byte(v), jsontext.Strict)
	*to = scanName(&s)
	return s.End()
}

// readTexts decodes a list of names. An empty list yields nil, like an absent one.
func readTexts(v json.RawMessage, to *[]string) error {
	s := jsontext.NewScanner([]byte(v), jsontext.Strict)
	var names []string
	for s.Enter('['); s.More(']'); {
		if len(names) == maxNames {
			return fmt.Errorf("a list of more than %d names", maxNames)
		}
		names = append(names, scanName(&s))
	}
	*to = names
	return s.End()
}

// scanName consumes a JSON string of at most maxNameText bytes. It reads null as "".
func scanName(s *jsontext.Scanner[[]byte]) string {
	if s.Accept("null") {
		return ""
	}
	name := s.String()
	if len(name) > maxNameText {
		s.Fail(fmt.Errorf("a string of %d bytes, at most %d", len(name), maxNameText))
		return ""
	}
	return string(name)
}

// maxTimeout is the upper limit for api_timeout.
const maxTimeout = 24 * time.Hour

func readTimeout(r *Request, v json.RawMessage) error {
	seconds, err := strconv.ParseFloat(string(v), 64) // fails for every JSON value except a number
	if err != nil {
		return errors.New("not a number")
	}
	if seconds > minTimeout.Seconds() {
		r.Timeout = time.Duration(min(seconds, maxTimeout.Seconds()) * float64(time.Second))
	}
	return nil
}

// JSON encodes the request for another node. Like Wazuh, it writes default values too.
func (r *Request) JSON() []byte { return r.encode(false, false) }

// encode is like JSON. With guarded, it writes the user's token in place of the user's name
// and permissions. With withClient, it writes the address of the user's client.
func (r *Request) encode(guarded, withClient bool) []byte {
	o := make(result.Object, 0, len(fields))
	raw := func(name string, v json.RawMessage) { o = append(o, result.Member{Name: name, Value: v}) }
	put := func(name string, v any) { _ = o.Set(name, v) } // encoding these types can't fail
	args, _ := r.Args.MarshalJSON()                        // can't fail: DecodeRequest has validated the arguments

	put("f", r.Function)
	raw("f_kwargs", args)
	put("request_type", r.Type)
	put("wait_for_complete", r.Wait)
	put("from_cluster", r.FromCluster)
	put("is_async", r.Async)
	put("local_client_arg", orNull(r.ClientArg))
	put("basic_services", r.Services)
	if guarded {
		raw("token", jsontext.AppendUTF8(nil, r.Token))
	} else {
		raw("rbac_permissions", r.Permissions.JSON())
		put("current_user", r.User)
	}
	if withClient && r.Client.IsValid() {
		put("client", r.Client.String())
	}
	put("broadcasting", r.Broadcasting)
	put("nodes", append([]string{}, r.Nodes...))
	put("api_timeout", r.Timeout.Seconds())
	if r.RemoveDenied && !r.FromCluster { // send it only before routing, which is the only step that reads it
		put("remove_denied_nodes", true)
	}
	return o.JSON()
}

func orNull(s string) any {
	if s == "" {
		return nil
	}
	return s
}
