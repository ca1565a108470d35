# The addresses from which the page is served.
origins: ["http://127.0.0.1:3000", "http://localhost:3000"]
rateLimit: { perSecond: 50, burst: 100 }
classes:
  # Every user of the Issuer "login" may call; the class admits only a document's members.
  - name: Doc
    allow:
      call: caller.issuer == "login"
