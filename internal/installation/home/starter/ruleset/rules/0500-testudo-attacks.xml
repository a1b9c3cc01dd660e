<!-- Attacks that show in the logins of any service. A rule sees only the groups
     of earlier files, so this file comes last. -->
<group name="syslog,attacks,">

  <rule id="40112" level="12" frequency="2" timeframe="240">
    <if_matched_group>authentication_failures</if_matched_group>
    <if_group>authentication_success</if_group>
    <same_srcip />
    <description>$(srcip) logged in after a brute-force attack.</description>
    <mitre><id>T1110</id><id>T1078</id></mitre>
    <group>pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="40101" level="12">
    <if_sid>5715</if_sid>
    <user type="pcre2">^(?:bin|daemon|sys|lp|mail|news|games|nobody|sshd|www-data|apache|nginx|mysql|redis)$</user>
    <description>The system account $(dstuser) logged in.</description>
    <mitre><id>T1078.003</id></mitre>
    <group>invalid_login,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

</group>
