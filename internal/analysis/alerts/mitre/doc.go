// Package mitre provides the MITRE ATT&CK knowledge base
// (docs/internals/formats.md#the-mitre-database). The names of all techniques and tactics are
// built in. A home can also have a whole database, which is either Wazuh's or made from MITRE's STIX
// bundle by [Convert].
//
// # Built-in names
//
// enterprise.tsv has the techniques of ATT&CK 11.3, so that alerts equal those of Wazuh 4.7.5, and the
// later ones up to 18.1. [Load] takes a built-in name for an id that the database lacks, and all
// built-in names if the database can't be read. [Read], which serves the API, has no such fallback for
// an unreadable database.
//
// # Synchronisation
//
// A converted database lies directly in etc/shared, which is synchronised and replicated already, so
// it needs no exchange of its own. A new synchronised directory would break Wazuh workers, which look
// each file's directory up in their own cluster.json. The file belongs to no group: agents don't get
// it, and Wazuh's daemons ignore it.
//
// The master doesn't check the file before it sends it. Elected masters keep a second copy outside
// their log, and put it into their backups.
//
// For the analysis, a change of the database counts as a change of the ruleset. So while the ruleset
// is broken, alerts keep the previous names.
package mitre
