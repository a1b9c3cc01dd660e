<!--
  PostgreSQL. The prefix of a line can contain a user name of the client's
  choice, such as "LOG:". So the highest severity in a line counts.
-->
<group name="postgresql_log,">
  <rule id="50500" level="0">
    <decoded_as>postgresql_log</decoded_as>
    <description>PostgreSQL: message.</description>
  </rule>

  <rule id="50501" level="0">
    <if_sid>50500</if_sid>
    <match>LOG:  </match>
    <regex negate="yes">ERROR:  |FATAL:  |PANIC:  </regex>
    <description>PostgreSQL: routine message.</description>
  </rule>

  <rule id="50503" level="4">
    <if_sid>50500</if_sid>
    <match>ERROR:  </match>
    <description>PostgreSQL: a statement failed.</description>
  </rule>

  <rule id="98570" level="2">
    <if_sid>50503</if_sid>
    <regex type="pcre2">^(?>.*?:  )(?:duplicate key value|could not serialize access|canceling autovacuum)</regex>
    <description>PostgreSQL: a conflict that applications expect.</description>
  </rule>

  <rule id="98571" level="5">
    <if_sid>50503</if_sid>
    <match>ERROR:  permission denied|ERROR:  must be owner|ERROR:  must be superuser</match>
    <description>PostgreSQL: a user lacks the privilege for a statement.</description>
    <group>access_denied,pci_dss_10.2.4,nist_800_53_AC.3,tsc_CC6.1,</group>
  </rule>

  <rule id="50504" level="5">
    <if_sid>50500</if_sid>
    <match>FATAL:  </match>
    <description>PostgreSQL: an error ended a session.</description>
  </rule>

  <rule id="50510" level="0">
    <if_sid>50501</if_sid>
    <match>LOG:  statement: |LOG:  duration: |LOG:  execute </match>
    <description>PostgreSQL: statement.</description>
  </rule>

  <!-- The alert omits the log, which can contain a password. -->
  <rule id="98572" level="5">
    <if_sid>50510</if_sid>
    <regex type="pcre2">(?i)statement: \s*(?:grant|revoke|(?:create|alter|drop)\s+(?:role|user))\s</regex>
    <options>no_full_log</options>
    <description>PostgreSQL: a statement changes a role or its privileges.</description>
    <mitre>
      <id>T1098</id>
    </mitre>
    <group>account_changed,pci_dss_8.1.2,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.2,tsc_CC6.2,</group>
  </rule>

  <rule id="98573" level="10">
    <if_sid>50510</if_sid>
    <regex type="pcre2">(?i)\bcopy\b.*\b(?:from|to)\s+program\s*['$]</regex>
    <description>PostgreSQL: a statement runs a program on the server.</description>
    <mitre>
      <id>T1059</id>
    </mitre>
  </rule>

  <rule id="50511" level="2">
    <if_sid>50501</if_sid>
    <match>LOG:  connection authorized: </match>
    <description>PostgreSQL: $(dstuser) logged in.</description>
    <group>authentication_success,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AU.2,tsc_CC6.1,</group>
  </rule>

  <rule id="50512" level="9">
    <if_sid>50504</if_sid>
    <match>authentication failed for user |no pg_hba.conf entry|pg_hba.conf rejects|FATAL:  role "</match>
    <description>PostgreSQL: a login was denied.</description>
    <mitre>
      <id>T1110.001</id>
    </mitre>
    <group>authentication_failed,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <!-- The message about a wrong password doesn't name the client's address. -->
  <rule id="98574" level="10" frequency="8" timeframe="120">
    <if_matched_sid>50512</if_matched_sid>
    <same_user />
    <description>PostgreSQL: many denied logins as $(dstuser).</description>
    <mitre>
      <id>T1110</id>
    </mitre>
    <group>authentication_failures,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="50521" level="12">
    <if_sid>50501</if_sid>
    <regex type="pcre2">LOG:  received \w+ shutdown request$</regex>
    <description>PostgreSQL: the server stops.</description>
    <group>service_availability,</group>
  </rule>

  <rule id="98575" level="12">
    <if_sid>50500, 50501</if_sid>
    <regex type="pcre2">^(?!.*:  .*:  ).*(?:PANIC:  |LOG:  [\w ]+ \(PID \d+\) was terminated by signal)</regex>
    <description>PostgreSQL: a server process crashed.</description>
    <group>service_availability,</group>
  </rule>

  <rule id="50580" level="10" frequency="8" timeframe="120">
    <if_matched_sid>50504</if_matched_sid>
    <same_location/>
    <description>PostgreSQL: errors ended many sessions.</description>
    <group>service_availability,</group>
  </rule>

  <rule id="50581" level="10" frequency="8" timeframe="120">
    <if_matched_sid>50503</if_matched_sid>
    <same_location/>
    <description>PostgreSQL: many statements failed.</description>
    <group>service_availability,</group>
  </rule>
</group>
