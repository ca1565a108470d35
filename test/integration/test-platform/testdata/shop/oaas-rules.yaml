classes:
  - name: Cart
    allow:
      call: caller.id == object.id || caller.namespace == object.namespace
      read: caller.namespace == object.namespace
      write: caller.namespace == object.namespace
    functions:
      - { name: hook, allow: "true" }
