# Model calls cost money, so only service accounts and classes of the same namespace may ask.
classes:
  - name: Agent
    allow:
      call: caller.namespace == object.namespace
