# A member of an object data grid. hack/images builds it from this declaration; with Docker, the base
# is `npm run images -- --docker-base`, and /app holds the bundle and its native packages. Young
# objects get 32 MB of V8 instead of 128; a tighter heap would cost a third more CPU time a write.
# Large values are no part of V8's heap but count as if they were: without a size to begin with it is
# collected several times a second for them.
FROM oaas-operator.local/base
COPY . /app
USER 65532:65532
EXPOSE 8080 8081 8082 9090
ENV ODGM_DATA_DIR=/data LOG_FORMAT=json
ENTRYPOINT ["/node", "--max-semi-space-size=16", "--initial-heap-size=160", "/app/main.mjs"]
