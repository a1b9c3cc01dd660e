package fault

// apiCodes defines the API's codes and is read-only.
var apiCodes = map[Code]definition{
	PoolUnusable:      {ClassInternal, "The process for API requests cannot be used", ""},
	PoolBroken:        {ClassInternal, "The process for API requests died", ""},
	FileUnreadable:    {ClassInternal, "Error reading file", ""},
	FileAbsent:        {ClassBadRequest, "File or directory does not exist, or may not be read", ""},
	QueueUnreachable:  {ClassInternal, "Unable to connect to queue", "Check that the daemon that reads this queue is running."},
	QueueSend:         {ClassInternal, "Error communicating with queue", "Check that the daemon that reads this queue is running."},
	QueueMessage:      {ClassBadRequest, "Invalid message to queue", ""},
	NoAgentVersion:    {ClassBadRequest, "Agent version is not known: it never connected", ""},
	BodyNotJSON:       {ClassBadRequest, "Body request is not valid JSON", ""},
	BackupFailed:      {ClassBadRequest, "Backup of the file failed", "Check the free disk space and the directory's owner."},
	NoLogFile:         {ClassInternal, "There is no log file to read", ""},
	InvalidSection:    {ClassBadRequest, "Invalid section in configuration", ""},
	InvalidField:      {ClassBadRequest, "Invalid field in section", ""},
	InvalidFileType:   {ClassBadRequest, "Invalid file type, or the content does not match it", ""},
	AgentFileOnly:     {ClassBadRequest, "Only agent.conf can be uploaded", ""},
	EmptyFile:         {ClassBadRequest, "Empty files are not supported", ""},
	InvalidXML:        {ClassBadRequest, "XML syntax error", ""},
	InvalidMeaning:    {ClassBadRequest, "The configuration is not accepted", ""},
	CheckerFailed:     {ClassBadRequest, "Checking the configuration failed", ""},
	ConfigUnknown:     {ClassBadRequest, "Requested component configuration does not exist", ""},
	ComponentSilent:   {ClassBadRequest, "Unable to connect to component", "Check that the daemon is running."},
	ComponentFailed:   {ClassInternal, "The component could not answer", ""},
	Experimental:      {ClassNotFound, "Experimental features are disabled", ""},
	RemoteCommand:     {ClassBadRequest, "Remote commands are not allowed in an uploaded configuration", ""},
	InvalidConfig:     {ClassBadRequest, "Invalid configuration", ""},
	ConfigWrite:       {ClassBadRequest, "Error updating configuration", ""},
	ProtectedSection:  {ClassBadRequest, "A protected section of the configuration may not change", ""},
	ConfigNotOf:       {ClassBadRequest, "The configuration does not belong to the component", ""},
	HigherVersions:    {ClassBadRequest, "The configuration must not allow agents of higher versions", ""},
	BadStatus:         {ClassBadRequest, "Invalid rule status", ""},
	BadLevel:          {ClassBadRequest, "Invalid rule level", ""},
	BadRequirement:    {ClassBadRequest, "Requirement not valid", ""},
	RuleFileRights:    {ClassBadRequest, "Access to the rule file is denied", ""},
	RuleAbsent:        {ClassBadRequest, "The rule does not exist or you do not have permission to see it", ""},
	RuleFolderUnknown: {ClassBadRequest, "The directory is not a configured rule directory", ""},
	RuleFolderDefault: {ClassBadRequest, "The bundled rules cannot be changed", ""},
	RuleFolderAbsent:  {ClassBadRequest, "The rule directory does not exist", ""},
	StatsParameters:   {ClassBadRequest, "Invalid parameters for statistics", ""},
	StatsAbsent:       {ClassBadRequest, "Stats file does not exist", ""},
	StatsDamaged:      {ClassInternal, "Stats file is damaged", ""},
	NotForManager:     {ClassBadRequest, "Not available for the manager", ""},

	BadSortOrder:  {ClassBadRequest, "Invalid sort order", ""},
	BadQuery:      {ClassBadRequest, "Query does not match expected format", ""},
	BadQueryField: {ClassBadRequest, "The query names a field that does not exist", ""},
	BadOperator:   {ClassBadRequest, "The query has an operator that does not exist", ""},
	BadDistinct:   {ClassBadRequest, "Distinct values of these fields are not available", ""},
	BadTimeFrame:  {ClassBadRequest, "Invalid time frame", ""},
	BadDate:       {ClassBadRequest, "Invalid date", ""},
	RuleParse:     {ClassBadRequest, "Cannot read the rule file", ""},
	RuleRights:    {ClassBadRequest, "No permission to read the rule file", ""},
	RuleFile:      {ClassBadRequest, "Rules file not found", ""},

	DecoderParse:         {ClassBadRequest, "Cannot read the decoder file", ""},
	DecoderRights:        {ClassBadRequest, "No permission to read the decoder file", ""},
	DecoderFile:          {ClassBadRequest, "Decoders file not found", ""},
	DecoderAbsent:        {ClassBadRequest, "The decoder does not exist or you do not have permission to see it", ""},
	DecoderFolderUnknown: {ClassBadRequest, "The directory is not a configured decoder directory", ""},
	DecoderFolderDefault: {ClassBadRequest, "The bundled decoders cannot be changed", ""},
	DecoderFolderAbsent:  {ClassBadRequest, "The decoder directory does not exist", ""},

	BadFindingStatus:  {ClassBadRequest, "Invalid status. Valid statuses are: all, solved and outstanding", ""},
	CommandMissing:    {ClassBadRequest, "A command is needed", ""},
	CommandUnknown:    {ClassBadRequest, "Agents have no such command", "Use a command from etc/shared/ar.conf, or start a custom command with an exclamation mark."},
	ManagerAgent:      {ClassBadRequest, "Action not available for Manager (agent 000)", ""},
	AgentNameTaken:    {ClassBadRequest, "There is an agent with the same name", ""},
	AgentAddressTaken: {ClassBadRequest, "There is an agent with the same address, or the address is malformed", ""},
	AgentInactive:     {ClassBadRequest, "Cannot send request, agent is not active", ""},
	AgentIDTaken:      {ClassBadRequest, "There is an agent with the same ID", ""},
	AgentKeyShort:     {ClassBadRequest, "The agent's key is too short", "A key has 64 characters or more."},
	GroupAbsent:       {ClassNotFound, "The group does not exist", ""},
	GroupExists:       {ClassBadRequest, "The group already exists", ""},
	GroupDefault:      {ClassBadRequest, "Default group is not deletable", ""},
	GroupReserved:     {ClassBadRequest, "The name of the group is reserved", ""},
	BadGroupID:        {ClassBadRequest, "Incorrect format for group_id", ""},
	BadHash:           {ClassBadRequest, "Hash algorithm not available", ""},
	RegisterFailed:    {ClassInternal, "Error registering a new agent", ""},
	RegistrarAbsent:   {ClassBadRequest, "Wazuh authd is not running", "Start wazuh-authd on the master."},
	GroupFiles:        {ClassInternal, "Error listing the files of the group", ""},
	AgentFiltered:     {ClassBadRequest, "The agent does not meet the conditions of the request", ""},
	NotInGroup:        {ClassBadRequest, "Error removing agent from group", ""},
	AgentTooOld:       {ClassBadRequest, "The agent's version is too old for this request", ""},
	TooManyGroups:     {ClassBadRequest, "The agent is already in the maximum number of groups", ""},
	AgentNameLong:     {ClassBadRequest, "The name of the agent is too long", "A name has 128 characters at most."},
	ActiveOnly:        {ClassBadRequest, "Action only available for active agents", ""},
	CheckerAbsent:     {ClassInternal, "The program that checks agents' configurations cannot be run", ""},
	OnlyDefaultGroup:  {ClassBadRequest, "Agent only belongs to 'default' and it cannot be unassigned from this group.", ""},
	ResponsesDisabled: {ClassBadRequest, "Could not send restart command, active-response is disabled in the agent", "Enable active responses in the agent's ossec.conf"},
	AlreadyInGroup:    {ClassBadRequest, "Could not assign agent to group", ""},
	SingleGroup:       {ClassBadRequest, "The agent cannot be made a member of this group only", ""},
	RemoveFailed:      {ClassInternal, "Error deleting an agent", ""},
	AgentVersion:      {ClassBadRequest, "Not available for this version of the agent", ""},

	ListFormat:    {ClassBadRequest, "Wrong format of the list", ""},
	ListPath:      {ClassBadRequest, "Wrong path of the list", ""},
	ListAbsent:    {ClassBadRequest, "Lists file not found", ""},
	ListRights:    {ClassBadRequest, "No permission to read the list", ""},
	ListIsFolder:  {ClassBadRequest, "The list is a directory", ""},
	ListNameTaken: {ClassBadRequest, "A list with this name already exists", ""},
	ListCreate:    {ClassBadRequest, "The list could not be written", ""},

	BadAnswer:       {ClassInternal, "Invalid answer from the daemon that checks the configuration", ""},
	UploadExists:    {ClassBadRequest, "The file already exists", "Repeat the request with overwrite set."},
	UploadAbsent:    {ClassBadRequest, "The file does not exist", ""},
	UploadKept:      {ClassBadRequest, "The file could not be deleted", ""},
	ValidationFound: {ClassBadRequest, "Error validating configuration", ""},
	NotUTF8:         {ClassBadRequest, "The content is not UTF-8", ""},
	EmptyUpload:     {ClassBadRequest, "The content is empty", ""},

	DatabaseQuery:   {ClassBadRequest, "The query to the agent database is not valid", ""},
	DatabaseNotJSON: {ClassBadRequest, "The answer of the agent database is not JSON", ""},

	EmptyUpdate: {ClassBadRequest, "There is nothing to change in the request", ""},
	ContentType: {ClassNotAcceptable, "Content type not supported", ""},

	TooManyRequests: {ClassTooMany, "Maximum number of requests per minute reached", "Wait, or raise access.max_request_per_minute in api.yaml."},
	TooManyEvents:   {ClassTooMany, "Maximum number of requests per minute reached", ""},

	LoginsBlocked: {ClassPermission, "Limit of login attempts reached. The current IP has been blocked due to a high number of login attempts", "Wait until access.block_time of api.yaml has passed."},
	TokenKey:      {ClassInternal, "Error trying to load the JWT secret", "Run `testudo status` on the master; it names the file and the cause."},
	NoRunAs:       {ClassPermission, "The current user does not have authentication enabled through authorization context", "Allow it with PUT /security/users/{user_id}/run_as."},

	LogtestRefused: {ClassBadRequest, "Error trying to get logtest response", ""},
	LogtestToken:   {ClassBadRequest, "Error trying to read logtest session token", ""},

	NoScanner: {ClassBadRequest, "This node has no vulnerability scanner", "Testudo does not scan for vulnerabilities. Give the inventory from /syscollector to a scanner of your choice."},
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
	if c < Upgrade || c > lastUpgrade {
		return definition{}, false
	}
	d = definition{class: ClassInternal, text: "The upgrade of the agent was refused"}
	if n := c - Upgrade; n >= 9 && n <= 13 {
		d.class = ClassBadRequest // codes 9 to 13 blame the agent, not Wazuh's upgrade module
	}
	return d, true
}
