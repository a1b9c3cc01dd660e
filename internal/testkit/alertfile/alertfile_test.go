package alertfile

import (
	"bytes"
	"compress/gzip"
	"os"
	"testing"
	"testing/fstest"

	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
)

func TestRead_JoinsTheDaysInOrder(t *testing.T) {
	var packed bytes.Buffer
	packer := gzip.NewWriter(&packed)
	_, err := packer.Write([]byte("1"))
	check.Must(t, err, packer.Close())

	home := t.TempDir()
	check.Must(t, os.CopyFS(home, fstest.MapFS{
		"logs/alerts/2026/Jan/ossec-alerts-30.json.gz":  {Data: packed.Bytes()},
		"logs/alerts/2026/Jan/ossec-alerts-30.json.sum": {Data: []byte("checksums")},
		"logs/alerts/2026/Jan/ossec-alerts-31.json":     {Data: []byte("2")},
		"logs/alerts/2026/Jan/ossec-alerts-31.json.gz":  {Data: []byte("unfinished")},
		"logs/alerts/2026/Feb/ossec-alerts-01.json":     {Data: []byte("3")},
		"logs/alerts/2026/Feb/ossec-alerts-01-001.json": {Data: []byte("4")},
		layout.AlertsJSON: {Data: []byte("4")},
		layout.Keys:       {Data: []byte("keys")},
	}))
	for name, want := range map[string]string{layout.AlertsJSON: "1234", layout.Keys: "keys"} {
		if got, err := Read(home, name); err != nil || string(got) != want {
			t.Errorf("%s: got %q and %v, want %q", name, got, err, want)
		}
	}
}
