# The metadata service of Rawstor. See docs/design/toolchain.md.
FROM oaas-operator.local/base
COPY . /app
USER 65532:65532
EXPOSE 7778 9090
ENTRYPOINT ["/node", "--max-semi-space-size=4", "/app/main.mjs"]
