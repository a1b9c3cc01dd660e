package feedsync

import (
	"strings"
	"testing"

	"testudo/internal/installation/config"
	"testudo/internal/testkit/feedtest"
)

func TestDownload_TakesEachOfSUSEsReleasesAlone(t *testing.T) {
	m := newMirror(t)
	m.set(func(v *config.Vulnerabilities) {
		v.URLs.SUSE.Secret = config.Secret(strings.Replace(v.URLs.Debian.Reveal(), "/debian", "/oval", 1))
	})
	for file, product := range map[string]string{
		"suse.linux.enterprise.15-sp6-patch.xml.bz2": "SUSE Linux Enterprise Server 15 SP6",
		"suse.linux.enterprise.15-sp7-patch.xml.bz2": "SUSE Linux Enterprise Server 15 SP7",
		"suse.linux.enterprise.16.0-patch.xml.bz2":   "SUSE Linux Enterprise Server 16.0",
		"opensuse.leap.15.6-patch.xml.gz":            "openSUSE Leap 15.6",
	} {
		patch := feedtest.Advisory{Ecosystem: product, Package: "ink", CVE: "CVE-2030-0001", Fixed: "1-1"}
		m.putFile("/oval/"+file, feedtest.SUSE(t, patch))
	}

	m.hasAgents(
		System{"sles", "12-SP5"}, System{"sles", "15"}, System{"sles", "15-SP6"}, System{"sles_sap", "15-SP6"},
		System{"sles", "16.0"}, System{"opensuse-leap", "15.6"}, System{"opensuse-tumbleweed", ""})
	m.wantRequests("kev:200 suse.linux.enterprise.12-sp5-patch.xml.bz2:404 suse.linux.enterprise.12-sp5-patch.xml.gz:404 " +
		"suse.linux.enterprise.15-sp6-patch.xml.bz2:200 suse.linux.enterprise.16.0-patch.xml.bz2:200 " +
		"opensuse.leap.15.6-patch.xml.bz2:404 opensuse.leap.15.6-patch.xml.gz:200")
	m.wantScans("kev=1 suse-15.6=1 suse-16.0=1 suse-leap15.6=1")
	m.wantConditions("feed-missing:suse-12.5")
}
