package password

import (
	"context"
	"errors"
	"regexp"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
)

// Hashes of "Sésame-1" that other implementations have made: Werkzeug, which Wazuh
// uses, and the reference library of Argon2.
const (
	wazuhHash  = "pbkdf2:sha256:1000$leFF4i9qPsQyVn1B$b348ab90ea3a8b1694ea0144c82bd12834a136ee4d1987b292b7deffa34d009d"
	laterHash  = "scrypt:1024:8:1$LC0XkjABhV8bmB5L$c24602d66b4b57fe1c2e6051afde3205e003c3f1ae9e453a4f2158b5e5d6cd3e4d810c649abd0d6efea526592f675041961b2a184812e82e9704a76ede837903"
	argon2Hash = "$argon2id$v=19$m=64,t=2,p=1$xvU1XYoFF0MxIfwR6xXfzg$15KOdyS6OAvw4Bgg/1HNft2vJqdkQBESDQXORF9DVh0"
)

func TestVerify(t *testing.T) {
	h := New(Config{Cost: Cheap})
	for _, hash := range []string{wazuhHash, laterHash, argon2Hash} {
		for given, want := range map[string]bool{"Sésame-1": true, "sésame-1": false, "Sésame-1!": false, "": false} {
			if got, err := h.Verify(t.Context(), hash, given); got != want || err != nil {
				t.Errorf("Verify(%s, %q) = %t, %v; want %t", hash, given, got, err, want)
			}
		}
	}
}

func TestVerify_RefusesUnusableHashes(t *testing.T) {
	for name, hash := range map[string]string{
		"empty":           "",
		"plain text":      "Sésame-1",
		"plain method":    "plain$$Sésame-1",
		"other digest":    strings.Replace(wazuhHash, "sha256", "md5", 1),
		"no rounds":       strings.Replace(wazuhHash, ":1000", ":0", 1),
		"too many rounds": strings.Replace(wazuhHash, ":1000", ":2000001", 1),
		"short key":       wazuhHash[:len(wazuhHash)-2],
		"no key":          wazuhHash[:strings.LastIndexByte(wazuhHash, '$')+1],
		"scrypt's memory": strings.Replace(laterHash, ":1024:", ":131072:", 1),
		"scrypt's cost":   strings.Replace(laterHash, ":1024:", ":1023:", 1),
		"scrypt's block":  strings.Replace(laterHash, ":8:", ":0:", 1),
		"scrypt's passes": strings.Replace(laterHash, ":1$", ":11$", 1),
		"argon2i":         strings.Replace(argon2Hash, "argon2id", "argon2i", 1),
		"old version":     strings.Replace(argon2Hash, "v=19", "v=16", 1),
		"too much memory": strings.Replace(argon2Hash, "m=64", "m=4194304", 1),
		"too many passes": strings.Replace(argon2Hash, "t=2", "t=1000", 1),
		"no passes":       strings.Replace(argon2Hash, "t=2", "t=0", 1),
		"no lanes":        strings.Replace(argon2Hash, "p=1", "p=0", 1),
	} {
		if ok, err := New(Config{}).Verify(t.Context(), hash, "Sésame-1"); ok || !errors.Is(err, ErrFormat) {
			t.Errorf("%s: got %t, %v; want ErrFormat", name, ok, err)
		}
	}
}

func TestHash(t *testing.T) {
	for _, c := range []struct {
		name string
		cfg  Config
		form string
	}{
		{"OWASP's parameters by default", Config{}, `^\$argon2id\$v=19\$m=19456,t=2,p=1\$[^$]{22}\$[^$]{43}$`},
		{"Wazuh's form for a shared database", Config{Cost: Cheap, Shared: func() bool { return true }}, `^pbkdf2:sha256:1\$\w{26}\$[0-9a-f]{64}$`},
	} {
		t.Run(c.name, func(t *testing.T) {
			h := New(c.cfg)
			hash, err := h.Hash(t.Context(), "Sésame-1")
			if err != nil || !regexp.MustCompile(c.form).MatchString(hash) {
				t.Fatalf("got %s, %v; want the form %s", hash, err, c.form)
			}
			if ok, err := h.Verify(t.Context(), hash, "Sésame-1"); !ok || h.Outdated(hash) {
				t.Errorf("a new hash verifies: %t, %v; is outdated: %t", ok, err, h.Outdated(hash))
			}
			if again, _ := h.Hash(t.Context(), "Sésame-1"); again == hash {
				t.Error("two hashes have the same salt")
			}
		})
	}
}

func TestOutdated(t *testing.T) {
	shared := func() bool { return true }
	for _, c := range []struct {
		name string
		cfg  Config
		hash string
		want bool
	}{
		{"Wazuh's hash", Config{}, wazuhHash, true},
		{"Wazuh's hash in a shared database", Config{Shared: shared}, wazuhHash, false},
		{"argon2id in a shared database", Config{Cost: Cheap, Shared: shared}, argon2Hash, true},
		{"a lower cost", Config{}, argon2Hash, true},
		{"a higher cost", Config{Cost: Cheap}, argon2Hash, false},
	} {
		if got := New(c.cfg).Outdated(c.hash); got != c.want {
			t.Errorf("%s: got %t, want %t", c.name, got, c.want)
		}
	}
}

// blocked is a scheme whose hash function blocks until the channel is closed.
type blocked struct {
	argon2id
	until chan struct{}
}

func (b blocked) derive(string) ([]byte, error) { <-b.until; return nil, nil }

func TestHasher_BoundsRunningAndWaitingCallers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		h := New(Config{Cost: Cheap, Parallel: 2, Waiting: 1})
		slow := blocked{until: make(chan struct{})}
		var callers sync.WaitGroup
		for range 2 {
			callers.Go(func() { _, _ = h.derive(t.Context(), slow, "") })
		}
		synctest.Wait()

		ctx, giveUp := context.WithCancel(t.Context())
		callers.Go(func() {
			if _, err := h.Hash(ctx, "third"); !errors.Is(err, context.Canceled) {
				t.Errorf("the third caller got %v; want it to wait until it gives up", err)
			}
		})
		synctest.Wait()
		if _, err := h.Hash(t.Context(), "fourth"); !errors.Is(err, ErrBusy) {
			t.Errorf("the fourth caller got %v, want ErrBusy", err)
		}
		giveUp()
		synctest.Wait()
		close(slow.until)
		callers.Wait()
		if _, err := h.Hash(t.Context(), "later"); err != nil {
			t.Error(err)
		}
	})
}

func TestRandom(t *testing.T) {
	rules := []*regexp.Regexp{regexp.MustCompile(`^[\w-]{26}$`), regexp.MustCompile(`[a-z]`), regexp.MustCompile(`[A-Z]`), regexp.MustCompile(`\d`)}
	seen := map[string]bool{}
	for range 1000 {
		p := Random()
		for _, rule := range rules {
			if !rule.MatchString(p) || seen[p] {
				t.Fatalf("%s is repeated or doesn't match %s", p, rule)
			}
		}
		seen[p] = true
	}
}

func BenchmarkVerify(b *testing.B) {
	for name, shared := range map[string]bool{"argon2id": false, "pbkdf2": true} {
		h := New(Config{Shared: func() bool { return shared }})
		hash, err := h.Hash(b.Context(), "Sésame-1")
		if err != nil {
			b.Fatal(err)
		}
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				if ok, err := h.Verify(b.Context(), hash, "Sésame-1"); !ok {
					b.Fatal(err)
				}
			}
		})
	}
}

func TestOutdated_ScryptStaysWhileWazuhReadsIt(t *testing.T) {
	for _, shared := range []bool{true, false} {
		if got := New(Config{Shared: func() bool { return shared }}).Outdated(laterHash); got == shared {
			t.Errorf("shared %t: outdated %t", shared, got)
		}
	}
}
