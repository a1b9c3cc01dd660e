package sca

import (
	"cmp"
	"context"
	"fmt"
	"strconv"
	"strings"

	"testudo/internal/analysis/event"
	"testudo/internal/analysis/module"
	"testudo/internal/platform/cjson"
	"testudo/internal/platform/logging"
)

// summary is the outcome of one scan of a policy.
type summary struct {
	policyID, name, file    string
	description, references cjson.Value

	scanID, start, end int
	counts             [len(counts)]int
	hash               string // hash of all results
	fileHash           string // hash of the policy's file

	first      bool // the first scan since the agent started
	forceAlert bool
}

// counts lists the numeric members of a summary, in the order in which they appear in the
// event's fields and in database requests.
var counts = [...]string{"passed", "failed", "invalid", "total_checks", "score"}

func (s *summary) read(message cjson.Value) error {
	var m members
	s.policyID = m.policyID(message)
	s.scanID = m.id(message, "scan_id")
	s.start = m.value(message, "start_time").Int()
	s.end = m.value(message, "end_time").Int()
	for i, name := range counts {
		s.counts[i] = m.value(message, name).Int()
	}
	s.hash = m.text(message, "hash")
	s.fileHash = m.text(message, "hash_file")
	s.file = m.text(message, "file")
	s.name = m.text(message, "name")
	s.description = m.optionalText(message, "description")
	s.references = m.optionalText(message, "references")
	s.first = message.Get("first_scan").Exists()
	s.forceAlert = message.Get("force_alert").Exists()
	return m.err
}

// summary stores a scan and its policy. It requests a dump of the results if the hash of
// the stored results differs from the scan's hash.
func (d *Decoder) summary(ctx context.Context, e *event.Event, message cjson.Value) error {
	var s summary
	if err := s.read(message); err != nil {
		return err
	}
	previous, known, err := d.scanHash(ctx, e.AgentID, s.policyID)
	if err != nil {
		return err
	}
	isNews, isRepeat := d.moves.Summary(e.AgentID, s.policyID, s.first, s.forceAlert)
	hasChanged := e.Settle("scan", previous) != s.hash && !s.first
	if isNews || !isRepeat && (hasChanged || s.forceAlert) {
		s.addFields(e)
	}
	if err := d.saveScan(ctx, e.AgentID, &s, known); err != nil {
		return err
	}
	outdated, err := d.savePolicy(ctx, e.AgentID, &s)
	if err != nil {
		return err
	}
	// Request a dump marked as a first scan. The agent then sends its summary again, which
	// stores an outdated (and so deleted) policy anew. The hash check below may request a
	// second dump, as in Wazuh.
	if outdated || s.first && !known {
		err = d.requestDump(e.AgentID, s.policyID, true)
	}
	stored, found, queryErr := d.find(ctx, e.AgentID, "sca query_results", s.policyID)
	d.moves.Compared(e.AgentID, s.policyID, found && stored == s.hash)
	if queryErr == nil && (!found || stored != s.hash) {
		err = d.requestDump(e.AgentID, s.policyID, s.first)
	}
	return cmp.Or(queryErr, err)
}

// scanHash returns the hash in the last summary of a policy.
func (d *Decoder) scanHash(ctx context.Context, agentID, policyID string) (hash string, found bool, err error) {
	scan, found, err := d.find(ctx, agentID, "sca query_scan", policyID)
	hash, _, _ = strings.Cut(scan, " ")
	return hash, found, err
}

// saveScan stores a scan. known is true if an earlier scan of the policy is stored.
func (d *Decoder) saveScan(ctx context.Context, agentID string, s *summary, known bool) error {
	request := &d.request
	if known {
		request.Start(agentID, "sca update_scan_info_start").Text(s.policyID).Int(s.start).Int(s.end).Int(s.scanID)
	} else {
		request.Start(agentID, "sca insert_scan_info").Int(s.start).Int(s.end).Int(s.scanID).Text(s.policyID)
	}
	for _, n := range s.counts {
		request.Int(n)
	}
	return request.Rest(s.hash).Post(ctx, d.database)
}

// savePolicy stores a new policy. If a stored policy's file has changed, savePolicy deletes
// the policy and its results, and returns outdated == true.
func (d *Decoder) savePolicy(ctx context.Context, agentID string, s *summary) (outdated bool, err error) {
	_, known, err := d.find(ctx, agentID, "sca query_policy", s.policyID)
	if err != nil {
		return false, err
	}
	if !known {
		request := d.request.Start(agentID, "sca insert_policy").Text(s.name).Text(s.file).Text(s.policyID)
		for _, value := range [...]cjson.Value{s.description, s.references} {
			if value.Exists() {
				request.Text(value.Text())
			} else {
				request.Null()
			}
		}
		return false, request.Rest(s.fileHash).Post(ctx, d.database)
	}
	stored, found, err := d.find(ctx, agentID, "sca query_policy_sha256", s.policyID)
	if !found || stored == s.fileHash {
		return false, err
	}
	if err := d.deletePolicy(ctx, agentID, s.policyID); err != nil {
		return false, err
	}
	d.log.Info(fmt.Sprintf("Policy '%s' information for agent '%s' is outdated. Requested latest scan results.",
		logging.Quote(s.policyID), logging.Quote(agentID)))
	return true, nil
}

func (s *summary) addFields(e *event.Event) {
	module.AddField(e, "sca.type", "summary")
	module.AddField(e, "sca.scan_id", strconv.Itoa(s.scanID))
	module.AddField(e, "sca.policy", s.name)
	addOptional(e, "sca.description", s.description)
	module.AddField(e, "sca.policy_id", s.policyID)
	for i, name := range counts {
		module.AddField(e, "sca."+name, strconv.Itoa(s.counts[i]))
	}
	module.AddField(e, "sca.file", s.file)
}
