<!--
  Product: PostgreSQL
  Send: the plain log, csvlog, jsonlog or syslog, in English. For addresses in the plain
    log, set `log_line_prefix = '%m %h [%p] %q%u@%d '`
  Detects: failed logins, crashes, errors; with `log_connections`, good logins; with
    `log_statement`, changed roles and `COPY PROGRAM`
  Basis: the real program
-->
<!--
  PostgreSQL. The prefix of a line can contain a user name of the client's
  choice, such as "LOG:". So the highest severity in a line counts.
-->

<!-- The text between severity and message: in the plain log, in csvlog and in jsonlog. -->
<var name="THEN">(?::  (?:[\dA-Z]{5}: )?|,\w{5},"|",(?:"state_code":"\w+",)?"message":")</var>

<!-- A line with two severities. -->
<var name="TWICE">[A-Z]{3}(?::  |,\w{5},"|","(?:state_code|message)":).*[A-Z]{3}(?::  |,\w{5},"|","(?:state_code|message)":)</var>

<group name="postgresql_log,">
  <rule id="50500" level="0">
    <decoded_as>postgresql_log</decoded_as>
    <description>PostgreSQL: message.</description>
    <group>catch_all,</group>
  </rule>

  <!-- Like 98800, this rule is tried after your own rules for JSON. -->
  <rule id="97300" level="1" accuracy="0" noalert="1">
    <if_sid>1, 1002, 1007, 1010</if_sid>
    <decoded_as>postgresql-json</decoded_as>
    <description>PostgreSQL: message in JSON.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="50501" level="0">
    <if_sid>50500, 97300</if_sid>
    <regex type="pcre2">LOG$THEN</regex>
    <match type="pcre2" negate="yes">(?:ERROR|FATAL|PANIC)$THEN</match>
    <description>PostgreSQL: routine message.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="50503" level="4">
    <if_sid>50500, 97300</if_sid>
    <regex type="pcre2">ERROR$THEN</regex>
    <description>PostgreSQL: a statement failed.</description>
  </rule>

  <rule id="98570" level="2">
    <if_sid>50503</if_sid>
    <regex type="pcre2">ERROR$THEN</regex>
    <regex type="pcre2">(?:duplicate key value|could not serialize access|canceling autovacuum)</regex>
    <match type="pcre2" negate="yes">$TWICE</match>
    <description>PostgreSQL: a conflict that applications expect.</description>
  </rule>

  <rule id="98571" level="5">
    <if_sid>50503</if_sid>
    <regex type="pcre2">ERROR$THEN</regex>
    <regex type="pcre2">(?:permission denied|must be owner|must be superuser)</regex>
    <description>PostgreSQL: a user lacks the privilege for a statement.</description>
    <group>access_denied,pci_dss_10.2.4,nist_800_53_AC.3,tsc_CC6.1,</group>
  </rule>

  <rule id="50504" level="5">
    <if_sid>50500, 97300</if_sid>
    <regex type="pcre2">FATAL$THEN</regex>
    <description>PostgreSQL: an error ended a session.</description>
  </rule>

  <rule id="97301" level="2">
    <if_sid>50504</if_sid>
    <regex type="pcre2">FATAL$THEN</regex>
    <regex type="pcre2">(?:terminating .* due to (?:administrator command|idle-)|the database system is </regex>
    <regex type="pcre2">|connection to client lost|canceling authentication due to timeout)</regex>
    <match type="pcre2" negate="yes">$TWICE</match>
    <description>PostgreSQL: a stop, a start or a timeout ended a session.</description>
  </rule>

  <rule id="97302" level="4">
    <if_sid>50504</if_sid>
    <regex type="pcre2">FATAL$THEN</regex>
    <regex type="pcre2">database \\?".*" does not exist</regex>
    <match type="pcre2" negate="yes">$TWICE</match>
    <description>PostgreSQL: a client asked for a database that doesn't exist.</description>
  </rule>

  <rule id="50510" level="0">
    <if_sid>50501</if_sid>
    <regex type="pcre2">LOG$THEN</regex>
    <regex type="pcre2">(?:statement: |duration: |execute )</regex>
    <description>PostgreSQL: statement.</description>
    <group>routine,</group>
  </rule>

  <!-- The alert omits the log, which can contain a password. It can't omit the fields
       of jsonlog, so there a statement with a password raises no alert. -->
  <rule id="98572" level="5">
    <if_sid>50510</if_sid>
    <regex type="pcre2">(?i)statement: \s*(?:grant|revoke|(?:create|alter|drop)\s+(?:role|user))\s</regex>
    <match type="pcre2" negate="yes">(?i)^\{.*password</match>
    <options>no_full_log</options>
    <description>PostgreSQL: a statement changes a role or its privileges.</description>
    <mitre>
      <id>T1098</id>
    </mitre>
    <group>account_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98573" level="10">
    <if_sid>50510</if_sid>
    <regex type="pcre2">(?i)\bcopy\b.*\b(?:from|to)\s+program\s*['\x24]</regex>
    <description>PostgreSQL: a statement runs a program on the server.</description>
    <info>Means: A database statement ran a program on the server, which intruders use to take over the host.</info>
    <info>Check: Ask whether an administrator, or an import or export job, sent this statement.</info>
    <info>Do: If not, disconnect the host, change the database's passwords, and find the application that let the statement in.</info>
    <mitre>
      <id>T1059</id>
    </mitre>
  </rule>

  <rule id="50511" level="2">
    <if_sid>50501</if_sid>
    <regex type="pcre2">LOG$THEN</regex>
    <regex type="pcre2">(?:replication )?connection authorized: </regex>
    <match type="pcre2" negate="yes">$TWICE</match>
    <description>PostgreSQL: $(dstuser) logged in.</description>
    <group>authentication_success,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AU.2,tsc_CC6.1,</group>
  </rule>

  <rule id="50512" level="5">
    <if_sid>50504</if_sid>
    <regex type="pcre2">authentication failed for user |no pg_hba.conf entry|pg_hba.conf rejects|FATAL$THEN</regex>
    <regex type="pcre2">role \\?"</regex>
    <description>PostgreSQL: a login was denied.</description>
    <mitre>
      <id>T1110.001</id>
    </mitre>
    <group>authentication_failed,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <!--
    The server says this only after authentication, for example to every pg_isready of a
    trusted user. So it doesn't count as guessing.
  -->
  <rule id="97303" level="5">
    <if_sid>50512</if_sid>
    <regex type="pcre2">FATAL$THEN</regex>
    <regex type="pcre2">role \\?".*" does not exist</regex>
    <match type="pcre2" negate="yes">$TWICE</match>
    <description>PostgreSQL: the role $(dstuser) doesn't exist.</description>
    <mitre>
      <id>T1110.001</id>
    </mitre>
    <group>invalid_login,authentication_failed,authentication_echo,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <!-- The message about a wrong password doesn't name the client's address. -->
  <rule id="98574" level="10" frequency="8" timeframe="120">
    <if_matched_sid>50512</if_matched_sid>
    <same_user />
    <same_field>testudo.host</same_field>
    <description>PostgreSQL: many denied logins as $(dstuser).</description>
    <info>Means: Many logins to one database account have failed, through guessing or an outdated password.</info>
    <info>Check: See whether the account's password was changed lately; %h in log_line_prefix makes PostgreSQL log the client.</info>
    <info>Do: Correct the application, or else admit only your own hosts in pg_hba.conf and change the password.</info>
    <mitre>
      <id>T1110</id>
    </mitre>
    <group>authentication_failures,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="50521" level="3">
    <if_sid>50501</if_sid>
    <regex type="pcre2">LOG$THEN</regex>
    <regex type="pcre2">received \w+ shutdown request</regex>
    <match type="pcre2" negate="yes">$TWICE</match>
    <description>PostgreSQL: the server stops.</description>
    <group>service_availability,</group>
  </rule>

  <rule id="98575" level="12">
    <if_sid>50500, 50501, 97300</if_sid>
    <regex type="pcre2">PANIC$THEN|LOG$THEN</regex>
    <regex type="pcre2">[\w ]+ \(PID \d+\) was terminated by signal</regex>
    <match type="pcre2" negate="yes">$TWICE</match>
    <description>PostgreSQL: a server process crashed.</description>
    <info>Means: A PostgreSQL process crashed, which ends all sessions while the server recovers.</info>
    <info>Check: Read the lines around this one in PostgreSQL's log, and see whether the disk or the memory is full.</info>
    <info>Do: Remove the cause, see that the server accepts connections again, and make sure that you have a recent backup.</info>
    <group>service_availability,</group>
  </rule>

  <rule id="50580" level="10" frequency="8" timeframe="120">
    <if_matched_sid>50504</if_matched_sid>
    <same_location/>
    <same_field>testudo.host</same_field>
    <description>PostgreSQL: errors ended many sessions.</description>
    <info>Means: PostgreSQL has ended or refused many sessions, so applications may be failing.</info>
    <info>Check: Read the earlier logs for the cause, such as a restart, too many connections or a missing database.</info>
    <info>Do: Correct the application or the limit, and block clients that you don't know.</info>
    <group>service_availability,</group>
  </rule>

  <rule id="50581" level="6" frequency="8" timeframe="120">
    <if_matched_sid>50503</if_matched_sid>
    <same_location/>
    <same_field>testudo.host</same_field>
    <description>PostgreSQL: many statements failed.</description>
    <group>service_availability,</group>
  </rule>

  <rule id="97304" level="7">
    <if_sid>50501, 50503, 50504</if_sid>
    <regex type="pcre2">[A-Z]$THEN</regex>
    <regex type="pcre2">could not .*: No space left on device</regex>
    <match type="pcre2" negate="yes">$TWICE|authentication failed for user |pg_hba.conf</match>
    <description>PostgreSQL: the disk is full.</description>
    <group>low_diskspace,</group>
  </rule>

  <rule id="98269" level="0" accuracy="0" noalert="1">
    <if_sid>50501</if_sid>
    <regex type="pcre2">LOG$THEN</regex>
    <regex type="pcre2">(?:(?:checkpoint|restartpoint) (?:starting|complete): |checkpoints are occurring |recovery restart point |automatic (?:vacuum|analyze) of </regex>
    <regex type="pcre2">|connection (?:received|authenticated): |disconnection: |temporary file: |restored log file |listening on |database system (?:is|was) </regex>
    <regex type="pcre2">|could not receive data from client|unexpected EOF on client)</regex>
    <description>PostgreSQL: checkpoint, vacuum or connection.</description>
    <group>routine,</group>
  </rule>
</group>
