package winevent

import (
	"strconv"
	"strings"
)

// levels holds the names of the <Level> values 1 to 5.
var levels = []string{"CRITICAL", "ERROR", "WARNING", "INFORMATION", "VERBOSE"}

// Bits of <Keywords> in events of level 0.
const (
	auditFailure = 0x10000000000000
	auditSuccess = 0x20000000000000
)

// The numeric codes in Windows audit policy events. Categories are numbered from
// firstCategory. Each category's subcategories start at a multiple of subcategoryStep.
const (
	firstCategory    = 8272
	firstSubcategory = 12288
	subcategoryStep  = 256
	firstChange      = 8448
)

var categories = []struct {
	name          string
	subcategories []string
}{
	{"System", []string{"Security State Change", "Security System Extension", "System Integrity", "IPsec Driver", "Other System Events"}},
	{"Logon/Logoff", []string{
		"Logon", "Logoff", "Account Lockout", "IPsec Main Mode", "Special Logon", "IPSec Extended Mode", "IPSec Quick Mode",
		"Other Logon/Logoff Events", "Network Policy Server", "User/Device Claims", "Group Membership",
	}},
	{"Object Access", []string{
		"File System", "Registry", "Kernel Object", "SAM", "Other Object Access Events", "Certification Services",
		"Application Generated", "Handle Manipulation", "File Share", "Filtering Platform Packet Drop",
		"Filtering Platform Connection", "Detailed File Share", "Removable Storage", "Central Policy Staging",
	}},
	{"Privilege Use", []string{"Sensitive Privilege Use", "Non Sensitive Privilege Use", "Other Privilege Use Events"}},
	{"Detailed Tracking", []string{
		"Process Creation", "Process Termination", "DPAPI Activity", "RPC Events", "Plug and Play Events", "Token Right Adjusted Events",
	}},
	{"Policy Change", []string{
		"Audit Policy Change", "Authentication Policy Change", "Authorization Policy Change",
		"MPSSVC Rule-Level Policy Change", "Filtering Platform Policy Change", "Other Policy Change Events",
	}},
	{"Account Management", []string{
		"User Account Management", "Computer Account Management", "Security Group Management",
		"Distribution Group Management", "Application Group Management", "Other Account Management Events",
	}},
	{"DS Access", []string{
		"Directory Service Access", "Directory Service Changes", "Directory Service Replication", "Detailed Directory Service Replication",
	}},
	{"Account Logon", []string{
		"Credential Validation", "Kerberos Service Ticket Operations", "Other Account Logon Events", "Kerberos Authentication Service",
	}},
}

var changes = []string{"Success removed", "Success added", "Failure removed", "Failure added"}

// addPolicyNames adds readable names for the category and the changes of an audit policy.
func (w *win) addPolicyNames() {
	if i := number(w.category) - firstCategory; w.level.ok && w.keywords.ok && w.subcategory != "" && 0 <= i && i < len(categories) {
		w.add("category", categories[i].name)
		if name, ok := nth(categories[i].subcategories, number(w.subcategory)-firstSubcategory-i*subcategoryStep); ok {
			w.add("subcategory", name)
		}
	}
	if w.changes == "" {
		return
	}
	var names []string
	for _, id := range strings.SplitN(w.changes, ",", len(changes)) {
		if name, ok := nth(changes, number(id)-firstChange); ok {
			names = append(names, name)
		}
	}
	if len(names) > 0 {
		w.add("auditPolicyChanges", strings.Join(names, ", "))
	}
}

func severity(level int, keywords string) string {
	if name, ok := nth(levels, level-1); ok {
		return name
	}
	bits, _ := strconv.ParseUint(strings.TrimPrefix(strings.TrimSpace(keywords), "0x"), 16, 64)
	switch {
	case level == 0 && bits&auditFailure != 0:
		return "AUDIT_FAILURE"
	case level == 0 && bits&auditSuccess != 0:
		return "AUDIT_SUCCESS"
	}
	return "UNKNOWN"
}

// number returns the number at the start of a text such as "4" or "%%8274", or 0.
func number(text string) int {
	text = strings.TrimLeft(text, " %")
	digits := 0
	for digits < len(text) && '0' <= text[digits] && text[digits] <= '9' {
		digits++
	}
	if digits == 0 {
		return 0
	}
	n, _ := strconv.Atoi(text[:digits]) // ignore overflow: the result is then too large to match any name
	return n
}

func nth(names []string, i int) (string, bool) {
	if i < 0 || i >= len(names) {
		return "", false
	}
	return names[i], true
}
