// Package replay has tests that send recorded messages through decoders, database, rules
// and output, and compare every result with that of Wazuh 4.7.5.
package replay
