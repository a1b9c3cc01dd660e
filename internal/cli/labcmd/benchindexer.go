package labcmd

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"testudo/internal/cli/command"
	"testudo/internal/lab/bench"
)

// benchIndexerCmd benchmarks the delivery of alerts to an indexer.
type benchIndexerCmd struct {
	Duration time.Duration `default:"5s" help:"Duration of the steady load."`
	Alerts   int           `default:"500000" help:"Number of alerts in the plain backlog. Each takes 900 bytes of disk space."`
	Backlog  int           `default:"2000000" help:"Number of alerts in the compressed backlog. Each takes 100 bytes."`
	URL      string        `name:"url" placeholder:"URL" help:"Send to this empty OpenSearch instead of a stub. The alerts stay there. A login comes from $$INDEXER_USERNAME and $$INDEXER_PASSWORD."`
	CA       string        `name:"ca" type:"existingfile" placeholder:"FILE" help:"Certificate authority of --url. Default: the system's."`
	Dir      string        `placeholder:"DIR" help:"Put the node's home below this directory. Keep the path short: socket paths have a length limit."`
	JSON     bool          `name:"json" help:"Write JSON."`
}

// maxBenchAlerts limits --alerts and --backlog.
const maxBenchAlerts = 500_000_000

// Validate checks the ranges of the flags.
func (c *benchIndexerCmd) Validate() error {
	switch {
	case min(c.Alerts, c.Backlog) < 1 || max(c.Alerts, c.Backlog) > maxBenchAlerts || c.Duration <= 0:
		return fmt.Errorf("--alerts and --backlog must be 1 to %d, --duration positive", maxBenchAlerts)
	case strings.Contains(c.URL, "@"):
		return errors.New("--url must not contain a login; set INDEXER_USERNAME and INDEXER_PASSWORD")
	case c.URL != "" && !strings.HasPrefix(c.URL, "http://") && !strings.HasPrefix(c.URL, "https://"):
		return errors.New("--url must be a URL such as https://idx1:9200")
	case c.CA != "" && c.URL == "":
		return errors.New("--ca needs --url")
	}
	return nil
}

// Run runs the benchmark and prints the report.
func (c *benchIndexerCmd) Run(e *command.Env) error {
	report, err := bench.Indexer(e.Ctx, bench.IndexerOptions{
		Time: c.Duration, Alerts: c.Alerts, Backlog: c.Backlog, URL: c.URL, CAFile: c.CA, Dir: c.Dir,
		Progress: benchProgress(e),
	})
	return endBench(e, "indexer", report, err, c.JSON)
}
