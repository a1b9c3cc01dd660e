package logtime

import (
	"strings"
	"testing"
	"time"
	_ "time/tzdata" // the machine may have none
)

// written is when the logs of these tests were last changed.
var written = time.Date(2026, 3, 10, 12, 0, 0, 0, time.UTC)

func berlin(t testing.TB) *time.Location {
	t.Helper()
	zone, err := time.LoadLocation("Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	return zone
}

// stampCases maps lines to their times in UTC, when the zone is that of Berlin. "" means no time.
var stampCases = map[string]string{
	"Mar  3 08:15:02 web sshd[1]: at 2020-01-01 00:00:00":                                 "2026-03-03 07:15:02",
	"Mar 03 08:15:02.250000 web sshd[1]: x":                                               "2026-03-03 07:15:02.25",
	"<38>Mar 3 08:15:02 UTC-gateway x":                                                    "2026-03-03 07:15:02",
	"Mar  3 08:15:02 2024-box x":                                                          "2026-03-03 07:15:02",
	"<34>1 2025-10-11T22:14:15.003Z web su - ID47 - x":                                    "2025-10-11 22:14:15.003",
	"2025-03-03T08:15:02+0530 web sshd[1]: x":                                             "2025-03-03 02:45:02",
	"2025-03-03T08:15:02.123456789012-07:00 web x":                                        "2025-03-03 15:15:02.123456789",
	"2025-07-03 08:15:02,805 fail2ban.actions":                                            "2025-07-03 06:15:02.805",
	"2025-03-03 08:15:02.123 UTC [41] LOG: x":                                             "2025-03-03 08:15:02.123",
	"2025-03-03 08:15:02 - x":                                                             "2025-03-03 07:15:02",
	"Mon 2025-03-03 08:15:02 CET web sshd[1]: x":                                          "2025-03-03 07:15:02",
	"2025/03/03 08:15:02 [error] 7#7: x":                                                  "2025-03-03 07:15:02",
	"2025 Mar 03 08:15:02 WinEvtLog: x":                                                   "2025-03-03 07:15:02",
	`2001:db8::1 - - [03/Mar/2025:08:15:02 -0700] "GET /"`:                                "2025-03-03 15:15:02",
	"[Mon Mar 03 08:15:02.500000 2025] [core:error] x":                                    "2025-03-03 07:15:02.5",
	"Mon Mar  3 08:15:02 CET 2025 x":                                                      "2025-03-03 07:15:02",
	"<166>Mar 03 2025 08:15:02: %ASA-6-302013: x":                                         "2025-03-03 07:15:02",
	"Mar 03, 2025 8:15:02 PM org.apache x":                                                "2025-03-03 19:15:02",
	`{"time":"October 11, 2019 13:15:40"}`:                                                "2019-10-11 11:15:40",
	"7:M 03 Mar 2025 08:15:02.100 * x":                                                    "2025-03-03 07:15:02.1",
	"date=2025-03-03 time=08:15:02 devname=fw":                                            "2025-03-03 07:15:02",
	"01/28-09:13:16.240702  [**] x":                                                       "2026-01-28 08:13:16.240702",
	"type=SYSCALL msg=audit(1741000000.123:45): x":                                        "2025-03-03 11:06:40.123",
	"1741000000.368  11623 192.0.2.1 TCP_MISS/200":                                        "2025-03-03 11:06:40.368",
	`{"cert":{"time":"2020-01-01T00:00:00Z"},"eventTime":"2025-03-03T08:15:02Z"}`:         "2025-03-03 08:15:02",
	`{"vulnerability":{"published":"2023-09-12T15:15:24Z"}}`:                              "",
	`{"time":0.25,"ts":1741000000123}`:                                                    "2025-03-03 11:06:40.123",
	`{"win":{"system":{"systemTime":"2025-03-03T08:15:02.1234567Z"}}}`:                    "2025-03-03 08:15:02.1234567",
	`{"time_local":"03\/Mar\/2025:08:15:02 +0000"}`:                                       "2025-03-03 08:15:02",
	`<Event><System><TimeCreated SystemTime='2025-03-03T08:15:02Z'/>`:                     "2025-03-03 08:15:02",
	`{"Message":"2020-01-01 00:00:00","Event":"<Event> SystemTime=\"2025-03-03T08:15:02Z`: "2025-03-03 08:15:02",

	"03/04/2025 08:15:02 March or April":       "",
	"2025-02-30 08:15:02 no such day":          "",
	"Mar  3 25:15:02 no such hour":             "",
	"date=2026-03-03,time=08:15:02,devname=fw": "2026-03-03 07:15:02",
	`{"t":"2026-03-03T08:15:02Z"}`:             "2026-03-03 08:15:02",
	"1970-01-01T00:00:07Z clock not set":       "",
	"9876543210 is a telephone number":         "",
	"[   12.345678] since the boot":            "",
	`{"expires":"2030-01-01T00:00:00Z"}`:       "",
	"\tat example.Main.run(Main.java:12)":      "",
}

func timeOf(c *Clock, line string) string {
	s, ok := Find(line)
	if !ok {
		return ""
	}
	at, err := c.Time(s)
	if err != nil {
		return err.Error()
	}
	return at.UTC().Format("2006-01-02 15:04:05.999999999")
}

func TestFindStamp(t *testing.T) {
	for line, want := range stampCases {
		if got := timeOf(&Clock{zone: berlin(t), written: written.Unix()}, line); got != want {
			t.Errorf("%s: got %q, want %q", line, got, want)
		}
	}
}

func TestClock_InfersYearsAndOffsets(t *testing.T) {
	for name, test := range map[string]struct {
		start string
		lines []string // "STAMP=PREFIX OF ITS TIME IN UTC"
	}{
		"New Year":             {"", []string{"Dec 31 23:59:59=2025-12-31", "Jan  1 01:00:01=2026-01-01", "Dec 31 23:59:58=2025-12-31", "Jan  2 12:00:00=2026"}},
		"a long silence":       {"", []string{"Apr  1 12:00:00=2025", "Nov 30 12:00:00=2025", "Mar  1 12:00:00=2026"}},
		"a clock that is fast": {"", []string{"Mar 11 12:00:00=2026"}},
		"a leap day first":     {"", []string{"Feb 29 12:00:00=2024-02-29", "Mar  1 12:00:00=2024-03-01"}},
		"a leap day later":     {"", []string{"Feb 28 12:00:00=2026", "Feb 29 12:00:00=the year seems to be 2026"}},
		"a given year":         {"2020-01", []string{"Feb 28 12:00:00=2020", "Feb 29 12:00:00=2020-02-29"}},
		"a given month":        {"2020-12", []string{"Jan  4 12:00:00=2021"}},
		"a stamp with a year":  {"", []string{"2019-06-01 12:00:00=2019", "Jun  2 12:00:00=2019"}},
		"summer time begins":   {"2025-01", []string{"Mar 30 01:59:59=2025-03-30 00:59:59", "Mar 30 03:00:00=2025-03-30 01:00:00"}},
		"summer time ends": {"", []string{
			"Oct 26 02:10:00=2025-10-26 00:10", "Oct 26 02:50:00=2025-10-26 00:50", "Oct 26 02:49:59=2025-10-26 00:49",
			"Oct 26 02:05:00=2025-10-26 01:05", "Oct 26 02:55:00=2025-10-26 01:55", "Oct 26 03:00:00=2025-10-26 02:00",
		}},
	} {
		c := Clock{zone: berlin(t), written: written.Unix()}
		if test.start != "" {
			c.start, _ = time.Parse("2006-01", test.start)
		}
		for _, line := range test.lines {
			text, want, _ := strings.Cut(line, "=")
			if got := timeOf(&c, text); !strings.HasPrefix(got, want) {
				t.Errorf("%s: %s is %q, want %s", name, text, got, want)
			}
		}
	}
}

// FuzzStamp checks that every stamp gives a time that nanoseconds can hold, whatever stamp precedes it.
func FuzzStamp(f *testing.F) {
	for line := range stampCases {
		f.Add("Dec 31 23:59:59", line)
	}
	zone := berlin(f)
	f.Fuzz(func(t *testing.T, first, second string) {
		c := Clock{zone: zone, written: written.Unix()}
		for _, line := range []string{first, second} {
			if s, ok := Find(line); ok {
				if at, err := c.Time(s); err == nil && (at.UnixNano() <= 0 || at.Year() > MaxYear+1) {
					t.Errorf("%q is at %v", line, at)
				}
			}
		}
	})
}
