package doctor

import (
	"fmt"
	"testing"

	"testudo/internal/installation/config"
	"testudo/internal/installation/home"
	"testudo/internal/testkit/freeport"
)

func TestExamine_API(t *testing.T) {
	port := freeport.New(t)
	b := newHome(t, func(s *home.Spec) { s.APIPort = port })
	r := Examine(t.Context(), b.dir)
	wantFinding(t, r, "api", Fine, "is free", "")
	wantFinding(t, r, "api", Fine, "certificate is valid until", "")

	b.listen("tcp", fmt.Sprintf("127.0.0.1:%d", port))
	b.chmod(config.APITLSDir+"/server.key", 0o644)
	b.write(config.APITLSDir+"/server.crt", "no certificate")
	r = Examine(t.Context(), b.dir)
	wantFinding(t, r, "api", Warning, "is in use by another program", "another port")
	wantFinding(t, r, "api", Warning, "Any user can read the private key", "chmod")
	wantFinding(t, r, "api", Warning, "the node starts without the API: read certificate", "")
	if r.Worst != Warning {
		t.Errorf("a node starts all the same, but the findings are\n%s", formatFindings(r))
	}

	b.write(config.APIConfPath, "prot: 1\n")
	wantFinding(t, Examine(t.Context(), b.dir), "configuration", Warning, "api.yaml:1: warning: prot: the API stays off: unknown key; did you mean port?", "")
}
