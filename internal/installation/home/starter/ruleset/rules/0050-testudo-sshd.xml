<group name="syslog,sshd,">
  <rule id="5700" level="0">
    <decoded_as>sshd</decoded_as>
    <description>SSH server.</description>
  </rule>

  <rule id="5710" level="5">
    <if_sid>5700</if_sid>
    <match>^Failed|^Invalid user</match>
    <regex>nvalid user \S+ from </regex>
    <description>SSH: login with an unknown user name.</description>
    <mitre>
      <id>T1110.001</id>
    </mitre>
    <group>invalid_login,authentication_failed,</group>
  </rule>

  <rule id="5760" level="5">
    <if_sid>5700</if_sid>
    <match>^Failed password|^Failed keyboard</match>
    <description>SSH: login failed.</description>
    <mitre>
      <id>T1110.001</id>
    </mitre>
    <group>authentication_failed,</group>
  </rule>

  <rule id="5715" level="3">
    <if_sid>5700</if_sid>
    <match>^Accepted</match>
    <description>SSH: $(dstuser) logged in.</description>
    <group>authentication_success,</group>
  </rule>

  <rule id="5763" level="10" frequency="8" timeframe="120" ignore="60">
    <if_matched_sid>5760</if_matched_sid>
    <same_source_ip />
    <description>SSH: $(srcip) tries passwords.</description>
    <mitre>
      <id>T1110</id>
    </mitre>
    <group>authentication_failures,</group>
  </rule>
</group>
