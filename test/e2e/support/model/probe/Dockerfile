# Function image of test/e2e/model.test.ts. See docs/design/toolchain.md.
FROM oaas-operator.local/base
COPY . /app
USER 65532:65532
EXPOSE 8080
ENTRYPOINT ["/node", "/app/main.mjs"]
