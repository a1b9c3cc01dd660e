// Package block describes the blocks that users place on agents by hand: their form in the API, the
// commands that agents get, and the lines with which agents answer. Package blocking keeps the blocks
// in force.
//
// # What an agent can do
//
// Blocks work with unchanged agents. These facts about wazuh-execd are from the sources of 4.2.0, 4.7.5
// and 4.14.7:
//
//   - It takes a command's timeout from the command's line in ar.conf; "!NAME" has none. It has room
//     for 64 names, and reads the file again for an unknown one. So blocks have just nine names,
//     from testudo-block1 to testudo-block86400.
//   - Of two lines with one name, it takes the program that exists. So each name has a line for
//     firewall-drop and one for netsh.exe.
//   - It runs the program with "add", whatever the message says, and with "delete" only after the
//     timeout. So no message undoes a block.
//   - For a program and an address that it has listed already, it replaces the timeout and lets the
//     program abort. So a second command prolongs a block without a gap, and testudo-block1 lifts it.
//   - It lists the address before the program acts. So an abort doesn't prove that the first run has
//     worked.
//   - It undoes its list when it stops, after the log collector has stopped. So no line reports that.
//   - netsh.exe appends /32 to every address. So Windows agents get no IPv6 blocks.
//
// # The evidence
//
// A program writes "Starting" to active-responses.log, then its input, and last "Ended", "Aborted" or
// an error. Only the input has the address, and the command's tag in parameters.alert.testudo_block. A
// [Transcript] joins these lines into a [Report].
package block
