<!-- OpenVPN, also that of pfSense and OPNsense. -->
<group name="openvpn,">
  <rule id="81800" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>openvpn</decoded_as>
    <description>OpenVPN: message.</description>
  </rule>

  <!-- "Peer Connection Initiated" can precede a refusal; an address from the pool can't. -->
  <rule id="98840" level="3">
    <if_sid>81800</if_sid>
    <regex>^\S+ MULTI_sva: pool returned </regex>
    <description>OpenVPN: $(dstuser) connected from $(srcip).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="98841" level="5">
    <if_sid>81800</if_sid>
    <regex type="pcre2">^\S+ (?:TLS Auth Error: Auth Username/Password verification failed|VERIFY ERROR: )</regex>
    <description>OpenVPN: wrong password or certificate from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="98842" level="10" frequency="8" timeframe="120">
    <if_matched_sid>98841</if_matched_sid>
    <same_srcip />
    <description>OpenVPN: many failed logins from $(srcip).</description>
    <mitre><id>T1110</id></mitre>
    <group>authentication_failures,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <!-- The scripts of pfSense and OPNsense log the user, but no address. -->
  <rule id="98843" level="5">
    <if_sid>81800</if_sid>
    <regex type="pcre2">^user '.*' could not authenticate</regex>
    <description>OpenVPN: failed login of $(dstuser).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="98844" level="10" frequency="8" timeframe="120">
    <if_matched_sid>98843</if_matched_sid>
    <same_user />
    <description>OpenVPN: many failed logins of $(dstuser).</description>
    <mitre><id>T1110</id></mitre>
    <group>authentication_failures,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>
</group>
