<!--
  Product: Ivanti Connect Secure, Policy Secure
  Send: the event, user and administrator logs by syslog, with the filter Standard or WELF
  Detects: failed and good logins of administrators and VPN clients, locked accounts, configuration
    changes, findings of the integrity checker
  Basis: memory
-->
<group name="ivanti,">
  <rule id="97855" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>ivanti</decoded_as>
    <description>Ivanti: message.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="97856" level="5">
    <if_sid>97855</if_sid>
    <field name="message" type="pcre2">^Login failed</field>
    <description>Ivanti: failed login of $(dstuser) from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <!-- "Login failed" follows. -->
  <rule id="97857" level="5">
    <if_sid>97855</if_sid>
    <field name="message" type="pcre2">^(?:Primary|Secondary) authentication failed</field>
    <description>Ivanti: the server refused the password of $(dstuser) from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,authentication_echo,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <!-- A refused user name must not imitate these messages. -->
  <rule id="97858" level="3">
    <if_sid>97855</if_sid>
    <field name="message" type="pcre2">^(?:Agent l|L)ogin succeeded</field>
    <user type="pcre2" negate="yes">\)\[| msg=</user>
    <description>Ivanti: $(dstuser) logged in from $(srcip).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="97859" level="2">
    <if_sid>97855</if_sid>
    <field name="message" type="pcre2">^(?:Primary|Secondary) authentication successful</field>
    <user type="pcre2" negate="yes">\)\[| msg=</user>
    <description>Ivanti: $(dstuser) authenticated from $(srcip).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="97860" level="6">
    <if_sid>97855</if_sid>
    <field name="message" type="pcre2">^(?:User )?[Aa]ccount .*\b(?:locked|disabled) </field>
    <description>Ivanti: $(message)</description>
    <mitre><id>T1110</id></mitre>
    <group>account_locked,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="97861" level="4">
    <if_sid>97855</if_sid>
    <field name="message" type="pcre2">^(?:User Accounts modified|(?:Created|Added|Modified|Changed|Deleted|Removed|Imported) )</field>
    <description>Ivanti: $(message)</description>
    <group>config_changed,nist_800_53_CM.3,</group>
  </rule>

  <rule id="97862" level="10">
    <if_sid>97855</if_sid>
    <field name="message" type="pcre2">(?i)^(?:Integrity .*(?:detected [1-9]\d* (?:new|mismatched) file|(?:Newly Detected|Mismatched) Files [1-9])|[\w ]*files? (?:was|were) found with the Internal Integrity)</field>
    <field name="client" type="pcre2" negate="yes">^(?!127\.0\.0\.1$)</field>
    <description>Ivanti: the integrity checker found new or changed files.</description>
    <info>Means: The VPN appliance has found files that don't belong to its software, which often means that it was broken into.</info>
    <info>Check: Run Ivanti's external Integrity Checker Tool, and show the result to Ivanti's support.</info>
    <info>Do: If it confirms the finding, disconnect the appliance, reinstall it, and replace its certificates and its users' passwords.</info>
    <group>pci_dss_11.5,nist_800_53_SI.7,</group>
  </rule>

  <rule id="97898" level="0" accuracy="0" noalert="1">
    <if_sid>97855</if_sid>
    <field name="message" type="pcre2">^(?:WebRequest |VPN Tunneling: |Key Exchange number |Number of concurrent |Logout from |Session (?:timed out|resumed|extended) |Closed connection to |Connected to |Host Checker policy .* passed|\w+ realm restrictions successfully passed|Transport mode switched)</field>
    <description>Ivanti: use or end of a session.</description>
    <group>routine,</group>
  </rule>
</group>
