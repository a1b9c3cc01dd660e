package keepalive

import (
	"strings"

	"testudo/internal/platform/lazyregexp"
)

// System describes the agent's operating system. Fields that the agent doesn't
// send are nil.
type System struct {
	Name     *string // "Ubuntu", "Microsoft Windows 10 Pro"
	Platform *string // "ubuntu", "windows"
	Version  *string // "22.04.3 LTS", "10.0.19045.3803"
	Major    *string // major version, exactly as sent: "22"
	Minor    *string // minor version, exactly as sent: "04"
	Build    *string // Windows only: "19045.3803"
	Codename *string // "Jammy Jellyfish"
	Uname    *string // the part of the OS description before " ["
	Arch     *string // "x86_64"
}

// parseSystem parses an OS description in one of these forms:
//
//	Linux |web-01 |6.1.0 |#1 SMP |x86_64 [Debian GNU/Linux|debian: 12 (bookworm)]
//	Microsoft Windows 10 Pro [Ver: 10.0.19045.3803]
//	Microsoft Windows 11 Pro [Ver: 10.0.22631.4037] |HOST |x86_64
//	No system info available
func parseSystem(text string) System {
	if name, rest, ok := strings.Cut(text, " [Ver: "); ok {
		return parseWindows(name, rest)
	}
	uname, release, ok := strings.Cut(text, " [")
	s := System{Uname: &uname, Arch: architecture(uname)}
	if !ok {
		return s
	}
	name, version, ok := strings.Cut(strings.TrimSuffix(release, "]"), ": ")
	if name, platform, ok := strings.Cut(name, "|"); ok {
		s.Name, s.Platform = &name, &platform
	} else {
		s.Name = &name
	}
	if !ok {
		return s
	}
	if number, codename, ok := strings.Cut(version, " ("); ok {
		version = number
		s.Codename = new(strings.TrimSuffix(codename, ")"))
	}
	s.Version = &version
	s.Major, s.Minor, _ = splitVersion(version)
	return s
}

func parseWindows(name, rest string) System {
	version, after, _ := strings.Cut(rest, "]")
	s := System{Name: &name, Uname: &name, Platform: new("windows"), Version: &version}
	s.Major, s.Minor, s.Build = splitVersion(version)
	if bar := strings.LastIndexByte(after, '|'); bar >= 0 {
		if arch, _, _ := strings.Cut(strings.TrimLeft(after[bar+1:], " "), " "); arch != "" {
			s.Arch = &arch
		}
	}
	return s
}

var servicePack = lazyregexp.New(`^[0-9]+-[Ss][Pp]([0-9]+)`)

// ServicePack returns the "7" of SUSE's version "15-SP7", or nil for any other version.
func (s *System) ServicePack() *string {
	if s.Version != nil {
		if parts := servicePack.FindStringSubmatch(*s.Version); parts != nil {
			return &parts[1]
		}
	}
	return nil
}

// splitVersion splits the numeric prefix of a version: "10.0.19045.3803" gives "10",
// "0" and "19045.3803". Missing parts are nil.
func splitVersion(version string) (major, minor, build *string) {
	end := 0
	for end < len(version) && (isDigit(version[end]) || version[end] == '.') {
		end++
	}
	parts := strings.SplitN(version[:end], ".", 3)
	at := [3]*string{}
	for i := range parts {
		if i == 2 {
			parts[i] = strings.TrimRight(parts[i], ".")
		}
		if parts[i] == "" {
			break
		}
		at[i] = &parts[i]
	}
	return at[0], at[1], at[2]
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

// architectures lists the known architecture names. If an OS description contains
// several, the first in this list is used.
var architectures = [...]string{
	"x86_64", "i386", "i686", "sparc", "amd64", "i86pc", "ia64", "AIX", "armv6", "armv7", "aarch64", "arm64",
}

func architecture(uname string) *string {
	for _, name := range architectures {
		if strings.Contains(uname, name) {
			return &name
		}
	}
	return nil
}
