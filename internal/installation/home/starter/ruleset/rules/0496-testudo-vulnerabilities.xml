<!-- New and solved vulnerabilities, from the scans of each node. -->
<group name="vulnerability-detector,">
  <rule id="23501" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>json</decoded_as>
    <field name="vulnerability.cve" type="pcre2">.</field>
    <options>no_full_log</options>
    <description>Message about a vulnerability.</description>
  </rule>

  <rule id="23502" level="3">
    <if_sid>23501</if_sid>
    <field name="vulnerability.status" type="pcre2">^Solved$</field>
    <options>no_full_log</options>
    <description>$(vulnerability.package.name) no longer has $(vulnerability.cve).</description>
  </rule>

  <rule id="23503" level="5">
    <if_sid>23501</if_sid>
    <field name="vulnerability.status" type="pcre2">^Active$</field>
    <field name="vulnerability.severity" type="pcre2">^Low$</field>
    <options>no_full_log</options>
    <description>$(vulnerability.package.name) $(vulnerability.package.version) has $(vulnerability.cve) ($(vulnerability.severity)).</description>
  </rule>

  <rule id="23504" level="7">
    <if_sid>23501</if_sid>
    <field name="vulnerability.status" type="pcre2">^Active$</field>
    <field name="vulnerability.severity" type="pcre2">^(Medium|Untriaged)$</field>
    <options>no_full_log</options>
    <description>$(vulnerability.package.name) $(vulnerability.package.version) has $(vulnerability.cve) ($(vulnerability.severity)).</description>
  </rule>

  <rule id="23505" level="10">
    <if_sid>23501</if_sid>
    <field name="vulnerability.status" type="pcre2">^Active$</field>
    <field name="vulnerability.severity" type="pcre2">^High$</field>
    <options>no_full_log</options>
    <description>$(vulnerability.package.name) $(vulnerability.package.version) has $(vulnerability.cve) ($(vulnerability.severity)).</description>
  </rule>

  <rule id="23506" level="13">
    <if_sid>23501</if_sid>
    <field name="vulnerability.status" type="pcre2">^Active$</field>
    <field name="vulnerability.severity" type="pcre2">^Critical$</field>
    <options>no_full_log</options>
    <description>$(vulnerability.package.name) $(vulnerability.package.version) has $(vulnerability.cve) ($(vulnerability.severity)).</description>
  </rule>

  <rule id="97100" level="13">
    <if_sid>23503, 23504, 23505, 23506</if_sid>
    <field name="vulnerability.exploited" type="pcre2">^true$</field>
    <options>no_full_log</options>
    <description>$(vulnerability.package.name) $(vulnerability.package.version) has $(vulnerability.cve), which attackers are known to exploit.</description>
    <group>known_exploited,</group>
  </rule>

  <rule id="97101" level="3">
    <if_sid>23502</if_sid>
    <field name="vulnerability.summary.findings" type="pcre2">.</field>
    <options>no_full_log</options>
    <description>A change on the host has solved $(vulnerability.summary.findings) vulnerabilities.</description>
    <group>vulnerability_summary,</group>
  </rule>

  <rule id="97102" level="10">
    <if_sid>23503, 23504, 23505, 23506, 97100</if_sid>
    <field name="vulnerability.summary.findings" type="pcre2">.</field>
    <options>no_full_log</options>
    <description>A change on the host has added $(vulnerability.summary.findings) vulnerabilities, $(vulnerability.summary.exploited) of them known to be exploited.</description>
    <group>vulnerability_summary,</group>
  </rule>

  <rule id="97103" level="12">
    <if_sid>97102</if_sid>
    <field name="vulnerability.summary.agents" type="pcre2">.</field>
    <options>no_full_log</options>
    <description>A new feed reveals $(vulnerability.summary.findings) urgent vulnerabilities, $(vulnerability.summary.exploited) of them known to be exploited. Affected agents: $(vulnerability.summary.agents).</description>
    <group>vulnerability_summary,</group>
  </rule>
</group>
