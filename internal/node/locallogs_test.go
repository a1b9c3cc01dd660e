package node

import (
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/installation/layout"
)

func TestLocalLogs_WithExternalAnalysis(t *testing.T) {
	t.Parallel()
	c := eventHome(t, goodRules)
	c.Testudo.Services.Choice[config.AnalysisService] = config.External
	c.LocalFiles.List = []config.LocalFile{{Format: "syslog", Location: "logs/app.log"}}
	analysis, err := net.ListenPacket("unixgram", filepath.Join(c.Home, layout.EventSocket))
	if err != nil {
		t.Fatal(err)
	}
	defer analysis.Close()
	run(t, c)
	path := filepath.Join(c.Home, "logs/app.log")
	if err := os.WriteFile(path, []byte("alarm\n"), 0o640); err != nil {
		t.Fatal(err)
	}
	_ = analysis.SetReadDeadline(time.Now().Add(time.Minute))
	message := make([]byte, 4096)
	for want := "1:" + path + ":alarm\x00"; ; {
		n, _, err := analysis.ReadFrom(message)
		if err != nil {
			t.Fatalf("no message %q: %v", want, err)
		}
		if string(message[:n]) == want {
			return
		}
	}
}
