-- Made-up rows for every table that the functions read. Statements end with ";" at the end of a line.
INSERT INTO fim_entry (full_path, file, type, date, changes, size, perm, uid, gid, md5, sha1, sha256, uname, gname, mtime, inode) VALUES
  ('/etc/passwd', '/etc/passwd', 'file', 1700000100, 2, 1200, 'rw-r--r--', '0', '0', 'aa01', 'bb01', 'cc01', 'root', 'root', 1690000002, 11),
  ('/etc/it''s "é"', '/etc/it''s "é"', 'file', 1700000200, 1, 90, 'rw-------', '1000', '1000', 'aa02', 'bb02', 'cc02', 'ana', 'staff', 1690000001, 12),
  ('c:\$recycle.bin\a', 'c:\$recycle.bin\a', 'file', 1700000300, 1, 5, '{"S-1-5-18":{"name":"SYSTEM","allowed":["read_data"]}}', 'S-1-5-18', NULL, 'aa03', 'bb03', 'cc03', 'SYSTEM', '(null)', 1690000003, 0);
INSERT INTO fim_entry (full_path, file, type, date, arch, value_name, value_type, size, mtime) VALUES
  ('k1', 'HKEY_LOCAL_MACHINE\Software', 'registry_value', 1700000400, '[x64]', 'Start', 'REG_DWORD', 4, 0);
UPDATE scan_info SET start_scan = 1700000000, end_scan = 1700000500 WHERE module = 'fim';

INSERT INTO pm_event (date_first, date_last, log, pci_dss, cis) VALUES
  (1690000000, 1700000000, 'Starting rootcheck scan.', NULL, NULL),
  (1690000001, 1700000010, 'File ''/tmp/x'' is owned by root and writable by anyone.', '2.2.4', NULL),
  (1690000002, 1690000020, 'System Audit: SSH permits root login.', '2.2.4', '5.2 Debian'),
  (1690000003, 1700000030, 'Ending rootcheck scan.', NULL, NULL);

INSERT INTO sca_policy (id, name, file, description, `references`, hash_file) VALUES
  ('base', 'Base system', 'base.yml', 'Checks for every host', 'https://example.org/base', 'f1'),
  ('web', 'Web server', 'web.yml', 'Checks for web servers', NULL, 'f2');
INSERT INTO sca_scan_info (id, start_scan, end_scan, policy_id, pass, fail, invalid, total_checks, score, hash) VALUES
  (71, 1700000000, 1700000005, 'base', 1, 1, 1, 3, 50, 'h1'), (72, 1700000010, 1700000011, 'web', 1, 0, 0, 1, 100, 'h2');
INSERT INTO sca_check (scan_id, id, policy_id, title, description, rationale, remediation, file, command, result, reason, condition) VALUES
  (71, 101, 'base', 'Root login is off', 'About SSH', 'Limits damage', 'Edit sshd_config', '/etc/ssh/sshd_config', NULL, 'failed', NULL, 'all'),
  (71, 102, 'base', 'Firewall is on', 'About packets', 'Limits access', 'Start it', NULL, 'nft list ruleset', 'passed', NULL, 'any'),
  (71, 103, 'base', 'Audit runs', NULL, NULL, NULL, NULL, NULL, 'not applicable', 'No such file', 'none'),
  (72, 201, 'web', 'TLS is on', NULL, NULL, NULL, '/etc/web.conf', NULL, 'passed', NULL, 'all');
INSERT INTO sca_check_compliance VALUES (101, 'cis', '5.2'), (101, 'pci_dss', '2.2.4'), (102, 'cis', '3.5');
INSERT INTO sca_check_rules VALUES (101, 'file', 'f:sshd_config -> PermitRootLogin no'), (101, 'process', 'p:sshd'),
  (102, 'command', 'c:nft list ruleset'), (103, 'process', 'p:auditd'), (201, 'file', 'f:web.conf -> tls');

INSERT INTO ciscat_results (scan_id, scan_time, benchmark, profile, pass, fail, error, notchecked, unknown, score) VALUES
  (5, '2023-11-14T22:13:20.000Z', 'Debian', 'level1', 90, 10, 0, 3, 1, 90), (6, '2023-11-15T22:13:20.000Z', 'Debian', 'level2', 40, 60, 1, 2, 0, 40);

INSERT INTO sys_osinfo (scan_id, scan_time, hostname, architecture, os_name, os_version, os_codename, os_major, os_minor, os_platform, sysname, release, version, checksum) VALUES
  (0, '2023/11/14 22:13:20', 'web-01', 'x86_64', 'Debian GNU/Linux', '12 (bookworm)', 'bookworm', '12', '0', 'debian', 'Linux', '6.1.0', '#1 SMP', 'c');
INSERT INTO sys_hwinfo (scan_id, scan_time, board_serial, cpu_name, cpu_cores, cpu_mhz, ram_total, ram_free, ram_usage, checksum) VALUES
  (0, '2023/11/14 22:13:20', 'S1', 'Some CPU', 4, 2400.5, 8000000, 2000000, 75, 'c');
INSERT INTO sys_programs (scan_id, scan_time, format, name, priority, section, size, vendor, install_time, version, architecture, description, location, checksum) VALUES
  (0, '2023/11/14 22:13:20', 'deb', 'bash', 'required', 'shells', 7164, 'Debian', '2023/01/05 10:00:00', '5.2.15-2', 'amd64', 'A shell', ' ', 'c'),
  (0, '2023/11/14 22:13:20', 'deb', 'curl', 'optional', 'web', 500, 'Debian', '20230901', '7.88.1', 'amd64', 'Transfers data', ' ', 'c'),
  (0, '2023/11/14 22:13:20', 'deb', 'tzdata', 'required', 'localization', 10000, '', NULL, '2023c-5', 'all', 'Time zones', ' ', 'c');
INSERT INTO sys_processes (scan_id, scan_time, pid, name, state, ppid, utime, cmd, argvs, euser, priority, nice, vm_size, start_time, nlwp, checksum) VALUES
  (0, '2023/11/14 22:13:20', '1', 'init', 'S', 0, 12, '/sbin/init', NULL, 'root', 20, 0, 167000, 1699990000, 1, 'c'),
  (0, '2023/11/14 22:13:20', '812', 'sshd', 'S', 1, 3, '/usr/sbin/sshd', '-D', 'root', 20, -5, 15400, 1699990010, 1, 'c');
INSERT INTO sys_ports (scan_id, scan_time, protocol, local_ip, local_port, remote_ip, remote_port, tx_queue, rx_queue, inode, state, PID, process, checksum) VALUES
  (0, '2023/11/14 22:13:20', 'tcp', '0.0.0.0', 22, '0.0.0.0', 0, 0, 0, 501, 'listening', 812, 'sshd', 'c'),
  (0, '2023/11/14 22:13:20', 'udp', '127.0.0.1', 123, NULL, NULL, 0, 0, 502, NULL, NULL, NULL, 'c');
INSERT INTO sys_netiface (scan_id, scan_time, name, type, state, mtu, mac, tx_packets, rx_packets, tx_bytes, rx_bytes, tx_errors, checksum) VALUES
  (0, '2023/11/14 22:13:20', 'eth0', 'ethernet', 'up', 1500, '02:00:00:00:00:01', 10, 20, 5000000000, 2000, 0, 'c');
INSERT INTO sys_netproto (scan_id, iface, type, gateway, dhcp, checksum) VALUES (0, 'eth0', 'ipv4', '192.0.2.1', 'enabled', 'c');
INSERT INTO sys_netaddr (scan_id, iface, proto, address, netmask, broadcast, checksum) VALUES (0, 'eth0', 'ipv4', '192.0.2.7', '255.255.255.0', '192.0.2.255', 'c');
INSERT INTO sys_hotfixes (scan_id, scan_time, hotfix, checksum) VALUES (0, '2023/11/14 22:13:20', 'KB500001', 'c');
