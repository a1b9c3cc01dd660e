<!--
  Product: Zeek
  Send: its logs in JSON; published rules need the label `bro_engine`
  Detects: its notices, such as guessing, scans and known threats; has parents for published rules, and the addresses of connections
-->
<!-- Parents for Zeek's JSON logs with the label "bro_engine", as published rules expect them. -->
<group name="zeek,ids,">
  <rule id="66001" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <field name="bro_engine">^SSH$</field>
    <description>Zeek: record of ssh.log.</description>
  </rule>

  <rule id="66002" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <field name="bro_engine">^SSL$</field>
    <description>Zeek: record of ssl.log.</description>
  </rule>

  <rule id="66003" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <field name="bro_engine">^DNS$</field>
    <description>Zeek: record of dns.log.</description>
  </rule>

  <rule id="66004" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <field name="bro_engine">^CONN$</field>
    <description>Zeek: record of conn.log.</description>
  </rule>

  <!-- Most notices are about certificates, software versions, or Zeek itself. -->
  <rule id="97991" level="3">
    <if_sid>98800</if_sid>
    <field name="note" type="pcre2">^\w+::\w+$</field>
    <field name="ts" type="pcre2">.</field>
    <description>Zeek: notice $(note).</description>
  </rule>

  <rule id="97992" level="8">
    <if_sid>97991</if_sid>
    <field name="note" type="pcre2">(?i)guessing|bruteforc|_scan$|injection|^Heartbleed::SSL_Heartbeat_Attack|^(?:Intel|Signatures|ATTACK|CVE\w+)::</field>
    <description>Zeek: sign of an attack from $(srcip): $(note).</description>
    <group>pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="97993" level="10">
    <if_sid>97991</if_sid>
    <field name="note" type="pcre2">^(?:TeamCymruMalwareHashRegistry::Match|SSH::Login_By_Password_Guesser|Heartbleed::SSL_Heartbeat_Attack_Success)$</field>
    <description>Zeek: malware or a successful attack: $(note).</description>
    <info>Means: Zeek saw known malware pass, or an attack that seems to have worked.</info>
    <info>Check: Read the notice's message, and see which of its addresses is your computer.</info>
    <info>Do: Disconnect that computer, scan it, and change the passwords that are used on it.</info>
    <group>pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>
</group>
