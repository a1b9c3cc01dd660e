// Package storeadapter fits the embedded agent database to the interfaces of the packages that
// use it, so that neither side imports the other.
package storeadapter

import (
	"context"
	"errors"
	"fmt"
	"time"

	"testudo/internal/agents/db/agentdb"
	"testudo/internal/installation/agent"
)

// InfoSink stores the agent info that workers send in the master's embedded database.
type InfoSink struct {
	*agentdb.Store
	Complete func() bool // reports whether the database has been filled from client.keys at least once
}

// SetSyncInfo implements agentinfo.Sink. It normally ignores unknown agents, because a
// worker keeps sending info on a removed agent until it gets the new client.keys. But
// while the database is still being filled from client.keys, an unknown agent is an
// error, so that the worker sends the info again.
func (r InfoSink) SetSyncInfo(ctx context.Context, list []byte) error {
	complete := r.Complete()
	err := r.Store.SetSyncInfo(ctx, list)
	if complete && errors.As(err, new(agentdb.UnknownAgentError)) {
		return nil
	}
	return err
}

// Table adapts the embedded agent database to the interfaces of reconcile, groups and
// agentstatus.
type Table struct{ *agentdb.Store }

// InsertGroup implements reconcile.Groups. An existing group is no error, because the
// program that created the directory may have inserted it too.
func (r Table) InsertGroup(ctx context.Context, name string) error {
	err := r.Store.InsertGroup(ctx, name)
	if err == nil {
		return nil
	}
	if found, _ := r.HasGroup(ctx, name); found {
		return nil
	}
	return err
}

// HasGroup implements reconcile.Groups.
func (r Table) HasGroup(ctx context.Context, name string) (bool, error) {
	p, err := r.FindGroup(ctx, name)
	return err == nil && string(p.JSON) != "[]", err
}

// UpdateSelf implements reconcile.Self.
func (r Table) UpdateSelf(ctx context.Context, columns map[string]string) error {
	d := agentdb.Data{ID: agent.Manager}
	fields := map[string]**string{
		"os_name": &d.OSName, "os_version": &d.OSVersion, "os_major": &d.OSMajor, "os_minor": &d.OSMinor,
		"os_codename": &d.OSCodename, "os_platform": &d.OSPlatform, "os_build": &d.OSBuild, "os_uname": &d.OSUname,
		"os_arch": &d.OSArch, "version": &d.Version, "manager_host": &d.ManagerHost, "node_name": &d.NodeName,
		"connection_status": &d.ConnectionStatus, "sync_status": &d.SyncStatus, "group_config_status": &d.GroupConfigStatus,
	}
	for name, text := range columns {
		field, known := fields[name]
		if !known {
			return fmt.Errorf("update agent 0: there is no column %q", name)
		}
		*field = &text
	}
	return r.UpdateData(ctx, d)
}

// DistinctGroups implements groups.Source. It leaves out single groups, which the builder ignores.
func (r Table) DistinctGroups(ctx context.Context, after string) (page []byte, more bool, err error) {
	p, err := r.Multigroups(ctx, after)
	return p.JSON, p.More, err
}

// DisconnectSilent implements agentstatus.Source.
func (r Table) DisconnectSilent(ctx context.Context, after agent.ID, silence time.Duration, sync string) (page []byte, more bool, err error) {
	p, err := r.Store.DisconnectSilent(ctx, after, silence, sync)
	return p.JSON, p.More, err
}

// CountAgents implements agentstatus.Source.
func (r Table) CountAgents(ctx context.Context) (map[string]map[agent.Status]int, error) {
	c, err := r.Counts(ctx)
	return c.ByNode, err
}
