<!--
  Product: BIND
  Send: the journal, syslog or a file channel
  Detects: refused zone transfers and updates, wrong signatures
-->
<group name="named,">
  <rule id="97090" level="0" noalert="1">
    <if_sid>98800</if_sid>
    <decoded_as>named</decoded_as>
    <description>BIND: message.</description>
    <group>catch_all,</group>
  </rule>

  <!-- Anybody can forge the sender of a UDP packet, so no rule counts these. -->
  <rule id="97091" level="2">
    <if_sid>97090</if_sid>
    <regex type="pcre2">: query(?: \(cache\))?(?: \S+)? denied|: query failed \(REFUSED\)</regex>
    <description>BIND: refused a query of $(srcip).</description>
    <group>access_denied,</group>
  </rule>

  <rule id="97092" level="6">
    <if_sid>97090</if_sid>
    <regex type="pcre2">: zone transfer \S+ denied|: bad zone transfer request: |^(?:denied|unapproved) [AI]XFR from </regex>
    <description>BIND: refused a zone transfer to $(srcip).</description>
    <mitre><id>T1595</id></mitre>
    <group>access_denied,recon,</group>
  </rule>

  <rule id="97093" level="4">
    <if_sid>97090</if_sid>
    <regex type="pcre2">: update(?: forwarding)?(?: \S+)? denied|^(?:denied|unapproved) update from </regex>
    <description>BIND: refused an update from $(srcip).</description>
    <group>access_denied,obeys_trust,</group>
  </rule>

  <rule id="97094" level="5">
    <if_sid>97090</if_sid>
    <regex type="pcre2">: request has invalid signature: </regex>
    <description>BIND: a request of $(srcip) has a wrong signature.</description>
    <group>access_denied,obeys_trust,</group>
  </rule>

  <rule id="98276" level="0" accuracy="0" noalert="1">
    <if_sid>97090</if_sid>
    <regex type="pcre2">\): query: \S+ IN |\bzone \S+ (?:loaded serial|sending notifies|transferred serial|Transfer started|notify from )</regex>
    <regex type="pcre2">|transfer of \S+ (?:from \S+ )?(?:[AI]XFR|Transfer (?:status|completed)|connected using)| resolving \S+ [\da-f.:]+#\d|success resolving |managed-keys-zone</regex>
    <description>BIND: query, resolution or update of a zone.</description>
    <group>routine,</group>
  </rule>
</group>
