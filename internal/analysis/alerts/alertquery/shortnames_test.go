package alertquery

import (
	"strings"
	"testing"
)

func TestIPAndHost(t *testing.T) {
	for _, c := range []struct {
		query, field, value string
		want                bool
	}{
		{"ip:203.0.113.7", "data.srcip", "203.0.113.7", true},
		{"ip:203.0.113.7", "data.dest_ip", "203.0.113.7:443", true},
		{"ip:203.0.113.7", "data.win.eventdata.ipAddress", "::ffff:203.0.113.7", true},
		{"ip:::ffff:203.0.113.7", "data.dstip", "203.0.113.7", true},
		{"ip:203.0.113.7", "data.srcip", "203.0.113.77", false},
		{"ip:203.0.113.7", "data.url", "203.0.113.7", false},
		{"ip:2001:DB8:0::1", "data.dstip", "[2001:0db8::1]:22", true},
		{"ip:fe80::1", "data.srcip", "fe80::1%eth0", true},
		{"ip:203.0.113.0/24", "data.dstip", "203.0.113.9", true},
		{"ip:203.0.*", "data.dstip", "203.0.113.9", true},
		{"dstip:203.0.113.7", "data.srcip", "203.0.113.7", false},
		{"dstip:203.0.113.7", "data.win.eventdata.destinationIp", "203.0.113.7", true},
		{"host:WEB-01", "agent.name", "web-01", true},
		{"host:web-01", "agent.name", "web-011", false},
		{"host:fw", "predecoder.hostname", "fw", true},
		{"host:dc1", "data.win.system.computer", "DC1.corp.example", true},
		{"host:10.0.0", "agent.name", "10.0.0.1", false},
		{"host:=dc1", "agent.name", "dc1.corp.example", false},
		{"host:7", "agent.id", "007", true},
		{"host:007", "agent.name", "007", false},
	} {
		e, err := Parse(c.query)
		if err != nil || matches(e, lineWith(c.field, c.value)) != c.want {
			t.Errorf("%s for %s=%s: want %v (%v)", c.query, c.field, c.value, c.want, err)
		}
	}
	if _, err := Parse("ip:203.0.113"); err == nil || !strings.Contains(err.Error(), "whole address") {
		t.Errorf("a part of an address gives %v", err)
	}
}

func TestSuggest_LeadsToAFieldThatFindsTheValue(t *testing.T) {
	for name, want := range map[string]string{
		"address": "ip", "IP": "ip", "src_ip": "srcip", "source.ip": "srcip", "clientIp": "srcip", "dest_ip": "dstip",
		"account": "user", "username": "user", "user.name": "user", "dstuser": "user", "hostname": "host", "host.name": "host",
		"leevl": "level", "agnet.name": "agent.name", "url": "data.url", "port": "", "uid": "", "user.id": "", "colour": "",
	} {
		if got := suggest(name); got != want {
			t.Errorf("%s gives %q, want %q", name, got, want)
		}
	}
	for meant := range synonyms {
		if _, err := Paths(meant); err != nil {
			t.Error(err)
		}
	}
}
