package home

// DefaultGroupDir is the directory of the group that new agents join.
const DefaultGroupDir = "etc/shared/default"

// RootcheckLists returns the names of the lists that the default configurations of agents
// read from their shared directory; the last two are for Windows. An agent deletes its own
// copies if its groups lack them, so Init puts them into DefaultGroupDir.
func RootcheckLists() []string {
	return []string{"rootkit_files.txt", "rootkit_trojans.txt", "win_applications_rcl.txt", "win_malware_rcl.txt"}
}
