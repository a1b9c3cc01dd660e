package simulate

import (
	"context"
	"fmt"
	"strings"
	"time"

	"testudo/internal/lab/poll"
)

// settlePause is the pause between two comparisons of all agents.
const settlePause = 200 * time.Millisecond

// maxExamples bounds the example differences in a report.
const maxExamples = 5

func groupText(m *member) string { return strings.Join(m.groups(), ",") }

// Settle waits until the master has the last written state of every agent and all nodes
// have every agent's groups. It gives up after Options.Patience. Remaining differences
// appear in the report and are not an error.
func (s *Simulation) Settle(ctx context.Context) error {
	s.o.Step("Comparing every agent across the nodes")
	began := time.Now()
	limited, cancel := context.WithTimeout(ctx, s.o.Patience)
	defer cancel()
	for {
		wrong, examples, err := s.compare(ctx)
		if err != nil {
			return fmt.Errorf("compare the nodes: %w", err)
		}
		s.mu.Lock()
		s.report.Wrong, s.report.Examples, s.report.Compared = wrong, examples, true
		s.report.SettleSeconds = seconds(time.Since(began))
		s.mu.Unlock()
		if wrong == 0 {
			return nil
		}
		if poll.Sleep(limited, settlePause) != nil {
			return ctx.Err()
		}
	}
}

// compare counts the rows on all nodes that are missing or differ from the expected
// state.
func (s *Simulation) compare(ctx context.Context) (wrong int, examples []string, err error) {
	for i := range s.nodes {
		n := &s.nodes[i]
		found := 0
		err = walk(ctx, n, agentColumns, func(r agentRow) int64 {
			if m := s.find(r.ID); m != nil {
				found++
				if problem := s.differs(n, m, r); problem != "" {
					wrong++
					if len(examples) < maxExamples {
						examples = append(examples, fmt.Sprintf("%s, agent %s: %s", n.name, m.id, problem))
					}
				}
			}
			return int64(r.ID)
		})
		if err != nil {
			return 0, nil, err
		}
		if found < len(s.members) {
			wrong += len(s.members) - found
			examples = append(examples, fmt.Sprintf("%s lacks %d agents", n.name, len(s.members)-found))
		}
	}
	return wrong, examples, nil
}

// differs describes how a node's row differs from the expected state, or returns "". On
// workers it checks only the groups.
func (s *Simulation) differs(n *node, m *member, r agentRow) string {
	if want := groupText(m); r.Groups != want {
		return fmt.Sprintf("groups %s, not %s", r.Groups, want)
	}
	if !n.master || m.state == neverConnected {
		return ""
	}
	if want := s.reporting[m.node].name; r.Node != want {
		return fmt.Sprintf("reports to %s, not %s", r.Node, want)
	}
	if want := m.status(); r.Status != want {
		return fmt.Sprintf("is %s, not %s", r.Status, want)
	}
	if seq, ok := seqOf(r.ConfigSum); !ok || seq != m.seq {
		return fmt.Sprintf("has the data of write %d, not of the last write %d", seq, m.seq)
	}
	if m.state == active && r.LastKeepalive < m.wrote {
		return fmt.Sprintf("last keep-alive is %d s older than the last one written", m.wrote-r.LastKeepalive)
	}
	return ""
}
