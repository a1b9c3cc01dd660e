package feedsync

import (
	"slices"
	"time"

	"testudo/internal/agents/vulnerability/feed"
	"testudo/internal/cluster/transport/operator"
)

// Command is the request of "testudo vulnerabilities import", "feeds", "update" and "remove".
var Command = operator.Command[Request, Answer]{Name: "t_feeds", Timeout: 2 * time.Minute, OnWorker: operator.Relayed}

// nodeCommand goes from the master to a worker.
var nodeCommand = operator.Command[Request, Answer]{Name: "t_feed_node"}

const feature = "feeds"

// Op is the operation of a Request.
type Op string

// The operations. Only OpList is open to readers and to restricted workers.
const (
	OpList    Op = "list"    // answers with a Report
	OpBegin   Op = "begin"   // answers with the node's Editions
	OpRead    Op = "read"    // answers with a chunk of an installed file
	OpWrite   Op = "write"   // adds a chunk to an upload
	OpCancel  Op = "cancel"  // deletes an upload
	OpInstall Op = "install" // installs an upload
	OpUpdate  Op = "update"  // starts the downloads
	OpRemove  Op = "remove"  // deletes files
	OpBusy    Op = "busy"    // answers with IsBusy; a worker doesn't pass it on
)

// Request is a message to a node.
type Request struct {
	Op     Op          `json:"op"`
	Upload string      `json:"upload,omitempty"`
	Name   feed.Name   `json:"name,omitempty"`
	Offset int64       `json:"offset,omitempty"`
	Data   []byte      `json:"data,omitempty"`
	Names  []feed.Name `json:"names,omitempty"` // the files of an import or a removal
	Force  bool        `json:"force,omitempty"` // take a feed although it is older or has shrunk; remove a needed one

	// Only the master sends these, with OpBegin and OpInstall.
	Choice   choice   `json:"choice,omitempty"`
	Editions Editions `json:"editions,omitempty"`
	Removed  Editions `json:"removed,omitempty"` // tombstones
}

// Answer is the reply to a Request.
type Answer struct {
	Report   Report   `json:"report,omitzero"`
	Editions Editions `json:"editions,omitempty"`
	Data     []byte   `json:"data,omitempty"`
	IsBusy   bool     `json:"busy,omitempty"` // the node's analysis needs the processors

	// Testudo 0.4 sends none of these.
	Kinds   []feed.Kind `json:"kinds,omitempty"`   // the kinds that the node knows
	Removed Editions    `json:"removed,omitempty"` // tombstones
	Refused []string    `json:"refused,omitempty"` // why files of an import aren't installed
}

// isOf04 reports whether an answer to OpBegin comes from Testudo 0.4.
func (a *Answer) isOf04() bool { return len(a.Kinds) == 0 }

// knows reports whether the node of an answer to OpBegin takes a file of this name.
func (a *Answer) knows(name feed.Name) bool {
	kind, _ := name.Kind()
	if a.isOf04() {
		return slices.Contains([]feed.Kind{feed.Debian, feed.Ubuntu, feed.RedHat, feed.AlmaLinux, feed.Windows, feed.Exploited}, kind)
	}
	return slices.Contains(a.Kinds, kind)
}
