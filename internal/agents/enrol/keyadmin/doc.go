// Package keyadmin lists, adds and removes agent keys for CLI commands and lab tools.
// It reads keys from etc/client.keys. It changes them through the enrolment socket,
// which a Testudo node or wazuh-authd serves
// (docs/internals/enrolment-messages.md#the-enrolment-socket). If no process serves the
// socket, it edits the file directly.
package keyadmin
