package listener

import (
	"bytes"
	"context"
	"testing"

	"testudo/internal/testkit/check"
)

// crowdedSpool is an analysis in which agent 001 has used up its share.
type crowdedSpool struct{ *node }

func (s crowdedSpool) IsOverShare(event []byte) bool {
	return bytes.HasPrefix(event, []byte("1:[001]"))
}

func (s crowdedSpool) Pace(ctx context.Context, event []byte) error {
	if !s.IsOverShare(event) {
		return nil
	}
	s.controls <- "paced"
	<-ctx.Done()
	return ctx.Err()
}

func startCrowded(t *testing.T) *node {
	return start(t, threeKeys, func(n *node, _ *Config) { n.analysis = crowdedSpool{n} })
}

// The listener doesn't read from an agent that has used up its share, until the agent leaves.
func TestPace(t *testing.T) {
	t.Parallel()
	n := startCrowded(t)
	flooding, quiet := n.dial("tcp", line(threeKeys, 1)), n.dial("tcp", line(threeKeys, 2))
	flooding.startUp()
	quiet.startUp()
	flooding.send("1:a:read")
	next(t, n.events)
	for next(t, n.controls) != "paced" {
	}
	flooding.send("1:a:held")
	flooding.expect("#!-agent ack ") // so that the agent stays connected
	quiet.send("1:a:quiet")
	if got := next(t, n.events); got[:7] != "1:[002]" || n.l.Statistics().Events != 2 {
		t.Errorf("got %q, and %+v", got, n.l.Statistics())
	}
	flooding.conn.Close()
	if got := next(t, n.events); got != "1:[001] (web-01) any->a:held" {
		t.Errorf("got %q", got)
	}
}

// UDP can't slow an agent down, so the events beyond its share are dropped, and no others.
func TestPush_OverShare(t *testing.T) {
	t.Parallel()
	n := startCrowded(t)
	n.dial("udp", line(threeKeys, 1)).send("1:a:dropped")
	n.dial("udp", line(threeKeys, 2)).send("1:a:quiet")
	if got := next(t, n.events); got[:7] != "1:[002]" {
		t.Errorf("got %q", got)
	}
	check.Eventually(t, "the loss is counted", func() bool { return n.l.Statistics().Lost[QueueFull] == 1 })
	n.log.Want(t, "used up its share", "agent 001")
}
