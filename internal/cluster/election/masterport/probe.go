package masterport

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"net"
	"strconv"
	"strings"
	"time"

	"testudo/internal/cluster/transport/session"
)

// Role is a node's state in its answer to a probe.
type Role string

// The roles that Probe returns.
const (
	Master  Role = "master"  // it accepts workers
	Standby Role = "standby" // it relays workers to the master; a witness also reports this role
	Waiting Role = "waiting" // it knows no master that is ready
	Foreign Role = "foreign" // it belongs to a cluster with a different name

	// Plain means that the node accepted the connection but didn't answer as a
	// master-eligible node. A master without failover does that.
	Plain Role = "plain"
)

// Answer is the result of a probe.
type Answer struct {
	Role Role
	Term uint64 // the master's term; 0 unless Role is Master or Standby
	// Lossy is true if the node has answered a full probe, but its full-sized packets got
	// lost in either direction.
	Lossy bool
	// Unjoined is true if the node has no home yet. Its Role is Waiting.
	Unjoined bool
}

const (
	// probeTail is the end of a probe, after the four bytes that identify the cluster. The
	// whole probe looks like the header of an empty frame, so a master without failover
	// closes the connection at once.
	probeTail    = "\x00\x00\x00\x00" + session.ProbeCommand + " ----"
	answerPrefix = "testudo"
	maxAnswer    = 256

	echoSize = 10_000          // the bytes of a full probe; more than a jumbo frame holds
	echoTime = 4 * time.Second // how long they may take to come back
)

func probeFor(cluster string) []byte {
	return append(binary.BigEndian.AppendUint32(nil, crc32.ChecksumIEEE([]byte(cluster))), probeTail...)
}

func isProbe(head []byte) bool { return bytes.HasSuffix(head, []byte(probeTail)) }

func (p *Port) answerProbe(conn net.Conn, head []byte) {
	answer := Answer{Role: Waiting}
	switch r := p.route(); {
	case !bytes.Equal(head, probeFor(p.cfg.Cluster)):
		answer.Role = Foreign
	case r.local != nil:
		answer = Answer{Role: Master, Term: r.term}
	case r.address != "":
		answer = Answer{Role: Standby, Term: r.term}
	}
	_ = conn.SetDeadline(time.Now().Add(holdTime + echoTime))
	_, _ = fmt.Fprintf(conn, "%s %s %d\n", answerPrefix, answer.Role, answer.Term) // on failure, the probing node gets no answer
	_, _ = io.CopyN(conn, conn, echoSize)                                          // a probe that isn't a full one closes the connection instead
}

// Probe asks the node at address for its role in the named cluster. It needs no key, and
// the answer isn't authenticated. It fails if the node can't be reached or stays silent
// until ctx ends.
func Probe(ctx context.Context, dial DialFunc, address, cluster string) (Answer, error) {
	return probe(ctx, dial, address, cluster, func(net.Conn) bool { return false })
}

// ProbeFull is like Probe, but then also sends full-sized packets, and sets Answer.Lossy if
// they don't come back. Only life can interrupt that part.
func ProbeFull(ctx, life context.Context, dial DialFunc, address, cluster string) (Answer, error) {
	return probe(ctx, dial, address, cluster, func(conn net.Conn) bool {
		defer context.AfterFunc(life, func() { _ = conn.Close() })()
		_ = conn.SetDeadline(time.Now().Add(echoTime))
		padding := make([]byte, echoSize)
		_, err := conn.Write(padding)
		if err == nil {
			_, err = io.ReadFull(conn, padding)
		}
		return isTimeout(err) // a closed connection has lost no packet
	})
}

func probe(ctx context.Context, dial DialFunc, address, cluster string, isLossy func(net.Conn) bool) (Answer, error) {
	conn, err := dial(ctx, address)
	if err != nil {
		return Answer{}, err
	}
	defer func() { _ = conn.Close() }()
	keepOpen := context.AfterFunc(ctx, func() { _ = conn.Close() })
	defer keepOpen()
	var line string
	if _, err = conn.Write(probeFor(cluster)); err == nil {
		line, err = bufio.NewReaderSize(io.LimitReader(conn, maxAnswer), maxAnswer).ReadString('\n')
	}
	if err != nil && ctx.Err() != nil {
		return Answer{}, fmt.Errorf("probe %s: %w", address, ctx.Err())
	}
	answer := parseAnswer(line)
	answer.Lossy = answer.Term != 0 && keepOpen() && isLossy(conn)
	return answer, nil
}

// parseAnswer parses "testudo ROLE TERM\n". For compatibility with later releases, it
// ignores extra fields and treats an unknown role as Waiting.
func parseAnswer(line string) Answer {
	fields := strings.Fields(line)
	if len(fields) < 3 || fields[0] != answerPrefix || !strings.HasSuffix(line, "\n") {
		return Answer{Role: Plain}
	}
	role := Role(fields[1])
	term, err := strconv.ParseUint(fields[2], 10, 64)
	switch {
	case role == Foreign:
		return Answer{Role: Foreign}
	case err == nil && (role == Master || role == Standby):
		return Answer{Role: role, Term: term}
	}
	return Answer{Role: Waiting, Unjoined: role == unjoined}
}
