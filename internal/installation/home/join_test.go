package home

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"testudo/internal/installation/config"
	"testudo/internal/testkit/check"
)

func TestJoinedConf_NamesTheLineOfASyntaxError(t *testing.T) {
	const text = "<ossec_config>\n<cluster>\n<key>a</key>\n</cluster>\n<alerts></alert>\n</ossec_config>\n"
	dir := t.TempDir()
	check.Must(t, os.Mkdir(filepath.Join(dir, "etc"), 0o750))
	check.Must(t, os.WriteFile(filepath.Join(dir, config.ConfPath), []byte(text), 0o640))
	_, err := JoinedConf(dir, "192.0.2.1")
	if err == nil || !strings.HasSuffix(err.Error(), ": line 5; correct that first") {
		t.Errorf("got %v", err)
	}
}
