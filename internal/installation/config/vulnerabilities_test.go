package config

import (
	"fmt"
	"strings"
	"testing"

	"testudo/internal/installation/layout"
)

func TestVulnerabilities(t *testing.T) {
	section := func(name, options string) string {
		return "<" + name + "><enabled>yes</enabled>" + options + "</" + name + ">"
	}
	for _, test := range []struct {
		yaml, conf string
		options    LoadOptions
		want       string // enabled, download, index, WazuhScans, and the paths of the problems
	}{
		{want: "auto true true false"},
		{yaml: "enabled: yes", want: "true true true false"},
		{yaml: "enabled: false", conf: section(detectionSection, ""), want: "false true true false"},
		{conf: section(detectionSection, "<index-status>no</index-status>"), want: "true true false false"},
		{conf: section(detectionSection, "<offline-url>file:///x</offline-url>"), want: "true false true false vulnerability-detection.offline-url"},
		{conf: section(detectorSection, "<interval>5m</interval>"), want: "true true true false vulnerability-detector.interval"},
		{conf: section(detectorSection, "<interval>5m</interval>"), options: LoadOptions{AsClusterd: true}, want: "true true true true"},
		{conf: section(detectionSection, ""), options: LoadOptions{AsClusterd: true}, want: "true true true false"},
		{conf: section(detectionSection, ""), options: LoadOptions{AsClusterd: true, External: MainServices()}, want: "true true true true"},
		{yaml: "kev_url: 'https://u:hush@mirror/hush'", want: "auto true true false"},
		{yaml: "kev_url: 'ftp://mirror/hush'", want: "auto true true false vulnerabilities.kev_url"},
	} {
		test.options.Home = writeHome(t, map[string]string{
			ConfPath:        confWithSections(test.conf),
			layout.Settings: "vulnerabilities: {" + test.yaml + "}",
		})
		c, problems := Load(test.options)
		v := c.Vulnerabilities
		got := []string{v.Enabled, fmt.Sprint(v.Download, v.Index, c.WazuhScans())}
		for _, p := range problems {
			got = append(got, p.Path)
		}
		if strings.Join(got, " ") != test.want {
			t.Errorf("%s %s: got %s, want %s", test.yaml, test.conf, got, test.want)
		}
		if strings.Contains(fmt.Sprint(problems, c.Explain(), v), "hush") {
			t.Errorf("%s: the URL is shown", test.yaml)
		}
	}
}
