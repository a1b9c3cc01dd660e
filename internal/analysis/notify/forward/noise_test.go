package forward

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"testudo/internal/testkit/check"
)

// attempt returns an alert with a client's address. tags holds further members of its rule.
func attempt(level int, tags, address, description string) string {
	return strings.NewReplacer(`"groups":["sshd"]`, tags, `"full_log"`, `"data":{"srcip":"`+address+`"},"full_log"`).
		Replace(record(JSON, level, description))
}

const guessing = `"groups":["sshd","authentication_failures"]`

func (s *testHome) bots(n int) {
	s.write(strings.Repeat(attempt(10, guessing, "203.0.113.7", "bot"), n))
}

func (s *testHome) quietChat() Destination {
	d := s.chat()
	d.FoldsNoise = true
	return d
}

func TestIsNoise(t *testing.T) {
	const outside = "203.0.113.7"
	for _, test := range []struct {
		level         int
		tags, address string
		want          bool
	}{
		{10, guessing, outside, true},
		{10, guessing, "2001:db8::7", true},
		{10, guessing, outside + ":5555", true},
		{5, `"groups":["authentication_failed"]`, outside, true},
		{6, `"groups":["web","attack"]`, outside, true},
		{6, `"groups":["recon"],"mitre":{"id":["T1595.002"]}`, outside, true},
		{10, `"groups":["invalid_login"],"mitre":{"id":["T1110"]}`, outside, true},

		{10, guessing, "10.0.0.5", false},
		{10, guessing, "10.0.0.5:5555", false},
		{10, guessing, "::ffff:192.168.0.5", false},
		{10, guessing, "100.64.0.5", false},
		{10, guessing, "127.0.0.1", false},
		{10, guessing, "", false},
		{12, guessing, outside, false},
		{9, `"groups":["web","attack","despite_trust"]`, outside, false},
		{10, `"groups":["authentication_failures","authentication_success"]`, outside, false},
		{10, `"groups":["invalid_login"],"mitre":{"id":["T1078"]}`, outside, false},
		{10, `"groups":["attacks"],"mitre":{"id":["T1110","T1078"]}`, outside, false},
	} {
		a, _ := JSON.Parse(attempt(test.level, test.tags, test.address, "x"))
		if isNoise(a) != test.want {
			t.Errorf("%+v", test)
		}
	}
}

func TestNoise_OneMessageAnHour(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.start(s.quietChat())
		s.bots(1)
		s.expect(2*time.Second, "1 bot")
		s.bots(5000)
		s.write(attempt(12, `"groups":["attacks"]`, "203.0.113.7", "break-in"))
		s.write(attempt(11, guessing, "203.0.113.8", "worst"))
		s.expect(2*time.Second, "1 break-in")
		s.expectStatus(Status{Delivered: 2, Noise: 5001})

		s.start(s.quietChat()) // the count, the sample and the hour survive a restart
		s.bots(9)
		s.expect(59 * time.Minute)
		s.expect(2*time.Minute, "5010 worst")
		s.expect(2 * time.Hour)
		s.bots(1)
		s.expect(2*time.Second, "1 bot")
	})
}

func TestNoise_IsCountedOnceAfterACrash(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.start(s.quietChat())
		s.bots(1)
		s.take(2 * time.Second)
		s.bots(100)
		s.flood(30, 30, 1, 10, "a")
		s.bots(20)
		s.take(10 * time.Second) // in the middle of a backlog
		s.bots(3)
		s.take(time.Second / 2)
		atCrash, err := s.home.ReadFile(s.all[0].stateFile)
		check.Must(t, err)
		s.stop()
		check.Must(t, s.home.WriteFile(s.all[0].stateFile, atCrash, 0o640))
		s.start(s.quietChat())
		s.take(time.Minute)
		s.expect(time.Hour, "123 bot")
	})
}

func TestNoise_ARefusalDelaysNothingAndLosesNothing(t *testing.T) {
	inVirtualTime(t, func(s *testHome) {
		s.start(s.quietChat())
		s.fail(func(text string) error {
			if strings.HasSuffix(text, "bot") {
				return Unavailable(errors.New("429"), 10*time.Minute)
			}
			return nil
		})
		s.bots(7)
		s.expect(5 * time.Second)
		s.alert("other")
		s.expect(2*time.Second, "1 other")
		s.fail(func(text string) error {
			if strings.HasSuffix(text, "bot") {
				return Ambiguous(errors.New("403"), 0)
			}
			return nil
		})
		s.expect(11*time.Minute, "7 The text")
	})
}

func TestNoise_GoesOutEarly(t *testing.T) {
	for name, end := range map[string]func(*testHome){
		"folding is turned off": func(s *testHome) { s.start(s.chat()) },
		"the node leaves": func(s *testHome) {
			if len(s.pool.Finish(time.Now())) == 0 {
				s.t.Error("the destination is called finished")
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			inVirtualTime(t, func(s *testHome) {
				s.start(s.quietChat())
				s.bots(1)
				s.take(2 * time.Second)
				s.bots(4)
				s.expect(time.Minute)
				end(s)
				s.expect(3*time.Second, "4 bot")
			})
		})
	}
}

func TestNoise_Link(t *testing.T) {
	var n noiseHolder
	query := func(rules int) string {
		for i := range rules {
			a, _ := JSON.Parse(strings.Replace(attempt(6+i%2, guessing, "203.0.113.7", "x"), "5712", fmt.Sprint(1+i), 1))
			n.add(a)
		}
		link, err := url.Parse(Links{PageURL: "https://page", Node: "n"}.To(n.held.alert()))
		check.Must(t, err)
		return link.Query().Get("query")
	}
	if got := query(2); got != `node:"n" level:6..7 rule:(1 or 2) agent:"000"` {
		t.Error(got)
	}
	if got := query(2 * maxNoiseRules); got != `node:"n" level:6..7 agent:"000"` || len(n.held.Noise.Rules) != maxNoiseRules {
		t.Error(got)
	}
}
