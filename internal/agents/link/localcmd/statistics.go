package localcmd

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"time"

	"testudo/internal/agents/link/traffic"
	"testudo/internal/installation/agent"
)

// statistics returns the listener's counters as JSON.
func (s *Server) statistics() []byte {
	l, c := s.c.Sender.Statistics(), s.c.Counts
	queue := ""
	if s.c.Release.Get().HasControlQueue() {
		q := s.c.Queue()
		queue = fmt.Sprintf(`,"control_messages_queue_usage":%d,"control_messages_queue_breakdown":{"inserted":%d,"replaced":%d,"processed":%d}`,
			q.Usage(), q.Inserted, q.Replaced, q.Processed)
	}
	return fmt.Appendf(nil, `{"uptime":%d,"timestamp":%d,"name":"wazuh-remoted","metrics":{"bytes":{"received":%d,"sent":%d},"keys_reload_count":%d,`+
		`"messages":{"received_breakdown":{"control":%d,"control_breakdown":{"keepalive":%d,"request":%d,"shutdown":%d,"startup":%d},`+
		`"dequeued_after":%d,"discarded":%d,"event":%d,"ping":%d,"unknown":%d},`+
		`"sent_breakdown":{"ack":%d,"ar":%d,"discarded":%d,"request":%d,"sca":%d,"shared":%d}},`+
		`"queues":{"received":{"size":%d,"usage":%d}},"tcp_sessions":%d%s}}`,
		s.began.Unix(), time.Now().Unix(), l.ReceivedBytes, l.SentBytes, l.KeyReloads,
		l.Control, c.Total(traffic.Keepalive), c.Total(traffic.Answer), c.Total(traffic.Shutdown), c.Total(traffic.Startup),
		l.Orphaned+s.c.Orphaned(), l.Discarded, l.Events, l.Pings, l.Unknown,
		c.Total(traffic.Ack), c.Total(traffic.ActiveResponse), l.Unsent, c.Total(traffic.Request), c.Total(traffic.PolicyDump), c.Total(traffic.File),
		l.QueueSize, l.QueueUsed, l.Connections, queue)
}

const (
	// maxAgents limits the number of agents in one reply to the "getagentsstats"
	// command.
	maxAgents = 150
	allAgents = `"all"`
)

// getAgentsStatistics returns the counters of the agents listed in the request. If the
// request asks for "all" agents, it returns one page, starting after the id in
// "last_id". The code errMore means that more pages follow.
func (s *Server) getAgentsStatistics(_ context.Context, p *parameters) []byte {
	var ids []agent.ID
	code := 0
	switch {
	case string(p.Agents) == allAgents:
		var last *agent.ID
		if json.Unmarshal(orNull(p.LastID), &last) != nil || last == nil {
			return failed(errLastID)
		}
		for _, id := range s.c.Counts.IDs() {
			if id <= *last || !s.isConnected(id) {
				continue
			}
			if len(ids) == maxAgents {
				code = errMore
				break
			}
			ids = append(ids, id)
		}
	case json.Unmarshal(orNull(p.Agents), &ids) != nil || ids == nil:
		return failed(errAgents)
	case len(ids) >= maxAgents:
		return failed(errManyAgents)
	}
	var agents bytes.Buffer
	for _, id := range ids {
		if one := s.agentStatistics(id); one != nil {
			if agents.Len() > 0 {
				agents.WriteByte(',')
			}
			agents.Write(one)
		}
	}
	return reply(code, fmt.Appendf(nil, `{"timestamp":%d,"name":"wazuh-remoted","agents":[%s]}`, time.Now().Unix(), agents.Bytes()))
}

func orNull(value json.RawMessage) []byte {
	if len(value) == 0 {
		return []byte("null")
	}
	return value
}

func (s *Server) isConnected(id agent.ID) bool {
	_, err := s.c.Sender.Peer(id.String())
	return err == nil
}

// agentStatistics returns an agent's counters as JSON, or nil if it has none or isn't
// connected.
func (s *Server) agentStatistics(id agent.ID) []byte {
	a := s.c.Counts.Agent(id)
	if a == nil || !s.isConnected(id) {
		return nil
	}
	events, _ := s.c.Sender.Agent(id.String())
	return fmt.Appendf(nil, `{"uptime":%d,"id":%d,"metrics":{"messages":{"received_breakdown":{"control":%d,`+
		`"control_breakdown":{"keepalive":%d,"request":%d,"shutdown":%d,"startup":%d},"event":%d},`+
		`"sent_breakdown":{"ack":%d,"ar":%d,"discarded":%d,"request":%d,"sca":%d,"shared":%d}}}}`,
		a.Since.Unix(), id, a.Received(), a.Count(traffic.Keepalive), a.Count(traffic.Answer), a.Count(traffic.Shutdown), a.Count(traffic.Startup),
		events.Events, a.Count(traffic.Ack), a.Count(traffic.ActiveResponse), a.Count(traffic.Discarded),
		a.Count(traffic.Request), a.Count(traffic.PolicyDump), a.Count(traffic.File))
}
