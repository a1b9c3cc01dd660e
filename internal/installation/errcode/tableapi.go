package errcode

// apiCodes defines the API's codes and is read-only.
var apiCodes = map[Code]definition{
	PoolUnusable:         {ClassInternal, "The process for API requests cannot be used", ""},
	PoolBroken:           {ClassInternal, "The process for API requests died", ""},
	MasterOnly:           {ClassNotFound, "API Endpoint only available on master node", "Send the request to the master's API."},
	FileUnreadable:       {ClassInternal, "Error reading file", "Check the file's owner and mode."},
	FileAbsent:           {ClassBadRequest, "File or directory does not exist, or may not be read", "Check the file's name, owner and mode."},
	QueueUnreachable:     {ClassInternal, "Unable to connect to queue", "Check that the daemon that reads this queue is running."},
	QueueSend:            {ClassInternal, "Error communicating with queue", "Check that the daemon that reads this queue is running."},
	QueueMessage:         {ClassBadRequest, "Invalid message to queue", ""},
	NoAgentVersion:       {ClassBadRequest, "Agent version is not known: it never connected", ""},
	BodyNotJSON:          {ClassBadRequest, "Body request is not valid JSON", ""},
	BackupFailed:         {ClassBadRequest, "Backup of the file failed", "Check the free disk space and the directory's owner."},
	NoLogFile:            {ClassInternal, "There is no log file to read", "Check that logs/ossec.log or logs/ossec.json exists."},
	InvalidSection:       {ClassBadRequest, "Invalid section in configuration", "Name a section of etc/ossec.conf."},
	InvalidField:         {ClassBadRequest, "Invalid field in section", "Name a field that the section has."},
	InvalidFileType:      {ClassBadRequest, "Invalid file type, or the content does not match it", "Choose the type that fits the file."},
	AgentFileOnly:        {ClassBadRequest, "Only agent.conf can be uploaded", ""},
	EmptyFile:            {ClassBadRequest, "Empty files are not supported", "Send a file with content."},
	InvalidXML:           {ClassBadRequest, "XML syntax error", "Correct the XML and send it again."},
	ConfigRejected:       {ClassBadRequest, "The configuration is not accepted", ""},
	CheckerFailed:        {ClassBadRequest, "Checking the configuration failed", "Check the configuration and send it again."},
	ConfigUnknown:        {ClassBadRequest, "Requested component configuration does not exist", "Check that the component is enabled and has this configuration."},
	ComponentSilent:      {ClassBadRequest, "Unable to connect to component", "Check that the daemon is running."},
	ComponentFailed:      {ClassInternal, "The component could not answer", ""},
	Experimental:         {ClassNotFound, "Experimental features are disabled", "Enable experimental_features in api/configuration/api.yaml."},
	RemoteCommand:        {ClassBadRequest, "Remote commands are not allowed in an uploaded configuration", "Remove the command, or allow it under upload_configuration in api.yaml."},
	InvalidConfig:        {ClassBadRequest, "Invalid configuration", "Correct the configuration and send it again."},
	ConfigWrite:          {ClassBadRequest, "Error updating configuration", "Check the free disk space and the owner of etc/ossec.conf."},
	ProtectedSection:     {ClassBadRequest, "A protected section of the configuration may not change", "Leave the section as it is, or allow the change under upload_configuration in api.yaml."},
	SectionOfOtherDaemon: {ClassBadRequest, "The configuration does not belong to the component", ""},
	HigherVersions:       {ClassBadRequest, "The configuration must not allow agents of higher versions", "Turn the option off, or allow it under upload_configuration in api.yaml."},
	PublicVirusTotal:     {ClassBadRequest, "Public Virus Total API Key detected", "Use a premium key, or allow public ones under upload_configuration in that node's api.yaml."},
	VirusTotalCheck:      {ClassBadRequest, "Virus Total API request error", "Allow public keys under upload_configuration in that node's api.yaml, or let the node reach VirusTotal."},
	BadStatus:            {ClassBadRequest, "Invalid rule status", "Use enabled, disabled or all."},
	BadLevel:             {ClassBadRequest, "Invalid rule level", "Give a level or a range, such as 5 or 5-10."},
	BadRequirement:       {ClassBadRequest, "Requirement not valid", "Name a requirement such as pci_dss or gdpr."},
	RuleFileRights:       {ClassBadRequest, "Access to the rule file is denied", "Check the file's owner and mode."},
	RuleAbsent:           {ClassBadRequest, "The rule does not exist or you do not have permission to see it", "GET /rules lists the rules that you may see."},
	RuleFolderUnknown:    {ClassBadRequest, "The directory is not a configured rule directory", "Use a directory that <rule_dir> names in etc/ossec.conf."},
	RuleFolderDefault:    {ClassBadRequest, "The bundled rules cannot be changed", "Put your own rules into etc/rules."},
	RuleFolderAbsent:     {ClassBadRequest, "The rule directory does not exist", "Create the directory on the master."},
	RuleFileName:         {ClassBadRequest, "The file name leads out of the directory of rules", "Give a name without a directory."},
	ComponentMissing:     {ClassBadRequest, "Invalid parameters", "Name both a component and its configuration."},
	StatsAbsent:          {ClassBadRequest, "Stats file does not exist", "For totals, choose a day on which the node has analysed events. For a daemon's counters, check that the daemon runs and writes its .state file."},
	StatsDamaged:         {ClassInternal, "Stats file is damaged", ""},
	NotForManager:        {ClassBadRequest, "Not available for the manager", "Ask for the node's own statistics instead."},

	BadSortOrder:  {ClassBadRequest, "Invalid sort order", "Use asc or desc."},
	BadQuery:      {ClassBadRequest, "Query does not match expected format", ""},
	BadQueryField: {ClassBadRequest, "The query names a field that does not exist", ""},
	BadOperator:   {ClassBadRequest, "The query has an operator that does not exist", ""},
	BadDistinct:   {ClassBadRequest, "Distinct values of these fields are not available", ""},
	BadTimeFrame:  {ClassBadRequest, "Invalid time frame", ""},
	BadDate:       {ClassBadRequest, "Invalid date", ""},
	RuleParse:     {ClassBadRequest, "Cannot read the rule file", ""},
	RuleRights:    {ClassBadRequest, "No permission to read the rule file", "Check the file's owner and mode."},
	RuleFile:      {ClassBadRequest, "Rules file not found", "GET /rules/files lists the files."},

	DecoderParse:         {ClassBadRequest, "Cannot read the decoder file", ""},
	DecoderRights:        {ClassBadRequest, "No permission to read the decoder file", "Check the file's owner and mode."},
	DecoderFile:          {ClassBadRequest, "Decoders file not found", "GET /decoders/files lists the files."},
	DecoderAbsent:        {ClassBadRequest, "The decoder does not exist or you do not have permission to see it", "GET /decoders lists the decoders that you may see."},
	DecoderFolderUnknown: {ClassBadRequest, "The directory is not a configured decoder directory", "Use a directory that <decoder_dir> names in etc/ossec.conf."},
	DecoderFolderDefault: {ClassBadRequest, "The bundled decoders cannot be changed", "Put your own decoders into etc/decoders."},
	DecoderFolderAbsent:  {ClassBadRequest, "The decoder directory does not exist", "Create the directory on the master."},
	DecoderFileName:      {ClassBadRequest, "The file name leads out of the directory of decoders", "Give a name without a directory."},

	BadFindingStatus:  {ClassBadRequest, "Invalid status. Valid statuses are: all, solved and outstanding", ""},
	CommandMissing:    {ClassBadRequest, "A command is needed", ""},
	CommandUnknown:    {ClassBadRequest, "Agents have no such command", "Use a command from etc/shared/ar.conf, or start a custom command with an exclamation mark."},
	ManagerAgent:      {ClassBadRequest, "Action not available for Manager (agent 000)", "Name an agent other than 000."},
	AgentNameTaken:    {ClassBadRequest, "There is an agent with the same name", "Choose another name, or remove that agent first."},
	AgentAddressTaken: {ClassBadRequest, "There is an agent with the same address, or the address is malformed", "Give a valid address that no other agent has, or \"any\"."},
	AgentInactive:     {ClassBadRequest, "Cannot send request, agent is not active", "Repeat the request when the agent is connected."},
	AgentIDTaken:      {ClassBadRequest, "There is an agent with the same ID", "Choose another ID, or remove that agent first."},
	AgentKeyShort:     {ClassBadRequest, "The agent's key is too short", "A key has 64 characters or more."},
	GroupAbsent:       {ClassNotFound, "The group does not exist", "GET /groups lists the groups."},
	GroupExists:       {ClassBadRequest, "The group already exists", "Choose another name."},
	GroupDefault:      {ClassBadRequest, "Default group is not deletable", "Leave the group default out of the request."},
	GroupReserved:     {ClassBadRequest, "The name of the group is reserved", "Choose another name."},
	BadGroupID:        {ClassBadRequest, "Incorrect format for group_id", "Use letters, digits, dots, hyphens and underscores."},
	BadHash:           {ClassBadRequest, "Hash algorithm not available", ""},
	RegisterFailed:    {ClassInternal, "Error registering a new agent", "See the master's log."},
	RegistrarAbsent:   {ClassBadRequest, "Wazuh authd is not running", "Start wazuh-authd on the master."},
	GroupFiles:        {ClassInternal, "Error listing the files of the group", "Check the owner and mode of the group's directory."},
	AgentFiltered:     {ClassBadRequest, "The agent does not meet the conditions of the request", "Check the filters; older_than=0s includes agents of any age."},
	NotInGroup:        {ClassBadRequest, "Error removing agent from group", "Check that the agent is in the group."},
	AgentTooOld:       {ClassBadRequest, "The agent's version is too old for this request", "Upgrade the agent."},
	TooManyGroups:     {ClassBadRequest, "The agent is already in the maximum number of groups", "Remove the agent from another group first."},
	AgentNameLong:     {ClassBadRequest, "The name of the agent is too long", "A name has 128 characters at most."},
	ActiveOnly:        {ClassBadRequest, "Action only available for active agents", "Repeat the request when the agent is connected."},
	CheckerAbsent:     {ClassInternal, "The program that checks agents' configurations cannot be run", ""},
	OnlyDefaultGroup:  {ClassBadRequest, "Agent only belongs to 'default' and it cannot be unassigned from this group.", ""},
	ResponsesDisabled: {ClassBadRequest, "Could not send restart command, active-response is disabled in the agent", "Enable active responses in the agent's ossec.conf"},
	AlreadyInGroup:    {ClassBadRequest, "Could not assign agent to group", "Check whether the agent is in the group already."},
	SingleGroup:       {ClassBadRequest, "The agent cannot be made a member of this group only", ""},
	RemoveFailed:      {ClassInternal, "Error deleting an agent", "See the master's log."},
	AgentVersion:      {ClassBadRequest, "Not available for this version of the agent", ""},

	ListFormat:    {ClassBadRequest, "Wrong format of the list", ""},
	ListPath:      {ClassBadRequest, "Wrong path of the list", "Name a file below etc/lists."},
	ListAbsent:    {ClassBadRequest, "Lists file not found", "GET /lists/files lists the files."},
	ListRights:    {ClassBadRequest, "No permission to read the list", "Check the file's owner and mode."},
	ListIsFolder:  {ClassBadRequest, "The list is a directory", "Name a file."},
	ListNameTaken: {ClassBadRequest, "A list with this name already exists", "Choose another name, or remove that list first."},
	ListCreate:    {ClassBadRequest, "The list could not be written", ""},

	BadAnswer:        {ClassInternal, "Invalid answer from the daemon that checks the configuration", ""},
	UploadExists:     {ClassBadRequest, "The file already exists", "Repeat the request with overwrite set."},
	UploadAbsent:     {ClassBadRequest, "The file does not exist", "Check the file's name and directory."},
	UploadNotDeleted: {ClassBadRequest, "The file could not be deleted", "Check the owner and mode of its directory."},
	ValidationFailed: {ClassBadRequest, "Error validating configuration", "Correct the errors named."},
	NotUTF8:          {ClassBadRequest, "The content is not UTF-8", "Convert the content to UTF-8."},
	EmptyUpload:      {ClassBadRequest, "The content is empty", "Send a file with content."},
	ReloadFailed:     {ClassBadRequest, "Failed to reload ruleset", "Correct the errors named. Until then, the node uses its previous ruleset."},

	DatabaseQuery:   {ClassBadRequest, "The query to the agent database is not valid", ""},
	DatabaseNotJSON: {ClassBadRequest, "The answer of the agent database is not JSON", ""},
	UpdateService:   {ClassInternal, "Error in CTI service request", ""},

	EmptyUpdate: {ClassBadRequest, "There is nothing to change in the request", ""},
	ContentType: {ClassNotAcceptable, "Content type not supported", ""},

	TooManyRequests: {ClassTooMany, "Maximum number of requests per minute reached", "Wait, or raise access.max_request_per_minute in api.yaml."},
	TooManyEvents:   {ClassTooMany, "Maximum number of requests per minute reached", ""},

	LoginsBlocked: {ClassPermission, "Limit of login attempts reached. The current IP has been blocked due to a high number of login attempts", "Wait until access.block_time of api.yaml has passed."},
	TokenKey:      {ClassInternal, "Error trying to load the JWT secret", "Run `testudo status` on the master; it names the file and the cause."},
	NoRunAs:       {ClassPermission, "The current user does not have authentication enabled through authorization context", "Allow it with PUT /security/users/{user_id}/run_as."},

	LogtestRefused: {ClassBadRequest, "Error trying to get logtest response", ""},
	LogtestToken:   {ClassBadRequest, "Error trying to read logtest session token", "Give the token of a logtest session."},

	DataStale: {
		ClassBadRequest, "The answer may be incomplete or outdated",
		"The node fetches it from the agent's previous node, or from the agent once that is connected. To get all of it at once, restart the agent.",
	},
	UnknownSource:   {ClassBadRequest, "The master watches no such source", "'testudo sources' lists the sources. Name an agent's source by its ID."},
	DataUnreachable: {ClassBadRequest, "The answer lacks the agent", "Start that node, or wait until the agent has connected to another one."},
	CatchingUp:      {ClassBadRequest, "A node is still starting", "Repeat the request when the node is ready; 'testudo status' shows that."},

	NoInbox:    {ClassInternal, "The inbox is unavailable", "'testudo doctor' says what is wrong."},
	InvalidAct: {ClassBadRequest, "The inbox refuses the request", "Nothing was changed. Correct what the message names."},

	InvalidSetting:  {ClassBadRequest, "The settings weren't changed", ""},
	SettingChanged:  {ClassBadRequest, "The setting was changed meanwhile", "Read it again, and repeat your change if it still applies."},
	UnknownSetting:  {ClassBadRequest, "The settings can't be read", ""},
	FileChanged:     {ClassBadRequest, "The file was changed, created or deleted meanwhile", "Read it again, and repeat your change on its present version."},
	NotEditable:     {ClassBadRequest, "The file can't be edited here", "Change it at its source, or on the master's disk."},
	MasterNeeded:    {ClassBadRequest, "The master can't be asked for this change", "Nothing was changed. Run this on the master, or upgrade the master."},
	InvalidSilence:  {ClassBadRequest, "The silence is invalid", "Nothing was changed. 'testudo silences' lists the present silences."},
	BlockRefused:    {ClassBadRequest, "The agent must not block this address", "Check the address. 'testudo trust list' shows the trusted ones."},
	NothingToBlock:  {ClassBadRequest, "The command has no address to block", "Give one address, as in \"alert\": {\"data\": {\"srcip\": \"192.0.2.7\"}}."},
	CommandDoubtful: {ClassBadRequest, "The command was sent, but the agent hasn't got the present ar.conf, and drops a command that is new to it", "Repeat the request once the agent's shared files are in sync."},
	InvalidTrust:    {ClassBadRequest, "The address can't be trusted", "Correct the argument that the message names."},
	UnknownTrust:    {ClassNotFound, "The address isn't on the list of trusted addresses", "'testudo trust list' shows the entries."},
	UnknownSilence:  {ClassNotFound, "The silence doesn't exist", "It may have expired. 'testudo silences' lists the present ones."},
	NotEphemeral:    {ClassBadRequest, "The group can't be made ephemeral", "Nothing was changed. Correct the time, or choose another group."},

	NotScanned:        {ClassBadRequest, "The agent isn't scanned for vulnerabilities", "'testudo vulnerabilities' names the agents that aren't scanned, with the reasons."},
	FeedRefused:       {ClassBadRequest, "The feed is refused", "The last good feed stays in use. 'testudo vulnerabilities feeds' shows it."},
	InvalidAcceptance: {ClassBadRequest, "The acceptance is invalid", "Name a CVE or a package, and give a reason and an expiry in the future."},
	UnknownAcceptance: {ClassBadRequest, "The acceptance doesn't exist", "Take the ID from the list of acceptances."},
	InvalidQuestion:   {ClassBadRequest, "The question about the fleet is invalid", "Correct or remove the argument that the message names."},

	InvalidBlock:      {ClassBadRequest, "The request about a block is invalid", "Correct the argument that the message names."},
	UnknownBlock:      {ClassNotFound, "There is no such block", "'testudo blocks' lists the blocks."},
	AddressNotBlocked: {ClassBadRequest, "The block is refused", "Check the address, or remove the obstacle that the message names."},

	InvalidCoverage:      {ClassBadRequest, "The request about coverage is invalid", "Correct the argument that the message names."},
	UnknownDestination:   {ClassNotFound, "There is no such destination", "'testudo destinations list' shows them."},
	AmbiguousDestination: {ClassBadRequest, "The name fits several destinations", "Give one of these names."},
	DestinationHasQueue: {
		ClassBadRequest, "The destination's queue may not be empty",
		"To keep the queue, edit the destination instead. To discard it, add --discard-queue, or discard_queue=true in the API.",
	},

	NotAccepted: {ClassBadRequest, "This kind of events isn't accepted for the group", "'testudo coverage accepted' lists the acceptances."},
	NoScanner: {
		ClassBadRequest, "Scanning for vulnerabilities is off",
		"Run 'testudo config set vulnerabilities.enabled true', or import a feed with 'testudo vulnerabilities import FILE'.",
	},
}

// define returns the definition of a code. ok is false for an unknown code.
func define(c Code) (d definition, ok bool) {
	if d, ok = codes[c]; ok {
		return d, true
	}
	if d, ok = apiCodes[c]; ok {
		return d, true
	}
	if d, ok = securityCodes[c]; ok {
		return d, true
	}
	if d, ok = proxyCodes[c]; ok {
		return d, true
	}
	if c < Upgrade || c > lastUpgrade {
		return definition{}, false
	}
	d = definition{class: ClassInternal, text: "The upgrade of the agent was refused"}
	if n := c - Upgrade; n >= 9 && n <= 13 {
		d.class = ClassBadRequest // the upgrade module's errors 9 to 13 are caused by the agent, so they aren't internal errors
	}
	return d, true
}
