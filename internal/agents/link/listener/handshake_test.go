package listener

import (
	"errors"
	"testing"

	"testudo/internal/agents/link/envelope"
)

func TestHandshake_NothingPrecedesTheAck(t *testing.T) {
	for _, network := range []string{"tcp", "udp"} {
		t.Run(network, func(t *testing.T) {
			n := start(t, threeKeys, func(n *node, c *Config) {
				c.Arrived = func(id string, _ envelope.Counter, _ Stay) {
					for _, message := range []string{"#!-first", "#!-second"} {
						if err := n.l.Send(id, []byte(message)); err != nil {
							t.Error(err)
						}
					}
					if err := n.l.Send(id, make([]byte, n.l.c.SendQueue)); !errors.Is(err, ErrQueueFull) {
						t.Errorf("beyond the bound: %v", err)
					}
				}
			})
			c := n.dial(network, threeKeys)
			c.startUp()
			c.expect("#!-first")
			c.expect("#!-second")
		})
	}
}
