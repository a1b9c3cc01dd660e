<group name="ossec,">
  <rule id="500" level="0">
    <category>ossec</category>
    <decoded_as>ossec</decoded_as>
    <description>Message of an agent or a node.</description>
  </rule>

  <rule id="503" level="3">
    <if_sid>500</if_sid>
    <status>^started$</status>
    <description>Agent $(extra_data) started.</description>
  </rule>

  <rule id="504" level="3">
    <if_sid>500</if_sid>
    <status>^disconnected$</status>
    <description>Agent $(extra_data) disconnected.</description>
  </rule>

  <rule id="505" level="3">
    <if_sid>500</if_sid>
    <status>^removed$</status>
    <description>Agent $(extra_data) removed.</description>
  </rule>

  <rule id="506" level="3">
    <if_sid>500</if_sid>
    <status>^stopped$</status>
    <description>Agent $(extra_data) stopped.</description>
  </rule>
</group>
