<!--
  Product: MySQL, MariaDB
  Send: the error log, for MySQL with `log_error_verbosity = 3`, or MariaDB's audit log
    (with both, a failure counts twice); optionally the general log
  Detects: failed logins, crashes, errors; with the audit log, good logins; with the
    general log, changed accounts and access to the server's files
  Basis: the real MariaDB; unknown for MySQL
-->
<!--
  The error log and the general log of MySQL and MariaDB. MySQL writes failed
  logins to its error log only with log_error_verbosity = 3.
-->
<group name="mysql_log,">
  <rule id="50100" level="0">
    <decoded_as>mysql_log</decoded_as>
    <description>MySQL: message.</description>
  </rule>

  <!--
    Level 0 is tried first, so the text of a statement can't match the rules
    about the server's messages.
  -->
  <rule id="50107" level="0">
    <if_sid>50100</if_sid>
    <regex type="pcre2">^(?:MySQL log: )?[-+\d\s:.TZ]*(?:Query|Prepare|Execute)\s</regex>
    <description>MySQL: statement.</description>
    <group>routine,</group>
  </rule>

  <!-- The alert omits the log, which can contain a password. -->
  <rule id="98550" level="5">
    <if_sid>50107</if_sid>
    <regex type="pcre2">^(?:MySQL log: )?[-+\d\s:.TZ]*Query\s+(?i:grant|revoke|set\s+password|(?:create|alter|drop|rename)\s+user)\s</regex>
    <options>no_full_log</options>
    <description>MySQL: a statement changes an account or its privileges.</description>
    <mitre>
      <id>T1098</id>
    </mitre>
    <group>account_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98551" level="8">
    <if_sid>50107</if_sid>
    <regex type="pcre2">(?i)into\s+(?:outfile|dumpfile)\s*['"]|load_file\s*\(|\ssoname\s*['"]</regex>
    <description>MySQL: a statement uses the server's files or loads a library.</description>
  </rule>

  <!--
    The server also writes this line before it denies a login, so the rule is
    not in the group authentication_success.
  -->
  <rule id="50105" level="2">
    <if_sid>50100</if_sid>
    <regex type="pcre2">^(?:MySQL log: )?[-+\d\s:.TZ]*Connect\s</regex>
    <description>MySQL: a client connects.</description>
  </rule>

  <rule id="50108" level="1">
    <if_sid>50100</if_sid>
    <regex type="pcre2">^(?:MySQL log: )?[-+\d\s:.TZ]*Quit</regex>
    <description>MySQL: a client disconnects.</description>
  </rule>

  <rule id="50106" level="5">
    <if_sid>50100</if_sid>
    <match>Access denied for user </match>
    <description>MySQL: a login was denied.</description>
    <mitre>
      <id>T1110.001</id>
    </mitre>
    <group>authentication_failed,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="98552" level="10" frequency="8" timeframe="120">
    <if_matched_sid>50106</if_matched_sid>
    <same_srcip />
    <description>MySQL: $(srcip) guesses passwords.</description>
    <info>Means: One address has failed to log in to the database many times, as in password guessing.</info>
    <info>Check: See whether the address is one of your applications with an outdated password.</info>
    <info>Do: Correct the application, or else block the address and let the firewall admit only your applications to MySQL.</info>
    <mitre>
      <id>T1110</id>
    </mitre>
    <group>authentication_failures,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="50120" level="3">
    <if_sid>50100</if_sid>
    <regex type="pcre2">^[^'\t]*: Shutdown complete</regex>
    <description>MySQL: the server stopped.</description>
    <group>service_availability,</group>
  </rule>

  <rule id="50121" level="3">
    <if_sid>50100</if_sid>
    <regex type="pcre2">^[^'\t]*: ready for connections</regex>
    <description>MySQL: the server started.</description>
    <group>service_availability,</group>
  </rule>

  <!-- Pre-decoding can take "[E" as part of the time stamp. -->
  <rule id="50181" level="5">
    <if_sid>50100</if_sid>
    <regex type="pcre2">^(?:MySQL log: )?[-+\d\s:.TZ]*\[?E?RROR\] </regex>
    <description>MySQL: the server logged an error.</description>
  </rule>

  <rule id="50182" level="12">
    <if_sid>50181</if_sid>
    <match>] Aborting| got signal |Fatal error|[FATAL]|Assertion failure</match>
    <description>MySQL: the server crashed or gave up.</description>
    <info>Means: The database server crashed or couldn't start, so its applications may be down.</info>
    <info>Check: Read the lines before this one in MySQL's error log, and see whether the disk or the memory is full.</info>
    <info>Do: Remove the cause, start the server, and make sure that you have a recent backup.</info>
    <group>service_availability,</group>
  </rule>

  <rule id="50183" level="10" frequency="8" timeframe="120">
    <if_matched_sid>50181</if_matched_sid>
    <same_location/>
    <same_field>testudo.host</same_field>
    <description>MySQL: many errors.</description>
    <info>Means: The database server has logged many errors in a short time.</info>
    <info>Check: Read the earlier logs for the cause, such as a full disk, a damaged table or broken replication.</info>
    <info>Do: Remove the cause, and make sure that you have a recent backup before you repair a table.</info>
    <group>service_availability,</group>
  </rule>

  <!-- Like 98800, the next two rules are tried after your own rules. -->
  <rule id="97280" level="5" accuracy="0">
    <if_sid>1, 1002, 1007, 1010</if_sid>
    <decoded_as>mysql-json</decoded_as>
    <description>MySQL: a login was denied.</description>
    <mitre>
      <id>T1110.001</id>
    </mitre>
    <group>authentication_failed,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="97281" level="1" accuracy="0">
    <if_sid>1, 1002, 1007, 1010</if_sid>
    <decoded_as>mariadb-audit</decoded_as>
    <description>MariaDB: audit record.</description>
  </rule>

  <!-- The record of a statement ends with a quote and the result. -->
  <rule id="97282" level="5">
    <if_sid>97281</if_sid>
    <regex type="pcre2">,0,FAILED_CONNECT,.*,[\w.]*,\d+$</regex>
    <description>MariaDB: a login was denied.</description>
    <mitre>
      <id>T1110.001</id>
    </mitre>
    <group>authentication_failed,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="97283" level="2">
    <if_sid>97281</if_sid>
    <action>CONNECT</action>
    <match>,0$</match>
    <description>MariaDB: $(dstuser) logged in.</description>
    <group>authentication_success,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AU.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97284" level="7">
    <if_sid>50100</if_sid>
    <regex>No space left on device</regex>
    <match negate="yes">Access denied for user |Aborted connection |Fatal error|[FATAL]</match>
    <description>MySQL: the disk is full.</description>
    <group>low_diskspace,</group>
  </rule>

  <rule id="98268" level="0" accuracy="0" noalert="1">
    <if_sid>50100</if_sid>
    <regex type="pcre2">^[^'\t]*\] (?:InnoDB: |\[InnoDB\] |WSREP: |Aborted connection \d|Plugin '|Event Scheduler: |Server socket created |Starting MariaDB )</regex>
    <description>MySQL: note of the storage engine, or a dropped connection.</description>
    <group>routine,</group>
  </rule>
</group>
