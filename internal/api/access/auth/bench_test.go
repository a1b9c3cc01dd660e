package auth

import (
	"testing"
	"time"

	"testudo/internal/api/access/password"
	"testudo/internal/testkit/check"
)

func BenchmarkMaster(b *testing.B) {
	home, hasher := b.TempDir(), password.New(password.Config{})
	s := New(Config{Home: openHome(b, home), Users: newStore(b, home, hasher), Hasher: hasher, MaxAttempts: attempts, BlockTime: blockTime})
	login := func() string {
		who, err := s.CheckPassword(b.Context(), "wazuh", secret, office)
		check.Must(b, err)
		token, err := s.NewToken(b.Context(), who, nil)
		check.Must(b, err)
		return token
	}
	token := login()
	key, err := s.keys.current()
	check.Must(b, err)
	parsed, _ := parseToken(token)

	for _, c := range []struct {
		name string
		run  func() error
	}{
		{"repeated login", func() error { login(); return nil }},
		{"recent verdict", func() error { _, err := s.CheckToken(b.Context(), token, office); return err }},
		{"new verdict", func() error { _, _, err := s.askAboutToken(b.Context(), token, time.Now(), office); return err }},
		{"signature", func() error { _, err := key.verifyWithinLimits(parsed, office); return err }},
	} {
		b.Run(c.name, func(b *testing.B) {
			for b.Loop() {
				check.Must(b, c.run())
			}
		})
	}
}
