spec:
  durableCalls: Hold
  classes:
    - name: Cart
      keys:
        - { name: note, type: File }
      files: { bucket: notes, endpoint: "https://s3.example.com", secretRef: { name: notes } }
