-- The tables of mitre.db, as Wazuh's programs expect them. This is db_version 1.
CREATE TABLE metadata (key TEXT PRIMARY KEY, value TEXT NOT NULL);

CREATE TABLE tactic (id TEXT PRIMARY KEY, name TEXT NOT NULL, description TEXT, created_time DATETIME, modified_time DATETIME,
  short_name TEXT);
CREATE TABLE technique (id TEXT PRIMARY KEY, name TEXT NOT NULL, description TEXT, created_time DATETIME, modified_time DATETIME,
  mitre_version TEXT, mitre_detection TEXT, network_requirements BOOLEAN, remote_support BOOLEAN, revoked_by TEXT, deprecated BOOLEAN,
  subtechnique_of TEXT);
CREATE TABLE mitigation (id TEXT PRIMARY KEY, name TEXT NOT NULL, description TEXT, created_time DATETIME, modified_time DATETIME,
  mitre_version TEXT, revoked_by TEXT, deprecated BOOLEAN);
CREATE TABLE `group` (id TEXT PRIMARY KEY, name TEXT NOT NULL, description TEXT, created_time DATETIME, modified_time DATETIME,
  mitre_version TEXT, revoked_by TEXT, deprecated BOOLEAN);
CREATE TABLE software (id TEXT PRIMARY KEY, name TEXT NOT NULL, description TEXT, created_time DATETIME, modified_time DATETIME,
  mitre_version TEXT, revoked_by TEXT, deprecated BOOLEAN);

-- Relations. The rows of "phase" are in the order in which alerts show a technique's tactics.
CREATE TABLE phase (tactic_id TEXT, tech_id TEXT, PRIMARY KEY (tactic_id, tech_id));
CREATE TABLE mitigate (id TEXT PRIMARY KEY, source_id TEXT NOT NULL, target_id TEXT NOT NULL,
  description TEXT, created_time DATETIME, modified_time DATETIME);
CREATE TABLE use (id TEXT PRIMARY KEY, source_id TEXT NOT NULL, source_type TEXT NOT NULL, target_id TEXT NOT NULL, target_type TEXT NOT NULL,
  description TEXT, created_time DATETIME, modified_time DATETIME);

-- Lists of any item. "type" is the item's table.
CREATE TABLE reference (id TEXT, source TEXT, external_id TEXT, url TEXT, description TEXT, type TEXT NOT NULL, PRIMARY KEY (id, source, url));
CREATE TABLE alias (id TEXT, alias TEXT, type TEXT NOT NULL, PRIMARY KEY (id, alias));
CREATE TABLE contributor (id TEXT, contributor TEXT, type TEXT NOT NULL, PRIMARY KEY (id, contributor));
CREATE TABLE platform (id TEXT, platform TEXT, type TEXT NOT NULL, PRIMARY KEY (id, platform));

-- Lists of a technique.
CREATE TABLE data_source (id TEXT, source TEXT, PRIMARY KEY (id, source));
CREATE TABLE defense_bypassed (id TEXT, defense TEXT, PRIMARY KEY (id, defense));
CREATE TABLE effective_permission (id TEXT, permission TEXT, PRIMARY KEY (id, permission));
CREATE TABLE impact (id TEXT, impact TEXT, PRIMARY KEY (id, impact));
CREATE TABLE permission (id TEXT, permission TEXT, PRIMARY KEY (id, permission));
CREATE TABLE system_requirement (id TEXT, requirement TEXT, PRIMARY KEY (id, requirement));
