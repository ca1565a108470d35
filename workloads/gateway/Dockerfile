# REST and gRPC entry to OaaS objects and functions. See docs/design/toolchain.md.
FROM oaas-operator.local/base
COPY . /app
USER 65532:65532
EXPOSE 8080 8081 9090
ENTRYPOINT ["/node", "--max-semi-space-size=16", "/app/main.mjs"]
