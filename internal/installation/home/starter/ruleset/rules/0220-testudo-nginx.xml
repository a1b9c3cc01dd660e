<!--
  Product: nginx
  Send: the error log and the access log (combined, also with a virtual host, or the
    format of ingress-nginx or Nginx Proxy Manager)
  Detects: failed logins, scans, web attacks, rate limits, crashes, ModSecurity's blocks
  Basis: the real program
-->
<!--
  The error log of nginx. HEAD is the start of a line about a request, up to the
  number of the connection. It keeps the client's text from choosing the rule.
-->
<var name="HEAD">^[^#]+#\d+: \*\d+</var>

<group name="nginx,web,">
  <rule id="31300" level="0">
    <decoded_as>nginx-errorlog</decoded_as>
    <description>nginx: message.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="31301" level="3">
    <if_sid>31300</if_sid>
    <regex type="pcre2">^[^\[]*\[error\]</regex>
    <description>nginx: error.</description>
  </rule>

  <rule id="31302" level="2">
    <if_sid>31300</if_sid>
    <regex type="pcre2">^[^\[]*\[warn\]</regex>
    <description>nginx: warning.</description>
    <group>catch_all,</group>
  </rule>

  <rule id="31303" level="5">
    <if_sid>31300</if_sid>
    <regex type="pcre2">^[^\[]*\[(?:crit|alert|emerg)\]</regex>
    <description>nginx: critical error.</description>
  </rule>

  <rule id="31310" level="0">
    <if_sid>31301</if_sid>
    <regex type="pcre2">$HEAD (?:\w+\(\) )?".*" (?:failed|is not found) \(20?: No</regex>
    <match negate="yes">name too long</match>
    <description>nginx: a file is missing. The access log has the request.</description>
  </rule>

  <rule id="31312" level="0">
    <if_sid>31301</if_sid>
    <regex type="pcre2">$HEAD no user/password was provided</regex>
    <description>nginx: the client is asked for a password.</description>
  </rule>

  <rule id="31315" level="5">
    <if_sid>31301</if_sid>
    <regex type="pcre2">$HEAD (?:user "|PAM: user '[^:]*' - not authenticated)</regex>
    <description>nginx: login from $(srcip) failed.</description>
    <mitre>
      <id>T1110.001</id>
    </mitre>
    <group>authentication_failed,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="31316" level="10" frequency="8" timeframe="240">
    <if_matched_sid>31315</if_matched_sid>
    <same_srcip />
    <description>nginx: $(srcip) guesses passwords.</description>
    <info>Means: One address has sent many wrong passwords for a protected part of the website.</info>
    <info>Check: Look in the access log for requests of this address that have a user name and got status 200.</info>
    <info>Do: Change the password of any account that it got into, block the address, and give every account a long password.</info>
    <mitre>
      <id>T1110</id>
    </mitre>
    <group>authentication_failures,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <!--
    If both logs are read, only the error log counts. This rule raises no alert; its level
    is above that of 31316, so that it also sees the failures which 31316 has counted.
  -->
  <rule id="97210" level="11" frequency="2" timeframe="3600" noalert="1">
    <if_sid>97203</if_sid>
    <if_matched_sid>31315</if_matched_sid>
    <same_srcip />
    <description>nginx: the error log has failed logins of this client.</description>
  </rule>

  <rule id="97211" level="5">
    <if_sid>97210</if_sid>
    <description>nginx: the access log repeats a failed login of $(dstuser).</description>
    <mitre>
      <id>T1110.001</id>
    </mitre>
    <group>authentication_failed,authentication_echo,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="97212" level="5">
    <if_sid>31300</if_sid>
    <regex type="pcre2">$HEAD client login failed: </regex>
    <description>nginx: a login to the mail proxy failed.</description>
    <mitre>
      <id>T1110.001</id>
    </mitre>
    <group>authentication_failed,pci_dss_10.2.4,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AC.7,tsc_CC6.1,</group>
  </rule>

  <rule id="97213" level="2">
    <if_sid>31300</if_sid>
    <regex type="pcre2">$HEAD client logged in, </regex>
    <description>nginx: $(dstuser) logged in to the mail proxy.</description>
    <group>authentication_success,pci_dss_10.2.5,hipaa_164.312.b,nist_800_53_AU.2,tsc_CC6.1,</group>
  </rule>

  <rule id="31317" level="0">
    <if_sid>31303</if_sid>
    <regex type="pcre2">^[^#]+#\d+: unlink\(\) "[^"]+" failed \(2: </regex>
    <description>nginx: a cache file was already deleted.</description>
  </rule>

  <rule id="31320" level="10">
    <if_sid>31301</if_sid>
    <regex type="pcre2">$HEAD \w+\(\) ".*" failed \(\d+: File ?name too long</regex>
    <description>nginx: a requested file name is too long.</description>
    <info>Means: A request named a file that is too long for the system, through a faulty link or as a probe for flaws.</info>
    <info>Check: See whether the name comes from a link on your own site, or is filler text and code.</info>
    <info>Do: Have the faulty link mended, or else block the address if it keeps trying.</info>
    <group>invalid_request,</group>
  </rule>

  <rule id="98420" level="4">
    <if_sid>31301</if_sid>
    <regex type="pcre2">$HEAD (?:access forbidden by rule|directory index of ")</regex>
    <description>nginx: the configuration forbids a request.</description>
    <group>access_denied,pci_dss_10.2.4,nist_800_53_AC.3,tsc_CC6.1,</group>
  </rule>

  <rule id="98421" level="2">
    <if_sid>31301</if_sid>
    <regex type="pcre2">$HEAD limiting (?:requests|connections)</regex>
    <description>nginx: a client exceeds a rate limit.</description>
    <group>obeys_trust,</group>
  </rule>

  <rule id="98422" level="7" frequency="50" timeframe="60">
    <if_matched_sid>98421</if_matched_sid>
    <same_srcip />
    <description>nginx: $(srcip) keeps exceeding a rate limit.</description>
    <group>obeys_trust,</group>
  </rule>

  <rule id="98423" level="4">
    <if_sid>31301</if_sid>
    <regex type="pcre2">$HEAD (?:connect\(\) (?:to \S+ )?failed|upstream (?:timed out|prematurely closed)|no live upstreams)</regex>
    <description>nginx: an upstream server doesn't answer.</description>
    <group>service_availability,</group>
  </rule>

  <rule id="98424" level="2">
    <if_sid>31303</if_sid>
    <regex type="pcre2">$HEAD SSL_do_handshake\(\) failed .* while SSL handshaking, </regex>
    <description>nginx: a client's TLS handshake failed.</description>
  </rule>

  <rule id="98425" level="10">
    <if_sid>31303</if_sid>
    <regex type="pcre2">^[^#]+#\d+: worker process \d+ exited on signal</regex>
    <description>nginx: a worker process crashed or was killed.</description>
    <info>Means: An nginx process ended abruptly, through a bug, a lack of memory or an attack.</info>
    <info>Check: Look for a lack of memory in the kernel's log, and for odd requests just before in the access log.</info>
    <info>Do: Upgrade nginx and its modules, and block the address if one client's requests cause the crashes.</info>
    <group>service_availability,</group>
  </rule>

  <rule id="31330" level="0">
    <if_sid>31301</if_sid>
    <regex type="pcre2">$HEAD (?:\[client \S+ )?ModSecurity: Warning</regex>
    <description>nginx: a ModSecurity rule matched without blocking.</description>
    <group>modsecurity,</group>
  </rule>

  <rule id="31331" level="0">
    <if_sid>31301</if_sid>
    <regex type="pcre2">$HEAD (?:\[client \S+ )?ModSecurity: Access denied</regex>
    <description>nginx: ModSecurity intervened.</description>
    <group>modsecurity,</group>
  </rule>

  <rule id="31333" level="7">
    <if_sid>31331</if_sid>
    <match>Access denied with </match>
    <description>nginx: ModSecurity blocked a request.</description>
    <group>modsecurity,pci_dss_6.6,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="98426" level="10" frequency="10" timeframe="120">
    <if_matched_sid>31333</if_matched_sid>
    <same_srcip />
    <description>nginx: ModSecurity blocked many requests of $(srcip).</description>
    <info>Means: The web application firewall has blocked many requests from one address as attacks.</info>
    <info>Check: See whether the address is one of your users, whose ordinary work is blocked by mistake.</info>
    <info>Do: If so, add an exception to ModSecurity; otherwise block the address.</info>
    <group>modsecurity,pci_dss_11.4,nist_800_53_SI.4,tsc_CC7.2,</group>
  </rule>

  <rule id="97214" level="7">
    <if_sid>31303</if_sid>
    <regex type="pcre2">^[^,]*\(28: No space left on device</regex>
    <description>nginx: the disk is full.</description>
    <group>low_diskspace,</group>
  </rule>

  <!-- It is tried before rule 31302, and keeps no event for itself. -->
  <rule id="98264" level="0" noalert="1">
    <if_sid>31300</if_sid>
    <regex type="pcre2">^[^#]+#\d+: (?:\*\d+ (?:an upstream response is buffered|a client request body is buffered|client \S+ closed keepalive)</regex>
    <regex type="pcre2">|signal process started|signal \d+ \(SIG|start worker process|gracefully shutting down|worker process \d+ exited with code 0)</regex>
    <description>Nginx: buffering or a reload.</description>
    <group>routine,</group>
  </rule>
</group>
