# Each user has the account and the cart whose id is their own, such as "login:alice".
# Without `read` and `write` rules, the state can be reached only through methods.
classes:
  - name: Account
    allow:
      call: caller.id == object.id
  - name: Cart
    allow:
      call: caller.id == object.id
    functions:
      # Only `checkout` sends this call. Calls within the package skip the rules.
      - name: settle
        allow: "false"
  # Service accounts of the namespace, such as that of `oaas invoke`, list the unpaid orders.
  - name: Order
    allow:
      call: caller.namespace == object.namespace
    functions:
      # The provider has no token. The method checks its signature instead.
      - name: payments
        allow: "true"
