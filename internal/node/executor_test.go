package node

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"testudo/internal/installation/config"
	"testudo/internal/installation/errcode"
	"testudo/internal/testkit/freeport"
)

// An API function that the node doesn't implement runs in the external executor if one
// is configured, and is refused otherwise.
func TestExecutor(t *testing.T) {
	// Not parallel: a starting program briefly holds the ports that other tests have closed.
	const answer = `{"__wazuh_result__": {"__class__": "WazuhResult", "__object__": {"str_priority": null, "result": {"by": "the program"}}}}`
	const request = `{"f": {"__callable__": {"__name__": "last_scan", "__module__": "wazuh.vulnerability", "__qualname__": "last_scan", "__type__": "function"}}, "request_type": "local_any"}`
	for _, with := range []bool{true, false} {
		port := freeport.New(t)
		m := homeOf(t, "m", config.Master, port)
		if with {
			// The script writes its answer before it reads the request; the pipe
			// buffers it.
			script := fmt.Sprintf("#!/bin/sh\nprintf '\\%03o\\000\\000\\000%%s' '%s'\nexec cat >/dev/null\n", len(answer), answer)
			m.Testudo.Executor.Program = filepath.Join(m.Home, "glue")
			if err := os.WriteFile(m.Testudo.Executor.Program, []byte(script), 0o700); err != nil {
				t.Fatal(err)
			}
		}
		run(t, m)
		got, err := localClient(t, m)("dapi", request)
		if with && (err != nil || got != answer) {
			t.Errorf("%s, %v", got, err)
		}
		if !with && !errcode.Has(err, errcode.NoScanner) {
			t.Errorf("without a program: %s, %v", got, err)
		}
	}
}
