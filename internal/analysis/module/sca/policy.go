package sca

import (
	"context"
	"fmt"
	"strings"

	"testudo/internal/analysis/module"
	"testudo/internal/platform/cjson"
)

// requestDump asks an agent to send all checks of a policy. If first is set, the agent then
// also sends its scan summary, flagged to raise an alert.
func (d *Decoder) requestDump(agentID, policyID string, first bool) error {
	// Reject an id with a colon. The agent splits the request at colons, so it would dump
	// the wrong policy or none.
	if strings.Contains(policyID, ":") {
		return fmt.Errorf("can't request the results of policy %q; remove the colon from its id", policyID)
	}
	request := "sca-dump:" + policyID + ":0"
	if first {
		request = "sca-dump:" + policyID + ":1"
	}
	if agentID == "000" {
		d.sender.Send(module.LocalDumpQueue, request)
	} else {
		d.sender.Send(module.DumpQueue, agentID+":"+request)
	}
	return nil
}

// dumpEnd deletes the checks that a dump didn't contain. It asks for another dump if the
// remaining results still don't have the hash of the last summary.
func (d *Decoder) dumpEnd(ctx context.Context, agentID string, message cjson.Value) error {
	var m members
	m.value(message, "elements_sent")
	policyID, scanID := m.policyID(message), m.id(message, "scan_id")
	if m.err != nil {
		return m.err
	}
	request := d.request.Start(agentID, "sca delete_check_distinct").Text(policyID).Int(scanID)
	if err := request.Post(ctx, d.database); err != nil {
		return err
	}
	stored, found, err := d.find(ctx, agentID, "sca query_results", policyID)
	if !found {
		return err
	}
	reported, found, err := d.scanHash(ctx, agentID, policyID)
	d.moves.DumpEnded(agentID, policyID, found)
	d.moves.Compared(agentID, policyID, reported == stored)
	if !found || reported == stored {
		return err
	}
	return d.requestDump(agentID, policyID, false)
}

// maxDeletions is the maximum number of policies deleted for one message. The agent lists
// its policies after every scan, so later messages delete the rest.
const maxDeletions = 256

// policies deletes the stored policies that the agent no longer lists.
func (d *Decoder) policies(ctx context.Context, agentID string, message cjson.Value) error {
	var m members
	list := m.value(message, "policies")
	if !list.IsArray() {
		m.reject("policies", "an array")
		return m.err
	}
	stored, _, err := d.find(ctx, agentID, "sca query_policies", "")
	if err != nil {
		return err
	}
	listed := map[string]bool{}
	for id := range list.All() {
		listed[id.Text()] = true
	}
	deleted := 0
	for id := range strings.SplitSeq(stored, ",") {
		if id == "" || listed[id] {
			continue
		}
		if err := d.deletePolicy(ctx, agentID, id); err != nil {
			return err
		}
		deleted++
		if deleted == maxDeletions {
			break
		}
	}
	d.moves.Listed(agentID, listed)
	return nil
}

// deletePolicy deletes a policy with its scan and its checks.
func (d *Decoder) deletePolicy(ctx context.Context, agentID, policyID string) error {
	if err := d.request.Start(agentID, "sca delete_policy").Rest(policyID).Post(ctx, d.database); err != nil {
		return err
	}
	return d.request.Start(agentID, "sca delete_check").Rest(policyID).Post(ctx, d.database)
}
