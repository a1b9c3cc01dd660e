package tcpport

import (
	"net"
	"slices"
	"strconv"
	"testing"

	"testudo/internal/testkit/check"
)

// reserveFrom reserves ports as another process would whose search begins at port.
func reserveFrom(t *testing.T, port, count int) (ports []int, release func()) {
	t.Helper()
	start = port - lowestPort
	tried.Store(-1)
	ports, release, err := Reserve(count)
	check.Must(t, err)
	t.Cleanup(release)
	return ports, release
}

func TestReserve_SkipsReservedPorts(t *testing.T) {
	first, _ := reserveFrom(t, lowestPort, 50)
	second, _ := reserveFrom(t, lowestPort, 50)
	all := slices.Sorted(slices.Values(slices.Concat(first, second)))
	if len(slices.Compact(all)) != 100 {
		t.Errorf("ports are given twice: %v and %v", first, second)
	}
}

func TestReserve_SkipsPortsInUse(t *testing.T) {
	ports, release := reserveFrom(t, lowestPort, 1)
	l, err := net.Listen("tcp", "127.0.0.1:"+strconv.Itoa(ports[0]))
	check.Must(t, err)
	defer l.Close()
	release()
	if next, _ := reserveFrom(t, ports[0], 1); next[0] == ports[0] {
		t.Errorf("got port %d, which is in use", next[0])
	}
}

// Of many released ports, some are free again even if other tests take a few meanwhile.
func TestReserve_Release(t *testing.T) {
	first, release := reserveFrom(t, lowestPort, 200)
	release()
	second, _ := reserveFrom(t, first[0], 200)
	if !slices.ContainsFunc(second, func(port int) bool { return slices.Contains(first, port) }) {
		t.Errorf("none of %v is free after its release", first)
	}
}
