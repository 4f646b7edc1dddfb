openapi: 3.0.3
info:
  title: paddock console
  version: "1"
  description: |
    The page's API is below /api/v1. The other routes are the gateway's.

    A parameter `path` at the end of a route is a znode's path without its first slash. It may be empty, and keeps its
    other slashes. All paths are below the ensemble's chroot.

    A caller adds ZooKeeper credentials with the header `X-ZooKeeper-Auth: SCHEME:DATA`, which may be repeated, or keeps
    them with its cookie through /api/v1/credentials.
  license: { name: Apache-2.0 }
servers:
  - url: ../..
security: [{}, { token: [] }, { password: [] }, { cookie: [] }]

paths:
  # ---- Logins
  /api/v1/openapi.yaml:
    get:
      summary: This description.
      security: []
      responses:
        "200": { description: The description., content: { application/yaml: {} } }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/console:
    get:
      summary: What the console offers to the caller.
      security: []
      responses:
        "200":
          description: The console.
          content: { application/json: { schema: { $ref: "#/components/schemas/Console" } } }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/login:
    post:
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
      summary: Log out. The cookie's credentials are forgotten, and its streams end.
      security: []
      responses:
        "204": { description: The cookie is void. }
        default: { $ref: "#/components/responses/Error" }
  /api/v1/credentials:
    parameters: [{ $ref: "#/components/parameters/ensemble" }]
    post:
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
      summary: Forget the cookie's credentials for the ensemble. Its streams end.
      responses:
        "204": { description: They are forgotten. }
        default: { $ref: "#/components/responses/Error" }

  # ---- Apache's gateway
  /znodes/v1/{path}:
    description: |
      Accept chooses among the four media types, by weight. Without it answers are JSON and errors are octet-stream.
      All routes outside /api/v1 also exist below the prefix of each endpoint of rest.properties.
    parameters:
      - $ref: "#/components/parameters/pathInURL"
      - $ref: "#/components/parameters/ensemble"
      - $ref: "#/components/parameters/restSession"
      - $ref: "#/components/parameters/callback"
    get:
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
      summary: Whether a znode exists.
      responses:
        "200": { description: It exists. }
        "204": { description: "It exists, and Accept is absent or octet-stream." }
        default: { $ref: "#/components/responses/RestError" }
    put:
      summary: Set a znode's data.
      parameters: [{ $ref: "#/components/parameters/restVersion" }, { $ref: "#/components/parameters/restNull" }]
      requestBody: { content: { application/octet-stream: {} } }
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
      summary: Create a child of the znode, which is open to all.
      parameters:
        - { name: name, in: query, required: true, allowEmptyValue: true, description: "It may have slashes, and may be empty with sequence.", schema: { type: string } }
        - { name: op, in: query, schema: { type: string, enum: [create] } }
        - { name: sequence, in: query, schema: { type: boolean } }
        - { name: ephemeral, in: query, description: "Without session, the znode lasts as long as the console's common session.", schema: { type: boolean } }
        - $ref: "#/components/parameters/restNull"
      requestBody: { content: { application/octet-stream: {} } }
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
      summary: Delete a znode, or a subtree.
      parameters:
        - $ref: "#/components/parameters/restVersion"
        - { name: recursive, in: query, description: "At most 100,000 znodes, 1,000 in a transaction. It takes no version.", schema: { type: boolean } }
      responses:
        "204": { description: All is deleted. }
        default: { $ref: "#/components/responses/RestError" }
    options: &options
      summary: Apache's routes, in WADL.
      responses:
        "200": { description: The description., content: { application/vnd.sun.wadl+xml: {} } }
        default: { $ref: "#/components/responses/RestError" }
  /application.wadl:
    get: *options
  /sessions/v1:
    post: &openSession
      summary: Open a ZooKeeper session with the caller's credentials. Each use of it must show the same ones.
      parameters:
        - $ref: "#/components/parameters/ensemble"
        - $ref: "#/components/parameters/callback"
        - { name: op, in: query, schema: { type: string, enum: [create] } }
        - { name: expire, in: query, description: Seconds from its creation or last PUT to its end., schema: { type: integer, minimum: 0, default: 5 } }
      responses:
        "201":
          description: The session. In XML the root is `session`.
          headers: { Location: { required: true, schema: { type: string } } }
          content:
            application/json:
              schema:
                type: object
                required: [id, uri]
                properties: { id: { type: string, format: uuid }, uri: { type: string } }
            application/xml: {}
            application/javascript: {}
        default: { $ref: "#/components/responses/RestError" }
  /sessions/v1/:
    post: *openSession
    options: *options
  /sessions/v1/{id}:
    parameters:
      - { name: id, in: path, required: true, schema: { type: string } }
      - $ref: "#/components/parameters/ensemble"
    put:
      summary: Keep a session alive. The status is 404 if it has ended.
      responses:
        "200": { description: It lives. }
        default: { $ref: "#/components/responses/RestError" }
    delete:
      summary: Close a session, which deletes its ephemeral znodes.
      responses:
        "204": { description: "It is closed, or was unknown." }
        default: { $ref: "#/components/responses/RestError" }
    options: *options
  /children/v1/{path}:
    get:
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
                      version: { type: integer, default: -1, description: Not for create. }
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

  # ---- Locks, Ensemble, and Load and space

components:
  securitySchemes:
    token: { type: http, scheme: bearer, description: The token that the console prints. }
    password: { type: http, scheme: basic, description: A user of rest.properties. }
    cookie: { type: apiKey, in: cookie, name: paddock-console9998, description: Its name ends in the console's port. }

  parameters:
    restSession: { name: session, in: query, description: The id from /sessions/v1. One that has ended gives 401., schema: { type: string } }
    restVersion: { name: version, in: query, description: The version that the data must have., schema: { type: integer, default: -1 } }
    restNull: { name: "null", in: query, description: "The data is null, not the body.", schema: { type: boolean } }
    callback: { name: callback, in: query, description: "For application/javascript: letters, digits and `_`.", schema: { type: string, default: callback } }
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
        application/json:
          schema: { type: object, required: [request, message], properties: { request: { type: string }, message: { type: string } } }
        application/xml: {}
        application/octet-stream: {}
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
            412 BadVersion. 413 TooLarge. 429 Busy. 500 Internal. 501 Unimplemented, NoHistory.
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
        ensembles:
          type: array
          description: Those that the caller may use. If there is none, the caller must log in.
          items:
            type: object
            required: [name, servers, chroot, history, credentials]
            properties:
              name: { type: string }
              servers: { type: string, description: The connect string. }
              chroot: { type: string }
              history: { type: boolean, description: The console has its files. }
              credentials:
                type: array
                description: Those that the cookie holds.
                items:
                  type: object
                  required: [scheme, user]
                  properties: { scheme: { type: string }, user: { type: string } }

    # ---- Apache's gateway
    RestStat:
      type: object
      description: Null data has neither field. JavaScript rounds ephemeralOwner.
      required: [path, uri, czxid, mzxid, ctime, mtime, version, cversion, aversion, ephemeralOwner, dataLength, numChildren, pzxid]
      properties:
        path: { type: string }
        uri: { type: string }
        data64: { type: string, format: byte }
        dataUtf8: { type: string }
        czxid: { type: integer }
        mzxid: { type: integer }
        ctime: { type: integer }
        mtime: { type: integer }
        version: { type: integer }
        cversion: { type: integer }
        aversion: { type: integer }
        ephemeralOwner: { type: integer }
        dataLength: { type: integer }
        numChildren: { type: integer }
        pzxid: { type: integer }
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
        ctime: { type: integer }
        cversion: { type: integer }
        dataLength: { type: integer }
        dataVersion: { type: integer }
        ephemeralOwner: { type: string }
        mZxid: { type: string }
        mtime: { type: integer }
        numChildren: { type: integer }
        pZxid: { type: string }
    ZnodeACL:
      type: array
      minItems: 1
      items:
        type: object
        required: [scheme, perms]
        properties: { scheme: { type: string }, id: { type: string }, perms: { type: string, pattern: "^[cdrwa]*$" } }
    WriteResult:
      type: object
      required: [path]
      properties: { path: { type: string }, stat: { $ref: "#/components/schemas/ZnodeStat" } }

    # ---- Tree, History and /watch/v1

    # ---- Locks, Ensemble, and Load and space
