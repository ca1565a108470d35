# The embedded platform for tests, which serves the project at /project.
# See docs/design/toolchain.md.
FROM oaas-operator.local/base
COPY . /app
LABEL io.oaas.files=crds/opackages.oaas.io.yaml
USER 65532:65532
EXPOSE 8080 9000
ENTRYPOINT ["/node", "/app/main.mjs", "--folder=/project", "--host=0.0.0.0", "--files-port=9000"]
