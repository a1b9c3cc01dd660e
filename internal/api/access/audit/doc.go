// Package audit writes the audit log: each login, change and refusal becomes a line of a file, and
// each login and change also exactly one alert (docs/reference/records.md).
//
//	API and web UI, logins, enrolment, joins, history ─► Log ─────┬─► logs/api-audit.log
//	local commands ────────────────────────────────────► Command ─┴─► queue ─► spool ─► built-in rules
//
// An audit record is made where the user is known. So the local sockets, which lie below the API
// and the commands, make none.
//
// entry.go and text.go make the records, and flood.go bounds them. queue.go holds them in files,
// which deliver.go passes to the analysis.
//
// # Recording a new kind of change
//
// Each needs a row in a table. Without its row a test fails, and the first three kinds are
// recorded under their technical names. The paths are below internal.
//
//   - An operation that isn't a GET: "changes" in api/web/operation/changes.go. A member of its
//     body appears only if "auditedMembers" lists it.
//   - A command for --url: node/remotectl/table.go, where "change" takes the title.
//   - A command with --home: "changes" or "unrecorded" in cli/changes.go.
//   - A form of the web UI: "formOperations" in api/webui/record_test.go.
//
// If one of Testudo's own functions changes files, the master adds the member "history" to its
// answer. So the record names the entry of the history, on whichever node the record is made.
// Wazuh's uploads keep their answers, and their records name only the file.
//
// # Crashes
//
// A crash neither loses nor repeats an alert (docs/internals/formats.md#waiting-audit-records):
//
//  1. Before a request or command runs, its process creates a file, locks it, and writes a line
//     with the outcome Unknown.
//  2. Afterwards it appends the final line, syncs the file, and closes it before it answers. If
//     the process dies first, the kernel ends the lock, and the first line counts.
//  3. The node takes each unlocked file within 250 ms. It stores the event in the spool, together
//     with the file's name as a position.
//  4. It syncs the spool, deletes the file, syncs the directory, and forgets the position. So a
//     position that is left after a crash means that its file must only be deleted.
//
// A successful login is synced before its answer too. Other records, such as those of failed
// logins and enrolments, aren't synced before step 4, so a power failure can lose them. They are
// also written only after the event, so a crash just after an enrolment, a join or an edit can
// lose its record.
//
// With an external wazuh-analysisd, a crash can repeat a record. The number of dropped records
// becomes an alert only if there is room again before the node stops.
//
// # Joined workers
//
// The master makes the alerts for a joined worker's logins and changes, because it doesn't trust
// that worker (docs/internals/extensions.md#audit-records-of-joined-workers). A run_as login
// there gives two records: a plain login for the password, and then that of run_as.
//
// If the name in a failed login could be a password, the record masks it unless the master
// confirms that the user exists. A joined worker can't ask that about the logins that it blocks.
package audit
