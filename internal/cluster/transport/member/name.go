package member

import (
	"fmt"

	"testudo/internal/cluster/transport/session"
	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/platform/lazyregexp"
)

var nodeType = lazyregexp.New(`^[A-Za-z0-9_-]{1,32}$`)

// CheckName validates a worker's name. It returns the error to send to the worker, or
// nil if the name is valid.
func CheckName(name string) error {
	if err := config.CheckWorkerName(name); err != nil {
		return errcode.New(errcode.Unspecified, err.Error())
	}
	return nil
}

// check validates a worker's hello message against the master's configuration, in the
// same order as Wazuh (docs/internals/wire.md#hello).
//
// As in Wazuh, a name that is already in use is reported in preference to a wrong
// cluster or version. But if the hello is otherwise valid, check accepts such a name:
// register later probes the old connection to decide which one keeps it.
func (m *Master) check(h session.Hello) error {
	if h.Name == m.cfg.NodeName {
		return errcode.New(errcode.SameAsMaster, nil)
	}
	if err := CheckName(h.Name); err != nil {
		return err
	}
	var err error
	switch {
	case h.Cluster != m.cfg.Cluster:
		err = errcode.New(errcode.WrongCluster, nil)
	case !m.speaks(h.Version):
		err = errcode.New(errcode.WrongVersion, nil)
	case !nodeType.MatchString(h.Type):
		err = errcode.New(errcode.Unspecified, fmt.Sprintf("node type %.32q: 1 to 32 letters, digits, '_', '-'", h.Type))
	}
	if err != nil && m.members.has(h.Name) {
		return errcode.New(errcode.DuplicateName, h.Name)
	}
	return err
}
