// Command testudo runs a cluster node and the tools that manage it. Called as
// wazuh-clusterd or cluster_control, it takes the flags of these programs; see package
// cli.
package main

import (
	"os"

	"testudo/internal/cli"
)

func main() {
	os.Exit(cli.Main(os.Args, cli.Streams{Out: os.Stdout, Err: os.Stderr}))
}
