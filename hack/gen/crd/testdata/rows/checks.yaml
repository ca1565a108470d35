apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: checkss.rows.example.com
spec:
  group: rows.example.com
  scope: Namespaced
  names:
    kind: Checks
    listKind: ChecksList
    plural: checkss
    singular: checks
  versions:
    - name: v1
      served: true
      storage: true
      schema:
        openAPIV3Schema:
          type: object
          description: A kind.
          required:
            - spec
          properties:
            apiVersion:
              type: string
            kind:
              type: string
            metadata:
              type: object
            spec:
              description: What it is.
              type: object
              properties:
                paused:
                  type: boolean
                pool:
                  description: Workers.
                  type: object
                  properties:
                    labels:
                      type: object
                      additionalProperties:
                        type: string
                        maxLength: 4096
                      maxProperties: 8
                    workers:
                      type: array
                      items:
                        description: One worker.
                        type: object
                        properties:
                          name:
                            type: string
                            maxLength: 9
                          namespace:
                            type: string
                            maxLength: 9
                        required:
                          - name
                      maxItems: 8
                      x-kubernetes-list-type: map
                      x-kubernetes-list-map-keys:
                        - name
                strict:
                  type: boolean
              x-kubernetes-validations:
                - rule: "!(has(self.strict) && self.strict) || (has(self.pool)) || (oldSelf.hasValue() &&
                    !(!(has(oldSelf.value().strict) && oldSelf.value().strict) ||
                    (has(oldSelf.value().pool))))"
                  message: "pool: set it"
                  optionalOldSelf: true
                - rule: (has(self.paused) && self.paused) || !has(self.pool) || !has(self.pool.workers) ||
                    (self.pool.workers.all(w, !has(w.__namespace__) || (w.__namespace__ != 'it' &&
                    w.__namespace__ != 'self'))) || (oldSelf.hasValue() &&
                    !(!has(oldSelf.value().pool) || !has(oldSelf.value().pool.workers) ||
                    (dyn(oldSelf.value().pool).workers.all(w, !has(w.__namespace__) ||
                    (w.__namespace__ != 'it' && w.__namespace__ != 'self')))))
                  message: "pool.workers[].namespace: can't be a variable's name"
                  messageExpression: "self.pool.workers.map(w, !(!has(w.__namespace__) || (w.__namespace__ != 'it' &&
                    w.__namespace__ != 'self')), 'pool.workers[' + w.name + '].namespace: can\\'t be
                    a variable\\'s name')[0]"
                  fieldPath: .pool.workers
                  optionalOldSelf: true
                - rule: (has(self.paused) && self.paused) || !has(self.pool) || !has(self.pool.labels) || !('team' in
                    self.pool.labels) || (self.pool.labels['team'] != 'it' &&
                    self.pool.labels['team'] != 'self') || (oldSelf.hasValue() &&
                    !(!has(oldSelf.value().pool) || !has(oldSelf.value().pool.labels) || !('team' in
                    oldSelf.value().pool.labels) || (oldSelf.value().pool.labels['team'] != 'it' &&
                    oldSelf.value().pool.labels['team'] != 'self')))
                  message: "pool.labels.team: can't be a variable's name"
                  fieldPath: .pool.labels.team
                  optionalOldSelf: true
