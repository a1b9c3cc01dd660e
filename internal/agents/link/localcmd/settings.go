package localcmd

import (
	"bytes"
	"context"
	"fmt"
	"net/netip"
	"strconv"
	"strings"
	"time"

	"testudo/internal/installation/config"
)

// getConfig returns the requested section of the listener's configuration.
func (s *Server) getConfig(_ context.Context, p *parameters) []byte {
	section, ok := jsonString(p.Section)
	if !ok || section == "" {
		return failed(errNoSection)
	}
	switch section {
	case "remote":
		return reply(0, s.remoteSettings())
	case "internal":
		return reply(0, s.internalOptions())
	case "global":
		return reply(0, fmt.Appendf(nil, `{"global":{"remoted":{"agents_disconnection_alert_time":%d,"agents_disconnection_time":%d}}}`,
			seconds(s.c.Silence.DisconnectionAlertTime), seconds(s.c.Silence.DisconnectionTime)))
	}
	return failed(errSection)
}

func seconds(d time.Duration) int64 { return int64(d / time.Second) }

// remoteSettings returns the <remote> sections as JSON.
func (s *Server) remoteSettings() []byte {
	var sections []string
	if line := s.c.Settings.Secure; line != nil {
		sections = append(sections, fmt.Sprintf(`%s,"queue_size":"%d","agents":{"allow_higher_versions":"%s"},"connection_overtake_time":%d}`,
			lineSettings("secure", line, ""), line.QueueSize, yesNo(line.HigherVersions), seconds(line.Overtake)))
	}
	set := &s.c.Settings
	if s.c.Syslog != nil {
		set = s.c.Syslog()
	}
	for i := range set.Syslog {
		peers := ""
		for name, list := range map[string][]netip.Prefix{"allowed-ips": set.Allowed, "denied-ips": set.Denied} {
			if len(list) > 0 {
				peers += `,"` + name + `":` + networks(list)
			}
		}
		sections = append(sections, lineSettings("syslog", &set.Syslog[i], peers)+"}")
	}
	return []byte(`{"remote":[` + strings.Join(sections, ",") + "]}")
}

func lineSettings(connection string, line *config.RemotePort, peers string) string {
	local := ""
	if line.LocalIP.IsValid() {
		local = `,"local_ip":"` + line.LocalIP.String() + `"`
	}
	return fmt.Sprintf(`{"connection":"%s","ipv6":"%s"%s%s,"protocol":["%s"],"port":"%d"`,
		connection, yesNo(line.IPv6), local, peers, strings.ReplaceAll(line.Protocols(), ",", `","`), line.Port)
}

func networks(list []netip.Prefix) string {
	texts := make([]string, len(list))
	for i, network := range list {
		texts[i] = strconv.Quote(network.String())
	}
	return "[" + strings.Join(texts, ",") + "]"
}

func yesNo(value bool) string {
	if value {
		return "yes"
	}
	return "no"
}

// internalOptions returns the remoted.* options as JSON numbers. It copies two quirks
// of Wazuh before 4.14.1: recv_timeout is always 0, and merge_shared is inverted (1 means off).
func (s *Server) internalOptions() []byte {
	o := &s.c.Settings.Options
	merge, receiveTimeout := !s.c.Shared.Merge, 0
	if s.c.Release.Get().ReportsTrueOptions() {
		merge, receiveTimeout = s.c.Shared.Merge, o.ReceiveTimeout
	}
	options := []struct {
		name  string
		value any
	}{
		{"recv_counter_flush", o.CounterFlush}, {"comp_average_printout", o.AveragePrintout}, {"verify_msg_id", o.VerifyCounters},
		{"pass_empty_keyfile", o.EmptyKeyFile}, {"keyupdate_interval", o.KeyUpdate}, {"shared_reload", s.c.Shared.Reload},
		{"merge_shared", merge}, {"disk_storage", o.DiskStorage}, {"guess_agent_group", o.GuessGroup},
		{"rlimit_nofile", o.Files}, {"recv_timeout", receiveTimeout}, {"state_interval", o.StateInterval},
		{"tcp_keepidle", o.KeepAliveIdle}, {"tcp_keepintvl", o.KeepAliveEvery}, {"tcp_keepcnt", o.KeepAliveProbes},
		{"worker_pool", o.Workers}, {"sender_pool", o.Senders}, {"request_pool", o.Requests}, {"request_timeout", o.RequestTime},
		{"response_timeout", o.ResponseTime}, {"request_rto_sec", o.RepeatAfter}, {"request_rto_msec", o.RepeatAfterMS},
		{"max_attempts", o.Attempts}, {"receive_chunk", o.ReceiveChunk}, {"send_chunk", o.SendChunk},
		{"send_buffer_size", o.SendBuffer}, {"send_timeout_to_retry", o.SendTimeoutRetry}, {"buffer_relax", o.BufferRelax},
	}
	var b bytes.Buffer
	b.WriteString(`{"internal":{"remoted":{`)
	for i, option := range options {
		if i > 0 {
			b.WriteByte(',')
		}
		value := option.value
		switch v := value.(type) {
		case bool:
			value = 0
			if v {
				value = 1
			}
		case time.Duration:
			value = seconds(v)
		}
		fmt.Fprintf(&b, `"%s":%d`, option.name, value)
	}
	b.WriteString("}}}")
	return b.Bytes()
}
