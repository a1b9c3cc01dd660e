# The contract of the HTTP API. The server's table, the Go client and the reference at /ui
# are made from this file. After a change, run:
#
#     go generate ./api/... ./internal/api/contract
#
# docs/internals/http.md describes the members that start with "x-".
openapi: 3.0.3
info:
  title: Testudo API
  version: 4.7.5
  description: |
    The HTTP API of a Testudo cluster. It is compatible with the API of Wazuh 4.7.5 to 4.14.
    Every node serves all operations, and passes each request on to the nodes that have the data.

    ## Logging in

    Send a user name and password to `POST /security/user/authenticate`. Send the token from the
    answer with every other request, as `Authorization: Bearer TOKEN`. A token is valid on all
    nodes, for 15 minutes by default.

    ## Answers

    Most operations act on several objects, and answer with status 200 even if some of them fail.
    `data.affected_items` has the results, and `data.failed_items` has the failures, grouped by
    error number. The member `error` is 0 if nothing failed, 1 if everything failed, and 2
    otherwise. Objects may have more members than this contract lists.

    A request that fails as a whole has another status and a body of the type
    `application/problem+json`. Its member `error` is the error number, if there is one. Rely on
    the numbers, not on the texts.

    Besides the errors that it lists, every operation can fail with 1000 (internal error), 1017
    (the node isn't ready), 3021 (timeout), 6000 (blocked), 6001 (rate limit) and, in a cluster,
    3018 to 3036 (another node can't be reached).

    ## Parameters

    Separate the values of a list with commas, or repeat the parameter. An empty value counts as
    absent. An unknown parameter is an error. An item must pass all filters of a request.

    ## Queries

    The parameter `q` takes conditions of the form `field=value`. The operators are `=`, `!=`,
    `<`, `>` and `~` (contains). `;` means "and", and binds tighter than `,`, which means "or".
    Write `;` as `%3B` in a URL.

    Queries on agents, their data and tasks ignore case, and group with parentheses, as in
    `status=active;(group=web,group=db)`. There, `null` tests for a missing value, and dates
    compare with a time such as `2024-03-01` or an age such as `7d`. Queries on other lists
    respect case and ignore parentheses.

tags:
  - name: API Info
    description: The API itself.
  - name: Active-response
    description: Commands that agents run on request.
  - name: Agents
    description: Registering, listing, grouping, restarting and upgrading agents.
  - name: Alerts
    description: >-
      The alerts and archived events of all nodes, limited to the agents that the user may read.
      Only Testudo has these operations.
  - name: Fleet
    description: >-
      The vulnerabilities, packages, ports, systems and policy results of all agents at once. Each
      answer names the agents that it lacks. Only Testudo has these operations.
  - name: Groups
    description: Groups of agents, and the files that their agents receive.
  - name: Checklist
    description: The steps of a cluster's setup. Only Testudo has these operations.
  - name: Ciscat
    description: The results of CIS-CAT benchmarks.
  - name: Cluster
    description: The nodes of the cluster, addressed by name.
  - name: Blocks
    description: Addresses that agents block for a time. Only Testudo has these operations.
  - name: Coverage
    description: The kinds of events that agents send, and the rules that need them. Only Testudo has these operations.
  - name: Lists
    description: CDB lists, in which rules look values up.
  - name: Logtest
    description: Trying events against the ruleset.
  - name: Manager
    description: >-
      The node that receives the request. In a cluster these operations need the `cluster`
      permissions for that node, not the `manager` permissions.
  - name: MITRE
    description: >-
      MITRE ATT&CK, read from `var/db/mitre.db`. Testudo doesn't include that file; without it, most
      lists are empty.
  - name: Rootcheck
    description: The results of scans for rootkits and policy violations.
  - name: Rules
    description: The rules of the analysis engine, and their files.
  - name: Files
    description: >-
      Editing one's own rules, decoders and lists, and the groups' `agent.conf`, without overwriting
      a newer change. Each kind of file needs only its own permissions. Only Testudo has these
      operations.
  - name: Settings
    description: The settings of the cluster, by their keys. Only Testudo has these operations.
  - name: Destinations
    description: Where alerts go. Only Testudo has these operations.
  - name: Silences
    description: Silences keep a rule from alerting on certain events, such as false positives. Only Testudo has these operations.
  - name: Trust
    description: Addresses that nothing blocks, and whose scans raise no alerts. Only Testudo has these operations.
  - name: SCA
    description: The results of the security configuration assessment.
  - name: Sources
    description: The devices, files, channels and HTTP senders that deliver logs. Only Testudo has these operations.
  - name: Syscheck
    description: File integrity monitoring.
  - name: Decoders
    description: The decoders of the analysis engine, and their files.
  - name: Experimental
    description: >-
      The data of many agents at once. These operations need `experimental_features` in `api.yaml`.
  - name: Syscollector
    description: The inventory of one agent.
  - name: Security
    description: Logins, users and their permissions.
  - name: Overview
    description: Figures for dashboards.
  - name: Tasks
    description: The progress of agent upgrades.
  - name: Vulnerability
    description: The findings of one agent, in the form of Wazuh 4.7.
  - name: Events
    description: Events from sources other than agents.

security: [{token: []}]

paths:
  /:
    get:
      operationId: getInfo
      tags: [API Info]
      summary: Describe the API
      description: >-
        Returns the version of the API, and the host name and time of the node that answers.
      parameters:
        - $ref: "#/components/parameters/pretty"
      responses:
        "200": {$ref: "#/components/responses/InfoAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}

  /active-response:
    put:
      operationId: runActiveResponse
      tags: [Active-response]
      summary: Run an active response
      description: >-
        Sends a command to active agents. The affected items are the agents that it was sent to;
        they don't report its result.
      parameters:
        - $ref: "#/components/parameters/agents_list"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/RunActiveResponseBody"}
      responses:
        "200": {$ref: "#/components/responses/NamesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["active-response:command"]
      x-errors: [1010, 4000, 6002]
      x-item-errors: [1012, 1013, 1014, 1101, 1116, 1117, 1118, 1121, 1307, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1650, 1652, 1701, 1703, 1707, 1724, 1735, 1750, 2003, 2004, 2005, 2006, 2007, 2009, 3004, 3006, 4000]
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
      summary: Remove agents
      description: >-
        Removes the listed agents that match all filters, and their keys. Set `older_than=0s` to
        remove agents however recently they connected. A listed agent that doesn't match fails with
        error 1731.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list_required"
        - name: purge
          in: query
          description: >-
            Delete the agents' lines from `client.keys`, instead of marking them as removed.
          schema: {type: boolean, default: false}
        - name: status
          in: query
          description: Only agents in these connection states, or `all`.
          required: true
          explode: false
          schema: {type: array, minItems: 1, items: {type: string, enum: [all, active, pending, never_connected, disconnected]}}
        - name: older_than
          in: query
          description: >-
            The minimum time for which an agent has been silent, such as `7d`. For agents that
            never connected, the time of registration counts. `0s` selects all.
          schema: {type: string, format: timeframe, default: 7d}
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/os_platform"
        - $ref: "#/components/parameters/os_version"
        - $ref: "#/components/parameters/os_name"
        - $ref: "#/components/parameters/manager"
        - $ref: "#/components/parameters/agent_version"
        - $ref: "#/components/parameters/agent_group"
        - $ref: "#/components/parameters/node_name"
        - $ref: "#/components/parameters/agent_name"
        - $ref: "#/components/parameters/ip"
        - $ref: "#/components/parameters/registerIP"
      responses:
        "200": {$ref: "#/components/responses/NamesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:delete"]
      x-errors: [1013, 1121, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 1726, 1757, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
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
      summary: List agents
      description: >-
        Lists the agents of the whole cluster, by ID unless sorted otherwise. The master appears as
        agent 000.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/agent_status"
        - $ref: "#/components/parameters/q"
        - name: older_than
          in: query
          description: >-
            The minimum time for which an agent has been silent, such as `7d`. For agents that
            never connected, the time of registration counts. `0s` selects all.
          schema: {type: string, format: timeframe}
        - $ref: "#/components/parameters/os_platform"
        - $ref: "#/components/parameters/os_version"
        - $ref: "#/components/parameters/os_name"
        - $ref: "#/components/parameters/manager"
        - $ref: "#/components/parameters/agent_version"
        - $ref: "#/components/parameters/agent_group"
        - $ref: "#/components/parameters/node_name"
        - $ref: "#/components/parameters/agent_name"
        - $ref: "#/components/parameters/ip"
        - $ref: "#/components/parameters/registerIP"
        - name: group_config_status
          in: query
          description: Only agents that have, or don't have, the current files of their groups.
          schema: {type: string, enum: [synced, not synced]}
        - $ref: "#/components/parameters/distinct"
      responses:
        "200": {$ref: "#/components/responses/AgentsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:read"]
      x-errors: [1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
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
      summary: Register an agent
      description: Registers an agent under the next free ID, and returns the key to import on it.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/AddAgentBody"}
      responses:
        "200": {$ref: "#/components/responses/NewAgentAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:create"]
      x-errors: [1013, 1121, 1705, 1706, 1708, 1709, 1725, 1726, 1738, 4000, 6002]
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
      summary: Get an agent's active configuration
      description: >-
        Asks an active agent for one part of the configuration that it runs with. A `configuration`
        that doesn't belong to the `component` is error 1128.
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/component"
        - $ref: "#/components/parameters/configuration"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/ObjectAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:read"]
      x-errors: [1013, 1101, 1116, 1117, 1118, 1121, 1128, 1307, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1701, 1724, 1735, 1740, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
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
      summary: Remove an agent from groups
      description: >-
        Removes the agent from the listed groups, or from all. The affected items are the group
        names. An agent without any other group returns to `default`.
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/groups_list"
      responses:
        "200": {$ref: "#/components/responses/NamesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:modify_group", "group:modify_assignments"]
      x-errors: [1701, 1703, 4000]
      x-item-errors: [1013, 1014, 1121, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1701, 1703, 1710, 1722, 1724, 1734, 1745, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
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
      summary: Check an agent's shared configuration
      description: >-
        Says whether the agent has the current files of its groups. Use `group_config_status` of
        `GET /agents` instead.
      deprecated: true
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/GroupSyncAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:read"]
      x-errors: [4000]
      x-item-errors: [1013, 1014, 1121, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1701, 1703, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-calls:
        - function: wazuh.agent.get_agents_sync_group
          type: local_master
          arguments:
            agent_list: {from: agent_id, wrapped: true}

  /agents/{agent_id}/group/{group_id}:
    delete:
      operationId: removeAgentFromGroup
      tags: [Agents]
      summary: Remove an agent from a group
      description: >-
        An agent without any other group returns to `default`. It can't leave `default` if that is
        its only group (error 1745).
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/group_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/MessageAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:modify_group", "group:modify_assignments"]
      x-errors: [1013, 1121, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1701, 1703, 1710, 1722, 1724, 1734, 1745, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-calls:
        - function: wazuh.agent.remove_agent_from_group
          type: local_master
          arguments:
            agent_list: {from: agent_id, wrapped: true}
            group_list: {from: group_id, wrapped: true}

    put:
      operationId: addAgentToGroup
      tags: [Agents]
      summary: Add an agent to a group
      description: >-
        Appends the group to the agent's groups. The settings of a later group override those of an
        earlier one. An agent can be in 128 groups.
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/group_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/force_single_group"
      responses:
        "200": {$ref: "#/components/responses/NamesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Get an agent's key
      description: >-
        Returns the key in the form that an agent imports. Whoever has it can pose as the agent.
        Unless a policy names `agent:read_key`, it follows `agent:read` only in roles that manage agents.
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/AgentKeysAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:read", "agent:read_key"]
      x-errors: [4000]
      x-item-errors: [1013, 1014, 1121, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1701, 1703, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-calls:
        - function: wazuh.agent.get_agents_keys
          type: local_master
          arguments:
            agent_list: {from: agent_id, wrapped: true}

  /agents/{agent_id}/restart:
    put:
      operationId: restartAgent
      tags: [Agents]
      summary: Restart an agent
      description: >-
        Sends the restart command to an active agent. The answer doesn't wait for the restart.
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/NamesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:restart"]
      x-errors: [1010, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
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
      summary: Get the manager's counters for an agent
      description: Returns what the agent's node has counted for it, with one item for each daemon.
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - name: daemons_list
          in: query
          description: The daemons whose counters to return. The default is all of them.
          explode: false
          schema: {type: array, items: {type: string, enum: [wazuh-analysisd, wazuh-remoted]}}
      responses:
        "200": {$ref: "#/components/responses/AgentDaemonStatsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:read"]
      x-errors: [1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1014, 1121, 1701, 1703, 1707, 4000]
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
      summary: Get an agent's own statistics
      description: >-
        Asks an active agent of version 4.2.0 or later for the counters of one of its components.
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - name: component
          in: path
          description: The part of the agent to ask.
          required: true
          schema: {type: string, enum: [logcollector, agent]}
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/ObjectsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:read"]
      x-errors: [4000]
      x-item-errors: [1013, 1014, 1015, 1117, 1118, 1121, 1307, 1310, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1701, 1724, 1735, 2003, 2004, 2005, 2006, 2007, 2009]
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
      summary: Upgrade agents
      description: >-
        Starts a task for each agent that upgrades it from a package repository. Follow the tasks
        with `GET /agents/upgrade_result`. The agents' nodes need `wazuh-modulesd`.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list_required"
        - name: wpk_repo
          in: query
          description: The repository to download the packages from, as a host name and path.
          schema: {type: string, format: path}
        - name: upgrade_version
          in: query
          description: The version to install. The default is the manager's.
          schema: {type: string, format: wazuh_version}
        - name: use_http
          in: query
          description: Download the packages over HTTP instead of HTTPS.
          schema: {type: boolean, default: false}
        - name: force
          in: query
          description: Also upgrade agents that have this version or a newer one.
          schema: {type: boolean, default: false}
        - name: package_type
          in: query
          description: The kind of package for Linux agents whose distribution doesn't tell it, or for all with `force`.
          schema: {type: string, enum: [rpm, deb]}
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/os_platform"
        - $ref: "#/components/parameters/os_version"
        - $ref: "#/components/parameters/os_name"
        - $ref: "#/components/parameters/manager"
        - $ref: "#/components/parameters/agent_version"
        - $ref: "#/components/parameters/agent_group"
        - $ref: "#/components/parameters/node_name"
        - $ref: "#/components/parameters/agent_name"
        - $ref: "#/components/parameters/ip"
        - $ref: "#/components/parameters/registerIP"
      responses:
        "200": {$ref: "#/components/responses/UpgradeTasksAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:upgrade"]
      x-errors: [1013, 1121, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 1811, 1823, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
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
            package_type:
            filters:
              members: {manager, version, group, node_name, name, ip, registerIP, os.version, os.name, os.platform}
            q:

  /agents/upgrade_custom:
    put:
      operationId: upgradeAgentsCustom
      tags: [Agents]
      summary: Upgrade agents from a file
      description: >-
        Starts a task for each agent that installs a WPK package from the agent's node. The file
        must exist on each of these nodes, and they need `wazuh-modulesd`.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list_required"
        - name: file_path
          in: query
          description: The absolute path of the WPK package, below the node's home directory.
          required: true
          schema: {type: string, format: wpk_path}
        - name: installer
          in: query
          description: >-
            The script in the package that installs it. The default is `upgrade.sh`, or
            `upgrade.bat` on Windows.
          schema: {type: string, format: alphanumeric}
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/os_platform"
        - $ref: "#/components/parameters/os_version"
        - $ref: "#/components/parameters/os_name"
        - $ref: "#/components/parameters/manager"
        - $ref: "#/components/parameters/agent_version"
        - $ref: "#/components/parameters/agent_group"
        - $ref: "#/components/parameters/node_name"
        - $ref: "#/components/parameters/agent_name"
        - $ref: "#/components/parameters/ip"
        - $ref: "#/components/parameters/registerIP"
      responses:
        "200": {$ref: "#/components/responses/UpgradeTasksAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:upgrade"]
      x-errors: [1013, 1121, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 1811, 1823, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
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
      summary: List the results of upgrades
      description: >-
        Returns the latest upgrade task of each agent. An agent without one fails with error 1813.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/os_platform"
        - $ref: "#/components/parameters/os_version"
        - $ref: "#/components/parameters/os_name"
        - $ref: "#/components/parameters/manager"
        - $ref: "#/components/parameters/agent_version"
        - $ref: "#/components/parameters/agent_group"
        - $ref: "#/components/parameters/node_name"
        - $ref: "#/components/parameters/agent_name"
        - $ref: "#/components/parameters/ip"
        - $ref: "#/components/parameters/registerIP"
      responses:
        "200": {$ref: "#/components/responses/UpgradeResultsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:upgrade"]
      x-errors: [1013, 1121, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 1811, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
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
      summary: Remove agents from a group
      description: Agents without any other group return to `default`.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list_required"
        - $ref: "#/components/parameters/group_id_in_query"
      responses:
        "200": {$ref: "#/components/responses/NamesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:modify_group", "group:modify_assignments"]
      x-errors: [1710, 4000]
      x-item-errors: [1013, 1014, 1121, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1701, 1703, 1710, 1722, 1724, 1734, 1745, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-calls:
        - function: wazuh.agent.remove_agents_from_group
          type: local_master
          arguments:
            agent_list: {from: agents_list, all-becomes: null}
            group_list: {from: group_id, wrapped: true}

    put:
      operationId: addAgentsToGroup
      tags: [Agents]
      summary: Add agents to a group
      description: >-
        Appends the group to the groups of the listed agents, or of all agents. A member of the
        group fails with error 1751.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
        - $ref: "#/components/parameters/group_id_in_query"
        - $ref: "#/components/parameters/force_single_group"
      responses:
        "200": {$ref: "#/components/responses/NamesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Restart the agents of a group
      description: Sends the restart command to the group's active agents, and skips the others.
      parameters:
        - $ref: "#/components/parameters/group_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/NamesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:restart"]
      x-errors: [1010, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1710, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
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
      summary: Delete groups
      description: >-
        Deletes groups with their files, and removes their agents from them. The group `default`
        can't be deleted (error 1712).
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - name: groups_list
          in: query
          description: The names of the groups, or `all`.
          required: true
          explode: false
          schema: {type: array, items: {type: string, format: group_names_or_all, minLength: 1}}
        - $ref: "#/components/parameters/wait_for_sync"
      responses:
        "200": {$ref: "#/components/responses/ChangesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: List groups
      description: >-
        Lists the groups by name, each with its number of agents and the checksums of its files.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/groups_list"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/hash_algorithm"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200": {$ref: "#/components/responses/GroupsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["group:read"]
      x-errors: [1400, 1401, 1402, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1723, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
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
      summary: Create a group
      description: >-
        Creates the group's directory below `etc/shared`, with an `agent.conf` that sets nothing. An
        existing group is error 1711.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/wait_for_sync"
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/CreateGroupBody"}
      responses:
        "200": {$ref: "#/components/responses/ChangeAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["group:create"]
      x-errors: [1005, 1711, 1713, 1722, 4000, 6002]
      x-calls:
        - function: wazuh.agent.create_group
          type: local_master
          arguments:
            group_id: {from-body: group_id}

  /groups/{group_id}/agents:
    get:
      operationId: listGroupAgents
      tags: [Groups]
      summary: List the agents of a group
      description: Takes the same fields as `GET /agents`. An unknown group is error 1710.
      parameters:
        - $ref: "#/components/parameters/group_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/agent_status"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200": {$ref: "#/components/responses/AgentsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:read", "group:read"]
      x-errors: [1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1710, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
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
      summary: Get a group's configuration
      description: >-
        Returns the group's `agent.conf` as JSON. Blocks with the same filters are merged.
      parameters:
        - $ref: "#/components/parameters/group_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
      responses:
        "200": {$ref: "#/components/responses/GroupConfigAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Replace a group's configuration
      description: >-
        Checks the text and stores it as the group's `agent.conf`. The group's agents then receive
        it.
      parameters:
        - $ref: "#/components/parameters/group_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/wait_for_sync"
      requestBody:
        description: The new `agent.conf`, in UTF-8.
        required: true
        content:
          application/xml:
            schema: {type: string}
      responses:
        "200": {$ref: "#/components/responses/ChangeAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["group:update_config"]
      x-errors: [1111, 1112, 1113, 1114, 1115, 1710, 1743, 2006, 2007, 4000, 6002]
      x-calls:
        - function: wazuh.agent.upload_group_file
          type: local_master
          arguments:
            group_list: {from: group_id, wrapped: true}
            file_data: {from-body: text}

  /groups/{group_id}/ephemeral:
    put:
      operationId: setGroupEphemeral
      tags: [Groups]
      summary: Make a group ephemeral
      description: >-
        An agent that is only in ephemeral groups raises no alert when it falls silent or stops, and
        is removed after the longest time of these groups. The group `default` can't be ephemeral.
      parameters:
        - $ref: "#/components/parameters/group_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/wait_for_sync"
        - name: remove_after
          in: query
          description: How long an agent may be disconnected, such as `30m`, `12h` or `7d`. At most `365d`.
          required: true
          schema: {type: string}
      responses:
        "200": {$ref: "#/components/responses/ChangeAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["group:update_config", "agent:delete"]
      x-errors: [1005, 1710, 2160, 4000, 6002]
      x-calls:
        - function: testudo.groups.set_ephemeral
          type: local_master
          arguments: {group_id, remove_after}
    delete:
      operationId: unsetGroupEphemeral
      tags: [Groups]
      summary: Make a group ordinary again
      description: Its agents then raise an alert when they fall silent, and aren't removed.
      parameters:
        - $ref: "#/components/parameters/group_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/wait_for_sync"
      responses:
        "200": {$ref: "#/components/responses/ChangeAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["group:update_config"]
      x-errors: [1005, 1710, 4000, 6002]
      x-calls:
        - function: testudo.groups.unset_ephemeral
          type: local_master
          arguments: {group_id}

  /groups/{group_id}/files:
    get:
      operationId: listGroupFiles
      tags: [Groups]
      summary: List the files of a group
      description: >-
        Lists the files in the group's directory, and the `ar.conf` that all agents receive, each
        with its checksum.
      parameters:
        - $ref: "#/components/parameters/group_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/hash_algorithm"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200": {$ref: "#/components/responses/GroupFilesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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

  /groups/{group_id}/files/{file_name}:
    get:
      operationId: getGroupFile
      tags: [Groups]
      summary: Get a group's file
      description: >-
        Parses the file; the shape of `data` depends on the parser. With `raw=true`, returns the
        file as it is stored: as `application/xml` for `agent.conf` and `*.xml`, and otherwise as
        `text/plain`.
      parameters:
        - $ref: "#/components/parameters/group_id"
        - $ref: "#/components/parameters/file_name"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/parser"
        - $ref: "#/components/parameters/raw"
      responses:
        "200": {$ref: "#/components/responses/GroupFileAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["group:read"]
      x-errors: [1006, 1101, 1104, 1710, 4000]
      x-calls:
        - function: wazuh.agent.get_file_conf
          type: local_master
          arguments:
            group_list: {from: group_id, wrapped: true}
            filename: file_name
            type_conf: type
            raw:

  /groups/{group_id}/files/{file_name}/json:
    get:
      operationId: getGroupFileJSON
      tags: [Groups]
      summary: Get a group's file as JSON
      description: Parses the file. The shape of `data` depends on the parser.
      parameters:
        - $ref: "#/components/parameters/group_id"
        - $ref: "#/components/parameters/file_name"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/parser"
      responses:
        "200": {$ref: "#/components/responses/ValueAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Get a group's file as text
      description: Returns the file as it is stored.
      parameters:
        - $ref: "#/components/parameters/group_id"
        - $ref: "#/components/parameters/file_name"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/parser"
      responses:
        "200": {$ref: "#/components/responses/XMLAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Register an agent with a given ID and key
      description: >-
        Use it to move an agent from another manager. A missing ID or key is generated. With
        `force.enabled`, the agent may replace one with the same name, address or ID.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/InsertAgentBody"}
      responses:
        "200": {$ref: "#/components/responses/NewAgentAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:create"]
      x-errors: [1013, 1121, 1705, 1706, 1708, 1709, 1725, 1726, 1738, 4000, 6002]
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
      summary: Register an agent by name
      description: Registers an agent that may connect from any address.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - name: agent_name
          in: query
          description: The name of the new agent.
          required: true
          schema: {type: string, format: names, maxLength: 128}
      responses:
        "200": {$ref: "#/components/responses/NewAgentAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: List agents without a group
      description: Takes the same fields as `GET /agents`, and leaves out agent 000.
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
        "200": {$ref: "#/components/responses/AgentsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:read"]
      x-errors: [1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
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
      summary: Restart the agents of a node
      description: Sends the restart command to the active agents that report to the node.
      parameters:
        - $ref: "#/components/parameters/node_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/NamesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["cluster:read", "agent:restart"]
      x-errors: [1010, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 3013, 4000]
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
      summary: List outdated agents
      description: >-
        Lists the agents whose version differs from the manager's. If the master's version is below
        4.9.0, the default fields are ID, name and version.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/q"
      responses:
        "200": {$ref: "#/components/responses/AgentsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:read"]
      x-errors: [1013, 1121, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1701, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-calls:
        - function: wazuh.agent.get_outdated_agents
          type: local_master
          arguments:
            offset:
            limit:
            sort: {from: sort, form: sort}
            search: {from: search, form: search}
            select:
            q:

  /agents/reconnect:
    put:
      operationId: reconnectAgents
      tags: [Agents]
      summary: Make agents reconnect
      description: >-
        Tells active agents to close their connection and open a new one. Behind a load balancer,
        this spreads them over the nodes again.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
      responses:
        "200": {$ref: "#/components/responses/NamesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:reconnect"]
      x-errors: [1010, 4000]
      x-item-errors: [1012, 1013, 1014, 1121, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1701, 1703, 1707, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-calls:
        - function: wazuh.agent.reconnect_agents
          type: distributed_master
          broadcast: all-agents
          arguments: {agent_list: agents_list}

  /agents/restart:
    put:
      operationId: restartAgents
      tags: [Agents]
      summary: Restart agents
      description: >-
        Sends the restart command to active agents. The answer doesn't wait for the restarts.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
      responses:
        "200": {$ref: "#/components/responses/NamesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:restart"]
      x-errors: [1010, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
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
      summary: Count agents by field values
      description: >-
        Returns each combination of the fields' values, with the number of its agents in `count`. A
        missing value appears as `unknown`. The total is the number of agents, not of combinations.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - name: fields
          in: query
          description: The fields to count by. The default is all fields.
          explode: false
          schema: {type: array, items: {type: string, format: names}}
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/q"
      responses:
        "200": {$ref: "#/components/responses/ObjectsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:read"]
      x-errors: [1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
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
      summary: List the agents' platforms
      description: >-
        Returns each operating system platform that an agent has reported, such as `ubuntu`.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/NamesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:read"]
      x-errors: [1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-calls:
        - function: wazuh.agent.get_agents_summary_os
          type: local_master

  /agents/summary/status:
    get:
      operationId: getAgentSummary
      tags: [Agents]
      summary: Count agents by state
      description: >-
        Counts the agents by connection state, and by whether they have their groups' current files.
        Agent 000 isn't counted.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/AgentSummaryAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:read"]
      x-errors: [1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-calls:
        - function: wazuh.agent.get_agents_summary_status
          type: local_master

  /agents/summary:
    get:
      operationId: countAgents
      tags: [Agents]
      summary: Count agents by state, system and group
      description: >-
        Counts the agents by connection state (`status`), and in the five most frequent platforms
        (`os`) and groups (`groups`). Agent 000 isn't counted. A Wazuh master before 4.13.0 fails
        with error 3094.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
      responses:
        "200": {$ref: "#/components/responses/ObjectAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:read"]
      x-errors: [2003, 2005, 2007, 3094, 4000]
      x-calls:
        - function: wazuh.agent.get_agents_summary
          type: local_master
          async: true
          arguments: {agent_list: agents_list}

  /agents/uninstall:
    get:
      operationId: checkUninstall
      tags: [Agents]
      summary: Check the permission to uninstall agents
      description: >-
        Succeeds if the user may uninstall agents, and changes nothing. An agent with
        `<anti_tampering>` calls it before its package is removed.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/MessageAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:uninstall"]
      x-errors: [3023, 4000]
      x-calls:
        - function: wazuh.agent.check_uninstall_permission
          type: local_any

  /ciscat/{agent_id}/results:
    get:
      operationId: listCiscatResults
      tags: [Ciscat]
      summary: List an agent's CIS-CAT results
      description: Returns the totals of the CIS-CAT scans that the agent has reported.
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
        "200": {$ref: "#/components/responses/CiscatResultsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["ciscat:read"]
      x-errors: [1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 2090, 4000]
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

  /commands/{command}:
    get:
      operationId: getCommandReport
      tags: [Cluster]
      summary: Get a report for a command of testudo
      description: >-
        Serves commands such as `testudo status --url`, and changes nothing. Only Testudo has this
        operation. It needs `cluster:read` on all nodes, and for some reports further permissions.
        Requests and answers belong to the commands, so scripts should use those with `--json`.
      parameters:
        - $ref: "#/components/parameters/command"
        - $ref: "#/components/parameters/command_request"
        - name: local
          in: query
          description: Ask the node that receives the request, and not the master.
          schema: {type: boolean, default: false}
        - $ref: "#/components/parameters/pretty"
      responses:
        "200": {$ref: "#/components/responses/CommandAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["cluster:read"]
      x-errors: [1000, 3023, 4000]
      x-calls:
        - function: testudo.commands.get_report
          type: local_master
          time-limit: never
          arguments: {command, request}

    post:
      operationId: runCommand
      tags: [Cluster]
      summary: Make a change for a command of testudo
      description: >-
        Serves commands such as `testudo ctl drain --url`, on the master. Only Testudo has this
        operation. The permissions depend on the command and its request. A change that concerns the
        cluster's secrets needs `cluster:update_config` on all nodes, and `security:update_config`.
      parameters:
        - $ref: "#/components/parameters/command"
        - $ref: "#/components/parameters/command_request"
        - $ref: "#/components/parameters/pretty"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/RunCommandBody"}
      responses:
        "200": {$ref: "#/components/responses/CommandAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["cluster:read", "cluster:restart", "cluster:update_config", "security:update_config", "agent:create", "logtest:run"]
      x-errors: [1000, 3023, 4000, 6002]
      x-calls:
        - function: testudo.commands.make_change
          type: local_master
          time-limit: never
          arguments:
            command:
            request:
            secret: {from-body: secret}

  /cluster/local/info:
    get:
      operationId: getLocalNode
      tags: [Cluster]
      summary: Identify this node
      description: Returns the name and role of the node that answers, and the name of its cluster.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/LocalNodeAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: List nodes
      description: Lists the master and the workers that are connected to it.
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
          description: Only nodes with this role.
          schema: {type: string, enum: [worker, master]}
        - $ref: "#/components/parameters/nodes_list"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200": {$ref: "#/components/responses/NodesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Get the health of nodes
      description: >-
        Returns each connected node's number of active agents and, for workers, the times of the
        latest synchronisations.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/nodes_list"
      responses:
        "200": {$ref: "#/components/responses/HealthAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Compare the nodes' rulesets
      description: >-
        Says for each node whether its custom rules, decoders and lists equal the master's.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/nodes_list"
      responses:
        "200": {$ref: "#/components/responses/RulesetSyncAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Check whether the cluster runs
      description: >-
        Also works on a manager without a cluster, where most other operations below `/cluster` fail
        with error 3013.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/ClusterStatusAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["cluster:status"]
      x-errors: [3004, 3006, 4000]
      x-calls:
        - function: wazuh.cluster.get_status_json
          type: local_master

  /cluster/local/config:
    get:
      operationId: getLocalClusterConfig
      tags: [Cluster]
      summary: Get this node's cluster settings
      description: >-
        Returns the `<cluster>` section of the node that answers, with defaults filled in. The
        answer includes the cluster's key.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/ClusterConfigAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Get the API settings of nodes
      description: Returns each node's `api.yaml`, with defaults filled in.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/nodes_list"
      responses:
        "200": {$ref: "#/components/responses/APIConfigsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Get the daemon states of a node
      description: >-
        Returns one item that maps the name of each Wazuh daemon to its state. A daemon that Testudo
        replaces is `running` while its replacement runs.
      parameters:
        - $ref: "#/components/parameters/node_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/DaemonStatesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Get the version and time zone of a node
      description: Returns one item with the version, home directory and time zone.
      parameters:
        - $ref: "#/components/parameters/node_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/NodeInfoAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Get the ossec.conf of a node
      description: >-
        Returns the file as one item, by section, or as XML with `raw=true`. The file may have
        changed since the node started.
      parameters:
        - $ref: "#/components/parameters/node_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/raw"
        - $ref: "#/components/parameters/section"
        - $ref: "#/components/parameters/field"
      responses:
        "200": {$ref: "#/components/responses/XMLFileAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Replace the ossec.conf of a node
      description: >-
        Checks the new file and keeps the old one if it is invalid; the reason is then a failed
        item. The file takes effect at the next restart, and isn't copied to other nodes.
      parameters:
        - $ref: "#/components/parameters/node_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        description: The new `ossec.conf`, in UTF-8.
        required: true
        content:
          application/octet-stream:
            schema: {type: string}
      responses:
        "200": {$ref: "#/components/responses/NamesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["cluster:update_config"]
      x-errors: [1013, 1014, 1901, 1904, 1912, 3013, 4000, 6002]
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
      summary: Get the counters of a node
      description: Returns one item for each daemon, with its counters since its start.
      parameters:
        - $ref: "#/components/parameters/node_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/daemons_list"
      responses:
        "200": {$ref: "#/components/responses/DaemonStatsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["cluster:read"]
      x-errors: [3013, 4000]
      x-item-errors: [1014, 1121, 1730, 4000]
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
      summary: Get a day's alert counts of a node
      description: >-
        Returns one item for each completed hour of the day. A day without statistics is error 1308.
      parameters:
        - $ref: "#/components/parameters/node_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/date"
      responses:
        "200": {$ref: "#/components/responses/HourTotalsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Get the hourly event averages of a node
      description: Returns the average number of events for each hour of the day.
      parameters:
        - $ref: "#/components/parameters/node_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/HourlyAveragesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Get the weekly event averages of a node
      description: >-
        Returns seven items, each with one member from `Sun` to `Sat`. Its `hours` are the average
        numbers of events in each hour of that day.
      parameters:
        - $ref: "#/components/parameters/node_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/ObjectsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Get the analysis state file of a node
      description: >-
        Returns the counters in `var/run/wazuh-analysisd.state`. Use `daemons/stats` instead.
      deprecated: true
      parameters:
        - $ref: "#/components/parameters/node_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/CountersAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Get the agent listener's state file of a node
      description: >-
        Returns the counters in `var/run/wazuh-remoted.state`. Use `daemons/stats` instead.
      deprecated: true
      parameters:
        - $ref: "#/components/parameters/node_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/CountersAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: List the log entries of a node
      description: Reads the last 2,000 lines of `logs/ossec.log`, newest first.
      parameters:
        - $ref: "#/components/parameters/node_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/log_limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/tag"
        - $ref: "#/components/parameters/log_level"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200": {$ref: "#/components/responses/LogEntriesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Count the log entries of a node
      description: >-
        Counts the last 2,000 lines of `logs/ossec.log`. Each item maps one tag to its counts by
        level.
      parameters:
        - $ref: "#/components/parameters/node_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/ObjectsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Restart nodes
      description: Tells the nodes to restart. The answer doesn't wait for the restarts.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/nodes_list"
      responses:
        "200": {$ref: "#/components/responses/NamesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["cluster:read", "cluster:restart"]
      x-errors: [1014, 1901, 1902, 3013, 4000]
      x-item-errors: [1730, 4000]
      x-calls:
        - function: wazuh.manager.restart
          type: distributed_master
          broadcast: all-nodes
          node-list: true
          arguments: {node_list: nodes_list}

  /cluster/analysisd/reload:
    put:
      operationId: reloadNodes
      tags: [Cluster]
      summary: Reload the ruleset of nodes
      description: >-
        Has the nodes load their rules, decoders and lists again. A Testudo node answers after the
        reload, with its warnings, or fails with error 1914 and keeps its previous ruleset. A Wazuh
        worker answers at once, and reloads after its next check of the files. A Wazuh node before
        4.13.0 fails with error 3094.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/nodes_list"
      responses:
        "200": {$ref: "#/components/responses/ReloadsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["cluster:read", "cluster:restart"]
      x-errors: [3013, 3094, 4000]
      x-item-errors: [1730, 1914, 3094, 4000]
      x-calls:
        - function: wazuh.analysis.reload_ruleset
          type: distributed_master
          async: true
          broadcast: all-nodes
          node-list: true
          arguments: {node_list: nodes_list}

  /cluster/configuration/validation:
    get:
      operationId: validateNodeConfigs
      tags: [Cluster]
      summary: Check the configuration of nodes
      description: >-
        Each node checks the configuration that it would start with. A node with errors is a failed
        item with error 1908.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/nodes_list"
      responses:
        "200": {$ref: "#/components/responses/ValidationsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Get the active configuration of a node
      description: >-
        Returns one part of the configuration that a component runs with. A `configuration` that
        doesn't belong to the `component` is error 1128.
      parameters:
        - $ref: "#/components/parameters/node_id"
        - $ref: "#/components/parameters/component"
        - $ref: "#/components/parameters/configuration"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/ObjectsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: List CDB lists with their entries
      description: >-
        Returns the lists that rules can look values up in, each with all its keys and values.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/relative_dirname"
        - $ref: "#/components/parameters/filenames"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200": {$ref: "#/components/responses/ListsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Get a list file
      description: Returns one item that maps keys to values, or the file's text with `raw=true`.
      parameters:
        - $ref: "#/components/parameters/list_filename"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/raw"
      responses:
        "200": {$ref: "#/components/responses/ListFileAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Upload a list file
      description: >-
        Stores the list in `etc/lists` on the master, which sends it to the workers. A malformed
        line is a failed item with error 1800.
      parameters:
        - $ref: "#/components/parameters/list_filename"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/overwrite"
        - $ref: "#/components/parameters/wait_for_sync"
      requestBody:
        description: The list in UTF-8, with one `key:value` on each line.
        required: true
        content:
          application/octet-stream:
            schema: {type: string}
      responses:
        "200": {$ref: "#/components/responses/ChangesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["lists:update", "lists:delete"]
      x-errors: [1005, 1912, 4000, 6002]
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
      summary: Delete a list file
      description: >-
        Deletes the list and its compiled form on the master. The workers then delete their copies.
      parameters:
        - $ref: "#/components/parameters/list_filename"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/wait_for_sync"
      responses:
        "200": {$ref: "#/components/responses/ChangesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: List the files of CDB lists
      description: Returns the name and directory of each list, without its entries.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/relative_dirname"
        - $ref: "#/components/parameters/filenames"
      responses:
        "200": {$ref: "#/components/responses/FilesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Test an event against the ruleset
      description: >-
        Decodes one event on the master and matches it against the rules, without raising an alert.
        Send the returned token with later events to test rules that depend on earlier ones.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/RunLogtestBody"}
      responses:
        "200": {$ref: "#/components/responses/LogtestAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["logtest:run"]
      x-errors: [1013, 1121, 4000, 6002, 7000]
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
      summary: End a test session
      description: Frees the session's state before it expires. The answer has the Sigma correlations that fire at the end of their windows.
      parameters:
        - name: token
          in: path
          description: The token of the session.
          required: true
          schema: {type: string, format: alphanumeric}
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/LogtestAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Get the daemon states of this node
      description: >-
        Returns one item that maps the name of each Wazuh daemon to its state. A daemon that Testudo
        replaces is `running` while its replacement runs.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/DaemonStatesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["manager:read"]
      x-errors: [1913, 4000]
      x-calls:
        - function: wazuh.manager.get_status
          type: local_any

  /manager/info:
    get:
      operationId: getManagerInfo
      tags: [Manager]
      summary: Get the version and time zone of this node
      description: Returns one item with the version, home directory and time zone.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/NodeInfoAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["manager:read"]
      x-errors: [4000]
      x-calls:
        - function: wazuh.manager.get_basic_info
          type: local_any

  /manager/configuration:
    get:
      operationId: getManagerConfig
      tags: [Manager]
      summary: Get the ossec.conf of this node
      description: >-
        Returns the file as one item, by section, or as XML with `raw=true`. The file may have
        changed since the node started.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/raw"
        - $ref: "#/components/parameters/section"
        - $ref: "#/components/parameters/field"
        - name: distinct
          in: query
          description: Return repeated directories of the section `ruleset` only once.
          schema: {type: boolean, default: false}
      responses:
        "200": {$ref: "#/components/responses/XMLFileAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Replace the ossec.conf of this node
      description: >-
        Checks the new file and keeps the old one if it is invalid; the reason is then a failed
        item. The file takes effect at the next restart, and isn't copied to other nodes.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        description: The new `ossec.conf`, in UTF-8.
        required: true
        content:
          application/octet-stream:
            schema: {type: string}
      responses:
        "200": {$ref: "#/components/responses/NamesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["manager:update_config"]
      x-errors: [1013, 1014, 1901, 1904, 1912, 4000, 6002]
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
      summary: Get the counters of this node
      description: Returns one item for each daemon, with its counters since its start.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/daemons_list"
      responses:
        "200": {$ref: "#/components/responses/DaemonStatsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["manager:read"]
      x-errors: [4000]
      x-item-errors: [1014, 1121]
      x-calls:
        - function: wazuh.stats.get_daemons_stats
          type: local_any
          arguments:
            daemons_list: {from: daemons_list, default: []}

  /manager/stats:
    get:
      operationId: getManagerStats
      tags: [Manager]
      summary: Get a day's alert counts of this node
      description: >-
        Returns one item for each completed hour of the day. A day without statistics is error 1308.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/date"
      responses:
        "200": {$ref: "#/components/responses/HourTotalsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Get the hourly event averages of this node
      description: Returns the average number of events for each hour of the day.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/HourlyAveragesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["manager:read"]
      x-errors: [4000]
      x-calls:
        - function: wazuh.stats.hourly
          type: local_any

  /manager/stats/weekly:
    get:
      operationId: getManagerWeeklyStats
      tags: [Manager]
      summary: Get the weekly event averages of this node
      description: >-
        Returns seven items, each with one member from `Sun` to `Sat`. Its `hours` are the average
        numbers of events in each hour of that day.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/ObjectsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["manager:read"]
      x-errors: [4000]
      x-calls:
        - function: wazuh.stats.weekly
          type: local_any

  /manager/stats/analysisd:
    get:
      operationId: getManagerAnalysisdStats
      tags: [Manager]
      summary: Get the analysis state file of this node
      description: >-
        Returns the counters in `var/run/wazuh-analysisd.state`. Use `daemons/stats` instead.
      deprecated: true
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/CountersAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Get the agent listener's state file of this node
      description: >-
        Returns the counters in `var/run/wazuh-remoted.state`. Use `daemons/stats` instead.
      deprecated: true
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/CountersAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: List the log entries of this node
      description: Reads the last 2,000 lines of `logs/ossec.log`, newest first.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/log_limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/tag"
        - $ref: "#/components/parameters/log_level"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200": {$ref: "#/components/responses/LogEntriesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Count the log entries of this node
      description: >-
        Counts the last 2,000 lines of `logs/ossec.log`. Each item maps one tag to its counts by
        level.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/ObjectsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["manager:read"]
      x-errors: [1013, 1020, 1101, 1116, 1117, 1118, 1121, 1307, 4000]
      x-calls:
        - function: wazuh.manager.ossec_log_summary
          type: local_any

  /manager/api/config:
    get:
      operationId: getAPIConfig
      tags: [Manager]
      summary: Get the API settings of this node
      description: Returns the node's `api.yaml`, with defaults filled in.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/APIConfigsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["manager:read_api_config"]
      x-errors: [4000]
      x-calls:
        - function: wazuh.manager.get_api_config
          type: local_any

  /manager/restart:
    put:
      operationId: restartManager
      tags: [Manager]
      summary: Restart this node
      description: Tells the node that answers to restart. The answer doesn't wait for the restart.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/NamesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["manager:read", "manager:restart"]
      x-errors: [1014, 1901, 1902, 4000]
      x-calls:
        - function: wazuh.manager.restart
          type: local_any

  /manager/analysisd/reload:
    put:
      operationId: reloadManager
      tags: [Manager]
      summary: Reload the ruleset of this node
      description: >-
        Has the node that answers load its rules, decoders and lists again, and returns the
        warnings. After error 1914, the node keeps its previous ruleset.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/ReloadsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["manager:read", "manager:restart"]
      x-errors: [4000]
      x-item-errors: [1914]
      x-calls:
        - function: wazuh.analysis.reload_ruleset
          type: local_any
          async: true

  /manager/version/check:
    get:
      operationId: checkVersion
      tags: [Manager]
      summary: Get the version and known updates
      description: >-
        Returns the version that the node presents. Testudo asks no vendor for updates, so
        `update_check` is false and no update is listed.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - name: force_query
          in: query
          description: Has no effect, as in Wazuh when its check for updates is off.
          schema: {type: boolean, default: false}
      responses:
        "200": {$ref: "#/components/responses/ObjectAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-calls:
        - function: wazuh.manager.get_update_information
          type: local_any

  /manager/configuration/validation:
    get:
      operationId: validateManagerConfig
      tags: [Manager]
      summary: Check the configuration of this node
      description: >-
        Checks the configuration that the node would start with. Errors are reported as a failed
        item with error 1908.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/ValidationsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Get the active configuration of this node
      description: >-
        Returns one part of the configuration that a component runs with. A `configuration` that
        doesn't belong to the `component` is error 1128.
      parameters:
        - $ref: "#/components/parameters/component"
        - $ref: "#/components/parameters/configuration"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/ObjectsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: List threat groups
      description: Lists the groups of attackers, each with the IDs of its software and techniques.
      parameters:
        - name: group_ids
          in: query
          description: Only the groups with these IDs.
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
        "200": {$ref: "#/components/responses/MitreObjectsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Get the version of the ATT&CK database
      description: Returns items with a `key` and a `value`.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/ObjectsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["mitre:read"]
      x-errors: [1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-calls:
        - function: wazuh.mitre.mitre_metadata
          type: local_any

  /mitre/mitigations:
    get:
      operationId: listMitreMitigations
      tags: [MITRE]
      summary: List mitigations
      description: >-
        Lists the countermeasures, each with the IDs of the techniques that it works against.
      parameters:
        - name: mitigation_ids
          in: query
          description: Only the mitigations with these IDs.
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
        "200": {$ref: "#/components/responses/MitreObjectsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: List references
      description: >-
        Lists the sources that ATT&CK cites. The `id` of an item is that of the citing object.
      parameters:
        - name: reference_ids
          in: query
          description: Only the references of the objects with these IDs.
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
        "200": {$ref: "#/components/responses/MitreObjectsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: List malware and tools
      description: >-
        Lists the software that attackers use, each with the IDs of its groups and techniques.
      parameters:
        - name: software_ids
          in: query
          description: Only the software with these IDs.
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
        "200": {$ref: "#/components/responses/MitreObjectsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: List tactics
      description: Lists the goals of attackers, each with the IDs of its techniques.
      parameters:
        - name: tactic_ids
          in: query
          description: Only the tactics with these IDs.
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
        "200": {$ref: "#/components/responses/MitreObjectsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: List techniques
      description: >-
        Lists the methods of attackers. Without the database, it lists the IDs of the techniques
        that enabled rules name.
      parameters:
        - name: technique_ids
          in: query
          description: Only the techniques with these IDs.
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
        "200": {$ref: "#/components/responses/MitreObjectsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Start a rootcheck scan
      description: >-
        Tells active agents to scan for rootkits and policy violations. The answer doesn't wait for
        the scans.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
      responses:
        "200": {$ref: "#/components/responses/NamesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["rootcheck:run"]
      x-errors: [1010, 1012, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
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
      summary: List an agent's rootcheck findings
      description: Returns the most recently reported findings first.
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
        - name: status
          in: query
          description: Only findings that are `outstanding` or `solved`, or `all`.
          schema: {type: string, format: alphanumeric}
        - $ref: "#/components/parameters/pci_dss"
        - name: cis
          in: query
          description: Only findings that cover this CIS requirement.
          schema: {type: string, format: alphanumeric}
      responses:
        "200": {$ref: "#/components/responses/FindingsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["rootcheck:read"]
      x-errors: [1013, 1121, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1701, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [2090, 4000]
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
      summary: Delete an agent's rootcheck findings
      description: The agent reports current findings again in its next scan.
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/NamesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Get the time of an agent's last rootcheck scan
      description: Both times are null before the first scan, and `end` is null during a scan.
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/ScanTimesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["rootcheck:read"]
      x-errors: [1013, 1121, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1701, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [2090, 4000]
      x-calls:
        - function: wazuh.rootcheck.get_last_scan
          type: distributed_master
          arguments:
            agent_list: {from: agent_id, wrapped: true}

  /rules:
    get:
      operationId: listRules
      tags: [Rules]
      summary: List rules
      description: >-
        Lists the XML and Sigma rules in the rule files of the node that answers, by ID. A Sigma rule
        that is left out is disabled.
      parameters:
        - name: rule_ids
          in: query
          description: Only the rules with these IDs.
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
        - $ref: "#/components/parameters/file_status"
        - name: group
          in: query
          description: Only rules in this rule group.
          schema: {type: string, format: alphanumeric}
        - name: level
          in: query
          description: Only rules of this level or range of levels, such as `7` or `10-15`.
          schema: {type: string, format: range}
        - $ref: "#/components/parameters/filenames"
        - $ref: "#/components/parameters/relative_dirname"
        - $ref: "#/components/parameters/pci_dss"
        - name: gdpr
          in: query
          description: Only rules that cover this GDPR requirement.
          schema: {type: string, format: alphanumeric}
        - name: gpg13
          in: query
          description: Only rules that cover this GPG 13 requirement.
          schema: {type: string, format: alphanumeric}
        - name: hipaa
          in: query
          description: Only rules that cover this HIPAA requirement.
          schema: {type: string, format: alphanumeric}
        - name: nist-800-53
          in: query
          description: Only rules that cover this NIST 800-53 control.
          schema: {type: string, format: alphanumeric}
        - name: tsc
          in: query
          description: Only rules that cover this Trust Services criterion.
          schema: {type: string, format: alphanumeric}
        - name: mitre
          in: query
          description: Only rules that name this ATT&CK technique, such as `T1110`.
          schema: {type: string, format: alphanumeric}
        - $ref: "#/components/parameters/distinct"
      responses:
        "200": {$ref: "#/components/responses/RulesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["rules:read"]
      x-errors: [1101, 1102, 1103, 1106, 1113, 1202, 1203, 1207, 1400, 1401, 1402, 1403, 1405, 1406, 1407, 1724, 4000]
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
      summary: List rule groups
      description: Returns each group name that a rule has.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
      responses:
        "200": {$ref: "#/components/responses/NamesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["rules:read"]
      x-errors: [1101, 1102, 1103, 1106, 1113, 1202, 1203, 1207, 1400, 1401, 1402, 1403, 1405, 1406, 1407, 1724, 4000]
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
      summary: List the requirements that rules cover
      description: >-
        Returns each requirement of one standard that a rule names, such as `10.2.4` for PCI DSS.
      parameters:
        - name: requirement
          in: path
          description: The standard whose requirements to list.
          required: true
          schema: {type: string, enum: [pci_dss, gdpr, hipaa, nist-800-53, gpg13, tsc, mitre]}
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
      responses:
        "200": {$ref: "#/components/responses/NamesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["rules:read"]
      x-errors: [1101, 1102, 1103, 1106, 1113, 1202, 1203, 1207, 1400, 1401, 1402, 1403, 1405, 1406, 1407, 1724, 4000]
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
      summary: List rule files
      description: >-
        Lists the files in the configured rule directories, and the Sigma files below them. A file is
        disabled if `ossec.conf` excludes it.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/relative_dirname"
        - $ref: "#/components/parameters/rule_filenames"
        - $ref: "#/components/parameters/file_status"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200": {$ref: "#/components/responses/FilesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["rules:read"]
      x-errors: [1101, 1102, 1103, 1106, 1202, 1400, 1401, 1402, 1403, 1405, 1406, 1407, 1724, 4000]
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
      summary: Get a rule file
      description: >-
        Returns the file as one item, with an `@` before the names of attributes, or as XML with
        `raw=true`. A Sigma file has one item for each document, and its raw form is `text/plain`.
      parameters:
        - $ref: "#/components/parameters/rule_filename"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/raw"
        - $ref: "#/components/parameters/directory"
      responses:
        "200": {$ref: "#/components/responses/XMLFileAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["rules:read"]
      x-errors: [1101, 1102, 1103, 1106, 1202, 1400, 1401, 1402, 1403, 1405, 1406, 1407, 1724, 4000]
      x-item-errors: [1413, 1414, 1415, 4000]
      x-calls:
        - function: wazuh.rule.get_rule_file
          type: local_master
          arguments: {filename, raw, relative_dirname}

    put:
      operationId: putRuleFile
      tags: [Rules]
      summary: Upload a rule file
      description: >-
        Stores the file on the master, in `etc/rules` by default, if the ruleset loads with it. The
        master sends it to the workers. The stock ruleset can't be changed. A Sigma file must have no
        mistake; it can go into any directory below a configured one, which is created if necessary.
      parameters:
        - $ref: "#/components/parameters/rule_filename"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/overwrite"
        - $ref: "#/components/parameters/directory"
        - $ref: "#/components/parameters/wait_for_sync"
      requestBody:
        description: The rules, as XML or Sigma in UTF-8.
        required: true
        content:
          application/octet-stream:
            schema: {type: string}
      responses:
        "200": {$ref: "#/components/responses/ChangesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["rules:update", "rules:delete"]
      x-errors: [1005, 1912, 4000, 6002]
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
      summary: Delete a rule file
      description: >-
        Deletes the file on the master, from `etc/rules` by default. The workers then delete their
        copies.
      parameters:
        - $ref: "#/components/parameters/rule_filename"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/directory"
        - $ref: "#/components/parameters/wait_for_sync"
      responses:
        "200": {$ref: "#/components/responses/ChangesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["rules:delete"]
      x-errors: [4000]
      x-item-errors: [1101, 1102, 1103, 1106, 1906, 1907, 4000]
      x-calls:
        - function: wazuh.rule.delete_rule_file
          type: local_master
          arguments: {filename, relative_dirname}

  /files/text:
    get:
      operationId: getFileText
      tags: [Files]
      summary: Get a file's text and version
      description: >-
        Returns the master's file byte for byte. A file that doesn't exist has the version `none`.
        Credentials in an `agent.conf` are masked unless the user may change it. If the master lacks
        this operation, the node returns its own copy and says so in `read_only`.
      parameters:
        - $ref: "#/components/parameters/text_path"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/FileTextAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["rules:read", "decoders:read", "lists:read", "group:read"]
      x-errors: [1710, 2151, 4000]
      x-calls:
        - function: testudo.texts.get_text
          type: local_master
          arguments:
            path:
    put:
      operationId: putFileText
      tags: [Files]
      summary: Replace or create a file, unless it has changed
      description: >-
        Stores the text with the checks and permissions of an upload, but only if the master's file
        still has the given version.
      parameters:
        - $ref: "#/components/parameters/text_path"
        - $ref: "#/components/parameters/text_version"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        description: The new text, in UTF-8.
        required: true
        content:
          application/octet-stream:
            schema: {type: string}
      responses:
        "200": {$ref: "#/components/responses/MessageAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "409": {$ref: "#/components/responses/FileChanged"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["rules:update", "decoders:update", "lists:update", "group:update_config", "rules:delete", "decoders:delete", "lists:delete"]
      x-errors: [1112, 1113, 1114, 1710, 1800, 2150, 2151, 2152, 4000, 6002]
      x-calls:
        - function: testudo.texts.update_text
          type: local_master
          arguments:
            path:
            version:
            text: {from-body: text}
    delete:
      operationId: deleteFileText
      tags: [Files]
      summary: Delete a file, unless it has changed
      description: >-
        Deletes a file of rules, of decoders or a list, if it still has the given version and the
        ruleset loads without it.
      parameters:
        - $ref: "#/components/parameters/text_path"
        - $ref: "#/components/parameters/text_version"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/MessageAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "409": {$ref: "#/components/responses/FileChanged"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["rules:delete", "decoders:delete", "lists:delete"]
      x-errors: [1114, 1906, 2150, 2151, 2152, 4000]
      x-calls:
        - function: testudo.texts.delete_text
          type: local_master
          arguments:
            path:
            version:

  /files/check:
    post:
      operationId: checkFileText
      tags: [Files]
      summary: Check a text without storing it
      description: >-
        Returns the mistake for which the master would refuse the text, or else the findings of
        `testudo ruleset check` about it.
      parameters:
        - $ref: "#/components/parameters/text_path"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        description: The new text, in UTF-8.
        required: true
        content:
          application/octet-stream:
            schema: {type: string}
      responses:
        "200": {$ref: "#/components/responses/MistakesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["rules:update", "decoders:update", "lists:update", "group:update_config"]
      x-errors: [1710, 2151, 2152, 4000, 6002]
      x-calls:
        - function: testudo.texts.get_mistakes
          type: local_master
          arguments:
            path:
            text: {from-body: text}

  /settings:
    get:
      operationId: getSettings
      tags: [Settings]
      summary: Read settings
      description: >-
        Returns the master's settings: all of `testudo.yaml`, and the common options of `ossec.conf` under plain
        names. A secret only says whether it is set. The user needs the permission for all nodes.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - name: keys
          in: query
          description: Only these keys, or the keys of these sections, such as `retention`.
          style: form
          explode: false
          schema:
            type: array
            items: {type: string, maxLength: 200}
      responses:
        "200": {$ref: "#/components/responses/SettingsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["cluster:read"]
      x-errors: [2152, 2157, 4000]
      x-calls:
        - function: testudo.settings.get_settings
          type: local_master
          arguments: {keys}
    put:
      operationId: updateSettings
      tags: [Settings]
      summary: Change settings
      description: >-
        Sets and unsets keys in the master's files: all of them or, after a mistake, none. Other keys stay as they
        are. The answer says on which nodes the change is in force. The user needs the permission for all nodes,
        and `security:update_config` for the sections `backup`, `sso` and `users`. A key that names a file or a
        program is refused.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/SettingChanges"}
      responses:
        "200": {$ref: "#/components/responses/SettingsOutcomeAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "409": {$ref: "#/components/responses/SettingChanged"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["cluster:update_config"]
      x-errors: [2152, 2155, 2156, 4000]
      x-calls:
        - function: testudo.settings.update_settings
          type: local_master
          arguments:
            changes: {from-body: changes}

  /trusted-addresses:
    get:
      operationId: listTrustedAddresses
      tags: [Trust]
      summary: List the trusted addresses
      description: >-
        Lists the trusted addresses and networks, the newest first. `address:trust` permits this too.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/TrustedAddressesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["lists:read"]
      x-errors: [4000]
      x-calls:
        - function: testudo.trust.get_trusted
          type: local_master
    post:
      operationId: addTrustedAddress
      tags: [Trust]
      summary: Trust an address or a network
      description: >-
        Adds an entry, or replaces its reason, and returns it. No response blocks a trusted address, and its scans
        and failed logins raise no alerts. `address:trust` follows `lists:update` unless a policy names it.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/NewTrustedAddress"}
      responses:
        "200": {$ref: "#/components/responses/TrustedAddressAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "409": {$ref: "#/components/responses/FileChanged"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["address:trust"]
      x-errors: [2150, 2151, 2152, 2182, 4000]
      x-calls:
        - function: testudo.trust.add_trusted
          type: local_master
          arguments:
            ip: {from-body: ip}
            reason: {from-body: reason}
    delete:
      operationId: removeTrustedAddress
      tags: [Trust]
      summary: Stop trusting an address or a network
      description: >-
        Removes an entry, and returns it.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - name: ip
          in: query
          description: The address or network, as the list has it.
          required: true
          schema: {type: string, maxLength: 64}
      responses:
        "200": {$ref: "#/components/responses/TrustedAddressAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/FileChanged"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["address:trust"]
      x-errors: [2150, 2151, 2152, 2182, 2183, 4000]
      x-calls:
        - function: testudo.trust.remove_trusted
          type: local_master
          arguments: {ip}

  /destinations:
    get:
      operationId: listDestinations
      tags: [Destinations]
      summary: List the destinations of alerts
      description: >-
        Lists the integrations, mail recipients and syslog servers of all nodes, with their filters and their state on
        each node. It shows no URL, key or password. The user needs the permission for all nodes.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/DestinationsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["cluster:read"]
      x-errors: [2152, 4000]
      x-calls:
        - function: testudo.destinations.get_destinations
          type: local_master
    post:
      operationId: addDestination
      tags: [Destinations]
      summary: Add a destination
      description: >-
        Writes a section into the master's `ossec.conf`, and its secrets into files. Adding what is there already succeeds
        and changes nothing. A destination of that name with other settings is refused. The user needs the permission for
        all nodes.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/NewDestination"}
      responses:
        "200": {$ref: "#/components/responses/DestinationChangeAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["cluster:update_config"]
      x-errors: [2152, 2155, 4000]
      x-calls:
        - function: testudo.destinations.add_destination
          type: local_master
          arguments:
            type: {from-body: type}
            level: {from-body: level}
            groups: {from-body: groups}
            name: {from-body: name}
            url: {from-body: url}
            key: {from-body: key}
            noise: {from-body: noise}
            ca: {from-body: ca}
            to: {from-body: to}
            from: {from-body: from}
            server: {from-body: server}
            username: {from-body: username}
            password: {from-body: password}
            protocol: {from-body: protocol}
            format: {from-body: format}
    put:
      operationId: editDestination
      tags: [Destinations]
      summary: Edit a destination
      description: >-
        Changes the given settings of a destination in the master's `ossec.conf`. The destination keeps its queue on every
        node. A stored key is never sent to another URL, so give it again with a new URL. The user needs the permission for
        all nodes.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/DestinationUpdate"}
      responses:
        "200": {$ref: "#/components/responses/DestinationChangeAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["cluster:update_config"]
      x-errors: [2152, 2155, 2175, 2176, 4000]
      x-calls:
        - function: testudo.destinations.edit_destination
          type: local_master
          arguments:
            name: {from-body: name}
            level: {from-body: level}
            groups: {from-body: groups}
            url: {from-body: url}
            key: {from-body: key}
            noise: {from-body: noise}
            ca: {from-body: ca}
            to: {from-body: to}
            from: {from-body: from}
            server: {from-body: server}
            username: {from-body: username}
            password: {from-body: password}
            protocol: {from-body: protocol}
            format: {from-body: format}
            unset: {from-body: unset}
    delete:
      operationId: removeDestination
      tags: [Destinations]
      summary: Remove a destination
      description: >-
        Removes a destination from the master's `ossec.conf`, with the secrets that `addDestination` has stored. If
        alerts are queued for it, or a node doesn't respond, the request fails with error 2177 and the number of alerts,
        unless it has `discard_queue`. The user needs the permission for all nodes.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - name: name
          in: query
          description: The destination's name or id.
          required: true
          schema: {type: string, maxLength: 400}
        - name: discard_queue
          in: query
          description: Remove the destination even if that discards queued alerts.
          schema: {type: boolean}
      responses:
        "200": {$ref: "#/components/responses/DestinationChangeAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["cluster:update_config"]
      x-errors: [2152, 2155, 2175, 2176, 2177, 4000]
      x-calls:
        - function: testudo.destinations.remove_destination
          type: local_master
          arguments: {name, discard_queue}

  /destinations/test:
    post:
      operationId: testDestination
      tags: [Destinations]
      summary: Send a sample alert to a destination
      description: >-
        Lets each node send a sample, whatever the destination's filters. A destination that runs a program gets none.
        The answer has a server's status, but not its text. The user needs the permission for all nodes.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/DestinationToTest"}
      responses:
        "200": {$ref: "#/components/responses/DestinationTestAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["cluster:update_config"]
      x-errors: [1730, 2152, 2175, 2176, 4000]
      x-calls:
        - function: testudo.destinations.test_destination
          type: local_master
          arguments:
            name: {from-body: name}
            node: {from-body: node}

  /silences:
    get:
      operationId: listSilences
      tags: [Silences]
      summary: List the silences
      description: >-
        Lists the silences whose files the user may read, except for those that name an agent that
        the user may not read.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/SilencesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["rules:read", "agent:read"]
      x-errors: [4000]
      x-calls:
        - function: testudo.silences.get_silences
          type: local_master
    post:
      operationId: addSilence
      tags: [Silences]
      summary: Silence alerts like a given one
      description: >-
        Silences the alert's rule for events that have the same values in the given fields. The user
        becomes the author.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/NewSilence"}
      responses:
        "200": {$ref: "#/components/responses/SilenceAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["rules:update", "rules:read", "agent:read"]
      x-errors: [2152, 2153, 4000]
      x-calls:
        - function: testudo.silences.add_silence
          type: local_master
          arguments:
            alert: {from-body: alert}
            fields: {from-body: fields}
            reason: {from-body: reason}
            expires: {from-body: expires}

  /silences/{silence_id}:
    put:
      operationId: setSilenceExpiry
      tags: [Silences]
      summary: Change a silence's expiry
      description: >-
        Gives the silence a new expiry, or none, and returns it.
      parameters:
        - $ref: "#/components/parameters/silence_id"
        - $ref: "#/components/parameters/silence_version"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/SilenceExpiry"}
      responses:
        "200": {$ref: "#/components/responses/SilenceAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "409": {$ref: "#/components/responses/FileChanged"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["rules:update", "rules:delete", "rules:read", "agent:read"]
      x-errors: [2150, 2151, 2152, 2153, 2154, 4000]
      x-calls:
        - function: testudo.silences.set_expiry
          type: local_master
          arguments:
            silence_id:
            version:
            expires: {from-body: expires}
    delete:
      operationId: removeSilence
      tags: [Silences]
      summary: Undo a silence
      description: >-
        Deletes the silence's file, and returns the silence.
      parameters:
        - $ref: "#/components/parameters/silence_id"
        - $ref: "#/components/parameters/silence_version"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/SilenceAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "409": {$ref: "#/components/responses/FileChanged"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["rules:delete", "rules:read", "agent:read"]
      x-errors: [2150, 2151, 2152, 2154, 4000]
      x-calls:
        - function: testudo.silences.remove_silence
          type: local_master
          arguments:
            silence_id:
            version:

  /sca/{agent_id}:
    get:
      operationId: listSCAPolicies
      tags: [SCA]
      summary: List an agent's assessment policies
      description: Returns each policy with the totals of its latest scan.
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - name: name
          in: query
          description: Only the policy with this name.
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
        "200": {$ref: "#/components/responses/SCAPoliciesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["sca:read"]
      x-errors: [1013, 1121, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1701, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 2090, 4000]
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
      summary: List the checks of an assessment policy
      description: Returns each check with its latest result on the agent.
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - name: policy_id
          in: path
          description: The ID of the assessment policy, such as `cis_ubuntu22-04`.
          required: true
          schema: {type: string, format: alphanumeric}
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - name: title
          in: query
          description: Only checks with this title.
          schema: {type: string, format: alphanumeric_symbols}
        - $ref: "#/components/parameters/description"
        - name: rationale
          in: query
          description: Only checks with this rationale.
          schema: {type: string, format: alphanumeric_symbols}
        - name: remediation
          in: query
          description: Only checks with this remediation.
          schema: {type: string, format: alphanumeric_symbols}
        - name: command
          in: query
          description: Only checks that run this command.
          schema: {type: string}
        - name: reason
          in: query
          description: Only checks that give this reason for not applying.
          schema: {type: string, format: alphanumeric_symbols}
        - name: file
          in: query
          description: Only checks that examine this file.
          schema: {type: string}
        - name: process
          in: query
          description: Only checks that look for this process.
          schema: {type: string, format: alphanumeric}
        - name: directory
          in: query
          description: Only checks that examine this directory.
          schema: {type: string}
        - name: registry
          in: query
          description: Only checks that examine this registry key.
          schema: {type: string, format: alphanumeric}
        - $ref: "#/components/parameters/references"
        - name: result
          in: query
          description: "Only checks with this result: `passed`, `failed` or `not applicable`."
          schema: {type: string, format: alphanumeric}
        - name: condition
          in: query
          description: "Only checks that combine their rules in this way: `all`, `any` or `none`."
          schema: {type: string}
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200": {$ref: "#/components/responses/SCAChecksAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["sca:read"]
      x-errors: [1013, 1121, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1701, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 2090, 4000]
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

  /fleet/checks:
    get:
      operationId: listFleetChecks
      tags: [Fleet]
      summary: List the policy checks that fail
      description: One row for each check that fails somewhere. Those that fail most come first.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
        - $ref: "#/components/parameters/fleet_group"
        - $ref: "#/components/parameters/fleet_system"
        - $ref: "#/components/parameters/fleet_match"
        - $ref: "#/components/parameters/fleet_policy"
        - $ref: "#/components/parameters/fleet_check"
        - $ref: "#/components/parameters/fleet_offset"
        - $ref: "#/components/parameters/fleet_limit"
        - $ref: "#/components/parameters/fleet_after"
        - $ref: "#/components/parameters/fleet_unranked"
        - $ref: "#/components/parameters/fleet_name_all"
        - $ref: "#/components/parameters/fleet_format"
      responses:
        "200": {$ref: "#/components/responses/FleetCheckAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["sca:read"]
      x-errors: [1701, 1710, 2098, 4000]
      x-calls:
        - function: testudo.fleet.get_checks
          type: local_master
          arguments: {agent_list: agents_list, group, system, match, policy, check, offset, limit, after, unranked, name_all}

  /fleet/checks/agents:
    get:
      operationId: listCheckAgents
      tags: [Fleet]
      summary: List where policy checks fail
      description: One row for each agent and failed check, by agent.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
        - $ref: "#/components/parameters/fleet_group"
        - $ref: "#/components/parameters/fleet_system"
        - $ref: "#/components/parameters/fleet_match"
        - $ref: "#/components/parameters/fleet_policy"
        - $ref: "#/components/parameters/fleet_check"
        - $ref: "#/components/parameters/fleet_offset"
        - $ref: "#/components/parameters/fleet_limit"
        - $ref: "#/components/parameters/fleet_after"
        - $ref: "#/components/parameters/fleet_unranked"
        - $ref: "#/components/parameters/fleet_name_all"
        - $ref: "#/components/parameters/fleet_format"
      responses:
        "200": {$ref: "#/components/responses/FleetAgentCheckAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["sca:read"]
      x-errors: [1701, 1710, 2098, 4000]
      x-calls:
        - function: testudo.fleet.get_check_agents
          type: local_master
          arguments: {agent_list: agents_list, group, system, match, policy, check, offset, limit, after, unranked, name_all}

  /fleet/packages:
    get:
      operationId: listFleetPackages
      tags: [Fleet]
      summary: List the packages of all agents
      description: One row for each package and version, with its number of agents.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
        - $ref: "#/components/parameters/fleet_group"
        - $ref: "#/components/parameters/fleet_system"
        - $ref: "#/components/parameters/fleet_match"
        - $ref: "#/components/parameters/fleet_package"
        - $ref: "#/components/parameters/fleet_version"
        - $ref: "#/components/parameters/fleet_offset"
        - $ref: "#/components/parameters/fleet_limit"
        - $ref: "#/components/parameters/fleet_after"
        - $ref: "#/components/parameters/fleet_unranked"
        - $ref: "#/components/parameters/fleet_name_all"
        - $ref: "#/components/parameters/fleet_format"
      responses:
        "200": {$ref: "#/components/responses/FleetPackageAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["syscollector:read"]
      x-errors: [1701, 1710, 2098, 4000]
      x-calls:
        - function: testudo.fleet.get_packages
          type: local_master
          arguments: {agent_list: agents_list, group, system, match, package, version, offset, limit, after, unranked, name_all}

  /fleet/packages/agents:
    get:
      operationId: listPackageAgents
      tags: [Fleet]
      summary: List the agents that have a package
      description: One row for each agent and package, by agent.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
        - $ref: "#/components/parameters/fleet_group"
        - $ref: "#/components/parameters/fleet_system"
        - $ref: "#/components/parameters/fleet_match"
        - $ref: "#/components/parameters/fleet_package"
        - $ref: "#/components/parameters/fleet_version"
        - $ref: "#/components/parameters/fleet_offset"
        - $ref: "#/components/parameters/fleet_limit"
        - $ref: "#/components/parameters/fleet_after"
        - $ref: "#/components/parameters/fleet_unranked"
        - $ref: "#/components/parameters/fleet_name_all"
        - $ref: "#/components/parameters/fleet_format"
      responses:
        "200": {$ref: "#/components/responses/FleetAgentPackageAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["syscollector:read"]
      x-errors: [1701, 1710, 2098, 4000]
      x-calls:
        - function: testudo.fleet.get_package_agents
          type: local_master
          arguments: {agent_list: agents_list, group, system, match, package, version, offset, limit, after, unranked, name_all}

  /fleet/ports:
    get:
      operationId: listFleetPorts
      tags: [Fleet]
      summary: List the listening ports of all agents
      description: One row for each port, protocol and program, with its number of agents.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
        - $ref: "#/components/parameters/fleet_group"
        - $ref: "#/components/parameters/fleet_system"
        - $ref: "#/components/parameters/fleet_match"
        - $ref: "#/components/parameters/fleet_port"
        - $ref: "#/components/parameters/fleet_protocol"
        - $ref: "#/components/parameters/fleet_process"
        - $ref: "#/components/parameters/fleet_offset"
        - $ref: "#/components/parameters/fleet_limit"
        - $ref: "#/components/parameters/fleet_after"
        - $ref: "#/components/parameters/fleet_unranked"
        - $ref: "#/components/parameters/fleet_name_all"
        - $ref: "#/components/parameters/fleet_format"
      responses:
        "200": {$ref: "#/components/responses/FleetPortAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["syscollector:read"]
      x-errors: [1701, 1710, 2098, 4000]
      x-calls:
        - function: testudo.fleet.get_ports
          type: local_master
          arguments: {agent_list: agents_list, group, system, match, port, protocol, process, offset, limit, after, unranked, name_all}

  /fleet/ports/agents:
    get:
      operationId: listPortAgents
      tags: [Fleet]
      summary: List the agents that listen on a port
      description: One row for each agent and listening socket, by agent.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
        - $ref: "#/components/parameters/fleet_group"
        - $ref: "#/components/parameters/fleet_system"
        - $ref: "#/components/parameters/fleet_match"
        - $ref: "#/components/parameters/fleet_port"
        - $ref: "#/components/parameters/fleet_protocol"
        - $ref: "#/components/parameters/fleet_process"
        - $ref: "#/components/parameters/fleet_offset"
        - $ref: "#/components/parameters/fleet_limit"
        - $ref: "#/components/parameters/fleet_after"
        - $ref: "#/components/parameters/fleet_unranked"
        - $ref: "#/components/parameters/fleet_name_all"
        - $ref: "#/components/parameters/fleet_format"
      responses:
        "200": {$ref: "#/components/responses/FleetAgentPortAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["syscollector:read"]
      x-errors: [1701, 1710, 2098, 4000]
      x-calls:
        - function: testudo.fleet.get_port_agents
          type: local_master
          arguments: {agent_list: agents_list, group, system, match, port, protocol, process, offset, limit, after, unranked, name_all}

  /fleet/systems:
    get:
      operationId: listFleetSystems
      tags: [Fleet]
      summary: List the operating systems
      description: One row for each release. The most common comes first.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
        - $ref: "#/components/parameters/fleet_group"
        - $ref: "#/components/parameters/fleet_system"
        - $ref: "#/components/parameters/fleet_match"
        - $ref: "#/components/parameters/fleet_offset"
        - $ref: "#/components/parameters/fleet_limit"
        - $ref: "#/components/parameters/fleet_after"
        - $ref: "#/components/parameters/fleet_unranked"
        - $ref: "#/components/parameters/fleet_name_all"
        - $ref: "#/components/parameters/fleet_format"
      responses:
        "200": {$ref: "#/components/responses/FleetSystemAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["syscollector:read"]
      x-errors: [1701, 1710, 2098, 4000]
      x-calls:
        - function: testudo.fleet.get_systems
          type: local_master
          arguments: {agent_list: agents_list, group, system, match, offset, limit, after, unranked, name_all}

  /fleet/systems/agents:
    get:
      operationId: listSystemAgents
      tags: [Fleet]
      summary: List the agents that run a system
      description: One row for each agent, with its version and kernel.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
        - $ref: "#/components/parameters/fleet_group"
        - $ref: "#/components/parameters/fleet_system"
        - $ref: "#/components/parameters/fleet_match"
        - $ref: "#/components/parameters/fleet_offset"
        - $ref: "#/components/parameters/fleet_limit"
        - $ref: "#/components/parameters/fleet_after"
        - $ref: "#/components/parameters/fleet_unranked"
        - $ref: "#/components/parameters/fleet_name_all"
        - $ref: "#/components/parameters/fleet_format"
      responses:
        "200": {$ref: "#/components/responses/FleetAgentSystemAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["syscollector:read"]
      x-errors: [1701, 1710, 2098, 4000]
      x-calls:
        - function: testudo.fleet.get_system_agents
          type: local_master
          arguments: {agent_list: agents_list, group, system, match, offset, limit, after, unranked, name_all}

  /vulnerabilities/agents:
    get:
      operationId: listExposure
      tags: [Fleet]
      summary: Count each agent's findings
      description: >-
        One row for each agent. The most exposed comes first. With a filter on findings, only the
        agents that have some are listed.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
        - $ref: "#/components/parameters/fleet_group"
        - $ref: "#/components/parameters/fleet_system"
        - $ref: "#/components/parameters/fleet_match"
        - $ref: "#/components/parameters/fleet_status"
        - $ref: "#/components/parameters/fleet_cve"
        - $ref: "#/components/parameters/fleet_update"
        - $ref: "#/components/parameters/fleet_severity"
        - $ref: "#/components/parameters/fleet_exploited"
        - $ref: "#/components/parameters/fleet_package"
        - $ref: "#/components/parameters/fleet_version"
        - $ref: "#/components/parameters/fleet_origin"
        - $ref: "#/components/parameters/fleet_offset"
        - $ref: "#/components/parameters/fleet_limit"
        - $ref: "#/components/parameters/fleet_after"
        - $ref: "#/components/parameters/fleet_unranked"
        - $ref: "#/components/parameters/fleet_name_all"
        - $ref: "#/components/parameters/fleet_format"
      responses:
        "200": {$ref: "#/components/responses/FleetExposureAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["vulnerability:read", "syscollector:read"]
      x-errors: [1701, 1710, 2098, 4000, 8090]
      x-calls:
        - function: testudo.fleet.get_exposure
          type: local_master
          arguments: {agent_list: agents_list, group, system, match, status, cve, update, severity, exploited, package, version, origin, offset, limit, after, unranked, name_all}

  /vulnerabilities/cves:
    get:
      operationId: listCVEs
      tags: [Fleet]
      summary: List the CVEs of all agents
      description: One row for each CVE. Known exploited ones come first, then the most severe.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
        - $ref: "#/components/parameters/fleet_group"
        - $ref: "#/components/parameters/fleet_system"
        - $ref: "#/components/parameters/fleet_match"
        - $ref: "#/components/parameters/fleet_status"
        - $ref: "#/components/parameters/fleet_cve"
        - $ref: "#/components/parameters/fleet_update"
        - $ref: "#/components/parameters/fleet_severity"
        - $ref: "#/components/parameters/fleet_exploited"
        - $ref: "#/components/parameters/fleet_package"
        - $ref: "#/components/parameters/fleet_version"
        - $ref: "#/components/parameters/fleet_origin"
        - $ref: "#/components/parameters/fleet_offset"
        - $ref: "#/components/parameters/fleet_limit"
        - $ref: "#/components/parameters/fleet_after"
        - $ref: "#/components/parameters/fleet_unranked"
        - $ref: "#/components/parameters/fleet_name_all"
        - $ref: "#/components/parameters/fleet_format"
      responses:
        "200": {$ref: "#/components/responses/FleetCVEAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["vulnerability:read", "syscollector:read"]
      x-errors: [1701, 1710, 2098, 4000, 8090]
      x-calls:
        - function: testudo.fleet.get_cves
          type: local_master
          arguments: {agent_list: agents_list, group, system, match, status, cve, update, severity, exploited, package, version, origin, offset, limit, after, unranked, name_all}

  /vulnerabilities/findings:
    get:
      operationId: listFindings
      tags: [Fleet]
      summary: List the findings
      description: One row for each agent, package, version and CVE, by agent.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
        - $ref: "#/components/parameters/fleet_group"
        - $ref: "#/components/parameters/fleet_system"
        - $ref: "#/components/parameters/fleet_match"
        - $ref: "#/components/parameters/fleet_status"
        - $ref: "#/components/parameters/fleet_cve"
        - $ref: "#/components/parameters/fleet_update"
        - $ref: "#/components/parameters/fleet_severity"
        - $ref: "#/components/parameters/fleet_exploited"
        - $ref: "#/components/parameters/fleet_package"
        - $ref: "#/components/parameters/fleet_version"
        - $ref: "#/components/parameters/fleet_origin"
        - $ref: "#/components/parameters/fleet_offset"
        - $ref: "#/components/parameters/fleet_limit"
        - $ref: "#/components/parameters/fleet_after"
        - $ref: "#/components/parameters/fleet_unranked"
        - $ref: "#/components/parameters/fleet_name_all"
        - $ref: "#/components/parameters/fleet_format"
      responses:
        "200": {$ref: "#/components/responses/FleetFindingAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["vulnerability:read", "syscollector:read"]
      x-errors: [1701, 1710, 2098, 4000, 8090]
      x-calls:
        - function: testudo.fleet.get_findings
          type: local_master
          arguments: {agent_list: agents_list, group, system, match, status, cve, update, severity, exploited, package, version, origin, offset, limit, after, unranked, name_all}

  /vulnerabilities/uncovered:
    get:
      operationId: listUncovered
      tags: [Fleet]
      summary: List the packages that no feed covers
      description: >-
        One row for each origin and package. These packages have no findings, but may have CVEs.
        Running kernels come first, then the origins with the most agents.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
        - $ref: "#/components/parameters/fleet_group"
        - $ref: "#/components/parameters/fleet_system"
        - $ref: "#/components/parameters/fleet_match"
        - $ref: "#/components/parameters/fleet_package"
        - $ref: "#/components/parameters/fleet_version"
        - $ref: "#/components/parameters/fleet_origin"
        - $ref: "#/components/parameters/fleet_offset"
        - $ref: "#/components/parameters/fleet_limit"
        - $ref: "#/components/parameters/fleet_after"
        - $ref: "#/components/parameters/fleet_unranked"
        - $ref: "#/components/parameters/fleet_name_all"
        - $ref: "#/components/parameters/fleet_format"
      responses:
        "200": {$ref: "#/components/responses/FleetUncoveredAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["vulnerability:read", "syscollector:read"]
      x-errors: [1701, 1710, 2098, 4000, 8090]
      x-calls:
        - function: testudo.fleet.get_uncovered
          type: local_master
          arguments: {agent_list: agents_list, group, system, match, package, version, origin, offset, limit, after, unranked, name_all}

  /vulnerabilities/uncovered/agents:
    get:
      operationId: listUncoveredAgents
      tags: [Fleet]
      summary: List the agents of the packages that no feed covers
      description: One row for each agent, package and version, by agent.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
        - $ref: "#/components/parameters/fleet_group"
        - $ref: "#/components/parameters/fleet_system"
        - $ref: "#/components/parameters/fleet_match"
        - $ref: "#/components/parameters/fleet_package"
        - $ref: "#/components/parameters/fleet_version"
        - $ref: "#/components/parameters/fleet_origin"
        - $ref: "#/components/parameters/fleet_offset"
        - $ref: "#/components/parameters/fleet_limit"
        - $ref: "#/components/parameters/fleet_after"
        - $ref: "#/components/parameters/fleet_unranked"
        - $ref: "#/components/parameters/fleet_name_all"
        - $ref: "#/components/parameters/fleet_format"
      responses:
        "200": {$ref: "#/components/responses/FleetAgentUncoveredAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["vulnerability:read", "syscollector:read"]
      x-errors: [1701, 1710, 2098, 4000, 8090]
      x-calls:
        - function: testudo.fleet.get_uncovered_agents
          type: local_master
          arguments: {agent_list: agents_list, group, system, match, package, version, origin, offset, limit, after, unranked, name_all}

  /vulnerabilities/updates:
    get:
      operationId: listUpdates
      tags: [Fleet]
      summary: List what to upgrade
      description: >-
        One row for each update, system and origin. Known exploited ones come first, then the most
        severe.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
        - $ref: "#/components/parameters/fleet_group"
        - $ref: "#/components/parameters/fleet_system"
        - $ref: "#/components/parameters/fleet_match"
        - $ref: "#/components/parameters/fleet_status"
        - $ref: "#/components/parameters/fleet_cve"
        - $ref: "#/components/parameters/fleet_update"
        - $ref: "#/components/parameters/fleet_severity"
        - $ref: "#/components/parameters/fleet_exploited"
        - $ref: "#/components/parameters/fleet_package"
        - $ref: "#/components/parameters/fleet_version"
        - $ref: "#/components/parameters/fleet_origin"
        - $ref: "#/components/parameters/fleet_offset"
        - $ref: "#/components/parameters/fleet_limit"
        - $ref: "#/components/parameters/fleet_after"
        - $ref: "#/components/parameters/fleet_unranked"
        - $ref: "#/components/parameters/fleet_name_all"
        - $ref: "#/components/parameters/fleet_format"
      responses:
        "200": {$ref: "#/components/responses/FleetUpdateAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["vulnerability:read", "syscollector:read"]
      x-errors: [1701, 1710, 2098, 4000, 8090]
      x-calls:
        - function: testudo.fleet.get_updates
          type: local_master
          arguments: {agent_list: agents_list, group, system, match, status, cve, update, severity, exploited, package, version, origin, offset, limit, after, unranked, name_all}

  /vulnerabilities/acceptances:
    get:
      operationId: listAcceptances
      tags: [Fleet]
      summary: List the acceptances
      description: >-
        Lists the acceptances that can apply to the user's agents, including expired ones.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/AcceptancesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["vulnerability:read", "syscollector:read"]
      x-errors: [4000]
      x-calls:
        - function: testudo.fleet.get_acceptances
          type: local_master
    post:
      operationId: acceptFindings
      tags: [Fleet]
      summary: Accept findings
      description: >-
        Accepts the findings that match all given members. The user becomes the author, and needs
        the permissions on every agent that the acceptance reaches.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/NewAcceptance"}
      responses:
        "200": {$ref: "#/components/responses/AcceptanceAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:modify_group", "vulnerability:read", "syscollector:read"]
      x-errors: [1710, 2096, 4000]
      x-calls:
        - function: testudo.fleet.accept
          type: local_master
          arguments:
            cve: {from-body: cve}
            package: {from-body: package}
            agent: {from-body: agent}
            group: {from-body: group}
            reason: {from-body: reason}
            expires: {from-body: expires}

  /vulnerabilities/acceptances/{acceptance_id}:
    delete:
      operationId: revokeAcceptance
      tags: [Fleet]
      summary: Revoke an acceptance
      description: >-
        Deletes an acceptance and returns it. This needs the same permissions as creating it.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - name: acceptance_id
          in: path
          description: The ID of the acceptance.
          required: true
          schema: {type: string}
      responses:
        "200": {$ref: "#/components/responses/AcceptanceAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:modify_group", "vulnerability:read", "syscollector:read"]
      x-errors: [2097, 4000]
      x-calls:
        - function: testudo.fleet.revoke
          type: local_master
          arguments: {id: acceptance_id}

  /blocks:
    get:
      operationId: listBlocks
      tags: [Blocks]
      summary: List the blocks of addresses
      description: >-
        Lists the blocks that concern the user's agents: the active ones first, and the newest first. The
        counts cover only these agents.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - name: ip
          in: query
          description: Only the blocks of this address.
          schema: {type: string}
        - name: active
          in: query
          description: Only the blocks that haven't ended.
          schema: {type: boolean, default: false}
      responses:
        "200": {$ref: "#/components/responses/BlocksAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:read"]
      x-errors: [2190, 3023, 4000]
      x-calls:
        - function: testudo.blocks.get_blocks
          type: local_master
          arguments: {offset, limit, ip, active}
    post:
      operationId: addBlock
      tags: [Blocks]
      summary: Block an address on agents
      description: >-
        Stores a block and sends it to the connected agents. Their answers take a few seconds; read them with
        `GET /blocks/{block_id}`. Other agents get the block when they connect. A trusted address, a node's and
        the caller's own are refused. `agent:block` follows `active-response:command` unless a policy names it.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/NewBlock"}
      responses:
        "200": {$ref: "#/components/responses/BlockAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:block", "agent:read"]
      x-errors: [1701, 1710, 2190, 2192, 3023, 4000]
      x-calls:
        - function: testudo.blocks.add_block
          type: local_master
          arguments:
            ip: {from-body: ip}
            agents: {from-body: agents}
            group: {from-body: group}
            all: {from-body: all}
            duration: {from-body: duration}
            reason: {from-body: reason}

  /blocks/{block_id}:
    get:
      operationId: getBlock
      tags: [Blocks]
      summary: Get a block with each agent's outcome
      description: >-
        Returns a block, and its outcome on each of the user's agents, those that need attention first.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/block_id"
      responses:
        "200": {$ref: "#/components/responses/BlockAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:read"]
      x-errors: [2191, 3023, 4000]
      x-calls:
        - function: testudo.blocks.get_block
          type: local_master
          arguments: {block_id}
    delete:
      operationId: liftBlock
      tags: [Blocks]
      summary: Lift a block
      description: >-
        Ends a block early, and returns it. The user needs both permissions for all its agents. A disconnected
        agent keeps the block until it connects, or until its own timer runs out. A block that has ended stays
        as it is.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/block_id"
      responses:
        "200": {$ref: "#/components/responses/BlockAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:block", "agent:read"]
      x-errors: [2191, 3023, 4000]
      x-calls:
        - function: testudo.blocks.lift_block
          type: local_master
          arguments: {block_id}

  /coverage:
    get:
      operationId: getCoverage
      tags: [Coverage]
      summary: Get the coverage of the agents
      description: >-
        Says which kinds of events the user's agents have sent in the last week, which rules can't fire
        without the others, and which steps bring them. `offset`, `limit` and `lacks` select only the
        list of hosts.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/fleet_group"
        - $ref: "#/components/parameters/coverage_agent"
        - name: lacks
          in: query
          description: List only the hosts on which this kind applies, but isn't covered.
          schema: {type: string, enum: [logins, processes, scripts, file-changes, inventory, policy-scans]}
      responses:
        "200": {$ref: "#/components/responses/CoverageAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:read"]
      x-errors: [1701, 1710, 2170, 3023, 4000]
      x-calls:
        - function: testudo.coverage.get_coverage
          type: local_master
          arguments: {offset, limit, group, agent, lacks}

  /posture:
    get:
      operationId: getPosture
      tags: [Coverage]
      summary: Get the overview's figures and their trends
      description: >-
        Counts the known exploited CVEs, the failing checks, and the hosts that are silent or half blind, among
        the user's agents and devices. Each figure has its value on up to 30 days. The first two also need
        the permissions to read findings and checks.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/PostureAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:read"]
      x-errors: [3023, 4000]
      x-calls:
        - function: testudo.posture.get_posture
          type: local_master

  /checklist:
    get:
      operationId: getChecklist
      tags: [Checklist]
      summary: Get the checklist of the setup
      description: >-
        Returns the items of the overview's checklist, judged by the master's settings and state. It needs
        the right to read settings.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/ChecklistAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["cluster:read"]
      x-errors: [3023, 4000]
      x-calls:
        - function: testudo.checklist.get_checklist
          type: local_master

  /checklist/dismissals:
    put:
      operationId: dismissChecklistItem
      tags: [Checklist]
      summary: Dismiss an item of the checklist
      description: >-
        Keeps the overview from asking for an item, for all users, and returns the checklist. It needs the
        right to change settings.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/checklist_item"
      responses:
        "200": {$ref: "#/components/responses/ChecklistAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["cluster:update_config"]
      x-errors: [3023, 4000]
      x-calls:
        - function: testudo.checklist.dismiss
          type: local_master
          arguments: {item}
    delete:
      operationId: restoreChecklistItem
      tags: [Checklist]
      summary: Bring a dismissed item back
      description: >-
        Ends the dismissal of an item, and returns the checklist. It needs the right to change settings.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/checklist_item"
      responses:
        "200": {$ref: "#/components/responses/ChecklistAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["cluster:update_config"]
      x-errors: [3023, 4000]
      x-calls:
        - function: testudo.checklist.bring_back
          type: local_master
          arguments: {item}

  /coverage/rules:
    get:
      operationId: listCoverageRules
      tags: [Coverage]
      summary: List the rules that need each kind of events
      description: >-
        Lists the rules of the master's active ruleset that can alert on a kind of events, limited to the
        files that the user may read. With an agent, it says which of them can fire there.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - name: kind
          in: query
          description: Only the rules for this kind of events.
          schema: {type: string, enum: [logins, processes, scripts, file-changes, inventory, policy-scans]}
        - name: platform
          in: query
          description: Only the rules for this platform. An agent's own platform takes precedence.
          schema: {type: string, enum: [linux, windows, macos, unix]}
        - $ref: "#/components/parameters/coverage_agent"
      responses:
        "200": {$ref: "#/components/responses/CoverageRulesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:read", "rules:read"]
      x-errors: [1701, 2170, 3023, 4000]
      x-calls:
        - function: testudo.coverage.get_rules
          type: local_master
          arguments: {kind, platform, agent}

  /coverage/acceptances:
    get:
      operationId: listAcceptedKinds
      tags: [Coverage]
      summary: List the accepted kinds of events
      description: >-
        Lists the kinds of events that groups may lack, for the groups whose agents the user may read.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/AcceptedKindsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:read"]
      x-errors: [3023, 4000]
      x-calls:
        - function: testudo.coverage.get_acceptances
          type: local_master
    put:
      operationId: acceptKind
      tags: [Coverage]
      summary: Accept that a group lacks a kind of events
      description: >-
        Stores an acceptance in place of an earlier one for the same group and kind. The user becomes the
        author, and needs both permissions for the group.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/coverage_group"
        - $ref: "#/components/parameters/coverage_kind"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/NewAcceptedKind"}
      responses:
        "200": {$ref: "#/components/responses/AcceptedKindAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["group:update_config", "agent:read"]
      x-errors: [1710, 2170, 3023, 4000]
      x-calls:
        - function: testudo.coverage.accept
          type: local_master
          arguments:
            group:
            kind:
            reason: {from-body: reason}
    delete:
      operationId: revokeKind
      tags: [Coverage]
      summary: Revoke the acceptance of a kind of events
      description: >-
        Deletes an acceptance and returns it. This needs the same permissions as creating it.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/coverage_group"
        - $ref: "#/components/parameters/coverage_kind"
      responses:
        "200": {$ref: "#/components/responses/AcceptedKindAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["group:update_config", "agent:read"]
      x-errors: [2171, 3023, 4000]
      x-calls:
        - function: testudo.coverage.revoke
          type: local_master
          arguments: {group, kind}

  /sources:
    get:
      operationId: listSources
      tags: [Sources]
      summary: List the sources of logs
      description: >-
        Lists the sources of all nodes, limited to the agents that the user may read. Sources without
        an agent belong to agent 000. Problems come first, and then the highest rates. The first 100
        sources of an answer have their shapes. Sample lines need `logtest:run`.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - name: match
          in: query
          description: An id, kind, state or agent's id, or a part of a name, agent, node or address.
          schema: {type: string}
      responses:
        "200": {$ref: "#/components/responses/SourcesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:read"]
      x-errors: [3023, 4000]
      x-calls:
        - function: testudo.sources.get_sources
          type: local_master
          arguments: {offset, limit, match}

  /sources/accept:
    put:
      operationId: acceptSource
      tags: [Sources]
      summary: Accept a source's problem
      description: >-
        Accepts that a source is hardly understood, or ends the alert about its silence. It needs
        `cluster:update_config` on all nodes.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - name: source
          in: query
          description: The source's id; a path, for all hosts; or the name, address or sender of sources without an agent.
          required: true
          schema: {type: string}
        - name: undo
          in: query
          description: Name the source again while it is hardly understood.
          schema: {type: boolean, default: false}
      responses:
        "200": {$ref: "#/components/responses/AcceptedSourcesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["cluster:update_config", "agent:read"]
      x-errors: [3023, 4000]
      x-item-errors: [2093]
      x-calls:
        - function: testudo.sources.accept
          type: local_master
          arguments: {source, undo}

  /syscheck:
    put:
      operationId: runSyscheck
      tags: [Syscheck]
      summary: Start a file integrity scan
      description: >-
        Tells active agents to scan their monitored files. The answer doesn't wait for the scans.
      parameters:
        - $ref: "#/components/parameters/agents_list"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/NamesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["syscheck:run"]
      x-errors: [1010, 1012, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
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
      summary: List an agent's monitored files
      description: Returns the latest known state of each file, registry key and registry value.
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - name: file
          in: query
          description: Only the file or registry key with this path.
          schema: {type: string}
        - name: arch
          in: query
          description: Only entries from this view of the registry.
          schema: {type: string, enum: ["[x32]", "[x64]"]}
        - name: value.name
          in: query
          description: Only registry values with this name.
          schema: {type: string, format: alphanumeric}
        - name: value.type
          in: query
          description: Only registry values of this type, such as `REG_SZ`.
          schema: {type: string, format: alphanumeric}
        - name: type
          in: query
          description: Only entries of this kind.
          schema: {type: string, enum: [file, registry_key, registry_value]}
        - name: summary
          in: query
          description: Return only `file`, `date` and `mtime`.
          schema: {type: boolean, default: false}
        - name: md5
          in: query
          description: Only files with this MD5 checksum.
          schema: {type: string, format: hash}
        - name: sha1
          in: query
          description: Only files with this SHA-1 checksum.
          schema: {type: string, format: hash}
        - name: sha256
          in: query
          description: Only files with this SHA-256 checksum.
          schema: {type: string, format: hash}
        - name: hash
          in: query
          description: Only files with this MD5, SHA-1 or SHA-256 checksum.
          schema: {type: string, format: hash}
        - $ref: "#/components/parameters/distinct"
        - $ref: "#/components/parameters/q"
      responses:
        "200": {$ref: "#/components/responses/MonitoredFilesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["syscheck:read"]
      x-errors: [1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [2090, 4000]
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
      summary: Delete an agent's file integrity data
      description: >-
        Works only for agents older than 3.12. Newer agents keep the data in step themselves, and
        fail with error 1760.
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/NamesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["syscheck:clear"]
      x-errors: [1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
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
      summary: Get the time of an agent's last file integrity scan
      description: Both times are null before the first scan, and `end` is null during a scan.
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/ScanTimesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["syscheck:read"]
      x-errors: [1013, 1121, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1701, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [2090, 4000]
      x-calls:
        - function: wazuh.syscheck.last_scan
          type: distributed_master
          arguments:
            agent_list: {from: agent_id, wrapped: true}

  /decoders:
    get:
      operationId: listDecoders
      tags: [Decoders]
      summary: List decoders
      description: >-
        Lists the decoders in the decoder files of the node that answers, by file and position.
      parameters:
        - name: decoder_names
          in: query
          description: Only the decoders with these names.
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
        - $ref: "#/components/parameters/filenames"
        - $ref: "#/components/parameters/relative_dirname"
        - $ref: "#/components/parameters/file_status"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200": {$ref: "#/components/responses/DecodersAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["decoders:read"]
      x-errors: [1101, 1102, 1103, 1106, 1202, 1400, 1401, 1402, 1403, 1405, 1406, 1407, 1501, 1502, 1724, 4000]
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
      summary: List decoder files
      description: >-
        Lists the files in the configured decoder directories. A file is disabled if `ossec.conf`
        excludes it.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/xml_filenames"
        - $ref: "#/components/parameters/relative_dirname"
        - $ref: "#/components/parameters/file_status"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200": {$ref: "#/components/responses/FilesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["decoders:read"]
      x-errors: [1101, 1102, 1103, 1106, 1202, 1400, 1401, 1402, 1403, 1405, 1406, 1407, 1724, 4000]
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
      summary: Get a decoder file
      description: >-
        Returns the file as one item, with an `@` before the names of attributes, or as XML with
        `raw=true`.
      parameters:
        - $ref: "#/components/parameters/xml_filename"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/raw"
        - $ref: "#/components/parameters/directory"
      responses:
        "200": {$ref: "#/components/responses/XMLFileAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["decoders:read"]
      x-errors: [1101, 1102, 1103, 1106, 1202, 1400, 1401, 1402, 1403, 1405, 1406, 1407, 1724, 4000]
      x-item-errors: [1501, 1502, 1503, 4000]
      x-calls:
        - function: wazuh.decoder.get_decoder_file
          type: local_master
          arguments: {filename, raw, relative_dirname}

    put:
      operationId: putDecoderFile
      tags: [Decoders]
      summary: Upload a decoder file
      description: >-
        Stores the file on the master, in `etc/decoders` by default, if the ruleset loads with it.
        The master sends it to the workers. The stock ruleset can't be changed.
      parameters:
        - $ref: "#/components/parameters/xml_filename"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/overwrite"
        - $ref: "#/components/parameters/directory"
        - $ref: "#/components/parameters/wait_for_sync"
      requestBody:
        description: The decoders, as XML in UTF-8.
        required: true
        content:
          application/octet-stream:
            schema: {type: string}
      responses:
        "200": {$ref: "#/components/responses/ChangesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["decoders:update", "decoders:delete"]
      x-errors: [1005, 1912, 4000, 6002]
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
      summary: Delete a decoder file
      description: >-
        Deletes the file on the master, from `etc/decoders` by default. The workers then delete
        their copies.
      parameters:
        - $ref: "#/components/parameters/xml_filename"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/directory"
        - $ref: "#/components/parameters/wait_for_sync"
      responses:
        "200": {$ref: "#/components/responses/ChangesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: List top-level decoders
      description: Lists the decoders that have no parent.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
      responses:
        "200": {$ref: "#/components/responses/DecodersAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["decoders:read"]
      x-errors: [1101, 1102, 1103, 1106, 1202, 1400, 1401, 1402, 1403, 1405, 1406, 1407, 1501, 1502, 1724, 4000]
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
      summary: Delete the rootcheck findings of many agents
      description: The agents report current findings again in their next scans.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list_required"
      responses:
        "200": {$ref: "#/components/responses/NamesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Delete the file integrity data of many agents
      description: Works only for agents older than 3.12. Newer agents fail with error 1760.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list_required"
      responses:
        "200": {$ref: "#/components/responses/NamesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-experimental: true
      x-actions: ["syscheck:clear"]
      x-errors: [1122, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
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
      summary: List the CIS-CAT results of many agents
      description: >-
        Returns the totals of the agents' CIS-CAT scans. `offset` and `limit` apply to each agent.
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
        "200": {$ref: "#/components/responses/CiscatResultsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-experimental: true
      x-actions: ["ciscat:read"]
      x-errors: [1122, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 2090, 2091, 4000]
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
      summary: List the hardware of many agents
      description: >-
        Returns the processor, memory and board of each agent. `offset` and `limit` apply to each
        agent.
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
          description: Only agents with this much free memory, in KiB.
          schema: {type: integer, minimum: 0}
        - name: ram.total
          in: query
          description: Only agents with this much memory, in KiB.
          schema: {type: integer, minimum: 0}
        - name: cpu.cores
          in: query
          description: Only agents with this number of processor cores.
          schema: {type: integer, minimum: 1}
        - name: cpu.mhz
          in: query
          description: Only agents with this clock rate, in MHz.
          schema: {type: number, minimum: 1}
        - name: cpu.name
          in: query
          description: Only agents with this processor model.
          schema: {type: string}
        - name: board_serial
          in: query
          description: Only agents whose main board has this serial number.
          schema: {type: string, format: alphanumeric}
      responses:
        "200": {$ref: "#/components/responses/HardwareAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-experimental: true
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1122, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 2090, 2091, 4000]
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
              members: {board_serial, ram.free, ram.total, cpu.cores, cpu.mhz, cpu.name}
            element_type: {value: hardware}

  /experimental/syscollector/netaddr:
    get:
      operationId: listAllAddresses
      tags: [Experimental]
      summary: List the network addresses of many agents
      description: >-
        Returns the IPv4 and IPv6 addresses of each interface. `offset` and `limit` apply to each
        agent.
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
        "200": {$ref: "#/components/responses/AddressesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-experimental: true
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1122, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 2090, 2091, 4000]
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
              members: {proto, address, broadcast, netmask}
            element_type: {value: netaddr}

  /experimental/syscollector/netiface:
    get:
      operationId: listAllInterfaces
      tags: [Experimental]
      summary: List the network interfaces of many agents
      description: >-
        Returns each interface with its traffic counters. `offset` and `limit` apply to each agent.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/agents_list"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/interface_name"
        - $ref: "#/components/parameters/adapter"
        - name: type
          in: query
          description: Only interfaces of this type, such as `ethernet`.
          schema: {type: string, format: alphanumeric}
        - $ref: "#/components/parameters/interface_state"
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
        "200": {$ref: "#/components/responses/InterfacesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-experimental: true
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1122, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 2090, 2091, 4000]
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
              members: {adapter, type, state, name, mtu, tx.packets, rx.packets, tx.bytes, rx.bytes, tx.errors, rx.errors, tx.dropped, rx.dropped}
            element_type: {value: netiface}

  /experimental/syscollector/netproto:
    get:
      operationId: listAllRoutes
      tags: [Experimental]
      summary: List the gateways of many agents
      description: >-
        Returns the gateway and DHCP state of each interface and protocol. `offset` and `limit`
        apply to each agent.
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
        - $ref: "#/components/parameters/route_type"
        - $ref: "#/components/parameters/gateway"
        - $ref: "#/components/parameters/dhcp"
      responses:
        "200": {$ref: "#/components/responses/RoutesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-experimental: true
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1122, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 2090, 2091, 4000]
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
      summary: List the operating systems of many agents
      description: >-
        Returns the name, version and kernel of each agent's system. `offset` and `limit` apply to
        each agent.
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
        - name: version
          in: query
          description: Only systems with this kernel build.
          schema: {type: string, format: alphanumeric}
        - name: release
          in: query
          description: Only systems with this kernel release.
          schema: {type: string, format: alphanumeric}
      responses:
        "200": {$ref: "#/components/responses/OperatingSystemsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-experimental: true
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1122, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 2090, 2091, 4000]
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
              members: {os.name, architecture, os.version, version, release}
            element_type: {value: os}

  /experimental/syscollector/packages:
    get:
      operationId: listAllPackages
      tags: [Experimental]
      summary: List the packages of many agents
      description: >-
        Returns the installed programs and packages. `offset` and `limit` apply to each agent.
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
        - $ref: "#/components/parameters/package_name"
        - $ref: "#/components/parameters/architecture"
        - $ref: "#/components/parameters/format"
        - $ref: "#/components/parameters/package_version"
      responses:
        "200": {$ref: "#/components/responses/PackagesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-experimental: true
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1122, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 2090, 2091, 4000]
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
      summary: List the ports of many agents
      description: >-
        Returns the sockets that were open during the latest inventory scan. `offset` and `limit`
        apply to each agent.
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
        - $ref: "#/components/parameters/port_state"
        - $ref: "#/components/parameters/port_process"
      responses:
        "200": {$ref: "#/components/responses/PortsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-experimental: true
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1122, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 2090, 2091, 4000]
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
              members: {pid, protocol, tx_queue, state, process, local.ip, local.port, remote.ip}
            element_type: {value: ports}

  /experimental/syscollector/processes:
    get:
      operationId: listAllProcesses
      tags: [Experimental]
      summary: List the processes of many agents
      description: >-
        Returns the processes that ran during the latest inventory scan. `offset` and `limit` apply
        to each agent.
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
        - $ref: "#/components/parameters/process_state"
        - $ref: "#/components/parameters/ppid"
        - $ref: "#/components/parameters/egroup"
        - $ref: "#/components/parameters/euser"
        - $ref: "#/components/parameters/fgroup"
        - $ref: "#/components/parameters/process_name"
        - $ref: "#/components/parameters/nlwp"
        - $ref: "#/components/parameters/pgrp"
        - $ref: "#/components/parameters/priority"
        - $ref: "#/components/parameters/rgroup"
        - $ref: "#/components/parameters/ruser"
        - $ref: "#/components/parameters/sgroup"
        - $ref: "#/components/parameters/suser"
      responses:
        "200": {$ref: "#/components/responses/ProcessesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-experimental: true
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1122, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 2090, 2091, 4000]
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
      summary: List the hotfixes of many agents
      description: Returns the installed Windows updates. `offset` and `limit` apply to each agent.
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
        "200": {$ref: "#/components/responses/HotfixesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-experimental: true
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1122, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 2090, 2091, 4000]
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
      summary: Get an agent's hardware
      description: Returns one item with the processor, memory and board.
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/select"
      responses:
        "200": {$ref: "#/components/responses/HardwareAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 2090, 4000]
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
      summary: List an agent's hotfixes
      description: Returns the installed Windows updates.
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
        "200": {$ref: "#/components/responses/HotfixesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 2090, 4000]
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

  /syscollector/{agent_id}/users:
    get:
      operationId: listAccounts
      tags: [Syscollector]
      summary: List an agent's user accounts
      description: >-
        Returns the accounts on the agent's host. Agents report them since 4.14.0.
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
      responses:
        "200": {$ref: "#/components/responses/ObjectsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 3094, 4000]
      x-item-errors: [1701, 2090, 4000]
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
            element_type: {value: users}
            q:
            distinct:

  /syscollector/{agent_id}/groups:
    get:
      operationId: listAccountGroups
      tags: [Syscollector]
      summary: List an agent's groups of accounts
      description: >-
        Returns the groups of accounts on the agent's host. Agents report them since 4.14.0.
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
      responses:
        "200": {$ref: "#/components/responses/ObjectsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 3094, 4000]
      x-item-errors: [1701, 2090, 4000]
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
            element_type: {value: groups}
            q:
            distinct:

  /syscollector/{agent_id}/services:
    get:
      operationId: listServices
      tags: [Syscollector]
      summary: List an agent's services
      description: >-
        Returns the system services on the agent's host. Agents report them since 4.14.0.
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
      responses:
        "200": {$ref: "#/components/responses/ObjectsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 3094, 4000]
      x-item-errors: [1701, 2090, 4000]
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
            element_type: {value: services}
            q:
            distinct:

  /syscollector/{agent_id}/browser_extensions:
    get:
      operationId: listBrowserExtensions
      tags: [Syscollector]
      summary: List an agent's browser extensions
      description: >-
        Returns the browser extensions on the agent's host. Agents report them since 4.14.0.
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
      responses:
        "200": {$ref: "#/components/responses/ObjectsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 3094, 4000]
      x-item-errors: [1701, 2090, 4000]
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
            element_type: {value: browser_extensions}
            q:
            distinct:

  /syscollector/{agent_id}/netaddr:
    get:
      operationId: listAddresses
      tags: [Syscollector]
      summary: List an agent's network addresses
      description: Returns the IPv4 and IPv6 addresses of each interface.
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
        "200": {$ref: "#/components/responses/AddressesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 2090, 4000]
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
      summary: List an agent's network interfaces
      description: Returns each interface with its traffic counters.
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/offset"
        - $ref: "#/components/parameters/limit"
        - $ref: "#/components/parameters/sort"
        - $ref: "#/components/parameters/search"
        - $ref: "#/components/parameters/select"
        - $ref: "#/components/parameters/interface_name"
        - $ref: "#/components/parameters/adapter"
        - name: type
          in: query
          description: Only interfaces of this type, such as `ethernet`.
          schema: {type: string}
        - $ref: "#/components/parameters/interface_state"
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
        "200": {$ref: "#/components/responses/InterfacesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 2090, 4000]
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
              members: {adapter, type, state, name, mtu, tx.packets, rx.packets, tx.bytes, rx.bytes, tx.errors, rx.errors, tx.dropped, rx.dropped}
            element_type: {value: netiface}
            q:
            distinct:

  /syscollector/{agent_id}/netproto:
    get:
      operationId: listRoutes
      tags: [Syscollector]
      summary: List an agent's gateways
      description: Returns the gateway and DHCP state of each interface and protocol.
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
        - $ref: "#/components/parameters/route_type"
        - $ref: "#/components/parameters/gateway"
        - $ref: "#/components/parameters/dhcp"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200": {$ref: "#/components/responses/RoutesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 2090, 4000]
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
      summary: Get an agent's operating system
      description: Returns one item with the system's name, version and kernel.
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/select"
      responses:
        "200": {$ref: "#/components/responses/OperatingSystemsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 2090, 4000]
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
      summary: List an agent's packages
      description: Returns the installed programs and packages.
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
        - $ref: "#/components/parameters/package_name"
        - $ref: "#/components/parameters/architecture"
        - $ref: "#/components/parameters/format"
        - $ref: "#/components/parameters/package_version"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200": {$ref: "#/components/responses/PackagesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 2090, 4000]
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
      summary: List an agent's ports
      description: Returns the sockets that were open during the latest inventory scan.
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
        - $ref: "#/components/parameters/port_state"
        - $ref: "#/components/parameters/port_process"
        - $ref: "#/components/parameters/q"
        - $ref: "#/components/parameters/distinct"
      responses:
        "200": {$ref: "#/components/responses/PortsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 2090, 4000]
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
              members: {pid, protocol, tx_queue, state, process, local.ip, local.port, remote.ip}
            element_type: {value: ports}
            q:
            distinct:

  /syscollector/{agent_id}/processes:
    get:
      operationId: listProcesses
      tags: [Syscollector]
      summary: List an agent's processes
      description: Returns the processes that ran during the latest inventory scan.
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
        - $ref: "#/components/parameters/process_state"
        - $ref: "#/components/parameters/ppid"
        - $ref: "#/components/parameters/egroup"
        - $ref: "#/components/parameters/euser"
        - $ref: "#/components/parameters/fgroup"
        - $ref: "#/components/parameters/process_name"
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
        "200": {$ref: "#/components/responses/ProcessesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["syscollector:read"]
      x-errors: [1013, 1121, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 2090, 4000]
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
      summary: Log in
      description: >-
        Exchanges a user name and password for a token. Repeated failures block further attempts for
        a while (error 6000).
      security: [{password: []}]
      parameters:
        - $ref: "#/components/parameters/raw_token"
      responses:
        "200": {$ref: "#/components/responses/TokenAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Log in with GET
      description: Does the same as `POST` on this path, which clients should use instead.
      deprecated: true
      security: [{password: []}]
      parameters:
        - $ref: "#/components/parameters/raw_token"
      responses:
        "200": {$ref: "#/components/responses/TokenAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Log out
      description: Revokes all login tokens of the calling user, on all nodes. The user's API tokens stay valid.
      responses:
        "200": {$ref: "#/components/responses/MessageAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-calls:
        - function: wazuh.security.revoke_current_user_tokens
          type: local_master
          user-sent: true
          permissions-sent: false

  /security/user/authenticate/run_as:
    post:
      operationId: logInRunAs
      tags: [Security]
      summary: Log in on behalf of someone else
      description: >-
        For applications that authenticate people themselves. The token has the roles whose security
        rules match the authorization context. A user without `allow_run_as` gets error 6004.
      security: [{password: []}]
      parameters:
        - $ref: "#/components/parameters/raw_token"
      requestBody:
        description: "The authorization context: any JSON object that describes the person."
        content:
          application/json:
            schema: {$ref: "#/components/schemas/LogInRunAsBody"}
      responses:
        "200": {$ref: "#/components/responses/TokenAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Get the calling user
      description: Returns the user of the token, with the token's roles and their policies.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/CurrentUserAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Get the calling user's permissions
      description: >-
        Returns the merged policies of the token's roles. `data` maps each action to resources and
        their effects, and has the `rbac_mode`.
      parameters:
        - $ref: "#/components/parameters/pretty"
      responses:
        "200": {$ref: "#/components/responses/ObjectAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}

  /security/users/me/password:
    put:
      operationId: changeOwnPassword
      tags: [Security]
      summary: Change the calling user's password
      description: >-
        Needs no permission, but the current password. A wrong one counts as a failed login. The
        change revokes the user's tokens, so log in again. An API token can't use this operation, which
        only Testudo has.
      parameters:
        - $ref: "#/components/parameters/pretty"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/ChangeOwnPasswordBody"}
      responses:
        "200": {$ref: "#/components/responses/MessageAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-errors: [2130, 2139, 4000, 5007, 5009, 6000, 6002]
      x-calls:
        - function: testudo.password.change_own_password
          type: local_master
          time-limit: never
          arguments:
            current_password: {from-body: current_password}
            password: {from-body: password}

  /security/user/revoke:
    put:
      operationId: revokeAllTokens
      tags: [Security]
      summary: Revoke all tokens
      description: Logs out every user on all nodes, including the caller. API tokens stay valid.
      responses:
        "200": {$ref: "#/components/responses/MessageAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-errors: [4000]
      x-calls:
        - function: wazuh.security.wrapper_revoke_tokens
          type: distributed_master
          standalone-type: local_any
          broadcast: cluster
          time-limit: never
          node-list: true

  /security/tokens:
    get:
      operationId: listAPITokens
      tags: [Security]
      summary: List the API tokens
      description: >-
        Lists the API tokens by name, without their secrets. Users see their own tokens, and an API token
        sees itself. `security:revoke`, or `security:read` on all users, shows all tokens.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/APITokensAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-errors: [3023]
      x-calls:
        - function: testudo.tokens.get_tokens
          type: local_master
    post:
      operationId: addAPIToken
      tags: [Security]
      summary: Add an API token
      description: >-
        Adds a long-lived token for a script, and returns its secret, which no node stores. The token works
        only while the caller has all permissions of its roles. The caller must have logged in with a password,
        and without an authorization context.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/NewAPIToken"}
      responses:
        "200": {$ref: "#/components/responses/APITokenAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-errors: [2132, 2134, 2135, 3023, 4000]
      x-calls:
        - function: testudo.tokens.add_token
          type: local_master
          arguments:
            name: {from-body: name}
            roles: {from-body: roles}
            until: {from-body: until}
            replace: {from-body: replace}
            run_as: {from-token: run_as}

  /security/tokens/{name}:
    delete:
      operationId: removeAPIToken
      tags: [Security]
      summary: Remove an API token
      description: >-
        Ends an API token at once on all nodes, and returns it. Users may remove their own tokens, and an
        API token itself; all others need `security:revoke`. A token that is removed already stays as it is.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - name: name
          in: path
          description: The name of an API token.
          required: true
          schema: {type: string, format: names}
      responses:
        "200": {$ref: "#/components/responses/APITokenAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-errors: [2133, 3023, 4000]
      x-calls:
        - function: testudo.tokens.remove_token
          type: local_master
          arguments: {name}

  /security/users/{user_id}/run_as:
    put:
      operationId: setRunAs
      tags: [Security]
      summary: Allow or forbid run-as logins
      description: >-
        Sets whether the user may log in with an authorization context, and revokes the user's
        tokens.
      parameters:
        - $ref: "#/components/parameters/user_id"
        - name: allow_run_as
          in: query
          description: Whether the user may log in with an authorization context.
          schema: {type: boolean, default: false}
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/UsersAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: List the actions for policies
      description: Returns each action with its resource types and the operations that need it.
      parameters:
        - name: endpoint
          in: query
          description: Only the actions that this operation needs, such as `GET /agents`.
          schema: {type: string}
        - $ref: "#/components/parameters/pretty"
      responses:
        "200": {$ref: "#/components/responses/ActionsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: List the resource types for policies
      description: Returns each type of object that a policy can name.
      parameters:
        - name: resource
          in: query
          description: Only this resource type.
          schema: {type: string, enum: ["*:*", "agent:group", "agent:id", "group:id", "node:id", "decoder:file", "list:file", "rule:file", "policy:id", "role:id", "user:id"]}
        - $ref: "#/components/parameters/pretty"
      responses:
        "200": {$ref: "#/components/responses/ResourcesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: List users
      description: Lists the API's users with the IDs of their roles.
      parameters:
        - name: user_ids
          in: query
          description: Only the users with these IDs.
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
        "200": {$ref: "#/components/responses/UsersAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Create a user
      description: The user has no roles yet. A name that is taken is a failed item with error 5000.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/CreateUserBody"}
      responses:
        "200": {$ref: "#/components/responses/UsersAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["security:create_user"]
      x-errors: [4000, 5007, 5009, 6002]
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
      summary: Delete users
      description: >-
        Also revokes their tokens. The reserved users, with IDs up to 99, and the caller can't be
        deleted.
      parameters:
        - name: user_ids
          in: query
          description: The IDs of the users, or `all`.
          required: true
          explode: false
          schema: {type: array, items: {type: string, format: numbers_or_all}}
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/UsersAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["security:delete"]
      x-errors: [4000]
      x-item-errors: [4000, 5001, 5004, 5008]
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
      summary: Change a user's password
      description: >-
        Also revokes the user's tokens. Only a reserved user can change the password of a reserved
        user (error 5011).
      parameters:
        - $ref: "#/components/parameters/user_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/UpdateUserBody"}
      responses:
        "200": {$ref: "#/components/responses/UsersAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["security:update"]
      x-errors: [4000, 4001, 5007, 5009, 5011, 6002]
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
      summary: List roles
      description: Lists the roles with the IDs of their policies, security rules and users.
      parameters:
        - name: role_ids
          in: query
          description: Only the roles with these IDs.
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
        "200": {$ref: "#/components/responses/RolesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Create a role
      description: The role allows nothing until it has policies.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/CreateRoleBody"}
      responses:
        "200": {$ref: "#/components/responses/RolesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["security:create"]
      x-errors: [4000, 6002]
      x-item-errors: [4003, 4005]
      x-calls:
        - function: wazuh.security.add_role
          type: local_master
          arguments:
            name: {from-body: name}

    delete:
      operationId: deleteRoles
      tags: [Security]
      summary: Delete roles
      description: >-
        Also revokes the tokens that have them. The reserved roles, with IDs up to 99, can't be
        deleted.
      parameters:
        - $ref: "#/components/parameters/role_ids_or_all"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/RolesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["security:delete"]
      x-errors: [4000]
      x-item-errors: [4000, 4002, 4008]
      x-calls:
        - function: wazuh.security.remove_roles
          type: local_master
          arguments:
            role_ids: {from: role_ids, all-becomes: null}

  /security/roles/{role_id}:
    put:
      operationId: updateRole
      tags: [Security]
      summary: Rename a role
      description: The reserved roles, with IDs up to 99, can't be changed.
      parameters:
        - $ref: "#/components/parameters/role_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/UpdateRoleBody"}
      responses:
        "200": {$ref: "#/components/responses/RolesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["security:update"]
      x-errors: [4000, 4001, 6002]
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
      summary: List security rules
      description: Security rules choose the roles of a run-as login.
      parameters:
        - name: rule_ids
          in: query
          description: Only the security rules with these IDs.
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
        "200": {$ref: "#/components/responses/SecurityRulesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Create a security rule
      description: >-
        The rule has no effect until it is added to a role. Both its name and its condition must be
        unique.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/CreateSecurityRuleBody"}
      responses:
        "200": {$ref: "#/components/responses/SecurityRulesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["security:create"]
      x-errors: [4000, 6002]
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
      summary: Delete security rules
      description: The reserved rules, with IDs up to 99, can't be deleted.
      parameters:
        - $ref: "#/components/parameters/rule_ids_or_all"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/SecurityRulesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["security:delete"]
      x-errors: [4000]
      x-item-errors: [4000, 4008, 4022]
      x-calls:
        - function: wazuh.security.remove_rules
          type: local_master
          arguments:
            rule_ids: {from: rule_ids, all-becomes: null}

  /security/rules/{rule_id}:
    put:
      operationId: updateSecurityRule
      tags: [Security]
      summary: Change a security rule
      description: >-
        Changes the name, the condition or both. The reserved rules, with IDs up to 99, can't be
        changed.
      parameters:
        - name: rule_id
          in: path
          description: The ID of the security rule.
          required: true
          schema: {type: string, format: numbers}
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/UpdateSecurityRuleBody"}
      responses:
        "200": {$ref: "#/components/responses/SecurityRulesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["security:update"]
      x-errors: [4000, 4001, 6002]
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
      summary: List policies
      description: Lists the policies with the IDs of their roles.
      parameters:
        - name: policy_ids
          in: query
          description: Only the policies with these IDs.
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
        "200": {$ref: "#/components/responses/PoliciesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Create a policy
      description: >-
        The policy has no effect until it is added to a role. Both its name and its content must be
        unique.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/CreatePolicyBody"}
      responses:
        "200": {$ref: "#/components/responses/PoliciesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["security:create"]
      x-errors: [4000, 6002]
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
      summary: Delete policies
      description: The reserved policies, with IDs up to 99, can't be deleted.
      parameters:
        - $ref: "#/components/parameters/policy_ids_or_all"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/PoliciesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["security:delete"]
      x-errors: [4000]
      x-item-errors: [4000, 4007, 4008]
      x-calls:
        - function: wazuh.security.remove_policies
          type: local_master
          arguments:
            policy_ids: {from: policy_ids, all-becomes: null}

  /security/policies/{policy_id}:
    put:
      operationId: updatePolicy
      tags: [Security]
      summary: Change a policy
      description: >-
        Changes the name, the content or both, and revokes the tokens of the policy's roles. The
        reserved policies, with IDs up to 99, can't be changed.
      parameters:
        - name: policy_id
          in: path
          description: The ID of the policy.
          required: true
          schema: {type: string, format: numbers}
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/UpdatePolicyBody"}
      responses:
        "200": {$ref: "#/components/responses/PoliciesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["security:update"]
      x-errors: [4000, 4001, 6002]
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
      summary: Give roles to a user
      description: >-
        Also revokes the user's tokens. Where roles contradict each other, the later one wins.
      parameters:
        - $ref: "#/components/parameters/user_id"
        - $ref: "#/components/parameters/role_ids_or_all"
        - $ref: "#/components/parameters/position"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/UsersAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Take roles from a user
      description: Also revokes the user's tokens.
      parameters:
        - $ref: "#/components/parameters/user_id"
        - $ref: "#/components/parameters/role_ids_or_all"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/UsersAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Add policies to a role
      description: Where policies contradict each other, the later one wins.
      parameters:
        - $ref: "#/components/parameters/role_id"
        - name: policy_ids
          in: query
          description: The IDs of the policies.
          required: true
          explode: false
          schema: {type: array, items: {type: string, format: numbers}}
        - $ref: "#/components/parameters/position"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/RolesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Remove policies from a role
      description: Also revokes the tokens that have the role.
      parameters:
        - $ref: "#/components/parameters/role_id"
        - $ref: "#/components/parameters/policy_ids_or_all"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/RolesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Add security rules to a role
      description: >-
        A run-as login gets the role if one of its rules matches. Also revokes all run-as tokens.
      parameters:
        - $ref: "#/components/parameters/role_id"
        - name: rule_ids
          in: query
          description: The IDs of the security rules.
          required: true
          explode: false
          schema: {type: array, items: {type: string, format: numbers}}
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/RolesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Remove security rules from a role
      description: Also revokes all run-as tokens.
      parameters:
        - $ref: "#/components/parameters/role_id"
        - $ref: "#/components/parameters/rule_ids_or_all"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/RolesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: Get an overview of the agents
      description: >-
        Counts the agents by node, group, operating system, state and version, and returns the
        newest agent.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/OverviewAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:read", "group:read"]
      x-errors: [1400, 1401, 1402, 1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1723, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
      x-item-errors: [1701, 1710, 4000]
      x-calls:
        - function: wazuh.agent.get_full_overview
          type: local_master

  /security/config:
    get:
      operationId: getSecurityConfig
      tags: [Security]
      summary: Get the security settings
      description: Returns the lifetime of tokens and the access control mode.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/SecurityConfigAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["security:read_config"]
      x-errors: [4000]
      x-calls:
        - function: wazuh.security.get_security_config
          type: local_master

    put:
      operationId: updateSecurityConfig
      tags: [Security]
      summary: Change the security settings
      description: Stores the settings and revokes all tokens, including the caller's.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/UpdateSecurityConfigBody"}
      responses:
        "200": {$ref: "#/components/responses/MessageAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["security:update_config"]
      x-errors: [1005, 4000, 6002]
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
      summary: Reset the security settings
      description: Restores the default settings and revokes all tokens, including the caller's.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/MessageAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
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
      summary: List tasks
      description: Lists the upgrade tasks of all agents, by task ID.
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
          description: Only the tasks with these IDs.
          explode: false
          schema: {type: array, items: {type: string, format: numbers}}
        - name: command
          in: query
          description: Only tasks of this command, such as `upgrade`.
          schema: {type: string}
        - name: node
          in: query
          description: Only tasks of this node.
          schema: {type: string, format: alphanumeric}
        - name: module
          in: query
          description: Only tasks of this module, such as `upgrade_module`.
          schema: {type: string, format: alphanumeric}
        - name: status
          in: query
          description: Only tasks in this state, such as `Done` or `In progress`.
          schema: {type: string, format: alphanumeric}
      responses:
        "200": {$ref: "#/components/responses/TasksAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["task:status"]
      x-errors: [1403, 1405, 1406, 1407, 1408, 1409, 1411, 1412, 1724, 2003, 2004, 2005, 2006, 2007, 2009, 4000]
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
      summary: Start a vulnerability scan
      description: >-
        Makes every node scan its agents again. Nodes also do that whenever packages or feeds change.
      deprecated: true
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/NamesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["vulnerability:run"]
      x-errors: [4000, 8090]
      x-item-errors: [3094, 8090]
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
      summary: List an agent's vulnerabilities
      description: >-
        Leaves out accepted and unimportant findings. An agent that isn't scanned is a failed item.
        The member `uncovered` lists the agent's packages that no feed covers.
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
          description: Only the vulnerability with this CVE ID.
          schema: {type: string, format: alphanumeric}
        - name: name
          in: query
          description: Only vulnerabilities of the package with this name.
          schema: {type: string, format: alphanumeric}
        - name: version
          in: query
          description: Only vulnerabilities of this package version.
          schema: {type: string, format: alphanumeric_symbols}
        - name: type
          in: query
          description: Only vulnerabilities of the operating system, or of packages.
          schema: {type: string, enum: [os, package]}
        - name: status
          in: query
          description: Only vulnerabilities in this state.
          schema: {type: string, enum: [valid, pending, obsolete]}
        - name: severity
          in: query
          description: Only vulnerabilities of this severity.
          schema: {type: string, format: names}
      responses:
        "200": {$ref: "#/components/responses/VulnerabilitiesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["vulnerability:read"]
      x-errors: [1701, 4000, 8090]
      x-item-errors: [2090, 2091, 2094]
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
      summary: Get the time of an agent's last vulnerability scan
      description: >-
        Every scan is a full one, so `last_partial_scan` equals `last_full_scan`.
      deprecated: true
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      responses:
        "200": {$ref: "#/components/responses/VulnerabilitiesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["vulnerability:read"]
      x-errors: [1701, 4000, 8090]
      x-item-errors: [2090, 2091, 2094]
      x-calls:
        - function: wazuh.vulnerability.last_scan
          type: distributed_master
          arguments:
            agent_list: {from: agent_id, wrapped: true}

  /vulnerability/{agent_id}/summary/{field}:
    get:
      operationId: getVulnerabilitySummary
      tags: [Vulnerability]
      summary: Count an agent's vulnerabilities by field
      description: >-
        Counts the most frequent values. An agent that isn't scanned or is in doubt is a failed item.
      deprecated: true
      parameters:
        - $ref: "#/components/parameters/agent_id"
        - name: field
          in: path
          description: The field to count by.
          required: true
          schema: {type: string, enum: [cve, name, version, architecture, detection_time, severity, cvss2_score, cvss3_score, external_references, type, status, condition, title, published, updated]}
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/limit"
      responses:
        "200": {$ref: "#/components/responses/VulnerabilitiesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["vulnerability:read"]
      x-errors: [1701, 4000, 8090]
      x-item-errors: [2090, 2091, 2094]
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
      summary: Send events for analysis
      description: >-
        Passes events to the analysis engine of the node that answers. The affected items are the
        accepted events. More than 30 requests a minute are error 6005.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        content:
          application/json:
            schema: {$ref: "#/components/schemas/IngestEventsBody"}
      responses:
        "200": {$ref: "#/components/responses/NamesAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["event:ingest"]
      x-errors: [1010, 4000, 6002]
      x-item-errors: [1012, 1014]
      x-calls:
        - function: wazuh.event.send_event_to_analysisd
          type: local_any
          arguments:
            events: {from-body: events}

  /alerts:
    get:
      operationId: listAlerts
      tags: [Alerts]
      summary: List alerts
      description: >-
        Returns the matching alerts, the newest first. If there are more, `cursor` leads to the next
        page. A page of very large alerts has fewer than `limit`.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/alerts_query"
        - $ref: "#/components/parameters/alerts_since"
        - $ref: "#/components/parameters/alerts_until"
        - $ref: "#/components/parameters/alerts_archives"
        - $ref: "#/components/parameters/alerts_state"
        - $ref: "#/components/parameters/alerts_limit"
        - $ref: "#/components/parameters/alerts_cursor"
        - $ref: "#/components/parameters/alerts_progress"
        - $ref: "#/components/parameters/alerts_now"
      responses:
        "200": {$ref: "#/components/responses/AlertListAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:read"]
      x-errors: [3021, 4000]

  /alerts/counts:
    get:
      operationId: countAlerts
      tags: [Alerts]
      summary: Count alerts over time
      description: >-
        Counts the matching alerts by level, and in intervals of a round length.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/alerts_query"
        - $ref: "#/components/parameters/alerts_since"
        - $ref: "#/components/parameters/alerts_until"
        - $ref: "#/components/parameters/alerts_archives"
        - $ref: "#/components/parameters/alerts_state"
        - $ref: "#/components/parameters/alerts_intervals"
        - $ref: "#/components/parameters/alerts_progress"
        - $ref: "#/components/parameters/alerts_now"
      responses:
        "200": {$ref: "#/components/responses/AlertCountsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:read"]
      x-errors: [3021, 4000]

  /alerts/top:
    get:
      operationId: listTopAlertValues
      tags: [Alerts]
      summary: List the most frequent values of fields
      description: >-
        Counts the values of fields in the matching alerts. An alert counts once for each different
        value that it has.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/alerts_query"
        - $ref: "#/components/parameters/alerts_since"
        - $ref: "#/components/parameters/alerts_until"
        - $ref: "#/components/parameters/alerts_archives"
        - $ref: "#/components/parameters/alerts_state"
        - $ref: "#/components/parameters/alerts_fields"
        - $ref: "#/components/parameters/alerts_top_limit"
        - $ref: "#/components/parameters/alerts_progress"
        - $ref: "#/components/parameters/alerts_now"
      responses:
        "200": {$ref: "#/components/responses/AlertTopAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:read"]
      x-errors: [3021, 4000]

  /alerts/groups:
    get:
      operationId: groupAlerts
      tags: [Alerts]
      summary: Group alerts by rule and agent
      description: >-
        Summarises the matching alerts of each rule on each agent. The groups that most deserve a
        look come first. With `state=open` each group has the member `inbox`,
        whose `ticket` is for `POST /alerts/inbox/actions`.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/alerts_query"
        - $ref: "#/components/parameters/alerts_since"
        - $ref: "#/components/parameters/alerts_until"
        - $ref: "#/components/parameters/alerts_archives"
        - $ref: "#/components/parameters/alerts_state"
        - $ref: "#/components/parameters/alerts_top_limit"
        - $ref: "#/components/parameters/alerts_progress"
        - $ref: "#/components/parameters/alerts_now"
      responses:
        "200": {$ref: "#/components/responses/AlertGroupsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:read"]
      x-errors: [3021, 4000]

  /alerts/inbox:
    get:
      operationId: listInbox
      tags: [Alerts]
      summary: List the rows of the inbox
      description: >-
        Folds the matching alerts into incidents, and rules with all their hosts. Incidents come
        first. Without `query` the rows have the alerts of level 7 and up, and without `state` the
        open ones. Open and taken alerts are listed at any age unless `since` is given, and others
        for 30 days. A row's `tickets` are for `POST /alerts/inbox/actions`.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/alerts_query"
        - $ref: "#/components/parameters/alerts_since"
        - $ref: "#/components/parameters/alerts_until"
        - $ref: "#/components/parameters/alerts_state"
        - $ref: "#/components/parameters/alerts_rows_limit"
        - $ref: "#/components/parameters/alerts_progress"
        - $ref: "#/components/parameters/alerts_now"
      responses:
        "200": {$ref: "#/components/responses/InboxRowsAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:read"]
      x-errors: [3021, 4000]

  /alerts/inbox/actions:
    post:
      operationId: triageAlerts
      tags: [Alerts]
      summary: Take, close or comment on groups of alerts
      description: >-
        Applies one action to the groups that `GET /alerts/inbox` or
        `GET /alerts/groups?state=open` has listed. Closing covers
        only the alerts that this list has counted. `alert:triage` follows
        `agent:modify_group` unless a policy names it.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
      requestBody:
        required: true
        content:
          application/json:
            schema: {$ref: "#/components/schemas/InboxRequest"}
      responses:
        "200": {$ref: "#/components/responses/InboxOutcomeAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "406": {$ref: "#/components/responses/NotAcceptable"}
        "408": {$ref: "#/components/responses/RequestTimeout"}
        "413": {$ref: "#/components/responses/TooLarge"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["alert:triage", "agent:read"]
      x-errors: [2120, 2121, 4000]
      x-calls:
        - function: testudo.inbox.act
          type: local_master
          arguments:
            action: {from-body: action}
            tickets: {from-body: tickets}
            keep_owner: {from-body: keep_owner}
            text: {from-body: text}

  /alerts/inbox/history:
    get:
      operationId: listInboxHistory
      tags: [Alerts]
      summary: List who did what in the inbox
      description: >-
        Lists the actions and notes on the alerts of the user's agents, the newest first.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - name: offset
          in: query
          description: The number of entries to skip.
          schema: {type: integer, minimum: 0, maximum: 2147483647, default: 0}
        - name: limit
          in: query
          description: The most entries to return.
          schema: {type: integer, minimum: 1, maximum: 5000, default: 500}
        - name: since
          in: query
          description: Only actions from this time on, such as `7d` or `2026-05-14T09:30Z`.
          schema: {type: string}
        - name: until
          in: query
          description: Only actions before this time. A date includes that day.
          schema: {type: string}
        - name: group
          in: query
          description: Only for the agents that are in this group.
          schema: {type: string}
        - name: agent
          in: query
          description: Only for the agent with this ID, or the agent or device with this name.
          schema: {type: string}
        - name: rule_id
          in: query
          description: Only for this rule.
          schema: {type: integer, minimum: 0, maximum: 2147483647}
        - name: user
          in: query
          description: Only the actions of this user.
          schema: {type: string}
        - name: action
          in: query
          description: Only this action.
          schema: {type: string, enum: [take, release, close, reopen, note]}
      responses:
        "200": {$ref: "#/components/responses/InboxHistoryAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:read"]
      x-errors: [2120, 2121, 4000]
      x-calls:
        - function: testudo.inbox.get_history
          type: local_master
          arguments: {offset, limit, since, until, group, agent, rule_id, user, action}

  /alerts/follow:
    get:
      operationId: followAlerts
      tags: [Alerts]
      summary: Follow new alerts
      description: >-
        Returns the matching alerts that the nodes have written since the request that returned
        `cursor`, the oldest first. A cursor doesn't expire and is valid on every node, so no alert is
        lost or repeated. The alerts of a missing node follow when it is back. Every request counts
        against the rate limit: use `wait`, and pause between requests unless `more` is true.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/alerts_query"
        - $ref: "#/components/parameters/alerts_follow_since"
        - $ref: "#/components/parameters/alerts_archives"
        - $ref: "#/components/parameters/alerts_follow_limit"
        - $ref: "#/components/parameters/alerts_follow_cursor"
        - $ref: "#/components/parameters/alerts_wait"
      responses:
        "200": {$ref: "#/components/responses/AlertFeedAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:read"]
      x-errors: [4000]

  /alerts/{reference}:
    get:
      operationId: getAlert
      tags: [Alerts]
      summary: Get an alert
      description: >-
        Returns one alert. An alert of an agent that the user may not read is reported as missing. If
        several alerts have the given `id`, the status is 400, and the error lists their references.
        If another event in the archives has that `id`, a note gives its reference.
      parameters:
        - $ref: "#/components/parameters/pretty"
        - $ref: "#/components/parameters/wait_for_complete"
        - $ref: "#/components/parameters/alerts_reference"
        - $ref: "#/components/parameters/alerts_id_archives"
      responses:
        "200": {$ref: "#/components/responses/AlertAnswer"}
        "400": {$ref: "#/components/responses/BadRequest"}
        "401": {$ref: "#/components/responses/Unauthorized"}
        "403": {$ref: "#/components/responses/Forbidden"}
        "404": {$ref: "#/components/responses/NotFound"}
        "429": {$ref: "#/components/responses/TooManyRequests"}
        "500": {$ref: "#/components/responses/InternalError"}
        "503": {$ref: "#/components/responses/SearchUnavailable"}
        default: {$ref: "#/components/responses/OtherProblem"}
      x-actions: ["agent:read"]
      x-errors: [3021, 4000]

components:
  securitySchemes:
    token:
      description: A token from `POST /security/user/authenticate`, or an API token from `POST /security/tokens`.
      type: http
      scheme: bearer
      bearerFormat: JWT
    password:
      description: The name and password of an API user.
      type: http
      scheme: basic

  parameters:
    command:
      name: command
      in: path
      description: The name of the command between the program and the node, such as `t_why`.
      required: true
      schema: {type: string, format: names}

    checklist_item:
      name: item
      in: query
      required: true
      description: The name of an item of the checklist.
      schema: {type: string, enum: [enrolment, agent, destination, feeds, retention, backup, heartbeat]}
    command_request:
      name: request
      in: query
      description: The argument of the command, without its secret.
      schema: {type: string}

    adapter:
      name: adapter
      in: query
      description: Only interfaces of this network adapter.
      schema: {type: string, format: alphanumeric}
    address:
      name: address
      in: query
      description: Only entries with this address.
      schema: {type: string, format: alphanumeric}
    agent_group:
      name: group
      in: query
      description: Only agents in this group.
      schema: {type: string, format: group_names}
    agent_id:
      name: agent_id
      in: path
      description: The ID of the agent, with at least three digits.
      required: true
      schema: {type: string, format: numbers, minLength: 3}
    agent_name:
      name: name
      in: query
      description: Only the agent with this name.
      schema: {type: string, format: alphanumeric}
    agent_status:
      name: status
      in: query
      description: Only agents in these connection states.
      explode: false
      schema: {type: array, minItems: 1, items: {type: string, enum: [active, pending, never_connected, disconnected]}}
    agent_version:
      name: version
      in: query
      description: Only agents of this version, such as `4.7.5`.
      schema: {type: string, format: alphanumeric}
    agents_list:
      name: agents_list
      in: query
      description: The IDs of the agents. The default is all agents that the user may use.
      explode: false
      schema: {type: array, items: {type: string, format: numbers, minLength: 3}}
    agents_list_required:
      name: agents_list
      in: query
      description: The IDs of the agents, or `all`.
      required: true
      explode: false
      schema: {type: array, items: {type: string, format: numbers_or_all, minLength: 3}}
    alerts_archives:
      name: archives
      in: query
      description: >-
        Search the archived events instead of the alerts.
      schema: {type: boolean, default: false}
    alerts_cursor:
      name: cursor
      in: query
      description: >-
        The `cursor` of the previous page. Repeat `query`, `since`, `until` and `archives` unchanged.
        A relative period such as `24h` stays what it was for the first page.
      schema: {type: string}
    alerts_fields:
      name: fields
      in: query
      description: >-
        At most 8 fields, such as `srcip`, `agent` or `data.url`. The default is `rule`.
      explode: false
      schema: {type: array, items: {type: string}}
    alerts_follow_cursor:
      name: cursor
      in: query
      description: >-
        The `cursor` of the previous answer. Repeat `query` and `archives` unchanged.
      schema: {type: string}
    alerts_follow_limit:
      name: limit
      in: query
      description: >-
        The maximum number of alerts from each node.
      schema: {type: integer, minimum: 1, maximum: 10000, default: 1000}
    alerts_follow_since:
      name: since
      in: query
      description: >-
        Where to begin without a cursor, such as `10m` or `2026-05-14T09:30Z`. The default is the
        present.
      schema: {type: string}
    alerts_id_archives:
      name: archives
      in: query
      description: >-
        Look for an `id` among the archived events instead of the alerts.
      schema: {type: boolean, default: false}
    alerts_intervals:
      name: intervals
      in: query
      description: >-
        The maximum number of intervals.
      schema: {type: integer, minimum: 2, maximum: 500, default: 48}
    alerts_limit:
      name: limit
      in: query
      description: >-
        The maximum number of alerts on this page.
      schema: {type: integer, minimum: 1, maximum: 10000, default: 100}
    alerts_now:
      name: now
      in: query
      description: >-
        The `now` of an earlier answer. It continues that search, and is the time from which `24h`
        counts back.
      schema: {type: string}
    alerts_progress:
      name: progress
      in: query
      description: >-
        Answer after about a second, even if the search isn't done. The answer then has no results,
        and `done` is false. Repeat the request at once with its `now`; a search stops when nobody
        repeats it.
      schema: {type: boolean, default: false}
    alerts_query:
      name: query
      in: query
      description: >-
        Only alerts that match, such as `srcip:203.0.113.0/24 level:>=7 not user:backup`. All words
        and `"quoted phrases"` must occur, as whole words; `*` stands for any text. `field:value`
        takes any field, and networks and ranges such as `7..11`. Combine conditions with `or`, `not`
        and brackets. For a mistake the status is 400, and `mistake` has its place.
      schema: {type: string}
    alerts_reference:
      name: reference
      in: path
      description: >-
        The `reference` of a listed alert, or the alert's own `id`, such as `1797629512.123`.
      required: true
      schema: {type: string, maxLength: 4096}
    alerts_rows_limit:
      name: limit
      in: query
      description: >-
        The maximum number of rows. Rows with a high alert are listed even beyond it.
      schema: {type: integer, minimum: 1, maximum: 1000, default: 50}
    alerts_since:
      name: since
      in: query
      description: >-
        The start of the period: a time before now such as `90m` or `7d`, a date, a time such as
        `2026-05-14T09:30Z`, or `all`. Without an offset it is in UTC. The default is 24 hours before
        the end.
      schema: {type: string}
    alerts_state:
      name: state
      in: query
      description: >-
        Only the alerts in this state of the inbox. `open` includes `taken`. Unlike no value, `all`
        gives each group its member `inbox`.
      schema: {type: string, enum: [open, taken, closed, all]}
    alerts_top_limit:
      name: limit
      in: query
      description: >-
        The maximum number of groups, or of values of each field.
      schema: {type: integer, minimum: 1, maximum: 1000, default: 10}
    alerts_until:
      name: until
      in: query
      description: >-
        The end of the period, in the forms of `since`. A date includes that day.
      schema: {type: string}
    alerts_wait:
      name: wait
      in: query
      description: >-
        How many seconds to wait for an alert if there is none yet.
      schema: {type: integer, minimum: 0, maximum: 30, default: 0}
    architecture:
      name: architecture
      in: query
      description: Only items for this processor architecture, such as `x86_64`.
      schema: {type: string, format: alphanumeric}
    benchmark:
      name: benchmark
      in: query
      description: Only scans of this benchmark.
      schema: {type: string, format: alphanumeric}
    broadcast:
      name: broadcast
      in: query
      description: Only entries with this broadcast address.
      schema: {type: string, format: alphanumeric}
    component:
      name: component
      in: path
      description: The component to ask.
      required: true
      schema: {type: string, enum: [agent, agentless, analysis, auth, com, csyslog, integrator, logcollector, mail, monitor, request, syscheck, wazuh-db, wmodules]}
    configuration:
      name: configuration
      in: path
      description: The part of the component's configuration.
      required: true
      schema: {type: string, enum: [client, buffer, labels, internal, anti_tampering, agentless, global, active_response, alerts, command, rules, decoders, auth, logging, reports, active-response, cluster, csyslog, integration, localfile, socket, remote, syscheck, rootcheck, wdb, wmodules, rule_test]}
    daemons_list:
      name: daemons_list
      in: query
      description: The daemons whose counters to return. The default is all of them.
      explode: false
      schema: {type: array, items: {type: string, enum: [wazuh-analysisd, wazuh-remoted, wazuh-db]}}
    date:
      name: date
      in: query
      description: The day, such as `2024-03-01`. The default is today.
      schema: {type: string, format: date}
    description:
      name: description
      in: query
      description: Only items with this description.
      schema: {type: string, format: alphanumeric_symbols}
    dhcp:
      name: dhcp
      in: query
      description: Only entries with this DHCP state.
      schema: {type: string, enum: [enabled, disabled, unknown, BOOTP]}
    directory:
      name: relative_dirname
      in: query
      description: The directory of the file, relative to the home directory.
      schema: {type: string, format: get_dirnames_path}
    distinct:
      name: distinct
      in: query
      description: Return items that are equal in the selected fields only once.
      schema: {type: boolean, default: false}
    egroup:
      name: egroup
      in: query
      description: Only processes with this effective group.
      schema: {type: string, format: alphanumeric}
    error:
      name: error
      in: query
      description: Only scans with this number of checks that ended in an error.
      schema: {type: integer, minimum: 0}
    euser:
      name: euser
      in: query
      description: Only processes with this effective user.
      schema: {type: string, format: alphanumeric}
    fail:
      name: fail
      in: query
      description: Only scans with this number of failed checks.
      schema: {type: integer, minimum: 0}
    fgroup:
      name: fgroup
      in: query
      description: Only processes with this file system group.
      schema: {type: string, format: alphanumeric}
    field:
      name: field
      in: query
      description: Only this option of the section. It has no effect without `section`.
      schema: {type: string, format: names}
    file_name:
      name: file_name
      in: path
      description: The name of a file in the group's directory.
      required: true
      schema: {type: string, format: alphanumeric}
    file_status:
      name: status
      in: query
      description: Only items from files that are enabled, or from files that `ossec.conf` excludes.
      schema: {type: string, minItems: 1, enum: [enabled, disabled, all]}
    filenames:
      name: filename
      in: query
      description: Only items from the files with these names.
      explode: false
      schema: {type: array, items: {type: string, format: alphanumeric}}
    force_single_group:
      name: force_single_group
      in: query
      description: Also remove the agents from all other groups.
      schema: {type: boolean}
    format:
      name: format
      in: query
      description: Only packages in this format, such as `deb` or `rpm`.
      schema: {type: string, format: alphanumeric}
    gateway:
      name: gateway
      in: query
      description: Only entries with this gateway.
      schema: {type: string, format: alphanumeric}
    coverage_agent:
      name: agent
      in: query
      description: Only this agent, by ID or else by name.
      schema: {type: string}
    block_id:
      name: block_id
      in: path
      description: The id of a block.
      required: true
      schema: {type: string, format: alphanumeric}
    coverage_group:
      name: group
      in: query
      description: The group of agents.
      required: true
      schema: {type: string, format: group_names}
    coverage_kind:
      name: kind
      in: query
      description: The kind of events.
      required: true
      schema: {type: string, enum: [logins, processes, scripts, file-changes, inventory, policy-scans]}
    fleet_group:
      name: group
      in: query
      description: Only the agents of this group.
      schema: {type: string, format: group_names}
    fleet_system:
      name: system
      in: query
      description: Only agents with this system, as the rows name it, such as `Debian 12`.
      schema: {type: string}
    fleet_match:
      name: match
      in: query
      description: A part of a row's name, in any case.
      schema: {type: string}
    fleet_status:
      name: status
      in: query
      description: Only findings of this class. The default is `fixable`.
      schema: {type: string, enum: [fixable, unfixed, unimportant, accepted, all]}
    fleet_cve:
      name: cve
      in: query
      description: Only this CVE, such as `CVE-2024-3094`.
      schema: {type: string}
    fleet_update:
      name: update
      in: query
      description: Only this update, as the rows name it.
      schema: {type: string}
    fleet_severity:
      name: severity
      in: query
      description: The lowest severity, which is `low`, `medium`, `high` or `critical`.
      schema: {type: string}
    fleet_exploited:
      name: exploited
      in: query
      description: Only known exploited CVEs.
      schema: {type: boolean}
    fleet_package:
      name: package
      in: query
      description: A package's whole name, in any case. `*` matches any text.
      schema: {type: string}
    fleet_version:
      name: version
      in: query
      description: Only this installed version.
      schema: {type: string}
    fleet_origin:
      name: origin
      in: query
      description: Only packages of this origin, as the rows name it. `none` selects the release's own builds.
      schema: {type: string}
    fleet_port:
      name: port
      in: query
      description: Only this port.
      schema: {type: integer, minimum: 1, maximum: 65535}
    fleet_protocol:
      name: protocol
      in: query
      description: Only `tcp` or only `udp`, each with IPv4 and IPv6.
      schema: {type: string}
    fleet_process:
      name: process
      in: query
      description: A program's whole name, in any case.
      schema: {type: string}
    fleet_policy:
      name: policy
      in: query
      description: A policy's ID.
      schema: {type: string}
    fleet_check:
      name: check
      in: query
      description: A check's ID.
      schema: {type: integer, minimum: 1}
    fleet_offset:
      name: offset
      in: query
      description: The number of rows to skip.
      schema: {type: integer, minimum: 0, maximum: 2147483647}
    fleet_limit:
      name: limit
      in: query
      description: The maximum number of rows. A page never has more than 5,000.
      schema: {type: integer, minimum: 1, maximum: 100000, default: 500}
    fleet_after:
      name: after
      in: query
      description: >-
        The member `next` of the previous page. Repeat the other parameters, except `offset`.
      schema: {type: string}
    fleet_unranked:
      name: unranked
      in: query
      description: Sort a ranked list by name, so that no row moves between pages.
      schema: {type: boolean}
    fleet_name_all:
      name: name_all
      in: query
      description: Name up to 50,000 more agents in `lacks`, beyond the first 20 of each.
      schema: {type: boolean}
    fleet_format:
      name: format
      in: query
      description: >-
        With `csv`, the answer is one file of up to 50,000 rows, regardless of `offset`, `limit` and
        `after`. Its last lines begin with `#`, and say what it lacks.
      schema: {type: string, enum: [csv, json]}
    group_id:
      name: group_id
      in: path
      description: The name of the group.
      required: true
      schema: {type: string, format: group_names}
    group_id_in_query:
      name: group_id
      in: query
      description: The name of the group.
      required: true
      schema: {type: string, format: group_names}
    groups_list:
      name: groups_list
      in: query
      description: The names of the groups. The default is all of them.
      explode: false
      schema: {type: array, items: {type: string, format: group_names}}
    hash_algorithm:
      name: hash
      in: query
      description: The algorithm for the checksums. The default is `md5`.
      schema: {type: string, enum: [md5, sha1, sha224, sha256, sha384, sha512, blake2b, blake2s, sha3_224, sha3_256, sha3_384, sha3_512]}
    hotfix:
      name: hotfix
      in: query
      description: Only the update with this name, such as `KB5034441`.
      schema: {type: string}
    iface:
      name: iface
      in: query
      description: Only entries of the interface with this name.
      schema: {type: string, format: alphanumeric}
    interface_name:
      name: name
      in: query
      description: Only interfaces with this name.
      schema: {type: string, format: alphanumeric}
    interface_state:
      name: state
      in: query
      description: Only interfaces in this state, such as `up`.
      schema: {type: string, format: alphanumeric}
    ip:
      name: ip
      in: query
      description: Only agents that last connected from this address.
      schema: {type: string, format: alphanumeric}
    limit:
      name: limit
      in: query
      description: The maximum number of items to return.
      schema: {type: integer, minimum: 1, maximum: 100000, default: 500}
    list_filename:
      name: filename
      in: path
      description: The name of the list file, without a directory.
      required: true
      schema: {type: string, format: cdb_filename_path}
    local_ip:
      name: local.ip
      in: query
      description: Only sockets with this local address.
      schema: {type: string, format: alphanumeric}
    local_port:
      name: local.port
      in: query
      description: Only sockets with this local port.
      schema: {type: string, format: numbers}
    log_level:
      name: level
      in: query
      description: Only entries of this level.
      schema: {type: string, enum: [critical, debug, debug2, error, info, warning]}
    log_limit:
      name: limit
      in: query
      description: The maximum number of entries to return.
      schema: {type: integer, minimum: 1, maximum: 500, default: 500}
    manager:
      name: manager
      in: query
      description: Only agents that report to the manager with this host name.
      schema: {type: string, format: alphanumeric}
    mtu:
      name: mtu
      in: query
      description: Only interfaces with this maximum transmission unit.
      schema: {type: integer, minimum: 0}
    netmask:
      name: netmask
      in: query
      description: Only entries with this network mask.
      schema: {type: string, format: alphanumeric}
    nlwp:
      name: nlwp
      in: query
      description: Only processes with this number of threads.
      schema: {type: string, format: numbers}
    node_id:
      name: node_id
      in: path
      description: The name of the node.
      required: true
      schema: {type: string, format: names}
    node_name:
      name: node_name
      in: query
      description: Only agents that report to this node.
      schema: {type: string, format: names}
    nodes_list:
      name: nodes_list
      in: query
      description: The names of the nodes. The default is all connected nodes.
      explode: false
      schema: {type: array, items: {type: string}}
    notchecked:
      name: notchecked
      in: query
      description: Only scans with this number of skipped checks.
      schema: {type: integer, minimum: 0}
    offset:
      name: offset
      in: query
      description: The number of items to skip.
      schema: {type: integer, minimum: 0, default: 0}
    os_name:
      name: os.name
      in: query
      description: Only agents with this operating system, such as `Ubuntu`.
      schema: {type: string, format: alphanumeric}
    os_platform:
      name: os.platform
      in: query
      description: Only agents on this platform, such as `ubuntu` or `windows`.
      schema: {type: string, format: alphanumeric}
    os_version:
      name: os.version
      in: query
      description: Only agents with this version of the operating system.
      schema: {type: string, format: alphanumeric}
    text_path:
      name: path
      in: query
      description: A path such as `etc/rules/local_rules.xml`, `etc/lists/users` or `etc/shared/web/agent.conf`.
      required: true
      schema: {type: string, maxLength: 1024}

    text_version:
      name: version
      in: query
      description: "The version that the change is based on: the file's SHA-256 in hexadecimal, or `none` for a new file."
      required: true
      schema: {type: string, maxLength: 64}

    silence_id:
      name: silence_id
      in: path
      description: The ID of the silence.
      required: true
      schema: {type: string, maxLength: 200}

    silence_version:
      name: version
      in: query
      description: Refuse the change unless the silence has this version. A new silence can get the ID of an earlier one.
      schema: {type: string, maxLength: 64}

    overwrite:
      name: overwrite
      in: query
      description: >-
        Replace an existing file, which also needs the permission to delete it. Otherwise an
        existing file is a failed item with error 1905.
      schema: {type: boolean, default: false}
    package_name:
      name: name
      in: query
      description: Only packages with this name.
      schema: {type: string, format: alphanumeric}
    package_version:
      name: version
      in: query
      description: Only packages of this version.
      schema: {type: string}
    parser:
      name: type
      in: query
      description: The parser for the file. By default, the file's name selects it.
      explode: false
      schema: {type: array, items: {type: string, enum: [conf, rootkit_files, rootkit_trojans, rcl]}}
    pass:
      name: pass
      in: query
      description: Only scans with this number of passed checks.
      schema: {type: integer, minimum: 0}
    pci_dss:
      name: pci_dss
      in: query
      description: Only items that cover this PCI DSS requirement.
      schema: {type: string, format: alphanumeric}
    pgrp:
      name: pgrp
      in: query
      description: Only processes in this process group.
      schema: {type: string, format: numbers}
    pid:
      name: pid
      in: query
      description: Only items of the process with this ID.
      schema: {type: string, format: numbers}
    policy_ids_or_all:
      name: policy_ids
      in: query
      description: The IDs of the policies, or `all`.
      required: true
      explode: false
      schema: {type: array, items: {type: string, format: numbers_or_all}}
    port_process:
      name: process
      in: query
      description: Only sockets of the process with this name.
      schema: {type: string, format: alphanumeric}
    port_state:
      name: state
      in: query
      description: Only sockets in this state, such as `listening`.
      schema: {type: string, format: alphanumeric}
    position:
      name: position
      in: query
      description: >-
        Where to insert them among the existing ones, counted from 0. The default is the end.
      schema: {type: integer, minimum: 0}
    ppid:
      name: ppid
      in: query
      description: Only the children of the process with this ID.
      schema: {type: string, format: numbers}
    pretty:
      name: pretty
      in: query
      description: Indent the JSON of the answer.
      schema: {type: boolean, default: false}
    priority:
      name: priority
      in: query
      description: Only processes with this scheduling priority.
      schema: {type: string, format: numbers}
    process_name:
      name: name
      in: query
      description: Only processes with this name.
      schema: {type: string, format: alphanumeric}
    process_state:
      name: state
      in: query
      description: Only processes in this state, such as `S`.
      schema: {type: string, format: alphanumeric}
    profile:
      name: profile
      in: query
      description: Only scans with this profile.
      schema: {type: string, format: alphanumeric}
    proto:
      name: proto
      in: query
      description: "Only addresses of this protocol: `ipv4` or `ipv6`."
      schema: {type: string, format: alphanumeric}
    protocol:
      name: protocol
      in: query
      description: Only sockets of this protocol, such as `tcp` or `udp6`.
      schema: {type: string, format: alphanumeric}
    q:
      name: q
      in: query
      description: >-
        Only items that match this query, such as `status=active;os.platform=ubuntu`. The
        introduction describes the syntax.
      schema: {type: string}
    raw:
      name: raw
      in: query
      description: Return the file as it is stored, instead of JSON. Failures are still JSON.
      schema: {type: boolean}
    raw_token:
      name: raw
      in: query
      description: Return only the token, as plain text.
      schema: {type: boolean}
    references:
      name: references
      in: query
      description: Only items with these references.
      schema: {type: string}
    registerIP:
      name: registerIP
      in: query
      description: Only agents that were registered with this address, or with `any`.
      schema: {type: string, format: alphanumeric}
    relative_dirname:
      name: relative_dirname
      in: query
      description: >-
        Only items from this directory, relative to the home directory, such as `etc/rules`.
      schema: {type: string, format: get_dirnames_path}
    remote_ip:
      name: remote.ip
      in: query
      description: Only sockets with this remote address.
      schema: {type: string, format: alphanumeric}
    rgroup:
      name: rgroup
      in: query
      description: Only processes with this real group.
      schema: {type: string, format: alphanumeric}
    role_id:
      name: role_id
      in: path
      description: The ID of the role.
      required: true
      schema: {type: string, format: numbers}
    role_ids_or_all:
      name: role_ids
      in: query
      description: The IDs of the roles, or `all`.
      required: true
      explode: false
      schema: {type: array, items: {type: string, format: numbers_or_all}}
    route_type:
      name: type
      in: query
      description: "Only entries for this protocol: `ipv4` or `ipv6`."
      schema: {type: string, format: alphanumeric}
    rule_ids_or_all:
      name: rule_ids
      in: query
      description: The IDs of the security rules, or `all`.
      required: true
      explode: false
      schema: {type: array, items: {type: string, format: numbers_or_all}}
    ruser:
      name: ruser
      in: query
      description: Only processes with this real user.
      schema: {type: string, format: alphanumeric}
    rx_bytes:
      name: rx.bytes
      in: query
      description: Only interfaces that have received this number of bytes.
      schema: {type: integer, minimum: 0}
    rx_dropped:
      name: rx.dropped
      in: query
      description: Only interfaces that have dropped this number of incoming packets.
      schema: {type: integer, minimum: 0}
    rx_errors:
      name: rx.errors
      in: query
      description: Only interfaces with this number of receive errors.
      schema: {type: integer, minimum: 0}
    rx_packets:
      name: rx.packets
      in: query
      description: Only interfaces that have received this number of packets.
      schema: {type: integer, minimum: 0}
    score:
      name: score
      in: query
      description: Only scans with this score.
      schema: {type: integer, minimum: 0}
    search:
      name: search
      in: query
      description: >-
        Only items that contain this text in any field, ignoring case. A leading `-` selects the
        items that don't.
      schema: {type: string, format: search}
    section:
      name: section
      in: query
      description: Only this section of the file.
      schema: {type: string, enum: [active-response, agentless, alerts, auth, client, client_buffer, cluster, command, database_output, email_alerts, global, integration, labels, localfile, logging, remote, reports, rootcheck, ruleset, sca, socket, syscheck, syslog_output, aws-s3, azure-logs, cis-cat, docker-listener, open-scap, osquery, syscollector, vulnerability-detector, vulnerability-detection, indexer]}
    select:
      name: select
      in: query
      description: The fields to return. Write nested fields with a dot, such as `os.name`.
      explode: false
      schema: {type: array, items: {type: string, format: names}}
    sgroup:
      name: sgroup
      in: query
      description: Only processes with this saved group.
      schema: {type: string, format: alphanumeric}
    sort:
      name: sort
      in: query
      description: >-
        The fields to sort by, separated by commas. A leading `-` sorts in descending order. Write
        nested fields with a dot, such as `os.name`.
      schema: {type: string, format: sort}
    suser:
      name: suser
      in: query
      description: Only processes with this saved user.
      schema: {type: string, format: alphanumeric}
    tag:
      name: tag
      in: query
      description: Only entries with this tag, such as `wazuh-remoted`.
      schema: {type: string, format: alphanumeric}
    tx_bytes:
      name: tx.bytes
      in: query
      description: Only interfaces that have sent this number of bytes.
      schema: {type: integer, minimum: 0}
    tx_dropped:
      name: tx.dropped
      in: query
      description: Only interfaces that have dropped this number of outgoing packets.
      schema: {type: integer, minimum: 0}
    tx_errors:
      name: tx.errors
      in: query
      description: Only interfaces with this number of send errors.
      schema: {type: integer, minimum: 0}
    tx_packets:
      name: tx.packets
      in: query
      description: Only interfaces that have sent this number of packets.
      schema: {type: integer, minimum: 0}
    tx_queue:
      name: tx_queue
      in: query
      description: Only sockets with a send queue of this length.
      schema: {type: string, format: numbers}
    unknown:
      name: unknown
      in: query
      description: Only scans with this number of checks without a result.
      schema: {type: integer}
    user_id:
      name: user_id
      in: path
      description: The ID of the user.
      required: true
      schema: {type: string, format: numbers}
    vendor:
      name: vendor
      in: query
      description: Only packages from this vendor.
      schema: {type: string}
    wait_for_complete:
      name: wait_for_complete
      in: query
      description: >-
        Wait for the result however long it takes, instead of failing with error 3021 after the
        request timeout.
      schema: {type: boolean, default: false}
    wait_for_sync:
      name: wait_for_sync
      in: query
      description: >-
        Answer only when every node has the change. The answer then has `data.nodes`, with the
        outcome for each node. Wazuh doesn't have this parameter.
      schema: {type: boolean, default: false}
    rule_filename:
      name: filename
      in: path
      description: The name of the file, without a directory, such as `local_rules.xml` or `whoami.yml`.
      required: true
      schema: {type: string, format: rule_filename_path}
    rule_filenames:
      name: filename
      in: query
      description: Only the files with these names.
      explode: false
      schema: {type: array, items: {type: string, format: rule_filename}}
    xml_filename:
      name: filename
      in: path
      description: The name of the file, without a directory, such as `local_rules.xml`.
      required: true
      schema: {type: string, format: xml_filename_path}
    xml_filenames:
      name: filename
      in: query
      description: Only the files with these names.
      explode: false
      schema: {type: array, items: {type: string, format: xml_filename}}

  responses:
    BadRequest:
      description: The request violates this contract, or the operation refuses its values.
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}

    Unauthorized:
      description: The token or the password is missing or invalid.
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}

    Forbidden:
      description: >-
        The user lacks a permission (error 4000), or logins are blocked after too many failures
        (error 6000).
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}

    NotFound:
      description: The object doesn't exist, or experimental operations are disabled (error 1122).
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}

    FileChanged:
      description: The file no longer has the given version (error 2150).
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}

    SettingChanged:
      description: A setting no longer has the given version (error 2156).
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}

    NotAcceptable:
      description: The body has the wrong content type (error 6002).
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}

    RequestTimeout:
      description: The body arrived too slowly.
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}

    TooLarge:
      description: The body exceeds `max_upload_size` of `api.yaml`.
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}

    TooManyRequests:
      description: The client has exceeded a rate limit (errors 6001 and 6005).
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}

    InternalError:
      description: The node failed, ran out of time (error 3021), or lost a node that it needed.
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}

    SearchUnavailable:
      description: The alert's node, or a file that may hold it, can't be searched at present.
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}

    OtherProblem:
      description: >-
        Any other failure, such as 404 for an unknown path or 405 for a method that the path doesn't
        have.
      content:
        application/problem+json:
          schema: {$ref: "#/components/schemas/Problem"}

    NamesAnswer:
      description: The IDs or names of the affected objects.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {type: string}}

    ChangesAnswer:
      description: The changed files or groups.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {type: string}}
                          nodes: {type: array, items: {$ref: "#/components/schemas/NodeSync"}}

    ObjectsAnswer:
      description: Objects whose members depend on the request.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - $ref: "#/components/schemas/DataAge"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {type: object}}

    DaemonStatesAnswer:
      description: >-
        The state of each daemon: `running`, `starting`, `restarting`, `stopped` or `failed`.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {type: object, additionalProperties: {type: string}}}

    CountersAnswer:
      description: One item with the counters by name.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {type: object, additionalProperties: {type: number}}}

    AgentsAnswer:
      description: The agents.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/Agent"}}

    GroupSyncAnswer:
      description: One item for the agent.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/GroupSync"}}

    AgentKeysAnswer:
      description: One item with the key.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/AgentKey"}}

    AgentDaemonStatsAnswer:
      description: The counters by daemon.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/AgentDaemonStats"}}

    UpgradeTasksAnswer:
      description: The started tasks.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/UpgradeTask"}}

    UpgradeResultsAnswer:
      description: The latest task of each agent.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/UpgradeResult"}}

    TasksAnswer:
      description: The tasks.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/Task"}}

    GroupsAnswer:
      description: The groups.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/Group"}}

    GroupFilesAnswer:
      description: The files.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/GroupFile"}}

    CiscatResultsAnswer:
      description: The scans.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - $ref: "#/components/schemas/DataAge"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/CiscatResult"}}

    LocalNodeAnswer:
      description: One item for the node.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/LocalNode"}}

    NodesAnswer:
      description: The nodes.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/Node"}}

    HealthAnswer:
      description: The health of each node.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/NodeHealth"}}

    RulesetSyncAnswer:
      description: The result for each node.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/RulesetSync"}}

    ClusterConfigAnswer:
      description: One item with the settings.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/ClusterConfig"}}

    APIConfigsAnswer:
      description: The settings of each node.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/APIConfig"}}

    NodeInfoAnswer:
      description: One item for the node.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/NodeInfo"}}

    DaemonStatsAnswer:
      description: The counters by daemon.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/DaemonStats"}}

    HourTotalsAnswer:
      description: The counts by hour.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/HourTotals"}}

    HourlyAveragesAnswer:
      description: One item with the averages.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/HourlyAverages"}}

    LogEntriesAnswer:
      description: The entries.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/LogEntry"}}

    ValidationsAnswer:
      description: The nodes without errors.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/Validation"}}

    ListsAnswer:
      description: The lists.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/List"}}

    FilesAnswer:
      description: The files.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/File"}}

    RulesAnswer:
      description: The rules.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/Rule"}}

    DecodersAnswer:
      description: The decoders.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/Decoder"}}

    MitreObjectsAnswer:
      description: The objects.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/MitreObject"}}

    FindingsAnswer:
      description: The findings.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - $ref: "#/components/schemas/DataAge"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/Finding"}}

    ScanTimesAnswer:
      description: One item with the times.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - $ref: "#/components/schemas/DataAge"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/ScanTimes"}}

    VulnerabilitiesAnswer:
      description: The answer of Wazuh 4.7, with `feed`, `as_of` and `notes`. A list has these in `data`, and a summary beside it.
      content:
        application/json:
          schema:
            type: object
            required: [data]
            additionalProperties: true
            properties:
              data: {type: object, additionalProperties: true}

    MonitoredFilesAnswer:
      description: The entries.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - $ref: "#/components/schemas/DataAge"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/MonitoredFile"}}

    SCAPoliciesAnswer:
      description: The policies.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - $ref: "#/components/schemas/DataAge"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/SCAPolicy"}}

    SCAChecksAnswer:
      description: The checks.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - $ref: "#/components/schemas/DataAge"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/SCACheck"}}

    HardwareAnswer:
      description: One item for each agent.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - $ref: "#/components/schemas/DataAge"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/Hardware"}}

    AddressesAnswer:
      description: The addresses.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - $ref: "#/components/schemas/DataAge"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/Address"}}

    InterfacesAnswer:
      description: The interfaces.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - $ref: "#/components/schemas/DataAge"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/Interface"}}

    RoutesAnswer:
      description: The gateways.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - $ref: "#/components/schemas/DataAge"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/Route"}}

    OperatingSystemsAnswer:
      description: One item for each agent.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - $ref: "#/components/schemas/DataAge"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/OperatingSystem"}}

    PackagesAnswer:
      description: The packages.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - $ref: "#/components/schemas/DataAge"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/Package"}}

    PortsAnswer:
      description: The sockets.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - $ref: "#/components/schemas/DataAge"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/Port"}}

    ProcessesAnswer:
      description: The processes.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - $ref: "#/components/schemas/DataAge"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/Process"}}

    HotfixesAnswer:
      description: The updates.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - $ref: "#/components/schemas/DataAge"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/Hotfix"}}
    ReloadsAnswer:
      description: One item for each node that has reloaded.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/Reload"}}

    UsersAnswer:
      description: The users.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/User"}}

    CurrentUserAnswer:
      description: One item for the user.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/CurrentUser"}}

    RolesAnswer:
      description: The roles.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/Role"}}

    SecurityRulesAnswer:
      description: The security rules.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/SecurityRule"}}

    PoliciesAnswer:
      description: The policies.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/Policy"}}

    InfoAnswer:
      description: The API and the node.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/Info"}

    NewAgentAnswer:
      description: The ID and key of the new agent.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/AgentKey"}

    ObjectAnswer:
      description: An object whose members depend on the request.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {type: object}

    ValueAnswer:
      description: The parsed file.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {}
    GroupFileAnswer:
      description: The parsed file, or its text.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {}
        application/xml:
          schema: {type: string}

    GroupConfigAnswer:
      description: The configuration.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/GroupConfig"}

    AgentSummaryAnswer:
      description: The counts.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/AgentSummary"}

    AlertListAnswer:
      description: A page of alerts. `error` is 2 unless `data.complete` is true.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/AlertList"}

    AlertCountsAnswer:
      description: The counts. `error` is 2 unless `data.complete` is true.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/AlertCounts"}

    AlertTopAnswer:
      description: The values. `error` is 2 unless `data.complete` is true.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/AlertTop"}

    InboxRowsAnswer:
      description: The rows. `error` is 2 unless `data.complete` is true.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/InboxRows"}

    AlertGroupsAnswer:
      description: The groups. `error` is 2 unless `data.complete` is true.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/AlertGroups"}

    InboxOutcomeAnswer:
      description: The groups that were changed, and those that were skipped.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/InboxOutcome"}

    InboxHistoryAnswer:
      description: A page of entries.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/InboxHistory"}

    AlertFeedAnswer:
      description: The new alerts. `error` is 2 unless `data.complete` is true.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/AlertFeed"}

    AlertAnswer:
      description: The alert. `error` is 2 unless `data.complete` is true.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/AlertDetails"}

    OverviewAnswer:
      description: The counts.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/AgentOverview"}

    ClusterStatusAnswer:
      description: The state of the cluster.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/ClusterStatus"}

    CommandAnswer:
      description: The answer to the command.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    description: The answer, as the text of a JSON value.
                    type: string

    FleetCheckAnswer:
      description: One page of rows, or all rows as CSV.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/FleetPage"
                      - required: [items]
                        properties:
                          items: {type: array, items: {$ref: "#/components/schemas/FleetCheck"}}
        text/csv:
          schema: {type: string}

    FleetAgentCheckAnswer:
      description: One page of rows, or all rows as CSV.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/FleetPage"
                      - required: [items]
                        properties:
                          items: {type: array, items: {$ref: "#/components/schemas/FleetAgentCheck"}}
        text/csv:
          schema: {type: string}

    FleetPackageAnswer:
      description: One page of rows, or all rows as CSV.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/FleetPage"
                      - required: [items]
                        properties:
                          items: {type: array, items: {$ref: "#/components/schemas/FleetPackage"}}
        text/csv:
          schema: {type: string}

    FleetAgentPackageAnswer:
      description: One page of rows, or all rows as CSV.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/FleetPage"
                      - required: [items]
                        properties:
                          items: {type: array, items: {$ref: "#/components/schemas/FleetAgentPackage"}}
        text/csv:
          schema: {type: string}

    FleetPortAnswer:
      description: One page of rows, or all rows as CSV.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/FleetPage"
                      - required: [items]
                        properties:
                          items: {type: array, items: {$ref: "#/components/schemas/FleetPort"}}
        text/csv:
          schema: {type: string}

    FleetAgentPortAnswer:
      description: One page of rows, or all rows as CSV.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/FleetPage"
                      - required: [items]
                        properties:
                          items: {type: array, items: {$ref: "#/components/schemas/FleetAgentPort"}}
        text/csv:
          schema: {type: string}

    FleetSystemAnswer:
      description: One page of rows, or all rows as CSV.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/FleetPage"
                      - required: [items]
                        properties:
                          items: {type: array, items: {$ref: "#/components/schemas/FleetSystem"}}
        text/csv:
          schema: {type: string}

    FleetAgentSystemAnswer:
      description: One page of rows, or all rows as CSV.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/FleetPage"
                      - required: [items]
                        properties:
                          items: {type: array, items: {$ref: "#/components/schemas/FleetAgentSystem"}}
        text/csv:
          schema: {type: string}

    FleetExposureAnswer:
      description: One page of rows, or all rows as CSV.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/FleetPage"
                      - required: [items]
                        properties:
                          items: {type: array, items: {$ref: "#/components/schemas/FleetExposure"}}
        text/csv:
          schema: {type: string}

    FleetCVEAnswer:
      description: One page of rows, or all rows as CSV.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/FleetPage"
                      - required: [items]
                        properties:
                          items: {type: array, items: {$ref: "#/components/schemas/FleetCVE"}}
        text/csv:
          schema: {type: string}

    FleetFindingAnswer:
      description: One page of rows, or all rows as CSV.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/FleetPage"
                      - required: [items]
                        properties:
                          items: {type: array, items: {$ref: "#/components/schemas/FleetFinding"}}
        text/csv:
          schema: {type: string}

    FleetUncoveredAnswer:
      description: One page of rows, or all rows as CSV.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/FleetPage"
                      - required: [items]
                        properties:
                          items: {type: array, items: {$ref: "#/components/schemas/FleetUncovered"}}
        text/csv:
          schema: {type: string}

    FleetAgentUncoveredAnswer:
      description: One page of rows, or all rows as CSV.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/FleetPage"
                      - required: [items]
                        properties:
                          items: {type: array, items: {$ref: "#/components/schemas/FleetAgentUncovered"}}
        text/csv:
          schema: {type: string}

    FleetUpdateAnswer:
      description: One page of rows, or all rows as CSV.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/FleetPage"
                      - required: [items]
                        properties:
                          items: {type: array, items: {$ref: "#/components/schemas/FleetUpdate"}}
        text/csv:
          schema: {type: string}

    AcceptancesAnswer:
      description: The acceptances, the oldest first.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {type: array, items: {$ref: "#/components/schemas/Acceptance"}}

    AcceptanceAnswer:
      description: The acceptance.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/Acceptance"}

    CoverageAnswer:
      description: The coverage.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/EventCoverage"}

    PostureAnswer:
      description: The figures.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/Posture"}

    ChecklistAnswer:
      description: The checklist.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/Checklist"}

    CoverageRulesAnswer:
      description: The rules.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/CoverageRules"}

    AcceptedKindsAnswer:
      description: The acceptances.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {type: array, items: {$ref: "#/components/schemas/AcceptedKind"}}

    APITokensAnswer:
      description: The API tokens.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/APITokens"}

    APITokenAnswer:
      description: The API token.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/APIToken"}

    BlocksAnswer:
      description: One page of blocks.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/Blocks"}

    BlockAnswer:
      description: The block.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/Block"}

    AcceptedKindAnswer:
      description: The acceptance.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/AcceptedKind"}

    SourcesAnswer:
      description: One page of sources.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/LogSources"}

    AcceptedSourcesAnswer:
      description: The changed sources.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {$ref: "#/components/schemas/LogSource"}}

    LogtestAnswer:
      description: The result.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/Logtest"}

    TokenAnswer:
      description: The token.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/Token"}
        text/plain:
          schema: {type: string}

    ActionsAnswer:
      description: The actions by name.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {type: object, additionalProperties: {$ref: "#/components/schemas/Action"}}

    ResourcesAnswer:
      description: The resource types by name.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {type: object, additionalProperties: {$ref: "#/components/schemas/Resource"}}

    SecurityConfigAnswer:
      description: The settings.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/SecurityConfig"}

    MessageAnswer:
      description: The operation succeeded.
      content:
        application/json:
          schema: {$ref: "#/components/schemas/Envelope"}

    ChangeAnswer:
      description: The master has stored the change.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - properties:
                  data:
                    type: object
                    properties:
                      nodes: {type: array, items: {$ref: "#/components/schemas/NodeSync"}}

    FileTextAnswer:
      description: The file.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/FileText"}

    MistakesAnswer:
      description: The mistakes; none for a good text.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {type: array, items: {$ref: "#/components/schemas/Mistake"}}

    DestinationsAnswer:
      description: The destinations.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/Destinations"}

    DestinationChangeAnswer:
      description: What has changed, and where it is in force.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/DestinationChange"}

    DestinationTestAnswer:
      description: The result on each node.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/DestinationTest"}

    SilencesAnswer:
      description: The silences, the newest first.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/Silences"}

    SettingsAnswer:
      description: The settings.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/Settings"}

    SettingsOutcomeAnswer:
      description: What has changed, and where it is in force.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/SettingsOutcome"}

    TrustedAddressesAnswer:
      description: The trusted addresses.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/TrustedAddresses"}

    TrustedAddressAnswer:
      description: The entry.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/TrustedAddress"}

    SilenceAnswer:
      description: The silence.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data: {$ref: "#/components/schemas/Silence"}

    XMLAnswer:
      description: The text of the file.
      content:
        application/xml:
          schema: {type: string}

    XMLFileAnswer:
      description: The file as one item or, with `raw=true`, as text.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {type: object}}
        application/xml:
          schema: {type: string}
        text/plain:
          schema: {type: string}

    ListFileAnswer:
      description: The list as one item or, with `raw=true`, as text.
      content:
        application/json:
          schema:
            allOf:
              - $ref: "#/components/schemas/Envelope"
              - required: [data]
                properties:
                  data:
                    allOf:
                      - $ref: "#/components/schemas/Totals"
                      - required: [affected_items]
                        properties:
                          affected_items: {type: array, items: {type: object}}
        text/plain:
          schema: {type: string}

  schemas:
    Envelope:
      description: >-
        The members that all JSON answers with status 200 have. An answer that changes a file's text
        or a silence can also have `history`, the number of its entry in `testudo config history`.
      type: object
      required: [error]
      properties:
        message:
          description: A summary for people.
          type: string
        error:
          description: 0 if nothing failed, 1 if all items failed, 2 if some did.
          type: integer

    Totals:
      description: The members of `data` that accompany `affected_items`.
      type: object
      required: [total_affected_items, total_failed_items, failed_items]
      properties:
        total_affected_items:
          description: The number of items before `offset` and `limit` apply.
          type: integer
        total_failed_items: {type: integer}
        failed_items: {type: array, items: {$ref: "#/components/schemas/FailedItem"}}

    DataAge:
      description: The member of `data` that says how old the reports of agents are.
      type: object
      properties:
        as_of:
          description: When the data of each agent was last known to be current, by the agent's ID. An agent is missing if its node doesn't know that.
          type: object
          additionalProperties: {type: string, format: date-time}

    FailedItem:
      description: The objects that failed with the same error.
      type: object
      required: [error, id]
      properties:
        error:
          type: object
          required: [code, message]
          properties:
            code: {type: integer}
            message: {type: string}
            remediation: {type: string, nullable: true}
        id:
          description: Their IDs or names, as strings or numbers.
          type: array
          items: {}

    Problem:
      description: Why a request failed as a whole.
      type: object
      required: [title]
      properties:
        title:
          description: The class of the error, such as `Bad Request`.
          type: string
        detail:
          description: What went wrong.
          type: string
        remediation:
          description: What to do about it.
          type: string
        error:
          description: The error number. Violations of this contract and failed logins have none.
          type: integer
        mistake: {$ref: "#/components/schemas/QueryMistake"}
        dapi_errors:
          description: The error on each node, by node name.
          type: object
          additionalProperties:
            type: object
            properties:
              error: {type: string}
              logfile: {type: string}

    QueryMistake:
      description: The place of a mistake in the parameter `query`.
      type: object
      required: [column, length, reason]
      properties:
        column:
          description: The number of the first wrong character, from 1.
          type: integer
        length:
          description: The number of wrong characters; 0 if something is missing there.
          type: integer
        reason:
          description: What is wrong, and what to do.
          type: string

    Alert:
      description: An alert or an archived event, with a summary.
      type: object
      required: [reference, node, time, level, rule_id, description, hint, agent_id, agent_name, alert]
      properties:
        reference:
          description: An opaque text for `GET /alerts/{reference}`. Escape it in the path.
          type: string
        node:
          description: The node that raised the alert.
          type: string
        time: {type: string, format: date-time}
        level: {type: integer}
        rule_id:
          description: 0 for an archived event that no rule matched.
          type: integer
        description:
          description: The rule's description; a long one is shortened.
          type: string
        hint:
          description: The most informative value, such as a path or an address; a long one is shortened.
          type: string
        agent_id: {type: string}
        agent_name: {type: string}
        alert:
          description: >-
            The whole alert, as in `alerts.json`. A line that isn't valid JSON is the text of the
            only member, `unparsed`.
          type: object
          additionalProperties: true
        advice:
          $ref: '#/components/schemas/Advice'

    Advice:
      description: >-
        The advice of a rule, as the answering node has it now. The alerts of a list lack it. Each
        member may be absent.
      type: object
      properties:
        means:
          description: What the alert means.
          type: string
        check:
          description: What to check.
          type: string
        do:
          description: What to do.
          type: string

    AlertGap:
      description: Alerts that are missing from an answer.
      type: object
      required: [reason]
      properties:
        node:
          description: The node that has them. If it is absent, all other nodes are missing.
          type: string
        partial:
          description: Only some of the node's alerts are missing.
          type: boolean
        reason: {type: string}

    AlertCoverage:
      description: What an answer about alerts covers.
      type: object
      required: [complete, gaps, notes]
      properties:
        complete:
          description: The search is done, and has no gaps.
          type: boolean
        gaps: {type: array, items: {$ref: "#/components/schemas/AlertGap"}}
        notes:
          description: Sentences to show with the answer.
          type: array
          items: {type: string}

    AlertSearch:
      description: The state and the period of a search.
      allOf:
        - $ref: "#/components/schemas/AlertCoverage"
        - required: [done, progress, now]
          properties:
            done:
              description: False only with the parameter `progress`. The results are absent until it is true.
              type: boolean
            progress:
              description: How far the slowest node is, from 0 to 1.
              type: number
            now:
              description: The value for the parameter `now`.
              type: string
            since:
              description: The start of the period; absent if it has none.
              type: string
              format: date-time
            until:
              description: The first time after the period; absent if it has no end.
              type: string
              format: date-time
            oldest:
              description: The day from which the nodes have files; absent if they have none.
              type: string
              format: date-time

    AlertList:
      description: A page of alerts.
      allOf:
        - $ref: "#/components/schemas/AlertSearch"
        - properties:
            items: {type: array, items: {$ref: "#/components/schemas/Alert"}}
            cursor:
              description: Leads to the next page; absent on the last one.
              type: string

    AlertTotals:
      description: The numbers of matching alerts.
      type: object
      required: [all, low, medium, high]
      properties:
        all: {type: integer}
        low: {description: Below level 7., type: integer}
        medium: {description: Levels 7 to 11., type: integer}
        high: {description: Level 12 and above., type: integer}

    AlertInterval:
      description: The numbers of matching alerts in one interval.
      type: object
      required: [start, all, high]
      properties:
        start: {type: string, format: date-time}
        all: {type: integer}
        high: {description: Level 12 and above., type: integer}

    AlertCounts:
      description: Counts over time. The first and the last interval count only their part of the period.
      allOf:
        - $ref: "#/components/schemas/AlertSearch"
        - properties:
            totals: {$ref: "#/components/schemas/AlertTotals"}
            interval_seconds: {type: integer}
            intervals: {type: array, items: {$ref: "#/components/schemas/AlertInterval"}}

    AlertValue:
      description: A value of a field, and the number of matching alerts that have it.
      type: object
      required: [value, count]
      properties:
        value: {type: string}
        count: {type: integer}
        label:
          description: For an agent, its name. For a rule, its description, with `…` for values that may differ between the counted alerts.
          type: string
        cut:
          description: The text has over 1,024 bytes, so `value` is its start and a checksum.
          type: boolean

    AlertField:
      description: The most frequent values of a field.
      type: object
      required: [field, values, missing, more, uncertain]
      properties:
        field: {type: string}
        values: {type: array, items: {$ref: "#/components/schemas/AlertValue"}}
        missing:
          description: The number of matching alerts without this field.
          type: integer
        more:
          description: The field has further values.
          type: boolean
        uncertain:
          description: >-
            0 if the list is exact. Otherwise the field has too many different values: a count may
            be too low by this much, and a value with up to this many alerts may be absent.
          type: integer

    AlertTop:
      description: The most frequent values of each requested field.
      allOf:
        - $ref: "#/components/schemas/AlertSearch"
        - properties:
            totals: {$ref: "#/components/schemas/AlertTotals"}
            fields: {type: array, items: {$ref: "#/components/schemas/AlertField"}}

    AlertGroup:
      description: The matching alerts of one rule on one agent.
      type: object
      required: [rule_id, agent_id, level, count, first, last, rare, new, latest]
      properties:
        rule_id: {type: integer}
        agent_id: {type: string}
        level: {description: The highest level., type: integer}
        inbox: {$ref: "#/components/schemas/InboxStanding"}
        count: {type: integer}
        first: {type: string, format: date-time}
        last: {type: string, format: date-time}
        rare:
          description: The rule has at most 10 of the matching alerts, and under 1 %.
          type: boolean
        new:
          description: The group began in the period's last week, and had no alert in the 30 days before that week.
          type: boolean
        latest:
          description: The `reference` of its newest alert.
          type: string
        title: {description: 'The description of its latest alert, with a remark if the others may differ.', type: string}
        description: {description: The words that the descriptions of all its alerts share. `…` stands for values that may differ., type: string}
        agent_name: {type: string}

    AlertGroups:
      description: Groups of alerts.
      allOf:
        - $ref: "#/components/schemas/AlertSearch"
        - properties:
            totals: {$ref: "#/components/schemas/AlertTotals"}
            groups: {type: array, items: {$ref: "#/components/schemas/AlertGroup"}}
            more:
              description: There are further groups.
              type: boolean

    InboxRows:
      description: The rows of the inbox.
      allOf:
        - $ref: "#/components/schemas/AlertSearch"
        - properties:
            totals: {$ref: "#/components/schemas/AlertTotals"}
            rows: {type: array, items: {$ref: "#/components/schemas/InboxRow"}}
            settled: {$ref: "#/components/schemas/InboxSettled"}
            more:
              description: There are further rows. None of them has a high alert.
              type: boolean

    InboxSettled:
      description: The open alerts that need no action. They count in `totals`, but are in no row.
      type: object
      required: [first_scans, ended]
      properties:
        first_scans: {description: "Scores of policies, and checks that fail without having passed before.", type: integer}
        ended: {description: Beginnings and ends of the cluster's problems that are over., type: integer}

    InboxRow:
      description: An incident, or a rule or a family of rules on all their hosts.
      type: object
      required: [key, digest, kind, title, level, count, first, last, lead, whole_group, hosts, addresses, accounts, outliers, uncompared, steps, tickets]
      properties:
        key: {description: "Names the row within its list, such as `rule-550`.", type: string}
        digest: {description: Changes when the row gets or loses an alert., type: string}
        kind: {description: "`incident`, `rule`, or `topic` for a family of rules.", type: string}
        title: {type: string}
        level: {description: The highest level., type: integer}
        count: {type: integer}
        first: {type: string, format: date-time}
        last: {type: string, format: date-time}
        lead: {description: "The `reference` of its newest alert, or of the one after which an incident is named.", type: string}
        whole_group: {description: The row holds exactly one whole group., type: boolean}
        hosts: {type: array, items: {type: string}}
        addresses: {description: The source addresses of its high alerts., type: array, items: {type: string}}
        accounts: {description: "The accounts of an incident or of high alerts. Built-in ones such as `root` appear only for a high login.", type: array, items: {type: string}}
        outliers: {description: Up to 200 values that only one of its hosts has., type: array, items: {$ref: "#/components/schemas/InboxOutlier"}}
        uncompared: {description: The number of alerts whose values `outliers` may lack., type: integer}
        steps: {description: An incident's are in the order of time., type: array, items: {$ref: "#/components/schemas/InboxStep"}}
        inbox: {$ref: "#/components/schemas/InboxStanding"}
        tickets: {description: Together they stand for exactly the alerts that the row has counted., type: array, items: {type: string}}

    InboxOutlier:
      description: A value that only one host of a row has, such as a changed file.
      type: object
      required: [value, host]
      properties:
        value: {type: string}
        host: {type: string}

    InboxStep:
      description: The alerts of one rule on one host within a row.
      type: object
      required: [rule_id, title, agent_id, agent_name, level, count, first, last, latest]
      properties:
        rule_id: {type: integer}
        title: {type: string}
        agent_id: {type: string}
        agent_name: {type: string}
        level: {description: The highest level., type: integer}
        count: {type: integer}
        first: {type: string, format: date-time}
        last: {type: string, format: date-time}
        latest: {description: The `reference` of its newest alert., type: string}

    InboxStanding:
      description: How far a group has been dealt with. It is absent if the inbox is unavailable, and a note then says why.
      type: object
      required: [state, open, reopened, notes]
      properties:
        state: {description: "`open`, `taken`, or `closed` if all matching alerts are.", type: string}
        taken_by: {type: string}
        open: {description: How many of the matching alerts aren't closed., type: integer}
        reopened: {description: "A user, or an alert after a closing, has reopened it.", type: boolean}
        notes: {description: The number of notes., type: integer}
        last_note: {$ref: "#/components/schemas/InboxEntry"}
        last_close: {$ref: "#/components/schemas/InboxEntry"}
        ticket: {description: Stands for exactly the alerts that this answer has counted., type: string}

    InboxEntry:
      description: One action of a user on one group of alerts.
      type: object
      required: [time, user, action, text, rule_id, description, agent_id, agent_name, level, count, first, last]
      properties:
        time: {type: string, format: date-time}
        user: {type: string}
        action: {description: "`take`, `release`, `close`, `reopen` or `note`.", type: string}
        text: {description: The reason or the note., type: string}
        rule_id: {type: integer}
        description: {type: string}
        agent_id: {type: string}
        agent_name: {type: string}
        level: {type: integer}
        count: {description: "The number of alerts that were closed or reopened, or else seen.", type: integer}
        first: {description: The time of the first alert that the user saw., type: string, format: date-time}
        last: {description: The time of the last one., type: string, format: date-time}

    InboxRequest:
      description: An action on groups of alerts.
      type: object
      required: [action, tickets]
      properties:
        action: {description: "`release` gives a taken group back.", type: string, enum: [take, release, close, reopen, note]}
        tickets: {description: "The `ticket` of each group; at most 1,000.", type: array, items: {type: string}}
        keep_owner: {description: "Skip the groups that another user has taken, even if the list showed that.", type: boolean}
        text: {description: "The reason for `close`, or else a note; at most 4,000 characters.", type: string}

    InboxOutcome:
      description: The outcome of an action.
      type: object
      required: [changed, skipped]
      properties:
        changed: {type: array, items: {$ref: "#/components/schemas/InboxEntry"}}
        skipped:
          description: >-
            A sentence for each group whose state rules out the action, as when another user has just
            taken it. The request's text becomes a note of these groups.
          type: array
          items: {type: string}

    InboxHistory:
      description: Entries of the inbox.
      type: object
      required: [items, total]
      properties:
        items: {type: array, items: {$ref: "#/components/schemas/InboxEntry"}}
        total: {description: The number of entries on all pages., type: integer}
        gaps: {type: array, items: {$ref: "#/components/schemas/InboxGap"}}

    InboxGap:
      description: A period whose entries may be missing.
      type: object
      required: [cause, until]
      properties:
        cause: {description: "`full`, `retention`, `restore`, or `promotion` of a worker by hand.", type: string}
        from: {description: Absent if the gap has no start., type: string, format: date-time}
        until: {type: string, format: date-time}

    AlertFeed:
      description: New alerts.
      allOf:
        - $ref: "#/components/schemas/AlertCoverage"
        - required: [items, cursor]
          properties:
            items: {type: array, items: {$ref: "#/components/schemas/Alert"}}
            cursor:
              description: Continues after these alerts.
              type: string
            more:
              description: Further alerts are waiting already.
              type: boolean

    AlertDetails:
      description: One alert. If it was found by its `id` and there are gaps, a missing alert may have the same `id`.
      allOf:
        - $ref: "#/components/schemas/AlertCoverage"
        - required: [item]
          properties:
            item: {$ref: "#/components/schemas/Alert"}

    NodeSync:
      description: Whether a node has a change. Answers have these only with `wait_for_sync`.
      type: object
      required: [name, status]
      properties:
        name: {type: string}
        status: {type: string, enum: [synchronised, pending, disconnected]}
        reason:
          description: Why the node doesn't have the change.
          type: string

    Agent:
      description: >-
        An agent. Members without a value are left out, as are those that `select` doesn't name.
      type: object
      properties:
        id:
          description: The ID, with at least three digits. The manager is `000`.
          type: string
        name: {type: string}
        status:
          description: >-
            The connection state: `active`, `pending`, `disconnected` or `never_connected`.
          type: string
        status_code:
          description: The reason for the state, such as the cause of a disconnection.
          type: integer
        ip:
          description: The address that the agent last connected from, or else `registerIP`.
          type: string
        registerIP:
          description: The address or network that the agent may connect from, or `any`.
          type: string
        version:
          description: Such as `Wazuh v4.7.5`.
          type: string
        node_name:
          description: The node that the agent last reported to.
          type: string
        manager:
          description: The host name of that node.
          type: string
        group:
          description: >-
            The agent's groups. The settings of a later group override those of an earlier one.
          type: array
          items: {type: string}
        group_config_status:
          description: >-
            `synced` if the agent has the current files of its groups, else `not synced`.
          type: string
        configSum:
          description: The MD5 checksum of the agent's `agent.conf`.
          type: string
        mergedSum:
          description: The MD5 checksum of the agent's `merged.mg`.
          type: string
        dateAdd:
          description: The time of registration.
          type: string
          format: date-time
        lastKeepAlive: {type: string, format: date-time}
        disconnection_time: {type: string, format: date-time}
        os: {$ref: "#/components/schemas/System"}

    System:
      description: An operating system.
      type: object
      properties:
        name: {type: string}
        platform: {type: string}
        version: {type: string}
        major: {type: string}
        minor: {type: string}
        build: {type: string}
        codename: {type: string}
        arch: {type: string}
        uname: {type: string}
        display_version: {type: string}

    AgentKey:
      description: The credentials of an agent.
      type: object
      properties:
        id: {type: string}
        key:
          description: The agent's line of `client.keys`, in Base64.
          type: string

    AgentSummary:
      description: The numbers of agents by state.
      type: object
      properties:
        connection:
          type: object
          properties:
            active: {type: integer}
            disconnected: {type: integer}
            never_connected: {type: integer}
            pending: {type: integer}
            total: {type: integer}
        configuration:
          type: object
          properties:
            synced: {type: integer}
            not_synced: {type: integer}
            total: {type: integer}

    AgentOverview:
      description: The numbers of agents by several properties.
      type: object
      properties:
        nodes:
          type: array
          items:
            type: object
            properties:
              node_name: {type: string}
              count: {type: integer}
        groups: {type: array, items: {$ref: "#/components/schemas/Group"}}
        agent_os:
          type: array
          items:
            type: object
            properties:
              os: {$ref: "#/components/schemas/System"}
              count: {type: integer}
        agent_status: {$ref: "#/components/schemas/AgentSummary"}
        agent_version:
          type: array
          items:
            type: object
            properties:
              version: {type: string}
              count: {type: integer}
        last_registered_agent: {type: array, items: {$ref: "#/components/schemas/Agent"}}

    GroupSync:
      description: Whether an agent has the current files of its groups.
      type: object
      properties:
        id: {type: string}
        synced: {type: boolean}

    AgentDaemonStats:
      description: The counters of one daemon for agents.
      type: object
      properties:
        name: {type: string}
        timestamp: {type: string}
        agents:
          type: array
          items:
            type: object
            properties:
              id: {type: integer}
              uptime: {type: string}
              metrics: {type: object}

    UpgradeTask:
      description: A started upgrade.
      type: object
      properties:
        agent: {type: string}
        task_id: {type: integer}

    UpgradeResult:
      description: The state of an agent's latest upgrade.
      type: object
      properties:
        agent: {type: string}
        task_id: {type: integer}
        node: {type: string}
        module: {type: string}
        command: {type: string}
        status: {type: string}
        message: {type: string}
        error_msg: {type: string}
        create_time: {type: string}
        update_time: {type: string}

    Task:
      description: A task of the upgrade module.
      type: object
      properties:
        task_id: {type: integer}
        agent_id: {type: string}
        node: {type: string}
        module: {type: string}
        command: {type: string}
        status: {type: string}
        error_message: {type: string}
        create_time: {type: string}
        last_update_time: {type: string}

    Group:
      description: A group of agents that share a configuration.
      type: object
      properties:
        name: {type: string}
        count:
          description: The number of agents.
          type: integer
        ephemeral:
          description: >-
            Only for an ephemeral group: after which time a disconnected agent is removed, such as `1h`.
            Every `select` includes it.
          type: string
        configSum:
          description: The checksum of `agent.conf`.
          type: string
        mergedSum:
          description: The checksum of `merged.mg`, which packs the group's files for its agents.
          type: string

    GroupFile:
      description: A file that a group's agents receive.
      type: object
      properties:
        filename: {type: string}
        hash: {type: string}

    GroupConfig:
      description: The blocks of an `agent.conf`.
      type: object
      properties:
        total_affected_items: {type: integer}
        affected_items:
          type: array
          items:
            type: object
            properties:
              filters: {type: object}
              config: {type: object}

    Node:
      description: A node of the cluster.
      type: object
      properties:
        name: {type: string}
        type:
          description: "`master` or `worker`."
          type: string
        version: {type: string}
        ip: {type: string}

    LocalNode:
      description: The node that answers.
      type: object
      properties:
        node: {type: string}
        cluster: {type: string}
        type: {type: string}

    FleetPage:
      description: The place of a page in its list, and the limits of the answer.
      type: object
      required: [total, agents, covered, lacks]
      properties:
        total: {type: integer, description: "The rows of all pages."}
        next: {type: string, description: "The value of `after` for the next page; absent on the last."}
        agents: {type: integer, description: "The selected agents that the user may see."}
        covered: {type: integer, description: "The agents whose facts are in the answer."}
        lacks: {type: array, items: {$ref: "#/components/schemas/FleetLack"}}
        notes: {type: array, items: {type: string}}
        pending: {type: boolean, description: "Nodes are still reading facts, so a later answer will lack fewer agents."}
        impaired: {type: boolean, description: "Some lacks come from an absent node or an unreadable database."}
        feeds: {type: array, items: {$ref: "#/components/schemas/FleetFeed"}}
        counts: {$ref: "#/components/schemas/FindingCounts"}
        uncovered:
          description: >-
            The covered agents' packages that no feed covers, whatever the other filters select. Answers
            about vulnerabilities have it, unless the master runs 0.4. Its absence means unknown, not none.
          allOf: [{$ref: "#/components/schemas/UncoveredSummary"}]
        uncovered_matches:
          description: Those of them that `package`, `update` or `match` names in a question about findings. Absent if there are none.
          allOf: [{$ref: "#/components/schemas/UncoveredSummary"}]

    UncoveredSummary:
      description: A sum of packages that no feed covers.
      type: object
      properties:
        packages: {type: integer, description: "Distinct by origin and name."}
        agents: {type: integer}
        examples: {type: array, items: {$ref: "#/components/schemas/UncoveredExample"}, description: "Up to four."}

    UncoveredExample:
      description: An uncovered package. Texts are cut at 40 characters.
      type: object
      properties:
        origin: {type: string}
        package: {type: string}

    FleetLack:
      description: Agents that an answer lacks for one reason.
      type: object
      properties:
        reason: {type: string}
        partial: {type: boolean, description: "The agents are covered, but with incomplete or outdated facts."}
        count: {type: integer, description: "It exceeds the length of `agents` if that list is cut."}
        agents: {type: array, items: {$ref: "#/components/schemas/FleetAgent"}}

    FleetAgent:
      description: An agent's ID and name.
      type: object
      properties:
        agent: {type: string}
        agent_name: {type: string}

    FleetFeed:
      description: A feed that an answer rests on.
      type: object
      properties:
        name: {type: string}
        published: {type: string, format: date-time}
        age_days: {type: integer}
        old: {type: boolean}

    FindingCounts:
      description: The selected findings by their status, regardless of the parameter `status`.
      type: object
      properties:
        fixable: {type: integer}
        unfixed: {type: integer}
        unimportant: {type: integer}
        accepted: {type: integer}

    FleetUpdate:
      description: One thing to upgrade on one system, from one origin.
      type: object
      properties:
        update: {type: string}
        system: {type: string}
        fixed: {type: string, description: "The lowest version that has all fixes. With an origin, advice in words."}
        kb: {type: string}
        packages: {type: array, items: {type: string}}
        agents: {type: integer}
        cves: {type: integer, description: "The distinct CVEs. The next three members count some of them."}
        exploited: {type: integer}
        critical: {type: integer}
        high: {type: integer}
        severity: {type: string, description: "The highest."}
        reboots: {type: integer, description: "The agents that only need a reboot."}
        kernel: {type: boolean}
        needs_pro: {type: boolean}
        origin: {type: string, description: "The builder of a rebuild or backport, or the earlier release of a leftover. Absent for the release's own builds."}
        leftover: {type: boolean, description: "The release has no upgrade, so remove the `packages`."}

    FleetCVE:
      description: A CVE with its number of agents.
      type: object
      properties:
        cve: {type: string}
        severity: {type: string}
        score: {type: number}
        exploited: {type: boolean}
        agents: {type: integer}
        updates: {type: array, items: {type: string}}
        title: {type: string}
        published: {type: string, format: date-time}
        reference: {type: string}

    FleetExposure:
      description: The sum of one agent's findings.
      type: object
      properties:
        agent: {type: string}
        agent_name: {type: string}
        system: {type: string}
        not_scanned: {type: string, description: "The reason. The row then has no counts."}
        notes: {type: array, items: {type: string}}
        as_of: {type: string, format: date-time}
        versions: {type: array, items: {type: string}}
        cves: {type: integer, description: "The distinct CVEs. The next three members count some of them."}
        exploited: {type: integer}
        critical: {type: integer}
        high: {type: integer}
        severity: {type: string, description: "The highest."}
        fixable: {type: integer}
        unfixed: {type: integer}
        unimportant: {type: integer}
        accepted: {type: integer}
        uncovered:
          description: The packages that no feed covers. Absent if the agent isn't scanned, or the master runs 0.4.
          type: integer

    FleetFinding:
      description: One CVE of one package on one agent.
      type: object
      properties:
        agent: {type: string}
        agent_name: {type: string}
        system: {type: string}
        package: {type: string}
        version: {type: string}
        architecture: {type: string}
        vendor: {type: string}
        update: {type: string}
        cve: {type: string}
        fixed: {type: string, description: "The version with the fix; empty without a fix. With an origin, advice in words."}
        kb: {type: string}
        status: {type: string}
        severity: {type: string}
        score: {type: number}
        exploited: {type: boolean}
        needs_pro: {type: boolean}
        needs_reboot: {type: boolean}
        record: {type: string}
        title: {type: string}
        feed_published: {type: string, format: date-time}
        acceptance: {$ref: "#/components/schemas/Acceptance"}
        origin: {type: string, description: "The builder of a rebuild or backport, or the earlier release of a leftover. Absent for the release's own builds."}
        leftover: {type: boolean, description: "The release has no upgrade, so remove it."}

    FleetUncovered:
      description: A package that no feed covers.
      type: object
      properties:
        origin: {type: string, description: "Its builder, or the earlier release of a leftover."}
        package: {type: string}
        versions: {type: array, items: {type: string}, description: "The lowest ten."}
        version_count: {type: integer}
        agents: {type: integer}
        agent_names: {type: array, items: {type: string}, description: "The first five."}
        origin_agents: {type: integer, description: "The agents with any selected package of the origin."}
        kernel: {type: boolean, description: "It is the running kernel."}
        leftover: {type: boolean}
        advice: {type: string}

    FleetAgentUncovered:
      description: A package that no feed covers, on one agent.
      type: object
      properties:
        agent: {type: string}
        agent_name: {type: string}
        system: {type: string}
        origin: {type: string}
        package: {type: string}
        version: {type: string}
        kernel: {type: boolean, description: "It is the running kernel."}
        leftover: {type: boolean}
        advice: {type: string}

    FleetPackage:
      description: One version of a package.
      type: object
      properties:
        package: {type: string}
        version: {type: string}
        format: {type: string}
        agents: {type: integer}

    FleetPort:
      description: A port with the program that listens there.
      type: object
      properties:
        port: {type: integer}
        protocol: {type: string}
        process: {type: string}
        agents: {type: integer}
        exposed: {type: integer, description: "The agents that listen on an address other than loopback."}

    FleetSystem:
      description: One release of an operating system.
      type: object
      properties:
        system: {type: string}
        agents: {type: integer}

    FleetCheck:
      description: A check with its numbers of agents.
      type: object
      properties:
        policy: {type: string}
        check: {type: integer}
        title: {type: string}
        failed: {type: integer}
        passed: {type: integer}

    FleetAgentPackage:
      description: A package on one agent.
      type: object
      properties:
        agent: {type: string}
        agent_name: {type: string}
        package: {type: string}
        version: {type: string}
        architecture: {type: string}
        format: {type: string}
        vendor: {type: string}

    FleetAgentPort:
      description: A listening socket of one agent.
      type: object
      properties:
        agent: {type: string}
        agent_name: {type: string}
        port: {type: integer}
        protocol: {type: string}
        address: {type: string}
        process: {type: string}

    FleetAgentSystem:
      description: The system of one agent.
      type: object
      properties:
        agent: {type: string}
        agent_name: {type: string}
        system: {type: string}
        version: {type: string}
        kernel: {type: string}
        architecture: {type: string}

    FleetAgentCheck:
      description: A check that fails on one agent.
      type: object
      properties:
        agent: {type: string}
        agent_name: {type: string}
        policy: {type: string}
        check: {type: integer}
        title: {type: string}

    Acceptance:
      description: It accepts the findings that match its CVE, package, agent and group.
      type: object
      properties:
        id: {type: string}
        cve: {type: string}
        package: {type: string}
        agent: {type: string}
        agent_name: {type: string}
        group: {type: string}
        author: {type: string}
        reason: {type: string}
        created: {type: string, format: date-time}
        expires: {type: string, format: date-time}

    NewAcceptance:
      description: An absent member matches anything, but `cve` or `package` must be given.
      type: object
      required: [reason, expires]
      properties:
        cve: {type: string}
        package: {type: string, description: "The name of a package or of an update."}
        agent: {type: string, description: "An agent's ID."}
        group: {type: string}
        reason: {type: string}
        expires: {type: string, description: "A time such as `2030-01-31T00:00:00Z`."}

    FileText:
      description: A file for editing.
      type: object
      required: [path, exists, text, may_delete]
      properties:
        path: {type: string}
        exists: {type: boolean}
        text: {type: string}
        version: {type: string, description: "Absent if the text isn't the whole file as it is stored."}
        read_only: {type: string, description: "Why the user can't change the file, if so."}
        may_delete: {type: boolean}

    Mistake:
      description: A mistake in a text.
      type: object
      required: [line, text, refuses]
      properties:
        line: {type: integer, description: "0 if the mistake isn't in one line of this text."}
        text: {type: string}
        refuses: {type: boolean, description: The master would refuse the text.}

    Silences:
      description: The silences that the user may see.
      type: object
      required: [items]
      properties:
        items: {type: array, items: {$ref: "#/components/schemas/Silence"}}
        note: {type: string, description: "Why the list is this node's copy and may be outdated, if so."}

    Silence:
      description: A silence keeps a rule from alerting on events that meet all its conditions.
      type: object
      required: [id, path, rule, conditions, reason, author, created, expired]
      properties:
        id: {type: string}
        path: {type: string}
        version: {type: string}
        rule: {type: integer, description: "The silenced rule; 0 if unknown."}
        conditions:
          type: array
          items:
            type: object
            required: [field, value]
            properties:
              field: {type: string}
              value: {type: string}
              is_pattern: {type: boolean}
        reason: {type: string}
        author: {type: string}
        created: {type: string, format: date-time}
        or_earlier: {type: boolean, description: "`created` is only the time of the file, which an earlier release has saved."}
        expires: {type: string, format: date-time, description: Absent if it lasts until it is undone.}
        expired: {type: boolean}
        problem: {type: string, description: "Why the file isn't fully understood, if so."}
        read_only: {type: string, description: "Why it can't be changed here, if so."}

    Setting:
      description: A setting with its declaration.
      type: object
      required: [key, kind, description, takes, is_set, values, version, file]
      properties:
        key: {type: string}
        kind: {type: string, description: "`text`, `flag`, `number`, `size`, `duration`, `list`, `url`, `secret` or `certificate`."}
        description: {type: string}
        takes: {type: string, description: "The valid values, in words. It is empty for a free text."}
        choices: {type: array, items: {type: string}, description: "The keywords, if it takes no other texts."}
        default: {type: array, items: {type: string}}
        is_set: {type: boolean, description: A file sets it.}
        values:
          description: The items of a list, or else at most one text. A secret has none, and a URL only its server.
          type: array
          items: {type: string}
        version: {type: string, description: It changes with the value.}
        file: {type: string, description: The file that holds or names it.}
        own: {type: boolean, description: Each node has its own value.}
        read_only: {type: string, description: "Why the API can't change it, if so."}
        note: {type: string, description: "Why the value may not be the one in force, if so."}

    Settings:
      description: Settings, by sections.
      type: object
      required: [items]
      properties:
        items:
          type: array
          items: {$ref: "#/components/schemas/Setting"}
        problems:
          description: The errors of the files. The nodes then run with their last good settings, which may differ.
          type: array
          items: {type: string}

    SettingChanges:
      description: Changes that are made together.
      type: object
      required: [changes]
      properties:
        changes:
          type: array
          items: {$ref: "#/components/schemas/SettingChange"}

    SettingChange:
      description: A new value for a key, or its return to the default.
      type: object
      required: [key]
      properties:
        key: {type: string}
        values: {type: array, items: {type: string}, description: "The items of a list, or else one text."}
        unset: {type: boolean, description: Return to the default.}
        version: {type: string, description: "Refuse the change unless the setting still has this version, or already has the values."}

    SettingsOutcome:
      description: The result of a change of settings.
      type: object
      required: [changed, nodes]
      properties:
        changed: {type: boolean, description: False if the files were as wanted already.}
        files: {type: array, items: {type: string}, description: The files that have changed.}
        warnings: {type: array, items: {type: string}, description: The warnings that the change has caused.}
        nodes:
          type: array
          items: {$ref: "#/components/schemas/SettingsOfNode"}

    SettingsOfNode:
      description: Whether a change of settings is in force on a node.
      type: object
      required: [node, state]
      properties:
        node: {type: string}
        state: {type: string, description: "`in_force`, `restart`, `pending`, `own`, `failed` or `unknown`."}
        detail: {type: string, description: "The settings that need the restart, or else the reason."}

    NewDestination:
      description: A destination to add. A member that its type doesn't take is refused.
      type: object
      required: [type]
      properties:
        type: {type: string, description: "`slack`, `teams`, `discord`, `pagerduty`, `mail`, `webhook` or `syslog`."}
        level: {type: integer, description: "The lowest level of its alerts. The default is 10; for `pagerduty` 12; for `syslog` 1."}
        groups: {type: array, items: {type: string}, description: Send only the alerts of agents in these groups.}
        name: {type: string, description: "Not for `mail` and `syslog`. The default is the type."}
        url: {type: string, description: "The webhook's URL. Optional for `pagerduty`."}
        key: {type: string, description: "The integration key for `pagerduty`, or a bearer token for `webhook`."}
        noise: {type: string, description: "For chats: `fold`, the default, or `send`."}
        ca: {type: string, description: "The certificates that may sign the server's, in PEM format. Not for `mail`."}
        to: {type: string, description: The recipient of `mail`.}
        from: {type: string, description: The sender of all mails.}
        server: {type: string, description: "`HOST` or `HOST:PORT` of the syslog server, or of the server of all mails."}
        username: {type: string, description: The login at the mail server.}
        password: {type: string, description: Its password.}
        protocol: {type: string, description: "For `syslog`: `udp`, the default, `tcp` or `tls`."}
        format: {type: string, description: "For `syslog`: `default`, `json`, `cef` or `splunk`."}

    DestinationUpdate:
      description: The settings of a destination to change. The others stay. A member that its type doesn't take is refused.
      type: object
      required: [name]
      properties:
        name: {type: string, description: The destination's name or id.}
        level: {type: integer, description: The lowest level of its alerts.}
        groups: {type: array, items: {type: string}, description: Send only the alerts of agents in these groups.}
        url: {type: string, description: The webhook's URL.}
        key: {type: string, description: "The integration key for `pagerduty`, or a bearer token for `webhook`."}
        noise: {type: string, description: "For chats: `fold` or `send`."}
        ca: {type: string, description: "The certificates that may sign the server's, in PEM format. Not for `mail`."}
        to: {type: string, description: The new recipient of `mail`.}
        from: {type: string, description: The sender of all mails.}
        server: {type: string, description: "`HOST` or `HOST:PORT` of the syslog server, or of the server of all mails."}
        username: {type: string, description: The login at the mail server.}
        password: {type: string, description: Its password.}
        protocol: {type: string, description: "For `syslog`: `udp`, `tcp` or `tls`."}
        format: {type: string, description: "For `syslog`: `default`, `json`, `cef` or `splunk`."}
        unset: {type: array, items: {type: string}, description: "The settings to remove: `groups`, `key`, `ca` or `username`."}

    DiscardedQueue:
      description: The alerts that were queued for a removed destination, on all nodes.
      type: object
      required: [alerts]
      properties:
        alerts: {type: integer}
        partial: {type: boolean, description: "The count has stopped early, so there may have been more."}
        missing_nodes:
          description: The nodes whose queues aren't counted.
          type: array
          items: {$ref: "#/components/schemas/DestinationGap"}

    DestinationChange:
      description: The result of adding, editing or removing a destination.
      type: object
      required: [name, changed, nodes]
      properties:
        name: {type: string}
        changed: {type: boolean, description: False if the destination had these settings already.}
        discarded: {$ref: "#/components/schemas/DiscardedQueue"}
        files: {type: array, items: {type: string}, description: The files that have changed.}
        warnings: {type: array, items: {type: string}, description: The warnings that the change has caused.}
        nodes:
          type: array
          items: {$ref: "#/components/schemas/SettingsOfNode"}

    Destinations:
      description: The destinations of all nodes.
      type: object
      required: [items]
      properties:
        items:
          type: array
          items: {$ref: "#/components/schemas/Destination"}
        problems: {type: array, items: {type: string}, description: "The sections that are off, and what else the list lacks."}
        missing_nodes:
          type: array
          items: {$ref: "#/components/schemas/DestinationGap"}

    Destination:
      description: A destination of alerts.
      type: object
      required: [id, name, type, filters, folds_noise, nodes]
      properties:
        id: {type: string, description: "Its name in logs and metrics, such as `integration ops`."}
        name: {type: string}
        type: {type: string, description: "A type of `NewDestination`, or `splunk`, `shuffle` or `program`."}
        via: {type: string, description: "The mail server, or the protocol of syslog."}
        filters:
          description: It gets the alerts that pass any of them.
          type: array
          items: {$ref: "#/components/schemas/DestinationFilter"}
        folds_noise: {type: boolean}
        tested: {type: string, format: date-time, description: "The time of the latest test, if that has succeeded with the present settings."}
        warnings: {type: array, items: {type: string}}
        nodes:
          type: array
          items: {$ref: "#/components/schemas/DestinationOnNode"}

    DestinationFilter:
      description: It selects the alerts that meet all of its conditions.
      type: object
      required: [level]
      properties:
        level: {type: integer}
        groups: {type: array, items: {type: string}, description: Groups of agents.}
        rules: {type: array, items: {type: integer}}
        rule_groups: {type: string}
        location: {type: string}

    DestinationOnNode:
      description: The state of a destination on one node. The counts begin at the node's start.
      type: object
      required: [node, state, delivered, lost, noise_waiting]
      properties:
        node: {type: string}
        state: {type: string, description: "`idle`, `working`, `behind`, `failing` or `absent`."}
        detail: {type: string, description: "What to look into, if anything."}
        delivered: {type: integer}
        lost: {type: integer}
        noise_waiting: {type: integer, description: Bots' alerts that wait for their hourly message.}

    DestinationGap:
      description: A node that has given no answer.
      type: object
      required: [node, reason, detail]
      properties:
        node: {type: string}
        reason: {type: string, description: "`absent`, `too_old`, `wazuh`, `timed_out`, `malformed` or `failed`."}
        detail: {type: string}

    DestinationToTest:
      description: A destination to test.
      type: object
      required: [name]
      properties:
        name: {type: string, description: Its name or id.}
        node: {type: string, description: Send the sample only from this node.}

    DestinationTest:
      description: How a destination has taken the samples.
      type: object
      required: [name, ok, trials]
      properties:
        name: {type: string}
        ok: {type: boolean, description: "There is a trial, and none has failed."}
        trials:
          type: array
          items: {$ref: "#/components/schemas/DestinationTrial"}
        note: {type: string, description: "Why the test isn't remembered, if so."}
        missing_nodes:
          type: array
          items: {$ref: "#/components/schemas/DestinationGap"}

    DestinationTrial:
      description: The result of one node's sample.
      type: object
      required: [node, ok, detail]
      properties:
        node: {type: string}
        ok: {type: boolean}
        detail: {type: string, description: "The destination's answer, or the error."}

    NewTrustedAddress:
      description: An address to trust, and why.
      type: object
      required: [ip, reason]
      properties:
        ip: {type: string, description: "An address, or a network in CIDR notation. A public network must be /16 or narrower, or /32 for IPv6."}
        reason: {type: string, description: One line of at most 200 characters.}

    TrustedAddress:
      description: A trusted address or network. A line that was written by hand may have only `ip`.
      type: object
      required: [ip]
      properties:
        ip: {type: string}
        reason: {type: string}
        author: {type: string}
        created: {type: string, format: date-time}

    TrustedAddresses:
      description: The trusted addresses, the newest first.
      type: object
      required: [items]
      properties:
        items:
          type: array
          items: {$ref: "#/components/schemas/TrustedAddress"}
        problems:
          description: The lines of the list's file that trust nothing, and the number of nodes that ignore the list.
          type: array
          items: {type: string}
        read_only: {type: string, description: Why the list can't be changed.}
        note: {type: string, description: Why the list may be outdated.}

    NewSilence:
      description: The alert to silence, and how.
      type: object
      required: [alert, reason]
      properties:
        alert: {type: string, description: "The alert's reference or its own id."}
        fields:
          description: "Such as `agent` and `data.srcip`. The default is the alert's origin, and its users or files."
          type: array
          items: {type: string}
        reason: {type: string}
        expires: {type: string, description: "A time in RFC 3339, a last day as `YYYY-MM-DD` in UTC, a duration such as `7d`, or `never`."}

    SilenceExpiry:
      description: The new expiry of a silence.
      type: object
      required: [expires]
      properties:
        expires: {type: string, description: "A time in RFC 3339, a last day as `YYYY-MM-DD` in UTC, a duration such as `7d`, or `never`."}

    EventCoverage:
      description: The coverage of some agents.
      type: object
      required: [agents, covered, blind, unknown, kinds, groups, unjudged, notes, acceptances, hosts, total, complete, gaps]
      properties:
        agents: {type: integer}
        covered: {type: integer, description: The hosts on which every kind that applies is reported or quiet.}
        blind: {type: integer, description: "The hosts with a kind that is missing, not seen yet, partial or unjudged."}
        unknown: {type: integer}
        kinds: {type: array, items: {$ref: "#/components/schemas/KindCoverage"}}
        groups: {type: array, items: {$ref: "#/components/schemas/GroupCoverage"}}
        unjudged:
          description: The events that arrive while no rule can judge them.
          type: array
          items: {$ref: "#/components/schemas/CoverageFinding"}
        notes: {type: array, items: {type: string}, description: Why hosts are unknown.}
        acceptances: {type: array, items: {$ref: "#/components/schemas/AcceptedKind"}}
        hosts:
          description: One page of hosts. Those with the most blind kinds come first.
          type: array
          items: {$ref: "#/components/schemas/HostCoverage"}
        total: {type: integer, description: The hosts on all pages.}
        complete: {type: boolean, description: True without gaps.}
        gaps: {type: array, items: {$ref: "#/components/schemas/CoverageGap"}}

    CoverageGap:
      description: A node whose knowledge the answer lacks.
      type: object
      properties:
        node: {type: string}
        reason: {type: string}

    Checklist:
      description: The steps of a cluster's setup.
      type: object
      required: [items]
      properties:
        items:
          type: array
          items: {$ref: "#/components/schemas/ChecklistItem"}
        note: {type: string, description: Why the dismissals are unknown.}

    ChecklistItem:
      description: One step of the setup.
      type: object
      required: [name, title, why, state]
      properties:
        name: {type: string}
        title: {type: string}
        why: {type: string, description: Why the step matters.}
        state:
          type: string
          description: "`todo`, `waiting` for its first run, `failing` or `done`."
        detail: {type: string, description: Explains the state.}
        dismissed:
          type: object
          description: Present if a user has dismissed the item.
          properties:
            author: {type: string}
            created: {type: string, format: date-time}

    Posture:
      description: The figures of the overview.
      type: object
      properties:
        watched: {type: integer, description: "Agents, and devices without an agent."}
        exploited:
          description: The distinct known exploited CVEs that nobody has accepted.
          allOf:
            - $ref: "#/components/schemas/PostureFigure"
            - properties:
                hosts: {type: integer, description: The hosts that have such a CVE.}
                updates:
                  description: The updates that the most hosts need.
                  type: array
                  items:
                    type: object
                    properties:
                      name: {type: string}
                      hosts: {type: integer}
                unscanned: {type: integer, description: "Hosts that aren't scanned, unless that is accepted."}
                partly_scanned: {type: integer, description: "Hosts with outdated facts or uncovered packages, unless that is accepted."}
        checks:
          description: The failing checks of policies, once for each host.
          allOf:
            - $ref: "#/components/schemas/PostureFigure"
            - properties:
                passed: {type: integer}
                hosts: {type: integer, description: The hosts on which a check fails.}
                unchecked: {type: integer, description: Hosts without results.}
        sight:
          description: The hosts that are silent, half blind or unknown.
          allOf:
            - $ref: "#/components/schemas/PostureFigure"
            - properties:
                disconnected: {type: integer, description: "Agents that aren't active, unless they are ephemeral."}
                silent: {type: integer, description: Devices whose logs have stopped.}
                blind: {type: integer, description: "Hosts of which a kind of events or a log is missing, or isn't understood."}
                unknown: {type: integer, description: Hosts of which no node can say what they send.}

    PostureFigure:
      description: A number with its limits and its past.
      type: object
      properties:
        value: {type: integer}
        failure: {type: string, description: Why the value is unknown.}
        denied: {type: boolean, description: The user lacks the permission for this figure.}
        gaps: {type: array, items: {type: string}, description: Why the value may be too low.}
        trend:
          description: The days that have a record, the oldest first.
          type: array
          items:
            type: object
            properties:
              days_ago: {type: integer}
              value: {type: integer}
              partial: {type: boolean, description: The true value may be higher.}
        first:
          description: Up to five hosts, the worst first.
          type: array
          items:
            type: object
            properties:
              agent_id: {type: string}
              name: {type: string}
              count: {type: integer}
              reason: {type: string}

    CoverageCounts:
      description: The number of hosts, by state.
      type: object
      additionalProperties: {type: integer}

    KindCoverage:
      description: The coverage of one kind of events.
      type: object
      properties:
        kind: {type: string}
        hosts: {$ref: "#/components/schemas/CoverageCounts"}
        rules: {type: object, additionalProperties: {type: integer}, description: "The number of rules that need the kind, by platform."}
        findings: {type: array, items: {$ref: "#/components/schemas/CoverageFinding"}}

    CoverageFinding:
      description: A sentence about several hosts, with a step for each cause.
      type: object
      properties:
        text: {type: string}
        causes:
          type: array
          items:
            type: object
            properties:
              text: {type: string}
              step: {type: string}

    GroupCoverage:
      description: The coverage of one group.
      type: object
      properties:
        name: {type: string}
        agents: {type: integer}
        covered: {type: integer, description: The hosts on which every kind that applies is reported or quiet.}
        blind: {type: integer, description: "The hosts with a kind that is missing, not seen yet, partial or unjudged."}
        unknown: {type: integer}
        kinds: {type: object, additionalProperties: {$ref: "#/components/schemas/CoverageCounts"}}

    HostCoverage:
      description: The coverage of one agent.
      type: object
      properties:
        id: {type: string}
        name: {type: string}
        platform: {type: string, description: "`linux`, `windows`, `macos` or `unix`."}
        groups: {type: array, items: {type: string}}
        watched_since: {type: string, format: date-time}
        unknown: {type: string, description: Why its kinds are unknown.}
        kinds:
          type: array
          items:
            type: object
            properties:
              kind: {type: string}
              state:
                type: string
                description: "`reported`, `quiet`, `partial`, `unjudged`, `missing`, `not-seen-yet`, `accepted`, `unknown` or `not-applicable`."
              last_event: {type: string, format: date-time}
              rules: {type: integer, description: The rules that need the kind on the host's platform.}
              can_fire: {type: integer, description: Those of them whose events arrive.}
              detail: {type: string, description: Only with the parameter `agent`.}
              step: {type: string, description: Only with the parameter `agent`.}

    CoverageRules:
      description: The rules that need the kinds of events.
      type: object
      required: [rules, complete, gaps]
      properties:
        rules:
          type: array
          items:
            type: object
            properties:
              id: {type: integer}
              level: {type: integer}
              description: {type: string}
              file: {type: string}
              kind: {type: string}
              platforms: {type: array, items: {type: string}}
              reads: {type: array, items: {type: string}, description: The types of events that it can match.}
              can_fire: {type: boolean, description: Only for an agent whose coverage is known.}
        complete: {type: boolean, description: True without gaps.}
        gaps: {type: array, items: {$ref: "#/components/schemas/CoverageGap"}}

    NewBlock:
      description: >-
        A request to block an address. Give exactly one of `agents`, `group` and `all`. A group or all agents
        include later members, if the user may block on any of them; otherwise they stand for the user's present agents.
      type: object
      required: [ip, reason]
      additionalProperties: false
      properties:
        ip: {type: string, description: One IPv4 or IPv6 address.}
        agents: {type: array, items: {type: string}, description: The ids or names of agents.}
        group: {type: string, description: A group of agents.}
        all: {type: boolean, description: All agents.}
        duration: {type: string, description: "From `1m` to `30d`, such as `90m`. The default is `4h`."}
        reason: {type: string, description: One line of at most 500 characters.}

    NewAPIToken:
      description: An API token to add.
      type: object
      required: [name, roles]
      additionalProperties: false
      properties:
        name: {type: string, description: "Up to 64 letters, digits and `_ . -`, beginning with a letter or digit."}
        roles: {type: array, items: {type: string}, description: "The names of its roles, in the order in which they apply."}
        until:
          type: string
          description: >-
            When it expires, within ten years: a duration such as `90d` or `1y`, a last day as `YYYY-MM-DD` in
            UTC, or a time in RFC 3339. The default is `1y`.
        replace: {type: boolean, description: "Remove a token of this name, even if it still works."}

    APITokens:
      description: A list of API tokens.
      type: object
      required: [tokens]
      properties:
        tokens: {type: array, items: {$ref: "#/components/schemas/APIToken"}}

    APIToken:
      description: A long-lived token for a script.
      type: object
      required: [name, id, roles, maker, created, expires, state, manages_users, may_remove]
      properties:
        name: {type: string}
        id: {type: string, description: The first 16 hexadecimal digits of the secret's SHA-256 digest.}
        roles: {type: array, items: {type: string}}
        maker: {type: string, description: "The user who has added it, or `local:` and the account of a local command."}
        created: {type: string, format: date-time}
        expires: {type: string, format: date-time}
        last_used: {type: string, format: date-time, description: Absent if it was never used.}
        state: {type: string, description: "`valid` and `expiring` tokens work; `suspended`, `expired`, `ended` and `removed` ones don't."}
        reason: {type: string, description: Why it doesn't work.}
        manages_users: {type: boolean, description: Its roles let it give out permissions.}
        may_remove: {type: boolean, description: The caller may remove it.}
        token: {type: string, description: "The secret, only in the answer that adds the token."}
        unchanged: {type: boolean, description: Set if the token was removed before this request.}

    Blocks:
      description: One page of blocks, without their lists of agents.
      type: object
      required: [blocks, total]
      properties:
        blocks: {type: array, items: {$ref: "#/components/schemas/Block"}}
        total: {type: integer, description: The blocks on all pages.}

    Block:
      description: An address that agents block for a time.
      type: object
      required: [id, ip, state, author, created, until, may_lift, total, counts]
      properties:
        id: {type: string}
        ip: {type: string}
        state: {type: string, description: "`active`, `expired` or `lifted`."}
        group: {type: string, description: Set for a block on a group. It is hidden like the reason.}
        all: {type: boolean, description: Set for a block on all agents.}
        reason: {type: string, description: Hidden from a user who may read only some of the block's agents.}
        author: {type: string}
        created: {type: string, format: date-time}
        until: {type: string, format: date-time, description: "When the block ends, or has ended."}
        lifted_by: {type: string}
        lifted_because: {type: string, description: Set if the address has become protected.}
        may_lift: {type: boolean, description: "The block is active, and the user may lift it."}
        total: {type: integer, description: The user's agents that the block is for.}
        counts: {type: object, additionalProperties: {type: integer}, description: The number of agents with each outcome.}
        agents: {type: array, items: {$ref: "#/components/schemas/BlockOutcome"}}

    BlockOutcome:
      description: The state of a block on one agent.
      type: object
      required: [id, name, outcome]
      properties:
        id: {type: string}
        name: {type: string}
        outcome:
          type: string
          description: >-
            Of an active block: `confirmed`, `waiting`, `failed`, `no_answer`, `disconnected` or `skipped`. Of an
            ended one: `removed`, `lifting`, `may_remain`, `timer_ended` or `other_block`.
        detail: {type: string, description: "The cause, and what to do."}
        since: {type: string, format: date-time, description: "When the agent confirmed the block, or its end."}

    NewAcceptedKind:
      description: Why a group can do without a kind of events.
      type: object
      required: [reason]
      additionalProperties: false
      properties:
        reason: {type: string}

    AcceptedKind:
      description: A kind of events that a group may lack.
      type: object
      properties:
        group: {type: string}
        kind: {type: string}
        reason: {type: string}
        author: {type: string}
        created: {type: string, format: date-time}

    LogSources:
      description: One page of sources, and the reasons why others may be missing.
      type: object
      required: [sources, total, complete, gaps]
      properties:
        sources: {type: array, items: {$ref: "#/components/schemas/LogSource"}}
        total: {type: integer, description: The sources on all pages.}
        complete: {type: boolean, description: True without gaps.}
        gaps:
          type: array
          items:
            type: object
            properties:
              node: {type: string}
              reason: {type: string}

    LogSource:
      description: A source of logs, with the sums of all nodes.
      type: object
      properties:
        id: {type: string}
        kind: {type: string, description: "`device`, `http`, `file`, `channel` or `module`."}
        name: {type: string}
        address: {type: string, description: "Of a device: its address, or the node's file that has its lines. For a host or a log behind an HTTP sender: that sender."}
        log: {type: string, description: "The file, journal or container that a shipper has read."}
        agent_id: {type: string}
        agent_name: {type: string}
        local_to: {type: string, description: The node on whose machine the source is.}
        node: {type: string, description: The node that has received the last event.}
        state: {type: string, description: "`silent`, `not-understood`, `accepted`, `steady` or `unwatched`."}
        last_event: {type: string, description: "In the format of RFC 3339. If `events` is 0, the last event may be later."}
        events: {type: integer, description: The lines since the nodes have started.}
        per_minute: {type: number, description: The rate within the last hour.}
        recent: {type: integer, description: The lines of about the last two hours.}
        understood: {type: integer, description: How many of the recent lines were understood.}
        missed_logins: {type: integer, description: "How many of the recent lines read like failed logins, but are known to no rule."}
        cut: {type: integer, description: How many of the events the HTTP input has shortened.}
        unreadable: {type: integer, description: How many of the events were records that couldn't be read.}
        shapes:
          description: The commonest shapes of the other lines.
          type: array
          items:
            type: object
            properties:
              shape: {type: string}
              lines: {type: integer, description: An estimate.}
              sample: {type: string}
              cut: {type: boolean, description: The sample is only the start of a line.}

    NodeHealth:
      description: The health of a node.
      type: object
      properties:
        info:
          type: object
          properties:
            name: {type: string}
            type: {type: string}
            version: {type: string}
            ip: {type: string}
            n_active_agents: {type: integer}
        status:
          description: >-
            For a worker, `last_keep_alive` and the start, end and size of its latest
            synchronisations. A time that isn't known is `n/a`.
          type: object

    RulesetSync:
      description: Whether a node has the master's rules, decoders and lists.
      type: object
      properties:
        name: {type: string}
        synced: {type: boolean}

    ClusterStatus:
      description: Both members are `yes` or `no`.
      type: object
      properties:
        enabled: {type: string}
        running: {type: string}

    ClusterConfig:
      description: The `<cluster>` section of `ossec.conf`.
      type: object
      properties:
        name: {type: string}
        node_name: {type: string}
        node_type: {type: string}
        key: {type: string}
        port: {type: integer}
        bind_addr: {type: string}
        nodes: {type: array, items: {type: string}}
        hidden: {type: string}
        disabled: {type: boolean}

    APIConfig:
      description: The `api.yaml` of a node.
      type: object
      properties:
        node_name: {type: string}
        node_api_config: {type: object}

    NodeInfo:
      description: The installation of a node.
      type: object
      properties:
        path: {type: string}
        version: {type: string}
        compilation_date: {type: string, description: Only before version 4.8.0.}
        type: {type: string}
        max_agents: {type: string}
        openssl_support: {type: string}
        tz_offset: {type: string}
        tz_name: {type: string}
        uuid: {type: string, nullable: true, description: From version 4.13.0 on; null for a worker that is named in the path.}

    DaemonStats:
      description: The counters of one daemon.
      type: object
      properties:
        name: {type: string}
        uptime:
          description: The time of the daemon's start.
          type: string
        timestamp: {type: string}
        metrics: {type: object}

    HourTotals:
      description: The events and alerts of one hour.
      type: object
      properties:
        hour: {type: integer}
        alerts:
          type: array
          items:
            type: object
            properties:
              sigid: {type: integer}
              level: {type: integer}
              times: {type: integer}
        totalAlerts: {type: integer}
        events: {type: integer}
        syscheck: {type: integer}
        firewall: {type: integer}

    HourlyAverages:
      description: The average number of events for each hour of the day.
      type: object
      properties:
        averages: {type: array, items: {type: integer}}
        interactions:
          description: The number of days in the averages.
          type: integer

    LogEntry:
      description: A line of a node's log.
      type: object
      properties:
        timestamp: {type: string}
        tag: {type: string}
        level: {type: string}
        description: {type: string}

    Validation:
      description: A node whose configuration is valid.
      type: object
      properties:
        name: {type: string}
        status: {type: string}

    File:
      description: A file of the ruleset.
      type: object
      properties:
        filename: {type: string}
        relative_dirname:
          description: The directory, relative to the home directory.
          type: string
        status:
          description: "`enabled` or `disabled`. Lists have none."
          type: string

    Rule:
      description: A rule of the analysis engine.
      type: object
      properties:
        id: {type: integer}
        level: {type: integer}
        description: {type: string}
        status: {type: string}
        filename: {type: string}
        relative_dirname: {type: string}
        groups: {type: array, items: {type: string}}
        pci_dss: {type: array, items: {type: string}}
        gdpr: {type: array, items: {type: string}}
        gpg13: {type: array, items: {type: string}}
        hipaa: {type: array, items: {type: string}}
        nist_800_53: {type: array, items: {type: string}}
        tsc: {type: array, items: {type: string}}
        mitre: {type: array, items: {type: string}}
        details:
          description: >-
            The rule's conditions and options, by element name. A Sigma rule has `sigma`, with the
            members of an alert's `rule.sigma`, and `line`. It may have `advice`, `name`, `logsource`, `counts`
            (the rules of a correlation) and `left_out` (why it isn't in use).
          type: object

    Decoder:
      description: A decoder of the analysis engine.
      type: object
      properties:
        name: {type: string}
        position:
          description: The decoder's place in its file, counted from 0.
          type: integer
        status: {type: string}
        filename: {type: string}
        relative_dirname: {type: string}
        details:
          description: The decoder's patterns and options, by element name.
          type: object

    List:
      description: A CDB list.
      type: object
      properties:
        filename: {type: string}
        relative_dirname: {type: string}
        items:
          type: array
          items:
            type: object
            properties:
              key: {type: string}
              value: {type: string}

    Logtest:
      description: The result of a test event.
      type: object
      properties:
        token:
          description: Continues the session in a later request.
          type: string
        messages:
          description: Warnings and errors from loading the ruleset.
          type: array
          items: {type: string}
        output:
          description: The decoded event with the rule that matched, in the form of an alert.
          type: object
        alert:
          description: Whether the event would raise an alert, of an XML rule or a Sigma rule.
          type: boolean
        advice:
          $ref: '#/components/schemas/Advice'
        sigma:
          description: >-
            The Sigma rules that match, each with `id`, `level`, `title`, `uuid`, `author`, `file`,
            `line`, `advice`, `alert`, `alert_reason` and, if it raises one, the alert as `output`.
          type: array
          items: {type: object}
        codemsg: {type: integer}

    MitreObject:
      description: >-
        An object of MITRE ATT&CK. Related objects appear as lists of IDs, such as `techniques`.
      type: object
      properties:
        id: {type: string}
        external_id:
          description: The public ID, such as `T1110`.
          type: string
        name: {type: string}
        description: {type: string}
        source: {type: string}
        url: {type: string}

    Finding:
      description: A finding of rootcheck.
      type: object
      properties:
        log: {type: string}
        status: {type: string}
        date_first: {type: string}
        date_last: {type: string}
        pci_dss: {type: string}
        cis: {type: string}

    ScanTimes:
      description: The start and end of a scan.
      type: object
      properties:
        start: {type: string, nullable: true}
        end: {type: string, nullable: true}

    MonitoredFile:
      description: A file, registry key or registry value that an agent monitors.
      type: object
      properties:
        file: {type: string}
        type: {type: string}
        size: {type: integer}
        perm:
          description: "The permissions: a string, or an object for a Windows access control list."
        uid: {type: string}
        gid: {type: string}
        uname: {type: string}
        gname: {type: string}
        inode: {type: integer}
        md5: {type: string}
        sha1: {type: string}
        sha256: {type: string}
        attributes: {type: string}
        arch: {type: string}
        value:
          type: object
          properties:
            name: {type: string}
            type: {type: string}
        changes:
          description: How often the entry has changed.
          type: integer
        mtime:
          description: The time of modification.
          type: string
        date:
          description: The time of the agent's latest report about the entry.
          type: string

    SCAPolicy:
      description: >-
        A policy of the security configuration assessment, with the totals of its latest scan.
      type: object
      properties:
        policy_id: {type: string}
        name: {type: string, nullable: true}
        description: {type: string, nullable: true}
        references: {type: string, nullable: true}
        pass: {type: integer}
        fail: {type: integer}
        invalid: {type: integer}
        total_checks: {type: integer}
        score: {type: integer}
        hash_file: {type: string, nullable: true}
        start_scan: {type: string, nullable: true}
        end_scan: {type: string, nullable: true}

    SCACheck:
      description: A check of an assessment policy.
      type: object
      properties:
        id: {type: integer}
        policy_id: {type: string}
        title: {type: string}
        description: {type: string}
        rationale: {type: string}
        remediation: {type: string}
        references: {type: string}
        file: {type: string}
        directory: {type: string}
        process: {type: string}
        registry: {type: string}
        command: {type: string}
        condition: {type: string}
        result: {type: string}
        reason: {type: string}
        compliance:
          type: array
          items:
            type: object
            properties:
              key: {type: string}
              value: {type: string}
        rules:
          type: array
          items:
            type: object
            properties:
              type: {type: string}
              rule: {type: string}

    Scan:
      description: The scan that reported an item.
      type: object
      properties:
        id: {type: integer}
        time: {type: string}

    CiscatResult:
      description: The totals of a CIS-CAT scan.
      type: object
      properties:
        agent_id: {type: string}
        scan: {$ref: "#/components/schemas/Scan"}
        benchmark: {type: string}
        profile: {type: string}
        pass: {type: integer}
        fail: {type: integer}
        error: {type: integer}
        notchecked: {type: integer}
        unknown: {type: integer}
        score: {type: integer}

    Hardware:
      description: The hardware of an agent. Memory is in KiB, and its usage in per cent.
      type: object
      properties:
        agent_id: {type: string}
        scan: {$ref: "#/components/schemas/Scan"}
        board_serial: {type: string}
        cpu:
          type: object
          properties:
            name: {type: string}
            cores: {type: integer}
            mhz: {type: number}
        ram:
          type: object
          properties:
            total: {type: integer}
            free: {type: integer}
            usage: {type: integer}

    Address:
      description: An address of a network interface.
      type: object
      properties:
        agent_id: {type: string}
        scan: {$ref: "#/components/schemas/Scan"}
        iface: {type: string}
        proto: {type: string}
        address: {type: string}
        netmask: {type: string}
        broadcast: {type: string}

    Traffic:
      description: The counters of a network interface in one direction.
      type: object
      properties:
        packets: {type: integer}
        bytes: {type: integer}
        errors: {type: integer}
        dropped: {type: integer}

    Interface:
      description: A network interface.
      type: object
      properties:
        agent_id: {type: string}
        scan: {$ref: "#/components/schemas/Scan"}
        name: {type: string}
        adapter: {type: string}
        type: {type: string}
        state: {type: string}
        mtu: {type: integer}
        mac: {type: string}
        tx: {$ref: "#/components/schemas/Traffic"}
        rx: {$ref: "#/components/schemas/Traffic"}

    Route:
      description: The gateway of a network interface for one protocol.
      type: object
      properties:
        agent_id: {type: string}
        scan: {$ref: "#/components/schemas/Scan"}
        iface: {type: string}
        type: {type: string}
        gateway: {type: string}
        dhcp: {type: string}

    OperatingSystem:
      description: The operating system of an agent.
      type: object
      properties:
        agent_id: {type: string}
        scan: {$ref: "#/components/schemas/Scan"}
        hostname: {type: string}
        architecture: {type: string}
        os: {$ref: "#/components/schemas/System"}
        os_release: {type: string}
        sysname: {type: string}
        release: {type: string}
        version: {type: string}

    Package:
      description: An installed package.
      type: object
      properties:
        agent_id: {type: string}
        scan: {$ref: "#/components/schemas/Scan"}
        name: {type: string}
        version: {type: string}
        architecture: {type: string}
        format: {type: string}
        vendor: {type: string}
        description: {type: string}
        priority: {type: string}
        section: {type: string}
        size: {type: integer}
        install_time: {type: string}
        multiarch: {type: string}
        source: {type: string}
        location: {type: string}

    Port:
      description: An open socket.
      type: object
      properties:
        agent_id: {type: string}
        scan: {$ref: "#/components/schemas/Scan"}
        protocol: {type: string}
        local:
          type: object
          properties:
            ip: {type: string}
            port: {type: integer}
        remote:
          type: object
          properties:
            ip: {type: string}
            port: {type: integer}
        state: {type: string}
        pid: {type: integer}
        process: {type: string}
        inode: {type: integer}
        tx_queue: {type: integer}
        rx_queue: {type: integer}

    Process:
      description: A running process.
      type: object
      properties:
        agent_id: {type: string}
        scan: {$ref: "#/components/schemas/Scan"}
        pid: {type: string}
        ppid: {type: integer}
        name: {type: string}
        cmd: {type: string}
        argvs: {type: string}
        state: {type: string}
        euser: {type: string}
        ruser: {type: string}
        suser: {type: string}
        egroup: {type: string}
        rgroup: {type: string}
        sgroup: {type: string}
        fgroup: {type: string}
        priority: {type: integer}
        nice: {type: integer}
        size: {type: integer}
        vm_size: {type: integer}
        resident: {type: integer}
        share: {type: integer}
        start_time: {type: integer}
        utime: {type: integer}
        stime: {type: integer}
        pgrp: {type: integer}
        session: {type: integer}
        nlwp: {type: integer}
        tgid: {type: integer}
        tty: {type: integer}
        processor: {type: integer}

    Hotfix:
      description: An installed Windows update.
      type: object
      properties:
        agent_id: {type: string}
        scan_id: {type: integer}
        scan_time: {type: string}
        hotfix: {type: string}
    Reload:
      description: A node that has reloaded its ruleset.
      type: object
      properties:
        name: {type: string}
        msg: {type: string, description: "The warnings, or a confirmation."}

    User:
      description: A user of the API.
      type: object
      properties:
        id: {type: integer}
        username: {type: string}
        allow_run_as: {type: boolean}
        locked:
          description: Present if a restore has locked the user. A new password unlocks the user. Wazuh lacks this field.
          type: boolean
        roles:
          description: The IDs of the user's roles, in order.
          type: array
          items: {type: integer}

    CurrentUser:
      description: The user of a token.
      type: object
      properties:
        id: {type: integer}
        username: {type: string}
        allow_run_as: {type: boolean}
        roles:
          description: The token's roles, each with its policies and security rules.
          type: array
          items: {type: object}

    Role:
      description: A set of policies that users can have.
      type: object
      properties:
        id: {type: integer}
        name: {type: string}
        policies:
          description: The IDs of the role's policies, in order.
          type: array
          items: {type: integer}
        rules: {type: array, items: {type: integer}}
        users: {type: array, items: {type: integer}}

    SecurityRule:
      description: A condition on the authorization context of a run-as login.
      type: object
      properties:
        id: {type: integer}
        name: {type: string}
        rule: {type: object}
        roles: {type: array, items: {type: integer}}

    Policy:
      description: Allows or denies actions on resources.
      type: object
      properties:
        id: {type: integer}
        name: {type: string}
        policy:
          type: object
          properties:
            actions: {type: array, items: {type: string}}
            resources: {type: array, items: {type: string}}
            effect: {type: string}
        roles: {type: array, items: {type: integer}}

    SecurityConfig:
      description: The security settings of the cluster.
      type: object
      properties:
        auth_token_exp_timeout:
          description: The lifetime of a token, in seconds.
          type: integer
        rbac_mode:
          description: >-
            `white` denies everything that no policy allows; `black` allows everything that no
            policy denies.
          type: string

    Action:
      description: Something that a policy can allow or deny.
      type: object
      properties:
        description: {type: string}
        resources: {type: array, items: {type: string}}
        example: {type: object}
        related_endpoints: {type: array, items: {type: string}}

    Resource:
      description: A type of object that a policy can name.
      type: object
      properties:
        description: {type: string}

    Info:
      description: The API and the node that answers.
      type: object
      properties:
        title: {type: string}
        api_version: {type: string}
        revision:
          description: A number such as 40720, or from version 4.12.0 on a string such as `rc1`.
        license_name: {type: string}
        license_url: {type: string}
        hostname: {type: string}
        timestamp: {type: string}

    Token:
      description: A bearer token for the header `Authorization`.
      type: object
      properties:
        token: {type: string}

    RunActiveResponseBody:
      type: object
      required: [command]
      properties:
        arguments:
          description: Arguments for the command.
          type: array
          items: {type: string}
        command:
          description: The name of a configured command, or `!` and the name of a script.
          type: string
          format: active_response_command
        custom:
          description: Send the command without checking that it is configured.
          type: boolean
          default: false
        alert:
          description: The alert to pass to the command.
          type: object
          properties:
            data:
              description: The alert's fields, such as `srcip`.
              type: object
      additionalProperties: false

    AddAgentBody:
      type: object
      required: [name]
      properties:
        name:
          description: The name of the agent, with at most 128 characters.
          type: string
          format: names
        ip:
          description: The address or network that the agent may connect from. The default is `any`.
          type: string
          format: alphanumeric_symbols
        force:
          description: As in `POST /agents/insert`.
      additionalProperties: false

    CreateGroupBody:
      type: object
      required: [group_id]
      properties:
        group_id:
          description: The name of the group.
          type: string
          format: group_names
          maxLength: 128
      additionalProperties: false

    InsertAgentBody:
      type: object
      required: [name]
      properties:
        id:
          description: The ID for the agent.
          type: string
          format: numbers
          minLength: 3
        key:
          description: The secret that the agent already has.
          type: string
          format: wazuh_key
          minLength: 64
          maxLength: 64
        name:
          description: The name of the agent, with at most 128 characters.
          type: string
          format: names
        ip:
          description: The address or network that the agent may connect from. The default is `any`.
          type: string
          format: alphanumeric_symbols
        force:
          description: When the agent may replace an existing one.
          type: object
          properties:
            enabled:
              description: Whether it may replace one at all.
              type: boolean
              default: false
            disconnected_time:
              description: Replace only a disconnected agent.
              type: object
              properties:
                enabled:
                  description: Whether this condition applies.
                  type: boolean
                  default: true
                value:
                  description: How long the agent must have been disconnected.
                  type: string
                  format: timeframe
                  default: 1h
            after_registration_time:
              description: Replace only an agent that was registered at least this long ago.
              type: string
              format: timeframe
              default: 1h
        agent_id:
          description: Another name for `id`.
      additionalProperties: false

    RunCommandBody:
      type: object
      properties:
        secret:
          description: The member of the request that no log may show, such as a key, as the text of a JSON value.
          type: string
      additionalProperties: false

    RunLogtestBody:
      type: object
      required: [log_format, location, event]
      properties:
        token:
          description: The token of a session to continue. Without it, a new session starts.
          type: string
        log_format:
          description: The format of the event, such as `syslog` or `json`.
          type: string
        location:
          description: Where the event comes from, such as the path of a log file.
          type: string
        event:
          description: The text of the event.
          type: string
      additionalProperties: false

    LogInRunAsBody:
      type: object
      additionalProperties: true

    CreateUserBody:
      type: object
      required: [username, password]
      properties:
        username:
          description: The name to log in with.
          type: string
          format: names
          minLength: 4
          maxLength: 64
        password:
          description: >-
            15 to 1,000 characters, or at least 8 with a lower-case letter, an upper-case letter,
            a digit and a symbol.
          type: string
          format: password
      additionalProperties: false

    UpdateUserBody:
      type: object
      properties:
        password:
          description: >-
            15 to 1,000 characters, or at least 8 with a lower-case letter, an upper-case letter,
            a digit and a symbol.
          type: string
          format: password
      additionalProperties: false

    ChangeOwnPasswordBody:
      type: object
      required: [current_password, password]
      properties:
        current_password:
          description: The password that is in force.
          type: string
          format: password
        password:
          description: >-
            The new password: 15 to 1,000 characters, or at least 8 with a lower-case letter, an
            upper-case letter, a digit and a symbol.
          type: string
          format: password
      additionalProperties: false

    CreateRoleBody:
      type: object
      required: [name]
      properties:
        name:
          description: A unique name.
          type: string
          format: names
          maxLength: 64
      additionalProperties: false

    UpdateRoleBody:
      type: object
      properties:
        name:
          description: A unique name.
          type: string
          format: names
          maxLength: 64
      additionalProperties: false

    CreateSecurityRuleBody:
      type: object
      required: [name, rule]
      properties:
        name:
          description: A unique name.
          type: string
          format: names
          maxLength: 64
        rule:
          description: >-
            A condition made of `MATCH`, `FIND`, `AND`, `OR` and `NOT`, such as `{"FIND":
            {"username": "ada"}}`.
          type: object
      additionalProperties: false

    UpdateSecurityRuleBody:
      type: object
      properties:
        name:
          description: A unique name.
          type: string
          format: names
          maxLength: 64
        rule:
          description: >-
            A condition made of `MATCH`, `FIND`, `AND`, `OR` and `NOT`, such as `{"FIND":
            {"username": "ada"}}`.
          type: object
      additionalProperties: false

    CreatePolicyBody:
      type: object
      required: [name, policy]
      properties:
        name:
          description: A unique name.
          type: string
          format: names
          maxLength: 64
        policy:
          description: What the policy allows or denies.
          type: object
          required: [actions, resources, effect]
          properties:
            actions:
              description: Actions from `GET /security/actions`, such as `agent:read`.
              type: array
              items: {type: string}
            resources:
              description: Resources such as `agent:id:001`, `agent:group:web` or `agent:id:*`.
              type: array
              items: {type: string}
            effect:
              description: "`allow` or `deny`."
              type: string
      additionalProperties: false

    UpdatePolicyBody:
      type: object
      properties:
        name:
          description: A unique name.
          type: string
          format: names
          maxLength: 64
        policy:
          description: What the policy allows or denies.
          type: object
          required: [actions, resources, effect]
          properties:
            actions:
              description: Actions from `GET /security/actions`, such as `agent:read`.
              type: array
              items: {type: string}
            resources:
              description: Resources such as `agent:id:001`, `agent:group:web` or `agent:id:*`.
              type: array
              items: {type: string}
            effect:
              description: "`allow` or `deny`."
              type: string
      additionalProperties: false

    UpdateSecurityConfigBody:
      type: object
      minProperties: 1
      properties:
        auth_token_exp_timeout:
          description: The lifetime of a token, in seconds.
          type: integer
          minimum: 30
        rbac_mode:
          description: >-
            `white` denies everything that no policy allows; `black` allows everything that no
            policy denies.
          type: string
          enum: [white, black]
      additionalProperties: false

    IngestEventsBody:
      type: object
      required: [events]
      properties:
        events:
          description: The texts of at most 100 events.
          type: array
          items: {type: string}
      additionalProperties: false

x-formats:
  active_response_command: A `path`, optionally after one `!`.
  alphanumeric: "Letters, digits, white space and `_ , . + : -`."
  alphanumeric_symbols: >-
    Letters, digits, white space and `_ , . + : - * < > ! / ( ) [ ] ' " | = ~ #`.
  cdb_filename_path: Letters, digits, `_` and `-`.
  date: A date such as `2024-03-01`.
  get_dirnames_path: >-
    A directory that starts with `etc/rules`, `etc/decoders`, `etc/lists`, `ruleset/rules` or
    `ruleset/decoders`, and has no dots.
  group_names: ASCII letters, digits and `_ . -`, except `.`, `..` and `all`.
  group_names_or_all: A group name or `all`.
  hash: An MD5, SHA-1 or SHA-2 checksum in hexadecimal.
  names: ASCII letters, digits and `_ . % -`.
  numbers: Digits.
  numbers_or_all: Digits or `all`.
  password: Any text. The operation checks its strength.
  path: "Letters, digits and `_ . / \\ : -`, without `..` next to a separator."
  range: A number, or two numbers below 100 joined by `-`.
  rule_filename: One or more `rule_filename_path`, separated by commas.
  rule_filename_path: An `xml_filename_path`, or letters, digits and `_ . -` with the ending `.yml` or `.yaml`.
  search: Any text without `; | & ^ * >`.
  sort: Letters, digits, white space and `_ , . + -`.
  timeframe: A number with an optional unit `d`, `h`, `m` or `s`. The default unit is seconds.
  wazuh_key: ASCII letters and digits.
  wazuh_version: A version such as `4.7.5`, `v4.7.5` or `Wazuh v4.7.5`.
  wpk_path: An absolute path below the node's home directory that ends with `.wpk`.
  xml_filename: One or more `xml_filename_path`, separated by commas.
  xml_filename_path: Letters, digits, `_` and `-`, followed by `.xml`.

x-action-catalogue:
  active-response:command:
    description: Run active response commands on agents
    resources: ["agent:id", "agent:group"]
  agent:block:
    description: Block addresses on agents, and lift the blocks. It follows active-response:command
    resources: ["agent:id", "agent:group"]
  agent:create:
    description: Register agents
    resources: ["*:*"]
  agent:read:
    description: Read agents, their configuration, statistics and alerts
    resources: ["agent:id", "agent:group"]
  agent:read_key:
    description: Read the keys of agents. It follows agent:read in roles that manage agents
    resources: ["agent:id", "agent:group"]
  agent:delete:
    description: Remove agents
    resources: ["agent:id", "agent:group"]
  agent:modify_group:
    description: Change the groups of agents
    resources: ["agent:id", "agent:group"]
  address:trust:
    description: Add and remove trusted addresses. It follows lists:update
    resources: ["*:*"]
  alert:triage:
    description: Take, close and comment on the alerts of agents
    resources: ["agent:id", "agent:group"]
  group:modify_assignments:
    description: Add agents to groups and remove them
    resources: ["group:id"]
  agent:upgrade:
    description: Upgrade agents and read the results
    resources: ["agent:id", "agent:group"]
  agent:uninstall:
    description: Uninstall agents that are protected against tampering
    resources: ["*:*"]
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
