package blocking

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"testudo/internal/analysis/respond/block"
	"testudo/internal/api/functions/agentapi"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/ledger"
	"testudo/internal/platform/statefile"
)

// version is the format of the table's records.
const version = 1

// Bounds of the table.
const (
	maxActive      = 500
	maxEnded       = 500
	maxAgentBlocks = 100_000
)

// The keys of the table are blockPrefix and a block's id, or agentPrefix, an agent's id, a slash and an address.
const (
	blockPrefix = "block/"
	agentPrefix = "agent/"
)

// Table holds the blocks, and what each agent has answered. A restore keeps it, because going back would
// block lifted addresses again, and hide blocks that agents still hold.
var Table = &ledger.Declaration{
	Name:            "blocks",
	Holds:           "the blocks of addresses on agents, and the agents' answers",
	Storage:         ledger.MasterTable,
	OnRestore:       ledger.KeepPresent,
	IfLost:          "Newer blocks of addresses end within a day, and lifted ones come back; 'testudo blocks' lists them.",
	IfUnreadable:    ledger.AwaitRepair,
	WhileUnreadable: "No address can be blocked or unblocked by hand, and agents end their blocks within a day.",
	Check:           checkRecord,
	IsLarge:         true,
}

func checkRecord(key string, value []byte) error {
	var head struct {
		Version int
		IP      string
	}
	if err := json.Unmarshal(value, &head); err != nil {
		return err
	}
	if head.Version > version {
		return fmt.Errorf("it is %w", statefile.ErrTooNew)
	}
	if _, err := block.ParseAddress(head.IP); err != nil {
		return err
	}
	switch {
	case strings.HasPrefix(key, blockPrefix):
		return ledger.IsJSON[record](key, value)
	case strings.HasPrefix(key, agentPrefix):
		return ledger.IsJSON[agentBlock](key, value)
	}
	return errors.New("its key is unknown")
}

// record is a stored block.
type record struct {
	Version int        `json:"version"`
	ID      string     `json:"id"`
	IP      netip.Addr `json:"ip"`

	// Exactly one of these is set. Agents has names, because the id of a removed agent is used again.
	Agents map[agent.ID]string `json:"agents,omitempty"`
	Group  string              `json:"group,omitempty"`
	All    bool                `json:"all,omitempty"`

	Reason  string    `json:"reason"`
	Author  string    `json:"author"`
	Created time.Time `json:"created"`
	Until   time.Time `json:"until"`

	// State is stored, so that a clock that goes back revives no block.
	State         block.State `json:"state"`
	LiftedBy      string      `json:"lifted_by,omitempty"`
	LiftedBecause string      `json:"lifted_because,omitempty"`
}

// covers reports whether the block is for an agent.
func (r *record) covers(h *agentapi.Host) bool {
	if r.Agents != nil {
		name, isNamed := r.Agents[h.ID]
		return isNamed && name == h.Name
	}
	return r.All || slices.Contains(h.Groups, r.Group)
}

// agentAddress is one address on one agent.
type agentAddress struct {
	agent agent.ID
	ip    netip.Addr
}

func (p agentAddress) key() string { return agentPrefix + p.agent.String() + "/" + p.ip.String() }

// state is the table in memory.
type state struct {
	blocks      map[string]record
	agentBlocks map[agentAddress]agentBlock
	unsaved     map[string]any // by key; nil deletes
}

func newState(records ledger.Records) *state {
	s := &state{blocks: map[string]record{}, agentBlocks: map[agentAddress]agentBlock{}, unsaved: map[string]any{}}
	for key, value := range records { // checkRecord has passed them
		var r record
		var h agentBlock
		if strings.HasPrefix(key, blockPrefix) && json.Unmarshal(value, &r) == nil {
			s.blocks[r.ID] = r
		} else if json.Unmarshal(value, &h) == nil {
			s.agentBlocks[h.address()] = h
		}
	}
	return s
}

func (s *state) putBlock(r record) {
	r.Version = version
	s.blocks[r.ID] = r
	s.unsaved[blockPrefix+r.ID] = r
}

func (s *state) deleteBlock(id string) {
	delete(s.blocks, id)
	s.unsaved[blockPrefix+id] = nil
}

func (s *state) putAgentBlock(h agentBlock) {
	h.Version = version
	if s.agentBlocks[h.address()] != h {
		s.agentBlocks[h.address()] = h
		s.unsaved[h.address().key()] = h
	}
}

func (s *state) deleteAgentBlock(p agentAddress) {
	delete(s.agentBlocks, p)
	s.unsaved[p.key()] = nil
}

// maxCommit limits the records of one commit, to keep it far below ledger.MaxCommit.
const maxCommit = 20_000

// save commits the changes. Those that it can't commit stay unsaved.
func (s *state) save(commit func(ledger.Records) error) error {
	for keys := range slices.Chunk(slices.Collect(maps.Keys(s.unsaved)), maxCommit) {
		changes := ledger.Records{}
		for _, key := range keys {
			changes[key] = nil
			if s.unsaved[key] == nil {
				continue
			}
			value, err := json.Marshal(s.unsaved[key])
			if err != nil {
				return err
			}
			changes[key] = value
		}
		if err := commit(changes); err != nil {
			return err
		}
		for _, key := range keys {
			delete(s.unsaved, key)
		}
	}
	return nil
}

// sortedBlocks returns the active blocks and then the ended ones, each with the newest first.
func (s *state) sortedBlocks() (active, ended []record) {
	for _, r := range s.blocks {
		if r.State == block.Active {
			active = append(active, r)
		} else {
			ended = append(ended, r)
		}
	}
	slices.SortFunc(active, func(a, b record) int { return cmp.Or(b.Created.Compare(a.Created), cmp.Compare(a.ID, b.ID)) })
	slices.SortFunc(ended, func(a, b record) int { return cmp.Or(b.Until.Compare(a.Until), cmp.Compare(a.ID, b.ID)) })
	return active, ended
}

// isIdle reports whether no agent needs a command.
func (s *state) isIdle() bool {
	for _, r := range s.blocks {
		if r.State == block.Active {
			return false
		}
	}
	return len(s.agentBlocks) == 0
}
