package bench

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"time"

	"testudo/internal/agents/link/envelope"
	"testudo/internal/installation/agent"
	"testudo/internal/installation/layout"
	"testudo/internal/lab/localcluster"
	"testudo/internal/lab/poll"
)

// eventAgents is the number of agents that send events in Scale.
const eventAgents = 100

// killLosses counts the events of Scale's row "kill".
type killLosses struct {
	read    int // events that the node had taken from its sockets
	lost    int // those of them without an alert
	unread  int // events that were in the sockets' buffers
	doubled int // repeated alerts
}

// kills kills b.count new nodes at full load, and restarts each of them.
func (b *scaleBench) kills(ctx context.Context) error {
	var sum killLosses
	keys := sharedKeys(eventAgents)
	messages, err := sealLogins(keys[0])
	if err != nil {
		return err
	}
	o := localcluster.Options{Prepare: func(n *localcluster.Node) error { return install(n.Home, "", keys) }}
	for range b.count {
		if err := b.withCluster(ctx, o, func(ctx context.Context, c *scaleCluster) error { return c.kill(ctx, keys, messages, &sum) }); err != nil {
			return err
		}
	}
	b.record(quantity{name: "kill -9: events that the node had read", goal: noGoal}, float64(sum.read))
	b.record(quantity{name: "kill -9: of these, lost"}, float64(sum.lost))
	b.record(quantity{name: "kill -9: of these, doubled"}, float64(sum.doubled))
	b.record(quantity{name: "kill -9: events lost in socket buffers", goal: noGoal}, float64(sum.unread))
	return nil
}

// kill floods the master with events, kills it, restarts it, and adds its losses to sum.
func (c *scaleCluster) kill(ctx context.Context, keys []agent.Key, messages [][]byte, sum *killLosses) error {
	n := c.Master()
	if err := c.Start(ctx, nil); err != nil {
		return err
	}
	if err := waitForRules(ctx, n.Home); err != nil {
		return err
	}
	alerts, err := poll.OpenTail(filepath.Join(n.Home, layout.AlertsJSON))
	if err != nil {
		return err
	}
	defer alerts.Close()
	floods := make([]*flood, len(keys))
	for i, key := range keys {
		floods[i] = &flood{id: key.Text, messages: messages}
		defer floods[i].close()
		if err := awaitSuccess(ctx, func(ctx context.Context) error { return floods[i].connect(ctx, n.AgentAddress()) }, true); err != nil {
			return fmt.Errorf("connect agent %s: %w", key.Text, err)
		}
	}
	if err := floodAndFreeze(ctx, n, floods, c.pause()+rand.N(c.pause())); err != nil { //nolint:gosec // not secret
		return errors.Join(err, n.Kill())
	}
	if err := n.Kill(); err != nil {
		return err
	}
	if err := c.start(ctx, n); err != nil {
		return err
	}
	missing := 0
	for _, f := range floods {
		sum.read, sum.unread, missing = sum.read+f.read, sum.unread+f.sent-f.read, missing+f.read
	}
	progress := time.Now()
	count := func(line []byte) {
		f, number := floodEvent(floods, line)
		switch {
		case f == nil:
			return
		case f.alerted[number]:
			sum.doubled++
		case number < f.read:
			missing--
		default: // the node has saved the event without taking it from the socket
			sum.unread--
		}
		f.alerted[number], progress = true, time.Now()
	}
	err = poll.Until(ctx, 50*time.Millisecond, func() (bool, error) {
		err := alerts.Drain(count)
		return missing == 0 || time.Since(progress) > c.o.Window/4+2*time.Second, err
	})
	if err := errors.Join(err, n.Stop(ctx)); err != nil {
		return err
	}
	err = alerts.Drain(count)
	sum.lost += missing
	return err
}

// floodAndFreeze sends events for the duration d. It then stops the node with SIGSTOP, and
// finds out from the kernel how many events the node has read.
func floodAndFreeze(ctx context.Context, n *localcluster.Node, floods []*flood, d time.Duration) error {
	var sending sync.WaitGroup
	errs := make([]error, len(floods))
	for i, f := range floods {
		// A send buffer that grows to megabytes would take all events at once.
		sending.Go(func() { errs[i] = errors.Join(f.conn.(*net.TCPConn).SetWriteBuffer(64<<10), f.send()) })
	}
	err := errors.Join(poll.Sleep(ctx, d), n.Signal(syscall.SIGSTOP))
	for _, f := range floods {
		err = errors.Join(err, f.conn.SetWriteDeadline(time.Now()))
	}
	sending.Wait()
	// Until its delayed acknowledgement arrives, a segment counts in the queues of both ends.
	if err := errors.Join(err, errors.Join(errs...), poll.Sleep(ctx, 500*time.Millisecond)); err != nil {
		return err
	}
	queued, err := socketQueues()
	if err != nil {
		return err
	}
	for _, f := range floods {
		from, to := f.conn.LocalAddr().(*net.TCPAddr).Port, n.AgentPort
		ours, theirs := queued[[2]int{from, to}], queued[[2]int{to, from}]
		if ours == nil || theirs == nil {
			return fmt.Errorf("the connection of agent %s has ended before the kill", f.id)
		}
		for _, end := range f.ends {
			if end <= f.written {
				f.sent++
			}
			if end <= f.written-ours.unacknowledged-theirs.unread {
				f.read++
			}
		}
		f.alerted = make([]bool, f.sent)
	}
	return nil
}

// socketQueue is the number of bytes in the two buffers of a TCP socket.
type socketQueue struct{ unacknowledged, unread int }

// socketQueues returns the established IPv4 sockets, by local and remote port.
func socketQueues() (map[[2]int]*socketQueue, error) {
	table, err := os.ReadFile("/proc/net/tcp")
	if err != nil {
		return nil, err
	}
	queues := map[[2]int]*socketQueue{}
	for line := range strings.Lines(string(table)) {
		var ports [2]int
		var q socketQueue
		var other uint64
		if _, err := fmt.Sscanf(line, "%d: %x:%x %x:%x 01 %x:%x", &other, &other, &ports[0], &other, &ports[1], &q.unacknowledged, &q.unread); err == nil {
			queues[ports] = &q
		}
	}
	return queues, nil
}

// flood is an agent that sends numbered logins as fast as it can. Unlike a fakeagent.Agent,
// it knows where each event ends in its byte stream.
type flood struct {
	id       string
	messages [][]byte // see sealLogins
	conn     net.Conn
	ends     []int // for each event, the offset of its end
	written  int   // bytes of events that the connection has accepted

	sent, read int    // events that were written completely, and that the node has read
	alerted    []bool // for each sent event, whether it has an alert
}

// connect starts a connection, and waits for the node's answer to the start-up message.
func (f *flood) connect(ctx context.Context, address string) (err error) {
	f.close()
	if f.conn, err = new(net.Dialer).DialContext(ctx, "tcp", address); err != nil {
		return err
	}
	if err := f.conn.SetReadDeadline(time.Now().Add(connectTime)); err != nil {
		return err
	}
	frame := f.appendFrame(nil, f.messages[0])
	if _, err = f.conn.Write(frame); err == nil {
		_, err = f.conn.Read(frame)
	}
	return err
}

func (f *flood) close() {
	if f.conn != nil {
		_ = f.conn.Close() // the node is gone, or didn't answer
	}
}

func (f *flood) appendFrame(dst, message []byte) []byte {
	dst = binary.LittleEndian.AppendUint32(dst, uint32(len(f.id)+len("!!")+len(message)))
	return append(append(dst, "!"+f.id+"!"...), message...)
}

// send writes events until none are left or the connection's write deadline passes.
func (f *flood) send() error {
	var frames []byte
	for batch := range slices.Chunk(f.messages[1:], 32) {
		frames = frames[:0]
		for _, message := range batch {
			frames = f.appendFrame(frames, message)
			f.ends = append(f.ends, f.written+len(frames))
		}
		n, err := f.conn.Write(frames)
		f.written += n
		if errors.Is(err, os.ErrDeadlineExceeded) {
			break
		} else if err != nil {
			return err
		}
	}
	return nil
}

// floodHost precedes the number of an event in its host name.
const floodHost = " flood-"

// sealLogins returns a start-up message followed by numbered logins. They are encrypted in
// advance, for all agents that share the key's secret, so that sending is cheaper than reading.
func sealLogins(k agent.Key) (messages [][]byte, err error) {
	key, counter, now := envelope.NewKey(k.Text, k.Name, k.Secret), envelope.Counter{}, time.Now().Format(time.Stamp)
	text := []byte(`#!-agent startup {"version":"v4.7.5"}`)
	messages = make([][]byte, eventCount)
	for i := range messages {
		counter = counter.Next()
		if messages[i], err = key.SealAs(nil, "", envelope.AES, counter, text); err != nil {
			return nil, err
		}
		text = fmt.Appendf(text[:0], "1:/var/log/auth.log:%s%s%d sshd[1]: Accepted password for bench from 10.0.0.1 port 22 ssh2", now, floodHost, i)
	}
	return messages, nil
}

// floodEvent returns the sender and the number of the event in a line of alerts.json. The
// sender is nil for any other alert.
func floodEvent(floods []*flood, line []byte) (*flood, int) {
	numberAfter := func(text []byte, before, after string) int {
		_, text, _ = bytes.Cut(text, []byte(before))
		text, _, _ = bytes.Cut(text, []byte(after))
		if n, err := strconv.Atoi(string(text)); err == nil {
			return n
		}
		return -1
	}
	_, log, _ := bytes.Cut(line, []byte(`"full_log":"`)) // "previous_output" may quote other events
	id, number := numberAfter(line, `"agent":{"id":"`, `"`), numberAfter(log, floodHost, " ")
	if id < 1 || id > len(floods) || number < 0 || number >= floods[id-1].sent {
		return nil, 0
	}
	return floods[id-1], number
}
