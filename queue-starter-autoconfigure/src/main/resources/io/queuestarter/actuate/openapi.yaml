openapi: 3.1.0
info:
  title: Queue Starter
  version: 0.1.0
  license: { name: Apache License 2.0, identifier: Apache-2.0 }
  description: |
    The actuator endpoints `queues`, `queuesearch`, `queuedlq` and `queuejobs`. Any instance answers for its whole consumer group.

    Answers have this form whatever the settings of the application's JSON mapper are.
    Send `Accept: application/json`. Later releases may add fields, and values to the lists in `examples`.

    Each POST and DELETE, also a dry run, needs one of the roles in `kafka-queue.security.write-roles`. Without that key, it gets 403.

    `x-right` says who sees a field:
    - `read`: whoever may GET the endpoint.
    - `write`: it is only in the answer to an action.
    - `payloads`: it can quote a record, so it is hidden unless the user may see payloads, and is masked.

    `x-java` names the class behind a schema. It is not part of the API. `x-schemas` names the forms that an answer can have.
servers:
  - url: '{application}/actuator'
    variables:
      application: { default: 'http://localhost:8080' }
security:
  - {}
  - token: []
  - password: []
paths:
  /queues:
    get:
      operationId: listQueues
      summary: List the queues with their verdicts
      responses:
        '200': { description: The queues, content: { application/json: { schema: { $ref: '#/components/schemas/QueueList' } } } }
        '401': { $ref: '#/components/responses/Denied' }
        '403': { $ref: '#/components/responses/Denied' }
        default: { $ref: '#/components/responses/Problem' }
  /queues/{id}:
    get:
      operationId: getQueue
      summary: Show a queue
      parameters:
        - $ref: '#/components/parameters/queue'
        - { name: group, in: query, schema: { type: boolean }, description: Whether to ask the broker for all partitions of the consumer group }
      responses:
        '200': { description: The queue, content: { application/json: { schema: { $ref: '#/components/schemas/QueueDetail' } } } }
        '404': { description: No such queue }
        '401': { $ref: '#/components/responses/Denied' }
        '403': { $ref: '#/components/responses/Denied' }
        default: { $ref: '#/components/responses/Problem' }
    post:
      operationId: sendCommand
      summary: "Pause or resume a queue, or act on its records"
      parameters:
        - $ref: '#/components/parameters/queue'
      requestBody: { required: true, content: { application/json: { schema: { $ref: '#/components/schemas/CommandRequest' } } } }
      responses:
        '200': { description: "The queue, whose `command` has the result", content: { application/json: { schema: { $ref: '#/components/schemas/QueueDetail' } } } }
        '202': { description: "The command is stored, but the instance that has the record, key or tenant has not finished it", content: { application/json: { schema: { $ref: '#/components/schemas/QueueDetail' } } } }
        '401': { $ref: '#/components/responses/Denied' }
        '403': { $ref: '#/components/responses/Denied' }
        default: { $ref: '#/components/responses/Problem' }
  /queues/{id}/history:
    get:
      operationId: getHistory
      summary: Show the last hour of a queue
      parameters:
        - $ref: '#/components/parameters/queue'
      responses:
        '200': { description: The figures, content: { application/json: { schema: { $ref: '#/components/schemas/QueueHistory' } } } }
        '404': { description: No such queue }
        '401': { $ref: '#/components/responses/Denied' }
        '403': { $ref: '#/components/responses/Denied' }
        default: { $ref: '#/components/responses/Problem' }
  /queues/{id}/keys:
    get:
      operationId: getKeys
      summary: Show the keys that wait in a queue with order by key
      parameters:
        - $ref: '#/components/parameters/queue'
        - { name: after, in: query, schema: { type: string }, description: "Shows all failing keys, 20 at a time, by partition and first offset: `start`, or the `next` of the page before" }
        - { name: name, in: query, schema: { type: string }, description: "The whole key to show, in each lane and partition where a polled record of it has been unfinished for a second: text, a whole number, or raw bytes as base64. It needs the right to look up keys" }
      responses:
        '200': { description: The keys, content: { application/json: { schema: { $ref: '#/components/schemas/KeyList' } } } }
        '404': { description: No such queue }
        '401': { $ref: '#/components/responses/Denied' }
        '403': { $ref: '#/components/responses/Denied' }
        default: { $ref: '#/components/responses/Problem' }
  /queues/{id}/tenants:
    get:
      operationId: getTenants
      summary: Show the worst tenants, or one by its name
      parameters:
        - $ref: '#/components/parameters/queue'
        - { name: name, in: query, schema: { type: string }, description: "The whole name of the one tenant to show; empty for the records without a tenant. It needs the right to see payloads" }
      responses:
        '200': { description: The tenants, content: { application/json: { schema: { $ref: '#/components/schemas/TenantList' } } } }
        '404': { description: No such queue }
        '401': { $ref: '#/components/responses/Denied' }
        '403': { $ref: '#/components/responses/Denied' }
        default: { $ref: '#/components/responses/Problem' }
  /queues/{id}/access:
    get:
      operationId: getContentRights
      summary: Show what the user may see of records
      parameters:
        - $ref: '#/components/parameters/queue'
      responses:
        '200': { description: The rights, content: { application/json: { schema: { $ref: '#/components/schemas/ContentRights' } } } }
        '404': { description: No such queue }
        '401': { $ref: '#/components/responses/Denied' }
        '403': { $ref: '#/components/responses/Denied' }
        default: { $ref: '#/components/responses/Problem' }
  /queues/{id}/{name}:
    get:
      operationId: getPartition
      summary: Show the unfinished records of a partition
      parameters:
        - $ref: '#/components/parameters/queue'
        - { name: name, in: path, required: true, schema: { type: string }, description: "A partition, such as `trips-0`" }
      responses:
        '200': { description: The records, content: { application/json: { schema: { $ref: '#/components/schemas/PartitionRecords' } } } }
        '404': { description: "No such queue, or no instance reports on the partition" }
        '401': { $ref: '#/components/responses/Denied' }
        '403': { $ref: '#/components/responses/Denied' }
        default: { $ref: '#/components/responses/Problem' }
    post:
      operationId: changeLimit
      summary: Change a limit on all instances
      parameters:
        - $ref: '#/components/parameters/queue'
        - $ref: '#/components/parameters/limit'
      requestBody: { required: true, content: { application/json: { schema: { $ref: '#/components/schemas/LimitRequest' } } } }
      responses:
        '200': { description: "The queue, whose `command` has the result", content: { application/json: { schema: { $ref: '#/components/schemas/QueueDetail' } } } }
        '401': { $ref: '#/components/responses/Denied' }
        '403': { $ref: '#/components/responses/Denied' }
        default: { $ref: '#/components/responses/Problem' }
  /queues/{id}/{name}/preview:
    get:
      operationId: previewLimit
      summary: Show how a new limit would be understood
      parameters:
        - $ref: '#/components/parameters/queue'
        - $ref: '#/components/parameters/limit'
        - { name: value, in: query, schema: { type: string }, description: The value as it was typed }
      responses:
        '200': { description: The value as it would be stored, content: { application/json: { schema: { $ref: '#/components/schemas/Preview' } } } }
        '401': { $ref: '#/components/responses/Denied' }
        '403': { $ref: '#/components/responses/Denied' }
        default: { $ref: '#/components/responses/Problem' }
  /queuesearch/{id}:
    get:
      operationId: searchRecords
      summary: Run one step of a search for records. All given conditions must hold
      parameters:
        - $ref: '#/components/parameters/queue'
        - { name: key, in: query, schema: { type: string }, description: The whole key }
        - { name: contains, in: query, schema: { type: string }, description: A part of the payload }
        - { name: header, in: query, schema: { type: string }, description: "`name=value`, or `name` for any value" }
        - { name: record, in: query, schema: { type: string }, description: "Id of the record, or its position such as `trips-0@1042`" }
        - { name: scheduled, in: query, schema: { type: boolean }, description: Whether to find only records that are not due }
        - $ref: '#/components/parameters/cursor'
      responses:
        '200': { description: What this step has found, content: { application/json: { schema: { $ref: '#/components/schemas/SearchStep' } } } }
        '401': { $ref: '#/components/responses/Denied' }
        '403': { $ref: '#/components/responses/Denied' }
        default: { $ref: '#/components/responses/Problem' }
  /queuesearch/{id}/retries:
    get:
      operationId: searchRetries
      summary: Run one step of a search for records that wait for another attempt
      parameters:
        - $ref: '#/components/parameters/queue'
        - $ref: '#/components/parameters/cursor'
      responses:
        '200': { description: What this step has found, content: { application/json: { schema: { $ref: '#/components/schemas/SearchStep' } } } }
        '401': { $ref: '#/components/responses/Denied' }
        '403': { $ref: '#/components/responses/Denied' }
        default: { $ref: '#/components/responses/Problem' }
  /queuedlq:
    get:
      operationId: countLetters
      summary: Count the dead letters of all queues
      responses:
        '200': { description: The counts, content: { application/json: { schema: { $ref: '#/components/schemas/LetterOverviews' } } } }
        '401': { $ref: '#/components/responses/Denied' }
        '403': { $ref: '#/components/responses/Denied' }
        default: { $ref: '#/components/responses/Problem' }
  /queuedlq/{id}:
    get:
      operationId: searchLetters
      summary: Search the dead letters of a queue
      parameters:
        - $ref: '#/components/parameters/queue'
        - { name: reason, in: query, schema: { type: string }, description: Why they were dead-lettered }
        - { name: exception, in: query, schema: { type: string }, description: "Class of the exception or its cause, with or without its package" }
        - { name: kind, in: query, schema: { type: string }, description: "The class under which `byException` counts a letter" }
        - { name: header, in: query, schema: { type: string }, description: "`name=value`, or `name` for any value" }
        - { name: key, in: query, schema: { type: string }, description: The whole key }
        - { name: contains, in: query, schema: { type: string }, description: A part of the payload }
        - { name: topic, in: query, schema: { type: string }, description: A dead-letter topic }
        - { name: partition, in: query, schema: { type: string }, description: A partition of that topic }
        - { name: offsets, in: query, schema: { type: string }, description: "Partitions with offsets or ranges, such as `0@88,0@90-120`" }
        - { name: from, in: query, schema: { type: string }, description: "Earliest time of dead-lettering, inclusive, such as `2026-11-30T08:00:00Z`" }
        - { name: to, in: query, schema: { type: string }, description: "Latest time of dead-lettering, exclusive" }
        - { name: lane, in: query, schema: { type: string }, description: Lane of the record }
        - { name: resolved, in: query, schema: { type: string }, description: "`include` also finds merged and purged letters" }
        - { name: limit, in: query, schema: { type: integer }, description: Maximum number of letters in the answer }
        - { name: cursor, in: query, schema: { type: string }, description: "`nextCursor` of the last answer, or `newest` to go back from the newest letter" }
        - { name: count, in: query, schema: { type: boolean }, description: "Whether to count the matches in `byException`, instead of listing them" }
      responses:
        '200': { description: The letters, content: { application/json: { schema: { $ref: '#/components/schemas/LetterPage' } } } }
        '401': { $ref: '#/components/responses/Denied' }
        '403': { $ref: '#/components/responses/Denied' }
        default: { $ref: '#/components/responses/Problem' }
    post:
      operationId: actOnLetters
      summary: "Plan or start a merge, purge or replay, or give up records in an outage pause"
      parameters:
        - $ref: '#/components/parameters/queue'
      requestBody: { required: true, content: { application/json: { schema: { $ref: '#/components/schemas/LetterRequest' } } } }
      responses:
        '200': { description: "The plan, or the result of `give-up`", x-schemas: [Planned, GivenUp], content: { application/json: { schema: { $ref: '#/components/schemas/LetterResult' } } } }
        '202': { description: The job has started, x-schemas: [Started], content: { application/json: { schema: { $ref: '#/components/schemas/LetterResult' } } } }
        '401': { $ref: '#/components/responses/Denied' }
        '403': { $ref: '#/components/responses/Denied' }
        default: { $ref: '#/components/responses/Problem' }
  /queuedlq/{id}/{partition}/{offset}:
    get:
      operationId: getLetter
      summary: Show one dead letter
      parameters:
        - $ref: '#/components/parameters/queue'
        - { name: partition, in: path, required: true, schema: { type: integer }, description: Partition of the dead-letter topic }
        - { name: offset, in: path, required: true, schema: { type: integer, format: int64 }, description: Offset in that partition }
        - { name: topic, in: query, schema: { type: string }, description: "The dead-letter topic; required if the queue has several" }
      responses:
        '200': { description: The letter, content: { application/json: { schema: { $ref: '#/components/schemas/Letter' } } } }
        '401': { $ref: '#/components/responses/Denied' }
        '403': { $ref: '#/components/responses/Denied' }
        default: { $ref: '#/components/responses/Problem' }
  /queuejobs:
    get:
      operationId: listJobs
      summary: "List the active jobs, and the last 100 that have ended"
      responses:
        '200': { description: The jobs, content: { application/json: { schema: { $ref: '#/components/schemas/JobList' } } } }
        '401': { $ref: '#/components/responses/Denied' }
        '403': { $ref: '#/components/responses/Denied' }
        default: { $ref: '#/components/responses/Problem' }
  /queuejobs/{id}:
    get:
      operationId: getJob
      summary: Show a job
      parameters:
        - $ref: '#/components/parameters/job'
      responses:
        '200': { description: The job, content: { application/json: { schema: { $ref: '#/components/schemas/Job' } } } }
        '401': { $ref: '#/components/responses/Denied' }
        '403': { $ref: '#/components/responses/Denied' }
        default: { $ref: '#/components/responses/Problem' }
    post:
      operationId: pauseOrResumeJob
      summary: Pause or resume a job
      parameters:
        - $ref: '#/components/parameters/job'
      requestBody: { required: true, content: { application/json: { schema: { $ref: '#/components/schemas/JobRequest' } } } }
      responses:
        '200': { description: The job, content: { application/json: { schema: { $ref: '#/components/schemas/Job' } } } }
        '401': { $ref: '#/components/responses/Denied' }
        '403': { $ref: '#/components/responses/Denied' }
        default: { $ref: '#/components/responses/Problem' }
    delete:
      operationId: cancelJob
      summary: Cancel a job. It first finishes the letters in flight
      parameters:
        - $ref: '#/components/parameters/job'
      responses:
        '202': { description: The job, content: { application/json: { schema: { $ref: '#/components/schemas/Job' } } } }
        '401': { $ref: '#/components/responses/Denied' }
        '403': { $ref: '#/components/responses/Denied' }
        default: { $ref: '#/components/responses/Problem' }
components:
  securitySchemes:
    token: { type: http, scheme: bearer }
    password: { type: http, scheme: basic }
  parameters:
    queue: { name: id, in: path, required: true, schema: { type: string }, description: Id of the queue }
    job: { name: id, in: path, required: true, schema: { type: string }, description: Id of the job }
    limit: { name: name, in: path, required: true, schema: { type: string, enum: [max-in-flight, rate, timeout, fresh-first] }, description: Name of the limit }
    cursor: { name: cursor, in: query, schema: { type: string }, description: "`nextCursor` of the last step" }
  responses:
    Denied:
      description: The login or the role is missing. The body is a problem of type `queue/role-missing`, or comes from the application's security
    Problem:
      description: The request has failed
      content: { application/problem+json: { schema: { $ref: '#/components/schemas/Problem' } } }
  schemas:
    CommandRequest:
      description: A command for all instances of a queue
      type: object
      required: [action]
      additionalProperties: false
      properties:
        action: { type: string, enum: [pause, resume, retry, dead-letter, skip, retry-all, end-search, skip-key, dead-letter-key, skip-failing-keys, dead-letter-failing-keys, cancel-key, skip-tenant, dead-letter-tenant, cancel-tenant], description: "`retry`, `dead-letter` and `skip` act on one record. `skip-key`, `dead-letter-key`, `skip-tenant`, `dead-letter-tenant` and the two actions on all failing keys only return a plan, unless `planId` is set" }
        target: { type: string, description: "The lane or partition to pause or resume, a record such as `trips-0@1042`, the first unfinished record of a key, or the action to cancel. Omit it for the whole queue" }
        duration: { type: string, description: "Time after which a pause ends by itself, such as `15m`" }
        reason: { type: string, maxLength: 300, description: "For the audit trail; required except for `resume` and plans" }
        planId: { type: string, description: "The plan that an action on keys or on a tenant executes. It replaces the target and the tenant" }
        tenant: { type: string, description: "The tenant to pause, resume, skip or dead-letter, or whose action to cancel, in place of a target. An empty text names the records without a tenant" }
    LimitRequest:
      description: A new limit
      type: object
      required: [value]
      additionalProperties: false
      properties:
        value: { type: string, description: "The new value, such as `50`, `30/m` or `30s`; or `configured` to end the change" }
        target: { type: string, description: A lane. Omit it for the whole queue }
        tenant: { type: string, description: "The tenant whose `rate` changes, in place of a target. An empty text names the records without a tenant" }
        duration: { type: string, description: "Time after which the change ends by itself, such as `1h`" }
        reason: { type: string, maxLength: 300, description: "For the audit trail; required for a new value" }
    LetterRequest:
      description: An action on dead letters. The filters are those of a search
      type: object
      required: [action]
      additionalProperties: false
      properties:
        action: { type: string, enum: [merge, purge, replay, give-up], description: What to do }
        dryRun: { type: boolean, default: true, description: Whether to only return a plan }
        planId: { type: string, description: "The plan to carry out, with `dryRun` false. It replaces the filters" }
        confirm: { type: string, description: The text that the plan or a refusal asks for }
        reason: { type: string, maxLength: 300, description: "For the audit trail. This is no filter; see `deadLetterReason`" }
        target: { type: string, description: "Where a merge sends the letters: `handler` (the default), `source` or a topic" }
        rate: { type: integer, minimum: 0, description: "Maximum number of letters per second; 0 for no limit" }
        max: { type: integer, format: int64, minimum: 1, description: Maximum number of letters }
        tryFirst: { type: integer, minimum: 0, description: "Number of letters that a merge runs first; it pauses unless one of them succeeds" }
        beforeWaiting: { type: boolean, description: "Whether an ordered queue stores the letters even while it is paused, and runs them before the waiting records of their keys. It does by default" }
        includeSuperseded: { type: boolean, description: "Whether an ordered queue also runs the letters that it counts as `superseded`, which may overwrite later records of their keys" }
        ignoreMaxMerges: { type: boolean, description: "Whether to run letters that have reached `kafka-queue.dlq.max-merges`" }
        ignoreListener: { type: boolean, description: Whether a purge of all may delete letters that the dead-letter listener has not finished }
        value: { type: string, description: New payload for a replay }
        headers: { type: string, description: "New headers for a replay, one per line: `name=value` or `name: value` sets a header, `name` removes it" }
        deadLetterReason: { type: string, description: Why the letters were dead-lettered }
        exception: { type: string, description: "Class of the exception or its cause, with or without its package" }
        kind: { type: string, description: "The class under which `byException` counts a letter" }
        header: { type: string, description: "`name=value`, or `name` for any value" }
        key: { type: string, description: The whole key }
        contains: { type: string, description: A part of the payload }
        topic: { type: string, description: A dead-letter topic }
        partition: { type: string, description: A partition of that topic }
        offsets: { type: string, description: "Partitions with offsets or ranges, such as `0@88,0@90-120`" }
        from: { type: string, description: "Earliest time of dead-lettering, inclusive, such as `2026-11-30T08:00:00Z`" }
        to: { type: string, description: "Latest time of dead-lettering, exclusive" }
        lane: { type: string, description: Lane of the record }
    JobRequest:
      description: A command for a job
      type: object
      required: [action]
      additionalProperties: false
      properties:
        action: { type: string, enum: [pause, resume], description: What to do }
    QueueList:
      description: All queues
      x-java: QueuesEndpoint.QueueList
      type: object
      required: [instance, scope, queues, outbox]
      properties:
        instance: { type: string, x-right: read, description: Name of this instance }
        scope: { type: string, x-right: read, description: "Always `instance`: except for `all`, the data covers this instance only" }
        queues: { type: array, items: { $ref: '#/components/schemas/QueueSummary' }, x-right: read, description: The queues }
        outbox: { anyOf: [{ $ref: '#/components/schemas/Outbox' }, { type: 'null' }], x-right: read, description: "The outbox of the service, or null without one" }
    QueueSummary:
      description: Summary of a queue on this instance
      x-java: QueueSummary
      type: object
      required: [id, topics, group, state, partitions, lag, scheduled, outstanding, inFlight, limit, limitReason, buffered, waitingForTurn, retryWaiting, deadLettersWaiting, dlqDepth, headAge, acked, deadLettered, skipped, all, readsLetters, writesLetters]
      properties:
        id: { type: string, x-right: read, description: Id of the queue }
        topics: { type: array, items: { type: string }, x-right: read, description: "Subscribed topics, or one pattern" }
        group: { type: string, x-right: read, description: Consumer group }
        state: { type: string, x-right: read, description: State of the queue }
        partitions: { type: integer, x-right: read, description: Number of partitions assigned to this instance }
        lag: { type: integer, format: int64, x-right: read, description: "Lag of these partitions, without scheduled records" }
        scheduled: { type: integer, format: int64, x-right: read, description: Records that are scheduled for later }
        outstanding: { type: integer, x-right: read, description: Records polled but not settled }
        inFlight: { type: integer, x-right: read, description: Records in flight }
        limit: { type: integer, x-right: read, description: Maximum number of records in flight }
        limitReason: { $ref: '#/components/schemas/LimitReason', x-right: read, description: Why no more records may be in flight }
        buffered: { type: integer, x-right: read, description: Records waiting for a slot }
        waitingForTurn: { type: integer, x-right: read, description: Records waiting for earlier ones because of the ordering }
        retryWaiting: { type: integer, x-right: read, description: "Records waiting for a retry, for the end of a pause, or because their service has refused calls and gets fewer slots; scheduled records do not count" }
        deadLettersWaiting: { type: integer, x-right: read, description: Records waiting to be written to a dead-letter topic or other queue topic }
        dlqDepth: { type: [integer, 'null'], format: int64, x-right: read, description: "Unresolved dead letters of all instances, or null without a count" }
        headAge: { type: string, x-right: read, description: Age of the oldest record at a watermark }
        acked: { type: integer, format: int64, x-right: read, description: Records processed since startup }
        deadLettered: { type: integer, format: int64, x-right: read, description: Records dead-lettered since startup }
        skipped: { type: integer, format: int64, x-right: read, description: Records skipped since startup because this instance does not serve their lane }
        all: { $ref: '#/components/schemas/GroupSummary', x-right: read, description: The queue on all instances }
        readsLetters: { type: boolean, x-right: read, description: Whether it runs the dead-letter listener of another queue }
        writesLetters: { type: boolean, x-right: read, description: Whether it has a dead-letter topic }
    GroupSummary:
      description: "The summary of a queue for operators, over all instances that still report"
      x-java: GroupSummary
      type: object
      required: [verdict, instances, complete, age, load, deadLetters, problem]
      properties:
        verdict: { $ref: '#/components/schemas/Verdict', x-right: read, description: Whether the queue is well }
        instances: { type: integer, x-right: read, description: Number of these instances }
        complete: { type: boolean, x-right: read, description: Whether their reports cover all source partitions }
        age: { type: string, x-right: read, description: Age of the oldest report }
        load: { $ref: '#/components/schemas/Load', x-right: read, description: The sums of their record counts }
        deadLetters: { type: [integer, 'null'], format: int64, x-right: read, description: "Unresolved dead letters by the latest count of any instance, or null without a count" }
        problem: { type: [string, 'null'], x-right: read, description: "Why reports may be missing, or null" }
    Verdict:
      description: "Whether a queue is well, on all instances"
      x-java: Verdict
      type: object
      required: [level, text, partition, exception]
      properties:
        level: { $ref: '#/components/schemas/VerdictLevel', x-right: read, description: How serious it is }
        text: { type: string, x-right: payloads, description: "Everybody gets a text. In an ordered queue, it also names keys and exception messages for users who may see payloads" }
        partition: { type: [string, 'null'], x-right: read, description: "The partition that the verdict is about, or null" }
        exception: { type: [string, 'null'], x-right: read, description: "Class of the exception whose dead letters it is about, or null" }
    Load:
      description: "Records of a queue, on one instance or on all"
      x-java: Status.Load
      type: object
      required: [backlog, moved, scheduled, inFlight, limit, perSecond, freshFirst]
      properties:
        backlog: { type: integer, format: int64, x-right: read, description: Records that are due and not settled }
        moved: { type: integer, format: int64, x-right: read, description: How many of them are in side topics }
        scheduled: { type: integer, format: int64, x-right: read, description: Records that are not due }
        inFlight: { type: integer, x-right: read }
        limit: { type: integer, x-right: read, description: Maximum number of records in flight }
        perSecond: { type: number, x-right: read, description: "Records processed per second, lately" }
        freshFirst: { $ref: '#/components/schemas/BacklogFigures', x-right: read, description: The part of the backlog that is read beside new records }
    BacklogFigures:
      description: "The progress of `fresh-first` for operators, on one instance or on all"
      x-java: BacklogFigures
      type: object
      required: [backlog, secondsLeft, ageSeconds]
      properties:
        backlog: { type: integer, format: int64, x-right: read, description: Number of old records that are read beside new records }
        secondsLeft: { type: [number, 'null'], x-right: read, description: "Time until they are finished at their recent throughput, or null if that is unknown" }
        ageSeconds: { type: number, x-right: read, description: Time for which the oldest waiting new record has waited }
    Outbox:
      description: "The row counts of a service's outbox, for operators"
      x-java: OutboxStatus
      type: object
      required: [due, oldestSeconds, refused, scheduled, behind, text]
      properties:
        due: { type: [integer, 'null'], format: int64, x-right: read, description: "Rows that should have been sent, or null if unknown" }
        oldestSeconds: { type: [number, 'null'], x-right: read, description: "Time since the oldest of them became due, or null if unknown" }
        refused: { type: [integer, 'null'], format: int64, x-right: read, description: "How many of them have failed, or null if unknown" }
        scheduled: { type: [integer, 'null'], format: int64, x-right: read, description: "Rows that are not due, or null if unknown" }
        behind: { type: boolean, x-right: read, description: "Whether a row has been due for over a minute, rows wait that no instance sends, or the table cannot be read" }
        text: { type: string, x-right: read, description: The state in a sentence }
    QueueDetail:
      description: Details of a queue
      x-java: QueueDetail
      type: object
      required: [summary, failure, deadLetterProblem, pollProblem, commitProblem, pauses, findings, circuits, lanes, leaked, settings, partitionList, group, waiting, limits, all, command]
      properties:
        summary: { $ref: '#/components/schemas/QueueSummary', x-right: read, description: Summary of the queue }
        failure: { type: [string, 'null'], x-right: read, description: "Why the queue stopped, or null" }
        deadLetterProblem: { type: [string, 'null'], x-right: read, description: "Why dead letters cannot be written, or null" }
        pollProblem: { type: [string, 'null'], x-right: read, description: "Error of the last poll, or null" }
        commitProblem: { type: [string, 'null'], x-right: read, description: "Error of the last commit, or null" }
        pauses: { type: array, items: { $ref: '#/components/schemas/Command' }, x-right: read, description: "Pauses by operators, of the queue, its lanes and partitions" }
        findings: { type: array, items: { $ref: '#/components/schemas/Finding' }, x-right: read, description: Current findings of the health checks }
        circuits: { type: array, items: { $ref: '#/components/schemas/CircuitState' }, x-right: read, description: States of the circuit breakers }
        lanes: { type: array, items: { $ref: '#/components/schemas/LaneDetail' }, x-right: read, description: "Lanes that this instance serves; empty if the queue has none" }
        leaked: { type: integer, x-right: read, description: Stuck handlers whose slot was released }
        settings: { type: object, additionalProperties: { $ref: '#/components/schemas/Setting' }, x-right: read, description: Value and source of each setting }
        partitionList: { type: array, items: { $ref: '#/components/schemas/PartitionDetail' }, x-right: read, description: Partitions assigned to this instance }
        group: { type: [array, 'null'], items: { $ref: '#/components/schemas/CommittedPartition' }, x-right: read, description: "Partitions of all instances, or null unless asked for" }
        waiting: { type: object, additionalProperties: { type: integer }, x-right: read, description: "Polled records that wait, by reason" }
        limits: { type: array, items: { $ref: '#/components/schemas/Limit' }, x-right: read, description: Limits that operators can change }
        all: { $ref: '#/components/schemas/GroupDetail', x-right: read, description: The queue on all instances }
        command: { anyOf: [{ $ref: '#/components/schemas/CommandResult' }, { type: 'null' }], x-right: read, description: "What came of the command, in the response to one; otherwise null" }
    Command:
      description: "A command of an operator to a queue, on all its instances"
      x-java: Command
      type: object
      required: [action, target, since, until, by, reason, value]
      properties:
        action: { $ref: '#/components/schemas/CommandAction', x-right: read, description: What to do }
        target: { type: string, x-right: read, description: "Name of a lane, a partition such as `trips-0`, a record such as `trips-0@1042`, or an empty text for the whole queue; targets of limits and jobs contain a slash" }
        since: { type: string, format: date-time, x-right: read, description: When it was given }
        until: { type: [string, 'null'], format: date-time, x-right: read, description: "When it expires, or null for never" }
        by: { type: string, x-right: read, description: Who gave it }
        reason: { type: string, x-right: read, description: The reason that the operator gave }
        value: { type: [string, 'null'], x-right: read, description: "The new value of a limit, the end offsets of RetryAll, or null" }
    Finding:
      description: "A problem that can cause lost, repeated or delayed records, or overload the brokers"
      x-java: Finding
      type: object
      required: [kind, topic, partition, offset, since, text]
      properties:
        kind: { $ref: '#/components/schemas/FindingKind', x-right: read }
        topic: { type: [string, 'null'], x-right: read, description: "The affected topic, or null if the finding concerns no single topic" }
        partition: { type: [integer, 'null'], x-right: read, description: "Number of the affected partition, or null" }
        offset: { type: [integer, 'null'], format: int64, x-right: read, description: "Lowest affected offset, or null" }
        since: { type: string, format: date-time, x-right: read, description: When the problem started }
        text: { type: string, x-right: read, description: Description for operators }
    CircuitState:
      description: State of a circuit breaker
      x-java: CircuitState
      type: object
      required: [name, paused, since, reason]
      properties:
        name: { type: string, x-right: read, description: Name of the circuit breaker }
        paused: { type: boolean, x-right: read, description: Whether its records are paused }
        since: { type: [string, 'null'], format: date-time, x-right: read, description: "Start of the pause, or null" }
        reason: { type: [string, 'null'], x-right: read, description: "Last failure before the pause, or null" }
    LaneDetail:
      description: Details of a lane
      x-java: QueueDetail.LaneDetail
      type: object
      required: [name, inFlight, limit, limitReason, buffered, retryWaiting, outstanding, acked, circuits]
      properties:
        name: { type: string, x-right: read, description: Name of the lane }
        inFlight: { type: integer, x-right: read, description: Records in flight }
        limit: { type: integer, x-right: read, description: Maximum number of records in flight }
        limitReason: { $ref: '#/components/schemas/LimitReason', x-right: read, description: Why no more records may be in flight }
        buffered: { type: integer, x-right: read, description: Records waiting for a slot }
        retryWaiting: { type: integer, x-right: read, description: "Records waiting for a retry, for the end of a pause, or because their service has refused calls and gets fewer slots; scheduled records do not count" }
        outstanding: { type: integer, x-right: read, description: Records polled but not settled }
        acked: { type: integer, format: int64, x-right: read, description: Records processed since startup }
        circuits: { type: array, items: { $ref: '#/components/schemas/CircuitState' }, x-right: read, description: States of the circuit breakers }
    Setting:
      description: Value and source of a setting
      x-java: QueueSettings.Origin
      type: object
      required: [value, source]
      properties:
        value: { type: string, x-right: read, description: "The effective value, as text" }
        source: { type: string, x-right: read, description: "Where it was set, such as `application.yml - 12:9`" }
    PartitionDetail:
      description: Details of a partition
      x-java: PartitionDetail
      type: object
      required: [topic, partition, state, committed, watermark, highestSeen, end, lag, outstanding, ledger, head, delayedUntil]
      properties:
        topic: { type: string, x-right: read, description: Topic of the partition }
        partition: { type: integer, x-right: read, description: Number of the partition }
        state: { type: string, x-right: read, description: "`RUNNING`, `DELAYED`, or `PAUSED` while it or its queue is paused, or a full buffer or ledger pauses fetching" }
        committed: { type: integer, format: int64, x-right: read, description: "Committed offset, -1 if unknown" }
        watermark: { type: integer, format: int64, x-right: read, description: Lowest unsettled offset }
        highestSeen: { type: integer, format: int64, x-right: read, description: Highest tracked offset }
        end: { type: integer, format: int64, x-right: read, description: "End offset, -1 if unknown" }
        lag: { type: integer, format: int64, x-right: read, description: "Lag, -1 if unknown" }
        outstanding: { type: integer, x-right: read, description: Records polled but not settled }
        ledger: { $ref: '#/components/schemas/LedgerDetail', x-right: read, description: The ledger of the partition }
        head: { anyOf: [{ $ref: '#/components/schemas/OpenRecord' }, { type: 'null' }], x-right: read, description: "The record at the watermark, or null" }
        delayedUntil: { type: [string, 'null'], format: date-time, x-right: read, description: "When the next record may run, if it must wait, or null" }
    LedgerDetail:
      description: "Ledger of a partition, which tracks records from the watermark on"
      x-java: PartitionDetail.LedgerDetail
      type: object
      required: [tracked, fill, acked, metadataLength, truncated]
      properties:
        tracked: { type: integer, x-right: read, description: Number of tracked records }
        fill: { type: number, x-right: read, description: "Fill level, from 0 to 1" }
        acked: { type: integer, x-right: read, description: Number of settled records among them }
        metadataLength: { type: integer, x-right: read, description: "Length of the last committed metadata, in characters" }
        truncated: { type: boolean, x-right: read, description: Whether that metadata had no room for all settled offsets }
    OpenRecord:
      description: A record that was polled and is not settled
      x-java: RecordDetail
      type: object
      required: [offset, lane, age, state, running, attempt, error, nextAttempt, stack, waitsFor, decision, deferred, follower]
      properties:
        offset: { type: integer, format: int64, x-right: read }
        lane: { type: string, x-right: read, description: "Lane of the record, served here or not" }
        age: { type: string, x-right: read, description: Time since the record was polled }
        state: { type: string, x-right: read }
        running: { type: [string, 'null'], x-right: read, description: "Time since the record's handler was called, or null if none runs" }
        attempt: { type: integer, x-right: read, description: Number of the attempt }
        error: { type: [string, 'null'], x-right: read, description: "Error of the last attempt, or null" }
        nextAttempt: { type: [string, 'null'], format: date-time, x-right: read, description: "Time of the next attempt, or null if none is scheduled" }
        stack: { type: array, items: { type: string }, x-right: read, description: "What its handler is doing, the innermost call first" }
        waitsFor: { anyOf: [{ $ref: '#/components/schemas/WaitReason' }, { type: 'null' }], x-right: read, description: "What it waits for, or null while it runs" }
        decision: { type: [string, 'null'], x-right: read, description: "Why the record is retried or dead-lettered, or null" }
        deferred: { type: boolean, x-right: read, description: Whether it belongs to a deferred key }
        follower: { type: boolean, x-right: read, description: Whether an earlier record of its key or partition is unfinished }
    CommittedPartition:
      description: "The progress of a consumer group in one partition, as the broker knows it"
      x-java: GroupPartition
      type: object
      required: [topic, partition, reader, committed, end, finished]
      properties:
        topic: { type: string, x-right: read }
        partition: { type: integer, x-right: read, description: Number of the partition }
        reader: { type: [string, 'null'], x-right: read, description: "Client id and host of the consumer that reads it, or null if none does" }
        committed: { type: integer, format: int64, x-right: read, description: "Committed offset, -1 if there is none" }
        end: { type: integer, format: int64, x-right: read, description: End offset }
        finished: { type: integer, format: int64, x-right: read, description: "Number of settled records above the committed offset, which the commit metadata lists" }
    Limit:
      description: A limit that operators can change
      x-java: LimitDetail
      type: object
      required: [setting, lane, configured, value, change]
      properties:
        setting: { type: string, x-right: read, description: Its name in requests }
        lane: { type: string, x-right: read, description: "The lane that it applies to; empty for the queue" }
        configured: { type: [string, 'null'], x-right: read, description: "Its configured value, or null for no limit" }
        value: { type: [string, 'null'], x-right: read, description: "Its value now, or null for no limit" }
        change: { anyOf: [{ $ref: '#/components/schemas/Command' }, { type: 'null' }], x-right: read, description: "The command that has set it for this queue or lane, or null" }
    GroupDetail:
      description: "The detailed view of a queue for operators, combined from the reports of all its instances"
      x-java: GroupDetail
      type: object
      required: [instances, partitions, problems, waiting, toGiveUp, lanes]
      properties:
        instances: { type: array, items: { $ref: '#/components/schemas/Instance' }, x-right: read, description: "The instances, including those that have stopped reporting until others take over their partitions" }
        partitions: { type: array, items: { $ref: '#/components/schemas/SourcePartition' }, x-right: read, description: The source partitions }
        problems: { type: array, items: { $ref: '#/components/schemas/Notice' }, x-right: read, description: "Findings and errors; each once, with the instances that have it" }
        waiting: { type: object, additionalProperties: { type: integer }, x-right: read, description: "Number of polled records that wait, by reason" }
        toGiveUp: { type: integer, x-right: read, description: Number of records that wait for the end of an outage and can be dead-lettered }
        lanes: { type: array, items: { $ref: '#/components/schemas/Lane' }, x-right: read, description: "Sums for each lane; empty if the queue has none" }
    Instance:
      description: One instance
      x-java: GroupDetail.Instance
      type: object
      required: [name, age, silent, state, partitions, load, limitReason, version, started, starter, stuckCalls]
      properties:
        name: { type: string, x-right: read }
        age: { type: string, x-right: read, description: Age of its report }
        silent: { type: boolean, x-right: read, description: Whether it has stopped reporting }
        state: { $ref: '#/components/schemas/QueueState', x-right: read, description: State of the queue there }
        partitions: { type: integer, format: int64, x-right: read, description: Number of its source partitions }
        load: { $ref: '#/components/schemas/Load', x-right: read, description: Its records }
        limitReason: { $ref: '#/components/schemas/LimitReason', x-right: read, description: Why no more records may be in flight there }
        version: { type: [string, 'null'], x-right: read, description: "Version of its application, or null if unknown" }
        started: { type: [string, 'null'], format: date-time, x-right: read, description: "When its application was started, or null if unknown" }
        starter: { type: [string, 'null'], x-right: read, description: "Release and commit of Queue Starter, or null if the report has none" }
        stuckCalls: { $ref: '#/components/schemas/StuckCalls', x-right: read, description: "Its calls that still run, although they were cancelled" }
    StuckCalls:
      description: "The calls of one instance that still run, although the queue has cancelled them"
      x-java: StuckCalls
      type: object
      required: [count, oldest]
      properties:
        count: { type: integer, x-right: read, description: Their number }
        oldest: { type: array, items: { $ref: '#/components/schemas/StuckCall' }, x-right: read, description: "Up to three of them, the oldest first" }
    StuckCall:
      description: One call
      x-java: StuckCalls.Call
      type: object
      required: [position, running, stack]
      properties:
        position: { type: string, x-right: read, description: "Where its record was first read, such as `trips-0@42`; of a batch, one record" }
        running: { type: string, format: duration, x-right: read, description: Time since it began }
        stack: { type: array, items: { type: string }, x-right: read, description: "What it is doing, the innermost call first" }
    SourcePartition:
      description: A source partition
      x-java: GroupDetail.Partition
      type: object
      required: [name, instance, silent, progress, side]
      properties:
        name: { type: string, x-right: read }
        instance: { type: [string, 'null'], x-right: read, description: "The instance that reads it, or null if none reports on it" }
        silent: { type: boolean, x-right: read, description: Whether the figures are old or unknown }
        progress: { anyOf: [{ $ref: '#/components/schemas/Progress' }, { type: 'null' }], x-right: read, description: "Its offsets and records, or null if unknown" }
        side: { type: array, items: { $ref: '#/components/schemas/Progress' }, x-right: read, description: The side partitions that belong to it and have unfinished records }
    Progress:
      description: Offsets and records of a partition
      x-java: GroupDetail.Progress
      type: object
      required: [name, paused, committed, unfinished, scheduled, outstanding, finished, stuck, delayedUntil, head, deferredKeys]
      properties:
        name: { type: string, x-right: read }
        paused: { type: boolean, x-right: read, description: "Whether this partition is paused: by an operator, by the application, or because its consumer has lost contact with the group" }
        committed: { type: integer, format: int64, x-right: read, description: "Committed offset, -1 if unknown" }
        unfinished: { type: integer, format: int64, x-right: read, description: "Records that are not settled, polled or not" }
        scheduled: { type: integer, format: int64, x-right: read, description: How many of them are not due }
        outstanding: { type: integer, x-right: read, description: How many of them are polled }
        finished: { type: integer, x-right: read, description: Settled records above the watermark }
        stuck: { type: string, x-right: read, description: Time for which a fault has held the watermark }
        delayedUntil: { type: [string, 'null'], format: date-time, x-right: read, description: "When the next record may run, or null if it need not wait" }
        head: { anyOf: [{ $ref: '#/components/schemas/OpenRecord' }, { type: 'null' }], x-right: read, description: "The record at the watermark, or null" }
        deferredKeys: { type: integer, x-right: read, description: Keys whose backlogs wait in the topic }
    Notice:
      description: A finding or error
      x-java: GroupDetail.Notice
      type: object
      required: [kind, text, since, instances]
      properties:
        kind: { anyOf: [{ $ref: '#/components/schemas/FindingKind' }, { type: 'null' }], x-right: read, description: "Kind of the finding, or null for an error" }
        text: { type: string, x-right: read, description: "The topic, partition or record that it concerns, if any, and its description" }
        since: { type: [string, 'null'], format: date-time, x-right: read, description: "When it started, or null if unknown" }
        instances: { type: array, items: { type: string }, x-right: read, description: The instances that have it }
    Lane:
      description: "A lane, on one instance or on all"
      x-java: Status.Lane
      type: object
      required: [name, inFlight, limit, outstanding, acked]
      properties:
        name: { type: string, x-right: read }
        inFlight: { type: integer, x-right: read }
        limit: { type: integer, x-right: read, description: Maximum number of records in flight }
        outstanding: { type: integer, x-right: read, description: Records polled but not settled }
        acked: { type: integer, format: int64, x-right: read, description: Records processed since startup }
    CommandResult:
      description: The result of a command
      x-java: CommandResult
      type: object
      required: [carriedOut, detail, plan, actionId, ended, atLeast]
      properties:
        carriedOut: { type: boolean, x-right: write, description: Whether each instance that it concerns has confirmed it }
        detail: { type: string, x-right: write, description: A sentence for the operator that explains the result }
        plan: { anyOf: [{ $ref: '#/components/schemas/KeyPlan' }, { type: 'null' }], x-right: write, description: "What an action on keys or on a tenant would do or does, or null for any other command" }
        actionId: { type: [string, 'null'], x-right: write, description: "The `id` under which that action is listed once it is executed; null for a plan and for any other command" }
        ended: { type: [integer, 'null'], format: int64, x-right: write, description: "Number of records that the action has skipped or dead-lettered so far, also if it is cancelled; null if that is unknown, and for any other command" }
        atLeast: { type: boolean, x-right: write, description: "Whether that number may be too low, as after a rebalance" }
    KeyPlan:
      description: "The records that an action on keys or on a tenant covers. In a plan for all failing keys or for a tenant, the fields that describe one key are null"
      x-java: KeyPlan
      type: object
      required: [partition, key, keyEncoding, lane, firstOffset, lastOffset, keys, records, estimated, planId, expiresAt]
      properties:
        partition: { type: [string, 'null'], x-right: write, description: "Name of the source partition" }
        key: { type: [string, 'null'], x-right: payloads, description: "The whole key; null for the records without a key" }
        keyEncoding: { type: [string, 'null'], x-right: write, description: "`base64`, or null for text" }
        lane: { type: [string, 'null'], x-right: write, description: "Lane of the records" }
        firstOffset: { type: [integer, 'null'], format: int64, x-right: write, description: "Offset of the first record" }
        lastOffset: { type: [integer, 'null'], format: int64, x-right: write, description: "Offset up to which the key's records are covered; later ones run" }
        keys: { type: integer, x-right: write, description: "Number of keys; 0 in a plan for a tenant" }
        records: { type: integer, format: int64, x-right: write, description: "Number of unfinished records among them" }
        estimated: { type: boolean, x-right: write, description: "Whether that number may be wrong" }
        planId: { type: string, x-right: write, description: "Id with which the same action executes the plan" }
        expiresAt: { type: string, format: date-time, x-right: write, description: "When that id expires" }
    PartitionRecords:
      description: The records of a partition from the last commit on
      x-java: PartitionRecords
      type: object
      required: [partition, committed, next, end, cells, records, unfinished, instance, age, silent, finished, deferredKeys]
      properties:
        partition: { type: string, x-right: read, description: Name of the partition }
        committed: { type: integer, format: int64, x-right: read, description: "Committed offset, where the row of cells begins" }
        next: { type: integer, format: int64, x-right: read, description: "Offset after the last polled record, where the row ends" }
        end: { type: integer, format: int64, x-right: read, description: "End offset, -1 if unknown" }
        cells: { type: array, items: { $ref: '#/components/schemas/Cell' }, x-right: read, description: "State of the offsets in between, in up to 200 cells of equal length" }
        records: { type: array, items: { $ref: '#/components/schemas/UnfinishedRecord' }, x-right: read, description: "The first unsettled records: at most 50, or 10 if another instance reads them" }
        unfinished: { type: integer, format: int64, x-right: read, description: "Number of records that are not settled, polled or not" }
        instance: { type: string, x-right: read, description: The instance that reads the partition }
        age: { type: string, x-right: read, description: Age of these figures }
        silent: { type: boolean, x-right: read, description: Whether that instance has stopped reporting }
        finished: { type: integer, x-right: read, description: Settled records above the watermark }
        deferredKeys: { type: integer, x-right: read, description: Keys whose backlogs wait in the topic }
    UnfinishedRecord:
      description: "An unfinished record with its content, masked for the user"
      x-java: PartitionRecords.UnfinishedRecord
      type: object
      required: [detail, key, payload, decoded, message, actions]
      properties:
        detail: { $ref: '#/components/schemas/OpenRecord', x-right: read, description: What happens to it }
        key: { type: [string, 'null'], x-right: payloads, description: "Its key, or null" }
        payload: { type: [string, 'null'], x-right: payloads, description: "Its payload, or null" }
        decoded: { anyOf: [{ $ref: '#/components/schemas/Decoded' }, { type: 'null' }], x-right: payloads, description: "Both as the deserializers read them, or null" }
        message: { type: [string, 'null'], x-right: payloads, description: "Message of its last failure; null without a failure, or if only the owner knows it" }
        actions: { type: array, items: { type: string }, x-right: read, description: The actions that would have an effect on it }
    Decoded:
      description: "The key and payload of a record for operators, as the queue's deserializers read them"
      x-java: DecodedContent
      type: object
      required: [key, payload, truncated, problem]
      properties:
        key: { type: [string, 'null'], x-right: payloads, description: "The key, or null if there is only the stored form" }
        payload: { type: [string, 'null'], x-right: payloads, description: "The payload, or null if there is only the stored form" }
        truncated: { type: boolean, x-right: payloads, description: Whether only the first part of the payload is shown }
        problem: { type: [string, 'null'], x-right: payloads, description: "Why the payload or the key is not decoded, or null" }
    KeyList:
      description: "The keys of a queue that wait, on all instances"
      x-java: KeyList
      type: object
      required: [keys, failing, behindFailing, deferred, complete, actions, next]
      properties:
        keys: { type: array, items: { $ref: '#/components/schemas/Key' }, x-right: read, description: "The ten that have failed longest, the ten deepest and the ten oldest; or those for `after` or `name`. None unless the queue has `ordering: key`" }
        failing: { type: integer, x-right: read, description: "Number of all keys whose first record has failed" }
        behindFailing: { type: integer, format: int64, x-right: read, description: "Number of their unfinished records" }
        deferred: { type: integer, x-right: read, description: "Number of all deferred keys" }
        complete: { type: boolean, x-right: read, description: "Whether the reports cover all source partitions, and each instance has answered `after` or `name`" }
        actions: { type: array, items: { $ref: '#/components/schemas/KeyAction' }, x-right: read, description: "The actions on keys that are in force, or were done within the last minute" }
        next: { type: [string, 'null'], x-right: read, description: "The value of `after` for the next page; null on the last page, and without `after`" }
    Key:
      description: "The unfinished records of one key"
      x-java: KeyList.KeyDetail
      type: object
      required: [key, nullKey, keyEncoding, partition, instance, records, estimated, sent, failingSince, busy, perSecond, first, message, actions, target]
      properties:
        key: { type: [string, 'null'], x-right: payloads, description: "The key; null if it cannot be read, and for the null key" }
        nullKey: { type: boolean, x-right: read, description: "Whether these are the records without a key; false if the key is hidden" }
        keyEncoding: { type: [string, 'null'], x-right: read, description: "`base64`, or null for text" }
        partition: { type: string, x-right: read, description: "Name of the partition that has its first record" }
        instance: { type: string, x-right: read, description: "The instance that reads that partition" }
        records: { type: integer, format: int64, x-right: read, description: "Number of its unfinished records, including the first" }
        estimated: { type: boolean, x-right: read, description: "Whether that number is rough, or leaves out unread records" }
        sent: { type: string, format: date-time, x-right: read, description: "Timestamp of the first record" }
        failingSince: { type: [string, 'null'], format: date-time, x-right: read, description: "Since when that record has failed on this owner, or null" }
        busy: { type: boolean, x-right: read, description: "Whether its records succeed, but need over ten seconds" }
        perSecond: { type: number, x-right: read, description: "Number of its records that have finished per second, lately" }
        first: { $ref: '#/components/schemas/OpenRecord', x-right: read, description: "The record for which the others wait" }
        message: { type: [string, 'null'], x-right: payloads, description: "Message of its last failure; null without a failure, or if only the owner knows it" }
        actions: { type: array, items: { type: string }, x-right: read, description: "The actions that would have an effect, with that record as the target. Those for the whole key take `target` instead" }
        target: { type: [string, 'null'], x-right: read, description: "Its first record in the source partition, or null if it has none there" }
    KeyAction:
      description: "An action that skips or dead-letters the records of a key, or of all failing keys"
      x-java: KeyList.KeyAction
      type: object
      required: [id, target, skips, by, reason, done, running, keys, finishedKeys, ended, atLeast]
      properties:
        id: { type: string, x-right: read, description: "Identifies this action" }
        target: { type: string, x-right: read, description: "Partition and offsets, such as `entries-1@15-44`; or `failing-keys`" }
        skips: { type: boolean, x-right: read, description: "Whether the records are skipped, and not dead-lettered" }
        by: { type: string, x-right: read, description: "Who has started it" }
        reason: { type: string, x-right: read, description: "The reason that was given" }
        done: { type: boolean, x-right: read, description: "Whether all its records have ended; it is then listed for about a minute" }
        running: { type: boolean, x-right: read, description: "Whether it continues; if it is neither running nor done, it was only partly carried out" }
        keys: { type: integer, x-right: read, description: "Number of keys in its plan" }
        finishedKeys: { type: integer, x-right: read, description: "How many of them have no covered record left" }
        ended: { type: [integer, 'null'], format: int64, x-right: read, description: "Number of records that it has skipped or dead-lettered so far; null if that is unknown" }
        atLeast: { type: boolean, x-right: read, description: "Whether that number may be too low, as after a rebalance" }
        advice: { type: [string, 'null'], x-right: read, description: "Why it waits or was only partly carried out, and what to do" }
    TenantList:
      description: The tenants of a queue, on all instances
      x-java: TenantList
      type: object
      required: [tenants, truncated, unread, complete, actions]
      properties:
        tenants: { type: array, items: { $ref: '#/components/schemas/Tenant' }, x-right: read, description: "Up to 100, the worst first. A tenant appears once for each lane" }
        truncated: { type: boolean, x-right: read, description: "Whether there are further tenants, which can be found by name" }
        unread: { type: integer, format: int64, x-right: read, description: Number of unfinished records whose tenant is not known yet }
        complete: { type: boolean, x-right: read, description: Whether the tenants of all partitions are reported }
        actions: { type: array, items: { $ref: '#/components/schemas/TenantAction' }, x-right: read, description: "The actions on tenants that are in force, or were done within the last minute. With `name`, only that of this tenant" }
    TenantAction:
      description: "An action that skips or dead-letters the records of a tenant"
      x-java: TenantList.TenantAction
      type: object
      required: [id, tenant, skips, by, reason, done, ended, atLeast]
      properties:
        id: { type: string, x-right: read, description: "Identifies this action" }
        tenant: { type: [string, 'null'], x-right: payloads, description: "Its name, hidden and masked like any header; empty for records without it, and null if it has over 64 characters" }
        skips: { type: boolean, x-right: read, description: "Whether the records are skipped, and not dead-lettered" }
        by: { type: string, x-right: read, description: "Who has started it" }
        reason: { type: string, x-right: read, description: "The reason that was given" }
        done: { type: boolean, x-right: read, description: "Whether all its records have ended; it is then listed for about a minute" }
        ended: { type: [integer, 'null'], format: int64, x-right: read, description: "Number of records that it has skipped or dead-lettered so far; null if that is unknown" }
        atLeast: { type: boolean, x-right: read, description: "Whether that number may be too low, as after a rebalance" }
    Tenant:
      description: "One tenant in one lane, summed over all instances"
      x-java: TenantDetail
      type: object
      required: [name, exactName, lane, state, backlog, estimated, atLeast, oldest, inFlight, perSecond, rate, rateChanged, error, failed, message, stops, instances, actions]
      properties:
        name: { type: [string, 'null'], x-right: payloads, description: "Value of its header, hidden and masked like any header; empty for records without it, and null if it could not be read" }
        exactName: { type: boolean, x-right: read, description: "Whether that is the whole, unmasked name, which commands need" }
        lane: { type: string, x-right: read, description: Its lane }
        state: { $ref: '#/components/schemas/TenantState', x-right: read, description: What its records do }
        backlog: { type: integer, format: int64, x-right: read, description: "Its records that are due and unfinished, including those in flight" }
        estimated: { type: boolean, x-right: read, description: "Whether that number is rough, because some wait in the log" }
        atLeast: { type: boolean, x-right: read, description: "Whether it may have further and older records, which no instance has read or reported" }
        oldest: { type: [string, 'null'], format: date-time, x-right: read, description: "Timestamp of the oldest counted record, or null if unknown" }
        inFlight: { type: integer, x-right: read, description: Its records in flight }
        perSecond: { type: [number, 'null'], x-right: read, description: "Attempts that it has started per second, lately; null if unknown" }
        rate: { type: [string, 'null'], x-right: read, description: "Its limit, such as `30/m`; null if none is known" }
        rateChanged: { type: boolean, x-right: read, description: Whether an operator has set that limit }
        error: { type: [string, 'null'], x-right: read, description: "Class and location of its last exception within ten minutes, or null" }
        failed: { type: [string, 'null'], format: date-time, x-right: read, description: "When that was thrown, or null" }
        message: { type: [string, 'null'], x-right: payloads, description: "Its message, hidden and masked; null without an exception, or if only another instance knows it" }
        stops: { type: [string, 'null'], x-right: read, description: "The ordered partition that its held records stop, or null" }
        instances: { type: array, items: { type: string }, x-right: read, description: The instances that report it }
        actions: { type: array, items: { type: string }, x-right: read, description: "The actions that are possible, if its name is known. `rate` and `reset-rate` stand for a change of its limit" }
    ContentRights:
      description: What the user may learn about the content of records
      x-java: QueuesEndpoint.ContentRights
      type: object
      required: [payloads, keyLookup, anonymous]
      properties:
        payloads: { type: boolean, x-right: read, description: "Whether keys, headers and payloads are shown" }
        keyLookup: { type: boolean, x-right: read, description: Whether records can be found by their whole key }
        anonymous: { type: boolean, x-right: read, description: Whether the request has no login }
    Preview:
      description: A limit as it was understood
      x-java: QueuesEndpoint.Preview
      type: object
      required: [value]
      properties:
        value: { type: string, x-right: read, description: "A number, a rate such as `30/m`, a duration in the format of ISO 8601, `off` or `configured`" }
    SearchStep:
      description: One step of a search for records
      x-java: QueueSearchEndpoint.Found
      type: object
      required: [records, matched, scanned, toScan, complete, nextCursor, gaps]
      properties:
        records: { type: array, items: { $ref: '#/components/schemas/FoundRecord' }, x-right: read, description: "At most 50 records of this step: the latest, or those that are due first" }
        matched: { type: integer, format: int64, x-right: read, description: Number of records that this step has found and no earlier step has counted }
        scanned: { type: integer, format: int64, x-right: read, description: Offsets searched since the start }
        toScan: { type: integer, format: int64, x-right: read, description: Offsets to search in total }
        complete: { type: boolean, x-right: read, description: "Whether the search is over; if it could not compare some records, only an empty last step says so" }
        nextCursor: { type: [string, 'null'], x-right: read, description: "Continues it, or null" }
        gaps: { type: array, items: { type: string }, x-right: read, description: "What cannot be searched, and why" }
    FoundRecord:
      description: "A record that was found, and what has become of it"
      x-java: QueueSearchEndpoint.FoundRecord
      type: object
      required: [position, place, id, timestamp, state, waitsFor, until, instance, error, key, payload, outcome, decoded, fromOtherTopic]
      properties:
        position: { type: string, x-right: read, description: Where the queue first read it }
        place: { type: string, x-right: read, description: Where it or its copy is now }
        id: { type: [string, 'null'], x-right: payloads, description: "Its id as its handler sees it, or null if contents are hidden" }
        timestamp: { type: string, format: date-time, x-right: read, description: Its timestamp }
        state: { $ref: '#/components/schemas/RecordState', x-right: read, description: Its state }
        waitsFor: { anyOf: [{ $ref: '#/components/schemas/WaitReason' }, { type: 'null' }], x-right: read, description: "What it waits for, or null" }
        until: { type: [string, 'null'], format: date-time, x-right: read, description: "When that wait ends, or null if unknown" }
        instance: { type: [string, 'null'], x-right: read, description: "The instance that reads its partition, or null" }
        error: { type: [string, 'null'], x-right: read, description: "Error of its last attempt, or null" }
        key: { type: [string, 'null'], x-right: payloads, description: "Its key, or null" }
        payload: { type: [string, 'null'], x-right: payloads, description: "Its payload, or null" }
        outcome: { $ref: '#/components/schemas/Outcome', x-right: read, description: Whether its work was done }
        decoded: { anyOf: [{ $ref: '#/components/schemas/Decoded' }, { type: 'null' }], x-right: payloads, description: "Key and payload as the deserializers read them, or null" }
        fromOtherTopic: { type: boolean, x-right: read, description: "Whether its position is in a deleted topic with that name, or on another cluster" }
    Outcome:
      description: Whether the work for a record was done
      x-java: RecordOutcome
      type: object
      required: [kind, text, events, mayHaveRun]
      properties:
        kind: { $ref: '#/components/schemas/OutcomeKind', x-right: read, description: The answer }
        text: { type: string, x-right: read, description: "The answer in words, with any warnings" }
        events: { type: array, items: { $ref: '#/components/schemas/RecordEvent' }, x-right: read, description: The record's events in the journal }
        mayHaveRun: { type: boolean, x-right: read, description: "Whether the handler may have had its effect, although the kind is not a success" }
    RecordEvent:
      description: Something that has happened to a record
      x-java: RecordEvent
      type: object
      required: [kind, at, by, reason, job, target]
      properties:
        kind: { $ref: '#/components/schemas/EventKind', x-right: read, description: What happened }
        at: { type: [string, 'null'], format: date-time, x-right: read, description: "When an operator requested it, or null" }
        by: { type: [string, 'null'], x-right: read, description: "That operator, or null" }
        reason: { type: [string, 'null'], x-right: read, description: "The operator's reason, or null" }
        job: { type: [string, 'null'], x-right: read, description: "Id of the job that did it, or null" }
        target: { type: [string, 'null'], x-right: read, description: "Where that job sent the record, or null" }
    LetterOverviews:
      description: The dead letters of all queues
      x-java: QueueDlqEndpoint.Overview
      type: object
      required: [queues]
      properties:
        queues: { type: array, items: { $ref: '#/components/schemas/LetterOverview' }, x-right: read, description: The queues }
    LetterOverview:
      description: Dead-letter topics of a queue
      x-java: QueueDlqEndpoint.QueueOverview
      type: object
      required: [id, group, topics, problem]
      properties:
        id: { type: string, x-right: read, description: Id of the queue }
        group: { type: string, x-right: read, description: Consumer group of the queue }
        topics: { type: array, items: { $ref: '#/components/schemas/TopicOverview' }, x-right: read, description: The dead-letter topics }
        problem: { type: [string, 'null'], x-right: read, description: "Why the overview is incomplete, or null" }
    TopicOverview:
      description: Summary of a queue's letters in a dead-letter topic
      x-java: TopicOverview
      type: object
      required: [topic, partitions, depth, oldest, newest, byException, byReason, others, complete, scanned, toScan]
      properties:
        topic: { type: string, x-right: read }
        partitions: { type: integer, x-right: read, description: "Number of partitions; 0 if the topic does not exist" }
        depth: { type: integer, format: int64, x-right: read, description: Number of unresolved dead letters }
        oldest: { type: [string, 'null'], format: date-time, x-right: read, description: Timestamp of the oldest unresolved dead letter }
        newest: { type: [string, 'null'], format: date-time, x-right: read, description: Timestamp of the newest unresolved dead letter }
        byException: { type: object, additionalProperties: { type: integer, format: int64 }, x-right: read, description: Number of unresolved dead letters by exception class }
        byReason: { type: object, additionalProperties: { type: integer, format: int64 }, x-right: read, description: Number of unresolved dead letters by reason }
        others: { type: integer, format: int64, x-right: read, description: Number of records that other queues wrote }
        complete: { type: boolean, x-right: read, description: "Whether all records are counted; if not, the figures are too low" }
        scanned: { type: integer, format: int64, x-right: read, description: Number of offsets that are counted }
        toScan: { type: integer, format: int64, x-right: read, description: Number of offsets to count in total }
    LetterPage:
      description: One page of a search for dead letters
      x-java: QueueDlqEndpoint.Found
      type: object
      required: [filter, records, scanned, matched, complete, nextCursor, stoppedBy, gaps, byException]
      properties:
        filter: { type: object, additionalProperties: true, x-right: read, description: The filter as parsed }
        records: { type: array, items: { $ref: '#/components/schemas/Letter' }, x-right: read, description: The dead letters found }
        scanned: { type: integer, format: int64, x-right: read, description: Number of records read }
        matched: { type: integer, x-right: read, description: Number of dead letters found }
        complete: { type: boolean, x-right: read, description: "Whether the search reached the end of the topics, and could compare all letters" }
        nextCursor: { type: [string, 'null'], x-right: read, description: "Cursor for the next request, or null at the end" }
        stoppedBy: { type: string, x-right: read, description: "Why the search ended: `limit`, `timeout`, `max-scan` or `end`" }
        byException: { type: [object, 'null'], additionalProperties: { type: integer, format: int64 }, x-right: read, description: "With `count`, the number of this answer's matches by their kind; otherwise null" }
        gaps: { type: array, items: { type: string }, x-right: read, description: Why letters could not be compared }
    Letter:
      description: A dead letter as shown to operators
      x-java: LetterDetail
      type: object
      required: [topic, dlq, timestamp, resolved, origin, group, listener, lane, reason, attempts, mergeCount, kind, exception, traceId, key, keyEncoding, headers, headersOmitted, payload, encoding, payloadSize, truncated, masked, verbatim, rootCause, outcome, decoded]
      properties:
        topic: { type: string, x-right: read, description: Dead-letter topic }
        dlq: { type: string, x-right: read, description: "Partition and offset in that topic, such as `0@88`" }
        timestamp: { type: string, format: date-time, x-right: read, description: When the record was dead-lettered }
        resolved: { type: boolean, x-right: read, description: "Whether it was merged, replayed or purged" }
        origin: { $ref: '#/components/schemas/LetterOrigin', x-right: read, description: Where the record was first read }
        group: { type: [string, 'null'], x-right: read, description: Consumer group that dead-lettered it }
        listener: { type: [string, 'null'], x-right: read, description: Queue that dead-lettered it }
        lane: { type: string, x-right: read, description: "Lane of the record, by the rules of the requested queue" }
        reason: { type: [string, 'null'], x-right: read, description: Why it was dead-lettered }
        attempts: { type: integer, x-right: read, description: Number of attempts }
        mergeCount: { type: integer, x-right: read, description: How often it was merged and dead-lettered again }
        kind: { type: string, x-right: read, description: "The class under which it is counted: that of its exception, or of the cause of a `QueueRejectException`; or `unknown`" }
        exception: { anyOf: [{ $ref: '#/components/schemas/Thrown' }, { type: 'null' }], x-right: read, description: Error of the last attempt }
        traceId: { type: [string, 'null'], x-right: read, description: Trace id of the record }
        key: { type: [string, 'null'], x-right: payloads, description: The key }
        keyEncoding: { type: [string, 'null'], x-right: payloads, description: "`base64` if the key is not text" }
        headers: { type: array, items: { $ref: '#/components/schemas/LetterHeader' }, x-right: read, description: The headers in their order }
        headersOmitted: { type: integer, x-right: read, description: "Number of headers that are not shown, because there are too many" }
        payload: { type: [string, 'null'], x-right: payloads, description: The value }
        encoding: { type: [string, 'null'], x-right: payloads, description: "`base64` if the value is not text" }
        payloadSize: { type: integer, x-right: read, description: "Size of the value in bytes, -1 for a null value" }
        truncated: { type: boolean, x-right: read, description: Whether only the first part of the value is shown }
        masked: { type: boolean, x-right: read, description: Whether something is hidden }
        verbatim: { type: boolean, x-right: read, description: "Whether the payload is the whole value as text, so that an edit can start from it" }
        rootCause: { anyOf: [{ $ref: '#/components/schemas/Thrown' }, { type: 'null' }], x-right: read, description: "The last exception of the stack trace, or null if it is unknown" }
        outcome: { anyOf: [{ $ref: '#/components/schemas/Outcome' }, { type: 'null' }], x-right: read, description: "What has become of the record; null in a list" }
        decoded: { anyOf: [{ $ref: '#/components/schemas/Decoded' }, { type: 'null' }], x-right: payloads, description: "Key and payload as the deserializers read them, or null" }
    LetterOrigin:
      description: "Origin of the record, according to its headers"
      x-java: LetterDetail.Origin
      type: object
      required: [topic, partition, offset, timestamp]
      properties:
        topic: { type: [string, 'null'], x-right: read, description: Source topic }
        partition: { type: [integer, 'null'], x-right: read, description: Source partition }
        offset: { type: [integer, 'null'], format: int64, x-right: read, description: Source offset }
        timestamp: { type: [string, 'null'], format: date-time, x-right: read, description: Timestamp of the source record }
    Thrown:
      description: Error of an attempt
      x-java: LetterDetail.Thrown
      type: object
      required: [type, cause, message]
      properties:
        type: { type: [string, 'null'], x-right: read, description: Class of the exception }
        cause: { type: [string, 'null'], x-right: read, description: Class of its cause }
        message: { type: [string, 'null'], x-right: payloads, description: Message of the exception }
    LetterHeader:
      description: A header
      x-java: LetterDetail.HeaderDetail
      type: object
      required: [name, value, encoding, added]
      properties:
        name: { type: string, x-right: read, description: Name of the header }
        value: { type: [string, 'null'], x-right: payloads, description: Value of the header }
        encoding: { type: [string, 'null'], x-right: payloads, description: "`base64` if the value is not text" }
        added: { type: boolean, x-right: read, description: Whether its name is one of this library or of Spring Kafka }
    LetterResult:
      description: |
        The answer to an action on dead letters. It has the fields of one of `Planned`, `Started` and `GivenUp`, which describe them.
        They are listed together, because generated clients read all successful answers of an operation as one type.
      type: object
      properties:
        warning: { type: [string, 'null'], description: In `Planned` and `Started` }
        action: { type: string, description: In `Planned` }
        filter: { type: object, additionalProperties: true, description: In `Planned` }
        target: { type: [string, 'null'], description: In `Planned` }
        deletes: { type: boolean, description: In `Planned` }
        rate: { type: integer, description: In `Planned` }
        plan: { $ref: '#/components/schemas/Plan', description: In `Planned` }
        planId: { type: string, description: In `Planned` }
        seesResults: { type: boolean, description: In `Planned` }
        expiresAt: { type: string, format: date-time, description: In `Planned` }
        confirm: { type: [string, 'null'], description: In `Planned` }
        job: { $ref: '#/components/schemas/Job', description: In `Started` }
        dryRun: { type: boolean, description: In `GivenUp` }
        records: { type: integer, description: In `GivenUp` }
        complete: { type: boolean, description: In `GivenUp` }
    Planned:
      description: Response to a dry run
      x-java: DeadLetterActions.Planned
      type: object
      required: [warning, action, filter, target, deletes, rate, plan, planId, expiresAt, confirm, seesResults]
      properties:
        warning: { type: [string, 'null'], x-right: write, description: "Why the request may not mean what it does, or null" }
        action: { type: string, x-right: write, description: The requested action }
        filter: { type: object, additionalProperties: true, x-right: write, description: The filter as parsed }
        target: { type: [string, 'null'], x-right: write, description: "Target of the dead letters, or null for a purge" }
        deletes: { type: boolean, x-right: write, description: Whether a purge deletes records instead of marking them as resolved }
        rate: { type: integer, x-right: write, description: "Maximum number of dead letters per second, 0 for no limit" }
        plan: { $ref: '#/components/schemas/Plan', x-right: write, description: Expected counts }
        planId: { type: string, x-right: write, description: Id to execute the plan with }
        expiresAt: { type: string, format: date-time, x-right: write, description: When the plan expires }
        confirm: { type: [string, 'null'], x-right: write, description: "The text that its execution needs as `confirm`, or null" }
        seesResults: { type: boolean, x-right: write, description: "Whether a merge learns if its letters succeed. If not, it always pauses after those of `tryFirst`" }
    Plan:
      description: Expected result of a job
      x-java: DeadLetterActions.Counts
      type: object
      required: [matched, toMove, notDeleted, keptFrom, scanned, toScan, complete, perException, perTarget, old, skipped, estimated, obstacles, unseenByListener, earlierLetters, laterLetters]
      properties:
        matched: { type: integer, format: int64, x-right: write, description: Unresolved dead letters that match the filter }
        toMove: { type: integer, format: int64, x-right: write, description: How many of them the job merges or purges }
        notDeleted: { type: integer, format: int64, x-right: write, description: "How many letters a purge of all only marks as resolved, because letters of others come before them" }
        keptFrom: { type: object, additionalProperties: { type: integer, format: int64 }, x-right: write, description: "By partition, the offset at which a purge of all stops deleting" }
        scanned: { type: integer, format: int64, x-right: write, description: Dead letters read }
        toScan: { type: integer, format: int64, x-right: write, description: Number of records to read in total }
        complete: { type: boolean, x-right: write, description: "Whether all dead letters were read; if not, the counts and the job cover only these" }
        perException: { type: object, additionalProperties: { type: integer, format: int64 }, x-right: write, description: "Dead letters to move, by exception" }
        perTarget: { type: object, additionalProperties: { type: integer, format: int64 }, x-right: write, description: "Dead letters to move, by target" }
        old: { type: integer, format: int64, x-right: write, description: "Dead letters to move that are older than `dlq.warn-age`, so that services may have forgotten their idempotency keys" }
        skipped: { type: object, additionalProperties: { type: integer, format: int64 }, x-right: write, description: "Matching dead letters that would stay, by reason" }
        estimated: { type: [string, 'null'], format: duration, x-right: write, description: "Duration at the requested rate, or null without a rate" }
        obstacles: { type: object, additionalProperties: { type: string }, x-right: write, description: "What prevents records from being deleted, by partition" }
        unseenByListener: { type: integer, format: int64, x-right: write, description: "Letters that a purge of all would wait for, because the dead-letter listener has not finished them" }
        earlierLetters: { type: array, items: { type: string }, x-right: write, description: "Letters outside the job that must run before those that it leaves out as `earlier_letter`; up to 100, in the form of the filter `offsets`" }
        laterLetters: { type: array, items: { type: string }, x-right: write, description: The letters that it leaves out for these }
    Started:
      description: Response to a started job
      x-java: DeadLetterActions.Started
      type: object
      required: [warning, job]
      properties:
        warning: { type: [string, 'null'], x-right: write, description: "Why the request may not mean what it does, or null" }
        job: { $ref: '#/components/schemas/Job', x-right: write, description: The job }
    Job:
      description: Snapshot of a job
      x-java: JobView
      type: object
      required: [id, queue, action, status, by, reason, filter, target, edited, rate, max, instance, created, started, ended, snapshotEnd, position, toScan, scanned, planned, finished, moved, notDeleted, keptFrom, failedAgain, skipped, skippedLetters, failed, inFlight, ratePerSecond, eta, waitsFor, lastError]
      properties:
        id: { type: string, x-right: read }
        queue: { type: string, x-right: read, description: Id of the queue }
        action: { $ref: '#/components/schemas/JobAction', x-right: read }
        status: { $ref: '#/components/schemas/JobStatus', x-right: read }
        by: { type: [string, 'null'], x-right: read, description: Who requested the job }
        reason: { type: [string, 'null'], x-right: read, description: Reason given by the requester }
        filter: { type: object, additionalProperties: true, x-right: payloads, description: Conditions that select the dead letters }
        target: { type: [string, 'null'], x-right: read, description: "Where merged dead letters go, or null for a purge" }
        edited: { type: [array, 'null'], items: { type: string }, x-right: read, description: "Parts changed by a replay: `value` and names of headers" }
        rate: { type: integer, x-right: read, description: "Maximum number per second; 0 for no limit" }
        max: { type: [integer, 'null'], format: int64, x-right: read, description: "Maximum number in total, or null" }
        instance: { type: string, x-right: read, description: Instance that runs the job }
        created: { type: string, format: date-time, x-right: read, description: When it was requested }
        started: { type: [string, 'null'], format: date-time, x-right: read, description: When it began to run }
        ended: { type: [string, 'null'], format: date-time, x-right: read, description: When it ended }
        snapshotEnd: { type: object, additionalProperties: { type: integer, format: int64 }, x-right: read, description: "End offsets by partition, exclusive" }
        position: { type: object, additionalProperties: { type: integer, format: int64 }, x-right: read, description: Current offsets by partition }
        toScan: { type: integer, format: int64, x-right: read, description: Number of offsets to read in total }
        scanned: { type: integer, format: int64, x-right: read, description: "Number of dead letters read, including resolved ones" }
        planned: { type: [integer, 'null'], format: int64, x-right: read, description: "Number of dead letters to move, or null until they are counted" }
        finished: { type: [integer, 'null'], format: int64, x-right: read, description: "How many of `planned` the job is through with, also without success; null for a job of an earlier version" }
        moved: { type: integer, format: int64, x-right: read, description: "Number of dead letters processed, written to a topic or purged" }
        notDeleted: { type: integer, format: int64, x-right: read, description: "How many letters a purge of all only marks as resolved, because letters of others come before them" }
        keptFrom: { type: object, additionalProperties: { type: integer, format: int64 }, x-right: read, description: "By partition, the offset at which a purge of all stops deleting" }
        failedAgain: { type: integer, format: int64, x-right: read, description: "How many of `moved` failed again and were dead-lettered anew" }
        skipped: { type: object, additionalProperties: { type: integer, format: int64 }, x-right: read, description: "Number of matching dead letters that were skipped, by reason" }
        skippedLetters: { type: array, items: { $ref: '#/components/schemas/SkippedLetter' }, x-right: read, description: The first 100 skipped or failed dead letters }
        failed: { type: integer, format: int64, x-right: read, description: "Number of dead letters that could not be moved; they stay" }
        inFlight: { type: integer, x-right: read, description: Number of dead letters in flight }
        ratePerSecond: { type: number, x-right: read, description: Average number moved per second }
        eta: { type: [string, 'null'], format: duration, x-right: read, description: "Estimated time for the rest of `planned`, or null if unknown" }
        waitsFor: { type: [string, 'null'], x-right: read, description: "What currently blocks the job, or null" }
        lastError: { type: [string, 'null'], x-right: read, description: "The last error, or null" }
    SkippedLetter:
      description: A dead letter that was skipped or failed
      x-java: JobView.Skipped
      type: object
      required: [dlq, reason]
      properties:
        dlq: { type: string, x-right: read, description: "Its position, `topic-partition@offset`" }
        reason: { type: string, x-right: read, description: Why it stays }
    GivenUp:
      description: "The records in an outage pause that the action `give-up` dead-letters"
      x-java: GivenUp
      type: object
      required: [dryRun, records, complete]
      properties:
        dryRun: { type: boolean, x-right: write, description: Whether the records were only counted }
        records: { type: integer, x-right: write, description: "Number of paused records that are dead-lettered, or would be" }
        complete: { type: boolean, x-right: write, description: Whether the number covers all instances }
    JobList:
      description: All jobs
      x-java: QueueJobsEndpoint.JobList
      type: object
      required: [instance, jobs, age, problem]
      properties:
        instance: { type: string, x-right: read, description: Name of this instance }
        jobs: { type: array, items: { $ref: '#/components/schemas/Job' }, x-right: read, description: "The jobs of all instances, latest first" }
        age: { type: string, x-right: read, description: Age of the oldest report on an active job }
        problem: { type: [string, 'null'], x-right: read, description: "Why jobs of other instances may be missing, or null" }
    Problem:
      description: Error response of an endpoint
      x-java: Problem
      type: object
      required: [type, title, status, detail, hint, allowed, job, parameter]
      properties:
        type: { type: string, x-right: read, description: "Kind of problem, for programs" }
        title: { type: string, x-right: read, description: "Kind of problem, for people" }
        status: { type: integer, x-right: read, description: HTTP status }
        detail: { type: string, x-right: read, description: What is wrong }
        hint: { type: [string, 'null'], x-right: read, description: "How to fix it, or null" }
        allowed: { type: [array, 'null'], items: { type: string }, x-right: read, description: "Valid values or names, or null" }
        job: { type: [string, 'null'], x-right: read, description: "Id of the conflicting job, or null" }
        parameter: { type: [string, 'null'], x-right: read, description: "Name of the parameter whose value is not valid, or null" }
    QueueHistory:
      description: "The chart data of a queue for the last hour, summed over all instances"
      x-java: LastHour
      type: object
      required: [samples, trend, catchUp, problem, starts]
      properties:
        samples: { type: array, items: { $ref: '#/components/schemas/Sample' }, x-right: read, description: "One for every ten seconds in which all partitions were reported, the oldest first" }
        trend: { $ref: '#/components/schemas/Trend', x-right: read, description: How the backlog develops }
        catchUp: { type: [string, 'null'], format: duration, x-right: read, description: "Time until the backlog is gone at its present pace, or null if it is not known to shrink, or a part of it is paused or waits for a failing record" }
        problem: { type: [string, 'null'], x-right: read, description: "Why other instances may be missing, or null" }
        starts: { type: array, items: { $ref: '#/components/schemas/Start' }, x-right: read, description: "The starts of instances, the oldest first" }
    Sample:
      description: "One point of the charts, for one instance or for all"
      x-java: Sample
      type: object
      required: [time, processed, failed, deadLettered, backlog, waitingSeconds, share, starts]
      properties:
        time: { type: string, format: date-time, x-right: read, description: End of the ten seconds that it covers }
        processed: { type: number, x-right: read, description: Records processed per second }
        failed: { type: number, x-right: read, description: Failed attempts per second that are retried }
        deadLettered: { type: number, x-right: read, description: Records dead-lettered per second }
        backlog: { type: integer, format: int64, x-right: read, description: Records that are due and not settled }
        waitingSeconds: { type: number, x-right: read, description: Longest time for which a record has been due without running }
        share: { type: number, x-right: read, description: "Part of the source partitions that it covers, from 0 to 1" }
        starts: { type: array, items: { $ref: '#/components/schemas/Start' }, x-right: read, description: The starts of the instances for which this is one of the first samples }
    Start:
      description: "The start of an instance, as in a deployment"
      x-java: Sample.Start
      type: object
      required: [time, version]
      properties:
        time: { type: string, format: date-time, x-right: read, description: "When its application was started" }
        version: { type: [string, 'null'], x-right: read, description: "Version of its application, or null if unknown" }
    LimitReason:
      description: Why the limit of records in flight is not higher
      x-java: LimitReason
      type: string
      examples: [MAX_IN_FLIGHT, SLOW_START, THROUGHPUT, CONNECTION_POOL, TIMEOUTS, REFUSALS, HEAP]
    Trend:
      description: "How a backlog develops. It is UNKNOWN while the pace has just changed or varies too much, and GONE without a backlog"
      x-java: Forecast.Trend
      type: string
      enum: [UNKNOWN, SHRINKING, NOT_SHRINKING, GONE]
    VerdictLevel:
      description: "How serious a verdict is, the worst first"
      x-java: Verdict.Level
      type: string
      enum: [BAD, UNKNOWN, WAITING, GOOD]
    CommandAction:
      description: What a command does
      x-java: Command.Action
      type: string
      examples: [PAUSE, RETRY, DEAD_LETTER, SKIP, LIMIT, GIVE_UP, PAUSE_JOB, RESUME_JOB, CANCEL_JOB, END_SEARCH, RETRY_ALL, SKIP_KEY, DEAD_LETTER_KEY, PAUSE_TENANT, LIMIT_TENANT, END_TENANT, TENANT_PROGRESS]
    TenantState:
      description: "What the records of a tenant do. If several states apply, the first counts"
      x-java: TenantState
      type: string
      examples: [PAUSED, ZERO_RATE, DOWN, BUSY, FAILING, UNKNOWN_RATE, LIMITED, RUNNING, WAITING, UNKNOWN, IDLE]
    FindingKind:
      description: The kind of a finding
      x-java: Finding.Kind
      type: string
      examples: [RETENTION, COMMITS_FAILING, WATERMARK_STUCK, TOPIC_MISSING, NO_PARTITIONS, BROKER, FETCH_TOO_WIDE, PATTERN_GROWING, CONSUMERS_RESTARTING, PAUSED, PERMISSION_MISSING, TOPIC_UNUSABLE, TOPIC_WEAK, STATE_UNKNOWN, STATE_UNREADABLE, TOPIC_DRAINED, INBOX_OUTLIVED, CRASH_SEARCH, HEAP_LIMIT, HANDLERS_STUCK, PARTIAL_OUTAGE, CUT_OFF, SOURCE_REMOVED, SLOW_RECORDS, RECORDS_FAILING, OUTBOX_BEHIND, CLOCK_SKEW, SOURCE_RESET, GROUP_STOPPED, HEADER_MISSING, TOO_FEW_PARTITIONS, POOL_EXHAUSTED, OUTBOX_STRANDED, COPIES_MISSING, JOB_STUCK, KEYS_FAILING, KEYS_BLOCKING, MERGES_REPEATED, LETTERS_EXPIRING]
    WaitReason:
      description: What a record waits for while it is neither running nor settled
      x-java: WaitReason
      type: string
      examples: [SLOT, KEY, CALL, RATE, TENANT, RETRY, RETRY_AFTER, OUTAGE, PAUSE, SCHEDULE, ZONE, FETCH, MOVE, DEAD_LETTER, FOREIGN_LANE, SUSPECT, RESULT, HANDOVER, CONNECTION, INBOX, UNREADABLE, UNKNOWN]
    QueueState:
      description: State of a queue on this instance
      x-java: QueueState
      type: string
      examples: [STARTING, RUNNING, PAUSED, DRAINING, STOPPED, FAILED]
    Cell:
      description: The state of some neighbouring offsets
      x-java: OpenRecords.Cell
      type: string
      examples: [FINISHED, WAITING, RUNNING, FAILED]
    RecordState:
      description: State of a record
      x-java: RecordStatus.State
      type: string
      examples: [NOT_READ, RUNNING, WAITING, UNFINISHED, PROCESSED, SETTLED, DEAD_LETTERED, RESOLVED]
    OutcomeKind:
      description: How a record has ended
      x-java: RecordOutcome.Kind
      type: string
      examples: [UNFINISHED, PROCESSED, MERGED, SENT, DEAD_LETTERED, PURGED, SKIPPED, RECOVERED, UNACKNOWLEDGED, FILTERED, TOO_OLD, SUPERSEDED, DUPLICATE, OTHER_LANE, UNKNOWN]
    EventKind:
      description: What can happen to a record
      x-java: RecordEvent.Kind
      type: string
      examples: [LATE, MAY_HAVE_RUN, ATTEMPTED, BATCH_FAILED, PARTLY_COMMITTED, DEAD_LETTERED, MERGE_RESERVED, MERGE_BEGUN, MERGE_WITHDRAWN, MERGED, REPLAYED, PURGED, OTHER_LANE, FILTERED, TOO_OLD, RECOVERED, SKIPPED, SUPERSEDED, DUPLICATE, UNACKNOWLEDGED, ACKNOWLEDGED, PROCESSED, UNKNOWN]
    JobAction:
      description: What a job does with dead letters
      x-java: JobAction
      type: string
      examples: [MERGE, REPLAY, PURGE]
    JobStatus:
      description: Status of a job
      x-java: JobStatus
      type: string
      examples: [PENDING, RUNNING, PAUSED, CANCELLING, CANCELLED, COMPLETED, FAILED]
