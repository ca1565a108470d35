# Function image of test/e2e/model.test.ts. See hack/images/README.md.
FROM oaas-operator.local/base
COPY . /app
USER 65532:65532
EXPOSE 8080
ENTRYPOINT ["/node", "/app/main.mjs"]
