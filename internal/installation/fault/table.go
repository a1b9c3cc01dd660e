package fault

// definition holds the fixed properties of a code.
type definition struct {
	class  Class
	text   string
	advice string
}

// codes is the read-only table of error codes. A message may contain {placeholders},
// which are filled from Error.Extra.
var codes = map[Code]definition{
	Unspecified:       {ClassInternal, "Wazuh Internal Error", "See logs/cluster.log."},
	SocketMissing:     {ClassInternal, "Unable to connect with socket", "Check that the daemon behind this socket is running."},
	SocketTalk:        {ClassInternal, "Error communicating with socket", "Check that the daemon behind this socket is running."},
	DaemonsNotReady:   {ClassBadRequest, `Some Wazuh daemons are not ready yet in node "{node_name}" ({not_ready_daemons})`, "Start the daemons named, or wait until they are up."},
	UnknownComponent:  {ClassBadRequest, "Requested component does not exist", "Check etc/ossec.conf and the component's name."},
	SectionAbsent:     {ClassBadRequest, "Requested section not present in configuration", "Add the section to etc/ossec.conf."},
	OptionsFile:       {ClassInternal, "Internal options file not found", "Restore etc/internal_options.conf."},
	OptionMissing:     {ClassInternal, "Value not found in internal_options.conf", ""},
	OptionNotNumber:   {ClassInternal, "Option has no digits", ""},
	OptionRange:       {ClassInternal, "Option is out of range", ""},
	TemporaryUnusable: {ClassInternal, "Directory '/tmp' needs read, write and execution permission", ""},
	SocketRefused:     {ClassInternal, "Error connecting with socket", "Check that the daemon behind this socket is running."},

	BadOffset:        {ClassBadRequest, "Invalid offset", ""},
	BadLimit:         {ClassBadRequest, "Invalid limit", ""},
	BadSortField:     {ClassBadRequest, "Not a valid sort field ", "Sort by a field that the items have."},
	LimitTooHigh:     {ClassBadRequest, "Specified limit exceeds maximum allowed", "Ask for at most 100,000 items at a time."},
	LimitZero:        {ClassBadRequest, "0 is not a valid limit", "Give a limit of 1 or more."},
	UnknownAgent:     {ClassNotFound, "Agent does not exist", "GET /agents lists the agents."},
	BadSelect:        {ClassBadRequest, "Not a valid select field", "Select fields that the items have."},
	BadNodeType:      {ClassBadRequest, "Invalid node type", "Node types are master and worker."},
	NodeAbsent:       {ClassNotFound, "Node does not exist", "GET /cluster/nodes lists the connected nodes."},
	ExecQueueMissing: {ClassInternal, "'execq' socket has not been created", ""},
	ExecQueueRefused: {ClassInternal, "Connection to 'execq' socket refused", ""},
	ProcessUnknown:   {ClassInternal, "Information on processes is not available", "Check that /proc is mounted and readable."},

	DatabaseRefused:     {ClassBadRequest, "Error in wazuhdb request", "Check the request's parameters."},
	DatabaseUnreachable: {ClassInternal, "Could not connect to wdb socket", "Check that the agent database is running on this node."},
	DatabaseRead:        {ClassInternal, "Error retrieving data from Wazuh DB", ""},
	DatabaseRights:      {ClassInternal, "The permissions database is corrupt", "Restore api/configuration/security/rbac.db from a backup."},
	DatabaseTooLarge:    {ClassInternal, "The answer of the agent database is too large", ""},
	DatabaseCut:         {ClassInternal, "The answer of the agent database was cut off", ""},

	RemoteText:     {ClassCluster, "Cluster", ""},
	BundleWrite:    {ClassBadRequest, "Error creating zip file", "Check the free disk space for queue/cluster."},
	PIDFile:        {ClassInternal, "Error creating PID file", "Check the owner of var/run and the free disk space."},
	ClusterConfig:  {ClassBadRequest, "Error in cluster configuration", "Correct the <cluster> section of etc/ossec.conf."},
	ClusterJSON:    {ClassBadRequest, "Error reading cluster JSON file", "Correct cluster.json, or remove the key named to get its default."},
	ReadConfig:     {ClassBadRequest, "Error reading cluster configuration", "Correct etc/ossec.conf."},
	KeysFromWorker: {ClassCluster, "Client.keys file received in master node", ""},
	DistributedAPI: {ClassInternal, "Error executing distributed API request", "See logs/cluster.log."},
	NotRunning:     {ClassInternal, "Cluster is not running", "Start the node."},
	NotRunningAPI:  {ClassBadRequest, "Cluster is not running, it might be disabled in the configuration", "Start the node, or enable <cluster> in etc/ossec.conf."},
	Directory:      {ClassInternal, "Cannot access directory", "Check the directory's owner and mode."},
	ErrorResponse:  {ClassCluster, "Received an error response", ""},
	SendRequest:    {ClassCluster, "Error sending request", ""},
	MasterTool:     {ClassBadRequest, "Wazuh is running in cluster mode: {EXECUTABLE_NAME} is for the master only. Use it on the node at {MASTER_IP}", ""},

	RequestTimeout: {ClassCluster, "Timeout sending request", "The other node is overloaded or cannot be reached: check its log and the network."},
	APITimeout:     {ClassInternal, "Timeout executing API request", ""},
	UnknownNode:    {ClassCluster, "Unknown node ID", "Check which nodes are connected; the name must match a <node_name> exactly."},
	NotConnected:   {ClassCluster, "Worker node is not connected to master", "Check this node's log to find out why the master is unreachable."},
	CommandTooLong: {ClassCluster, "Length of command exceeds limit", ""},
	Decrypt:        {ClassCluster, "Could not decrypt message", "The <key> of the two nodes differs, or the data was altered in transit."},
	SendMemory:     {ClassCluster, "Error sending request: Memory error.", ""},
	UnknownTask:    {ClassCluster, "Unknown received task name", ""},
	DuplicateName:  {ClassCluster, "Worker node ID already exists", "Two nodes have the same <node_name>, or the earlier connection of this one has not ended yet: names must be unique in a cluster."},
	SameAsMaster:   {ClassCluster, "Connected worker with same name as the master", "Give the worker a <node_name> of its own in etc/ossec.conf."},
	WrongCluster:   {ClassCluster, "Worker does not belong to the same cluster", "The <name> in the <cluster> section must be the same on the worker and on the master."},
	WrongVersion:   {ClassCluster, "Worker and master versions are not the same", "A Wazuh master accepts only its own version, and a Testudo master any from 4.4.0 to 4.x. On a Testudo worker, set version in etc/testudo.yaml to auto."},
	NoForwarding:   {ClassCluster, "Could not forward DAPI request. Connection not available.", ""},
	FileVanished:   {ClassCluster, "Error sending file. File not found.", ""},
	StringAbsent:   {ClassCluster, "String couldn't be found", ""},
	NotJSON:        {ClassCluster, "JSON couldn't be loaded", ""},
	Chunks:         {ClassCluster, "Error while processing Agent-info chunks", ""},
	ExtraValid:     {ClassCluster, "Error while processing extra-valid files", ""},
	ReceiveTimeout: {ClassCluster, "Timeout while waiting to receive a file", "The transfer took too long: check the network between the nodes, or raise timeout_receiving_file in cluster.json."},
	ReceiveFile:    {ClassCluster, "Error while waiting to receive a file", ""},

	Busy:            {ClassTooMany, "Too many requests at once", "Retry in a moment. If the error persists, check /status for slow requests."},
	NotSynchronised: {ClassCluster, "The master has stored the change, but the node hasn't confirmed it", "Run `testudo ctl why` on the master. The node gets the change by itself once the cause is gone."},
	MasterChanged:   {ClassCluster, "The master has changed", "Repeat the request in a few seconds. A change may or may not have been made."},
	NotReplicated:   {ClassCluster, "The change is on the master's disk, but isn't replicated", "Remove the cause and repeat the request. Until then, workers don't get the change, and a failover undoes it."},
	NotInRelease:    {ClassBadRequest, "The node's release of Wazuh can't run the request", "Upgrade the node, or do without the feature that the error names."},

	PermissionDenied: {ClassPermission, "Permission denied", "Ask an administrator for a role with this permission."},
}
