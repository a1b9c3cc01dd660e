// Package replay tests that recorded agent messages give the same results as in Wazuh
// 4.7.5. It sends them through decoders, database, rules and output, and has only tests.
package replay
