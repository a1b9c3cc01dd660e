package home

// DefaultGroupDir is the directory of the group that new agents join.
const DefaultGroupDir = "etc/shared/default"

// RootcheckLists returns the file names of the rootcheck lists that agents read from their
// shared directory by default; the last two are for Windows. Init puts the lists into
// DefaultGroupDir, because an agent deletes its own copies if its groups lack them.
func RootcheckLists() []string {
	return []string{"rootkit_files.txt", "rootkit_trojans.txt", "win_applications_rcl.txt", "win_malware_rcl.txt"}
}
