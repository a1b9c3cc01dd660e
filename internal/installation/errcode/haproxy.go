package errcode

// Codes of the HAProxy helper, which Wazuh added after 4.7.5
// (docs/reference/errors.md#all-numbers).
const (
	ProxyServerTimeout Code = 3041
	ProxyConfig        Code = 3042
	ProxyInit          Code = 3043
	ProxyUnreachable   Code = 3044
	ProxyRefused       Code = 3045
	ProxyCredentials   Code = 3046
	ProxySpecification Code = 3047
	ProxyProcess       Code = 3048
	ProxyResponse      Code = 3049
)

// proxyCodes defines these codes and is read-only.
var proxyCodes = map[Code]definition{
	ProxyServerTimeout: {ClassProxy, "Server status check timed out after adding new servers", ""},
	ProxyConfig:        {ClassProxy, "User configuration is not valid", "Correct <haproxy_helper> in etc/ossec.conf."},
	ProxyInit:          {ClassProxy, "Could not initialize Proxy API", ""}, //nolint:misspell // Wazuh's spelling
	ProxyUnreachable:   {ClassProxy, "Could not connect to the HAProxy dataplane API", "Check <haproxy_address> and <haproxy_port>."},
	ProxyRefused:       {ClassProxy, "Could not connect to HAProxy", ""},
	ProxyCredentials:   {ClassProxy, "Invalid credentials for the Proxy API", "Check <haproxy_user> and <haproxy_password>."},
	ProxySpecification: {ClassProxy, "Invalid HAProxy Dataplane API specification configured", ""},
	ProxyProcess:       {ClassProxy, "Could not detect a valid HAProxy process linked to the Dataplane API", ""},
	ProxyResponse:      {ClassProxy, "Unexpected response from HAProxy Dataplane API", ""},
}
