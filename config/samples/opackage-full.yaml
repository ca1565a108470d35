# All fields of a package. Not meant to run: it names things that a cluster may not have.
apiVersion: oaas.io/v1alpha1
kind: OPackage
metadata:
  name: sample-full
  annotations:
    oaas.io/correlation-id: sample-full-1
spec:
  edition: 2
  pods:
    serviceAccountName: shop
    labels:
      example.com/team: shop
    annotations:
      example.com/cost-center: "42"
    tolerations:
      - key: pool
        operator: Equal
        value: shop
        effect: NoExecute
        tolerationSeconds: 60
    nodeSelector:
      pool: shop
    priorityClassName: high
  durableCalls: Hold
  version: "1.0"
  description: Videos that are transcoded and indexed.
  author: Media team
  tags: [media, sample]
  dependencies:
    - name: sample-base
  state: Enabled
  suspend: true
  origins: ["https://shop.example.com"]
  apiKeys:
    - name: billing
      sha256: 9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08
  rateLimit:
    perSecond: 50
    burst: 100
  audit: All
  classes:
    - name: Media
      allow:
        call: caller.id == object.id
        read: caller.namespace == object.namespace
        write: caller.id == "key:billing"
      description: What videos and pictures have in common.
      stateType: Normal
      objectIds: Exact
      keys:
        - name: title
          type: String
          required: true
        - name: language
          type: String
          default: '"en"'
      functions:
        - name: describe
          immutable: true
    - name: Video
      description: A video with its renditions.
      stateType: Normal
      parents: [Media, sample-base.Asset]
      consistency: BoundedStaleness
      stalenessBoundSeconds: 15
      persistent: true
      ttlSeconds: 31536000
      storage:
        provider: Volume
        size: 5Gi
        class: local-disks
      partitioning: Hashed
      objectIds: Folded
      keys:
        - name: source
          type: File
          required: true
          access: Internal
          ttlSeconds: 86400
        - name: views
          type: Counter
          default: "0"
          access: Public
      files:
        bucket: videos
        folder: media/originals
        endpoint: https://s3.example.com
        region: rawstor
        addressing: Path
        secretRef:
          name: videos-key
        maxSize: 2Gi
        deleteUnusedAfterDays: 30
      references:
        - name: owner
          class: sample-base.User
          access: Internal
      functions:
        - name: transcode
          function: transcode
          access: Public
          stateless: false
          immutable: false
          outputClass: Video
          concurrency: Exclusive
          defaultArgs:
            - name: format
              value: av1
          defaultRoute: true
          allow: caller.id == "key:billing"
          condition: request.options['format'] != 'raw'
        - name: publish
          function: sample-base/publish
          access: Private
          concurrency: Shared
        - name: describe
          function: describe-video
          immutable: true
          concurrency: Shared
        - name: release
          concurrency: Shared
      triggers:
        - name: source-changed
          source:
            key: source
            events: [Created, Updated]
          target:
            class: sample-base.Indexer
            object: videos
            function: reindex
            options:
              - name: mode
                value: incremental
        - name: transcoded
          source:
            function: transcode
            events: [Completed, Failed]
          target:
            object: $source
            function: publish
      timers:
        - name: nightly
          schedule: 0 3 * * *
          target:
            function: release
        - name: often
          intervalSeconds: 300
          suspend: true
          target:
            function: release
      events:
        enabled: true
        maxDepth: 10
        timeoutMs: 30000
        maxConcurrent: 100
        logging: true
        payloadFormat: Json
      state: Enabled
    - name: Preview
      allow: {}
      description: A picture that can be made again.
      persistent: false
      storage:
        provider: Memory
        size: 256Mi
    - name: Settings
      allow: {}
      stateType: Singleton
      consistency: Strong
      partitioning: Explicit
      objectIds: Exact
      triggers:
        - name: changed
          source:
            key: "*"
            events: [Deleted]
          target:
            partition: 0
            function: apply
    - name: Poster
      allow: {}
      description: Runs from its source, which lies in a ConfigMap.
      code:
        configMapKeyRef:
          name: poster
          key: poster.ts
    - name: Invoice
      allow: {}
      description: Imports npm packages; oaas deploy writes the bundle and its ConfigMaps.
      code:
        bundle:
          sha256: 3b1f0c52a9d47e86b05c2f7d914a6e38c7d20f5b8a1e9463d07c5b2fa8e41d96
          parts: [media-invoice-bundle-0, media-invoice-bundle-1]
          methodTimeoutMs: 120000
    - name: Thumbnail
      allow: {}
      description: Uses a native package; oaas build makes its image, and oaas deploy names it here.
      code:
        image:
          reference: registry.example/media/thumbnail:1
          sha256: 9c4e7a10d2b85f36c1e09a7d4b62f8e35a0c7d19b4e6f2a8035d1c7b9e4a6f20
          methodTimeoutMs: 120000
  functions:
    - name: describe
      type: Logical
      description: A contract that each kind of media fulfils.
    - name: describe-video
      type: Task
      description: Describes a video.
      immutable: true
      variables:
        - name: language
          description: Two letters.
          required: true
      provision:
        staticUrl: http://describe.media.example.com:8080/
        staticProtocol: Http
        staticCredential: false
    - name: transcode
      type: Task
      description: Makes a rendition.
      outputClass: Video
      provision:
        deployment:
          image: registry.example.com/media/transcode:1.4
          command: [/transcode]
          args: [--threads=2]
          port: 8080
          protocol: Grpc
          env:
            - name: LOG_LEVEL
              value: info
            - name: TOKEN
              valueFrom:
                secretKeyRef:
                  name: transcode
                  key: token
                  optional: true
            - name: PROFILE
              valueFrom:
                configMapKeyRef:
                  name: transcode
                  key: profile
                  optional: true
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
          envFrom:
            - prefix: CODEC_
              configMapRef:
                name: codecs
                optional: true
            - secretRef:
                name: codec-licences
                optional: true
          resources:
            requests:
              cpu: 500m
              memory: 256Mi
            limits:
              memory: 1Gi
          probes:
            readiness:
              grpc:
                port: 8080
                service: oprc.OprcFunction
              initialDelaySeconds: 1
              periodSeconds: 5
              timeoutSeconds: 2
              successThreshold: 1
              failureThreshold: 3
            liveness:
              httpGet:
                path: /healthz
                port: 9090
            startup:
              tcpSocket:
                port: 8080
          volumes:
            - name: scratch
              mountPath: /scratch
              emptyDir:
                medium: Memory
                sizeLimit: 128Mi
            - name: presets
              mountPath: /presets
              readOnly: true
              configMap:
                name: presets
                optional: true
            - name: licences
              mountPath: /licences
              readOnly: true
              secret:
                name: codec-licences
                optional: true
            - name: models
              mountPath: /models
              readOnly: true
              persistentVolumeClaim:
                name: models
          tolerations:
            - key: dedicated
              operator: Equal
              value: media
              effect: NoExecute
              tolerationSeconds: 60
          serviceAccountName: transcode
          imagePullPolicy: IfNotPresent
          imagePullSecrets:
            - name: registry
      scale:
        min: 1
        max: 10
        concurrency: 4
        targetCpuUtilization: "0.7"
      timeoutMs: 60000
      asyncResultTtlSeconds: 3600
      requirements:
        throughputRps: 50
        latencyMs: 800
        backgroundDelayMs: 5000
        availability: "0.995"
      constraints:
        hardLatencyMs: 30000
        maxConcurrency: 40
      state: Enabled
    - name: thumbnail
      type: Task
      provision:
        knative:
          image: registry.example.com/media/thumbnail:2.0
          port: 8080
          protocol: Http
          minScale: 0
          maxScale: 20
          concurrency: 8
          probes:
            readiness:
              exec:
                command: [/thumbnail, --check]
      state: Frozen
    - name: release
      type: Macro
      description: Transcodes, then publishes.
      macro:
        steps:
          - name: small
            function: transcode
            target: $.self
            args:
              - name: format
                value: "{$.input.format}"
            retry:
              maxAttempts: 3
              backoffMs: 200
            timeoutMs: 60000
          - name: announce
            function: publish
            target: $.self
            dependsOn: [small]
        output: "{$.steps.announce.result}"
    - name: apply
      type: Builtin
  deployments:
    - name: video
      class: Video
      members:
        - id: 1
          environment: default
          maxShards: -1
          allPartitions: true
          standbyFunctions: [thumbnail]
          template: Cloud
        - id: 2
          environment: sample-edge
          maxShards: 16
          disabledFunctions: [transcode]
          template: Edge
      partitions: 2
      replicas: 2
      shardType: Mst
      assignments:
        - primary: 1
          owners: [1, 2]
          shardIds: [1, 2]
        - primary: 2
          owners: [2, 1]
          shardIds: [3, 4]
      options:
        - name: mst_sync_interval
          value: "5000"
      spreadBy: topology.kubernetes.io/zone
      dataResources:
        requests: { cpu: 100m, memory: 256Mi }
        limits: { cpu: 1, memory: 1Gi }
      requirements:
        throughputRps: 200
        latencyMs: 250
        backgroundDelayMs: 5000
        availability: "0.999"
        locality:
          regions: [eu-north]
          zones: [eu-north-1a]
      constraints:
        hardLatencyMs: 60000
        maxConcurrency: 400
        maxReplicas: 20
        budget:
          cpu: 8
          memory: 16Gi
          storage: 100Gi
        jurisdiction: [eu-north, eu-west]
      enforcement:
        mode: Enforce
        reserve: true
        dimensions: [FunctionReplicas, FunctionCpu]
        stabilitySeconds: 180
        cooldownSeconds: 120
        maxDeltaPercent: 30
      telemetry:
        enabled: true
        traces: true
        metrics: true
        logs: false
        samplingRatio: "0.1"
        serviceName: video
        resourceAttributes:
          - name: deployment.environment
            value: sample
        logLevel: Info
      deletionPolicy: Delete
    - name: settings
      class: Settings
      environments: [default]
      shardType: Raft
      deletionPolicy: Delete
    - name: media
      class: Media
      availableEnvironments: [default, sample-edge]
      replicas: 1
      deletionPolicy: Delete
    - { name: poster, class: Poster, replicas: 1, deletionPolicy: Delete }
    - { name: invoice, class: Invoice, replicas: 1, deletionPolicy: Delete }
    - { name: thumbnail, class: Thumbnail, replicas: 1, deletionPolicy: Delete }
