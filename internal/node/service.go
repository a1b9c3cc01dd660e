package node

import (
	"context"
	"errors"
	"io"
	"slices"

	"testudo/internal/installation/config"
	"testudo/internal/installation/selfrepair"
	"testudo/internal/platform/status"
)

// service holds the tasks, sockets and other parts that one builder function adds to a
// node. The zero value does nothing, and is the right result for a service that is external
// or off. See inputs.go for a short example of a builder.
//
// A builder whose result other services use returns a struct that embeds service. A builder
// that can fail never returns nil, so that the node closes what it has opened so far. If
// the service's package has metrics that NewRegistry doesn't list, the builder declares
// them with b.metrics.Declare.
type service struct {
	tasks    []task // start in order, stop in reverse
	sockets  []func() []selfrepair.Socket
	status   []snapshot
	provides []config.Service
	appliers []applier
	parts    *parts         // nil unless the service has parts that come and go
	closers  []func() error // called in reverse order
	stage    stage          // when the closers are called
}

func (s *service) asService() *service { return s }

// task is work that runs as long as the node. If it returns early, the node stops.
type task struct {
	name string
	run  func(context.Context) error
}

// run adds a task.
func (s *service) run(name string, run func(context.Context) error) {
	s.tasks = append(s.tasks, task{name, run})
}

// provide adds the task that does the work of one of Wazuh's daemons. The node writes that
// daemon's pid file, so Wazuh's control script doesn't start it and the API shows it as running.
func (s *service) provide(what config.Service, run func(context.Context) error) {
	s.provides = append(s.provides, what)
	s.run(what.Setting(), run)
}

// onClose adds a function that releases a resource. It is called whether or not the tasks
// have run.
func (s *service) onClose(release func() error) { s.closers = append(s.closers, release) }

// always wraps a function that can't fail, so that it can be passed to onClose.
func always(release func()) func() error {
	return func() error {
		release()
		return nil
	}
}

// quietly returns a function for onClose that closes c and ignores the error.
func quietly(c io.Closer) func() error { return always(func() { _ = c.Close() }) }

func (s *service) close() (err error) {
	for _, release := range slices.Backward(s.closers) {
		err = errors.Join(err, release())
	}
	return err
}

// stage is a step of Node.Close. The services of one stage close in reverse order of building.
type stage string

const (
	stageRole        stage = "role"
	stageElection    stage = "election"
	stageHTTP        stage = "HTTP API"
	stageListener    stage = "listener"
	stageOthers      stage = "" // the default
	stageAnalysis    stage = "analysis"
	stageBucket      stage = "bucket"
	stageExecd       stage = "execd"
	stageLocalSocket stage = "local socket"
	stageEnrolment   stage = "enrolment"
	stageDatabase    stage = "agent database"
	stageFiles       stage = "files"
	stagePIDFiles    stage = "pid files"
)

// closingOrder lists the stages of Node.Close in order, each with the message to log if it
// fails.
var closingOrder = []struct {
	stage   stage
	failure string
}{
	{stageRole, ""},
	{stageElection, ""},
	{stageHTTP, "Closing the logs of the API failed"},
	{stageListener, "Closing the sockets of the listener failed"},
	{stageOthers, ""},
	{stageAnalysis, "Closing the analysis failed"},
	{stageBucket, ""}, // after the last alert is written
	{stageExecd, "Closing the socket for active responses failed"},
	{stageLocalSocket, "Closing the local socket failed"},
	{stageEnrolment, "Closing enrolment failed"},
	{stageDatabase, "Closing the agent database failed"},
	{stageFiles, ""},
	// Remove the pid files last, because a script may wait for them to disappear before it
	// starts a new node.
	{stagePIDFiles, "Removing the pid files failed"},
}

// snapshot is one key of /status; see status.Publish.
type snapshot struct {
	key     string
	publish func(*status.Registry)
}

// snapshotOf returns a snapshot that shows the result of read under key. If key is empty,
// the fields of T become top-level keys of /status.
func snapshotOf[T any](key string, read func() T) snapshot {
	return snapshot{key, func(r *status.Registry) { status.Publish(r, key, read) }}
}

// show adds a snapshot to /status.
func (s *service) show(snapshot snapshot) { s.status = append(s.status, snapshot) }

// otherKeys is a placeholder in statusOrder for all unlisted keys. They appear in the order
// in which their services were built.
const otherKeys = "*"

// statusOrder is the order of the keys in /status.
var statusOrder = []string{
	"", "connected_to_master_since", "requests", "masters", "local_socket", "enrolment", "http", "listener", "analysis",
	"agent_data", "notifications", "responses", "execd", "agent_upgrades", otherKeys, "settings", "descriptors", "conditions",
}

// publishStatus registers the snapshots of all services in statusOrder.
func publishStatus(r *status.Registry, all []*service) {
	for _, key := range statusOrder {
		for _, s := range all {
			for _, snapshot := range s.status {
				if snapshot.key == key || key == otherKeys && !slices.Contains(statusOrder, snapshot.key) {
					snapshot.publish(r)
				}
			}
		}
	}
}
