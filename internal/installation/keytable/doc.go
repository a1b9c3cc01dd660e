// Package keytable holds a node's one copy of client.keys in memory
// (docs/internals/client-keys.md). The listener, the API, enrolment and the agent database all
// read it, and learn of each change from it.
//
// A [Text] is the content of the file with its indexes. It changes by an [Edit], which costs
// the same for any number of agents, and which a [File] repeats on disk. A [Table] has the
// node's current Text, and replaces it when another program has changed the file.
package keytable
