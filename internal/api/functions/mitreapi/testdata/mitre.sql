-- A small made-up knowledge base. Statements end with ";" at the end of a line.
CREATE TABLE metadata (key PRIMARY KEY, value);
CREATE TABLE tactic (id PRIMARY KEY, name, description, created_time, modified_time, short_name);
CREATE TABLE technique (id PRIMARY KEY, name, description, created_time, modified_time, mitre_version, revoked_by, deprecated,
  mitre_detection, network_requirements, remote_support, subtechnique_of);
CREATE TABLE mitigation (id PRIMARY KEY, name, description, created_time, modified_time, mitre_version, revoked_by, deprecated);
CREATE TABLE `group` (id PRIMARY KEY, name, description, created_time, modified_time, mitre_version, revoked_by, deprecated);
CREATE TABLE software (id PRIMARY KEY, name, description, created_time, modified_time, mitre_version, revoked_by, deprecated);
CREATE TABLE reference (id, source, external_id, url, description, type, PRIMARY KEY (id, source, url));
CREATE TABLE phase (tactic_id, tech_id, PRIMARY KEY (tactic_id, tech_id));
CREATE TABLE mitigate (source_id, target_id);
CREATE TABLE use (source_id, source_type, target_id, target_type);

INSERT INTO metadata VALUES ('mitre_version', '2.0'), ('db_version', '1');
INSERT INTO tactic VALUES ('tactic-1', 'Credential Access', 'Stealing passwords', '2018-10-17 00:14:20.652000', '2019-07-19 17:43:41.967000', 'credential-access');
INSERT INTO technique VALUES
  ('tech-2', 'Password Guessing', 'Trying passwords', '2020-02-11 18:38:22.617000', '2020-03-29 17:11:46.000000', '1.0', NULL, 0, 'Watch logins', 0, 1, 'tech-1'),
  ('tech-1', 'Brute Force', 'Many attempts', '2017-05-31 21:31:22.767000', '2020-03-29 20:35:36.694000', '2.0', NULL, 0, 'Count failures', 0, 0, NULL),
  ('tech-3', 'An old one', NULL, '2017-05-31 21:31:22.767000', '2020-03-29 20:35:36.694000', NULL, 'tech-1', 1, NULL, 0, 0, NULL);
INSERT INTO mitigation VALUES ('fix-1', 'Second factor', 'Ask for more', '2019-06-10 20:53:36.319000', '2019-06-10 20:53:36.319000', '1.0', NULL, 0);
INSERT INTO `group` VALUES ('group-1', 'Some group', 'Guesses', '2017-05-31 21:31:48.664000', '2020-03-30 01:48:45.000000', '1.1', NULL, 0);
INSERT INTO software VALUES ('tool-1', 'Some tool', 'Guesses fast', '2018-04-18 17:59:24.739000', '2020-03-30 01:48:45.000000', '1.2', NULL, 0);
INSERT INTO reference VALUES
  ('tactic-1', 'mitre-attack', 'TA0006', 'https://example.org/TA0006', NULL, 'tactic'),
  ('tech-1', 'paper', NULL, 'https://example.org/paper', 'A paper', 'technique'),
  ('tech-1', 'mitre-attack', 'T1110', 'https://example.org/T1110', 'Its page', 'technique'),
  ('tech-2', 'mitre-attack', 'T1110.001', 'https://example.org/T1110/001', NULL, 'technique'),
  ('fix-1', 'mitre-attack', 'M1032', 'https://example.org/M1032', NULL, 'mitigation'),
  ('group-1', 'mitre-attack', 'G0001', 'https://example.org/G0001', NULL, 'group'),
  ('tool-1', 'mitre-attack', 'S0001', 'https://example.org/S0001', NULL, 'software');
INSERT INTO phase VALUES ('tactic-1', 'tech-2'), ('tactic-1', 'tech-1');
INSERT INTO mitigate VALUES ('fix-1', 'tech-2'), ('fix-1', 'tech-1');
INSERT INTO use VALUES ('group-1', 'group', 'tech-1', 'technique'), ('group-1', 'group', 'tool-1', 'software'), ('tool-1', 'software', 'tech-2', 'technique');
