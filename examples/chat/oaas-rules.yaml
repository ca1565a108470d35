# The addresses from which the page is served.
origins: ["http://127.0.0.1:3000", "http://localhost:3000"]
rateLimit: { perSecond: 20, burst: 100 }
classes:
  # Every user of the Issuer "login" may enter every room. Without a `write` rule, a message
  # can be added only by `post`, which records its author.
  - name: Room
    allow:
      call: caller.issuer == "login"
