package inventory

import (
	"crypto/sha1"
	"fmt"
	"os"
	"strconv"
	"syscall"
	"testing"
	"time"

	"testudo/internal/installation/agent"
	"testudo/internal/installation/wazuhversion"
	"testudo/internal/testkit/check"
)

func checksum(n int) string { return fmt.Sprintf("%x", sha1.Sum([]byte(strconv.Itoa(n)))) }

func packageCommand(n int) string {
	sum := checksum(n)
	return `syscollector_packages save2 {"attributes":{"architecture":"amd64","checksum":"` + sum + `",` +
		`"description":"library for reading and writing a common file format","format":"deb","groups":"libs","item_id":"` + sum + `",` +
		`"multiarch":"same","name":"lib` + sum[:8] + `","priority":"optional","scan_time":"2024/05/01 10:00:00","size":412,` +
		`"source":"format","vendor":"Debian Maintainers <team@example.org>","version":"1.2.3-4"},"index":"` + sum + `"}`
}

func fileCommand(n int) string {
	sum := checksum(n)
	return `syscheck save2 {"path":"/usr/lib/` + checksum(n / 20)[:8] + "/" + sum[:10] + `","timestamp":1714557600,"attributes":{"type":"file","size":4096,` +
		`"perm":"rw-r--r--","uid":"0","gid":"0","user_name":"root","group_name":"root","inode":` + strconv.Itoa(n) + `,"mtime":1714557000,` +
		`"hash_md5":"` + sum[:32] + `","hash_sha1":"` + sum + `","hash_sha256":"` + sum + sum[:24] + `","checksum":"` + sum + `"}}`
}

// BenchmarkPost stores rows for several agents, round-robin. The figure that matters is
// cpu-ns/op, which includes the background writers. Use -benchtime=4000000x for a full
// inventory of 2,000 agents.
func BenchmarkPost(b *testing.B) {
	for name, command := range map[string]func(int) string{"packages": packageCommand, "files": fileCommand} {
		benchmarkAgents(b, name, func(s *Store, id agent.ID, n int) error { return s.Post(b.Context(), id, command(n)) })
	}
}

// BenchmarkQuery imitates the handling of a policy check's result: it asks for the last
// result, and then stores the new one.
func BenchmarkQuery(b *testing.B) {
	benchmarkAgents(b, "checks", func(s *Store, id agent.ID, n int) error {
		number := strconv.Itoa(1 + n%200)
		reply, err := s.Query(b.Context(), id, "sca query "+number)
		switch {
		case err != nil:
			return err
		case reply == "ok not found":
			return s.Post(b.Context(), id, `sca insert {"type":"check","id":1,"policy":"CIS","policy_id":"cis","check":{"id":`+number+
				`,"title":"Ensure that a setting is safe","description":"`+checksum(n)+`","result":"passed"}}`)
		}
		return s.Post(b.Context(), id, "sca update "+number+"|failed||"+strconv.Itoa(n))
	})
}

// benchmarkAgents runs sub-benchmarks with 1, 64 and 2,000 agents, calling step for the
// agents round-robin. n is the number of earlier calls for the same agent.
func benchmarkAgents(b *testing.B, name string, step func(s *Store, id agent.ID, n int) error) {
	for _, agents := range []int{1, 64, 2000} {
		b.Run(fmt.Sprintf("%s/agents=%d", name, agents), func(b *testing.B) {
			s := openStore(b, Options{})
			before := cpuTime(b)
			for i := range b.N { // b.Loop would stop the timer before Close, whose commits must be measured
				check.Must(b, step(s, agent.ID(1+i%agents), i/agents))
			}
			check.Must(b, s.Close())
			b.ReportMetric(float64(cpuTime(b)-before)/float64(b.N), "cpu-ns/op")
			counts := s.Status().Counts
			b.ReportMetric(float64(counts.Committed)/float64(counts.Commits), "commands/commit")
			if counts.Refused+counts.Lost+counts.Failures > 0 {
				b.Errorf("%+v", counts)
			}
		})
	}
}

func cpuTime(b *testing.B) time.Duration {
	var usage syscall.Rusage
	check.Must(b, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// BenchmarkUpgrade measures how long the first request waits for the backup and the upgrade
// from version 13 to 16, in a file with 1,000 packages and 5,000 monitored files.
func BenchmarkUpgrade(b *testing.B) {
	old := openStore(b, Options{})
	for i := range 5000 {
		check.Must(b, old.Post(b.Context(), 1, fileCommand(i)))
		check.Must(b, old.Post(b.Context(), 1, packageCommand(i%1000)))
	}
	check.Must(b, old.CloseFile(b.Context(), 1))
	data, err := os.ReadFile(old.path(1))
	check.Must(b, err)
	s := openStore(b, Options{Release: wazuhversion.NewCurrent(wazuhversion.Newest)})
	for id := agent.ID(1); b.Loop(); id++ {
		b.StopTimer()
		check.Must(b, os.WriteFile(s.path(id), data, fileMode))
		b.StartTimer()
		check.Must(b, s.Commit(b.Context(), id))
	}
}
