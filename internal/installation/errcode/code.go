package errcode

import "strconv"

// Code is a Wazuh error number (docs/reference/errors.md).
type Code int

// Codes that the cluster uses. Code.Text returns the message of each.
const (
	Unspecified         Code = 1000 // any unexpected error; the extra message gives the reason
	SocketMissing       Code = 1013 // a daemon's Unix socket is unreachable
	SocketIO            Code = 1014 // communication with a daemon's socket failed
	DaemonsNotReady     Code = 1017 // daemons aren't ready; Error.Extra has "node_name" and "not_ready_daemons"
	UnknownComponent    Code = 1101 // the component is unknown or its configuration is unreadable
	SectionAbsent       Code = 1106 // a section is not in the configuration
	OptionsFile         Code = 1107 // the file of internal options is missing
	OptionMissing       Code = 1108 // an internal option is missing
	OptionNotNumber     Code = 1109 // an internal option is not a number
	OptionRange         Code = 1110 // an internal option is out of its range
	TemporaryUnusable   Code = 1119 // the temporary directory is unusable
	SocketRefused       Code = 1121 // a socket refuses connections
	BadOffset           Code = 1400
	BadLimit            Code = 1401
	BadSortField        Code = 1403
	LimitTooHigh        Code = 1405
	LimitZero           Code = 1406
	UnknownAgent        Code = 1701
	BadSelect           Code = 1724
	BadNodeType         Code = 1728
	NodeAbsent          Code = 1730
	ExecQueueMissing    Code = 1901
	ExecQueueRefused    Code = 1902
	ProcessUnknown      Code = 1913
	DatabaseRefused     Code = 2003 // the agent database answered with an error
	DatabaseUnreachable Code = 2005
	DatabaseRead        Code = 2007
	UserDBCorrupt       Code = 2008 // the RBAC database is corrupt
	DatabaseTooLarge    Code = 2009
	DatabaseCut         Code = 2010

	// The agent database's HTTP socket, which Wazuh added after 4.7.5.
	DatabaseHTTPConnect Code = 2011
	DatabaseHTTPRefused Code = 2012
	DatabaseHTTPSend    Code = 2013
	DatabaseHTTPTimeout Code = 2014
	DatabaseHTTPScheme  Code = 2015
	DatabaseHTTPPath    Code = 2016
	DatabaseHTTPStates  Code = 2017

	RemoteText       Code = 3000 // a peer sent a plain-text "err" reply; its text is the extra message
	BundleWrite      Code = 3001
	PIDFile          Code = 3002
	FileHandling     Code = 3003 // added after Wazuh 4.7.5
	ClusterConfig    Code = 3004
	ClusterJSON      Code = 3005
	ReadConfig       Code = 3006
	KeysFromWorker   Code = 3007
	DistributedAPI   Code = 3009
	NotRunning       Code = 3012
	NotRunningAPI    Code = 3013
	Directory        Code = 3015
	ErrorResponse    Code = 3016
	SendRequest      Code = 3018
	MasterTool       Code = 3019 // the tool runs only on the master; Error.Extra has "EXECUTABLE_NAME" and "MASTER_IP"
	RequestTimeout   Code = 3020
	APITimeout       Code = 3021
	UnknownNode      Code = 3022
	NotConnected     Code = 3023
	CommandTooLong   Code = 3024
	Decrypt          Code = 3025
	SendMemory       Code = 3026
	UnknownTask      Code = 3027
	DuplicateName    Code = 3028
	SameAsMaster     Code = 3029
	WrongCluster     Code = 3030
	WrongVersion     Code = 3031
	NoForwarding     Code = 3032
	FileVanished     Code = 3034
	StringAbsent     Code = 3035
	NotJSON          Code = 3036
	Chunks           Code = 3037
	ExtraValid       Code = 3038
	ReceiveTimeout   Code = 3039
	ReceiveFile      Code = 3040
	PayloadTooLarge  Code = 3050 // added after Wazuh 4.7.5
	TooManyDivided   Code = 3051 // added after Wazuh 4.7.5
	BadFileParameter Code = 3052 // added after Wazuh 4.7.5
	BundleTooLarge   Code = 3053 // added after Wazuh 4.7.5
	InvalidNodeName  Code = 3060 // added after Wazuh 4.7.5
	Busy             Code = 3090 // too many concurrent requests; Wazuh doesn't have this code
	NotSynchronised  Code = 3091 // a change hasn't reached a node; Wazuh doesn't have this code
	MasterChanged    Code = 3092 // ledger.ErrDeposed: the outcome is unknown; Wazuh doesn't have this code
	NotReplicated    Code = 3093 // a change is only on the master's disk; Wazuh doesn't have this code
	NotInRelease     Code = 3094 // the node's release of Wazuh can't run the request; Wazuh doesn't have this code
	NotForWorkers    Code = 3095 // the master doesn't do this for a joined worker; Wazuh doesn't have this code
	TokenRefused     Code = 3096 // the token in a joined worker's request is invalid; Wazuh doesn't have this code
	PermissionDenied Code = 4000
)

// Class is the name of the Python exception class under which an error is sent to other
// nodes. It determines the error's title, and whether its JSON lists the ids of
// affected resources.
type Class string

// All the classes that nodes exchange.
const (
	ClassException     Class = "WazuhException"
	ClassInternal      Class = "WazuhInternalError"
	ClassCluster       Class = "WazuhClusterError"
	ClassBadRequest    Class = "WazuhError"
	ClassPermission    Class = "WazuhPermissionError"
	ClassNotFound      Class = "WazuhResourceNotFound"
	ClassTooMany       Class = "WazuhTooManyRequests"
	ClassNotAcceptable Class = "WazuhNotAcceptable"
	ClassProxy         Class = "WazuhHAPHelperError" // since 4.9.0
)

// Title returns the class's human-readable title, or "" for an unknown class.
func (c Class) Title() string {
	switch c {
	case ClassException:
		return "WazuhException"
	case ClassInternal:
		return "Wazuh Internal Error"
	case ClassCluster:
		return "Wazuh Cluster Error"
	case ClassBadRequest:
		return "Bad Request"
	case ClassPermission:
		return "Permission Denied"
	case ClassNotFound:
		return "Resource Not Found"
	case ClassTooMany:
		return "Too Many Requests"
	case ClassNotAcceptable:
		return "Not Acceptable"
	case ClassProxy:
		return "HAProxy Helper Error"
	}
	return ""
}

// Known reports whether c is one of the Class constants.
func (c Class) Known() bool { return c.Title() != "" }

// hasIDs reports whether errors of the class have the JSON key `ids`.
func (c Class) hasIDs() bool {
	switch c {
	case ClassBadRequest, ClassPermission, ClassNotFound, ClassTooMany, ClassNotAcceptable:
		return true
	}
	return false
}

// HasIDs reports whether the error's JSON includes ids. Only the API's error classes
// do.
func (e *Error) HasIDs() bool { return e.class().hasIDs() }

// Text returns the fixed message of the code, by which peers and administrators
// recognise the error. For an unknown code it returns "Code N".
func (c Code) Text() string {
	if d, ok := define(c); ok {
		return d.text
	}
	return "Code " + strconv.Itoa(int(c))
}

// Class returns the class that the code is normally sent with, or ClassInternal for an
// unknown code.
func (c Code) Class() Class {
	if d, ok := define(c); ok {
		return d.class
	}
	return ClassInternal
}

// Advice returns a short hint for the operator, or "". It is meant for logs, command
// output and the "remediation" of the HTTP API, and is never sent to a peer.
func (c Code) Advice() string {
	d, _ := define(c)
	return d.advice
}
