openapi: 3.0.3
info:
  title: paddock console
  version: "1"
  description: |
    The page's API is below /api/v1. The other routes are the gateway's.

    A parameter `path` at the end of a route is a znode's path without its first slash. It may be empty, and keeps its
    other slashes. All paths are below the ensemble's chroot.

    A write refuses a parameter that is not described here, unless Apache's gateway has that request too.

    A caller adds ZooKeeper credentials with the header `X-ZooKeeper-Auth: SCHEME:DATA`, which may be repeated, or keeps
    them with its cookie through /api/v1/credentials.

    The header `X-Time-Zone`, such as `Asia/Shanghai`, applies to times without an offset. The default is the console's zone.
    With an ensemble's `binding` from /api/v1/console in the header `X-Console-Binding`, a call fails with 410 Rebound
    once that ensemble or the caller's login has changed.

    openapi-python-client reads all responses once its `content_type_overrides` map application/x-ndjson, application/yaml
    and application/vnd.sun.wadl+xml to application/octet-stream.
  license: { name: Apache-2.0 }
servers:
  - url: ../..
security: [{}, { token: [] }, { password: [] }, { cookie: [] }]

paths:
  # ---- Logins
  /api/v1/openapi.yaml:
    get:
      operationId: getOpenApi
      tags: [console]
      summary: This description.
      security: []
      responses:
        "200": { description: The description., content: { application/yaml: { schema: { type: string, format: binary } } } }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/console:
    get:
      operationId: getConsole
      tags: [console]
      summary: What the console offers to the caller.
      security: []
      responses:
        "200":
          description: The console.
          content: { application/json: { schema: { $ref: "#/components/schemas/Console" } } }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/login:
    post:
      operationId: logIn
      tags: [console]
      summary: Log in with the token, or as a user of rest.properties. Any address of the page with `?token=` does the same.
      security: []
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties: { token: { type: string }, user: { type: string }, password: { type: string } }
      responses:
        "204": { description: The cookie is set. }
        default: { $ref: "#/components/responses/Error" }
    delete:
      operationId: logOut
      tags: [console]
      summary: Log out. The cookie's credentials are forgotten, and its streams end.
      security: []
      responses:
        "204": { description: The cookie is void. }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/name:
    put:
      operationId: setName
      tags: [console]
      summary: Give a login with the token a name, which the cookie keeps. Writes are then logged as token:NAME.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [name]
              properties: { name: { type: string, description: At most 64 bytes. An empty name removes it. } }
      responses:
        "204": { description: The cookie has the name. }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/connection:
    get:
      operationId: checkConnection
      tags: [console]
      summary: Whether the caller's session has a server. It sends no request, and waits a few seconds for a connection.
      parameters: [{ $ref: "#/components/parameters/ensemble" }]
      responses:
        "204": { description: The session is connected. }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/credentials:
    parameters: [{ $ref: "#/components/parameters/ensemble" }]
    post:
      operationId: addCredential
      tags: [console]
      summary: Add a ZooKeeper credential to the cookie. Its streams end, and must be opened again.
      description: A server takes any password of the scheme digest. A wrong one just grants nothing.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [scheme, data]
              properties:
                scheme: { type: string, description: "digest, sasl (DIGEST-MD5), or another scheme of addauth." }
                data: { type: string, description: "For digest and sasl, `user:password`." }
      responses:
        "204": { description: A server has taken the credential. }
        default: { $ref: "#/components/responses/Error" }
    delete:
      operationId: forgetCredentials
      tags: [console]
      summary: Forget the cookie's credentials for the ensemble. Its streams end.
      responses:
        "204": { description: They are forgotten. }
        default: { $ref: "#/components/responses/Error" }

  # ---- Apache's gateway
  /znodes/v1/{path}:
    description: |
      Accept chooses among the four media types, by weight. Without it responses are JSON and errors are octet-stream.
      All routes outside /api/v1 also exist below the prefix of each endpoint of rest.properties.
    parameters:
      - $ref: "#/components/parameters/pathInURL"
      - $ref: "#/components/parameters/ensemble"
      - $ref: "#/components/parameters/restSession"
      - $ref: "#/components/parameters/callback"
      - $ref: "#/components/parameters/accept"
    get:
      operationId: getZnode
      tags: [gateway]
      summary: A znode's data and Stat, or the names of its children. As octet-stream, always the data.
      parameters:
        - { name: view, in: query, description: "`children`, or else the data.", schema: { type: string, default: data } }
        - { name: dataformat, in: query, description: "`utf8`, or else base64.", schema: { type: string, default: base64 } }
      responses:
        "200":
          description: The znode. In XML the root is `stat` or `child`.
          content:
            application/json:
              schema: { oneOf: [{ $ref: "#/components/schemas/RestStat" }, { $ref: "#/components/schemas/RestChild" }] }
            application/xml: {}
            application/javascript: {}
            application/octet-stream: {}
        "204": { description: "As octet-stream, the data is null." }
        default: { $ref: "#/components/responses/RestError" }
    head:
      operationId: znodeExists
      tags: [gateway]
      summary: Whether a znode exists.
      responses:
        "200": { description: It exists. }
        "204": { description: "It exists, and Accept is absent or octet-stream." }
        "404": { description: It does not exist. }
        default: { $ref: "#/components/responses/RestError" }
    put:
      operationId: setData
      tags: [gateway]
      summary: Set a znode's data.
      parameters: [{ $ref: "#/components/parameters/restVersion" }, { $ref: "#/components/parameters/restNull" }]
      requestBody: { content: { application/octet-stream: { schema: { type: string, format: binary } } } }
      responses:
        "200":
          description: The new Stat, without data.
          content:
            application/json: { schema: { $ref: "#/components/schemas/RestStat" } }
            application/xml: {}
            application/javascript: {}
        "204": { description: As octet-stream. }
        default: { $ref: "#/components/responses/RestError" }
    post:
      operationId: createZnode
      tags: [gateway]
      summary: Create a child of the znode, with an open ACL.
      parameters:
        - { name: name, in: query, required: true, allowEmptyValue: true, description: "It may have slashes, and may be empty with sequence.", schema: { type: string } }
        - { name: op, in: query, schema: { type: string, enum: [create] } }
        - { name: sequence, in: query, schema: { type: boolean } }
        - { name: ephemeral, in: query, description: "Without session, the znode lasts as long as the console's common session.", schema: { type: boolean } }
        - $ref: "#/components/parameters/restNull"
      requestBody: { content: { application/octet-stream: { schema: { type: string, format: binary } } } }
      responses:
        "201":
          description: The new path. In XML the root is `path`.
          headers: { Location: { required: true, schema: { type: string } } }
          content:
            application/json:
              schema:
                type: object
                required: [path, uri]
                properties: { path: { type: string }, uri: { type: string, description: The parent's. } }
            application/xml: {}
            application/javascript: {}
            application/octet-stream: {}
        default: { $ref: "#/components/responses/RestError" }
    delete:
      operationId: deleteZnode
      tags: [gateway]
      summary: Delete a znode, or a subtree.
      parameters:
        - $ref: "#/components/parameters/restVersion"
        - { name: recursive, in: query, description: "At most 100,000 znodes, 1,000 in a transaction. It takes no version.", schema: { type: boolean } }
      responses:
        "204": { description: All is deleted. }
        default: { $ref: "#/components/responses/RestError" }
    options:
      operationId: describeZnodes
      tags: [wadl]
      summary: Apache's routes, in WADL.
      responses: &wadl
        "200": { description: The description., content: { application/vnd.sun.wadl+xml: { schema: { type: string, format: binary } } } }
        default: { $ref: "#/components/responses/RestError" }
  /application.wadl:
    get:
      operationId: getWadl
      tags: [wadl]
      summary: Apache's routes, in WADL.
      responses: *wadl
  /sessions/v1:
    post:
      operationId: openSession
      tags: [gateway]
      summary: Open a ZooKeeper session with the caller's credentials. Each use of it must show the same ones.
      parameters: &sessionParameters
        - $ref: "#/components/parameters/ensemble"
        - $ref: "#/components/parameters/callback"
        - $ref: "#/components/parameters/accept"
        - { name: op, in: query, schema: { type: string, enum: [create] } }
        - { name: expire, in: query, description: Seconds from its creation or last PUT to its end., schema: { type: integer, minimum: 0, default: 5 } }
      responses: &sessionResponses
        "201":
          description: The session. In XML the root is `session`.
          headers: { Location: { required: true, schema: { type: string } } }
          content:
            application/json: { schema: { $ref: "#/components/schemas/RestSession" } }
            application/xml: {}
            application/javascript: {}
        default: { $ref: "#/components/responses/RestError" }
  /sessions/v1/:
    post:
      operationId: openSessionWithSlash
      tags: [gateway]
      summary: The same as POST /sessions/v1, in the spelling of Apache's gateway.
      parameters: *sessionParameters
      responses: *sessionResponses
    options:
      operationId: describeSessions
      tags: [wadl]
      summary: Apache's routes, in WADL.
      responses: *wadl
  /sessions/v1/{id}:
    parameters:
      - { name: id, in: path, required: true, schema: { type: string } }
      - $ref: "#/components/parameters/ensemble"
      - $ref: "#/components/parameters/accept"
    put:
      operationId: keepSessionAlive
      tags: [gateway]
      summary: Keep a session alive. The status is 404 if it has ended.
      responses:
        "200": { description: It lives. }
        default: { $ref: "#/components/responses/RestError" }
    delete:
      operationId: closeSession
      tags: [gateway]
      summary: Close a session, which deletes its ephemeral znodes.
      responses:
        "204": { description: "It is closed, or was unknown." }
        default: { $ref: "#/components/responses/RestError" }
    options:
      operationId: describeSession
      tags: [wadl]
      summary: Apache's routes, in WADL.
      responses: *wadl
  /children/v1/{path}:
    get:
      operationId: listChildren
      tags: [gateway]
      summary: A page of a znode's children with their Stat, in the order of their names' bytes.
      parameters:
        - $ref: "#/components/parameters/pathInURL"
        - $ref: "#/components/parameters/ensemble"
        - $ref: "#/components/parameters/restSession"
        - { name: after, in: query, allowEmptyValue: true, description: "The `next` of the page before.", schema: { type: string } }
        - { name: limit, in: query, schema: { type: integer, minimum: 1, maximum: 1000, default: 100 } }
      responses:
        "200":
          description: The page. A child that exists during all pages is on exactly one.
          content:
            application/json:
              schema:
                type: object
                required: [path, stat, children]
                properties:
                  path: { type: string }
                  stat: { $ref: "#/components/schemas/ZnodeStat" }
                  children:
                    type: array
                    items:
                      type: object
                      description: It lacks stat if the server refuses that to the caller.
                      required: [name]
                      properties: { name: { type: string }, stat: { $ref: "#/components/schemas/ZnodeStat" } }
                  next: { type: string, description: Absent on the last page. }
        default: { $ref: "#/components/responses/Error" }
  /acls/v1/{path}:
    parameters:
      - $ref: "#/components/parameters/pathInURL"
      - $ref: "#/components/parameters/ensemble"
      - $ref: "#/components/parameters/restSession"
    get:
      operationId: getAcl
      tags: [gateway]
      summary: A znode's ACL and Stat.
      responses:
        "200":
          description: The ACL.
          content:
            application/json:
              schema:
                type: object
                required: [acl, path, stat]
                properties:
                  acl: { $ref: "#/components/schemas/ZnodeACL" }
                  path: { type: string }
                  stat: { $ref: "#/components/schemas/ZnodeStat" }
        default: { $ref: "#/components/responses/Error" }
    put:
      operationId: setAcl
      tags: [gateway]
      summary: Replace a znode's ACL.
      parameters:
        - { name: version, in: query, description: The aclVersion that it must have., schema: { type: integer, minimum: -1, default: -1 } }
      requestBody:
        required: true
        content:
          application/json:
            schema: { type: object, required: [acl], properties: { acl: { $ref: "#/components/schemas/ZnodeACL" } } }
      responses:
        "200":
          description: The new Stat.
          content: { application/json: { schema: { $ref: "#/components/schemas/WriteResult" } } }
        default: { $ref: "#/components/responses/Error" }
  /multi/v1:
    post:
      operationId: multi
      tags: [gateway]
      summary: Apply all operations or none. An error has the index of the one that a server refused in `op`.
      parameters: [{ $ref: "#/components/parameters/ensemble" }, { $ref: "#/components/parameters/restSession" }]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [ops]
              properties:
                ops:
                  type: array
                  minItems: 1
                  items:
                    type: object
                    required: [op, path]
                    properties:
                      op: { type: string, enum: [create, set, delete, check] }
                      path: { type: string }
                      data: { type: string, nullable: true, description: For create and set. Without either form the data is null. }
                      dataBase64: { type: string, format: byte }
                      version: { type: integer, description: "Not for create. Without it, any version will do." }
                      acl: { $ref: "#/components/schemas/ZnodeACL" }
                      ephemeral: { type: boolean }
                      sequence: { type: boolean }
      responses:
        "200":
          description: A result for each operation. That of a set has a Stat.
          content:
            application/json:
              schema:
                type: object
                required: [results]
                properties: { results: { type: array, items: { $ref: "#/components/schemas/WriteResult" } } }
        default: { $ref: "#/components/responses/Error" }

  # ---- Tree, History and /watch/v1
  /api/v1/children:
    get:
      operationId: browseChildren
      tags: [tree]
      summary: A page of a znode's children. A child that the caller may not read is listed too.
      parameters:
        - $ref: "#/components/parameters/ensemble"
        - $ref: "#/components/parameters/path"
        - $ref: "#/components/parameters/at"
        - { name: offset, in: query, schema: { type: integer, minimum: 0, default: 0 } }
        - { name: limit, in: query, schema: { type: integer, minimum: 1, maximum: 1000, default: 200 } }
        - { name: around, in: query, description: "A name, in place of offset: the page that has it or its successor. Its offset is a multiple of limit.", schema: { type: string } }
        - { name: filter, in: query, description: "Only children whose label has this text, in any case.", schema: { type: string } }
        - name: order
          in: query
          description: >-
            The order natural has 2 before 10, and sequential znodes last, by their number. The last three orders read
            every child that passes the filter, so they refuse more than 2,000 with 409. The parameter around needs an ascending order of names.
          schema: { type: string, enum: [bytes, natural, changed, size, children], default: bytes }
        - { name: descending, in: query, schema: { type: boolean } }
        - { name: details, in: query, description: Add changed and excerpt to each child., schema: { type: boolean } }
      responses:
        "200":
          description: The page.
          content: { application/json: { schema: { $ref: "#/components/schemas/TreePage" } } }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/znode:
    parameters: [{ $ref: "#/components/parameters/ensemble" }]
    get:
      operationId: showZnode
      tags: [tree]
      summary: A znode, ready to show. The status is 403 if the caller may not read it.
      parameters:
        - $ref: "#/components/parameters/path"
        - $ref: "#/components/parameters/at"
        - $ref: "#/components/parameters/valueFormat"
        - $ref: "#/components/parameters/charset"
        - $ref: "#/components/parameters/packing"
        - { name: indent, in: query, description: "For an editor: add dataBase64, and add indented to a value of compact JSON or XML.", schema: { type: boolean } }
      responses:
        "200":
          description: The znode.
          content: { application/json: { schema: { $ref: "#/components/schemas/TreeZnode" } } }
        default: { $ref: "#/components/responses/Error" }
    post:
      operationId: addZnode
      tags: [tree]
      summary: Create a znode.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [path]
              properties:
                path: { type: string }
                text: { type: string, nullable: true, description: Without it the value is null. }
                view: { $ref: "#/components/schemas/ValueView" }
                acl: { type: array, description: The default is an open ACL., items: { $ref: "#/components/schemas/TreeACL" } }
                sequential: { type: boolean }
                container: { type: boolean }
                dryRun: { type: boolean, description: "Only check the value, and create nothing." }
      responses:
        "200":
          description: The result of a dry run.
          content: { application/json: { schema: { $ref: "#/components/schemas/TreeCreated" } } }
        "201":
          description: The new znode.
          content: { application/json: { schema: { $ref: "#/components/schemas/TreeCreated" } } }
        default: { $ref: "#/components/responses/Error" }
    put:
      operationId: saveValue
      tags: [tree]
      summary: Save an edited value, or show its diff. The status is 412 if the znode has changed since it was read.
      description: The bytes that were not edited stay as they are, and so do line ends. An edit that changes nothing writes nothing.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [path, cZxid, dataVersion]
              properties:
                path: { type: string }
                cZxid: { type: string, description: From the Stat that was read. }
                dataVersion: { type: integer, description: From the Stat that was read. }
                text: { type: string, description: The edited text of the value. }
                indented: { type: boolean, description: "The text began as the Value's indented. If it is valid, it is stored as compact as the value was. The diff is indented." }
                "null": { type: boolean, description: "In place of text: make the value null." }
                recreate:
                  type: object
                  description: If the znode has been deleted, apply the edit to these bytes, and create it with this ACL.
                  required: [acl]
                  properties:
                    dataBase64: { type: string, description: From the znode that was read. }
                    acl: { type: array, items: { $ref: "#/components/schemas/TreeACL" } }
                view: { $ref: "#/components/schemas/ValueView" }
                dryRun: { type: boolean }
      responses:
        "200":
          description: The diff, and the Stat afterwards.
          content: { application/json: { schema: { $ref: "#/components/schemas/TreeSaved" } } }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/acl:
    put:
      operationId: saveAcl
      tags: [tree]
      summary: Replace an ACL, or show its diff. The status is 412 if the ACL has changed since it was read.
      description: An ACL that the caller could not change again is refused with 409 LockOut, unless force is set. A dry run only warns of it.
      parameters: [{ $ref: "#/components/parameters/ensemble" }]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [path, cZxid, aclVersion, acl]
              properties:
                path: { type: string }
                cZxid: { type: string }
                aclVersion: { type: integer }
                acl: { type: array, items: { $ref: "#/components/schemas/TreeACL" } }
                force: { type: boolean }
                dryRun: { type: boolean }
      responses:
        "200":
          description: The diff, with a line for each entry, and the Stat afterwards.
          content: { application/json: { schema: { $ref: "#/components/schemas/TreeSaved" } } }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/acl/subtree:
    post:
      operationId: saveSubtreeAcl
      tags: [tree]
      summary: Give every znode of a subtree one ACL, as the shell's setAcl -R does.
      description: |
        409 LockOut if the ACL may lock the caller out, unless the request has a preview's fingerprint.
        With cZxid and aclVersion, the status is 412 if the ACL of path has changed since it was read.
      parameters: [{ $ref: "#/components/parameters/ensemble" }]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [path, acl]
              properties:
                path: { type: string }
                cZxid: { type: string }
                aclVersion: { type: integer }
                acl: { type: array, items: { $ref: "#/components/schemas/TreeACL" } }
                dryRun: { type: boolean }
                fingerprint: { $ref: "#/components/schemas/Fingerprint" }
                acceptChanges: { $ref: "#/components/schemas/AcceptChanges" }
                limit: { $ref: "#/components/schemas/PlanLimit" }
      responses:
        "200": { $ref: "#/components/responses/Plan" }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/merge/text:
    post:
      operationId: mergeText
      tags: [tree]
      summary: Merge two edits of a text by lines, or of JSON by members. It writes nothing.
      description: After a save has failed with 412, read the znode again, merge, and save the result with the new version.
      parameters: [{ $ref: "#/components/parameters/ensemble" }]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [base, mine, theirs]
              properties:
                base: { type: string }
                mine: { type: string }
                theirs: { type: string }
                byMembers: { type: boolean, description: "If all three texts are JSON, respond with members and no sections." }
                choices:
                  type: array
                  description: One for each conflict of members. A conflict without one keeps theirs.
                  items: { type: string, enum: [theirs, mine, both] }
      responses:
        "200":
          description: The result is the items of all sections, with a choice for each conflict, joined by line feeds.
          content:
            application/json:
              schema:
                type: object
                required: [sections, theirChange]
                properties:
                  theirChange: { $ref: "#/components/schemas/ValueDiff" } # from base to theirs
                  sections:
                    type: array
                    items:
                      type: object
                      required: [items]
                      properties:
                        items: { $ref: "#/components/schemas/TextLines" }
                        keys: { type: array, items: { type: string }, description: What the sides of the conflict set on different lines. }
                        conflict:
                          type: object
                          required: [base, mine, theirs]
                          properties:
                            base: { $ref: "#/components/schemas/TextLines" }
                            mine: { $ref: "#/components/schemas/TextLines" }
                            theirs: { $ref: "#/components/schemas/TextLines" }
                  members:
                    type: object
                    required: [text, conflicts]
                    properties:
                      text: { type: string, description: "The result, with the choices of the request." }
                      conflicts:
                        type: array
                        items:
                          type: object
                          required: [member, base, mine, theirs, canKeepBoth]
                          properties:
                            member: { type: string, description: "As in database.replicas[1]. Empty for the whole value." }
                            base: { $ref: "#/components/schemas/TextLines" }
                            mine: { $ref: "#/components/schemas/TextLines" }
                            theirs: { $ref: "#/components/schemas/TextLines" }
                            canKeepBoth: { type: boolean }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/merge/acl:
    post:
      operationId: mergeAcl
      tags: [tree]
      summary: Merge two edits of an ACL, identity by identity. It writes nothing.
      parameters: [{ $ref: "#/components/parameters/ensemble" }]
      requestBody:
        required: true
        content:
          application/json:
            schema: { $ref: "#/components/schemas/ACLSides" }
      responses:
        "200":
          description: The result is the items of all sections, with a choice for each conflict.
          content:
            application/json:
              schema:
                type: object
                required: [sections, theirChange]
                properties:
                  theirChange: { $ref: "#/components/schemas/ValueDiff" } # from base to theirs
                  sections:
                    type: array
                    items:
                      type: object
                      required: [items]
                      properties:
                        items: { type: array, items: { $ref: "#/components/schemas/TreeACL" } }
                        conflict: { $ref: "#/components/schemas/ACLSides" }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/owner:
    get:
      operationId: getOwner
      tags: [tree]
      summary: The client that owns an ephemeral znode. It asks each server, so it can take seconds.
      parameters: [{ $ref: "#/components/parameters/ensemble" }, { $ref: "#/components/parameters/path" }]
      responses:
        "200":
          description: The owner. It has either an address or a hint.
          content:
            application/json:
              schema:
                type: object
                required: [session]
                properties:
                  session: { type: string }
                  address: { type: string }
                  server: { type: string, description: The one that it is connected to. }
                  hint: { type: string, description: "Why the address is unknown, and what to switch on." }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/search:
    get:
      operationId: searchSubtree
      tags: [tree]
      summary: Search a subtree. The response grows while the search runs. Close the connection to stop it.
      description: |
        Names are also searched as they are shown, and values are decompressed and decoded. A znode matches once.
        Unless q is a regular expression, it can also be the end of a path, with spaces around it or a final slash.
      parameters:
        - $ref: "#/components/parameters/ensemble"
        - $ref: "#/components/parameters/path"
        - { name: q, in: query, required: true, schema: { type: string, maxLength: 1000 } }
        - { name: in, in: query, schema: { type: string, enum: [names, values, both], default: both } }
        - { name: regexp, in: query, description: q is a regular expression of Go., schema: { type: boolean } }
        - { name: matchCase, in: query, schema: { type: boolean } }
        - { name: limit, in: query, description: Of matches., schema: { type: integer, minimum: 1, maximum: 10000, default: 500 } }
      responses:
        "200":
          description: A line of JSON (SearchLine) for each match, some lines of progress, and one for the end.
          content: { application/x-ndjson: { schema: { type: string, format: binary } } }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/delete:
    post:
      operationId: deleteSubtree
      tags: [tree]
      summary: Delete a subtree, or say what that would take.
      parameters: [{ $ref: "#/components/parameters/ensemble" }]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              properties:
                path: { type: string }
                paths: { type: array, description: "In place of path: several subtrees.", minItems: 1, maxItems: 1000, items: { type: string } }
                dryRun: { type: boolean }
                fingerprint: { $ref: "#/components/schemas/Fingerprint" }
                acceptChanges: { $ref: "#/components/schemas/AcceptChanges" }
                limit: { $ref: "#/components/schemas/PlanLimit" }
      responses:
        "200": { $ref: "#/components/responses/Plan" }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/copy:
    post:
      operationId: copySubtree
      tags: [tree]
      summary: Copy a subtree, as the shell's cp does. Ephemeral znodes are left out.
      parameters: [{ $ref: "#/components/parameters/ensemble" }]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [path, target]
              properties:
                path: { type: string }
                target: { type: string, description: The path of the copy. }
                existing: { $ref: "#/components/schemas/Existing" }
                noAcl: { type: boolean, description: "New znodes get their parent's ACL, and others keep theirs." }
                prune: { type: boolean, description: Also delete the znodes that the source lacks. }
                noCounters: { type: boolean, description: "Do not keep sequence counters, so numbers may repeat." }
                dropHighCounters: { type: boolean, description: "Drop the counters that cannot be kept, instead of refusing." }
                maxRaise: { $ref: "#/components/schemas/MaxRaise" }
                dryRun: { type: boolean }
                fingerprint: { $ref: "#/components/schemas/Fingerprint" }
                acceptChanges: { $ref: "#/components/schemas/AcceptChanges" }
                limit: { $ref: "#/components/schemas/PlanLimit" }
      responses:
        "200": { $ref: "#/components/responses/Plan" }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/move:
    post:
      operationId: moveSubtree
      tags: [tree]
      summary: Move a subtree to a path that does not exist, as the shell's mv does.
      parameters: [{ $ref: "#/components/parameters/ensemble" }]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [path, target]
              properties:
                path: { type: string }
                target: { type: string }
                noCounters: { type: boolean, description: "Do not keep sequence counters, so numbers may repeat." }
                dropHighCounters: { type: boolean, description: "Drop the counters that cannot be kept, instead of refusing." }
                maxRaise: { $ref: "#/components/schemas/MaxRaise" }
                dryRun: { type: boolean }
                fingerprint: { $ref: "#/components/schemas/Fingerprint" }
                acceptChanges: { $ref: "#/components/schemas/AcceptChanges" }
                limit: { $ref: "#/components/schemas/PlanLimit" }
      responses:
        "200": { $ref: "#/components/responses/Plan" }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/export:
    get:
      operationId: exportSubtree
      tags: [tree]
      summary: A subtree as a file, as the shell's export writes it. Ephemeral znodes are left out.
      parameters:
        - $ref: "#/components/parameters/ensemble"
        - $ref: "#/components/parameters/path"
        - { name: format, in: query, description: zkui needs noAcl unless all ACLs are open., schema: { type: string, enum: [json, zkui], default: json } }
        - { name: noAcl, in: query, schema: { type: boolean } }
        - { name: skipUnreadable, in: query, description: Leave out the subtrees that the caller may not read., schema: { type: boolean } }
      responses:
        "200":
          description: The file, as an attachment.
          headers:
            X-Warning: { description: What the file lacks. It may be repeated., schema: { type: string } }
          content: { application/octet-stream: { schema: { type: string, format: binary } } }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/import:
    post:
      operationId: importSubtree
      tags: [tree]
      summary: Write a file of export or of zkui, as the shell's import does.
      parameters:
        - $ref: "#/components/parameters/ensemble"
        - { name: target, in: query, description: Where the file's root goes. The default is its own path., schema: { type: string } }
        - { name: existing, in: query, schema: { $ref: "#/components/schemas/Existing" } }
        - { name: noAcl, in: query, schema: { type: boolean } }
        - { name: noCounters, in: query, schema: { type: boolean } }
        - { name: dropHighCounters, in: query, schema: { type: boolean } }
        - { name: maxRaise, in: query, schema: { $ref: "#/components/schemas/MaxRaise" } }
        - { name: prune, in: query, schema: { type: boolean } }
        - { name: dryRun, in: query, schema: { type: boolean } }
        - { name: fingerprint, in: query, schema: { $ref: "#/components/schemas/Fingerprint" } }
        - { name: acceptChanges, in: query, schema: { $ref: "#/components/schemas/AcceptChanges" } }
        - { name: limit, in: query, schema: { $ref: "#/components/schemas/PlanLimit" } }
      requestBody:
        required: true
        content: { application/octet-stream: { schema: { type: string, format: binary } } }
      responses:
        "200": { $ref: "#/components/responses/Plan" }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/moment:
    get:
      operationId: resolveMoment
      tags: [history]
      summary: What a point in time means now.
      parameters:
        - $ref: "#/components/parameters/ensemble"
        - $ref: "#/components/parameters/at"
      responses:
        "200":
          description: The point in time.
          content:
            application/json:
              schema:
                type: object
                required: [moment]
                properties:
                  moment: { type: string, description: "A Moment that depends on no clock and no zone, or empty for now." }
                  time: { type: string, format: date-time, description: Absent for a zxid and for now. }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/history:
    get:
      operationId: listChanges
      tags: [history]
      summary: The last changes of a subtree, the newest first. It needs --from.
      description: |
        The routes of the history and the parameter `at` show a znode only if the caller may read it by its ACL then and
        its ACL now. They return 404 NotCovered if the files lack a point in time.
      parameters:
        - $ref: "#/components/parameters/ensemble"
        - $ref: "#/components/parameters/path"
        - { name: since, in: query, schema: { $ref: "#/components/schemas/Moment" } }
        - { name: until, in: query, schema: { $ref: "#/components/schemas/Moment" } }
        - { name: session, in: query, description: Only the changes of this session., schema: { type: string } }
        - { name: op, in: query, description: Only changes of these kinds., schema: { type: array, items: { type: string, enum: [create, setData, setACL, delete] } } }
        - { name: author, in: query, description: "A part of a login, a user, an address or a session id, in any case. In double quotes, a whole one.", schema: { type: string } }
        - { name: hide, in: query, description: Subtrees to leave out., schema: { type: array, items: { type: string } } }
        - { name: transactions, in: query, description: The page also ends after so many transactions., schema: { type: integer, minimum: 1, maximum: 1000 } }
        - { name: limit, in: query, description: A transaction is not split., schema: { type: integer, minimum: 1, maximum: 1000, default: 100 } }
      responses:
        "200":
          description: The changes.
          content: { application/json: { schema: { $ref: "#/components/schemas/HistoryPage" } } }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/history/diff:
    get:
      operationId: diffChange
      tags: [history]
      summary: What one transaction did to one znode.
      parameters:
        - $ref: "#/components/parameters/ensemble"
        - $ref: "#/components/parameters/path"
        - { name: zxid, in: query, required: true, schema: { type: string } }
        - $ref: "#/components/parameters/valueFormat"
        - $ref: "#/components/parameters/charset"
        - $ref: "#/components/parameters/packing"
        - { name: indent, in: query, description: Compare compact JSON and XML indented., schema: { type: boolean } }
      responses:
        "200":
          description: The diffs. A znode that does not exist counts as one with a null value and no ACL.
          content:
            application/json:
              schema:
                type: object
                required: [value, acl]
                properties:
                  value: { $ref: "#/components/schemas/ValueDiff" }
                  acl: { $ref: "#/components/schemas/ValueDiff" }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/history/undo-sessions:
    get:
      operationId: listUndoSessions
      tags: [history]
      summary: The sessions whose changes an undo would revert. 404 NothingDeleted if there are no such changes.
      parameters:
        - $ref: "#/components/parameters/ensemble"
        - $ref: "#/components/parameters/path"
        - { name: since, in: query, required: true, schema: { $ref: "#/components/schemas/Moment" } }
        - { name: until, in: query, schema: { $ref: "#/components/schemas/Moment" } }
        - { name: values, in: query, description: Also count changes of values., schema: { type: boolean } }
        - { name: byDepth, in: query, description: "Order the sessions by their shallowest path, then newest first.", schema: { type: boolean } }
        - { name: limit, in: query, schema: { type: integer, minimum: 1, maximum: 10000, default: 200 } }
      responses:
        "200":
          description: The sessions.
          content: { application/json: { schema: { $ref: "#/components/schemas/UndoSessions" } } }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/history/undo:
    post:
      operationId: undoDeletions
      tags: [history]
      summary: Bring back the znodes that clients deleted in a subtree, as paddock undo does. 404 NothingDeleted if there are none.
      parameters: [{ $ref: "#/components/parameters/ensemble" }]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [path, since]
              properties:
                path: { type: string }
                since: { $ref: "#/components/schemas/Moment" }
                until: { $ref: "#/components/schemas/Moment" }
                session: { type: string }
                sessions: { type: array, minItems: 1, description: Only the changes of these sessions. Each must have some., items: { type: string } }
                values: { type: boolean, description: "Also take back changes of values, as --values does. 409 Differs if all were changed again." }
                merge: { type: boolean, description: "With values: take a change out of a value whose other parts were changed later." }
                dryRun: { type: boolean }
                fingerprint: { $ref: "#/components/schemas/Fingerprint" }
                acceptChanges: { $ref: "#/components/schemas/AcceptChanges" }
                limit: { $ref: "#/components/schemas/PlanLimit" }
      responses:
        "200": { $ref: "#/components/responses/Plan" }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/history/undo-transaction:
    post:
      operationId: undoTransaction
      tags: [history]
      summary: Revert all deletions, values and creates of one transaction, and keep later changes.
      description: |
        If it ends a recursive deletion, the earlier transactions of that deletion are reverted too. If they took over a second,
        they may also be an application's finished work, so the call fails with 409 Ambiguous unless it has `earlier`.
        It reverts everything except ephemeral znodes, or nothing: 409 Differs if later changes conflict, 409 Moved if it may delete the only copy of a moved znode, and otherwise 409 Refused.
      parameters: [{ $ref: "#/components/parameters/ensemble" }]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [path, zxid]
              properties:
                path: { type: string, description: Any znode that it has changed. }
                earlier: { type: boolean, description: "Whether to include the session's preceding deletions in the subtree, back to a pause of a minute." }
                overwrite: { type: boolean, description: "Discard the later changes of its znodes, and delete any that may have been moved." }
                zxid: { type: string }
                dryRun: { type: boolean }
                fingerprint: { $ref: "#/components/schemas/Fingerprint" }
                acceptChanges: { $ref: "#/components/schemas/AcceptChanges" }
                limit: { $ref: "#/components/schemas/PlanLimit" }
      responses:
        "200": { $ref: "#/components/responses/Plan" }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/history/undo-acl:
    post:
      operationId: undoAcl
      tags: [history]
      summary: Take back one change of an ACL. 409 Differs if a later change has touched the same identities.
      parameters: [{ $ref: "#/components/parameters/ensemble" }]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [path, zxid]
              properties:
                path: { type: string }
                zxid: { type: string }
                dryRun: { type: boolean }
                fingerprint: { $ref: "#/components/schemas/Fingerprint" }
                acceptChanges: { $ref: "#/components/schemas/AcceptChanges" }
                limit: { $ref: "#/components/schemas/PlanLimit" }
      responses:
        "200": { $ref: "#/components/responses/Plan" }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/history/restore:
    post:
      operationId: restoreValue
      tags: [history]
      summary: Give an existing znode the value that it had at a point in time. Its ACL and its children stay.
      description: 409 Refused if anyone could then read a value that was protected.
      parameters: [{ $ref: "#/components/parameters/ensemble" }]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [path, at]
              properties:
                path: { type: string }
                at: { $ref: "#/components/schemas/Moment" }
                dryRun: { type: boolean }
                fingerprint: { $ref: "#/components/schemas/Fingerprint" }
                acceptChanges: { $ref: "#/components/schemas/AcceptChanges" }
                limit: { $ref: "#/components/schemas/PlanLimit" }
      responses:
        "200": { $ref: "#/components/responses/Plan" }
        default: { $ref: "#/components/responses/Error" }
  /watch/v1/{path}:
    get:
      operationId: watchZnode
      tags: [gateway]
      summary: The state of a znode or a subtree and then its changes, as server-sent events.
      description: |
        The data of each event is a WatchEvent.

        - `state`: a znode as it is. `synced` follows the last one.
        - `create`, `set`, `delete`, and with --from `setAcl`: a change.
        - `reset`: changes were lost. Forget all znodes; the state follows.
        - `error`: the stream ends.
      parameters:
        - $ref: "#/components/parameters/ensemble"
        - $ref: "#/components/parameters/pathInURL"
        - { name: recursive, in: query, schema: { type: boolean } }
        - name: wait
          in: query
          description: The seconds to wait for files of --from that lag, as they do while their member restarts. Then the stream sends `reset`.
          schema: { type: integer, minimum: 2, maximum: 3600, default: 60 }
        - name: strict
          in: query
          description: >-
            Every change or an error, and never `reset`. After 503 Unavailable, return later with the same id. After 410 NotCovered,
            begin again without it. A stream that has begun sends these codes in `error`. It needs --from.
          schema: { type: boolean }
        - { name: Last-Event-ID, in: header, description: The last id of an earlier stream of this address., schema: { type: string } }
      responses:
        "200": { description: The stream., content: { text/event-stream: { schema: { type: string } } } }
        default: { $ref: "#/components/responses/Error" }
  /watch/v1:
    post:
      operationId: watchPaths
      tags: [gateway]
      summary: One stream that says which of several znodes have changed, without their values. A page watches its screen with it.
      description: |
        - `ready`: the watches are set, also after a new connection. Read all the znodes again.
        - `changed`, with `{"path": …, "data": true, "children": false}`: data stands for a create, a set or a delete.
          Changes within 0.1 s are merged.
        - `disconnected`: the console has lost its server, and looks for another.
        - `error`, with a `message`: the stream ends.
      parameters: [{ $ref: "#/components/parameters/ensemble" }]
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [paths]
              properties: { paths: { type: array, minItems: 1, maxItems: 500, items: { type: string } } }
      responses:
        "200": { description: The stream., content: { text/event-stream: { schema: { type: string } } } }
        default: { $ref: "#/components/responses/Error" }

  # ---- Locks, Ensemble, and Load and space
  /api/v1/locks:
    parameters: [{ $ref: "#/components/parameters/ensemble" }]
    get:
      operationId: findLocks
      tags: [locks]
      summary: Find the locks, elections, semaphores and queues in a subtree. An idle one has no znodes, and is not found.
      description: One call visits at most 20,000 znodes. While the response has `next`, call again with it as `after`.
      parameters:
        - { $ref: "#/components/parameters/path" }
        - { name: after, in: query, description: The `next` of the last response., schema: { type: string } }
        - { name: limit, in: query, description: The most locks in one response., schema: { type: integer, minimum: 1, maximum: 200, default: 200 } }
      responses:
        "200":
          description: A part of the search.
          content: { application/json: { schema: { $ref: "#/components/schemas/Locks" } } }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/locks/read:
    parameters: [{ $ref: "#/components/parameters/ensemble" }]
    post:
      operationId: readLocks
      tags: [locks]
      summary: Read known locks again, without a search. It changes nothing. Those that are idle or gone are left out.
      requestBody:
        required: true
        content:
          application/json:
            schema:
              type: object
              required: [paths]
              properties: { paths: { type: array, maxItems: 200, items: { type: string } } }
      responses:
        "200":
          description: The locks.
          content: { application/json: { schema: { $ref: "#/components/schemas/Locks" } } }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/locks/held:
    get:
      operationId: getHeldSince
      tags: [locks]
      summary: Since when a znode has held its lock or led its election, by the files of `--from`.
      description: 404 NotCovered means that the files lack a part of its time, and 409 NoHolder that it holds no lock.
      parameters: [{ $ref: "#/components/parameters/ensemble" }, { name: path, in: query, required: true, description: The holder's znode., schema: { type: string } }]
      responses:
        "200":
          description: The time at which the last one before it left, or at which it arrived if it did not wait.
          content: { application/json: { schema: { type: object, required: [held], properties: { held: { type: string, format: date-time } } } } }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/sessions/{session}:
    parameters:
      - { $ref: "#/components/parameters/ensemble" }
      - { name: session, in: path, required: true, description: An id such as 0x100000a3f2c0001., schema: { type: string } }
    delete:
      operationId: endSession
      tags: [locks]
      summary: End any client's session. That deletes all its ephemeral znodes, and so frees all its locks.
      description: |
        The console needs `--admin`, and passes the caller's digest credentials to paddock's admin server, which decides.
        The errors NoAuth and Unimplemented have a hint. 404 NoSession means that the session has ended already.
      parameters:
        - { name: dryRun, in: query, description: Only say what the session would lose., schema: { type: boolean } }
        - { name: lock, in: query, description: Fail with 409 NoHolder unless the session holds the lock at this path., schema: { type: string } }
        - { name: fingerprint, in: query, schema: { $ref: "#/components/schemas/Fingerprint" } }
      responses:
        "200":
          description: The session has ended, or with dryRun it could be.
          content:
            application/json:
              schema:
                type: object
                required: [server, session, ephemerals]
                properties:
                  server: { type: string, description: The admin server that did it. }
                  session: { type: string }
                  ephemerals: { type: integer, description: How many ephemeral znodes the session had. }
                  dry_run: { type: boolean }
                  fingerprint: { type: string, description: After a dry run. }
                  paths: { type: array, items: { type: string }, description: "After a dry run, the first 100 of them. They include the chroot." }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/ensemble:
    parameters: [{ $ref: "#/components/parameters/ensemble" }]
    get:
      operationId: getEnsemble
      tags: [ensemble]
      summary: The members, with one point of each chart. It needs no session, so it works without a quorum.
      description: Call it every 1 to 5 s. Callers share a response for 0.9 s, so drop a point whose `time` repeats. The first has no rates.
      responses:
        "200":
          description: The ensemble.
          content: { application/json: { schema: { $ref: "#/components/schemas/Ensemble" } } }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/ensemble/points:
    parameters: [{ $ref: "#/components/parameters/ensemble" }]
    get:
      operationId: listChartPoints
      tags: [ensemble]
      summary: The points of the charts in the last hour. The console takes one every 10 s, and each new response of `/api/v1/ensemble` is one.
      parameters: [{ name: after, in: query, description: The `time` of the last point that the caller has., schema: { type: string, format: date-time } }]
      responses:
        "200":
          description: The points, the oldest first.
          content:
            application/json:
              schema: { type: object, required: [points], properties: { points: { type: array, items: { $ref: "#/components/schemas/ChartPoint" } } } }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/whitelist:
    parameters: [{ $ref: "#/components/parameters/ensemble" }]
    get:
      operationId: getWhitelistLine
      tags: [ensemble]
      summary: The line for zoo.cfg that allows all four-letter words of the console.
      description: It never has `*`. It keeps those of dirs, envi, gtmk, isro, ruok, stat and wchs that a member allows. The console cannot try others.
      responses:
        "200":
          description: The line, and the four-letter words in it.
          content:
            application/json:
              schema: { type: object, required: [line, words], properties: { line: { type: string }, words: { type: array, items: { type: string } } } }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/doctor:
    parameters: [{ $ref: "#/components/parameters/ensemble" }]
    get:
      operationId: runDoctor
      tags: [ensemble]
      summary: What `paddock doctor --json` finds through the client ports. Callers share a response for 5 s.
      responses:
        "200":
          description: The report.
          content: { application/json: { schema: { $ref: "#/components/schemas/Doctor" } } }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/handover:
    parameters: [{ $ref: "#/components/parameters/ensemble" }]
    post:
      operationId: handOverLeadership
      tags: [ensemble]
      summary: Transfer leadership to the most advanced follower or a chosen one, as `paddock handover` does.
      description: The error 409 NoHandOver says why not, and what to switch on.
      parameters:
        - { name: to, in: query, description: "The id of the next leader. The console needs `--admin`, and passes the caller's digest credentials to the leader's admin server.", schema: { type: string } }
      responses:
        "200":
          description: Another member leads.
          content:
            application/json:
              schema:
                type: object
                required: [leader, answer]
                properties:
                  leader: { type: string, description: The id of the new leader. }
                  answer: { type: string, description: The old leader's response. }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/load:
    parameters: [{ $ref: "#/components/parameters/ensemble" }]
    get:
      operationId: getLoad
      tags: [ensemble]
      summary: What `paddock top --json` prints for all members. Paths outside the chroot are left out.
      description: Call it every 1 to 5 s. Callers share a response for 0.9 s. The first has no rates.
      parameters:
        - { name: sort, in: query, schema: { type: string, enum: [requests, latency, bytes, watches, ephemerals], default: requests } }
        - { name: rows, in: query, description: The most rows of each table., schema: { type: integer, minimum: 1, maximum: 50, default: 20 } }
      responses:
        "200":
          description: One report.
          content: { application/json: { schema: { $ref: "#/components/schemas/Load" } } }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/space:
    parameters: [{ $ref: "#/components/parameters/ensemble" }]
    get:
      operationId: measureSpace
      tags: [ensemble]
      summary: Which subtrees hold the znodes and the bytes, as the shell's `du` counts them.
      description: The walk visits every znode that the caller may list. Close the connection to stop it.
      parameters:
        - { $ref: "#/components/parameters/path" }
        - { name: depth, in: query, description: The levels of children., schema: { type: integer, minimum: 1, maximum: 3, default: 2 } }
      responses:
        "200":
          description: A line of JSON (Space) twice a second, each with the whole map so far. The last has `done` or `error`.
          content: { application/x-ndjson: { schema: { type: string, format: binary } } }
        default: { $ref: "#/components/responses/Error" }

components:
  securitySchemes:
    token: { type: http, scheme: bearer, description: The token that the console prints. }
    password: { type: http, scheme: basic, description: A user of rest.properties. }
    cookie: { type: apiKey, in: cookie, name: paddock-console9998, description: Its name ends in the console's port. }

  parameters:
    restSession: { name: session, in: query, description: The id from /sessions/v1. One that has ended gives 401., schema: { type: string } }
    restVersion: { name: version, in: query, description: The version that the data must have., schema: { type: integer, default: -1 } }
    restNull: { name: "null", in: query, description: "The data is null, not the body.", schema: { type: boolean } }
    accept:
      name: Accept
      in: header
      description: It is named for the generators that do not send this header by themselves, because their clients would get errors as octet-stream.
      schema: { type: string, default: application/json }
    callback: { name: callback, in: query, description: "For application/javascript: letters, digits and `_`.", schema: { type: string, default: callback } }
    at:
      name: at
      in: query
      description: Read the past, from the files of --from.
      schema: { $ref: "#/components/schemas/Moment" }
    valueFormat: { name: format, in: query, description: The default is a guess., schema: { type: string, enum: [text, json, xml, hex, yaml, properties] } }
    charset: { name: charset, in: query, description: The default is UTF-8. A value that is not valid in it is shown as hex., schema: { type: string, enum: [utf-8, gbk, iso-8859-1] } }
    packing: { name: packing, in: query, description: The default is a guess., schema: { type: string, enum: [none, gzip, zlib] } }
    ensemble:
      name: ensemble
      in: query
      description: The ensemble's name. The default is the first.
      schema: { type: string }
    path:
      name: path
      in: query
      required: true
      description: A znode's path.
      schema: { type: string }
    pathInURL:
      name: path
      in: path
      required: true
      description: A znode's path without its first slash.
      schema: { type: string }

  responses:
    RestError:
      description: The call failed. The statuses are those of Error, and 406 and 415 for media types. In XML the root is `error`.
      content:
        application/json: { schema: { $ref: "#/components/schemas/RestError" } }
        application/xml: {}
        application/octet-stream: {}
    Plan:
      description: |
        What was written, or with dryRun what would be. Errors besides the usual ones have the status 409: Changed if the
        fingerprint differs or another client came first, Differs if a znode is in the way, Refused before the first write, and Stopped after it.
      content: { application/json: { schema: { $ref: "#/components/schemas/Plan" } } }
    Error:
      description: The call failed.
      content: { application/json: { schema: { $ref: "#/components/schemas/Error" } } }

  schemas:
    # ---- Logins
    Error:
      type: object
      required: [code, message]
      properties:
        code:
          type: string
          description: |
            Every route can give these, and some give more.
            400 BadRequest, BadArguments, InvalidACL.
            401 LoginRequired; AuthFailed if a server refuses a credential.
            403 NoAuth, ReadOnly, ForeignSite.
            404 NoNode, NoEnsemble, NoRoute.
            409 NodeExists, NotEmpty, NoChildrenForEphemerals, QuotaExceeded.
            410 Rebound. 412 BadVersion. 413 TooLarge. 429 Busy. 500 Internal. 501 Unimplemented, NoHistory.
            503 Unavailable and 504 Timeout, after which a write may have happened.
        message: { type: string }
        hint: { type: string, description: What to do or to switch on. }
        path: { type: string, description: The znode that a server refused. }
        op: { type: integer, description: The index of the operation of a multi. }
    Console:
      type: object
      required: [version, readOnly, logins, loggedIn, ensembles]
      properties:
        version: { type: string }
        readOnly: { type: boolean }
        logins:
          type: array
          description: The ways to log in. Empty if the console demands no login.
          items: { type: string, enum: [token, password] }
        loggedIn: { type: boolean, description: The caller has shown the token or a password. }
        user: { type: string }
        name: { type: string, description: "Present if the token is the caller's only login, and empty until the caller has set it." }
        refusal: { $ref: "#/components/schemas/Error" } # for the page in the header Referer, if --allow-host lacks its name
        ensembles:
          type: array
          description: Those that the caller may use. If there is none, the caller must log in.
          items:
            type: object
            required: [name, servers, chroot, history, credentials, binding]
            properties:
              name: { type: string }
              servers: { type: string, description: The connect string. }
              chroot: { type: string }
              history: { type: boolean, description: The console has its files. }
              binding: { type: string, description: For the header X-Console-Binding. }
              credentials:
                type: array
                description: Those that the cookie holds.
                items:
                  type: object
                  required: [scheme, user]
                  properties: { scheme: { type: string }, user: { type: string } }

    # ---- Apache's gateway
    RestError:
      type: object
      required: [request, message]
      properties: { request: { type: string }, message: { type: string } }
    RestSession:
      type: object
      required: [id, uri]
      properties: { id: { type: string, format: uuid }, uri: { type: string } }
    RestStat:
      type: object
      description: Null data has neither field. JavaScript rounds ephemeralOwner.
      required: [path, uri, czxid, mzxid, ctime, mtime, version, cversion, aversion, ephemeralOwner, dataLength, numChildren, pzxid]
      properties:
        path: { type: string }
        uri: { type: string }
        data64: { type: string, format: byte }
        dataUtf8: { type: string }
        czxid: { type: integer, format: int64 }
        mzxid: { type: integer, format: int64 }
        ctime: { type: integer, format: int64 }
        mtime: { type: integer, format: int64 }
        version: { type: integer }
        cversion: { type: integer }
        aversion: { type: integer }
        ephemeralOwner: { type: integer, format: int64 }
        dataLength: { type: integer }
        numChildren: { type: integer }
        pzxid: { type: integer, format: int64 }
    RestChild:
      type: object
      required: [path, uri, child_uri_template]
      properties:
        path: { type: string }
        uri: { type: string }
        child_uri_template: { type: string }
        children: { type: array, description: Absent if there are none., items: { type: string } }
    ZnodeStat:
      type: object
      description: The Stat as the shell prints it in JSON. Ids are hexadecimal, and times are milliseconds since 1970.
      required: [aclVersion, cZxid, ctime, cversion, dataLength, dataVersion, ephemeralOwner, mZxid, mtime, numChildren, pZxid]
      properties:
        aclVersion: { type: integer }
        cZxid: { type: string }
        ctime: { type: integer, format: int64 }
        cversion: { type: integer }
        dataLength: { type: integer }
        dataVersion: { type: integer }
        ephemeralOwner: { type: string }
        mZxid: { type: string }
        mtime: { type: integer, format: int64 }
        numChildren: { type: integer }
        pZxid: { type: string }
    ZnodeACL:
      type: array
      minItems: 1
      items:
        type: object
        required: [scheme, perms]
        properties:
          scheme: { type: string }
          id: { type: string }
          perms: { type: string, pattern: "^[cdrwa]*$" }
          password: { type: string, description: As in TreeACL. }
    WriteResult:
      type: object
      required: [path]
      properties: { path: { type: string }, stat: { $ref: "#/components/schemas/ZnodeStat" } }

    # ---- Tree, History and /watch/v1
    Moment:
      type: string
      description: "A zxid such as `0x1f`, a time with or without an offset, an age such as `90m`, or `now`. With `^` at its end it is just before that."
    TreePage:
      type: object
      required: [total, offset, children]
      properties:
        total: { type: integer, description: Of the children that pass the filter. }
        offset: { type: integer }
        children:
          type: array
          items:
            type: object
            required: [name, label, readable, numChildren, dataLength, ephemeral]
            properties:
              name: { type: string }
              label: { type: string, description: "The name to show. Dubbo's URLs are decoded." }
              readable: { type: boolean, description: "If not, the next three say nothing." }
              numChildren: { type: integer }
              dataLength: { type: integer }
              ephemeral: { type: boolean }
              changed: { type: string, format: date-time, description: When the value was last written. }
              excerpt: { type: string, description: "The start of a value of up to 16 KiB, in one line. The past has none." }
    TreeZnode:
      type: object
      required: [path, label, ephemeral, stat, facts, acl, value]
      properties:
        path: { type: string }
        label: { type: string, description: Of its last name. }
        ephemeral: { type: boolean, description: /api/v1/owner has its owner's address. }
        stat: { $ref: "#/components/schemas/TreeStat" }
        facts:
          type: array
          description: The Stat in words. Show a fact's time, if it has one, before its text.
          items:
            type: object
            required: [name, text]
            properties: { name: { type: string }, time: { type: string, format: date-time }, text: { type: string } }
        acl: { type: array, items: { $ref: "#/components/schemas/TreeACL" } }
        dataBase64: { type: string, description: "With the parameter indent: the stored bytes, unless the value is null." }
        listedAncestor: { type: string, description: "The znode whose ACL also applies because acl.subtrees lists it now, with any chroot. Absent if there is none, or if the console cannot read that setting." }
        subtreesUnknown: { type: boolean, description: "The console cannot read acl.subtrees, so an ancestor's ACL may also apply." }
        warnings: { type: array, description: Why the past may not be that of the parameter at., items: { type: string } }
        value: { $ref: "#/components/schemas/Value" }
        at:
          type: object
          description: The transaction that the parameter at stands for.
          required: [zxid, time]
          properties: { zxid: { type: string }, time: { type: string, format: date-time } }
    TreeStat:
      type: object
      description: The names are zkCli's. Times are milliseconds since 1970.
      required: [aclVersion, cZxid, ctime, cversion, dataLength, dataVersion, ephemeralOwner, mZxid, mtime, numChildren, pZxid]
      properties:
        aclVersion: { type: integer }
        cZxid: { type: string }
        ctime: { type: integer, format: int64 }
        cversion: { type: integer }
        dataLength: { type: integer }
        dataVersion: { type: integer }
        ephemeralOwner: { type: string }
        mZxid: { type: string }
        mtime: { type: integer, format: int64 }
        numChildren: { type: integer }
        pZxid: { type: string }
    TreeACL:
      type: object
      required: [scheme, id, perms]
      properties:
        scheme: { type: string }
        id: { type: string }
        perms: { type: string, description: Letters of cdrwa. }
        password: { type: string, description: "In a request with the scheme digest: id is then only the user, and the console adds the hash (SHA-1)." }
    ACLSides:
      type: object
      required: [base, mine, theirs]
      properties:
        base: { type: array, items: { $ref: "#/components/schemas/TreeACL" } }
        mine: { type: array, items: { $ref: "#/components/schemas/TreeACL" } }
        theirs: { type: array, items: { $ref: "#/components/schemas/TreeACL" } }
    TextLines: { type: array, items: { type: string } }
    TreeCreated:
      type: object
      required: [path]
      properties:
        path: { type: string }
        warning: { type: string, description: "Why the value is not the JSON, YAML or XML that it or the name suggests." }
    TreeSaved:
      type: object
      required: [diff, stat]
      properties:
        diff: { $ref: "#/components/schemas/ValueDiff" }
        stat: { $ref: "#/components/schemas/TreeStat" }
        warning: { type: string }
    ValueView:
      type: object
      description: How the bytes are read. Send the view of the Value that was edited. A new znode's default is text in UTF-8.
      properties:
        format: { type: string, enum: [text, json, xml, hex, yaml, properties] }
        charset: { type: string, enum: [utf-8, gbk, iso-8859-1] }
        packing: { type: string, enum: [none, gzip, zlib] }
    Value:
      type: object
      required: [view, "null", size, unpackedSize, text, tokens]
      properties:
        view: { $ref: "#/components/schemas/ValueView" }
        "null": { type: boolean }
        size: { type: integer }
        unpackedSize: { type: integer }
        text: { type: string, description: "What an editor gets: not indented, with line feeds as line ends. For hex, pairs of digits." }
        indented: { type: string, description: "To edit in place of text, for JSON or XML in one line of up to 256 KiB. Only white space differs." }
        tokens: { type: array, description: "What a reader gets, indented and with its line ends.", items: { $ref: "#/components/schemas/ValueToken" } }
        decoded:
          type: object
          description: With the format hex, what the bytes say if they are Protocol Buffers or a serialized Java string.
          required: [encoding, tokens]
          properties:
            encoding: { type: string, description: In words. }
            tokens: { type: array, items: { $ref: "#/components/schemas/ValueToken" } }
        note: { type: string, description: Why the value is not shown as asked. }
    ValueToken:
      type: object
      required: [kind, text]
      properties:
        kind: { type: string, enum: [plain, key, string, number, keyword, tag, comment] }
        text: { type: string }
    ValueDiff:
      type: object
      required: [same, lines]
      properties:
        same: { type: boolean }
        lines:
          type: array
          items:
            type: object
            required: [kind, text]
            properties:
              kind: { type: string, enum: [same, removed, added, gap] }
              old: { type: integer, description: The line's number before. }
              new: { type: integer }
              text: { type: string }
              parts:
                type: array
                description: The text of a line that has changed within. A skipped part counts the characters of a long unchanged part.
                items:
                  type: object
                  required: [kind, text]
                  properties: { kind: { type: string, enum: [same, changed, skipped] }, text: { type: string } }
        indented: { type: boolean, description: The lines are those of the indented values. }
        note: { type: string, description: What the lines do not show. }
    SearchLine:
      type: object
      required: [visited, unreadable]
      properties:
        visited: { type: integer }
        unreadable: { type: integer }
        match:
          type: object
          required: [path, label, in, before, text, after]
          properties:
            path: { type: string }
            label: { type: string }
            in: { type: string, enum: [name, value] }
            line: { type: integer }
            before: { type: string }
            text: { type: string }
            after: { type: string }
        end: { type: string, enum: [done, limit, failed] }
        error: { $ref: "#/components/schemas/Error" }
    MaxRaise:
      type: integer
      description: The most by which one sequence counter is raised. The default is a million.
      minimum: 1
    Existing:
      type: string
      description: What happens to a znode that exists and differs.
      enum: [refuse, keep, overwrite]
      default: refuse
    Fingerprint:
      type: string
      description: That of a dry run. With it, nothing is written unless the changes are still the same, and hit the same znodes. A plan whose warnings need consent is refused without it.
    AcceptChanges:
      type: boolean
      description: Write even if the changes differ from those of the fingerprint's dry run. Its paths, its warnings about risks, and whether it deletes anything must still be the same.
    PlanLimit: { type: integer, description: Of the listed changes., minimum: 1, maximum: 2147483647, default: 200 }
    Plan:
      type: object
      required: [dryRun, summary, total, changes, warnings, fingerprint]
      properties:
        dryRun: { type: boolean }
        summary: { type: string, description: "Such as `12 znodes to delete, with 340 bytes`." }
        total: { type: integer, description: Of the changes. }
        changes:
          type: array
          description: As many as limit allows. Deletions come first, then ACLs, values, new znodes and versions.
          items:
            type: object
            required: [action, path, stamp]
            properties:
              action: { type: string, enum: [create, set, setAcl, delete, raise] }
              path: { type: string }
              diff: { $ref: "#/components/schemas/ValueDiff" } # of the first 20 values and the first 20 ACLs that are replaced
              stamp: { type: string, description: "Differs between two dry runs if the znode, or what it would get, has changed." }
        warnings: { type: array, items: { type: string } }
        fingerprint: { type: string }
        notes: { type: array, description: "What is left to do after an undo, such as restarting the owners of deleted ephemeral znodes.", items: { type: string } }
    UndoSessions:
      type: object
      required: [sessions, total]
      properties:
        total: { type: integer }
        sessions:
          type: array
          description: The first ones, by default with the most deletions first. The author is that of the last change, as in HistoryPage.
          items:
            type: object
            required: [session, deletions, valueChanges, first, last, paths, morePaths]
            properties:
              session: { type: string }
              user: { type: string }
              address: { type: string }
              login: { type: string }
              loginAddress: { type: string }
              group: { type: string, description: "The user and the host, which the sessions of one author share. Absent if they are unknown, and for an application." }
              application: { type: boolean, description: "It is still open, or owned an ephemeral znode in the range." }
              deletions: { type: integer }
              valueChanges: { type: integer }
              first: { type: string, format: date-time }
              last: { type: string, format: date-time }
              paths: { type: array, description: The first three topmost paths., items: { type: string } }
              morePaths: { type: integer, description: The number of other topmost paths. }
    HistoryPage:
      type: object
      required: [changes, warnings]
      properties:
        changes:
          type: array
          items:
            type: object
            required: [zxid, time, op, path, label, size]
            properties:
              zxid: { type: string }
              time: { type: string, format: date-time }
              op: { type: string, enum: [create, setData, setACL, delete] }
              path: { type: string }
              label: { type: string }
              size: { type: integer, description: Of the new value. }
              cause: { type: string, enum: [multi, sessionEnd, cleanup, reconfig], description: Undo does not bring back what sessionEnd and cleanup have deleted. }
              ephemeral: { type: boolean }
              endedBy: { type: string, enum: [expiry, client, operator], description: Why the session of a sessionEnd has ended. }
              session: { type: string }
              user: { type: string }
              address: { type: string }
              login: { type: string, description: "The caller for whom a console has made the change, if that caller has a name." }
              loginAddress: { type: string, description: "The address of that caller. The fields user and address then describe the console's session." }
        unknownAuthors: { type: string, description: The one of the warnings that says which logs would name more authors. }
        older: { type: string, description: The value of until for the next page. }
        warnings: { type: array, description: "Gaps in the files, and what else the list lacks.", items: { type: string } }
    WatchEvent:
      type: object
      properties:
        path: { type: string }
        data: { type: string, nullable: true, description: "The value, if it is UTF-8 or null." }
        dataBase64: { type: string, description: Any other value. }
        zxid: { type: string }
        resumable: { type: boolean, description: "Of synced: the stream has every change, and Last-Event-ID continues it." }
        message: { type: string, description: "Of reset and error: the reason." }
        code: { type: string, description: "Of error: as in Error." }

    # ---- Locks, Ensemble, and Load and space
    Figure: { type: number, nullable: true, description: Null is unknown. }
    Notes: { type: array, description: "Sentences that say what is missing, and what to switch on.", items: { type: string } }
    Locks:
      type: object
      required: [locks, visited, unreadable, notes]
      properties:
        locks: { type: array, items: { $ref: "#/components/schemas/Lock" } }
        visited: { type: integer, description: Znodes. }
        unreadable: { type: integer, description: Those that the caller may not list. They may hide locks. }
        next: { type: string, description: Where the search has paused. Absent at its end. }
        notes: { $ref: "#/components/schemas/Notes" }
        endHint: { type: string, description: "Present if this console cannot end sessions. It says why." }
    Lock:
      type: object
      description: In a queue, the consumers' claims hold and the unclaimed items wait.
      required: [path, kind, layout, holders, waiters, holding, waiting]
      properties:
        path: { type: string }
        kind:
          type: string
          enum: [lock, read-write-lock, election, semaphore, queue]
          description: Curator's LeaderSelector and kazoo's Election have the znodes of a lock, and show as one.
        layout: { type: string, enum: [curator, kazoo, solr, hadoop], description: The package zk/recipes writes the first two. Hadoop has no znodes for waiters. }
        limit: { type: integer, description: "The leases of a semaphore, if its znode says." }
        note: { type: string }
        holders: { type: array, description: The first 50 by arrival., items: { $ref: "#/components/schemas/Party" } }
        waiters: { type: array, description: The first 50 by arrival., items: { $ref: "#/components/schemas/Party" } }
        holding: { type: integer, description: The number of all holders. }
        waiting: { type: integer, description: The number of all waiters. }
    Party:
      type: object
      required: [path]
      properties:
        path: { type: string, description: Its znode. }
        id: { type: string, description: "What the caller calls itself, up to 200 bytes. Curator writes its IP address." }
        shared: { type: boolean, description: It is a reader. }
        since: { type: string, format: date-time, description: When it arrived. }
        held: { type: string, format: date-time, description: "Since when it holds. Absent if it may have waited, because no znode records the end of a wait." }
        session: { type: string, description: "Absent for a queue's item, or another znode that is not ephemeral." }
        client: { type: string, description: "The session's address as IP:PORT. Absent if it has no connection, or if a note says why." }
        server: { type: string, description: The member that it is connected to. }
        unreadable: { type: boolean }
    Ensemble:
      type: object
      required: [time, members, health, notes]
      properties:
        admin: { type: boolean, description: The console was started with `--admin`. }
        time: { type: string, format: date-time }
        members: { type: array, items: { $ref: "#/components/schemas/Member" } }
        health: { $ref: "#/components/schemas/Health" }
        notes: { $ref: "#/components/schemas/Notes" }
    Health:
      type: object
      description: The verdict of `paddock status --ensemble`. Its warnings can be ten seconds old.
      required: [tone, count, quorum]
      properties:
        tone: { type: string, enum: [good, plain, warning, bad] }
        count: { type: string, description: "Such as `2 of 3 ready`." }
        quorum: { type: string, enum: ["yes", "no", unknown] }
        summary: { type: string, description: How many voters can fail. }
        problem: { type: string, description: Why the console cannot read znodes. }
    Member:
      type: object
      description: Rates and means cover the time since the last response. A mean is null if nothing has happened.
      required: [address, state, paddock, lag, znodes, connections, requests_per_second, latency_ms, flush_ms]
      properties:
        id: { type: string, description: "Absent for a standalone server, or if a note says why." }
        host: { type: string, description: Its host in the list of members. }
        address: { type: string, description: Its client port. Empty if the state is unknown. }
        state: { type: string, enum: [ready, not-ready, down, unknown] }
        reason: { type: string, description: Why it is not ready. }
        warning: { type: string, description: A failure that does not affect readiness. }
        unsafe: { type: boolean, description: The warning forbids a restart. }
        mode: { type: string, description: "leader, follower, observer, standalone or read-only. Absent if it serves no clients." }
        version: { type: string }
        paddock: { type: boolean, description: It has said that it is paddock. Only paddock can transfer leadership. }
        zxid: { type: string }
        lag: { type: number, nullable: true, description: Transactions that the leader has applied and this member has not. }
        znodes: { $ref: "#/components/schemas/Figure" }
        connections: { $ref: "#/components/schemas/Figure" }
        requests_per_second: { $ref: "#/components/schemas/Figure" }
        latency_ms: { $ref: "#/components/schemas/Figure" }
        flush_ms: { $ref: "#/components/schemas/Figure" }
    ChartPoint:
      type: object
      required: [time, members]
      properties:
        time: { type: string, format: date-time }
        members:
          type: array
          description: Those that served clients, with the figures of Member.
          items:
            type: object
            required: [address, connections, requests_per_second, latency_ms, flush_ms]
            properties:
              address: { type: string }
              connections: { $ref: "#/components/schemas/Figure" }
              requests_per_second: { $ref: "#/components/schemas/Figure" }
              latency_ms: { $ref: "#/components/schemas/Figure" }
              flush_ms: { $ref: "#/components/schemas/Figure" }
    Doctor:
      type: object
      required: [time, servers, findings, unchecked]
      properties:
        time: { type: string, format: date-time }
        config: { type: string, description: "The zoo.cfg that --from names. The console examines no files, but `paddock doctor` can." }
        servers:
          type: array
          items:
            type: object
            required: [name, address, state]
            properties:
              name: { type: string }
              address: { type: string }
              state: { type: string }
              history_from: { type: string, format: date-time, description: How far its files go back. }
        findings:
          type: array
          description: The worst first.
          items:
            type: object
            required: [level, check, server, problem, advice]
            properties:
              level: { type: string, enum: [error, warning, note] }
              check: { type: string }
              server: { type: string }
              problem: { type: string }
              advice: { type: string }
        unchecked:
          type: array
          description: Checks that lacked facts. The reason says what to switch on.
          items:
            type: object
            required: [server, checks, reason]
            properties:
              server: { type: string }
              checks: { type: array, items: { type: string } }
              reason: { type: string }
    Load:
      type: object
      required: [time, servers, operations, paths, clients]
      properties:
        time: { type: string, format: date-time }
        servers: { type: array, description: The totals of each member., items: { $ref: "#/components/schemas/LoadRow" } }
        operations: { type: array, items: { $ref: "#/components/schemas/LoadRow" } }
        paths:
          type: array
          description: A name that has `*` stands for many znodes. One that ends in `(hidden)` stands for names that need credentials.
          items: { $ref: "#/components/schemas/LoadRow" }
        clients: { type: array, description: The names are addresses., items: { $ref: "#/components/schemas/LoadRow" } }
        rules: { type: array, description: "The keys limit.NAME of each member, the most throttled first.", items: { $ref: "#/components/schemas/LoadRule" } }
        memory:
          type: array
          description: The member that refuses growth, or else is nearest to its limit, and then the top-level znodes, clients and hosts, by their growth and then by their size.
          items:
            type: object
            required: [kind, name, bytes, percent_of_limit]
            properties:
              kind: { type: string, enum: [all, znodes, watches, sessions] }
              name: { type: string }
              session: { type: string, description: Of a client. }
              sessions: { type: integer, description: Of a host. }
              bytes: { type: integer, format: int64 }
              grown_bytes: { type: integer, format: int64, description: Since memory became short. }
              grown_at: { type: string, description: The subtree of a top-level znode that has nearly all of its growth. }
              low_memory: { type: boolean, description: The member warns that memory is short. }
              refusing: { type: array, items: { type: string, enum: [znodes, watches, sessions] }, description: The kinds whose growth the member refuses. }
              percent_of_limit: { $ref: "#/components/schemas/Figure" }
    LoadRule:
      type: object
      description: The limit of an application on one member, whatever the chroot is.
      required: [name, server, figures, requests_per_second, writes_per_second, bytes_per_second, held_connections, connections, refused_per_second]
      properties:
        name: { type: string }
        server: { type: string }
        figures: { type: string, description: Such as writes=500 bytes=5M. Empty if the limit only measures. }
        requests_per_second: { $ref: "#/components/schemas/Figure" }
        writes_per_second: { $ref: "#/components/schemas/Figure" }
        bytes_per_second: { $ref: "#/components/schemas/Figure" }
        held_connections: { type: number, nullable: true, description: The mean number of connections that waited for the limit. }
        connections: { $ref: "#/components/schemas/Figure" }
        refused_per_second: { $ref: "#/components/schemas/Figure" }
    LoadRow:
      type: object
      required: [name, requests_per_second, requests_error, mean_latency_ms, max_latency_ms, bytes_in_per_second, bytes_out_per_second,
        events_per_second, watches, ephemerals]
      properties:
        name: { type: string }
        session: { type: string, description: Of a client. }
        server: { type: string, description: Of a client. }
        mode: { type: string, description: Of a server. }
        seconds: { type: number, description: "Of a server: the time that the rates cover." }
        note: { type: string, description: "Of a server: why some figures are missing, and what to switch on." }
        error: { type: string, description: "Of a server: why all are missing." }
        requests_per_second: { $ref: "#/components/schemas/Figure" }
        requests_error: { type: number, nullable: true, description: How far the rate of requests may be off. }
        mean_latency_ms: { $ref: "#/components/schemas/Figure" }
        max_latency_ms: { $ref: "#/components/schemas/Figure" }
        bytes_in_per_second: { $ref: "#/components/schemas/Figure" }
        bytes_out_per_second: { $ref: "#/components/schemas/Figure" }
        events_per_second: { $ref: "#/components/schemas/Figure" }
        watches: { $ref: "#/components/schemas/Figure" }
        ephemerals: { $ref: "#/components/schemas/Figure" }
    Space:
      type: object
      required: [area, unreadable, done]
      properties:
        area: { $ref: "#/components/schemas/Area" }
        unreadable: { type: integer, description: "Znodes that the caller may not list. Each counts as one znode without bytes." }
        done: { type: boolean }
        error: { $ref: "#/components/schemas/Error" }
    Area:
      type: object
      description: A subtree with its root. What the listed children leave of its totals is the root itself, and the others.
      required: [path, bytes, znodes]
      properties:
        path: { type: string }
        bytes: { type: number, description: Of the data. }
        znodes: { type: integer }
        unreadable: { type: integer, description: Those of the znodes that the caller may not read. Their data and descendants are not counted. }
        children:
          type: array
          description: The 12 with the most bytes, and of the rest the 12 with the most znodes. The most bytes come first.
          items: { $ref: "#/components/schemas/Area" }
        others: { type: integer, description: The number of children that are not listed. }
