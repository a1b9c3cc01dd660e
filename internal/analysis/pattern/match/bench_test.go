package match

import (
	"regexp"
	"slices"
	"strings"
	"testing"
)

// lines holds typical log lines, without their syslog headers.
var lines = []string{
	"Failed password for invalid user oracle512 from 198.51.101.37 port 41822 ssh2",
	"Failed password for root from 203.0.113.5 port 50122 ssh2",
	"Accepted publickey for deploy from 10.3.77.9 port 61234 ssh2: ED25519 SHA256:0f3a9c11b5d2e8774c60a1ff09b3c4d5e6f708192a3b4c5d6e7f",
	"pam_unix(sshd:session): session opened for user deploy(uid=1000) by (uid=0)",
	"Connection closed by 198.51.102.9 port 40012 [preauth]",
	"    anna : TTY=pts/0 ; PWD=/home/anna ; USER=root ; COMMAND=/usr/bin/systemctl restart nginx",
	"(root) CMD (   cd / && run-parts --report /etc/cron.hourly)",
	"Started session-4411.scope - Session 4411 of User backup.",
	"DHCPREQUEST for 10.0.3.17 on eth0 to 10.0.0.1 port 67",
	"[51234.123456] eth0: Link is Up - 1000Mbps/Full - flow control rx/tx",
	`198.51.100.77 - - [18/Dec/2026:21:04:55 +0000] "GET /static/app.js?v=4711 HTTP/1.1" 200 51234 "https://shop.example/" "Mozilla/5.0 (X11; Linux x86_64; rv:120.0) Gecko/20100101 Firefox/120.0"`,
	`203.0.113.2 - - [18/Dec/2026:21:04:56 +0000] "GET /cart/add?id=99 HTTP/1.1" 404 312 "https://shop.example/" "Mozilla/5.0 (X11; Linux x86_64; rv:120.0) Gecko/20100101 Firefox/120.0"`,
}

// logLiterals returns the literals of the stock ruleset's <prematch>, <regex> and
// <match> patterns. These match the text of a log line, not a decoded field.
func logLiterals(t testing.TB) []string {
	var all []string
	for _, u := range shippedPatterns(t) {
		if u.element != "prematch" && u.element != "regex" && u.element != "match" {
			continue
		}
		if p, err := Compile(u.language, strings.TrimSuffix(u.text, "|")); err == nil {
			all = append(all, p.Literals()...)
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

func BenchmarkScanner(b *testing.B) {
	literals := logLiterals(b)
	long := slices.DeleteFunc(slices.Clone(literals), func(l string) bool { return len(l) < 4 })
	for name, literals := range map[string][]string{"all": literals, "long": long} {
		b.Run(name, func(b *testing.B) {
			s := NewScanner(literals)
			var found Set
			measure(b, func(i int) { s.Scan(lines[i%len(lines)], &found) })
		})
	}
}

func BenchmarkScanner_LongText(b *testing.B) {
	text := strings.Repeat(strings.Join(lines, "\n"), 8)[:8<<10]
	for name, literals := range map[string][]string{
		"ruleset": logLiterals(b),
		"20000":   randomWords(20_000, 20, letters),
		"short":   append(randomWords(200, 3, letters), logLiterals(b)...),
	} {
		s := NewScanner(literals)
		var found Set
		b.Run(name, func(b *testing.B) { measure(b, func(int) { s.Scan(text, &found) }) })
		b.Run(name+"/build", func(b *testing.B) { measure(b, func(int) { NewScanner(literals) }) })
	}
}

func BenchmarkPCRE(b *testing.B) {
	for _, pattern := range []string{
		`Disconnect(?:ed|ing) (?:from )?(?:invalid )?user `,
		`(?i)powershell\.exe.+\.(bat|cmd)`,
		`^\d+\/\d+\/\d+\s\d+:\d+:\d+\s\w+:\s(\S+)`,
		`([^%]+)?%(FTD)-([0-7])-([^:\s]+):?\s?((.+):\sUname:\s(\S+)\sFrom:\s(\S+)\sTo:\s(\S+))`,
		`"(\w+)\s(.+)"\shttp`, `port (\d+)`,
	} {
		p, err := Compile(PCRE2, pattern)
		if err != nil {
			b.Fatal(err)
		}
		b.Run(pattern, func(b *testing.B) { measure(b, func(i int) { p.Match(lines[i%len(lines)]) }) })
		re := regexp.MustCompile(pattern)
		b.Run(pattern+"/std", func(b *testing.B) { measure(b, func(i int) { re.MatchString(lines[i%len(lines)]) }) })
	}
}

func BenchmarkOSRegex(b *testing.B) {
	for _, pattern := range []string{
		`^Failed \S+ for invalid user (\S+) from (\S+) port (\d+)`,
		`^(\S+) \S+ \S+ \.*[\S+ \S\d+] "(\w+) (\S+) HTTP\S+" (\d+) `,
		`user=(\S+)|by (\S+)\(uid=(\d+)\)`,
		`\p*\w+\s+\d*\s\d+:\d+:\d+.\d+`,
		`\S+ \S+ (\d+) (\w+)`,
	} {
		p, err := Compile(OSRegex, pattern)
		if err != nil {
			b.Fatal(err)
		}
		groups := make([]string, 0, 16)
		b.Run(pattern, func(b *testing.B) { measure(b, func(i int) { p.Find(lines[i%len(lines)], groups, nil) }) })
	}
}

func BenchmarkOSMatch(b *testing.B) {
	urls := []string{"/shop/items/4711?page=3", "/", "/static/app.js?v=12", "/img/logo.png?1234"}
	for _, pattern := range []string{
		"=select%20|select+|insert%20|%20from%20|%20where%20|union%20|union+|where+|null,null|xp_cmdshell",
		"%3Cscript|%3C%2Fscript|script>|script%3E|SRC=javascript|IMG%20|%20ONLOAD=|INPUT%20|iframe%20",
		"select%20|insert%20", "?-d|?-s|?-a|?-b|?-w", "^apache$|^mysql$|^www$|^nobody$|^nogroup$|^portmap$",
	} {
		p, err := Compile(OSMatch, pattern)
		if err != nil {
			b.Fatal(err)
		}
		b.Run(pattern, func(b *testing.B) { measure(b, func(i int) { p.Match(urls[i%len(urls)]) }) })
	}
}
