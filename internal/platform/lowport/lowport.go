// Package lowport lets a process open ports below 1024, such as syslog's, after it has
// dropped root privileges. That takes one capability, the same that
// packaging/testudo.service grants.
package lowport
