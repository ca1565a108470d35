# The addresses from which the page is served.
origins: ["http://127.0.0.1:3000", "http://localhost:3000"]
# Model calls cost money, so only service accounts and classes of the same namespace may ask.
classes:
  - name: Agent
    allow:
      call: caller.namespace == object.namespace
