# Why some answers differ from Marathon's. docs/reference/scheduler.md has the same list.
- reason: An unknown address gets 404, not 500
  requests: [unknown.path, unknown.path.root, eventSubscriptions, schemas]
- reason: A mistake that Marathon answers with 500 gets 422 and the place of the mistake
  requests: [app.constraint-lower, app.docker-network-none, app.hc-command-none]
- reason: "`/v2/queue` has no `role`, because the public Python client fails on it"
  requests: [stuck.queue, stuck.queue.embed, fail.queue]
- reason: A command of one letter is valid. Marathon answers 422, before it finds other mistakes
  requests:
    - body.duplicate-key
    - body.two-values
    - locked.group-put
    - group.put.new
    - group.post.app-other-path
    - group.post.dup-apps
    - group.post.app-and-group
    - group.app-at-group
    - 2.cmd-one-char
- reason: Ids must not contain `..`, so that no request reaches another group than its id shows
  requests: [app.id-dots, app.id-updots]
- reason: Ids of more than 200 characters are rejected, because Mesos would reject the ids of their tasks
  requests: [app.id-verylong]
- reason: Persistent volumes and AppC images are rejected with the name of the feature
  requests: [app.persistent, app.mesos-appc]
- reason: "`ignoreHttp1xx: true` is kept. Marathon stores `false`"
  requests: [app.hc-all]
- reason: A `POST` of an existing group gets 409, as Marathon documents. Marathon answers 422 if it contains applications
  requests: [group.create.twice]
- reason: A group must be an object and must not contain an id twice
  requests: [2.group.dup, 2.group.put.array]
- reason: JSON with the content type of `curl -d` is accepted, except from browsers
  requests: [ctype.form, 2.put.ctype-form]
