// Package contract describes the operations of the HTTP API: their paths, parameters and
// bodies, and the functions that they call.
//
// The source is api/openapi.yaml. "go generate" turns it into table.go, which is static
// data, so a process pays nothing for it at start. Callers must not modify the table.
package contract

//go:generate go run ./generate ../../../api/openapi.yaml table.go

// Operation is one method on one path.
type Operation struct {
	ID     string // unique, such as "listAgents"
	Method string
	Path   string // a template, such as "/agents/{agent_id}/key"
	Tag    string

	Credentials Credentials
	Params      []Param
	Body        *Body // nil if the operation takes none

	// RawType is the content type of the operation's non-JSON answer. An operation with a
	// "raw" parameter sends that answer only on request; other operations always send it.
	// RawType is empty for operations that only answer with JSON.
	RawType string

	// Calls are the functions to call, in order. An operation without any is answered
	// by the node that received it.
	Calls []Call

	// Actions are the permissions that the catalogue lists for the operation. The
	// functions enforce them.
	Actions []string

	Experimental bool // served only if api.yaml enables experimental_features
	Deprecated   bool // the answer has a Deprecated header
}

// Param returns the parameter with the given name, or nil.
func (op *Operation) Param(name string) *Param {
	for i := range op.Params {
		if op.Params[i].Name == name {
			return &op.Params[i]
		}
	}
	return nil
}

// String returns the method and the path template, such as "GET /agents".
func (op *Operation) String() string { return op.Method + " " + op.Path }

// Credentials says how a client identifies itself.
type Credentials int

// The kinds of credentials.
const (
	Token Credentials = iota // a bearer token
	Basic                    // a user name and password
)

// Param is a parameter in the path or the query.
type Param struct {
	Name     string
	In       Location
	Required bool
	Schema
}

// Location is the part of the URL that holds a parameter.
type Location string

// The locations of parameters.
const (
	InPath  Location = "path"
	InQuery Location = "query"
)

// Schema describes the values that a parameter or a member of a body accepts.
type Schema struct {
	Type    Type   // empty accepts any JSON value
	Format  Format // for strings
	Enum    []string
	Default JSON

	Minimum, Maximum     Bound // for numbers
	MinLength, MaxLength int   // for strings, in characters; 0 is no limit

	Items    *Schema // for arrays
	MinItems int

	Members       []Member // for objects
	MinProperties int
}

// Type is the JSON type of a value.
type Type string

// The types of values. In a query, the items of an array are separated by commas.
const (
	String  Type = "string"
	Integer Type = "integer"
	Number  Type = "number"
	Boolean Type = "boolean"
	Array   Type = "array"
	Object  Type = "object"
)

// JSON is an encoded JSON value. The empty string means "not given", which differs from
// "null".
type JSON string

// Bound is an optional, inclusive limit.
type Bound struct {
	Set   bool
	Value int
}

// Member is a member of a JSON object.
type Member struct {
	Name     string
	Required bool
	Schema
}

// Body describes the body of a request. Its Type is Object for JSON, and String for an
// uploaded UTF-8 text.
type Body struct {
	ContentType string
	Required    bool
	Schema

	// FreeForm allows top-level members that the schema doesn't list. Nested objects always
	// allow unlisted members.
	FreeForm bool
}

// Call is a call of a function through the distributed API.
type Call struct {
	Module, Function string
	Arguments        []Argument

	RequestType    string // "local_any", "local_master" or "distributed_master"
	StandaloneType string // if set, replaces RequestType while the cluster is disabled
	IsAsync        bool
	Broadcast      Broadcast
	TimeLimit      TimeLimit

	NodeList           bool   // the request carries the names of the cluster's nodes
	DeniedNodesRemoved bool   // nodes that the user may not read are left out silently
	ClusterClient      string // the argument in which the function gets a cluster client
	PermissionsSent    bool   // the request carries the user's permissions
	UserSent           bool   // the request carries the user's name
}

// Broadcast says when a call goes to all nodes.
type Broadcast string

// The conditions for a broadcast.
const (
	NoBroadcast        Broadcast = ""
	BroadcastAllAgents Broadcast = "all-agents" // agents_list is absent or "all"
	BroadcastAllNodes  Broadcast = "all-nodes"  // nodes_list is absent or "all"
	BroadcastCluster   Broadcast = "cluster"    // the cluster is enabled
)

// TimeLimit says when the request timeout applies to a call.
type TimeLimit string

// The conditions for the request timeout.
const (
	LimitUnlessWaiting TimeLimit = "" // the timeout applies unless wait_for_complete is true
	LimitNever         TimeLimit = "never"
	LimitAlways        TimeLimit = "always"
)

// Argument says where one argument of a function comes from.
type Argument struct {
	Name string

	// Exactly one of these sources is set.
	From            string     // a parameter; in a login, "user" is the user's name
	FromBody        string     // a member of the body; "text" is a whole uploaded text
	FromBodyMembers []string   // an object with these members of the body
	FromToken       string     // a claim of the token; "*" is all of them
	FromFirstCall   bool       // the result of the operation's first call
	Members         []Argument // an object made of further arguments
	Value           JSON       // a constant

	Form       Form     // how the parameter is parsed
	Default    JSON     // used if the parameter is absent; "today" for FormDate
	AllBecomes JSON     // replaces a list that contains "all"
	Wrapped    bool     // the value becomes a list with one item
	Prefix     string   // a query that is prepended to the parameter, separated by ";"
	Replaced   []string // a pair: the substring to find in the value, and its replacement

	ClusterOnly bool // passed only while the cluster is enabled
}

// Form is a way to turn a parameter into an argument.
type Form string

// The forms of arguments. The empty form passes the value as it is.
const (
	FormSort           Form = "sort" // an object with fields and order
	FormSortFields     Form = "sort.fields"
	FormSortAscending  Form = "sort.ascending"
	FormSearch         Form = "search" // an object with value and negation
	FormSearchValue    Form = "search.value"
	FormSearchNegation Form = "search.negation"
	FormDate           Form = "date"
)
