// Package config reads and validates a node's settings at start-up. They come from
// etc/ossec.conf, internal_options.conf, local_internal_options.conf, cluster.json and
// etc/testudo.yaml (docs/reference/settings.md).
//
// Load returns typed values with all defaults filled in, and reports all problems at
// once, each with its file and line. For errors 3004, 3005 and 3006, Problem.Text is
// exactly Wazuh's text, because people and programs search for it. Problems come in the
// order in which Wazuh would find them, so the first error is the one that its daemon
// would log.
//
// Each setting is one field in a table, such as settingFields. The field has the setting's range and its
// only description. A new testudo.yaml, "testudo config", the API, the forms and the tables of the
// reference are all made from it.
//
// Wazuh options that don't apply to Testudo are ignored. In cluster.json and
// testudo.yaml an unknown key is an error, because it is most likely a misspelling.
package config
