# A package of the Java platform with the shapes that its own examples have.
name: gallery
functions:
  - name: photo.shrink
    provision:
      knative:
        image: registry.example.com/gallery/shrink:3
        requestsCpu: "0.25"
        requestsMemory: 200M
        limitsCpu: "1"
        limitsMemory: 400M
        http2: true
    qos:
      throughput: 50
    config:
      offloadingMode: JSON
      custom:
        LOG_LEVEL: DEBUG
    variableDescriptions:
      - name: width
  - name: photo.frame
    type: TASK
    outputCls: .photo
    provision:
      deployment:
        image: registry.example.com/gallery/frame:1
        port: 8080
        requestsCpu: "0.5"
        requestsMemory: 256M
  - name: photo.prepare
    type: MACRO
    macro:
      atomic: true
      steps:
        - target: '@'
          as: small
          function: shrink
          args:
            width: "640"
        - target: small
          as: framed
          function: frame
      output: framed
      bodyTemplate:
        size: ${small|width}
classes:
  - name: photo
    stateType: FILES
    objectType: SIMPLE
    stateSpec:
      keySpecs:
        - name: original
    parents: ['builtin.base']
    functions:
      - function: .photo.shrink
        outputCls: .photo
        forceImmutable: true
      - name: shrink-inplace
        function: .photo.shrink
        outputCls: void
        defaultArgs:
          INPLACE: "true"
      - name: frame
        function: .photo.frame
        stateless: TRUE
      - name: prepare
        function: .photo.prepare
      - name: list
        function: .photo.shrink
        noMain: true
        override:
          query: all
      - name: new
        function: builtin.logical.new
        outputCls: .photo
      - name: delete
        function: builtin.delete
      - name: find
        function: builtin.native-query
        noMain: true
