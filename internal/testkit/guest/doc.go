// Package guest tests the package under systemd, the image under Docker and Podman, and the rules
// for Linux with auditd, in a virtual Debian machine. It contains only tests, which run the manual's
// commands. Tests that boot a machine need the build tag "guest".
package guest
