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

  # ---- Tree, History and /watch/v1

  # ---- Locks, Ensemble, and Load and space

components:
  securitySchemes:
    token: { type: http, scheme: bearer, description: The token that the console prints. }
    password: { type: http, scheme: basic, description: A user of rest.properties. }
    cookie: { type: apiKey, in: cookie, name: paddock-console9998, description: Its name ends in the console's port. }

  parameters:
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

    # ---- Tree, History and /watch/v1

    # ---- Locks, Ensemble, and Load and space
