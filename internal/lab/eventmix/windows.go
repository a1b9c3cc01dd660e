package eventmix

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// operationalEvent returns the template of an event in a provider's channel "Operational". data
// holds alternating names and values. As on Windows, the message repeats them.
func operationalEvent(provider string, id, level int, title string, data ...string) string {
	message, fields := title+":", ""
	for pair := range slices.Chunk(data, 2) {
		message += "\r\n" + pair[0] + ": {{begin}}" + pair[1] + "{{end}}"
		fields += "<Data Name='" + pair[0] + "'>{{again}}</Data>"
	}
	event := fmt.Sprintf(`<Event xmlns='http://schemas.microsoft.com/win/2004/08/events/event'><System>`+
		`<Provider Name='%[1]s' Guid='{5770385f-c22a-43e0-bf4c-06f5698ffbd9}'/><EventID>%[2]d</EventID><Version>5</Version>`+
		`<Level>%[3]d</Level><Task>%[2]d</Task><Opcode>0</Opcode><Keywords>0x8000000000000000</Keywords>`+
		`<TimeCreated SystemTime='{{utctime}}'/><EventRecordID>{{count}}</EventRecordID><Correlation/>`+
		`<Execution ProcessID='2400' ThreadID='3300'/><Channel>%[1]s/Operational</Channel><Computer>PC{{300}}.example.com</Computer>`+
		`<Security UserID='S-1-5-18'/></System><EventData>%[4]s</EventData></Event>`, provider, id, level, fields)
	return `{"Message":` + strconv.Quote(message) + `,"Event":` + strconv.Quote(event) + `}`
}

var programs = []string{
	`C:\Windows\System32\svchost.exe`, `C:\Windows\System32\cmd.exe`, `C:\Windows\System32\conhost.exe`,
	`C:\Windows\System32\rundll32.exe`, `C:\Windows\System32\taskhostw.exe`, `C:\Windows\explorer.exe`,
	`C:\Windows\System32\WindowsPowerShell\v1.0\powershell.exe`, `C:\Program Files\Google\Chrome\Application\chrome.exe`,
	`C:\Program Files\Microsoft Office\root\Office16\EXCEL.EXE`,
}

// sysmonEvents returns the templates for each pair of a program and its parent.
func sysmonEvents() (templates []string) {
	for _, program := range programs {
		for _, parent := range programs {
			templates = append(templates, sysmonEventsOf(program, parent)...)
		}
	}
	return templates
}

// sysmonEventsOf returns two starts of a process, a connection, a new file and a registry value.
func sysmonEventsOf(program, parent string) []string {
	const user, profile = `CORP\mary`, `C:\Users\mary\AppData\Local\`
	event := func(id int, title string, data ...string) string {
		common := []string{"RuleName", "-", "UtcTime", "{{utctime}}", "ProcessGuid", "{{guid}}", "ProcessId", "{{9999}}", "Image", program}
		return operationalEvent("Microsoft-Windows-Sysmon", id, 4, title, slices.Concat(common, data, []string{"User", user})...)
	}
	start := event(1, "Process Create",
		"FileVersion", "10.0.19041.1", "Description", "Host Process", "Product", "Microsoft Windows Operating System",
		"Company", "Microsoft Corporation", "OriginalFileName", program[strings.LastIndexByte(program, '\\')+1:],
		"CommandLine", `"`+program+`" --type=renderer --lang=en-US --field-trial-handle={{hex40}} --user-data-dir="`+profile+`App\User Data" /prefetch:1`,
		"CurrentDirectory", `C:\Windows\system32\`, "LogonGuid", "{{guid}}", "LogonId", "0x3e7", "TerminalSessionId", "1",
		"IntegrityLevel", "Medium", "Hashes", "SHA1={{hex40}},MD5={{hex32}},SHA256={{hex64}}", "ParentProcessGuid", "{{guid}}",
		"ParentProcessId", "700", "ParentImage", parent, "ParentCommandLine", parent+" -k netsvcs -p", "ParentUser", user)
	return []string{
		start, start,
		event(3, "Network connection detected", "Protocol", "tcp", "Initiated", "true", "SourceIsIpv6", "false", "SourceIp", "{{inside}}",
			"SourcePort", "{{port}}", "DestinationIsIpv6", "false", "DestinationIp", "{{outside}}", "DestinationPort", "443"),
		event(11, "File created", "TargetFilename", profile+`Temp\{{hex12}}.{{extension}}`, "CreationUtcTime", "{{utctime}}"),
		event(13, "Registry value set", "EventType", "SetValue", "Details", "DWORD (0x00000001)",
			"TargetObject", `HKU\S-1-5-21-1-2-3-1001\SOFTWARE\Microsoft\Windows\CurrentVersion\Explorer\{{hex12}}`),
	}
}

// scriptBlock returns the template of a logged script with 8 KB of PowerShell.
func scriptBlock() string {
	const line = "function Get-Item{{999}} { param([string]$Name, [int]$Count = {{99}}) $result = Get-ChildItem -Path $Name | " +
		"Where-Object { $_.Length -gt $Count }; foreach ($x in $result) { Write-Output $x.FullName } }\r\n"
	return operationalEvent("Microsoft-Windows-PowerShell", 4104, 5, "Creating Scriptblock text (1 of 1)",
		"MessageNumber", "1", "MessageTotal", "1", "ScriptBlockText", strings.Repeat(line, 42), "ScriptBlockId", "{{hex32}}")
}

// securityEvents returns the templates of the Security log.
func securityEvents() []string {
	logon := windowsEvent("4624", "12544", "0x8020000000000000", "An account was successfully logged on.",
		"SubjectUserSid", "S-1-5-18", "SubjectUserName", "PC{{300}}$", "SubjectDomainName", "EXAMPLE", "SubjectLogonId", "0x3e7",
		"TargetUserSid", "S-1-5-21-1-2-3-{{1500}}", "TargetUserName", "{{user}}", "TargetDomainName", "EXAMPLE", "TargetLogonId", "0x{{hex6}}",
		"LogonType", "3", "LogonProcessName", "NtLmSsp ", "AuthenticationPackageName", "NTLM", "WorkstationName", "PC{{300}}",
		"ProcessId", "0x0", "ProcessName", "-", "IpAddress", "{{inside}}", "IpPort", "{{port}}")
	failedLogon := windowsEvent("4625", "12544", "0x8010000000000000", "An account failed to log on.",
		"SubjectUserSid", "S-1-0-0", "SubjectUserName", "-", "SubjectDomainName", "-", "SubjectLogonId", "0x0",
		"TargetUserSid", "S-1-0-0", "TargetUserName", "{{user}}", "TargetDomainName", "EXAMPLE", "Status", "0xc000006d",
		"FailureReason", "%%2313", "SubStatus", "0xc000006a", "LogonType", "3", "LogonProcessName", "NtLmSsp ",
		"IpAddress", "{{inside}}", "IpPort", "{{port}}")
	process := windowsEvent("4688", "13312", "0x8020000000000000", "A new process has been created.",
		"SubjectUserSid", "S-1-5-18", "SubjectUserName", "PC{{300}}$", "SubjectDomainName", "EXAMPLE", "SubjectLogonId", "0x3e7",
		"NewProcessId", "0x{{hex4}}", "NewProcessName", `C:\\Windows\\System32\\svchost.exe`, "TokenElevationType", "%%1936",
		"ProcessId", "0x{{hex3}}", "CommandLine", "svchost.exe -k netsvcs -p -s {{hex8}}", "ParentProcessName", `C:\\Windows\\System32\\services.exe`)
	return []string{logon, logon, logon, logon, failedLogon, failedLogon, process, process, process, process}
}

// windowsEvent returns the template of a Windows security log event in the format that
// agents send. data holds alternating names and values.
func windowsEvent(id, task, keywords, message string, data ...string) string {
	var b strings.Builder
	b.WriteString(`{"Message":"` + message + `\r\n`)
	for i := 0; i+1 < len(data); i += 2 { // Windows repeats the values in the message
		b.WriteString(`\r\n\t` + data[i] + `:\t\t` + data[i+1])
	}
	b.WriteString(`","Event":"<Event xmlns='http://schemas.microsoft.com/win/2004/08/events/event'><System>` +
		`<Provider Name='Microsoft-Windows-Security-Auditing' Guid='{54849625-5478-4994-a5ba-3e3b0328c30d}'/><EventID>` + id +
		`</EventID><Version>2</Version><Level>0</Level><Task>` + task + `</Task><Opcode>0</Opcode><Keywords>` + keywords +
		`</Keywords><TimeCreated SystemTime='{{utctime}}'/><EventRecordID>{{count}}</EventRecordID><Correlation/>` +
		`<Execution ProcessID='624' ThreadID='712'/><Channel>Security</Channel><Computer>PC{{300}}.example.com</Computer><Security/></System><EventData>`)
	for i := 0; i+1 < len(data); i += 2 {
		b.WriteString("<Data Name='" + data[i] + "'>" + data[i+1] + "</Data>")
	}
	b.WriteString(`</EventData></Event>"}`)
	return b.String()
}

// withoutDetails cuts the message of each template of windowsEvent after its first line.
func withoutDetails(templates []string) []string {
	short := make([]string, len(templates))
	for i, t := range templates {
		title, _, _ := strings.Cut(t, `\r\n`)
		_, event, _ := strings.Cut(t, `","Event":`)
		short[i] = title + `","Event":` + event
	}
	return short
}
