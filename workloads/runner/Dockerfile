# Runs a class of objects from its TypeScript source. See docs/design/toolchain.md.
FROM oaas-operator.local/base
COPY . /app
USER 65532:65532
EXPOSE 8080
ENTRYPOINT ["/node", "/app/main.mjs"]
