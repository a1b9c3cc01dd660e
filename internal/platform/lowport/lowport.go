// Package lowport lets a process that gives up root still open ports below 1024, such as
// syslog's. That takes one capability, the same that packaging/testudo.service grants.
package lowport
