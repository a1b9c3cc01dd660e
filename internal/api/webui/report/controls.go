package report

// standard is a compliance standard. titles has our own short words for the controls that shipped
// rules are tagged with.
type standard struct {
	name, field string
	titles      map[string]string
}

var standards = []standard{
	{"PCI DSS", "rule.pci_dss", map[string]string{ // version 3.2.1
		"5.1":    "Protection against malware",
		"5.2":    "Malware protection stays current and active",
		"6.5.1":  "Injection flaws",
		"6.5.7":  "Cross-site scripting",
		"6.6":    "Defence of public web applications",
		"8.1.2":  "Control of new, changed and deleted accounts",
		"8.1.6":  "Lockout after failed logins",
		"10.2.2": "Log of administrators’ actions",
		"10.2.4": "Log of refused access",
		"10.2.5": "Log of logins and of changes to accounts",
		"10.2.6": "Log of stopped or cleared audit logs",
		"10.2.7": "Log of created and deleted system objects",
		"10.4":   "Synchronised clocks",
		"10.4.2": "Protection of time settings",
		"10.5.5": "Detection of changes to logs",
		"10.6.1": "Daily review of security events",
		"11.4":   "Intrusion detection",
		"11.5":   "Detection of changes to critical files",
	}},
	{"NIST 800-53", "rule.nist_800_53", map[string]string{
		"AC.2":  "Managing accounts",
		"AC.3":  "Enforcing access rights",
		"AC.6":  "No more privileges than needed",
		"AC.7":  "Limits on failed logins",
		"AC.10": "Limits on concurrent sessions",
		"AU.2":  "Logging of events",
		"AU.5":  "Reacting when logging fails",
		"AU.8":  "Reliable times in logs",
		"AU.9":  "Protection of logs",
		"CM.3":  "Control of configuration changes",
		"CM.7":  "No more services than needed",
		"CM.8":  "Inventory of components",
		"MP.7":  "Use of removable media",
		"SC.7":  "Defence of the network’s boundary",
		"SI.3":  "Protection against malware",
		"SI.4":  "Monitoring for attacks",
		"SI.7":  "Integrity of software and data",
	}},
	{"HIPAA", "rule.hipaa", map[string]string{
		"164.312.b": "Recording and examining activity",
	}},
	{"GDPR", "rule.gdpr", map[string]string{
		"IV_32.2":   "Risk of unauthorised access to personal data",
		"IV_35.7.d": "Safeguards named in the impact assessment",
	}},
	{"TSC", "rule.tsc", map[string]string{
		"CC6.1": "Control of logical access",
		"CC6.2": "Granting and removing users’ access",
		"CC6.8": "Protection against unauthorised software",
		"CC7.2": "Monitoring for anomalies",
		"CC7.4": "Responding to incidents",
		"CC8.1": "Managing changes",
	}},
	{"GPG 13", "rule.gpg13", nil},
	{"CIS", "rule.cis", nil},
}
