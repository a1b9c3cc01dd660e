<!--
  Product: OpenVPN
  Send: syslog, its own log file or a container's output, with `verb 3`
  Detects: wrong passwords and certificates, logins
-->
<group name="openvpn,">
  <rule id="81800" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>openvpn</decoded_as>
    <description>OpenVPN: message.</description>
    <group>catch_all,</group>
  </rule>

  <!-- "Peer Connection Initiated" can precede a refusal; an address from the pool can't. -->
  <rule id="98840" level="3">
    <if_sid>81800</if_sid>
    <field name="message">^MULTI_sva: pool returned </field>
    <description>OpenVPN: $(dstuser) connected from $(srcip).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <rule id="98841" level="5">
    <if_sid>81800</if_sid>
    <field name="message" type="pcre2">^(?:TLS Auth Error: (?:Auth Username/Password verification|--client-config-dir authentication) failed|VERIFY (?:X509NAME |SCRIPT |PLUGIN )?ERROR: )</field>
    <description>OpenVPN: wrong password or certificate from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="98842" level="10" frequency="8" timeframe="120">
    <if_matched_sid>98841</if_matched_sid>
    <same_srcip />
    <description>OpenVPN: many failed logins from $(srcip).</description>
    <info>Means: One address has failed to log in to the VPN many times, as in password guessing.</info>
    <info>Check: Search the alerts of this address, at all levels, for a login that succeeded.</info>
    <info>Do: Change the password of any account that it got into, block the address, and require a second factor or a certificate for the VPN.</info>
    <mitre><id>T1110</id></mitre>
    <group>authentication_failures,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <!-- The scripts of pfSense and OPNsense log the user, but no address. -->
  <rule id="98843" level="5">
    <if_sid>81800</if_sid>
    <field name="message" type="pcre2">^user '.*' could not authenticate</field>
    <description>OpenVPN: failed login of $(dstuser).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="98844" level="10" frequency="8" timeframe="120">
    <if_matched_sid>98843</if_matched_sid>
    <same_user />
    <description>OpenVPN: many failed logins of $(dstuser).</description>
    <info>Means: Many VPN logins of one user have failed, through guessing or an outdated saved password.</info>
    <info>Check: Ask the user whether the attempts were theirs, and look for a login that succeeded since.</info>
    <info>Do: If they weren't, change the user's password, and require a second factor or a certificate for the VPN.</info>
    <mitre><id>T1110</id></mitre>
    <group>authentication_failures,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <!-- AUTH_FAILED also reports an expired session, a challenge, or a missing cipher. -->
  <rule id="97620" level="5">
    <if_sid>81800</if_sid>
    <field name="message" type="pcre2">^SENT CONTROL \[.*\]: 'AUTH_FAILED(?!,(?:SESSION|CRV1|TEMP|Data channel))</field>
    <description>OpenVPN: refused a login from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <!-- Clients repeat this with each new session key. -->
  <rule id="97621" level="2">
    <if_sid>81800</if_sid>
    <field name="message" type="pcre2">^(?:TLS: Username/Password authentication succeeded |user '[^']*' authenticated(?: using '[^']*')?\.? *$)</field>
    <description>OpenVPN: accepted the password of $(dstuser).</description>
    <group>authentication_success,pci_dss_10.2.5,nist_800_53_AU.2,hipaa_164.312.b,tsc_CC6.1,</group>
  </rule>

  <!-- The line is an echo only if 98841 has just reported the attempt. -->
  <rule id="97622" level="5" frequency="2" timeframe="10">
    <if_sid>97620</if_sid>
    <if_matched_sid>98841</if_matched_sid>
    <same_srcip />
    <description>OpenVPN: second line about a failed login from $(srcip).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,authentication_echo,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <!-- A line with the address follows. -->
  <rule id="97623" level="5">
    <if_sid>81800</if_sid>
    <field name="message" type="pcre2">^(?:PLUGIN )?AUTH-PAM: BACKGROUND: user '.*' failed to authenticate</field>
    <description>OpenVPN: PAM rejected the password of $(dstuser).</description>
    <mitre><id>T1110.001</id></mitre>
    <group>authentication_failed,authentication_echo,pci_dss_10.2.4,nist_800_53_AC.7,hipaa_164.312.b,gdpr_IV_32.2,tsc_CC6.1,</group>
  </rule>

  <rule id="98283" level="0" accuracy="0" noalert="1">
    <if_sid>81800</if_sid>
    <field name="message" type="pcre2">^(?:VERIFY (?:\w+ )?OK|peer info: |TLS: (?:Initial packet|soft reset|move_session|tls_multi_process)|(?:Outgoing |Incoming )?(?:Control|Data) Channel|Validating certificate |\+\+ Certificate |MULTI: (?:Learn|primary virtual|multi_create)|PUSH: Received|Timers: |Protocol options: |MANAGEMENT: |\[[^\]]*\] (?:Peer Connection Initiated|Inactivity timeout)|SIG(?:USR1|TERM)\[soft,(?:ping-restart|remote-exit))</field>
    <description>OpenVPN: handshake, renegotiation or end of a session.</description>
    <group>routine,</group>
  </rule>
</group>
