package nodeinfo

import (
	"bytes"
	"encoding/json"
	"fmt"
	"time"
)

// ParseNodes parses an answer to get_nodes.
func ParseNodes(answer []byte) (nodes []Node, total int, err error) {
	var doc struct {
		Items []Node `json:"items"`
		Total int    `json:"totalItems"`
	}
	if err := json.Unmarshal(answer, &doc); err != nil {
		return nil, 0, fmt.Errorf("read answer to get_nodes: %w", err)
	}
	return doc.Items, doc.Total, nil
}

// ParseHealth parses an answer to get_health and keeps the order of the nodes.
func ParseHealth(answer []byte) (Health, error) {
	var doc struct {
		Workers int         `json:"n_connected_nodes"`
		Nodes   orderedList `json:"nodes"`
	}
	if err := json.Unmarshal(answer, &doc); err != nil {
		return Health{}, fmt.Errorf("read answer to get_health: %w", err)
	}
	return Health{Workers: doc.Workers, Nodes: doc.Nodes}, nil
}

// orderedList decodes a JSON object of nodes, keyed by name, and keeps their order.
type orderedList []NodeHealth

func (l *orderedList) UnmarshalJSON(data []byte) error {
	dec := json.NewDecoder(bytes.NewReader(data))
	if open, err := dec.Token(); err != nil || open != json.Delim('{') {
		return fmt.Errorf("nodes: not an object")
	}
	for dec.More() {
		if _, err := dec.Token(); err != nil { // skip the key; "info" repeats the name
			return err
		}
		var n wireHealth
		if err := dec.Decode(&n); err != nil {
			return err
		}
		*l = append(*l, n.health())
	}
	return nil
}

// wireHealth is the JSON form of one node in an answer to get_health.
type wireHealth struct {
	Info struct {
		Node
		ActiveAgents int `json:"n_active_agents"`
	} `json:"info"`
	Status *struct {
		IntegrityFree bool       `json:"sync_integrity_free"`
		Check         masterSpan `json:"last_check_integrity"`
		Sync          struct {
			masterSpan
			Files struct {
				Missing    int  `json:"missing"`
				Extra      int  `json:"extra"`
				Shared     int  `json:"shared"`
				ExtraValid *int `json:"extra_valid"`
			} `json:"total_files"`
		} `json:"last_sync_integrity"`
		AgentInfoFree bool `json:"sync_agent_info_free"`
		AgentInfo     struct {
			masterSpan
			Chunks int `json:"n_synced_chunks"`
		} `json:"last_sync_agentinfo"`
		Groups        groupSpan `json:"last_sync_agentgroup"`
		FullGroups    groupSpan `json:"last_sync_full_agentgroup"`
		LastKeepAlive date      `json:"last_keep_alive"`
	} `json:"status"`
}

type masterSpan struct {
	Started date `json:"date_start_master"`
	Ended   date `json:"date_end_master"`
}

func (s masterSpan) span() Span { return Span{time.Time(s.Started), time.Time(s.Ended)} }

type groupSpan struct {
	Started date `json:"date_start"`
	Ended   date `json:"date_end"`
	Chunks  int  `json:"n_synced_chunks"`
}

func (s groupSpan) transfer() Transfer {
	return Transfer{Span{time.Time(s.Started), time.Time(s.Ended)}, s.Chunks}
}

// date decodes a timestamp in a get_health response. "n/a" becomes the zero time.
type date time.Time

func (d *date) UnmarshalJSON(data []byte) error {
	var text string
	if err := json.Unmarshal(data, &text); err != nil {
		return fmt.Errorf("date: %w", err)
	}
	if text == notYet {
		return nil
	}
	t, err := time.Parse(time.RFC3339Nano, text)
	if err != nil {
		return fmt.Errorf("date: %w", err)
	}
	*d = date(t)
	return nil
}

func (w *wireHealth) health() NodeHealth {
	n := NodeHealth{Node: w.Info.Node, ActiveAgents: w.Info.ActiveAgents}
	if s := w.Status; s != nil {
		files := s.Sync.Files
		n.Status = &Status{
			IntegrityFree: s.IntegrityFree, Check: s.Check.span(), Sync: s.Sync.span(),
			Files:         Files{files.ExtraValid == nil, files.Missing, files.Extra, files.Shared},
			AgentInfoFree: s.AgentInfoFree, AgentInfo: Transfer{s.AgentInfo.span(), s.AgentInfo.Chunks},
			Groups: s.Groups.transfer(), FullGroups: s.FullGroups.transfer(), LastKeepAlive: time.Time(s.LastKeepAlive),
		}
	}
	return n
}
