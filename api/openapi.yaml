openapi: 3.0.3
info:
  title: Testudo API
  version: 4.7.5
security: [{token: []}]

paths:
  /:
    get:
      operationId: getInfo
      tags: [API Info]
      parameters:
        - $ref: "#/components/parameters/pretty"
      responses:
        "200":
          description: OK
          content:
            application/json: {}

  /active-response:
    put:
      operationId: runActiveResponse
      tags: [Active-response]
      parameters:
        - $ref: "#/components/parameters/agents_list"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/RunActiveResponseBody"}
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["active-response:command"]
      x-errors: [1010, 1018, 4000, 6002]
      x-item-errors: [1012, 1013, 1014, 1101, 1105, 1116, 1117, 1118, 1121, 1123, 1307, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1650, 1652, 1701, 1703, 1707, 1724, 1735, 1750, 2003, 2004, 2005, 2006, 2007, 2009, 3004, 3006, 4000]
      x-calls:
        - function: wazuh.active_response.run_command
          type: distributed_master
          broadcast: all-agents
          arguments:
            command: {from-body: command}
            custom: {from-body: custom}
            arguments: {from-body: arguments}
            alert: {from-body: alert}
            agent_list: agents_list

  /agents:
    delete:
      operationId: deleteAgents
      tags: [Agents]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list2"
        - name: purge
          in: query
          schema: {type: boolean, default: false}
        - name: status
          in: query
          required: true
          explode: false
          schema: {type: array, minItems: 1, items: {type: string, enum: [all, active, pending, never_connected, disconnected]}}
        - name: older_than
          in: query
          schema: {type: string, format: timeframe, default: 7d}
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/os_platform"
        - $ref: "#/components/parameters/os_version"
        - $ref: "#/components/parameters/os_name"
        - $ref: "#/components/parameters/manager"
        - $ref: "#/components/parameters/version"
        - $ref: "#/components/parameters/group"
        - $ref: "#/components/parameters/node_name"
        - $ref: "#/components/parameters/name"
        - $ref: "#/components/parameters/ip"
        - $ref: "#/components/parameters/registerIP"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["agent:delete"]
      x-errors: [1013, 1121, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 1726, 1757, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 1703, 1731, 4000]
      x-calls:
        - function: wazuh.agent.delete_agents
          type: local_master
          arguments:
            agent_list: {from: agents_list, all-becomes: null}
            purge:
            filters:
              members: {status, older_than, manager, version, group, node_name, name, ip, registerIP, os.version, os.name, os.platform}
            q:
    get:
      operationId: listAgents
      tags: [Agents]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/status2"
        - $ref: "#/components/parameters/q"
        - name: older_than
          in: query
          schema: {type: string, format: timeframe}
        - $ref: "#/components/parameters/os_platform"
        - $ref: "#/components/parameters/os_version"
        - $ref: "#/components/parameters/os_name"
        - $ref: "#/components/parameters/manager"
        - $ref: "#/components/parameters/version"
        - $ref: "#/components/parameters/group"
        - $ref: "#/components/parameters/node_name"
        - $ref: "#/components/parameters/name"
        - $ref: "#/components/parameters/ip"
        - $ref: "#/components/parameters/registerIP"
        - name: group_config_status
          in: query
          schema: {type: string, enum: [synced, not synced]}
        - $ref: "#/components/parameters/distinct"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["agent:read"]
      x-errors: [1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 4000]
      x-calls:
        - function: wazuh.agent.get_agents
          type: local_master
          arguments:
            agent_list: agents_list
            offset:
            limit:
            sort: {from: sort, form: sort}
            search: {from: search, form: search}
            select:
            filters:
              members: {status, older_than, manager, version, group, node_name, name, ip, registerIP, group_config_status, os.version, os.name, os.platform}
            q:
            distinct:
    post:
      operationId: addAgent
      tags: [Agents]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/AddAgentBody"}
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["agent:create"]
      x-errors: [1013, 1018, 1121, 1705, 1706, 1708, 1709, 1725, 1726, 1738, 4000, 6002]
      x-calls:
        - function: wazuh.agent.add_agent
          type: local_master
          arguments:
            name: {from-body: name}
            ip: {from-body: ip}
            force: {from-body: force}

  /agents/{agent_id}/config/{component}/{configuration}:
    get:
      operationId: getAgentConfig
      tags: [Agents]
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/component"
        - $ref: "#/components/parameters/configuration"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["agent:read"]
      x-errors: [1013, 1101, 1116, 1117, 1118, 1121, 1123, 1128, 1307, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1701, 1724, 1735, 1740, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-calls:
        - function: wazuh.agent.get_agent_config
          type: distributed_master
          arguments:
            agent_list: {from: agent_id, wrapped: true}
            component:
            config: configuration

  /agents/{agent_id}/group:
    delete:
      operationId: removeAgentFromGroups
      tags: [Agents]
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/groups_list"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["agent:modify_group", "group:modify_assignments"]
      x-errors: [1701, 1703, 4000]
      x-item-errors: [1013, 1014, 1105, 1121, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1701, 1703, 1710, 1722, 1724, 1734, 1745, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-calls:
        - function: wazuh.agent.remove_agent_from_groups
          type: local_master
          arguments:
            agent_list: {from: agent_id, wrapped: true}
            group_list: groups_list

  /agents/{agent_id}/group/is_sync:
    get:
      operationId: getAgentGroupSync
      tags: [Agents]
      deprecated: true
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["agent:read"]
      x-errors: [4000]
      x-item-errors: [1013, 1014, 1105, 1121, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1701, 1703, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-calls:
        - function: wazuh.agent.get_agents_sync_group
          type: local_master
          arguments:
            agent_list: {from: agent_id, wrapped: true}

  /agents/{agent_id}/group/{group_id}:
    delete:
      operationId: removeAgentFromGroup
      tags: [Agents]
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/group_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["agent:modify_group", "group:modify_assignments"]
      x-errors: [1013, 1121, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1701, 1703, 1710, 1722, 1724, 1734, 1745, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-calls:
        - function: wazuh.agent.remove_agent_from_group
          type: local_master
          arguments:
            agent_list: {from: agent_id, wrapped: true}
            group_list: {from: group_id, wrapped: true}
    put:
      operationId: addAgentToGroup
      tags: [Agents]
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/group_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/force_single_group"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["agent:modify_group", "group:modify_assignments"]
      x-errors: [1710, 1722, 4000]
      x-item-errors: [1701, 1703, 1737, 1751, 1752, 2003, 2005, 2007, 2009, 4000]
      x-calls:
        - function: wazuh.agent.assign_agents_to_group
          type: local_master
          arguments:
            agent_list: {from: agent_id, wrapped: true}
            group_list: {from: group_id, wrapped: true}
            replace: force_single_group

  /agents/{agent_id}/key:
    get:
      operationId: getAgentKey
      tags: [Agents]
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["agent:read"]
      x-errors: [4000]
      x-item-errors: [1013, 1014, 1105, 1121, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1701, 1703, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-calls:
        - function: wazuh.agent.get_agents_keys
          type: local_master
          arguments:
            agent_list: {from: agent_id, wrapped: true}

  /agents/{agent_id}/restart:
    put:
      operationId: restartAgent
      tags: [Agents]
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["agent:restart"]
      x-errors: [1010, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1012, 1014, 1701, 1703, 1707, 4000]
      x-calls:
        - function: wazuh.agent.restart_agents
          type: distributed_master
          arguments:
            agent_list: {from: agent_id, wrapped: true}

  /agents/{agent_id}/daemons/stats:
    get:
      operationId: getAgentDaemonStats
      tags: [Agents]
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - name: daemons_list
          in: query
          explode: false
          schema: {type: array, items: {type: string, enum: [wazuh-analysisd, wazuh-remoted]}}
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["agent:read"]
      x-errors: [1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1014, 1105, 1121, 1701, 1703, 1707, 4000]
      x-calls:
        - function: wazuh.stats.get_daemons_stats_agents
          type: distributed_master
          arguments:
            agent_list: {from: agent_id, wrapped: true}
            daemons_list: {from: daemons_list, default: []}

  /agents/{agent_id}/stats/{component}:
    get:
      operationId: getAgentComponentStats
      tags: [Agents]
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - name: component
          in: path
          required: true
          schema: {type: string, enum: [logcollector, agent]}
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["agent:read"]
      x-errors: [4000]
      x-item-errors: [1013, 1014, 1015, 1105, 1117, 1118, 1121, 1123, 1307, 1310, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1701, 1724, 1735, 2003, 2004, 2005, 2006, 2007, 2009]
      x-calls:
        - function: wazuh.stats.get_agents_component_stats_json
          type: distributed_master
          arguments:
            agent_list: {from: agent_id, wrapped: true}
            component:

  /agents/upgrade:
    put:
      operationId: upgradeAgents
      tags: [Agents]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list2"
        - name: wpk_repo
          in: query
          schema: {type: string, format: path}
        - name: upgrade_version
          in: query
          schema: {type: string, format: wazuh_version}
        - name: use_http
          in: query
          schema: {type: boolean, default: false}
        - name: force
          in: query
          schema: {type: boolean, default: false}
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/os_platform"
        - $ref: "#/components/parameters/os_version"
        - $ref: "#/components/parameters/os_name"
        - $ref: "#/components/parameters/manager"
        - $ref: "#/components/parameters/version"
        - $ref: "#/components/parameters/group"
        - $ref: "#/components/parameters/node_name"
        - $ref: "#/components/parameters/name"
        - $ref: "#/components/parameters/ip"
        - $ref: "#/components/parameters/registerIP"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["agent:upgrade"]
      x-errors: [1013, 1121, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 1811, 1823, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 1703, 1707, 1731, 1819, 1820, 1821, 1822, 4000]
      x-calls:
        - function: wazuh.agent.upgrade_agents
          type: distributed_master
          broadcast: all-agents
          arguments:
            agent_list: {from: agents_list, all-becomes: "*"}
            wpk_repo:
            version: upgrade_version
            use_http:
            force:
            filters:
              members: {manager, version, group, node_name, name, ip, registerIP, os.version, os.name, os.platform}
            q:

  /agents/upgrade_custom:
    put:
      operationId: upgradeAgentsCustom
      tags: [Agents]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list2"
        - name: file_path
          in: query
          required: true
          schema: {type: string, format: wpk_path}
        - name: installer
          in: query
          schema: {type: string, format: alphanumeric}
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/os_platform"
        - $ref: "#/components/parameters/os_version"
        - $ref: "#/components/parameters/os_name"
        - $ref: "#/components/parameters/manager"
        - $ref: "#/components/parameters/version"
        - $ref: "#/components/parameters/group"
        - $ref: "#/components/parameters/node_name"
        - $ref: "#/components/parameters/name"
        - $ref: "#/components/parameters/ip"
        - $ref: "#/components/parameters/registerIP"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["agent:upgrade"]
      x-errors: [1013, 1121, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 1811, 1823, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 1703, 1707, 1731, 1819, 1820, 1821, 1822, 4000]
      x-calls:
        - function: wazuh.agent.upgrade_agents
          type: distributed_master
          broadcast: all-agents
          arguments:
            agent_list: {from: agents_list, all-becomes: "*"}
            file_path:
            installer:
            filters:
              members: {manager, version, group, node_name, name, ip, registerIP, os.version, os.name, os.platform}
            q:

  /agents/upgrade_result:
    get:
      operationId: listUpgradeResults
      tags: [Agents]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/os_platform"
        - $ref: "#/components/parameters/os_version"
        - $ref: "#/components/parameters/os_name"
        - $ref: "#/components/parameters/manager"
        - $ref: "#/components/parameters/version"
        - $ref: "#/components/parameters/group"
        - $ref: "#/components/parameters/node_name"
        - $ref: "#/components/parameters/name"
        - $ref: "#/components/parameters/ip"
        - $ref: "#/components/parameters/registerIP"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["agent:upgrade"]
      x-errors: [1013, 1121, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 1811, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 1703, 1707, 1731, 1813, 4000]
      x-calls:
        - function: wazuh.agent.get_upgrade_result
          type: local_master
          arguments:
            agent_list: agents_list
            filters:
              members: {manager, version, group, node_name, name, ip, registerIP, os.version, os.name, os.platform}
            q:

  /agents/group:
    delete:
      operationId: removeAgentsFromGroup
      tags: [Agents]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list2"
        - $ref: "#/components/parameters/group_id2"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["agent:modify_group", "group:modify_assignments"]
      x-errors: [1710, 4000]
      x-item-errors: [1013, 1014, 1105, 1121, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1701, 1703, 1710, 1722, 1724, 1734, 1745, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-calls:
        - function: wazuh.agent.remove_agents_from_group
          type: local_master
          arguments:
            agent_list: {from: agents_list, all-becomes: null}
            group_list: {from: group_id, wrapped: true}
    put:
      operationId: addAgentsToGroup
      tags: [Agents]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
        - $ref: "#/components/parameters/group_id2"
        - $ref: "#/components/parameters/force_single_group"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["agent:modify_group", "group:modify_assignments"]
      x-errors: [1710, 1722, 4000]
      x-item-errors: [1701, 1703, 1737, 1751, 1752, 2003, 2005, 2007, 2009, 4000]
      x-calls:
        - function: wazuh.agent.assign_agents_to_group
          type: local_master
          arguments:
            agent_list: agents_list
            group_list: {from: group_id, wrapped: true}
            replace: force_single_group

  /agents/group/{group_id}/restart:
    put:
      operationId: restartGroupAgents
      tags: [Agents]
      parameters:
        - $ref: "#/components/parameters/group_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["agent:restart"]
      x-errors: [1010, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1710, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1012, 1014, 1701, 1703, 1707, 4000]
      x-calls:
        - function: wazuh.agent.get_agents_in_group
          type: local_master
          arguments:
            group_list: {from: group_id, wrapped: true}
            select: {value: [id]}
            limit: {value: null}
        - function: wazuh.agent.restart_agents_by_group
          type: distributed_master
          arguments:
            agent_list: {from-first-call: true}

  /groups:
    delete:
      operationId: deleteGroups
      tags: [Groups]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - name: groups_list
          in: query
          required: true
          explode: false
          schema: {type: array, items: {type: string, format: group_names_or_all, minLength: 1}}
        - $ref: "#/components/parameters/wait_for_sync"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["group:delete"]
      x-errors: [4000]
      x-item-errors: [1710, 1712, 4000]
      x-calls:
        - function: wazuh.agent.delete_groups
          type: local_master
          arguments:
            group_list: {from: groups_list, all-becomes: null}
    get:
      operationId: listGroups
      tags: [Groups]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/groups_list"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/hash"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["group:read"]
      x-errors: [1123, 1400, 1401, 1402, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1723, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1710, 4000]
      x-calls:
        - function: wazuh.agent.get_agent_groups
          type: local_master
          arguments:
            offset:
            limit:
            group_list: groups_list
            sort_by: {from: sort, form: sort.fields, default: [name]}
            sort_ascending: {from: sort, form: sort.ascending, default: true}
            search_text: {from: search, form: search.value}
            complementary_search: {from: search, form: search.negation}
            hash_algorithm: {from: hash, default: md5}
            q:
            select:
            distinct:
    post:
      operationId: createGroup
      tags: [Groups]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/wait_for_sync"
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/CreateGroupBody"}
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["group:create"]
      x-errors: [1005, 1018, 1711, 1713, 1722, 4000, 6002]
      x-calls:
        - function: wazuh.agent.create_group
          type: local_master
          arguments:
            group_id: {from-body: group_id}

  /groups/{group_id}/agents:
    get:
      operationId: listGroupAgents
      tags: [Groups]
      parameters:
        - $ref: "#/components/parameters/group_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/status2"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["agent:read", "group:read"]
      x-errors: [1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1710, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 4000]
      x-calls:
        - function: wazuh.agent.get_agents_in_group
          type: local_master
          arguments:
            group_list: {from: group_id, wrapped: true}
            offset:
            limit:
            sort: {from: sort, form: sort}
            search: {from: search, form: search}
            select:
            filters:
              members: {status}
            q:
            distinct:

  /groups/{group_id}/configuration:
    get:
      operationId: getGroupConfig
      tags: [Groups]
      parameters:
        - $ref: "#/components/parameters/group_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["group:read"]
      x-errors: [1006, 1101, 1400, 1401, 1405, 1406, 1710, 4000]
      x-calls:
        - function: wazuh.agent.get_agent_conf
          type: local_master
          arguments:
            group_list: {from: group_id, wrapped: true}
            offset:
            limit:
    put:
      operationId: putGroupConfig
      tags: [Groups]
      parameters:
        - $ref: "#/components/parameters/group_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/wait_for_sync"
      requestBody:
        required: true
        content:
          application/xml:
            schema: {type: string}
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["group:update_config"]
      x-errors: [1016, 1111, 1112, 1113, 1114, 1115, 1710, 1743, 2006, 2007, 4000, 6002]
      x-calls:
        - function: wazuh.agent.upload_group_file
          type: local_master
          arguments:
            group_list: {from: group_id, wrapped: true}
            file_data: {from-body: text}

  /groups/{group_id}/files:
    get:
      operationId: listGroupFiles
      tags: [Groups]
      parameters:
        - $ref: "#/components/parameters/group_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/hash"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["group:read"]
      x-errors: [1400, 1401, 1402, 1403, 1405, 1406, 1407, 1722, 1723, 1724, 1727, 4000]
      x-item-errors: [1006, 1400, 1401, 1402, 1403, 1405, 1406, 1407, 1710, 1723, 1724]
      x-calls:
        - function: wazuh.agent.get_group_files
          type: local_master
          arguments:
            group_list: {from: group_id, wrapped: true}
            offset:
            limit:
            sort_by: {from: sort, form: sort.fields, default: [filename]}
            sort_ascending: {from: sort, form: sort.ascending, default: true}
            search_text: {from: search, form: search.value}
            complementary_search: {from: search, form: search.negation}
            hash_algorithm: {from: hash, default: md5}
            q:
            select:
            distinct:

  /groups/{group_id}/files/{file_name}/json:
    get:
      operationId: getGroupFileJSON
      tags: [Groups]
      parameters:
        - $ref: "#/components/parameters/group_id"
        - $ref: "#/components/parameters/file_name"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/type2"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["group:read"]
      x-errors: [1006, 1101, 1104, 1400, 1401, 1405, 1406, 1710, 4000]
      x-calls:
        - function: wazuh.agent.get_file_conf
          type: local_master
          arguments:
            group_list: {from: group_id, wrapped: true}
            filename: file_name
            type_conf: type
            return_format: {value: json}

  /groups/{group_id}/files/{file_name}/xml:
    get:
      operationId: getGroupFileXML
      tags: [Groups]
      parameters:
        - $ref: "#/components/parameters/group_id"
        - $ref: "#/components/parameters/file_name"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/type2"
      responses:
        "200":
          description: OK
          content:
            application/xml: {}
      x-actions: ["group:read"]
      x-errors: [1006, 1101, 1104, 1400, 1401, 1405, 1406, 1710, 4000]
      x-calls:
        - function: wazuh.agent.get_file_conf
          type: local_master
          arguments:
            group_list: {from: group_id, wrapped: true}
            filename: file_name
            type_conf: type
            return_format: {value: xml}

  /agents/insert:
    post:
      operationId: insertAgent
      tags: [Agents]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/InsertAgentBody"}
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["agent:create"]
      x-errors: [1013, 1018, 1121, 1705, 1706, 1708, 1709, 1725, 1726, 1738, 4000, 6002]
      x-calls:
        - function: wazuh.agent.add_agent
          type: local_master
          arguments:
            id: {from-body: id}
            name: {from-body: name}
            ip: {from-body: ip}
            agent_id: {from-body: agent_id}
            key: {from-body: key}
            force: {from-body: force}

  /agents/insert/quick:
    post:
      operationId: quickAddAgent
      tags: [Agents]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - name: agent_name
          in: query
          required: true
          schema: {type: string, format: names, maxLength: 128}
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["agent:create"]
      x-errors: [1013, 1121, 1705, 1706, 1708, 1709, 1725, 1726, 1738, 4000]
      x-calls:
        - function: wazuh.agent.add_agent
          type: local_master
          arguments: {name: agent_name}

  /agents/no_group:
    get:
      operationId: listUngroupedAgents
      tags: [Agents]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/q"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["agent:read"]
      x-errors: [1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 4000]
      x-calls:
        - function: wazuh.agent.get_agents
          type: local_master
          arguments:
            offset:
            limit:
            select:
            sort: {from: sort, form: sort}
            search: {from: search, form: search}
            q: {from: q, prefix: id!=000;group=null}

  /agents/node/{node_id}/restart:
    put:
      operationId: restartNodeAgents
      tags: [Agents]
      parameters:
        - $ref: "#/components/parameters/node_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["cluster:read", "agent:restart"]
      x-errors: [1010, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 3013, 4000]
      x-item-errors: [1012, 1014, 1701, 1703, 1707, 1730, 4000]
      x-calls:
        - function: wazuh.agent.restart_agents_by_node
          type: distributed_master
          node-list: true
          arguments:
            node_id:
            agent_list: {value: "*"}

  /agents/outdated:
    get:
      operationId: listOutdatedAgents
      tags: [Agents]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/q"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["agent:read"]
      x-errors: [1013, 1121, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1701, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-calls:
        - function: wazuh.agent.get_outdated_agents
          type: local_master
          arguments:
            offset:
            limit:
            sort: {from: sort, form: sort}
            search: {from: search, form: search}
            q:

  /agents/reconnect:
    put:
      operationId: reconnectAgents
      tags: [Agents]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["agent:reconnect"]
      x-errors: [1010, 4000]
      x-item-errors: [1012, 1013, 1014, 1105, 1121, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1701, 1703, 1707, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-calls:
        - function: wazuh.agent.reconnect_agents
          type: distributed_master
          broadcast: all-agents
          arguments: {agent_list: agents_list}

  /agents/restart:
    put:
      operationId: restartAgents
      tags: [Agents]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["agent:restart"]
      x-errors: [1010, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1012, 1014, 1701, 1703, 1707, 4000]
      x-calls:
        - function: wazuh.agent.restart_agents
          type: distributed_master
          broadcast: all-agents
          arguments: {agent_list: agents_list}

  /agents/stats/distinct:
    get:
      operationId: listDistinctAgentFields
      tags: [Agents]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - name: fields
          in: query
          explode: false
          schema: {type: array, items: {type: string, format: names}}
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/q"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["agent:read"]
      x-errors: [1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-calls:
        - function: wazuh.agent.get_distinct_agents
          type: local_master
          arguments:
            offset:
            limit:
            sort: {from: sort, form: sort}
            search: {from: search, form: search}
            fields:
            q:

  /agents/summary/os:
    get:
      operationId: listAgentPlatforms
      tags: [Agents]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["agent:read"]
      x-errors: [1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-calls:
        - function: wazuh.agent.get_agents_summary_os
          type: local_master

  /agents/summary/status:
    get:
      operationId: getAgentSummary
      tags: [Agents]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["agent:read"]
      x-errors: [1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-calls:
        - function: wazuh.agent.get_agents_summary_status
          type: local_master

  /ciscat/{agent_id}/results:
    get:
      operationId: listCiscatResults
      tags: [Ciscat]
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/benchmark"
        - $ref: "#/components/parameters/profile"
        - $ref: "#/components/parameters/pass"
        - $ref: "#/components/parameters/fail"
        - $ref: "#/components/parameters/error"
        - $ref: "#/components/parameters/notchecked"
        - $ref: "#/components/parameters/unknown"
        - $ref: "#/components/parameters/score"
        - $ref: "#/components/parameters/q"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["ciscat:read"]
      x-errors: [1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 4000]
      x-calls:
        - function: wazuh.ciscat.get_ciscat_results
          type: distributed_master
          arguments:
            agent_list: {from: agent_id, wrapped: true}
            offset:
            limit:
            sort: {from: sort, form: sort}
            search: {from: search, form: search}
            select:
            filters:
              members: {benchmark, profile, pass, fail, error, notchecked, unknown, score}
            q:

  /cluster/local/info:
    get:
      operationId: getLocalNode
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["cluster:read"]
      x-errors: [3013, 4000]
      x-item-errors: [3004, 3006]
      x-calls:
        - function: wazuh.cluster.get_node_wrapper
          type: local_any
          node-list: true

  /cluster/nodes:
    get:
      operationId: listNodes
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - name: type
          in: query
          schema: {type: string, enum: [worker, master]}
        - $ref: "#/components/parameters/nodes_list"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["cluster:read"]
      x-errors: [1119, 1403, 1407, 1724, 3009, 3012, 3013, 3020, 4000]
      x-item-errors: [1730, 4000]
      x-calls:
        - function: wazuh.cluster.get_nodes_info
          type: local_master
          async: true
          node-list: true
          cluster-client: lc
          arguments:
            filter_node: nodes_list
            offset:
            limit:
            sort: {from: sort, form: sort}
            search: {from: search, form: search}
            select:
            filter_type: {from: type, default: all}
            q:
            distinct:

  /cluster/healthcheck:
    get:
      operationId: getClusterHealth
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/nodes_list"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["cluster:read"]
      x-errors: [1119, 3009, 3012, 3013, 3020, 4000]
      x-item-errors: [4000]
      x-calls:
        - function: wazuh.cluster.get_health_nodes
          type: local_master
          async: true
          node-list: true
          cluster-client: lc
          arguments: {filter_node: nodes_list}

  /cluster/ruleset/synchronization:
    get:
      operationId: getRulesetSync
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/nodes_list"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["cluster:read"]
      x-errors: [1119, 3009, 3012, 3013, 3020, 4000]
      x-item-errors: [1730, 3004, 3005, 3006, 4000]
      x-calls:
        - function: wazuh.core.cluster.control.get_node_ruleset_integrity
          type: local_master
          async: true
          cluster-client: lc
          permissions-sent: false
        - function: wazuh.cluster.get_ruleset_sync_status
          type: distributed_master
          async: true
          broadcast: all-nodes
          node-list: true
          arguments:
            node_list: nodes_list
            master_md5: {from-first-call: true}

  /cluster/status:
    get:
      operationId: getClusterStatus
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["cluster:status"]
      x-errors: [3004, 3006, 4000]
      x-calls:
        - function: wazuh.cluster.get_status_json
          type: local_master

  /cluster/local/config:
    get:
      operationId: getLocalClusterConfig
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["cluster:read"]
      x-errors: [3013, 4000]
      x-item-errors: [3004, 3006]
      x-calls:
        - function: wazuh.cluster.read_config_wrapper
          type: local_any
          node-list: true

  /cluster/api/config:
    get:
      operationId: listAPIConfigs
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/nodes_list"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["cluster:read_api_config"]
      x-errors: [3013, 4000]
      x-item-errors: [1730, 4000]
      x-calls:
        - function: wazuh.manager.get_api_config
          type: distributed_master
          broadcast: all-nodes
          node-list: true
          arguments: {node_list: nodes_list}

  /cluster/{node_id}/status:
    get:
      operationId: getNodeStatus
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/node_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["cluster:read"]
      x-errors: [1913, 3013, 4000]
      x-item-errors: [1730, 4000]
      x-calls:
        - function: wazuh.manager.get_status
          type: distributed_master
          node-list: true
          arguments: {node_id}

  /cluster/{node_id}/info:
    get:
      operationId: getNodeInfo
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/node_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["cluster:read"]
      x-errors: [3013, 4000]
      x-item-errors: [1730, 4000]
      x-calls:
        - function: wazuh.manager.get_basic_info
          type: distributed_master
          node-list: true
          arguments: {node_id}

  /cluster/{node_id}/configuration:
    get:
      operationId: getNodeConfig
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/node_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/raw"
        - $ref: "#/components/parameters/section"
        - $ref: "#/components/parameters/field"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
            application/xml: {}
      x-actions: ["cluster:read"]
      x-errors: [3013, 4000]
      x-item-errors: [1101, 1102, 1103, 1106, 1730, 4000]
      x-calls:
        - function: wazuh.manager.read_ossec_conf
          type: distributed_master
          node-list: true
          arguments: {node_id, section, field, raw}
    put:
      operationId: putNodeConfig
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/node_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        required: true
        content:
          application/octet-stream:
            schema: {type: string}
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["cluster:update_config"]
      x-errors: [1013, 1014, 1901, 1904, 1911, 1912, 3013, 4000, 6002]
      x-item-errors: [1019, 1113, 1124, 1125, 1126, 1127, 1129, 1730, 1908, 4000]
      x-calls:
        - function: wazuh.manager.update_ossec_conf
          type: distributed_master
          node-list: true
          arguments:
            node_id:
            new_conf: {from-body: text}

  /cluster/{node_id}/daemons/stats:
    get:
      operationId: getNodeDaemonStats
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/node_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/daemons_list"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["cluster:read"]
      x-errors: [3013, 4000]
      x-item-errors: [1014, 1105, 1121, 1730, 4000]
      x-calls:
        - function: wazuh.stats.get_daemons_stats
          type: distributed_master
          node-list: true
          arguments:
            node_id:
            daemons_list: {from: daemons_list, default: []}

  /cluster/{node_id}/stats:
    get:
      operationId: getNodeStats
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/node_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/date"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["cluster:read"]
      x-errors: [1308, 1309, 3013, 4000]
      x-item-errors: [1730, 4000]
      x-calls:
        - function: wazuh.stats.totals
          type: distributed_master
          node-list: true
          arguments:
            node_id:
            date: {from: date, form: date, default: today}

  /cluster/{node_id}/stats/hourly:
    get:
      operationId: getNodeHourlyStats
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/node_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["cluster:read"]
      x-errors: [3013, 4000]
      x-item-errors: [1730, 4000]
      x-calls:
        - function: wazuh.stats.hourly
          type: distributed_master
          node-list: true
          arguments: {node_id}

  /cluster/{node_id}/stats/weekly:
    get:
      operationId: getNodeWeeklyStats
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/node_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["cluster:read"]
      x-errors: [3013, 4000]
      x-item-errors: [1730, 4000]
      x-calls:
        - function: wazuh.stats.weekly
          type: distributed_master
          node-list: true
          arguments: {node_id}

  /cluster/{node_id}/stats/analysisd:
    get:
      operationId: getNodeAnalysisdStats
      tags: [Cluster]
      deprecated: true
      parameters:
        - $ref: "#/components/parameters/node_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["cluster:read"]
      x-errors: [1104, 1308, 3013, 4000]
      x-item-errors: [1730, 4000]
      x-calls:
        - function: wazuh.stats.deprecated_get_daemons_stats
          type: distributed_master
          node-list: true
          arguments:
            node_id:
            filename: {value: var/run/wazuh-analysisd.state}

  /cluster/{node_id}/stats/remoted:
    get:
      operationId: getNodeRemotedStats
      tags: [Cluster]
      deprecated: true
      parameters:
        - $ref: "#/components/parameters/node_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["cluster:read"]
      x-errors: [1104, 1308, 3013, 4000]
      x-item-errors: [1730, 4000]
      x-calls:
        - function: wazuh.stats.deprecated_get_daemons_stats
          type: distributed_master
          node-list: true
          arguments:
            node_id:
            filename: {value: var/run/wazuh-remoted.state}

  /cluster/{node_id}/logs:
    get:
      operationId: listNodeLogs
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/node_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit2"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/tag"
        - $ref: "#/components/parameters/level"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["cluster:read"]
      x-errors: [1013, 1020, 1101, 1116, 1117, 1118, 1121, 1307, 1400, 1401, 1402, 1403, 1405, 1406, 1407, 1724, 3013, 4000]
      x-item-errors: [1730, 4000]
      x-calls:
        - function: wazuh.manager.ossec_log
          type: distributed_master
          node-list: true
          arguments:
            node_id:
            offset:
            limit:
            sort_by: {from: sort, form: sort.fields, default: [timestamp]}
            sort_ascending: {from: sort, form: sort.ascending, default: false}
            search_text: {from: search, form: search.value}
            complementary_search: {from: search, form: search.negation}
            tag:
            level:
            q:
            select:
            distinct:

  /cluster/{node_id}/logs/summary:
    get:
      operationId: getNodeLogSummary
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/node_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["cluster:read"]
      x-errors: [1013, 1020, 1101, 1116, 1117, 1118, 1121, 1307, 3013, 4000]
      x-item-errors: [1730, 4000]
      x-calls:
        - function: wazuh.manager.ossec_log_summary
          type: distributed_master
          node-list: true
          arguments: {node_id}

  /cluster/restart:
    put:
      operationId: restartNodes
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/nodes_list"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["cluster:read", "cluster:restart"]
      x-errors: [1014, 1901, 1902, 3013, 4000]
      x-item-errors: [1730, 4000]
      x-calls:
        - function: wazuh.manager.restart
          type: distributed_master
          broadcast: all-nodes
          node-list: true
          arguments: {node_list: nodes_list}

  /cluster/configuration/validation:
    get:
      operationId: validateNodeConfigs
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/nodes_list"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["cluster:read"]
      x-errors: [1013, 1014, 1901, 1904, 3013, 4000]
      x-item-errors: [1730, 1908, 4000]
      x-calls:
        - function: wazuh.manager.validation
          type: distributed_master
          broadcast: all-nodes
          node-list: true
          arguments: {node_list: nodes_list}

  /cluster/{node_id}/configuration/{component}/{configuration}:
    get:
      operationId: getNodeActiveConfig
      tags: [Cluster]
      parameters:
        - $ref: "#/components/parameters/node_id"
        - $ref: "#/components/parameters/component"
        - $ref: "#/components/parameters/configuration"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["cluster:read"]
      x-errors: [1013, 1118, 1121, 1128, 3013, 4000]
      x-item-errors: [1101, 1116, 1117, 1121, 1307, 1730, 4000]
      x-calls:
        - function: wazuh.manager.get_config
          type: distributed_master
          node-list: true
          arguments: {node_id, component, config: configuration}

  /lists:
    get:
      operationId: listLists
      tags: [Lists]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/relative_dirname"
        - $ref: "#/components/parameters/filename2"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["lists:read"]
      x-errors: [1400, 1401, 1402, 1403, 1405, 1406, 1407, 1724, 1800, 1802, 1803, 1804, 4000]
      x-item-errors: [4000]
      x-calls:
        - function: wazuh.cdb_list.get_lists
          type: local_master
          arguments:
            offset:
            select:
            limit:
            sort_by: {from: sort, form: sort.fields, default: [relative_dirname, filename]}
            sort_ascending: {from: sort, form: sort.ascending, default: true}
            search_text: {from: search, form: search.value}
            complementary_search: {from: search, form: search.negation}
            filename:
            relative_dirname:
            q:
            distinct:

  /lists/files/{filename}:
    get:
      operationId: getListFile
      tags: [Lists]
      parameters:
        - $ref: "#/components/parameters/filename22"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/raw"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
            text/plain: {}
      x-actions: ["lists:read"]
      x-errors: [4000]
      x-item-errors: [1800, 1802, 1803, 1804, 4000]
      x-calls:
        - function: wazuh.cdb_list.get_list_file
          type: local_master
          arguments: {filename, raw}
    put:
      operationId: putListFile
      tags: [Lists]
      parameters:
        - $ref: "#/components/parameters/filename22"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/overwrite"
        - $ref: "#/components/parameters/wait_for_sync"
      requestBody:
        required: true
        content:
          application/octet-stream:
            schema: {type: string}
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["lists:update", "lists:delete"]
      x-errors: [1005, 1016, 1911, 1912, 4000, 6002]
      x-item-errors: [1006, 1019, 1112, 1800, 1805, 1905, 4000]
      x-calls:
        - function: wazuh.cdb_list.upload_list_file
          type: local_master
          arguments:
            filename:
            overwrite:
            content: {from-body: text}
    delete:
      operationId: deleteListFile
      tags: [Lists]
      parameters:
        - $ref: "#/components/parameters/filename22"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/wait_for_sync"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["lists:delete"]
      x-errors: [4000]
      x-item-errors: [1906, 1907, 4000]
      x-calls:
        - function: wazuh.cdb_list.delete_list_file
          type: local_master
          arguments: {filename}

  /lists/files:
    get:
      operationId: listListFiles
      tags: [Lists]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/relative_dirname"
        - $ref: "#/components/parameters/filename2"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["lists:read"]
      x-errors: [1400, 1401, 1402, 1403, 1405, 1406, 1407, 1724, 1800, 1802, 1803, 1804, 4000]
      x-item-errors: [4000]
      x-calls:
        - function: wazuh.cdb_list.get_path_lists
          type: local_master
          arguments:
            offset:
            limit:
            sort_by: {from: sort, form: sort.fields, default: [relative_dirname, filename]}
            sort_ascending: {from: sort, form: sort.ascending, default: true}
            search_text: {from: search, form: search.value}
            complementary_search: {from: search, form: search.negation}
            search_in_fields: {value: [filename, relative_dirname]}
            filename:
            relative_dirname:

  /logtest:
    put:
      operationId: runLogtest
      tags: [Logtest]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/RunLogtestBody"}
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["logtest:run"]
      x-errors: [1013, 1018, 1121, 4000, 6002, 7000]
      x-calls:
        - function: wazuh.logtest.run_logtest
          type: local_master
          arguments:
            token: {from-body: token}
            log_format: {from-body: log_format}
            location: {from-body: location}
            event: {from-body: event}

  /logtest/sessions/{token}:
    delete:
      operationId: endLogtestSession
      tags: [Logtest]
      parameters:
        - name: token
          in: path
          required: true
          schema: {type: string, format: alphanumeric}
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["logtest:run"]
      x-errors: [1013, 1121, 4000, 7000, 7001]
      x-calls:
        - function: wazuh.logtest.end_logtest_session
          type: local_master
          arguments: {token}

  /manager/status:
    get:
      operationId: getManagerStatus
      tags: [Manager]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["manager:read"]
      x-errors: [1913, 4000]
      x-calls:
        - function: wazuh.manager.get_status
          type: local_any

  /manager/info:
    get:
      operationId: getManagerInfo
      tags: [Manager]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["manager:read"]
      x-errors: [4000]
      x-calls:
        - function: wazuh.manager.get_basic_info
          type: local_any

  /manager/configuration:
    get:
      operationId: getManagerConfig
      tags: [Manager]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/raw"
        - $ref: "#/components/parameters/section"
        - $ref: "#/components/parameters/field"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
            application/xml: {}
      x-actions: ["manager:read"]
      x-errors: [4000]
      x-item-errors: [1101, 1102, 1103, 1106]
      x-calls:
        - function: wazuh.manager.read_ossec_conf
          type: local_any
          arguments: {section, field, raw, distinct}
    put:
      operationId: putManagerConfig
      tags: [Manager]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        required: true
        content:
          application/octet-stream:
            schema: {type: string}
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["manager:update_config"]
      x-errors: [1013, 1014, 1901, 1904, 1911, 1912, 4000, 6002]
      x-item-errors: [1019, 1113, 1124, 1125, 1126, 1127, 1129, 1908]
      x-calls:
        - function: wazuh.manager.update_ossec_conf
          type: local_any
          arguments:
            new_conf: {from-body: text}

  /manager/daemons/stats:
    get:
      operationId: getManagerDaemonStats
      tags: [Manager]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/daemons_list"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["manager:read"]
      x-errors: [4000]
      x-item-errors: [1014, 1105, 1121]
      x-calls:
        - function: wazuh.stats.get_daemons_stats
          type: local_any
          arguments:
            daemons_list: {from: daemons_list, default: []}

  /manager/stats:
    get:
      operationId: getManagerStats
      tags: [Manager]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/date"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["manager:read"]
      x-errors: [1308, 1309, 4000]
      x-calls:
        - function: wazuh.stats.totals
          type: local_any
          arguments:
            date: {from: date, form: date, default: today}

  /manager/stats/hourly:
    get:
      operationId: getManagerHourlyStats
      tags: [Manager]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["manager:read"]
      x-errors: [4000]
      x-calls:
        - function: wazuh.stats.hourly
          type: local_any

  /manager/stats/weekly:
    get:
      operationId: getManagerWeeklyStats
      tags: [Manager]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["manager:read"]
      x-errors: [4000]
      x-calls:
        - function: wazuh.stats.weekly
          type: local_any

  /manager/stats/analysisd:
    get:
      operationId: getManagerAnalysisdStats
      tags: [Manager]
      deprecated: true
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["manager:read"]
      x-errors: [1104, 1308, 4000]
      x-calls:
        - function: wazuh.stats.deprecated_get_daemons_stats
          type: local_any
          arguments:
            filename: {value: var/run/wazuh-analysisd.state}

  /manager/stats/remoted:
    get:
      operationId: getManagerRemotedStats
      tags: [Manager]
      deprecated: true
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["manager:read"]
      x-errors: [1104, 1308, 4000]
      x-calls:
        - function: wazuh.stats.deprecated_get_daemons_stats
          type: local_any
          arguments:
            filename: {value: var/run/wazuh-remoted.state}

  /manager/logs:
    get:
      operationId: listManagerLogs
      tags: [Manager]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit2"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/tag"
        - $ref: "#/components/parameters/level"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["manager:read"]
      x-errors: [1013, 1020, 1101, 1116, 1117, 1118, 1121, 1307, 1400, 1401, 1402, 1403, 1405, 1406, 1407, 1724, 4000]
      x-calls:
        - function: wazuh.manager.ossec_log
          type: local_any
          arguments:
            offset:
            limit:
            sort_by: {from: sort, form: sort.fields, default: [timestamp]}
            sort_ascending: {from: sort, form: sort.ascending, default: false}
            search_text: {from: search, form: search.value}
            complementary_search: {from: search, form: search.negation}
            tag:
            level:
            q:
            select:
            distinct:

  /manager/logs/summary:
    get:
      operationId: getManagerLogSummary
      tags: [Manager]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["manager:read"]
      x-errors: [1013, 1020, 1101, 1116, 1117, 1118, 1121, 1307, 4000]
      x-calls:
        - function: wazuh.manager.ossec_log_summary
          type: local_any

  /manager/api/config:
    get:
      operationId: getAPIConfig
      tags: [Manager]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["manager:read_api_config"]
      x-errors: [4000]
      x-calls:
        - function: wazuh.manager.get_api_config
          type: local_any

  /manager/restart:
    put:
      operationId: restartManager
      tags: [Manager]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["manager:read", "manager:restart"]
      x-errors: [1014, 1901, 1902, 4000]
      x-calls:
        - function: wazuh.manager.restart
          type: local_any

  /manager/configuration/validation:
    get:
      operationId: validateManagerConfig
      tags: [Manager]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["manager:read"]
      x-errors: [1013, 1014, 1901, 1904, 4000]
      x-item-errors: [1908]
      x-calls:
        - function: wazuh.manager.validation
          type: local_any

  /manager/configuration/{component}/{configuration}:
    get:
      operationId: getManagerActiveConfig
      tags: [Manager]
      parameters:
        - $ref: "#/components/parameters/component"
        - $ref: "#/components/parameters/configuration"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["manager:read"]
      x-errors: [1013, 1118, 1121, 1128, 4000]
      x-item-errors: [1101, 1116, 1117, 1121, 1307]
      x-calls:
        - function: wazuh.manager.get_config
          type: local_any
          arguments: {component, config: configuration}

  /mitre/groups:
    get:
      operationId: listMitreGroups
      tags: [MITRE]
      parameters:
        - name: group_ids
          in: query
          explode: false
          schema: {type: array, items: {type: string}}
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["mitre:read"]
      x-errors: [1400, 1401, 1402, 1403, 1405, 1406, 1407, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-calls:
        - function: wazuh.mitre.mitre_groups
          type: local_any
          arguments:
            filters:
              members: {id: group_ids}
            offset:
            limit:
            sort_by: {from: sort, form: sort.fields}
            sort_ascending: {from: sort, form: sort.ascending, default: false}
            search_text: {from: search, form: search.value}
            complementary_search: {from: search, form: search.negation}
            select:
            q:
            distinct:

  /mitre/metadata:
    get:
      operationId: getMitreMetadata
      tags: [MITRE]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["mitre:read"]
      x-errors: [1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-calls:
        - function: wazuh.mitre.mitre_metadata
          type: local_any

  /mitre/mitigations:
    get:
      operationId: listMitreMitigations
      tags: [MITRE]
      parameters:
        - name: mitigation_ids
          in: query
          explode: false
          schema: {type: array, items: {type: string}}
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["mitre:read"]
      x-errors: [1400, 1401, 1402, 1403, 1405, 1406, 1407, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-calls:
        - function: wazuh.mitre.mitre_mitigations
          type: local_any
          arguments:
            filters:
              members: {id: mitigation_ids}
            offset:
            limit:
            sort_by: {from: sort, form: sort.fields}
            sort_ascending: {from: sort, form: sort.ascending, default: false}
            search_text: {from: search, form: search.value}
            complementary_search: {from: search, form: search.negation}
            select:
            q:
            distinct:

  /mitre/references:
    get:
      operationId: listMitreReferences
      tags: [MITRE]
      parameters:
        - name: reference_ids
          in: query
          explode: false
          schema: {type: array, items: {type: string}}
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/q"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["mitre:read"]
      x-errors: [1400, 1401, 1402, 1403, 1405, 1406, 1407, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-calls:
        - function: wazuh.mitre.mitre_references
          type: local_any
          arguments:
            filters:
              members: {id: reference_ids}
            offset:
            limit:
            sort_by: {from: sort, form: sort.fields}
            sort_ascending: {from: sort, form: sort.ascending}
            search_text: {from: search, form: search.value}
            complementary_search: {from: search, form: search.negation}
            select:
            q:

  /mitre/software:
    get:
      operationId: listMitreSoftware
      tags: [MITRE]
      parameters:
        - name: software_ids
          in: query
          explode: false
          schema: {type: array, items: {type: string}}
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["mitre:read"]
      x-errors: [1400, 1401, 1402, 1403, 1405, 1406, 1407, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-calls:
        - function: wazuh.mitre.mitre_software
          type: local_any
          arguments:
            filters:
              members: {id: software_ids}
            offset:
            limit:
            sort_by: {from: sort, form: sort.fields}
            sort_ascending: {from: sort, form: sort.ascending, default: false}
            search_text: {from: search, form: search.value}
            complementary_search: {from: search, form: search.negation}
            select:
            q:
            distinct:

  /mitre/tactics:
    get:
      operationId: listMitreTactics
      tags: [MITRE]
      parameters:
        - name: tactic_ids
          in: query
          explode: false
          schema: {type: array, items: {type: string}}
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["mitre:read"]
      x-errors: [1400, 1401, 1402, 1403, 1405, 1406, 1407, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-calls:
        - function: wazuh.mitre.mitre_tactics
          type: local_any
          arguments:
            filters:
              members: {id: tactic_ids}
            offset:
            limit:
            sort_by: {from: sort, form: sort.fields}
            sort_ascending: {from: sort, form: sort.ascending}
            search_text: {from: search, form: search.value}
            complementary_search: {from: search, form: search.negation}
            select:
            q:
            distinct:

  /mitre/techniques:
    get:
      operationId: listMitreTechniques
      tags: [MITRE]
      parameters:
        - name: technique_ids
          in: query
          explode: false
          schema: {type: array, items: {type: string}}
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["mitre:read"]
      x-errors: [1400, 1401, 1402, 1403, 1405, 1406, 1407, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-calls:
        - function: wazuh.mitre.mitre_techniques
          type: local_any
          arguments:
            filters:
              members: {id: technique_ids}
            offset:
            limit:
            sort_by: {from: sort, form: sort.fields}
            sort_ascending: {from: sort, form: sort.ascending, default: false}
            search_text: {from: search, form: search.value}
            complementary_search: {from: search, form: search.negation}
            select:
            q:
            distinct:

  /rootcheck:
    put:
      operationId: runRootcheck
      tags: [Rootcheck]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["rootcheck:run"]
      x-errors: [1010, 1012, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1014, 1701, 1707, 4000]
      x-calls:
        - function: wazuh.rootcheck.run
          type: distributed_master
          broadcast: all-agents
          arguments: {agent_list: agents_list}

  /rootcheck/{agent_id}:
    get:
      operationId: listRootcheckFindings
      tags: [Rootcheck]
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/distinct"
        - $ref: "#/components/parameters/status22"
        - $ref: "#/components/parameters/pci_dss"
        - name: cis
          in: query
          schema: {type: string, format: alphanumeric}
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["rootcheck:read"]
      x-errors: [1013, 1121, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1701, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [4000]
      x-calls:
        - function: wazuh.rootcheck.get_rootcheck_agent
          type: distributed_master
          arguments:
            agent_list: {from: agent_id, wrapped: true}
            offset:
            limit:
            sort: {from: sort, form: sort}
            search: {from: search, form: search}
            select:
            q:
            distinct:
            filters:
              members: {status, pci_dss, cis}
    delete:
      operationId: clearRootcheck
      tags: [Rootcheck]
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["rootcheck:clear"]
      x-errors: [2005, 2007, 2009, 4000]
      x-item-errors: [1701, 2003, 2004, 2006, 4000]
      x-calls:
        - function: wazuh.rootcheck.clear
          type: distributed_master
          arguments:
            agent_list: {from: agent_id, wrapped: true}

  /rootcheck/{agent_id}/last_scan:
    get:
      operationId: getRootcheckLastScan
      tags: [Rootcheck]
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["rootcheck:read"]
      x-errors: [1013, 1121, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1701, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [4000]
      x-calls:
        - function: wazuh.rootcheck.get_last_scan
          type: distributed_master
          arguments:
            agent_list: {from: agent_id, wrapped: true}

  /rules:
    get:
      operationId: listRules
      tags: [Rules]
      parameters:
        - name: rule_ids
          in: query
          explode: false
          schema: {type: array, items: {type: integer, minimum: 1}}
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/status"
        - name: group
          in: query
          schema: {type: string, format: alphanumeric}
        - name: level
          in: query
          schema: {type: string, format: range}
        - $ref: "#/components/parameters/filename2"
        - $ref: "#/components/parameters/relative_dirname"
        - $ref: "#/components/parameters/pci_dss"
        - name: gdpr
          in: query
          schema: {type: string, format: alphanumeric}
        - name: gpg13
          in: query
          schema: {type: string, format: alphanumeric}
        - name: hipaa
          in: query
          schema: {type: string, format: alphanumeric}
        - name: nist-800-53
          in: query
          schema: {type: string, format: alphanumeric}
        - name: tsc
          in: query
          schema: {type: string, format: alphanumeric}
        - name: mitre
          in: query
          schema: {type: string, format: alphanumeric}
        - $ref: "#/components/parameters/distinct"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["rules:read"]
      x-errors: [1101, 1102, 1103, 1106, 1113, 1200, 1201, 1202, 1203, 1207, 1400, 1401, 1402, 1403, 1405, 1406, 1407, 1724, 4000]
      x-item-errors: [1208, 4000]
      x-calls:
        - function: wazuh.rule.get_rules
          type: local_any
          arguments:
            rule_ids:
            offset:
            limit:
            select:
            sort_by: {from: sort, form: sort.fields, default: [id]}
            sort_ascending: {from: sort, form: sort.ascending, default: true}
            search_text: {from: search, form: search.value}
            complementary_search: {from: search, form: search.negation}
            q:
            status:
            group:
            level:
            filename:
            relative_dirname:
            pci_dss:
            gdpr:
            gpg13:
            hipaa:
            nist_800_53: nist-800-53
            tsc:
            mitre:
            distinct:

  /rules/groups:
    get:
      operationId: listRuleGroups
      tags: [Rules]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["rules:read"]
      x-errors: [1101, 1102, 1103, 1106, 1113, 1200, 1201, 1202, 1203, 1207, 1400, 1401, 1402, 1403, 1405, 1406, 1407, 1724, 4000]
      x-item-errors: [1208, 4000]
      x-calls:
        - function: wazuh.rule.get_groups
          type: local_any
          arguments:
            offset:
            limit:
            sort_by: {from: sort, form: sort.fields, default: [""]}
            sort_ascending: {from: sort, form: sort.ascending, default: true}
            search_text: {from: search, form: search.value}
            complementary_search: {from: search, form: search.negation}

  /rules/requirement/{requirement}:
    get:
      operationId: listRuleRequirements
      tags: [Rules]
      parameters:
        - name: requirement
          in: path
          required: true
          schema: {type: string, enum: [pci_dss, gdpr, hipaa, nist-800-53, gpg13, tsc, mitre]}
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["rules:read"]
      x-errors: [1101, 1102, 1103, 1106, 1113, 1200, 1201, 1202, 1203, 1207, 1400, 1401, 1402, 1403, 1405, 1406, 1407, 1724, 4000]
      x-item-errors: [1205, 1208, 4000]
      x-calls:
        - function: wazuh.rule.get_requirement
          type: local_any
          arguments:
            requirement: {from: requirement, replaced: ["-", _]}
            offset:
            limit:
            sort_by: {from: sort, form: sort.fields, default: [""]}
            sort_ascending: {from: sort, form: sort.ascending, default: true}
            search_text: {from: search, form: search.value}
            complementary_search: {from: search, form: search.negation}

  /rules/files:
    get:
      operationId: listRuleFiles
      tags: [Rules]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/relative_dirname"
        - $ref: "#/components/parameters/filename222"
        - $ref: "#/components/parameters/status"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["rules:read"]
      x-errors: [1101, 1102, 1103, 1106, 1200, 1202, 1400, 1401, 1402, 1403, 1405, 1406, 1407, 1724, 4000]
      x-item-errors: [4000]
      x-calls:
        - function: wazuh.rule.get_rules_files
          type: local_any
          arguments:
            offset:
            limit:
            sort_by: {from: sort, form: sort.fields, default: [filename]}
            sort_ascending: {from: sort, form: sort.ascending, default: true}
            search_text: {from: search, form: search.value}
            complementary_search: {from: search, form: search.negation}
            status:
            filename:
            relative_dirname:
            q:
            select:
            distinct:

  /rules/files/{filename}:
    get:
      operationId: getRuleFile
      tags: [Rules]
      parameters:
        - $ref: "#/components/parameters/filename"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/raw"
        - $ref: "#/components/parameters/relative_dirname"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
            application/xml: {}
      x-actions: ["rules:read"]
      x-errors: [1101, 1102, 1103, 1106, 1200, 1202, 1400, 1401, 1402, 1403, 1405, 1406, 1407, 1724, 4000]
      x-item-errors: [1413, 1414, 1415, 4000]
      x-calls:
        - function: wazuh.rule.get_rule_file
          type: local_master
          arguments: {filename, raw, relative_dirname}
    put:
      operationId: putRuleFile
      tags: [Rules]
      parameters:
        - $ref: "#/components/parameters/filename"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/overwrite"
        - $ref: "#/components/parameters/relative_dirname"
        - $ref: "#/components/parameters/wait_for_sync"
      requestBody:
        required: true
        content:
          application/octet-stream:
            schema: {type: string}
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["rules:update", "rules:delete"]
      x-errors: [1005, 1016, 1911, 1912, 4000, 6002]
      x-item-errors: [1006, 1019, 1101, 1102, 1103, 1106, 1112, 1113, 1124, 1127, 1129, 1905, 1906, 1907, 4000]
      x-calls:
        - function: wazuh.rule.upload_rule_file
          type: local_master
          arguments:
            filename:
            overwrite:
            relative_dirname:
            content: {from-body: text}
    delete:
      operationId: deleteRuleFile
      tags: [Rules]
      parameters:
        - $ref: "#/components/parameters/filename"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/relative_dirname"
        - $ref: "#/components/parameters/wait_for_sync"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["rules:delete"]
      x-errors: [4000]
      x-item-errors: [1101, 1102, 1103, 1106, 1906, 1907, 4000]
      x-calls:
        - function: wazuh.rule.delete_rule_file
          type: local_master
          arguments: {filename, relative_dirname}

  /sca/{agent_id}:
    get:
      operationId: listSCAPolicies
      tags: [SCA]
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - name: name
          in: query
          schema: {type: string}
        - $ref: "#/components/parameters/description"
        - $ref: "#/components/parameters/references"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["sca:read"]
      x-errors: [1013, 1121, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1701, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 4000]
      x-calls:
        - function: wazuh.sca.get_sca_list
          type: distributed_master
          arguments:
            agent_list: {from: agent_id, wrapped: true}
            offset:
            limit:
            sort: {from: sort, form: sort}
            search: {from: search, form: search}
            select:
            q:
            distinct:
            filters:
              members: {name, description, references}

  /sca/{agent_id}/checks/{policy_id}:
    get:
      operationId: listSCAChecks
      tags: [SCA]
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - name: policy_id
          in: path
          required: true
          schema: {type: string, format: alphanumeric}
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - name: title
          in: query
          schema: {type: string, format: alphanumeric_symbols}
        - $ref: "#/components/parameters/description"
        - name: rationale
          in: query
          schema: {type: string, format: alphanumeric_symbols}
        - name: remediation
          in: query
          schema: {type: string, format: alphanumeric_symbols}
        - $ref: "#/components/parameters/command"
        - name: reason
          in: query
          schema: {type: string, format: alphanumeric_symbols}
        - $ref: "#/components/parameters/file"
        - $ref: "#/components/parameters/process"
        - name: directory
          in: query
          schema: {type: string}
        - name: registry
          in: query
          schema: {type: string, format: alphanumeric}
        - $ref: "#/components/parameters/references"
        - name: result
          in: query
          schema: {type: string, format: alphanumeric}
        - name: condition
          in: query
          schema: {type: string}
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["sca:read"]
      x-errors: [1013, 1121, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1701, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 4000]
      x-calls:
        - function: wazuh.sca.get_sca_checks
          type: distributed_master
          arguments:
            policy_id:
            agent_list: {from: agent_id, wrapped: true}
            offset:
            limit:
            sort: {from: sort, form: sort}
            search: {from: search, form: search}
            select:
            q:
            distinct:
            filters:
              members: {title, description, rationale, remediation, command, reason, file, process, directory, registry, references, result, condition}

  /syscheck:
    put:
      operationId: runSyscheck
      tags: [Syscheck]
      parameters:
        - $ref: "#/components/parameters/agents_list"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["syscheck:run"]
      x-errors: [1010, 1012, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1014, 1701, 1707, 4000]
      x-calls:
        - function: wazuh.syscheck.run
          type: distributed_master
          broadcast: all-agents
          arguments: {agent_list: agents_list}

  /syscheck/{agent_id}:
    get:
      operationId: listSyscheckFiles
      tags: [Syscheck]
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/file"
        - name: arch
          in: query
          schema: {type: string, enum: ["[x32]", "[x64]"]}
        - name: value.name
          in: query
          schema: {type: string, format: alphanumeric}
        - name: value.type
          in: query
          schema: {type: string, format: alphanumeric}
        - name: type
          in: query
          schema: {type: string, enum: [file, registry_key, registry_value]}
        - name: summary
          in: query
          schema: {type: boolean, default: false}
        - name: md5
          in: query
          schema: {type: string, format: hash}
        - name: sha1
          in: query
          schema: {type: string, format: hash}
        - name: sha256
          in: query
          schema: {type: string, format: hash}
        - name: hash
          in: query
          schema: {type: string, format: hash}
        - $ref: "#/components/parameters/distinct"
        - $ref: "#/components/parameters/q"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["syscheck:read"]
      x-errors: [1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [4000]
      x-calls:
        - function: wazuh.syscheck.files
          type: distributed_master
          arguments:
            agent_list: {from: agent_id, wrapped: true}
            offset:
            limit:
            select:
            sort: {from: sort, form: sort}
            search: {from: search, form: search}
            summary:
            filters:
              members: {type, md5, sha1, sha256, hash, file, arch, value.name, value.type}
            distinct:
            q:
    delete:
      operationId: clearSyscheck
      tags: [Syscheck]
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["syscheck:clear"]
      x-errors: [1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1015, 1701, 1760, 2003, 2004, 2006, 4000]
      x-calls:
        - function: wazuh.syscheck.clear
          type: distributed_master
          arguments:
            agent_list: {from: agent_id, wrapped: true}

  /syscheck/{agent_id}/last_scan:
    get:
      operationId: getSyscheckLastScan
      tags: [Syscheck]
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["syscheck:read"]
      x-errors: [1013, 1121, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1701, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [4000]
      x-calls:
        - function: wazuh.syscheck.last_scan
          type: distributed_master
          arguments:
            agent_list: {from: agent_id, wrapped: true}

  /decoders:
    get:
      operationId: listDecoders
      tags: [Decoders]
      parameters:
        - name: decoder_names
          in: query
          explode: false
          schema: {type: array, items: {type: string, format: names}}
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/filename2"
        - $ref: "#/components/parameters/relative_dirname"
        - $ref: "#/components/parameters/status"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["decoders:read"]
      x-errors: [1101, 1102, 1103, 1106, 1202, 1400, 1401, 1402, 1403, 1405, 1406, 1407, 1500, 1501, 1502, 1724, 4000]
      x-item-errors: [1504, 4000]
      x-calls:
        - function: wazuh.decoder.get_decoders
          type: local_any
          arguments:
            names: decoder_names
            offset:
            limit:
            select:
            sort_by: {from: sort, form: sort.fields, default: [filename, position]}
            sort_ascending: {from: sort, form: sort.ascending, default: true}
            search_text: {from: search, form: search.value}
            complementary_search: {from: search, form: search.negation}
            q:
            filename:
            status:
            relative_dirname:
            distinct:

  /decoders/files:
    get:
      operationId: listDecoderFiles
      tags: [Decoders]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/filename222"
        - $ref: "#/components/parameters/relative_dirname"
        - $ref: "#/components/parameters/status"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["decoders:read"]
      x-errors: [1101, 1102, 1103, 1106, 1202, 1400, 1401, 1402, 1403, 1405, 1406, 1407, 1500, 1724, 4000]
      x-item-errors: [4000]
      x-calls:
        - function: wazuh.decoder.get_decoders_files
          type: local_any
          arguments:
            offset:
            limit:
            sort_by: {from: sort, form: sort.fields, default: [filename]}
            sort_ascending: {from: sort, form: sort.ascending, default: true}
            search_text: {from: search, form: search.value}
            complementary_search: {from: search, form: search.negation}
            filename:
            relative_dirname:
            status:
            q:
            select:
            distinct:

  /decoders/files/{filename}:
    get:
      operationId: getDecoderFile
      tags: [Decoders]
      parameters:
        - $ref: "#/components/parameters/filename"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/raw"
        - $ref: "#/components/parameters/relative_dirname"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
            application/xml: {}
      x-actions: ["decoders:read"]
      x-errors: [1101, 1102, 1103, 1106, 1202, 1400, 1401, 1402, 1403, 1405, 1406, 1407, 1500, 1724, 4000]
      x-item-errors: [1501, 1502, 1503, 4000]
      x-calls:
        - function: wazuh.decoder.get_decoder_file
          type: local_master
          arguments: {filename, raw, relative_dirname}
    put:
      operationId: putDecoderFile
      tags: [Decoders]
      parameters:
        - $ref: "#/components/parameters/filename"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/overwrite"
        - $ref: "#/components/parameters/relative_dirname"
        - $ref: "#/components/parameters/wait_for_sync"
      requestBody:
        required: true
        content:
          application/octet-stream:
            schema: {type: string}
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["decoders:update", "decoders:delete"]
      x-errors: [1005, 1016, 1911, 1912, 4000, 6002]
      x-item-errors: [1006, 1019, 1101, 1102, 1103, 1106, 1112, 1113, 1124, 1127, 1129, 1905, 1906, 1907, 4000]
      x-calls:
        - function: wazuh.decoder.upload_decoder_file
          type: local_master
          arguments:
            filename:
            overwrite:
            content: {from-body: text}
            relative_dirname:
    delete:
      operationId: deleteDecoderFile
      tags: [Decoders]
      parameters:
        - $ref: "#/components/parameters/filename"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/relative_dirname"
        - $ref: "#/components/parameters/wait_for_sync"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["decoders:delete"]
      x-errors: [4000]
      x-item-errors: [1101, 1102, 1103, 1106, 1906, 1907, 4000]
      x-calls:
        - function: wazuh.decoder.delete_decoder_file
          type: local_master
          arguments: {filename, relative_dirname}

  /decoders/parents:
    get:
      operationId: listParentDecoders
      tags: [Decoders]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["decoders:read"]
      x-errors: [1101, 1102, 1103, 1106, 1202, 1400, 1401, 1402, 1403, 1405, 1406, 1407, 1500, 1501, 1502, 1724, 4000]
      x-item-errors: [1504, 4000]
      x-calls:
        - function: wazuh.decoder.get_decoders
          type: local_any
          arguments:
            offset:
            limit:
            select:
            sort_by: {from: sort, form: sort.fields, default: [filename, position]}
            sort_ascending: {from: sort, form: sort.ascending, default: true}
            search_text: {from: search, form: search.value}
            complementary_search: {from: search, form: search.negation}
            parents: {value: true}

  /experimental/rootcheck:
    delete:
      operationId: clearAllRootcheck
      tags: [Experimental]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list2"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-experimental: true
      x-actions: ["rootcheck:clear"]
      x-errors: [1122, 2005, 2007, 2009, 4000]
      x-item-errors: [1701, 2003, 2004, 2006, 4000]
      x-calls:
        - function: wazuh.rootcheck.clear
          type: distributed_master
          broadcast: all-agents
          arguments:
            agent_list: {from: agents_list, all-becomes: "*"}

  /experimental/syscheck:
    delete:
      operationId: clearAllSyscheck
      tags: [Experimental]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list2"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-experimental: true
      x-actions: ["syscheck:clear"]
      x-errors: [1122, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1015, 1701, 1760, 2003, 2004, 2006, 4000]
      x-calls:
        - function: wazuh.syscheck.clear
          type: distributed_master
          broadcast: all-agents
          arguments:
            agent_list: {from: agents_list, all-becomes: "*"}

  /experimental/ciscat/results:
    get:
      operationId: listAllCiscatResults
      tags: [Experimental]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/benchmark"
        - $ref: "#/components/parameters/profile"
        - $ref: "#/components/parameters/pass"
        - $ref: "#/components/parameters/fail"
        - $ref: "#/components/parameters/error"
        - $ref: "#/components/parameters/notchecked"
        - $ref: "#/components/parameters/unknown"
        - $ref: "#/components/parameters/score"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-experimental: true
      x-actions: ["ciscat:read"]
      x-errors: [1122, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 4000]
      x-calls:
        - function: wazuh.ciscat.get_ciscat_results
          type: distributed_master
          broadcast: all-agents
          arguments:
            agent_list: agents_list
            offset:
            limit:
            select:
            sort: {from: sort, form: sort}
            search: {from: search, form: search}
            filters:
              members: {benchmark, profile, fail, error, notchecked, unknown, score, pass}

  /experimental/syscollector/hardware:
    get:
      operationId: listAllHardware
      tags: [Experimental]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - name: ram.free
          in: query
          schema: {type: integer, minimum: 0}
        - name: ram.total
          in: query
          schema: {type: integer, minimum: 0}
        - name: cpu.cores
          in: query
          schema: {type: integer, minimum: 1}
        - name: cpu.mhz
          in: query
          schema: {type: number, minimum: 1}
        - name: cpu.name
          in: query
          schema: {type: string}
        - name: board_serial
          in: query
          schema: {type: string, format: alphanumeric}
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-experimental: true
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1122, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 4000]
      x-calls:
        - function: wazuh.syscollector.get_item_agent
          type: distributed_master
          broadcast: all-agents
          arguments:
            agent_list: agents_list
            offset:
            limit:
            select:
            sort: {from: sort, form: sort}
            search: {from: search, form: search}
            filters:
              members: {board_serial}
            element_type: {value: hardware}

  /experimental/syscollector/netaddr:
    get:
      operationId: listAllAddresses
      tags: [Experimental]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/proto"
        - $ref: "#/components/parameters/address"
        - $ref: "#/components/parameters/broadcast"
        - $ref: "#/components/parameters/netmask"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-experimental: true
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1122, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 4000]
      x-calls:
        - function: wazuh.syscollector.get_item_agent
          type: distributed_master
          broadcast: all-agents
          arguments:
            agent_list: agents_list
            offset:
            limit:
            select:
            sort: {from: sort, form: sort}
            search: {from: search, form: search}
            filters:
              members: {iface_name, proto, address, broadcast, netmask}
            element_type: {value: netaddr}

  /experimental/syscollector/netiface:
    get:
      operationId: listAllInterfaces
      tags: [Experimental]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/name"
        - $ref: "#/components/parameters/adapter"
        - $ref: "#/components/parameters/type"
        - $ref: "#/components/parameters/state"
        - $ref: "#/components/parameters/mtu"
        - $ref: "#/components/parameters/tx_packets"
        - $ref: "#/components/parameters/rx_packets"
        - $ref: "#/components/parameters/tx_bytes"
        - $ref: "#/components/parameters/rx_bytes"
        - $ref: "#/components/parameters/tx_errors"
        - $ref: "#/components/parameters/rx_errors"
        - $ref: "#/components/parameters/tx_dropped"
        - $ref: "#/components/parameters/rx_dropped"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-experimental: true
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1122, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 4000]
      x-calls:
        - function: wazuh.syscollector.get_item_agent
          type: distributed_master
          broadcast: all-agents
          arguments:
            agent_list: agents_list
            offset:
            limit:
            select:
            sort: {from: sort, form: sort}
            search: {from: search, form: search}
            filters:
              members: {adapter, type, state, mtu}
            element_type: {value: netiface}

  /experimental/syscollector/netproto:
    get:
      operationId: listAllRoutes
      tags: [Experimental]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/iface"
        - $ref: "#/components/parameters/type"
        - $ref: "#/components/parameters/gateway"
        - $ref: "#/components/parameters/dhcp"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-experimental: true
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1122, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 4000]
      x-calls:
        - function: wazuh.syscollector.get_item_agent
          type: distributed_master
          broadcast: all-agents
          arguments:
            agent_list: agents_list
            offset:
            limit:
            select:
            sort: {from: sort, form: sort}
            search: {from: search, form: search}
            filters:
              members: {iface, type, gateway, dhcp}
            element_type: {value: netproto}

  /experimental/syscollector/os:
    get:
      operationId: listAllOperatingSystems
      tags: [Experimental]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/os_name"
        - $ref: "#/components/parameters/architecture"
        - $ref: "#/components/parameters/os_version"
        - $ref: "#/components/parameters/version"
        - name: release
          in: query
          schema: {type: string, format: alphanumeric}
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-experimental: true
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1122, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 4000]
      x-calls:
        - function: wazuh.syscollector.get_item_agent
          type: distributed_master
          broadcast: all-agents
          arguments:
            agent_list: agents_list
            offset:
            limit:
            select:
            sort: {from: sort, form: sort}
            search: {from: search, form: search}
            filters:
              members: {os_name, architecture, os_version, version, release}
            element_type: {value: os}

  /experimental/syscollector/packages:
    get:
      operationId: listAllPackages
      tags: [Experimental]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/vendor"
        - $ref: "#/components/parameters/name"
        - $ref: "#/components/parameters/architecture"
        - $ref: "#/components/parameters/format"
        - $ref: "#/components/parameters/version2"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-experimental: true
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1122, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 4000]
      x-calls:
        - function: wazuh.syscollector.get_item_agent
          type: distributed_master
          broadcast: all-agents
          arguments:
            agent_list: agents_list
            offset:
            limit:
            select:
            sort: {from: sort, form: sort}
            search: {from: search, form: search}
            filters:
              members: {vendor, name, architecture, format, version}
            element_type: {value: packages}

  /experimental/syscollector/ports:
    get:
      operationId: listAllPorts
      tags: [Experimental]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/pid"
        - $ref: "#/components/parameters/protocol"
        - $ref: "#/components/parameters/local_ip"
        - $ref: "#/components/parameters/local_port"
        - $ref: "#/components/parameters/remote_ip"
        - $ref: "#/components/parameters/tx_queue"
        - $ref: "#/components/parameters/state"
        - $ref: "#/components/parameters/process"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-experimental: true
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1122, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 4000]
      x-calls:
        - function: wazuh.syscollector.get_item_agent
          type: distributed_master
          broadcast: all-agents
          arguments:
            agent_list: agents_list
            offset:
            limit:
            select:
            sort: {from: sort, form: sort}
            search: {from: search, form: search}
            filters:
              members: {pid, protocol, tx_queue, state, process}
            element_type: {value: ports}

  /experimental/syscollector/processes:
    get:
      operationId: listAllProcesses
      tags: [Experimental]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/pid"
        - $ref: "#/components/parameters/state"
        - $ref: "#/components/parameters/ppid"
        - $ref: "#/components/parameters/egroup"
        - $ref: "#/components/parameters/euser"
        - $ref: "#/components/parameters/fgroup"
        - $ref: "#/components/parameters/name"
        - $ref: "#/components/parameters/nlwp"
        - $ref: "#/components/parameters/pgrp"
        - $ref: "#/components/parameters/priority"
        - $ref: "#/components/parameters/rgroup"
        - $ref: "#/components/parameters/ruser"
        - $ref: "#/components/parameters/sgroup"
        - $ref: "#/components/parameters/suser"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-experimental: true
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1122, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 4000]
      x-calls:
        - function: wazuh.syscollector.get_item_agent
          type: distributed_master
          broadcast: all-agents
          arguments:
            agent_list: agents_list
            offset:
            limit:
            select:
            sort: {from: sort, form: sort}
            search: {from: search, form: search}
            filters:
              members: {state, pid, ppid, egroup, euser, fgroup, name, nlwp, pgrp, priority, rgroup, ruser, sgroup, suser}
            element_type: {value: processes}

  /experimental/syscollector/hotfixes:
    get:
      operationId: listAllHotfixes
      tags: [Experimental]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/hotfix"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-experimental: true
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1122, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 4000]
      x-calls:
        - function: wazuh.syscollector.get_item_agent
          type: distributed_master
          broadcast: all-agents
          arguments:
            agent_list: agents_list
            offset:
            limit:
            select:
            sort: {from: sort, form: sort}
            search: {from: search, form: search}
            filters:
              members: {hotfix}
            element_type: {value: hotfixes}

  /syscollector/{agent_id}/hardware:
    get:
      operationId: getHardware
      tags: [Syscollector]
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/select"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 4000]
      x-calls:
        - function: wazuh.syscollector.get_item_agent
          type: distributed_master
          arguments:
            agent_list: {from: agent_id, wrapped: true}
            select:
            element_type: {value: hardware}

  /syscollector/{agent_id}/hotfixes:
    get:
      operationId: listHotfixes
      tags: [Syscollector]
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/hotfix"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 4000]
      x-calls:
        - function: wazuh.syscollector.get_item_agent
          type: distributed_master
          arguments:
            agent_list: {from: agent_id, wrapped: true}
            offset:
            limit:
            select:
            sort: {from: sort, form: sort}
            search: {from: search, form: search}
            filters:
              members: {hotfix}
            element_type: {value: hotfixes}
            q:
            distinct:

  /syscollector/{agent_id}/netaddr:
    get:
      operationId: listAddresses
      tags: [Syscollector]
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/iface"
        - $ref: "#/components/parameters/proto"
        - $ref: "#/components/parameters/address"
        - $ref: "#/components/parameters/broadcast"
        - $ref: "#/components/parameters/netmask"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 4000]
      x-calls:
        - function: wazuh.syscollector.get_item_agent
          type: distributed_master
          arguments:
            agent_list: {from: agent_id, wrapped: true}
            offset:
            limit:
            select:
            sort: {from: sort, form: sort}
            search: {from: search, form: search}
            filters:
              members: {iface, proto, address, broadcast, netmask}
            element_type: {value: netaddr}
            q:
            distinct:

  /syscollector/{agent_id}/netiface:
    get:
      operationId: listInterfaces
      tags: [Syscollector]
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/name"
        - $ref: "#/components/parameters/adapter"
        - name: type
          in: query
          schema: {type: string}
        - $ref: "#/components/parameters/state"
        - $ref: "#/components/parameters/mtu"
        - $ref: "#/components/parameters/tx_packets"
        - $ref: "#/components/parameters/rx_packets"
        - $ref: "#/components/parameters/tx_bytes"
        - $ref: "#/components/parameters/rx_bytes"
        - $ref: "#/components/parameters/tx_errors"
        - $ref: "#/components/parameters/rx_errors"
        - $ref: "#/components/parameters/tx_dropped"
        - $ref: "#/components/parameters/rx_dropped"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 4000]
      x-calls:
        - function: wazuh.syscollector.get_item_agent
          type: distributed_master
          arguments:
            agent_list: {from: agent_id, wrapped: true}
            offset:
            limit:
            select:
            sort: {from: sort, form: sort}
            search: {from: search, form: search}
            filters:
              members: {adapter, type, state, name, mtu}
            element_type: {value: netiface}
            q:
            distinct:

  /syscollector/{agent_id}/netproto:
    get:
      operationId: listRoutes
      tags: [Syscollector]
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/iface"
        - $ref: "#/components/parameters/type"
        - $ref: "#/components/parameters/gateway"
        - $ref: "#/components/parameters/dhcp"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 4000]
      x-calls:
        - function: wazuh.syscollector.get_item_agent
          type: distributed_master
          arguments:
            agent_list: {from: agent_id, wrapped: true}
            offset:
            limit:
            select:
            sort: {from: sort, form: sort}
            search: {from: search, form: search}
            filters:
              members: {iface, type, gateway, dhcp}
            element_type: {value: netproto}
            q:
            distinct:

  /syscollector/{agent_id}/os:
    get:
      operationId: getOperatingSystem
      tags: [Syscollector]
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/select"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 4000]
      x-calls:
        - function: wazuh.syscollector.get_item_agent
          type: distributed_master
          arguments:
            agent_list: {from: agent_id, wrapped: true}
            select:
            element_type: {value: os}

  /syscollector/{agent_id}/packages:
    get:
      operationId: listPackages
      tags: [Syscollector]
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/vendor"
        - $ref: "#/components/parameters/name"
        - $ref: "#/components/parameters/architecture"
        - $ref: "#/components/parameters/format"
        - $ref: "#/components/parameters/version2"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 4000]
      x-calls:
        - function: wazuh.syscollector.get_item_agent
          type: distributed_master
          arguments:
            agent_list: {from: agent_id, wrapped: true}
            offset:
            limit:
            select:
            sort: {from: sort, form: sort}
            search: {from: search, form: search}
            filters:
              members: {vendor, name, architecture, format, version}
            element_type: {value: packages}
            q:
            distinct:

  /syscollector/{agent_id}/ports:
    get:
      operationId: listPorts
      tags: [Syscollector]
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/pid"
        - $ref: "#/components/parameters/protocol"
        - $ref: "#/components/parameters/local_ip"
        - $ref: "#/components/parameters/local_port"
        - $ref: "#/components/parameters/remote_ip"
        - $ref: "#/components/parameters/tx_queue"
        - $ref: "#/components/parameters/state"
        - $ref: "#/components/parameters/process"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 4000]
      x-calls:
        - function: wazuh.syscollector.get_item_agent
          type: distributed_master
          arguments:
            agent_list: {from: agent_id, wrapped: true}
            offset:
            limit:
            select:
            sort: {from: sort, form: sort}
            search: {from: search, form: search}
            filters:
              members: {pid, protocol, tx_queue, state, process}
            element_type: {value: ports}
            q:
            distinct:

  /syscollector/{agent_id}/processes:
    get:
      operationId: listProcesses
      tags: [Syscollector]
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/pid"
        - $ref: "#/components/parameters/state"
        - $ref: "#/components/parameters/ppid"
        - $ref: "#/components/parameters/egroup"
        - $ref: "#/components/parameters/euser"
        - $ref: "#/components/parameters/fgroup"
        - $ref: "#/components/parameters/name"
        - $ref: "#/components/parameters/nlwp"
        - $ref: "#/components/parameters/pgrp"
        - $ref: "#/components/parameters/priority"
        - $ref: "#/components/parameters/rgroup"
        - $ref: "#/components/parameters/ruser"
        - $ref: "#/components/parameters/sgroup"
        - $ref: "#/components/parameters/suser"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 4000]
      x-calls:
        - function: wazuh.syscollector.get_item_agent
          type: distributed_master
          arguments:
            agent_list: {from: agent_id, wrapped: true}
            offset:
            limit:
            select:
            sort: {from: sort, form: sort}
            search: {from: search, form: search}
            filters:
              members: {state, pid, ppid, egroup, euser, fgroup, name, nlwp, pgrp, priority, rgroup, ruser, sgroup, suser}
            element_type: {value: processes}
            q:
            distinct:

  /security/user/authenticate:
    post:
      operationId: logIn
      tags: [Security]
      security: [{password: []}]
      parameters:
        - $ref: "#/components/parameters/raw"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
            text/plain: {}
      x-errors: [6004]
      x-calls:
        - function: wazuh.rbac.preprocessor.get_permissions
          type: local_master
          time-limit: always
          permissions-sent: false
          arguments: {user_id: user}
    get:
      operationId: logInWithGet
      tags: [Security]
      deprecated: true
      security: [{password: []}]
      parameters:
        - $ref: "#/components/parameters/raw"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
            text/plain: {}
      x-errors: [6004]
      x-calls:
        - function: wazuh.rbac.preprocessor.get_permissions
          type: local_master
          time-limit: always
          permissions-sent: false
          arguments: {user_id: user}
    delete:
      operationId: logOut
      tags: [Security]
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-calls:
        - function: wazuh.security.revoke_current_user_tokens
          type: local_master
          user-sent: true
          permissions-sent: false

  /security/user/authenticate/run_as:
    post:
      operationId: logInRunAs
      tags: [Security]
      security: [{password: []}]
      parameters:
        - $ref: "#/components/parameters/raw"
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/LogInRunAsBody"}
      responses:
        "200":
          description: OK
          content:
            application/json: {}
            text/plain: {}
      x-errors: [6004]
      x-calls:
        - function: wazuh.rbac.preprocessor.get_permissions
          type: local_master
          time-limit: always
          permissions-sent: false
          arguments:
            user_id: user
            auth_context: {from-body: object}

  /security/users/me:
    get:
      operationId: getCurrentUser
      tags: [Security]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-errors: [1400, 1401, 1402, 1403, 1405, 1406, 1407, 1724]
      x-item-errors: [5001]
      x-calls:
        - function: wazuh.security.get_user_me
          type: local_master
          user-sent: true
          arguments:
            token: {from-token: "*"}

  /security/users/me/policies:
    get:
      operationId: getCurrentPermissions
      tags: [Security]
      parameters:
        - $ref: "#/components/parameters/pretty"
      responses:
        "200":
          description: OK
          content:
            application/json: {}

  /security/user/revoke:
    put:
      operationId: revokeAllTokens
      tags: [Security]
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-errors: [4000]
      x-calls:
        - function: wazuh.security.wrapper_revoke_tokens
          type: distributed_master
          standalone-type: local_any
          broadcast: cluster
          time-limit: never
          node-list: true

  /security/users/{user_id}/run_as:
    put:
      operationId: setRunAs
      tags: [Security]
      parameters:
        - $ref: "#/components/parameters/user_id"
        - name: allow_run_as
          in: query
          schema: {type: boolean, default: false}
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["security:edit_run_as"]
      x-errors: [4000]
      x-item-errors: [5001, 5010]
      x-calls:
        - function: wazuh.security.edit_run_as
          type: local_master
          user-sent: true
          arguments: {user_id, allow_run_as}

  /security/actions:
    get:
      operationId: listActions
      tags: [Security]
      parameters:
        - name: endpoint
          in: query
          schema: {type: string}
        - $ref: "#/components/parameters/pretty"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-errors: [4020]
      x-calls:
        - function: wazuh.security.get_rbac_actions
          type: local_any
          time-limit: never
          permissions-sent: false
          arguments: {endpoint}

  /security/resources:
    get:
      operationId: listResources
      tags: [Security]
      parameters:
        - name: resource
          in: query
          schema: {type: string, enum: ["*:*", "agent:group", "agent:id", "group:id", "node:id", "decoder:file", "list:file", "rule:file", "policy:id", "role:id", "user:id"]}
        - $ref: "#/components/parameters/pretty"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-errors: [4019]
      x-calls:
        - function: wazuh.security.get_rbac_resources
          type: local_any
          time-limit: never
          permissions-sent: false
          arguments: {resource}

  /security/users:
    get:
      operationId: listUsers
      tags: [Security]
      parameters:
        - name: user_ids
          in: query
          explode: false
          schema: {type: array, items: {type: string, format: numbers}}
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["security:read"]
      x-errors: [1400, 1401, 1402, 1403, 1405, 1406, 1407, 1724, 4000]
      x-item-errors: [4000, 5001]
      x-calls:
        - function: wazuh.security.get_users
          type: local_master
          arguments:
            user_ids:
            offset:
            limit:
            select:
            sort_by: {from: sort, form: sort.fields, default: [id]}
            sort_ascending: {from: sort, form: sort.ascending, default: true}
            search_text: {from: search, form: search.value}
            complementary_search: {from: search, form: search.negation}
            q:
            distinct:
    post:
      operationId: createUser
      tags: [Security]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/CreateUserBody"}
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["security:create_user"]
      x-errors: [1018, 4000, 5007, 5009, 6002]
      x-item-errors: [5000]
      x-calls:
        - function: wazuh.security.create_user
          type: local_master
          arguments:
            username: {from-body: username}
            password: {from-body: password}
    delete:
      operationId: deleteUsers
      tags: [Security]
      parameters:
        - name: user_ids
          in: query
          required: true
          explode: false
          schema: {type: array, items: {type: string, format: numbers_or_all}}
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["security:delete"]
      x-errors: [4000]
      x-item-errors: [4000, 4025, 5001, 5004, 5008]
      x-calls:
        - function: wazuh.security.remove_users
          type: local_master
          user-sent: true
          arguments:
            user_ids: {from: user_ids, all-becomes: null}

  /security/users/{user_id}:
    put:
      operationId: updateUser
      tags: [Security]
      parameters:
        - $ref: "#/components/parameters/user_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/UpdateUserBody"}
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["security:update"]
      x-errors: [1018, 4000, 4001, 5007, 5009, 5011, 6002]
      x-item-errors: [4000, 5001]
      x-calls:
        - function: wazuh.security.update_user
          type: local_master
          arguments:
            password: {from-body: password}
            user_id:
            current_user: {from-token: sub}

  /security/roles:
    get:
      operationId: listRoles
      tags: [Security]
      parameters:
        - name: role_ids
          in: query
          explode: false
          schema: {type: array, items: {type: string, format: numbers}}
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["security:read"]
      x-errors: [1400, 1401, 1402, 1403, 1405, 1406, 1407, 1724, 4000]
      x-item-errors: [4000, 4002]
      x-calls:
        - function: wazuh.security.get_roles
          type: local_master
          arguments:
            role_ids:
            offset:
            limit:
            select:
            sort_by: {from: sort, form: sort.fields, default: [id]}
            sort_ascending: {from: sort, form: sort.ascending, default: true}
            search_text: {from: search, form: search.value}
            complementary_search: {from: search, form: search.negation}
            q:
            distinct:
    post:
      operationId: createRole
      tags: [Security]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/CreateRoleBody"}
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["security:create"]
      x-errors: [1018, 4000, 6002]
      x-item-errors: [4003, 4005]
      x-calls:
        - function: wazuh.security.add_role
          type: local_master
          arguments:
            name: {from-body: name}
    delete:
      operationId: deleteRoles
      tags: [Security]
      parameters:
        - $ref: "#/components/parameters/role_ids"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["security:delete"]
      x-errors: [4000]
      x-item-errors: [4000, 4002, 4008, 4025]
      x-calls:
        - function: wazuh.security.remove_roles
          type: local_master
          arguments:
            role_ids: {from: role_ids, all-becomes: null}

  /security/roles/{role_id}:
    put:
      operationId: updateRole
      tags: [Security]
      parameters:
        - $ref: "#/components/parameters/role_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/UpdateRoleBody"}
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["security:update"]
      x-errors: [1018, 4000, 4001, 6002]
      x-item-errors: [4000, 4002, 4003, 4005, 4008]
      x-calls:
        - function: wazuh.security.update_role
          type: local_master
          arguments:
            name: {from-body: name}
            role_id:

  /security/rules:
    get:
      operationId: listSecurityRules
      tags: [Security]
      parameters:
        - name: rule_ids
          in: query
          explode: false
          schema: {type: array, items: {type: string, format: numbers}}
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["security:read"]
      x-errors: [1400, 1401, 1402, 1403, 1405, 1406, 1407, 1724, 4000]
      x-item-errors: [4000, 4022]
      x-calls:
        - function: wazuh.security.get_rules
          type: local_master
          arguments:
            rule_ids:
            offset:
            limit:
            select:
            sort_by: {from: sort, form: sort.fields, default: [id]}
            sort_ascending: {from: sort, form: sort.ascending, default: true}
            search_text: {from: search, form: search.value}
            complementary_search: {from: search, form: search.negation}
            q:
            distinct:
    post:
      operationId: createSecurityRule
      tags: [Security]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/CreateSecurityRuleBody"}
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["security:create"]
      x-errors: [1018, 4000, 6002]
      x-item-errors: [4003, 4005]
      x-calls:
        - function: wazuh.security.add_rule
          type: local_master
          arguments:
            name: {from-body: name}
            rule: {from-body: rule}
    delete:
      operationId: deleteSecurityRules
      tags: [Security]
      parameters:
        - $ref: "#/components/parameters/rule_ids"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["security:delete"]
      x-errors: [4000]
      x-item-errors: [4000, 4008, 4022, 4025]
      x-calls:
        - function: wazuh.security.remove_rules
          type: local_master
          arguments:
            rule_ids: {from: rule_ids, all-becomes: null}

  /security/rules/{rule_id}:
    put:
      operationId: updateSecurityRule
      tags: [Security]
      parameters:
        - name: rule_id
          in: path
          required: true
          schema: {type: string, format: numbers}
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/UpdateSecurityRuleBody"}
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["security:update"]
      x-errors: [1018, 4000, 4001, 6002]
      x-item-errors: [4000, 4003, 4005, 4008, 4022]
      x-calls:
        - function: wazuh.security.update_rule
          type: local_master
          arguments:
            name: {from-body: name}
            rule: {from-body: rule}
            rule_id:

  /security/policies:
    get:
      operationId: listPolicies
      tags: [Security]
      parameters:
        - name: policy_ids
          in: query
          explode: false
          schema: {type: array, items: {type: string, format: numbers}}
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["security:read"]
      x-errors: [1400, 1401, 1402, 1403, 1405, 1406, 1407, 1724, 4000]
      x-item-errors: [4000, 4007]
      x-calls:
        - function: wazuh.security.get_policies
          type: local_master
          arguments:
            policy_ids:
            offset:
            limit:
            select:
            sort_by: {from: sort, form: sort.fields, default: [id]}
            sort_ascending: {from: sort, form: sort.ascending, default: true}
            search_text: {from: search, form: search.value}
            complementary_search: {from: search, form: search.negation}
            q:
            distinct:
    post:
      operationId: createPolicy
      tags: [Security]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/CreatePolicyBody"}
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["security:create"]
      x-errors: [1018, 4000, 6002]
      x-item-errors: [4006, 4009]
      x-calls:
        - function: wazuh.security.add_policy
          type: local_master
          arguments:
            name: {from-body: name}
            policy: {from-body: policy}
    delete:
      operationId: deletePolicies
      tags: [Security]
      parameters:
        - $ref: "#/components/parameters/policy_ids"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["security:delete"]
      x-errors: [4000]
      x-item-errors: [4000, 4007, 4008, 4025]
      x-calls:
        - function: wazuh.security.remove_policies
          type: local_master
          arguments:
            policy_ids: {from: policy_ids, all-becomes: null}

  /security/policies/{policy_id}:
    put:
      operationId: updatePolicy
      tags: [Security]
      parameters:
        - name: policy_id
          in: path
          required: true
          schema: {type: string, format: numbers}
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/UpdatePolicyBody"}
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["security:update"]
      x-errors: [1018, 4000, 4001, 6002]
      x-item-errors: [4000, 4006, 4007, 4008, 4013]
      x-calls:
        - function: wazuh.security.update_policy
          type: local_master
          arguments:
            name: {from-body: name}
            policy: {from-body: policy}
            policy_id:

  /security/users/{user_id}/roles:
    post:
      operationId: addUserRoles
      tags: [Security]
      parameters:
        - $ref: "#/components/parameters/user_id"
        - $ref: "#/components/parameters/role_ids"
        - $ref: "#/components/parameters/position"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["security:update"]
      x-errors: [4000, 4018]
      x-item-errors: [4000, 4002, 4008, 4017, 5001]
      x-calls:
        - function: wazuh.security.set_user_role
          type: local_master
          arguments: {user_id, role_ids, position}
    delete:
      operationId: removeUserRoles
      tags: [Security]
      parameters:
        - $ref: "#/components/parameters/user_id"
        - $ref: "#/components/parameters/role_ids"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["security:delete"]
      x-errors: [4000, 5001]
      x-item-errors: [4000, 4002, 4008, 4016]
      x-calls:
        - function: wazuh.security.remove_user_role
          type: local_master
          arguments:
            user_id:
            role_ids: {from: role_ids, all-becomes: null}

  /security/roles/{role_id}/policies:
    post:
      operationId: addRolePolicies
      tags: [Security]
      parameters:
        - $ref: "#/components/parameters/role_id"
        - name: policy_ids
          in: query
          required: true
          explode: false
          schema: {type: array, items: {type: string, format: numbers}}
        - $ref: "#/components/parameters/position"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["security:update"]
      x-errors: [4000]
      x-item-errors: [4000, 4002, 4007, 4008, 4011]
      x-calls:
        - function: wazuh.security.set_role_policy
          type: local_master
          arguments: {role_id, policy_ids, position}
    delete:
      operationId: removeRolePolicies
      tags: [Security]
      parameters:
        - $ref: "#/components/parameters/role_id"
        - $ref: "#/components/parameters/policy_ids"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["security:delete"]
      x-errors: [4000, 4002]
      x-item-errors: [4000, 4007, 4008, 4010]
      x-calls:
        - function: wazuh.security.remove_role_policy
          type: local_master
          arguments:
            role_id:
            policy_ids: {from: policy_ids, all-becomes: null}

  /security/roles/{role_id}/rules:
    post:
      operationId: addRoleRules
      tags: [Security]
      parameters:
        - $ref: "#/components/parameters/role_id"
        - name: rule_ids
          in: query
          required: true
          explode: false
          schema: {type: array, items: {type: string, format: numbers}}
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["security:update"]
      x-errors: [4000]
      x-item-errors: [4000, 4002, 4008, 4022, 4023]
      x-calls:
        - function: wazuh.security.set_role_rule
          type: local_master
          arguments:
            role_id:
            rule_ids:
            run_as:
              members: {user: {from-token: sub}, run_as: {from-token: run_as}}
    delete:
      operationId: removeRoleRules
      tags: [Security]
      parameters:
        - $ref: "#/components/parameters/role_id"
        - $ref: "#/components/parameters/rule_ids"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["security:delete"]
      x-errors: [4000, 4002]
      x-item-errors: [4000, 4008, 4022, 4024]
      x-calls:
        - function: wazuh.security.remove_role_rule
          type: local_master
          arguments:
            role_id:
            rule_ids: {from: rule_ids, all-becomes: null}

  /overview/agents:
    get:
      operationId: getAgentOverview
      tags: [Overview]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["agent:read", "group:read"]
      x-errors: [1123, 1400, 1401, 1402, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1723, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 1710, 4000]
      x-calls:
        - function: wazuh.agent.get_full_overview
          type: local_master

  /security/config:
    get:
      operationId: getSecurityConfig
      tags: [Security]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["security:read_config"]
      x-errors: [4000]
      x-calls:
        - function: wazuh.security.get_security_config
          type: local_master
    put:
      operationId: updateSecurityConfig
      tags: [Security]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/UpdateSecurityConfigBody"}
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["security:update_config"]
      x-errors: [1005, 1018, 4000, 6002]
      x-calls:
        - function: wazuh.security.update_security_config
          type: local_master
          arguments:
            updated_config: {from-body: [auth_token_exp_timeout, rbac_mode]}
        - function: wazuh.core.security.revoke_tokens
          type: distributed_master
          standalone-type: local_any
          broadcast: cluster
          time-limit: never
          node-list: true
          permissions-sent: false
    delete:
      operationId: resetSecurityConfig
      tags: [Security]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["security:update_config"]
      x-errors: [1005, 4000]
      x-calls:
        - function: wazuh.security.update_security_config
          type: local_master
          arguments:
            updated_config: {from-body: [auth_token_exp_timeout, rbac_mode]}
        - function: wazuh.core.security.revoke_tokens
          type: distributed_master
          standalone-type: local_any
          broadcast: cluster
          time-limit: never
          node-list: true
          permissions-sent: false

  /tasks/status:
    get:
      operationId: listTasks
      tags: [Tasks]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/agents_list"
        - name: tasks_list
          in: query
          explode: false
          schema: {type: array, items: {type: string, format: numbers}}
        - $ref: "#/components/parameters/command"
        - name: node
          in: query
          schema: {type: string, format: alphanumeric}
        - name: module
          in: query
          schema: {type: string, format: alphanumeric}
        - $ref: "#/components/parameters/status22"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["task:status"]
      x-errors: [1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-calls:
        - function: wazuh.task.get_task_status
          type: local_master
          arguments:
            select:
            search: {from: search, form: search}
            offset:
            limit:
            filters:
              members: {task_list: tasks_list, agent_list: agents_list, status, module, command, node}
            sort: {from: sort, form: sort}
            q:

  /vulnerability:
    put:
      operationId: runVulnerabilityScan
      tags: [Vulnerability]
      deprecated: true
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-unsupported: true
      x-actions: ["vulnerability:run"]
      x-errors: [4000]
      x-item-errors: [1121, 8000]
      x-calls:
        - function: wazuh.vulnerability.run_vulnerability_scan
          type: distributed_master
          node-list: true
          denied-nodes-removed: true
          arguments:
            node_list: {value: nodes, cluster-only: true}

  /vulnerability/{agent_id}:
    get:
      operationId: listVulnerabilities
      tags: [Vulnerability]
      deprecated: true
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/distinct"
        - $ref: "#/components/parameters/architecture"
        - name: cve
          in: query
          schema: {type: string, format: alphanumeric}
        - $ref: "#/components/parameters/name"
        - name: version
          in: query
          schema: {type: string, format: alphanumeric_symbols}
        - name: type
          in: query
          schema: {type: string, enum: [os, package]}
        - name: status
          in: query
          schema: {type: string, enum: [valid, pending, obsolete]}
        - name: severity
          in: query
          schema: {type: string, format: names}
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-unsupported: true
      x-actions: ["vulnerability:read"]
      x-errors: [1013, 1121, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1701, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-calls:
        - function: wazuh.vulnerability.get_agent_cve
          type: distributed_master
          arguments:
            agent_list: {from: agent_id, wrapped: true}
            offset:
            limit:
            sort: {from: sort, form: sort}
            search: {from: search, form: search}
            select:
            q:
            distinct:
            filters:
              members: {architecture, cve, name, version, status, type, severity}

  /vulnerability/{agent_id}/last_scan:
    get:
      operationId: getVulnerabilityLastScan
      tags: [Vulnerability]
      deprecated: true
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-unsupported: true
      x-actions: ["vulnerability:read"]
      x-errors: [1013, 1121, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1701, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-calls:
        - function: wazuh.vulnerability.last_scan
          type: distributed_master
          arguments:
            agent_list: {from: agent_id, wrapped: true}

  /vulnerability/{agent_id}/summary/{field}:
    get:
      operationId: getVulnerabilitySummary
      tags: [Vulnerability]
      deprecated: true
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - name: field
          in: path
          required: true
          schema: {type: string, enum: [cve, name, version, architecture, detection_time, severity, cvss2_score, cvss3_score, external_references, type, status, condition, title, published, updated]}
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/limit"
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-unsupported: true
      x-actions: ["vulnerability:read"]
      x-errors: [1013, 1121, 1123, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1701, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-calls:
        - function: wazuh.vulnerability.get_inventory_summary
          type: distributed_master
          arguments:
            agent_list: {from: agent_id, wrapped: true}
            field:
            limit:

  /events:
    post:
      operationId: ingestEvents
      tags: [Events]
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/IngestEventsBody"}
      responses:
        "200":
          description: OK
          content:
            application/json: {}
      x-actions: ["event:ingest"]
      x-errors: [1010, 1018, 4000, 6002]
      x-item-errors: [1012, 1014]
      x-calls:
        - function: wazuh.event.send_event_to_analysisd
          type: local_any
          arguments:
            events: {from-body: events}

components:
  securitySchemes:
    token:
      type: http
      scheme: bearer
    password:
      type: http
      scheme: basic
  parameters:
    adapter:
      name: adapter
      in: query
      schema: {type: string, format: alphanumeric}
    address:
      name: address
      in: query
      schema: {type: string, format: alphanumeric}
    agent_id:
      name: agent_id
      in: path
      required: true
      schema: {type: string, format: numbers, minLength: 3}
    agents_list:
      name: agents_list
      in: query
      explode: false
      schema: {type: array, items: {type: string, format: numbers, minLength: 3}}
    agents_list2:
      name: agents_list
      in: query
      required: true
      explode: false
      schema: {type: array, items: {type: string, format: numbers_or_all, minLength: 3}}
    architecture:
      name: architecture
      in: query
      schema: {type: string, format: alphanumeric}
    benchmark:
      name: benchmark
      in: query
      schema: {type: string, format: alphanumeric}
    broadcast:
      name: broadcast
      in: query
      schema: {type: string, format: alphanumeric}
    command:
      name: command
      in: query
      schema: {type: string}
    component:
      name: component
      in: path
      required: true
      schema: {type: string, enum: [agent, agentless, analysis, auth, com, csyslog, integrator, logcollector, mail, monitor, request, syscheck, wazuh-db, wmodules]}
    configuration:
      name: configuration
      in: path
      required: true
      schema: {type: string, enum: [client, buffer, labels, internal, agentless, global, active_response, alerts, command, rules, decoders, auth, logging, reports, active-response, cluster, csyslog, integration, localfile, socket, remote, syscheck, rootcheck, wdb, wmodules, rule_test]}
    daemons_list:
      name: daemons_list
      in: query
      explode: false
      schema: {type: array, items: {type: string, enum: [wazuh-analysisd, wazuh-remoted, wazuh-db]}}
    date:
      name: date
      in: query
      schema: {type: string, format: date}
    description:
      name: description
      in: query
      schema: {type: string, format: alphanumeric_symbols}
    dhcp:
      name: dhcp
      in: query
      schema: {type: string, enum: [enabled, disabled, unknown, BOOTP]}
    distinct:
      name: distinct
      in: query
      schema: {type: boolean, default: false}
    egroup:
      name: egroup
      in: query
      schema: {type: string, format: alphanumeric}
    error:
      name: error
      in: query
      schema: {type: integer, minimum: 0}
    euser:
      name: euser
      in: query
      schema: {type: string, format: alphanumeric}
    fail:
      name: fail
      in: query
      schema: {type: integer, minimum: 0}
    fgroup:
      name: fgroup
      in: query
      schema: {type: string, format: alphanumeric}
    field:
      name: field
      in: query
      schema: {type: string, format: names}
    file:
      name: file
      in: query
      schema: {type: string}
    file_name:
      name: file_name
      in: path
      required: true
      schema: {type: string, format: alphanumeric}
    filename:
      name: filename
      in: path
      required: true
      schema: {type: string, format: xml_filename_path}
    filename2:
      name: filename
      in: query
      explode: false
      schema: {type: array, items: {type: string, format: alphanumeric}}
    filename22:
      name: filename
      in: path
      required: true
      schema: {type: string, format: cdb_filename_path}
    filename222:
      name: filename
      in: query
      explode: false
      schema: {type: array, items: {type: string, format: xml_filename}}
    force_single_group:
      name: force_single_group
      in: query
      schema: {type: boolean}
    format:
      name: format
      in: query
      schema: {type: string, format: alphanumeric}
    gateway:
      name: gateway
      in: query
      schema: {type: string, format: alphanumeric}
    group:
      name: group
      in: query
      schema: {type: string, format: group_names}
    group_id:
      name: group_id
      in: path
      required: true
      schema: {type: string, format: group_names}
    group_id2:
      name: group_id
      in: query
      required: true
      schema: {type: string, format: group_names}
    groups_list:
      name: groups_list
      in: query
      explode: false
      schema: {type: array, items: {type: string, format: group_names}}
    hash:
      name: hash
      in: query
      schema: {type: string, enum: [md5, sha1, sha224, sha256, sha384, sha512, blake2b, blake2s, sha3_224, sha3_256, sha3_384, sha3_512]}
    hotfix:
      name: hotfix
      in: query
      schema: {type: string}
    iface:
      name: iface
      in: query
      schema: {type: string, format: alphanumeric}
    ip:
      name: ip
      in: query
      schema: {type: string, format: alphanumeric}
    level:
      name: level
      in: query
      schema: {type: string, enum: [critical, debug, debug2, error, info, warning]}
    limit:
      name: limit
      in: query
      schema: {type: integer, minimum: 1, maximum: 100000, default: 500}
    limit2:
      name: limit
      in: query
      schema: {type: integer, minimum: 1, maximum: 500, default: 500}
    local_ip:
      name: local.ip
      in: query
      schema: {type: string, format: alphanumeric}
    local_port:
      name: local.port
      in: query
      schema: {type: string, format: numbers}
    manager:
      name: manager
      in: query
      schema: {type: string, format: alphanumeric}
    mtu:
      name: mtu
      in: query
      schema: {type: integer, minimum: 0}
    name:
      name: name
      in: query
      schema: {type: string, format: alphanumeric}
    netmask:
      name: netmask
      in: query
      schema: {type: string, format: alphanumeric}
    nlwp:
      name: nlwp
      in: query
      schema: {type: string, format: numbers}
    node_id:
      name: node_id
      in: path
      required: true
      schema: {type: string, format: names}
    node_name:
      name: node_name
      in: query
      schema: {type: string, format: names}
    nodes_list:
      name: nodes_list
      in: query
      explode: false
      schema: {type: array, items: {type: string}}
    notchecked:
      name: notchecked
      in: query
      schema: {type: integer, minimum: 0}
    offset:
      name: offset
      in: query
      schema: {type: integer, minimum: 0, default: 0}
    os_name:
      name: os.name
      in: query
      schema: {type: string, format: alphanumeric}
    os_platform:
      name: os.platform
      in: query
      schema: {type: string, format: alphanumeric}
    os_version:
      name: os.version
      in: query
      schema: {type: string, format: alphanumeric}
    overwrite:
      name: overwrite
      in: query
      schema: {type: boolean, default: false}
    pass:
      name: pass
      in: query
      schema: {type: integer, minimum: 0}
    pci_dss:
      name: pci_dss
      in: query
      schema: {type: string, format: alphanumeric}
    pgrp:
      name: pgrp
      in: query
      schema: {type: string, format: numbers}
    pid:
      name: pid
      in: query
      schema: {type: string, format: numbers}
    policy_ids:
      name: policy_ids
      in: query
      required: true
      explode: false
      schema: {type: array, items: {type: string, format: numbers_or_all}}
    position:
      name: position
      in: query
      schema: {type: integer, minimum: 0}
    ppid:
      name: ppid
      in: query
      schema: {type: string, format: numbers}
    pretty:
      name: pretty
      in: query
      schema: {type: boolean, default: false}
    priority:
      name: priority
      in: query
      schema: {type: string, format: numbers}
    process:
      name: process
      in: query
      schema: {type: string, format: alphanumeric}
    profile:
      name: profile
      in: query
      schema: {type: string, format: alphanumeric}
    proto:
      name: proto
      in: query
      schema: {type: string, format: alphanumeric}
    protocol:
      name: protocol
      in: query
      schema: {type: string, format: alphanumeric}
    q:
      name: q
      in: query
      schema: {type: string}
    raw:
      name: raw
      in: query
      schema: {type: boolean}
    references:
      name: references
      in: query
      schema: {type: string}
    registerIP:
      name: registerIP
      in: query
      schema: {type: string, format: alphanumeric}
    relative_dirname:
      name: relative_dirname
      in: query
      schema: {type: string, format: get_dirnames_path}
    remote_ip:
      name: remote.ip
      in: query
      schema: {type: string, format: alphanumeric}
    rgroup:
      name: rgroup
      in: query
      schema: {type: string, format: alphanumeric}
    role_id:
      name: role_id
      in: path
      required: true
      schema: {type: string, format: numbers}
    role_ids:
      name: role_ids
      in: query
      required: true
      explode: false
      schema: {type: array, items: {type: string, format: numbers_or_all}}
    rule_ids:
      name: rule_ids
      in: query
      required: true
      explode: false
      schema: {type: array, items: {type: string, format: numbers_or_all}}
    ruser:
      name: ruser
      in: query
      schema: {type: string, format: alphanumeric}
    rx_bytes:
      name: rx.bytes
      in: query
      schema: {type: integer, minimum: 0}
    rx_dropped:
      name: rx.dropped
      in: query
      schema: {type: integer, minimum: 0}
    rx_errors:
      name: rx.errors
      in: query
      schema: {type: integer, minimum: 0}
    rx_packets:
      name: rx.packets
      in: query
      schema: {type: integer, minimum: 0}
    score:
      name: score
      in: query
      schema: {type: integer, minimum: 0}
    search:
      name: search
      in: query
      schema: {type: string, format: search}
    section:
      name: section
      in: query
      schema: {type: string, enum: [active-response, agentless, alerts, auth, client, client_buffer, cluster, command, database_output, email_alerts, global, integration, labels, localfile, logging, remote, reports, rootcheck, ruleset, sca, socket, syscheck, syslog_output, aws-s3, azure-logs, cis-cat, docker-listener, open-scap, osquery, syscollector, vulnerability-detector]}
    select:
      name: select
      in: query
      explode: false
      schema: {type: array, items: {type: string, format: names}}
    sgroup:
      name: sgroup
      in: query
      schema: {type: string, format: alphanumeric}
    sort:
      name: sort
      in: query
      schema: {type: string, format: sort}
    state:
      name: state
      in: query
      schema: {type: string, format: alphanumeric}
    status:
      name: status
      in: query
      schema: {type: string, minItems: 1, enum: [enabled, disabled, all]}
    status2:
      name: status
      in: query
      explode: false
      schema: {type: array, minItems: 1, items: {type: string, enum: [active, pending, never_connected, disconnected]}}
    status22:
      name: status
      in: query
      schema: {type: string, format: alphanumeric}
    suser:
      name: suser
      in: query
      schema: {type: string, format: alphanumeric}
    tag:
      name: tag
      in: query
      schema: {type: string, format: alphanumeric}
    tx_bytes:
      name: tx.bytes
      in: query
      schema: {type: integer, minimum: 0}
    tx_dropped:
      name: tx.dropped
      in: query
      schema: {type: integer, minimum: 0}
    tx_errors:
      name: tx.errors
      in: query
      schema: {type: integer, minimum: 0}
    tx_packets:
      name: tx.packets
      in: query
      schema: {type: integer, minimum: 0}
    tx_queue:
      name: tx_queue
      in: query
      schema: {type: string, format: numbers}
    type:
      name: type
      in: query
      schema: {type: string, format: alphanumeric}
    type2:
      name: type
      in: query
      explode: false
      schema: {type: array, items: {type: string, enum: [conf, rootkit_files, rootkit_trojans, rcl]}}
    unknown:
      name: unknown
      in: query
      schema: {type: integer}
    user_id:
      name: user_id
      in: path
      required: true
      schema: {type: string, format: numbers}
    vendor:
      name: vendor
      in: query
      schema: {type: string}
    version:
      name: version
      in: query
      schema: {type: string, format: alphanumeric}
    version2:
      name: version
      in: query
      schema: {type: string}
    wait_for_complete:
      name: wait_for_complete
      in: query
      schema: {type: boolean, default: false}
    wait_for_sync:
      name: wait_for_sync
      in: query
      schema: {type: boolean, default: false}
  schemas:
    RunActiveResponseBody:
      type: object
      required: [command]
      properties:
        arguments: {type: array, items: {type: string}}
        command: {type: string, format: active_response_command}
        custom: {type: boolean, default: false}
        alert:
          type: object
          properties:
            data: {type: object}
      additionalProperties: false
    AddAgentBody:
      type: object
      required: [name]
      properties:
        name: {type: string, format: names}
        ip: {type: string, format: alphanumeric}
        force: {}
      additionalProperties: false
    CreateGroupBody:
      type: object
      required: [group_id]
      properties:
        group_id: {type: string, format: group_names, maxLength: 128}
      additionalProperties: false
    InsertAgentBody:
      type: object
      required: [name]
      properties:
        id: {type: string, format: numbers, minLength: 3}
        key: {type: string, format: wazuh_key, minLength: 64, maxLength: 64}
        name: {type: string, format: names}
        ip: {type: string, format: alphanumeric}
        force:
          type: object
          properties:
            enabled: {type: boolean, default: true}
            disconnected_time:
              type: object
              properties:
                enabled: {type: boolean, default: true}
                value: {type: string, format: timeframe, default: 1h}
            after_registration_time: {type: string, format: timeframe, default: 1h}
        agent_id: {}
      additionalProperties: false
    RunLogtestBody:
      type: object
      required: [log_format, location, event]
      properties:
        token: {type: string}
        log_format: {type: string}
        location: {type: string}
        event: {type: string}
      additionalProperties: false
    LogInRunAsBody:
      type: object
      additionalProperties: true
    CreateUserBody:
      type: object
      required: [username, password]
      properties:
        username: {type: string, format: names, minLength: 4, maxLength: 64}
        password: {type: string, format: password}
      additionalProperties: false
    UpdateUserBody:
      type: object
      properties:
        password: {type: string, format: password}
      additionalProperties: false
    CreateRoleBody:
      type: object
      required: [name]
      properties:
        name: {type: string, format: names, maxLength: 64}
      additionalProperties: false
    UpdateRoleBody:
      type: object
      properties:
        name: {type: string, format: names, maxLength: 64}
      additionalProperties: false
    CreateSecurityRuleBody:
      type: object
      required: [name, rule]
      properties:
        name: {type: string, format: names, maxLength: 64}
        rule: {type: object}
      additionalProperties: false
    UpdateSecurityRuleBody:
      type: object
      properties:
        name: {type: string, format: names, maxLength: 64}
        rule: {type: object}
      additionalProperties: false
    CreatePolicyBody:
      type: object
      required: [name, policy]
      properties:
        name: {type: string, format: names, maxLength: 64}
        policy:
          type: object
          required: [actions, resources, effect]
          properties:
            actions: {type: array, items: {type: string}}
            resources: {type: array, items: {type: string}}
            effect: {type: string}
      additionalProperties: false
    UpdatePolicyBody:
      type: object
      properties:
        name: {type: string, format: names, maxLength: 64}
        policy:
          type: object
          required: [actions, resources, effect]
          properties:
            actions: {type: array, items: {type: string}}
            resources: {type: array, items: {type: string}}
            effect: {type: string}
      additionalProperties: false
    UpdateSecurityConfigBody:
      type: object
      minProperties: 1
      properties:
        auth_token_exp_timeout: {type: integer, minimum: 30}
        rbac_mode: {type: string, enum: [white, black]}
      additionalProperties: false
    IngestEventsBody:
      type: object
      required: [events]
      properties:
        events: {type: array, items: {type: string}}
      additionalProperties: false

x-action-catalogue:
  active-response:command:
    description: Run active response commands on agents
    resources: ["agent:id", "agent:group"]
  agent:create:
    description: Register agents
    resources: ["*:*"]
  agent:read:
    description: Read agents, their keys, configuration and statistics
    resources: ["agent:id", "agent:group"]
  agent:delete:
    description: Remove agents
    resources: ["agent:id", "agent:group"]
  agent:modify_group:
    description: Change the groups of agents
    resources: ["agent:id", "agent:group"]
  group:modify_assignments:
    description: Add agents to groups and remove them
    resources: ["group:id"]
  agent:upgrade:
    description: Upgrade agents and read the results
    resources: ["agent:id", "agent:group"]
  agent:reconnect:
    description: Make agents reconnect
    resources: ["agent:id", "agent:group"]
  agent:restart:
    description: Restart agents
    resources: ["agent:id", "agent:group"]
  group:create:
    description: Create groups
    resources: ["*:*"]
  group:read:
    description: Read groups, their members and their files
    resources: ["group:id"]
  group:update_config:
    description: Replace the shared configuration of groups
    resources: ["group:id"]
  group:delete:
    description: Delete groups
    resources: ["group:id"]
  ciscat:read:
    description: Read the CIS-CAT results of agents
    resources: ["agent:id", "agent:group"]
  cluster:read:
    description: Read the state, configuration, logs and statistics of nodes
    resources: ["node:id"]
  cluster:update_config:
    description: Replace the ossec.conf of nodes
    resources: ["node:id"]
  cluster:read_api_config:
    description: Read the API settings of nodes
    resources: ["*:*"]
  cluster:restart:
    description: Restart nodes
    resources: ["node:id"]
  cluster:status:
    description: See whether the cluster is enabled and running
    resources: ["*:*"]
  manager:read:
    description: Read the state, configuration, logs and statistics of a manager without a cluster
    resources: ["*:*"]
  manager:update_config:
    description: Replace the ossec.conf of a manager without a cluster
    resources: ["*:*"]
  manager:read_api_config:
    description: Read the API settings of a manager without a cluster
    resources: ["*:*"]
  manager:restart:
    description: Restart a manager without a cluster
    resources: ["*:*"]
  mitre:read:
    description: Read the MITRE ATT&CK database
    resources: ["*:*"]
  decoders:read:
    description: Read decoders and their files
    resources: ["decoder:file"]
  decoders:update:
    description: Upload decoder files
    resources: ["*:*"]
  decoders:delete:
    description: Delete or overwrite decoder files
    resources: ["decoder:file"]
  lists:read:
    description: Read CDB lists and their files
    resources: ["list:file"]
  lists:update:
    description: Upload list files
    resources: ["*:*"]
  lists:delete:
    description: Delete or overwrite list files
    resources: ["list:file"]
  logtest:run:
    description: Test events against the ruleset and end test sessions
    resources: ["*:*"]
  rootcheck:read:
    description: Read the rootcheck findings of agents
    resources: ["agent:id", "agent:group"]
  rootcheck:clear:
    description: Delete the rootcheck findings of agents
    resources: ["agent:id", "agent:group"]
  rootcheck:run:
    description: Start rootcheck scans on agents
    resources: ["agent:id", "agent:group"]
  rules:read:
    description: Read rules and their files
    resources: ["rule:file"]
  rules:update:
    description: Upload rule files
    resources: ["*:*"]
  rules:delete:
    description: Delete or overwrite rule files
    resources: ["rule:file"]
  sca:read:
    description: Read the configuration assessment results of agents
    resources: ["agent:id", "agent:group"]
  security:create:
    description: Create roles, policies and security rules
    resources: ["*:*"]
  security:create_user:
    description: Create users
    resources: ["*:*"]
  security:read:
    description: Read users, roles, policies and security rules
    resources: ["policy:id", "role:id", "user:id", "rule:id"]
  security:edit_run_as:
    description: Allow or forbid users to log in with an authorization context
    resources: ["*:*"]
  security:update:
    description: Change and link users, roles, policies and security rules
    resources: ["policy:id", "role:id", "user:id", "rule:id"]
  security:delete:
    description: Delete and unlink users, roles, policies and security rules
    resources: ["policy:id", "role:id", "user:id", "rule:id"]
  security:read_config:
    description: Read the security settings
    resources: ["*:*"]
  security:update_config:
    description: Change the security settings
    resources: ["*:*"]
  syscheck:read:
    description: Read the file integrity data of agents
    resources: ["agent:id", "agent:group"]
  syscheck:clear:
    description: Delete the file integrity data of agents
    resources: ["agent:id", "agent:group"]
  syscheck:run:
    description: Start file integrity scans on agents
    resources: ["agent:id", "agent:group"]
  syscollector:read:
    description: Read the inventory of agents
    resources: ["agent:id", "agent:group"]
  task:status:
    description: Read the state of tasks
    resources: ["*:*"]
  vulnerability:read:
    description: Read the vulnerabilities of agents
    resources: ["agent:id", "agent:group"]
  vulnerability:run:
    description: Start a vulnerability scan
    resources: ["*:*"]
  event:ingest:
    description: Send events to the analysis engine
    resources: ["*:*"]

x-resource-catalogue:
  "*:*": No particular object, for actions such as creating one
  agent:group: The agents in a group, by group name
  agent:id: An agent, by ID
  group:id: A group, by name
  node:id: A cluster node, by name
  decoder:file: A decoder file, by file name
  list:file: A CDB list, by file name
  rule:file: A rule file, by file name
  policy:id: A policy, by ID
  role:id: A role, by ID
  rule:id: A security rule, by ID
  user:id: An API user, by ID
