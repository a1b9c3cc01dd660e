package failover

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"testudo/internal/installation/config"
	"testudo/internal/installation/identity"
	"testudo/internal/installation/layout"
	"testudo/internal/testkit/check"
)

func TestJoinSeeds(t *testing.T) {
	dir, own := t.TempDir(), identity.New()
	holder, openErr := identity.Open(dir)
	issuer, err := identity.NewAuthority(nil)
	check.Must(t, openErr, err)
	der, err := issuer.Issue("w", identity.Worker, own.PublicKey(), time.Now().Add(time.Hour))
	check.Must(t, err)
	own.Chain, own.Trust.Authority, own.Masters = append([][]byte{der}, issuer.Chain...), issuer.Fingerprint(), []string{"192.0.2.1:1516", "192.0.2.2:1516"}
	c := &Controller{cfg: Config{Node: config.Default(dir), Identity: holder}}
	expect := func(want int, voters ...identity.Fingerprint) {
		t.Helper()
		own.Trust.Voters = voters
		check.Must(t, holder.Save(own))
		if got := c.joinSeeds(); len(got) != want {
			t.Errorf("got %v, want %d seeds", got, want)
		}
	}
	expect(0, "a")
	expect(2, "a", "b")
	list := c.path(layout.KnownMasters)
	check.Must(t, os.MkdirAll(filepath.Dir(list), 0o750), os.WriteFile(list, nil, 0o600))
	expect(0, "a", "b")
}
