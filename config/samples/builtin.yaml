# The package that classes converted from the Java platform refer to: what every object can do.
#
#   classes:
#     - name: Photo
#       parents: [builtin.base]
apiVersion: oaas.io/v1alpha1
kind: OPackage
metadata:
  name: builtin
spec:
  edition: 2
  durableCalls: Hold
  functions:
    - name: new
      type: Builtin
    - name: get
      type: Builtin
      immutable: true
    - name: update
      type: Builtin
    - name: delete
      type: Builtin
    # The same by their older names.
    - name: logical.new
      type: Builtin
    - name: logical.get
      type: Builtin
      immutable: true
    - name: logical.update
      type: Builtin
    - name: logical.delete
      type: Builtin
  classes:
    - name: base
      description: An object that can be created, read, changed and deleted by calls.
      functions:
        # Each of these is one atomic operation, so calls can overlap, also on Mst shards.
        - { name: new, concurrency: Shared }
        - { name: get, immutable: true }
        - { name: update, concurrency: Shared }
        - { name: delete, concurrency: Shared }
