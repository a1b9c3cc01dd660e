<!--
  Product: Syslog daemons, login, smartd
  Send: the journal or syslog
  Detects: failed console logins, full and failing disks, crashes, stopped or throttled logging
-->
<!-- Messages that any program may write, the syslog daemon, and console logins. -->
<group name="syslog,errors,">

  <rule id="1002" level="2">
    <match>error|fail|fatal|denied|refused|corrupt|panic</match>
    <description>A program reports a problem that no other rule covers.</description>
  </rule>

  <rule id="1004" level="5">
    <program_name>^rsyslogd$|^syslogd$|^syslog-ng$</program_name>
    <match>exiting on signal|syslog-ng shutting down</match>
    <description>The syslog daemon stopped.</description>
    <group>pci_dss_10.2.6,hipaa_164.312.b,</group>
  </rule>

  <rule id="1005" level="3">
    <program_name>^rsyslogd$|^syslogd$|^syslog-ng$</program_name>
    <match>] start$|^restart|syslog-ng starting up</match>
    <description>The syslog daemon started.</description>
    <group>pci_dss_10.2.6,hipaa_164.312.b,</group>
  </rule>

  <rule id="1007" level="7">
    <match>No space left on device|file system full</match>
    <description>A program can't write: the disk is full.</description>
    <group>low_diskspace,</group>
  </rule>

  <rule id="1010" level="5">
    <match>: segfault at </match>
    <description>A process crashed with a segmentation fault.</description>
    <group>service_availability,</group>
  </rule>

  <rule id="2945" level="4">
    <program_name>^rsyslogd</program_name>
    <match>due to rate-limiting</match>
    <description>rsyslog drops messages because of its rate limit.</description>
    <group>nist_800_53_AU.5,</group>
  </rule>

  <rule id="98000" level="4">
    <program_name>^systemd-journal</program_name>
    <match>^Suppressed </match>
    <description>The journal drops messages because of its rate limit.</description>
    <group>nist_800_53_AU.5,</group>
  </rule>

  <rule id="98001" level="9">
    <program_name>^smartd$</program_name>
    <match>FAILED SMART self-check|Currently unreadable (pending) sectors|Offline uncorrectable sectors</match>
    <description>SMART: a disk has bad sectors or is about to fail.</description>
    <group>service_availability,</group>
  </rule>

</group>

<group name="syslog,access_control,">

  <rule id="2501" level="5">
    <match>^FAILED LOGIN |^authentication fail|^login fail</match>
    <description>A login failed.</description>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="2502" level="5">
    <regex type="pcre2">^(?:PAM |\(pam_unix\) )?\d+ more authentication failures?;|^TOO MANY LOGIN TRIES</regex>
    <description>Further wrong passwords in one session.</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,authentication_echo,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="2503" level="5">
    <match>^refused connect from </match>
    <description>hosts.deny refused a connection.</description>
    <group>access_denied,obeys_trust,</group>
  </rule>

  <rule id="2504" level="9">
    <match>^ROOT LOGIN REFUSED|^ILLEGAL ROOT LOGIN</match>
    <description>root tried to log in where that is forbidden.</description>
    <mitre><id>T1078.003</id></mitre>
    <group>authentication_failed,authentication_echo,invalid_login,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="2505" level="3">
    <decoded_as>login</decoded_as>
    <match>^ROOT LOGIN </match>
    <description>root logged in at the console.</description>
    <group>pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

</group>
