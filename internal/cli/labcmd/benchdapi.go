package labcmd

import (
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"time"

	"testudo/internal/cli/command"
	"testudo/internal/lab/bench"
)

// benchDAPICmd benchmarks the local sockets and the distributed API.
type benchDAPICmd struct {
	Count     int           `default:"10000" help:"Number of registered agents."`
	Many      int           `default:"100000" help:"Number of agents in the large-response test; 0 skips it."`
	Clients   []int         `default:"1,10,50" help:"Numbers of concurrent clients to measure."`
	Duration  time.Duration `default:"3s" help:"How long each call is measured."`
	Socket    []string      `placeholder:"PATH" help:"Measure these sockets of running Testudo or Wazuh nodes instead of a new cluster."`
	SharedKey bool          `help:"Connect the nodes with a shared key, as Wazuh does. By default they join, and use TLS."`
	Dir       string        `placeholder:"DIR" help:"Put the homes below this directory. Keep the path short: socket paths have a length limit."`
	JSON      bool          `name:"json" help:"Write JSON."`
}

// Validate checks the ranges of the flags.
func (c *benchDAPICmd) Validate() error {
	if c.Count < 1 || c.Many < 0 || len(c.Clients) == 0 || slices.Min(c.Clients) < 1 || c.Duration <= 0 {
		return errors.New("--count and --clients must be at least 1, --many not negative, --duration positive")
	}
	return nil
}

// Run runs the benchmark and prints the report.
func (c *benchDAPICmd) Run(e *command.Env) error {
	report, err := bench.DAPI(e.Ctx, bench.DAPIOptions{
		Agents:   c.Count,
		Many:     c.Many,
		Clients:  c.Clients,
		Time:     c.Duration,
		Sockets:  c.Socket,
		Shared:   c.SharedKey,
		Dir:      c.Dir,
		Progress: benchProgress(e),
	})
	return endBench(e, "dapi", report, err, c.JSON)
}

// benchBareSocketCmd runs the minimal socket server that "testudo bench dapi" uses as
// its baseline.
type benchBareSocketCmd struct{}

// inheritedFile is the descriptor of the first extra file that the parent process
// passes.
const inheritedFile = 3

// Run serves the inherited listener until standard input is closed.
func (*benchBareSocketCmd) Run(*command.Env) error {
	file := os.NewFile(inheritedFile, "listener")
	ln, err := net.FileListener(file)
	if err != nil {
		return fmt.Errorf("bench bare-socket: only bench dapi can start this command: %w", err)
	}
	_ = file.Close() // FileListener has duplicated the descriptor
	return bench.BareSocket(ln, os.Stdin)
}
