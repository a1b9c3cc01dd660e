package errcode

// Codes that the API returns for requests about agents, groups, files and daemons
// (docs/reference/errors.md#all-numbers).
const (
	PoolUnusable         Code = 900 // Wazuh's API can't start its child process
	PoolBroken           Code = 901 // the child process of Wazuh's API died
	MasterOnly           Code = 902 // a worker's API doesn't offer the operation; added after Wazuh 4.7.5
	FileUnreadable       Code = 1005
	FileAbsent           Code = 1006 // the file is missing or access is denied
	QueueUnreachable     Code = 1010 // a daemon's queue socket is unreachable
	QueueSend            Code = 1011
	QueueMessage         Code = 1012
	NoAgentVersion       Code = 1015 // the agent never connected
	BodyNotJSON          Code = 1018
	BackupFailed         Code = 1019
	NoLogFile            Code = 1020
	InvalidSection       Code = 1102
	InvalidField         Code = 1103
	InvalidFileType      Code = 1104
	AgentFileOnly        Code = 1111 // agent.conf is the only group file that can be uploaded
	EmptyFile            Code = 1112
	InvalidXML           Code = 1113
	ConfigRejected       Code = 1114 // well-formed XML that the configuration checker rejects
	CheckerFailed        Code = 1115
	ConfigUnknown        Code = 1116 // the component has no such configuration
	ComponentSilent      Code = 1117
	ComponentFailed      Code = 1118
	Experimental         Code = 1122
	RemoteCommand        Code = 1124
	InvalidConfig        Code = 1125
	ConfigWrite          Code = 1126
	ProtectedSection     Code = 1127
	SectionOfOtherDaemon Code = 1128 // the requested configuration section doesn't belong to that daemon
	HigherVersions       Code = 1129
	PublicVirusTotal     Code = 1130 // added after Wazuh 4.7.5
	VirusTotalCheck      Code = 1131 // added after Wazuh 4.7.5
	BadStatus            Code = 1202
	BadLevel             Code = 1203
	BadRequirement       Code = 1205
	RuleFileRights       Code = 1207
	RuleAbsent           Code = 1208
	RuleFolderUnknown    Code = 1209
	RuleFolderDefault    Code = 1210
	RuleFolderAbsent     Code = 1211
	RuleFileName         Code = 1212 // the path leads out of the rules directory; added after Wazuh 4.7.5
	ComponentMissing     Code = 1307
	StatsAbsent          Code = 1308
	StatsDamaged         Code = 1309
	NotForManager        Code = 1310

	BadSortOrder  Code = 1402
	BadQuery      Code = 1407
	BadQueryField Code = 1408
	BadOperator   Code = 1409
	BadDistinct   Code = 1410
	BadTimeFrame  Code = 1411
	BadDate       Code = 1412
	RuleParse     Code = 1413
	RuleRights    Code = 1414
	RuleFile      Code = 1415 // the rule file doesn't exist

	DecoderParse         Code = 1501
	DecoderRights        Code = 1502
	DecoderFile          Code = 1503 // the decoder file doesn't exist
	DecoderAbsent        Code = 1504
	DecoderFolderUnknown Code = 1505
	DecoderFolderDefault Code = 1506
	DecoderFolderAbsent  Code = 1507
	DecoderFileName      Code = 1508 // the path leads out of the decoders directory; added after Wazuh 4.7.5

	BadFindingStatus  Code = 1603 // the status of a rootcheck finding is unknown
	CommandMissing    Code = 1650 // an active response has no command
	CommandUnknown    Code = 1652 // agents don't have this active-response command
	ManagerAgent      Code = 1703 // the action isn't available for agent 000
	AgentNameTaken    Code = 1705
	AgentAddressTaken Code = 1706 // the address is taken or malformed
	AgentInactive     Code = 1707 // the agent can't receive commands
	AgentIDTaken      Code = 1708
	AgentKeyShort     Code = 1709
	GroupAbsent       Code = 1710
	GroupExists       Code = 1711
	GroupDefault      Code = 1712 // the default group can't be deleted
	GroupReserved     Code = 1713 // a file with the group's name already exists
	BadGroupID        Code = 1722
	BadHash           Code = 1723 // unknown hash algorithm
	RegisterFailed    Code = 1725
	RegistrarAbsent   Code = 1726
	GroupFiles        Code = 1727 // listing the group's files failed
	AgentFiltered     Code = 1731 // the agent doesn't match the request's filters
	NotInGroup        Code = 1734
	AgentTooOld       Code = 1735
	TooManyGroups     Code = 1737
	AgentNameLong     Code = 1738
	ActiveOnly        Code = 1740
	CheckerAbsent     Code = 1743
	OnlyDefaultGroup  Code = 1745
	ResponsesDisabled Code = 1750
	AlreadyInGroup    Code = 1751
	SingleGroup       Code = 1752 // forcing the agent into a single group failed
	RemoveFailed      Code = 1757
	AgentVersion      Code = 1760 // the agent's version isn't supported

	ListFormat    Code = 1800
	ListPath      Code = 1801
	ListAbsent    Code = 1802
	ListRights    Code = 1803
	ListIsFolder  Code = 1804
	ListNameTaken Code = 1805
	ListCreate    Code = 1806
	// Upgrade is the first code for errors from the agent upgrade module. Such an
	// error's code is Upgrade plus the module's own error number, and its extra message
	// is the module's text.
	Upgrade Code = 1810

	BadAnswer        Code = 1904 // invalid reply from the daemon that checks the configuration
	UploadExists     Code = 1905
	UploadAbsent     Code = 1906
	UploadNotDeleted Code = 1907 // the uploaded file can't be deleted
	ValidationFailed Code = 1908 // the configuration has errors
	NotUTF8          Code = 1911
	EmptyUpload      Code = 1912
	ReloadFailed     Code = 1914 // the analysis keeps its previous ruleset; added after Wazuh 4.7.5

	DatabaseQuery   Code = 2004
	DatabaseNotJSON Code = 2006
	UpdateService   Code = 2100 // added after Wazuh 4.7.5

	EmptyUpdate Code = 4001
	ContentType Code = 6002

	TooManyRequests Code = 6001
	TooManyEvents   Code = 6005 // too many calls of /events

	LoginsBlocked Code = 6000 // too many failed logins
	TokenKey      Code = 6003 // the key that signs tokens is unusable
	NoRunAs       Code = 6004 // the user may not log in with an authorization context

	LogtestRefused Code = 7000
	LogtestToken   Code = 7001 // the session token is missing

	// Editing files and silences; Wazuh doesn't have these codes.
	FileChanged    Code = 2150 // a file no longer has the version that the request names
	NotEditable    Code = 2151 // a file can't be edited as text
	MasterNeeded   Code = 2152 // the master is absent, or lacks the function
	InvalidSilence Code = 2153
	UnknownSilence Code = 2154
	InvalidSetting Code = 2155 // a change of settings is refused, and has changed nothing
	SettingChanged Code = 2156 // a setting no longer has the version that the request names
	UnknownSetting Code = 2157
	NotEphemeral   Code = 2160 // a group can't be made ephemeral

	// Destinations of alerts; Wazuh doesn't have these codes.
	UnknownDestination   Code = 2175
	AmbiguousDestination Code = 2176
	DestinationHasQueue  Code = 2177

	// Blocking and trusting addresses; Wazuh doesn't have these codes.
	BlockRefused    Code = 2180 // an active response would block a protected address
	NothingToBlock  Code = 2181 // a blocking program wouldn't find an address in its input
	InvalidTrust    Code = 2182 // an address can't be trusted
	UnknownTrust    Code = 2183 // the list of trusted addresses has no such entry
	CommandDoubtful Code = 2184 // an active response was sent to an agent that may not know its name

	DataStale       Code = 2090 // an agent's data may be incomplete or outdated; Wazuh doesn't have this code
	DataUnreachable Code = 2091 // an agent's node hasn't answered; Wazuh doesn't have this code
	CatchingUp      Code = 2092 // a starting worker may lack agents or their groups; Wazuh doesn't have this code
	UnknownSource   Code = 2093 // no source of logs has this id or name; Wazuh doesn't have this code

	// Wazuh doesn't have these codes either.
	NotScanned        Code = 2094 // an agent's vulnerabilities are unknown
	FeedRefused       Code = 2095 // a feed of vulnerabilities is bad, shrunk or older
	InvalidAcceptance Code = 2096 // an acceptance of findings is incomplete or malformed
	UnknownAcceptance Code = 2097 // no acceptance has this id
	InvalidQuestion   Code = 2098 // a question about the fleet has a wrong argument
	NoScanner         Code = 8090 // scanning for vulnerabilities is off

	InvalidBlock      Code = 2190 // a request about a block has a wrong argument
	UnknownBlock      Code = 2191 // no block has this id
	AddressNotBlocked Code = 2192 // the address is protected, or agents can take no block

	InvalidCoverage Code = 2170 // a request about coverage has a wrong argument
	NotAccepted     Code = 2171 // the group has no acceptance of this kind of events
)

// The inbox of alerts.
const (
	NoInbox    Code = 2120 // the master can't be asked, or can't read or write the inbox
	InvalidAct Code = 2121 // a request about the inbox has a wrong argument, or exceeds a limit
)

// lastUpgrade is the highest code reserved for the upgrade module.
const lastUpgrade Code = 1899
