package preflight

import (
	"fmt"
	"net"
	"os"
	"testing"

	"testudo/internal/testkit/freeport"
)

func TestListeningPorts(t *testing.T) {
	port := freeport.New(t)
	ln, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port))
	if err != nil {
		t.Fatal(err)
	}
	defer ln.Close()
	ports := listeningPorts(os.Getpid())
	if !ports[socketPort{"tcp", port}] {
		t.Error("the process doesn't hold its own port")
	}
	if ports[socketPort{"udp", port}] {
		t.Error("every port counts as the node's own")
	}
}
