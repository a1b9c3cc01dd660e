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
    <info>Means: An installed package has a known vulnerability of medium or unrated severity, which is no sign of an attack.</info>
    <info>Check: See with 'testudo vulnerabilities' whether an update fixes it.</info>
    <info>Do: Install the update with your next regular ones.</info>
  </rule>

  <rule id="23505" level="10">
    <if_sid>23501</if_sid>
    <field name="vulnerability.status" type="pcre2">^Active$</field>
    <field name="vulnerability.severity" type="pcre2">^High$</field>
    <options>no_full_log</options>
    <description>$(vulnerability.package.name) $(vulnerability.package.version) has $(vulnerability.cve) ($(vulnerability.severity)).</description>
    <info>Means: This host has software with a known flaw of high severity; the alert doesn't mean that it was attacked.</info>
    <info>Check: See with 'testudo vulnerabilities list' whether a fix exists, and whether other hosts need it too.</info>
    <info>Do: Install the update with your next ones, or sooner if the software can be reached from the internet.</info>
  </rule>

  <rule id="23506" level="13">
    <if_sid>23501</if_sid>
    <field name="vulnerability.status" type="pcre2">^Active$</field>
    <field name="vulnerability.severity" type="pcre2">^Critical$</field>
    <options>no_full_log</options>
    <description>$(vulnerability.package.name) $(vulnerability.package.version) has $(vulnerability.cve) ($(vulnerability.severity)).</description>
    <info>Means: This host has software with a known critical flaw; the alert doesn't mean that it was attacked.</info>
    <info>Check: See with 'testudo vulnerabilities list' whether a fix exists, and whether other hosts need it too.</info>
    <info>Do: Install the update within days, and restart the software or the host.</info>
  </rule>

  <rule id="97100" level="13">
    <if_sid>23503, 23504, 23505, 23506</if_sid>
    <field name="vulnerability.exploited" type="pcre2">^true$</field>
    <options>no_full_log</options>
    <description>$(vulnerability.package.name) $(vulnerability.package.version) has $(vulnerability.cve), which attackers are known to exploit.</description>
    <info>Means: This host has software with a flaw that attackers are already using elsewhere.</info>
    <info>Check: See whether strangers can reach the software, and whether this host has other unusual alerts.</info>
    <info>Do: Install the update today, or turn the software off until there is one.</info>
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
    <info>Means: After a change of its software, this host has more known flaws than are reported one by one.</info>
    <info>Check: Run 'testudo vulnerabilities' to see which updates mend them, the most urgent first.</info>
    <info>Do: Install the host's pending updates, beginning with those for exploited flaws.</info>
    <group>vulnerability_summary,</group>
  </rule>

  <rule id="97103" level="12">
    <if_sid>97102</if_sid>
    <field name="vulnerability.summary.agents" type="pcre2">.</field>
    <options>no_full_log</options>
    <description>A new feed reveals $(vulnerability.summary.findings) urgent vulnerabilities, $(vulnerability.summary.exploited) of them known to be exploited. Affected agents: $(vulnerability.summary.agents).</description>
    <info>Means: Newly published data shows urgent flaws in software that your hosts already run.</info>
    <info>Check: Run 'testudo vulnerabilities' to see which updates mend them, and on how many hosts.</info>
    <info>Do: Install those for exploited flaws today, beginning with the hosts that can be reached from the internet.</info>
    <group>vulnerability_summary,</group>
  </rule>

  <rule id="97104" level="12">
    <if_sid>97103</if_sid>
    <field name="vulnerability.summary.correction" type="pcre2">^true$</field>
    <options>no_full_log</options>
    <description>Better coverage reveals $(vulnerability.summary.findings) urgent vulnerabilities, $(vulnerability.summary.exploited) of them known to be exploited. Affected agents: $(vulnerability.summary.agents).</description>
    <info>Means: Testudo now judges systems or packages that it missed before; your hosts haven't changed.</info>
    <info>Check: Run 'testudo vulnerabilities' to see which updates mend them, and on how many hosts.</info>
    <info>Do: Install those for exploited flaws today, beginning with the hosts that can be reached from the internet.</info>
    <group>vulnerability_summary,</group>
  </rule>
</group>
