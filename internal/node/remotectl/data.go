package remotectl

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"time"

	"testudo/internal/agents/enrol/keyadmin"
	"testudo/internal/api/call/dapi"
	"testudo/internal/cluster/exchange/filestate"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/config"
	"testudo/internal/installation/lastgood"
	"testudo/internal/installation/layout"
)

// FileQuery is a request of "testudo files".
type FileQuery struct {
	Filter       filestate.Filter `json:"filter,omitzero"`
	Summary      bool             `json:"summary,omitempty"` // leave out FileStates.Rows
	AcceptShrink bool             `json:"accept_shrink,omitempty"`
}

// FileStates is the answer to a FileQuery.
type FileStates struct {
	Nodes         []filestate.NodeState
	Counts        map[string]map[filestate.State]int // by node
	Held          *filestate.Held                    // nil unless the master holds back a loss of files
	Rows          []filestate.Row
	AcceptedUntil time.Time // only after AcceptShrink
	Emptied       []string  `json:",omitempty"` // the emptied files of settings that AcceptShrink has accepted
}

const (
	acceptedFor = 10 * time.Minute // how long AcceptShrink stays in effect
	maxRows     = 100_000
)

// Summarise answers the query from the database of the node in dir, without the rows.
func (q FileQuery) Summarise(ctx context.Context, dir string) (s FileStates, err error) {
	path := filepath.Join(dir, layout.ClusterDB)
	if s.Nodes, err = filestate.Nodes(ctx, path); err != nil {
		return s, err
	}
	if s.Counts, err = filestate.Counts(ctx, path); err != nil {
		return s, err
	}
	if s.Held, err = filestate.HeldBack(ctx, path); err != nil || !q.AcceptShrink {
		return s, err
	}
	if s.Emptied, err = lastgood.Read(config.Default(dir)).AcceptEmptied(dir); err != nil {
		return s, err
	}
	if s.Emptied != nil && s.Held == nil { // don't also approve the next loss of files
		s.AcceptedUntil = time.Now()
		return s, nil
	}
	if len(s.Nodes) == 1 && s.Nodes[0].Role == "worker" { // a worker's database lists only that worker
		return s, errors.New("this is a worker; only the master holds files back")
	}
	s.AcceptedUntil = time.Now().Add(acceptedFor)
	return s, filestate.AcceptShrink(ctx, path, s.AcceptedUntil)
}

func (q FileQuery) run(ctx context.Context, dir string) (FileStates, error) {
	s, err := q.Summarise(ctx, dir)
	if err != nil || q.Summary || q.AcceptShrink {
		return s, err
	}
	err = filestate.Walk(ctx, filepath.Join(dir, layout.ClusterDB), q.Filter, func(r filestate.Row) error {
		if s.Rows = append(s.Rows, r); len(s.Rows) > maxRows+1 { // a client asks for one more row than it shows
			return fmt.Errorf("the API lists at most %d files; use --node, --state or --prefix", maxRows)
		}
		return nil
	})
	return s, err
}

// NewAgent is a keyadmin.Addition whose key can be encoded.
type NewAgent struct {
	ID      string   `json:"id,omitempty"`
	Name    string   `json:"name"`
	Address string   `json:"address,omitempty"`
	Key     string   `json:"key,omitempty"`
	Groups  []string `json:"groups,omitempty"`
	Replace bool     `json:"replace,omitempty"`
}

// Keys holds agents' keys, one a line, as keyadmin.Text writes them.
type Keys struct {
	Lines    string   `json:"keys"`
	Replace  bool     `json:"replace,omitempty"`  // for Import
	Problems []string `json:"problems,omitempty"` // from Export: the malformed lines
}

// Imported is the result of importing one key.
type Imported struct {
	Outcome keyadmin.Outcome
	Problem string
}

func openKeys(ctx context.Context, c *dapi.Call, dir string) (*keyadmin.Keys, error) {
	if !c.Master {
		return nil, errNotMaster
	}
	return keyadmin.OpenSocket(ctx, dir) // it holds nothing to close
}

var errNotMaster = fmt.Errorf("%w, which isn't connected or runs Wazuh", keyadmin.ErrWorker)

func (a NewAgent) add(ctx context.Context, c *dapi.Call, dir string) (NewAgent, error) {
	// Wazuh's enrolment daemon would write anything to client.keys, and a comma in a group's name
	// would add a group that the table hasn't checked.
	for _, group := range a.Groups {
		if err := agent.CheckGroupName(group); err != nil {
			return NewAgent{}, fmt.Errorf("%.64q: %w", group, err)
		}
	}
	if strings.ContainsFunc(a.ID+a.Key, func(r rune) bool { return r <= ' ' }) {
		return NewAgent{}, errors.New("an id or a key can't have spaces or control characters")
	}
	keys, err := openKeys(ctx, c, dir)
	if err != nil {
		return NewAgent{}, err
	}
	addition := keyadmin.Addition{ID: a.ID, Name: a.Name, Address: a.Address, Groups: a.Groups, Replace: a.Replace}
	if a.Key != "" {
		addition.Key = agent.NewSecret(a.Key)
	}
	added, err := keys.Add(ctx, addition)
	return NewAgent{ID: added.Text, Name: added.Name, Address: added.Address}, err
}

func (k Keys) importInto(ctx context.Context, c *dapi.Call, dir string) (results []Imported, err error) {
	var list []agent.Key
	if err := keyadmin.Import(strings.NewReader(k.Lines), func(key agent.Key) { list = append(list, key) }); err != nil {
		return nil, err
	}
	keys, err := openKeys(ctx, c, dir)
	if err != nil {
		return nil, err
	}
	err = keys.Import(ctx, list, k.Replace, func(_ agent.Key, outcome keyadmin.Outcome, err error) {
		r := Imported{Outcome: outcome}
		if err != nil {
			r.Problem = err.Error()
		}
		results = append(results, r)
	})
	return results, err
}

func export(c *dapi.Call, dir string) (Keys, error) {
	if !c.Master {
		return Keys{}, errNotMaster
	}
	return ReadKeys(dir)
}

// ReadKeys returns the keys of all agents of the node in dir.
func ReadKeys(dir string) (k Keys, err error) {
	var lines strings.Builder
	bad, err := keyadmin.Each(dir, func(key agent.Key) {
		if !key.Removed {
			lines.WriteString(keyadmin.Text(key) + "\n")
		}
	})
	for _, line := range bad {
		k.Problems = append(k.Problems, fmt.Sprint(line))
	}
	k.Lines = lines.String()
	return k, err
}
