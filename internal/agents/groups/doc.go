// Package groups manages the configuration files that are shared with groups of agents. A
// group is a directory in etc/shared, whose files are sent to the group's agents as one
// file, merged.mg (docs/reference/agents.md#shared-files).
//
// Create, Remove and List manage the directories. A Builder runs on the master and
// writes a merged.mg for every group and for every multigroup, which is a combination
// of groups that an agent belongs to. It rereads the directories that a file watcher
// names, and all of them every few minutes. Workers get these files from the master.
//
// All file access goes through an os.Root, so symbolic links can't lead out of
// etc/shared, and nothing is removed through a link.
package groups
