# The S3 gateway of Rawstor. See docs/design/toolchain.md.
FROM oaas-operator.local/base
COPY . /app
USER 65532:65532
EXPOSE 8080 8443 8082 9090
ENTRYPOINT ["/node", "/app/main.mjs"]
