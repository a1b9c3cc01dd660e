package fault

// Codes that Wazuh added after 4.7.5 (docs/errors.md#all-numbers).
const (
	MasterOnly       Code = 902 // the operation isn't offered by a worker's API
	PublicVirusTotal Code = 1130
	VirusTotalCheck  Code = 1131
	RuleFileName     Code = 1212 // the name leads out of the directory of rules
	DecoderFileName  Code = 1508 // the name leads out of the directory of decoders
	ReloadFailed     Code = 1914 // the analysis keeps its previous ruleset

	DatabaseHTTPConnect Code = 2011
	DatabaseHTTPRefused Code = 2012
	DatabaseHTTPSend    Code = 2013
	DatabaseHTTPTimeout Code = 2014
	DatabaseHTTPScheme  Code = 2015
	DatabaseHTTPPath    Code = 2016
	DatabaseHTTPStates  Code = 2017
	UpdateService       Code = 2100

	FileHandling       Code = 3003
	ProxyServerTimeout Code = 3041
	ProxyConfig        Code = 3042
	ProxyInit          Code = 3043
	ProxyUnreachable   Code = 3044
	ProxyRefused       Code = 3045
	ProxyCredentials   Code = 3046
	ProxySpecification Code = 3047
	ProxyProcess       Code = 3048
	ProxyResponse      Code = 3049
	PayloadTooLarge    Code = 3050
	TooManyDivided     Code = 3051
	BadFileParameter   Code = 3052
	BundleTooLarge     Code = 3053
	InvalidNodeName    Code = 3060
)

// laterCodes defines the codes of later releases and is read-only.
var laterCodes = map[Code]definition{
	MasterOnly:       {ClassNotFound, "API Endpoint only available on master node", "Send the request to the master's API."},
	PublicVirusTotal: {ClassBadRequest, "Public Virus Total API Key detected", "Use a premium key, or allow public ones under upload_configuration in that node's api.yaml."},
	VirusTotalCheck:  {ClassBadRequest, "Virus Total API request error", "Allow public keys under upload_configuration in that node's api.yaml, or let the node reach VirusTotal."},
	RuleFileName:     {ClassBadRequest, "The file name leads out of the directory of rules", "Give a name without a directory."},
	DecoderFileName:  {ClassBadRequest, "The file name leads out of the directory of decoders", "Give a name without a directory."},
	ReloadFailed:     {ClassBadRequest, "Failed to reload ruleset", "Correct the errors named. Until then, the node uses its previous ruleset."},

	DatabaseHTTPConnect: {ClassInternal, "Could not connect to the wazuh-db unix socket", "Check that the agent database is running on that node."},
	DatabaseHTTPRefused: {ClassBadRequest, "Invalid wazuh-db HTTP request", ""},
	DatabaseHTTPSend:    {ClassBadRequest, "Error sending HTTP request", "Check that the agent database is running on that node."},
	DatabaseHTTPTimeout: {ClassInternal, "The wazuh-db client connection timeout has been exceeded", ""},
	DatabaseHTTPScheme:  {ClassInternal, "Invalid request URL scheme", ""},
	DatabaseHTTPPath:    {ClassInternal, "Invalid unix socket path", "Check that queue/sockets/wdb-http.sock exists on that node."},
	DatabaseHTTPStates:  {ClassException, "Could not retrieve agents synchronization information from wazuh-db", ""},
	UpdateService:       {ClassInternal, "Error in CTI service request", ""},

	FileHandling:       {ClassInternal, "Error during file handling", ""},
	ProxyServerTimeout: {ClassProxy, "Server status check timed out after adding new servers", ""},
	ProxyConfig:        {ClassProxy, "User configuration is not valid", "Correct <haproxy_helper> in etc/ossec.conf."},
	ProxyInit:          {ClassProxy, "Could not initialize Proxy API", ""}, //nolint:misspell // Wazuh's spelling
	ProxyUnreachable:   {ClassProxy, "Could not connect to the HAProxy dataplane API", "Check <haproxy_address> and <haproxy_port>."},
	ProxyRefused:       {ClassProxy, "Could not connect to HAProxy", ""},
	ProxyCredentials:   {ClassProxy, "Invalid credentials for the Proxy API", "Check <haproxy_user> and <haproxy_password>."},
	ProxySpecification: {ClassProxy, "Invalid HAProxy Dataplane API specification configured", ""},
	ProxyProcess:       {ClassProxy, "Could not detect a valid HAProxy process linked to the Dataplane API", ""},
	ProxyResponse:      {ClassProxy, "Unexpected response from HAProxy Dataplane API", ""},
	PayloadTooLarge:    {ClassCluster, "Payload size exceeds maximum allowed limit", ""},
	TooManyDivided:     {ClassCluster, "Too many concurrent divided messages", ""},
	BadFileParameter:   {ClassException, "Invalid cluster file parameter", ""},
	BundleTooLarge:     {ClassInternal, "Decompressed file exceeds the maximum allowed size", "Raise max_zip_size in cluster.json on the receiving node."},
	InvalidNodeName:    {ClassCluster, "Invalid node name format", "Give the worker a <node_name> of letters, digits, '_' and '-'."},
}
