package eventtype

// Kind is a family of types, as users think of them.
type Kind string

// The kinds.
const (
	Logins      Kind = "logins"
	Processes   Kind = "processes"
	Scripts     Kind = "scripts"
	FileChanges Kind = "file-changes"
	Inventories Kind = "inventory"
	PolicyScans Kind = "policy-scans"
)

// Kinds lists the kinds in the order of answers.
var Kinds = []Kind{Logins, Processes, Scripts, FileChanges, Inventories, PolicyScans}

// Noun returns the kind's name for sentences.
func (k Kind) Noun() string {
	switch k {
	case FileChanges:
		return "file changes"
	case PolicyScans:
		return "policy scans"
	}
	return string(k)
}

// Platform is a family of operating systems. It is "" if a host's system is unknown.
type Platform string

// The platforms.
const (
	Linux   Platform = "linux"
	Windows Platform = "windows"
	MacOS   Platform = "macos"
	Unix    Platform = "unix" // the BSDs, Solaris, AIX and HP-UX
)

// Platforms lists the platforms.
var Platforms = []Platform{Linux, Windows, MacOS, Unix}

// Title returns the platform's name for sentences.
func (p Platform) Title() string {
	switch p {
	case Linux:
		return "Linux"
	case Windows:
		return "Windows"
	case MacOS:
		return "macOS"
	case Unix:
		return "Unix"
	}
	return "unknown"
}

// Members holds the types of one kind on one platform.
type Members struct {
	Whole   Set // any of these means that the host reports the kind
	Partial Set // alone, these report the kind in part; beside Whole, they let more rules fire
}

// AppliesTo reports whether hosts of a platform can lack the kind.
func (k Kind) AppliesTo(p Platform) bool { return k != Scripts || p == Windows }

// On returns the kind's types on a platform.
func (k Kind) On(p Platform) Members {
	switch {
	case k == Logins && p == Windows:
		return Members{Whole: SetOf(WindowsLogon)}
	case k == Logins && p == Linux:
		return Members{Whole: SetOf(UnixLogin, AuditLogin)}
	case k == Logins:
		return Members{Whole: SetOf(UnixLogin)}
	case k == Processes && p == Windows:
		whole := SetOf(Sysmon(1), ProcessCreation)
		return Members{Whole: whole, Partial: AllSysmon&^whole | SetOf(BareProcessCreation)}
	case k == Processes && p == Linux:
		return Members{Whole: SetOf(AuditExecve, LinuxSysmonProcess), Partial: SetOf(AuditSyscall)}
	case k == Scripts && p == Windows:
		return Members{Whole: SetOf(ScriptBlock), Partial: SetOf(SuspectScriptBlock, ModuleLog, PowerShellLog)}
	case k == FileChanges:
		return Members{Whole: SetOf(FileIntegrity)}
	case k == Inventories:
		return Members{Whole: SetOf(Inventory)}
	case k == PolicyScans:
		return Members{Whole: SetOf(PolicyScan)}
	}
	return Members{}
}

// All returns all types of the kind.
func (m Members) All() Set { return m.Whole | m.Partial }
