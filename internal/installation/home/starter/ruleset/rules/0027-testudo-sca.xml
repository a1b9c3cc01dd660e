<!-- Results of security policies (SCA). -->
<group name="sca,">

  <rule id="19000" level="0">
    <category>ossec</category>
    <decoded_as>sca</decoded_as>
    <options>no_full_log</options>
    <description>Message about a security policy.</description>
  </rule>

  <rule id="19001" level="3">
    <if_sid>19000</if_sid>
    <field name="sca.type">^summary$</field>
    <options>no_full_log</options>
    <description>The host scores $(sca.score)% in $(sca.policy).</description>
  </rule>

  <rule id="19002" level="4">
    <if_sid>19001</if_sid>
    <field name="sca.score" type="pcre2">^8\d$</field>
    <options>no_full_log</options>
    <description>The host scores $(sca.score)% in $(sca.policy).</description>
  </rule>

  <rule id="19003" level="5">
    <if_sid>19001</if_sid>
    <field name="sca.score" type="pcre2">^[5-7]\d$</field>
    <options>no_full_log</options>
    <description>The host scores $(sca.score)% in $(sca.policy).</description>
  </rule>

  <rule id="19004" level="7">
    <if_sid>19001</if_sid>
    <field name="sca.score" type="pcre2">^[34]\d$</field>
    <options>no_full_log</options>
    <description>The host scores $(sca.score)% in $(sca.policy).</description>
    <info>Means: The host fails most checks of a hardening policy, which is usual for a default installation and no sign of an attack.</info>
    <info>Check: Open the agent's tab Policies, which lists the failed checks with their remedies.</info>
    <info>Do: Begin with the checks about SSH and passwords, and try each remedy on one host first.</info>
  </rule>

  <rule id="19005" level="9">
    <if_sid>19001</if_sid>
    <field name="sca.score" type="pcre2">^[12]?\d$</field>
    <options>no_full_log</options>
    <description>The host scores $(sca.score)% in $(sca.policy).</description>
    <info>Means: The host fails most checks of a hardening policy, which is usual for a default installation and no sign of an attack.</info>
    <info>Check: Open the agent's tab Policies, which lists the failed checks with their remedies.</info>
    <info>Do: Begin with the checks about SSH and passwords, and try each remedy on one host first.</info>
  </rule>

  <rule id="19006" level="0">
    <if_sid>19000</if_sid>
    <field name="sca.type">^check$</field>
    <options>no_full_log</options>
    <description>Result of a check.</description>
  </rule>

  <rule id="19007" level="7">
    <if_sid>19006</if_sid>
    <field name="sca.check.result">^failed$</field>
    <options>no_full_log</options>
    <description>A check of $(sca.policy) fails: $(sca.check.title)</description>
    <info>Means: A setting of the host differs from what a hardening policy recommends, which is no sign of an attack.</info>
    <info>Check: Read the check's remedy in the agent's tab Policies, and decide whether it suits this host.</info>
    <info>Do: If it does, apply the remedy; the next scan shows the result.</info>
  </rule>

  <rule id="19008" level="3">
    <if_sid>19006</if_sid>
    <field name="sca.check.result">^passed$</field>
    <options>no_full_log</options>
    <description>A check of $(sca.policy) passes: $(sca.check.title)</description>
  </rule>

  <rule id="19009" level="3">
    <if_sid>19006</if_sid>
    <field name="sca.check.result">^not applicable$</field>
    <options>no_full_log</options>
    <description>A check of $(sca.policy) doesn't apply: $(sca.check.title)</description>
  </rule>

  <rule id="19010" level="3">
    <if_sid>19008</if_sid>
    <field name="sca.check.previous_result">^failed$</field>
    <options>no_full_log</options>
    <description>A check of $(sca.policy) passes, but failed before: $(sca.check.title)</description>
  </rule>

  <rule id="19011" level="9">
    <if_sid>19007</if_sid>
    <field name="sca.check.previous_result">^passed$</field>
    <options>no_full_log</options>
    <description>A check of $(sca.policy) fails, but passed before: $(sca.check.title)</description>
    <info>Means: A setting that followed a hardening policy has changed, and no longer does.</info>
    <info>Check: Find out whether an update or an administrator changed it since the previous scan.</info>
    <info>Do: Unless the change is wanted, apply the check's remedy from the agent's tab Policies.</info>
  </rule>

  <rule id="19012" level="5">
    <if_sid>19009</if_sid>
    <field name="sca.check.previous_result">^passed$</field>
    <options>no_full_log</options>
    <description>A check of $(sca.policy) doesn't apply, but passed before: $(sca.check.title)</description>
  </rule>

  <rule id="19013" level="5">
    <if_sid>19009</if_sid>
    <field name="sca.check.previous_result">^failed$</field>
    <options>no_full_log</options>
    <description>A check of $(sca.policy) doesn't apply, but failed before: $(sca.check.title)</description>
  </rule>

  <rule id="19014" level="9">
    <if_sid>19007</if_sid>
    <field name="sca.check.previous_result">^not applicable$</field>
    <options>no_full_log</options>
    <description>A check of $(sca.policy) fails, but didn't apply before: $(sca.check.title)</description>
    <info>Means: A check of a hardening policy now applies and fails, usually because software was installed.</info>
    <info>Check: See whether the host has a new package or service, and whether it needs that.</info>
    <info>Do: Remove the software, or apply the check's remedy from the agent's tab Policies.</info>
  </rule>

  <rule id="19015" level="3">
    <if_sid>19008</if_sid>
    <field name="sca.check.previous_result">^not applicable$</field>
    <options>no_full_log</options>
    <description>A check of $(sca.policy) passes, but didn't apply before: $(sca.check.title)</description>
  </rule>

</group>
